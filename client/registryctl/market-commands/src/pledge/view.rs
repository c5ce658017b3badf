//! Pledges and freezes.

use registry_client::proto::controlled_command::Command;
use registry_client::proto::firm_order::Order;
use registry_client::proto::freeze_target::Target;
use registry_client::proto::{
    Freeze, Pledge, PledgeStatus, PledgeStep, PledgeTerms, PledgeValue, Substitution,
    VerifyPledgeReply,
};
use registry_presentation::language::titled;
use registry_presentation::output::Record;
use registry_presentation::views::message::{columns, is_absent};
use registry_presentation::views::word;
use serde_json::Value;

/// The legal notice that is shown with every pledge.
pub(crate) const NOTICE: &str = "This record shows only the registration of the pledge; priority over other creditors is \
     not assured.";

pub(crate) const OTHER_TONNES_OFFERED: &str = "offered: the substitute collateral is pledged once the bank accepts it with `pledge \
     accept-substitution`";

/// Returns whether a proposed command concerns a pledge, and so needs the legal notice.
pub(crate) fn concerns_pledge(command: &Command) -> bool {
    match command {
        Command::BankOrder(_)
        | Command::PledgeActivation(_)
        | Command::PledgeEnforcement(_)
        | Command::AmendmentConfirmation(_)
        | Command::CourtRelease(_) => true,
        Command::FreezeOrder(order) => {
            matches!(
                order.target.as_ref().and_then(|of| of.target.as_ref()),
                Some(Target::PledgeId(_))
            )
        }
        Command::FirmOrder(of) => matches!(
            of.order,
            Some(
                Order::Pledge(_)
                    | Order::PledgeAddition(_)
                    | Order::Substitution(_)
                    | Order::ClaimPayment(_)
                    | Order::PledgeAmendment(_)
                    | Order::DraftAcceptance(_)
            )
        ),
        _ => false,
    }
}

pub(crate) fn step(step: &PledgeStep) -> Record {
    columns(step, &["pledge_id", "status", "version", "quantity_tco2e"])
}

/// Returns the step that another party must take next for a pledge with this status, if any.
pub(crate) fn waits_for(status: PledgeStatus) -> Option<&'static str> {
    match status {
        PledgeStatus::Proposed => Some(
            "offered, and not in force yet: the bank accepts with `pledge accept`, then two \
             registry officers activate it",
        ),
        PledgeStatus::Accepted => Some(
            "agreed, and not in force yet: two registry officers activate it with `pledge \
             activate`",
        ),
        PledgeStatus::Defaulted => Some(
            "default declared, and nothing may be sold yet: two registry officers allow the \
             sale with `pledge enforce`",
        ),
        PledgeStatus::Unspecified
        | PledgeStatus::Active
        | PledgeStatus::MarginCall
        | PledgeStatus::Enforcing
        | PledgeStatus::Disposed
        | PledgeStatus::Released
        | PledgeStatus::Declined
        | PledgeStatus::Expired => None,
    }
}

/// The columns that a list of pledges keeps when the terminal is too narrow for all columns.
const NARROW: [&str; 7] = [
    "pledge_id",
    "status",
    "version",
    "pledgor_account",
    "quantity_tco2e",
    "cure_deadline_ms",
    "offer_expires_at_ms",
];

const COVER: [&str; 6] = [
    "margin_price_date",
    "margin_value_yuan",
    "required_yuan",
    "shortfall_yuan",
    "cure_tco2e",
    "releasable_tco2e",
];

