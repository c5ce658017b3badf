//! Withdrawals, control accounts and reconciliations.

use registry_client::proto::{BankPots, Reconciliation, ReserveClaim, Withdrawal};
use registry_presentation::output::Record;
use registry_presentation::sentence;
use registry_presentation::views::message::columns;

pub(crate) fn instruction(of: &registry_client::proto::InterbankInstruction) -> Record {
    columns(of, &["instruction_number", "amount_yuan", "bank_reference", "bank_date"])
}

pub(crate) fn withdrawal(withdrawal: &Withdrawal) -> Record {
    columns(
        withdrawal,
        &["withdrawal_id", "account_id", "bank_id", "amount_yuan", "requested_at_ms"],
    )
}

/// Adds the column `reopened`. The ledger gives a reopened withdrawal the time of the reversal, so
/// tables leave its request time blank.
pub(crate) fn mark_reopened(withdrawal: Record, is_reopened: bool) -> Record {
    let record = withdrawal.with("reopened", is_reopened);
    if is_reopened { record.blanking("requested_at_ms") } else { record }
}

/// Returns the sentence that says which bank must confirm a withdrawal.
pub(crate) fn set_aside(bank: u32) -> String {
    sentence!(
        "set aside, and not paid out yet: bank {bank} confirms the payment with `cash \
         confirm-withdrawal`"
    )
}

pub(crate) fn pots(pots: &BankPots) -> Record {
    columns(pots, &["bank_id", "fees_yuan", "reserve_yuan", "suspense_yuan", "withdrawn_yuan"])
}

pub(crate) fn open_instructions(bank: &Reconciliation) -> impl Iterator<Item = Record> {
    bank.open_instructions.iter().map(|it| {
        let record = Record::default().with("bank_id", bank.bank_id);
        record.and(columns(it, &["instruction_number", "amount_yuan"]))
    })
}

pub(crate) fn reconciliation(bank: &Reconciliation) -> Record {
    // A narrow table shows the figure from which the difference is computed.
    let expected = if bank.expected_as_reported_yuan.is_empty() {
        "expected_yuan"
    } else {
        "expected_as_reported_yuan"
    };
    columns(
        bank,
        &[
            "bank_id",
            "name",
            "sub_ledgers_yuan",
            "fees_yuan",
            "reserve_yuan",
            "suspense_yuan",
            "proceeds_yuan",
            "expected_yuan",
            "reported_yuan",
            "reported_as_of_date",
            "reported_at_ms",
            "difference_yuan",
            "expected_as_reported_yuan",
            "reported_by",
            "uninstructed_yuan",
            "settlement_account",
        ],
    )
    .narrowed_to(&[
        "bank_id",
        "name",
        expected,
        "reported_yuan",
        "reported_as_of_date",
        "reported_by",
        "difference_yuan",
    ])
}

/// Returns the figures of a reconciliation that belong to the requested date.
pub(crate) fn dated_reconciliation(bank: &Reconciliation) -> Record {
    columns(bank, &["bank_id", "name"])
        .with("expected_yuan", bank.expected_as_reported_yuan.as_str())
        .and(columns(bank, &["reported_yuan", "reported_by", "difference_yuan"]))
}

pub(crate) fn claim(claim: &ReserveClaim) -> Record {
    columns(claim, &["account_id", "bank_id", "claim_yuan", "security_tco2e", "repay_by_date"])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_time_of_a_reversal_is_not_shown_as_the_request_time() {
        let open = Withdrawal { requested_at_ms: 1_639_618_200_000, ..Default::default() };
        let shown =
            |is_reopened| mark_reopened(withdrawal(&open), is_reopened).words("requested_at_ms");
        assert!(shown(false).contains("2021-12-16"));
        assert_eq!(shown(true), "");
    }
}
