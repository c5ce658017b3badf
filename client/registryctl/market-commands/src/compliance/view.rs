//! Formats the entries, obligations, events and proposals of the yearly compliance cycle.

use registry_client::hex;
use registry_client::proto::{
    Allocation, Cancellation, CarryOver, Consent, Emissions, EntrustedDone, NonTradeTransfer,
    Obligation, Surrender, TransferDone,
};
use registry_presentation::output::Record;
use registry_presentation::sentence;
use registry_presentation::views::message::columns;
use serde_json::Value;

pub(crate) fn allocation(entry: &Allocation) -> Record {
    columns(
        entry,
        &[
            "allocation_id",
            "province",
            "account_id",
            "kind",
            "instrument",
            "quantity_tco2e",
            "document",
            "decided_at_ms",
        ],
    )
    .narrowed_to(&[
        "allocation_id",
        "account_id",
        "kind",
        "instrument",
        "quantity_tco2e",
        "document",
    ])
}

pub(crate) fn emissions(entry: &Emissions) -> Record {
    columns(
        entry,
        &[
            "emissions_id",
            "account_id",
            "province",
            "year",
            "verified_tco2e",
            "report_sha256",
            "corrects_emissions_id",
            "document",
            "recorded_at_ms",
        ],
    )
    .narrowed_to(&["emissions_id", "account_id", "year", "verified_tco2e", "recorded_at_ms"])
}

pub(crate) const APPLIED: &str = "the application is submitted: nothing is surrendered until the province approves it with \
     `compliance approve`";

pub(crate) const CONFIRMING: &str =
    "approved: the obligation is reduced once the CCER registry has cancelled the offsets";

pub(crate) fn surrender(entry: &Surrender) -> Record {
    let record = columns(
        entry,
        &[
            "surrender_id",
            "account_id",
            "province",
            "year",
            "instrument",
            "quantity_tco2e",
            "state",
            "applied_at_ms",
            "decided_at_ms",
            "reason",
            "helper_account_id",
        ],
    );
    // Fill this cell only if the province surrendered on the firm's behalf. Such surrenders are
    // rare, and a column full of "no" would only widen the list.
    let record = match entry.entrusted {
        true => record.with("entrusted", true),
        false => record.with_nothing("entrusted", false),
    };
    record
        .with("document", entry.document.as_str())
        .followed_by(columns(entry, &["offset_id"]))
        .narrowed_to(&[
            "surrender_id",
            "account_id",
            "year",
            "instrument",
            "quantity_tco2e",
            "state",
            "reason",
            "helper_account_id",
            "entrusted",
            "offset_id",
        ])
}

pub(crate) fn entrusted(done: &EntrustedDone) -> Record {
    surrender(&done.surrender.clone().unwrap_or_default())
        .with("surplus_tco2e", done.surplus_tco2e.to_string())
        .with("shortfall_tco2e", done.shortfall_tco2e.to_string())
}

pub(crate) fn cancellation(entry: &Cancellation) -> Record {
    columns(
        entry,
        &[
            "cancellation_id",
            "account_id",
            "holder",
            "instrument",
            "quantity_tco2e",
            "beneficiary",
            "reason",
            "cancelled_at_ms",
        ],
    )
    .narrowed_to(&["holder", "instrument", "quantity_tco2e", "beneficiary", "reason"])
}

pub(crate) fn carry_over(entry: &CarryOver) -> Record {
    columns(
        entry,
        &[
            "carry_over_id",
            "account_id",
            "from_instrument",
            "to_instrument",
            "quantity_tco2e",
            "sold_from_date",
            "sold_to_date",
            "net_sold_tco2e",
            "document",
            "decided_at_ms",
        ],
    )
    .narrowed_to(&[
        "carry_over_id",
        "account_id",
        "from_instrument",
        "to_instrument",
        "quantity_tco2e",
        "document",
    ])
}

pub(crate) fn obligation(line: &Obligation) -> Record {
    columns(
        line,
        &[
            "account_id",
            "province",
            "year",
            "emissions_id",
            "obligation_tco2e",
            "surrendered_allowances_tco2e",
            "surrendered_reductions_tco2e",
            "pending_allowances_tco2e",
            "pending_reductions_tco2e",
            "shortfall_tco2e",
            "excess_tco2e",
        ],
    )
    .and(terms(line))
    .narrowed_to(&[
        "account_id",
        "year",
        "obligation_tco2e",
        "surrendered_allowances_tco2e",
        "surrendered_reductions_tco2e",
        "shortfall_tco2e",
        "deadline_date",
    ])
}

/// Returns an obligation's deadline, eligible vintages and offset limit. They are null if an older
/// node does not send them.
fn terms(line: &Obligation) -> Record {
    let keys = [
        "deadline_date",
        "deadline_passed",
        "first_vintage",
        "last_vintage",
        "reductions_limit_tco2e",
    ];
    match line.deadline_date.is_empty() {
        true => keys.into_iter().fold(Record::default(), |all, key| all.with(key, Value::Null)),
        false => columns(line, &keys),
    }
}

pub(crate) fn consent(consent: &Consent) -> Record {
    columns(consent, &["account_id", "bank_id", "until_date"])
}

pub(crate) fn transfer(done: &TransferDone) -> Record {
    let moved =
        done.moved.iter().map(|of| sentence!("{} t of {}", of.quantity_tco2e, of.instrument));
    columns(done, &["from_account_id", "to_account_id"]).with("moved", Vec::from_iter(moved))
}

pub(crate) fn transfer_order(order: &NonTradeTransfer) -> Record {
    let all = order.instrument.is_empty();
    columns(order, &["cause", "from_account_id", "to_account_id"])
        .with("instrument", if all { "everything registered" } else { &order.instrument })
        .with("quantity_tco2e", order.quantity_tco2e.to_string())
        .with("document", order.document.as_str())
        .with("document_sha256", hex(&order.document_sha256))
        .with("province", order.province)
        .with("liable_account_id", order.liable_account_id)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn terms_that_an_earlier_node_does_not_say_are_empty_and_not_0() {
        let earlier = Obligation { account_id: 17, year: 2025, ..Default::default() };
        for key in ["deadline_date", "deadline_passed", "first_vintage", "reductions_limit_tco2e"] {
            assert_eq!(obligation(&earlier).words(key), "", "{key}");
            assert_eq!(obligation(&earlier).into_json()[key], Value::Null, "{key}");
        }
        let now = Obligation { deadline_date: "2026-12-31".to_owned(), ..earlier };
        assert_eq!(obligation(&now).words("reductions_limit_tco2e"), "0");
    }
}