pub(crate) fn pledge(pledge: &Pledge, value: Option<&PledgeValue>) -> Record {
    let value = value.cloned().unwrap_or_default();
    let principal = pledge.terms.as_ref().map(|terms| terms.principal_yuan.clone());
    // There is no loan-to-value ratio without collateral, or when the loan is hidden from the
    // caller.
    let has_share = pledge.quantity_tco2e > 0 && pledge.terms.is_some();
    let loan_to_value_bp = has_share.then_some(value.loan_to_value_bp);
    // An accepted draft is at version 1, and was never on offer.
    let offered = matches!(
        (pledge.status(), pledge.version),
        (PledgeStatus::Proposed, _) | (PledgeStatus::Accepted, 2..)
    );
    columns(
        pledge,
        &[
            "pledge_id",
            "status",
            "version",
            "pledgor_account",
            "pledgee_bank",
            "instrument",
            "quantity_tco2e",
        ],
    )
    .with("principal_yuan", principal.unwrap_or_default())
    .with("max_secured_yuan", value.max_secured_yuan)
    .with("value_yuan", value.value_yuan)
    .with("price_yuan", value.price_yuan)
    .with("price_date", value.price_date)
    .with("loan_to_value_bp", loan_to_value_bp.map_or(Value::Null, Value::from))
    .with("cure_deadline_ms", pledge.cure_deadline_ms)
    .with("court_stays", pledge.court_stays)
    .with("claim_yuan", pledge.claim_yuan.as_str())
    .with("proceeds_yuan", pledge.proceeds_yuan.as_str())
    .with("filing_reference", pledge.filing_reference.as_str())
    .with("activated_log_index", pledge.activated_log_index)
    .with("offer_expires_at_ms", offer_end(offered, pledge.expires_at_ms))
    .narrowed_to(&NARROW)
}

/// Returns one node's view of a pledge. The values are null if the node did not respond.
pub(crate) fn at_node(endpoint: &str, found: &VerifyPledgeReply, error: String) -> Record {
    let said = found.pledge.as_ref();
    let status = said.map(|pledge| word(pledge.status().as_str_name(), "PLEDGE_STATUS_"));
    let tonnes = said.map(|pledge| pledge.quantity_tco2e.to_string());
    Record::default()
        .with("endpoint", endpoint)
        .with("node_id", found.stamp.map(|stamp| stamp.served_by_node))
        .with("log_index", found.stamp.map(|stamp| stamp.log_index))
        .with("recognised", said.map(|_| found.recognised))
        .with("status", status)
        .with("quantity_tco2e", tonnes)
        .with("error", error)
}

/// Returns the figures of the comparison that makes margin calls. They are empty unless the pledge
/// is active or has a margin call, and the caller may see the loan.
pub(crate) fn cover(value: Option<&PledgeValue>) -> Record {
    let Some(cover) = value.and_then(|value| value.cover.as_ref()) else {
        return COVER.iter().fold(Record::default(), |record, key| record.with(*key, Value::Null));
    };
    columns(cover, &COVER)
}

/// Returns the expiry time of an offer, or null if the offer is no longer open.
pub(crate) fn offer_end(offered: bool, expires_at_ms: i64) -> Value {
    offered.then_some(expires_at_ms).map_or(Value::Null, Value::from)
}

pub(crate) fn terms(terms: &PledgeTerms) -> Record {
    let record =
        columns(terms, &["contract", "maturity_date", "reference_price_yuan", "reference_date"])
            .with("contract_loan_to_value_bp", terms.loan_to_value_bp)
            .with("warning_price_yuan", terms.warning_price_yuan.as_str())
            .with("disposal_price_yuan", terms.disposal_price_yuan.as_str())
            .with("cure_period_ms", terms.cure_period_ms);
    // Only the pledgor and the pledgee receive the contract's terms. For other callers, show blanks
    // instead of zeros.
    match is_absent(terms) {
        true => record.hiding(&["contract_loan_to_value_bp", "cure_period_ms"]),
        false => record,
    }
}

/// Returns the record of an offer of substitute collateral.
pub(crate) fn substitution(offer: &Substitution) -> Record {
    let terms = offer.terms.clone().unwrap_or_default();
    Record::default()
        .with("offered_instrument", terms.instrument)
        .with("offered_tco2e", terms.quantity_tco2e.to_string())
        .with("offered_reference_price_yuan", terms.reference_price_yuan)
        .with("offered_reference_date", terms.reference_date)
        .with("offered_warning_price_yuan", terms.warning_price_yuan)
        .with("offered_disposal_price_yuan", terms.disposal_price_yuan)
        .with("offer_expires_at_ms", offer.expires_at_ms)
}

