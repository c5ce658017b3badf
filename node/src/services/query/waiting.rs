//! Adds an account's obligations, debts and pending items to its overview.

use registry_ledger::amount::format_yuan;
use registry_ledger::{AccountId, Ledger};
use registry_proto::registry::{GetOverviewReply, LockedProceeds, RecallOwed, TonnesOwed};

use crate::services::encode::obligations;
use crate::services::pre_trade::encode::reservation;
use crate::services::repo;

/// Maximum items of each kind in one overview.
const MOST: usize = 100;

/// Adds obligations, pending surrenders, repos, allowances owed, pending recalls and reservations.
pub(super) fn add(ledger: &Ledger, account: AccountId, to: &mut GetOverviewReply) {
    let obligations = ledger.obligations_of(account);
    to.obligations = obligations.iter().map(|line| obligations::obligation(ledger, line)).collect();
    let surrenders = ledger.surrenders_waiting(account, MOST);
    to.surrenders = surrenders.iter().map(obligations::surrender).collect();
    to.repos = ledger.repos_waiting(account, MOST).iter().map(repo::repo).collect();
    let owed = ledger.tonnes_owed_by(account).map(|(instrument, owed)| TonnesOwed {
        account_id: account.0.into(),
        instrument: instrument.to_string(),
        owed_tco2e: owed.0,
    });
    let fees = Some(ledger.fees_owed(account)).filter(|fees| fees.0 > 0);
    to.fees_owed_yuan = fees.map(format_yuan).unwrap_or_default();
    to.tonnes_owed = owed.collect();
    let locked = ledger.tonnes_owed_by(account).flat_map(|(instrument, _)| {
        ledger.locked_proceeds_of(account, instrument).map(move |(bank, locked)| LockedProceeds {
            instrument: instrument.to_string(),
            bank_id: bank.0.into(),
            amount_yuan: format_yuan(locked.amount),
            repay_by_date: locked.repay_by.to_string(),
        })
    });
    to.locked_proceeds = locked.collect();
    let recalls = ledger.pending_recalls_of(account).map(|(instrument, quantity)| RecallOwed {
        instrument: instrument.to_string(),
        quantity_tco2e: quantity.0,
    });
    to.pending_recalls = recalls.collect();
    to.reservations = ledger.reservations_of(account).into_iter().map(reservation).collect();
}
