//! The views of an account, and of a settlement bank, for callers other than its owner.

use registry_ledger::{AccountView, BankId, BankView, Ledger};
use registry_proto::registry as proto;

use crate::services::encode;

/// Shows who holds the account, and when it was closed.
pub(in crate::services) fn for_province(ledger: &Ledger, account: &AccountView) -> proto::Account {
    let closure = ledger.holder(account.id).and_then(|holder| holder.closure.as_ref());
    proto::Account {
        account_id: account.id.0.into(),
        uscc: account.uscc.clone(),
        name: account.name.clone(),
        kind: encode::account_kind(account.kind).into(),
        closure: closure
            .map(|it| proto::Closure { closed_at_ms: it.closed_at.0, ..Default::default() }),
        ..Default::default()
    }
}

/// Shows who holds the account, when it was closed, and its money at this bank.
pub(in crate::services) fn for_bank(
    ledger: &Ledger,
    account: &AccountView,
    bank: BankId,
) -> proto::Account {
    let cash = account.cash.iter().filter(|(of, _)| *of == bank);
    let cash = cash.map(|(_, balance)| encode::cash(bank, balance)).collect();
    proto::Account { cash, ..for_province(ledger, account) }
}

/// Shows a settlement bank to the other participants.
pub(in crate::services) fn bank_name(bank: &BankView) -> proto::Bank {
    proto::Bank { bank_id: bank.id.0.into(), name: bank.name.clone(), ..Default::default() }
}