/// Returns the target of a court freeze: its kind (`account`, `tonnes`, `pledge` or `money`) and
/// its ids.
pub(crate) fn target(target: Option<&Target>) -> Record {
    match target {
        Some(Target::AccountId(id)) => Record::default()
            .with_state("what", titled("target_account"), "target_")
            .with("account_id", *id),
        Some(Target::Tonnes(tonnes)) => Record::default()
            .with_state("what", titled("target_tonnes"), "target_")
            .with("account_id", tonnes.account_id)
            .with("instrument", tonnes.instrument.as_str())
            .with("quantity_tco2e", tonnes.quantity_tco2e.to_string()),
        Some(Target::PledgeId(id)) => Record::default()
            .with_state("what", titled("target_pledge"), "target_")
            .with("pledge_id", *id),
        Some(Target::Money(money)) => Record::default()
            .with_state("what", titled("target_money"), "target_")
            .and(columns(money, &["account_id", "bank_id", "amount_yuan"])),
        None => Record::default(),
    }
}

pub(crate) fn freeze(freeze: &Freeze) -> Record {
    let frozen = i128::from(freeze.from_registered_tco2e) + i128::from(freeze.from_trading_tco2e);
    let stayed = freeze.stayed_pledge_ids.iter().map(|id| Value::from(*id));
    let what = match freeze.target.as_ref().and_then(|target| target.target.as_ref()) {
        Some(Target::AccountId(_)) => "account",
        Some(Target::Tonnes(_)) => "tonnes",
        Some(Target::PledgeId(_)) => "pledge",
        Some(Target::Money(_)) => "money",
        None => "unknown to this version",
    };
    let record = columns(freeze, &["freeze_id", "account_id"]).with_state(
        "what",
        &format!("target_{what}"),
        "target_",
    );
    let record = match what {
        "tonnes" => record.with("frozen_tco2e", frozen.to_string()),
        // The frozen quantity applies only if a court froze a quantity of allowances. Leave it
        // blank for other kinds of freeze, where a zero would mislead.
        _ => record.with_nothing("frozen_tco2e", frozen.to_string()),
    };
    let given = |text: &String| Some(text.clone()).filter(|text| !text.is_empty());
    let queued = (what == "tonnes").then(|| freeze.queued_tco2e.to_string());
    record
        .with("frozen_yuan", given(&freeze.frozen_yuan))
        .with("queued_tco2e", queued)
        .with("queued_yuan", given(&freeze.queued_yuan))
        .with("expires_on_date", given(&freeze.expires_on_date))
        .with("stayed_pledge_ids", stayed.collect::<Vec<_>>())
        .with("court", freeze.court.as_str())
        .with("document", freeze.document.as_str())
        .with_wide("imposed_at_ms", freeze.imposed_at_ms)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_offer_expires_and_only_tonnes_have_a_share() {
        let of_loan = |terms, status: PledgeStatus, quantity_tco2e| {
            let found = Pledge {
                status: status.into(),
                quantity_tco2e,
                expires_at_ms: 7,
                terms,
                ..Default::default()
            };
            let value = PledgeValue { loan_to_value_bp: 5_000, ..Default::default() };
            let shown = pledge(&found, Some(&value)).into_json();
            (shown["offer_expires_at_ms"].clone(), shown["loan_to_value_bp"].clone())
        };
        let shown = |status, quantity| of_loan(Some(PledgeTerms::default()), status, quantity);
        assert_eq!(shown(PledgeStatus::Proposed, 5), (7.into(), 5_000.into()));
        assert_eq!(shown(PledgeStatus::Active, 5), (Value::Null, 5_000.into()));
        assert_eq!(shown(PledgeStatus::Released, 0), (Value::Null, Value::Null));
        // A caller that may not see the loan does not see the loan-to-value ratio either.
        assert_eq!(of_loan(None, PledgeStatus::Active, 5), (Value::Null, Value::Null));
    }

    #[test]
    fn what_is_not_shown_is_null_and_never_nought() {
        let hidden = terms(&PledgeTerms::default()).into_json();
        assert_eq!(
            [&hidden["contract_loan_to_value_bp"], &hidden["cure_period_ms"]],
            [&Value::Null; 2]
        );
        let shown = PledgeTerms { cure_period_ms: 7, ..Default::default() };
        assert_eq!(terms(&shown).into_json()["cure_period_ms"], 7);
        // If the node omitted the whole message, its fields are null.
        let absent = step(&PledgeStep::default()).into_json();
        assert_eq!([&absent["version"], &absent["quantity_tco2e"]], [&Value::Null; 2]);
    }
}
