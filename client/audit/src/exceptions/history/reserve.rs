//! Tracks accounts' debts to the settlement risk reserve.

use std::collections::BTreeMap;

use crate::exceptions::line::Origin;
use crate::journal::code::{Date, Instrument};
use crate::journal::event::{Event, EventKind as E};
use crate::journal::posting::Posting;
use crate::state::stored_books::kept;

/// The debts to the reserve, each with the event that last changed it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Reserve {
    /// Debts of money, by account and bank.
    pub(crate) debts_fen: BTreeMap<(u64, u64), (Origin, i64)>,
    pub(crate) debts_tonnes: BTreeMap<(u64, Instrument), (Origin, i64)>,
    /// The repayment date of each secured debt, by account and bank.
    pub(crate) secured_until: BTreeMap<(u64, u64), Date>,
    /// The repayment date of each debt secured by locked proceeds, by account, instrument and bank.
    locked_until: BTreeMap<(u64, Instrument, u64), Date>,
}

kept!(Reserve: debts_fen, debts_tonnes, secured_until, locked_until);

impl Reserve {
    /// Returns the earliest repayment date, if proceeds at any bank secure a debt of allowances.
    pub(crate) fn proceeds_locked_until(&self, account: u64, of: Instrument) -> Option<&Date> {
        let locks = self.locked_until.range((account, of, 0)..=(account, of, u64::MAX));
        locks.map(|(_, date)| date).min()
    }

    /// Makes every debt due on `last_day` at the latest.
    pub(super) fn limit_repayment(&mut self, last_day: i64) {
        let Some(latest) = Date::from_days(last_day) else { return };
        for repay_by in self.secured_until.values_mut().chain(self.locked_until.values_mut()) {
            *repay_by = latest.min(*repay_by);
        }
    }

    pub(super) fn record(&mut self, event: &Event) {
        match event.what {
            E::ReserveUsed { claim_fen, .. } | E::ReserveRepaid { claim_fen } => {
                for posting in &event.postings {
                    if let Posting::Cash { account, bank, .. } = *posting {
                        set_debt(&mut self.debts_fen, (account, bank), event, claim_fen);
                    }
                }
            }
            E::TonnesCovered { seller: account, instrument, owed, .. }
            | E::TonnesReturned { account, instrument, owed } => {
                set_debt(&mut self.debts_tonnes, (account, instrument), event, owed);
            }
            E::CoverSecured { account, bank, repay_by, .. } => {
                self.secured_until.insert((account, bank), repay_by);
            }
            E::SecurityReleased { account, bank } => {
                self.secured_until.remove(&(account, bank));
            }
            E::SecurityTaken { account, bank, claim_fen, .. } => {
                self.secured_until.remove(&(account, bank));
                set_debt(&mut self.debts_fen, (account, bank), event, claim_fen);
            }
            E::ProceedsLocked { account, bank, instrument, repay_by, .. } => {
                self.locked_until.insert((account, instrument, bank), repay_by);
            }
            E::ProceedsUnlocked { account, bank, instrument } => {
                self.locked_until.remove(&(account, instrument, bank));
            }
            E::LockedProceedsTaken { account, bank, instrument, owed, .. } => {
                self.locked_until.remove(&(account, instrument, bank));
                set_debt(&mut self.debts_tonnes, (account, instrument), event, owed);
            }
            _ => {}
        }
    }
}

fn set_debt<K: Ord>(debts: &mut BTreeMap<K, (Origin, i64)>, key: K, event: &Event, debt: i64) {
    match debt {
        0 => debts.remove(&key),
        _ => debts.insert(key, ((event.number, event.ledger_time_ms), debt)),
    };
}

/// Returns the allowances that the reserve lent to deliver a seller's trade, without those taken
/// from the seller's own account.
pub(crate) fn lent_tonnes(event: &Event, seller: u64) -> i64 {
    let lent = event.postings.iter().map(|posting| match *posting {
        Posting::Goods { account, tonnes: tonnes @ ..0, .. } if account != seller => tonnes,
        _ => 0,
    });
    lent.fold(0, i64::saturating_sub)
}
