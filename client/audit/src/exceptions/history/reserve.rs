//! Tracks accounts' debts to the settlement risk reserve.

use std::collections::BTreeMap;

use crate::controls::ReversedTrade;
use crate::exceptions::line::Origin;
use crate::journal::code::{CashPart, Date, Instrument, PositionPart};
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
    /// The number of trades that make up each security in `secured_until`.
    secured_trades: BTreeMap<(u64, u64), u64>,
    /// The number of trades that make up each lock in `locked_until`.
    locked_trades: BTreeMap<(u64, Instrument, u64), u64>,
}

kept!(Reserve: debts_fen, debts_tonnes, secured_until, locked_until, secured_trades, locked_trades);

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

    /// Takes a reversed trade out of its parties' securities. An empty security ends without an
    /// event.
    pub(super) fn shrink_securities(&mut self, event: &Event, trade: &ReversedTrade) {
        for posting in &event.postings {
            match *posting {
                Posting::Goods { account, part: PositionPart::Pledged, .. } => {
                    let key = (account, trade.buyer_bank);
                    shrink(&mut self.secured_until, &mut self.secured_trades, &key);
                }
                Posting::Cash { account, bank, part: CashPart::PendingOut, .. } => {
                    let key = (account, trade.instrument, bank);
                    shrink(&mut self.locked_until, &mut self.locked_trades, &key);
                }
                _ => {}
            }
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
                secure(
                    &mut self.secured_until,
                    &mut self.secured_trades,
                    (account, bank),
                    repay_by,
                );
            }
            E::SecurityReleased { account, bank } => {
                self.secured_until.remove(&(account, bank));
            }
            E::SecurityTaken { account, bank, claim_fen, .. } => {
                self.secured_until.remove(&(account, bank));
                set_debt(&mut self.debts_fen, (account, bank), event, claim_fen);
            }
            E::ProceedsLocked { account, bank, instrument, repay_by, .. } => {
                let key = (account, instrument, bank);
                secure(&mut self.locked_until, &mut self.locked_trades, key, repay_by);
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

fn secure<K: Ord + Copy>(
    until: &mut BTreeMap<K, Date>,
    trades: &mut BTreeMap<K, u64>,
    key: K,
    repay_by: Date,
) {
    if until.insert(key, repay_by).is_none() {
        trades.insert(key, 0);
    }
    trades.entry(key).and_modify(|count| *count += 1);
}

fn shrink<K: Ord>(until: &mut BTreeMap<K, Date>, trades: &mut BTreeMap<K, u64>, key: &K) {
    let Some(count) = trades.get_mut(key) else { return };
    *count = count.saturating_sub(1);
    if *count == 0 {
        until.remove(key);
    }
}

fn set_debt<K: Ord>(debts: &mut BTreeMap<K, (Origin, i64)>, key: K, event: &Event, debt: i64) {
    match debt {
        0 => debts.remove(&key),
        _ => debts.insert(key, ((event.number, event.ledger_time_ms), debt)),
    };
}
