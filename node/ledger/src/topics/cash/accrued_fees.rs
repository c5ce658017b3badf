//! Accrues each account's trading fees when a day is finalized, so that a charge need not read the
//! trades of all days since the account's last charge.
//!
//! An account's accrued fee is the sum of its fees on the days after its last charged day, up to the
//! last accrued day. A day's rate is fixed once the day is opened, so only a charge and the reversal
//! of a trade reduce that sum. Accrual never changes the amount that is charged.

use std::ops::Bound::{Excluded, Included, Unbounded};

use super::fee::fee_on;
use super::record;
use crate::base::types::{AccountId, Date, Fen};
use crate::invariants::{BrokenInvariant, ensure};
use crate::ledger::Ledger;
use crate::replay::OldRule;
use crate::topics::settlement::day::Day;

/// A finalization accrues no further day after it has read this many trades. It always accrues two
/// days, so that a backlog shrinks. Only a registry that charged fees under earlier rules has one.
const ACCRUED_TRADES_LIMIT: u64 = 250_000;

impl Ledger {
    /// Accrues the fees of the days up to `last`, which has just been finalized.
    pub(crate) fn accrue_trading_fees(&mut self, last: Date) {
        if self.replays(OldRule::FeesAreNotAccrued) {
            return;
        }
        let due: Vec<Date> =
            self.days_with_fee(*self.cash.fees_accrued, last).map(|day| day.date).collect();
        let mut trades = 0_u64;
        for (earlier_days, date) in due.into_iter().enumerate() {
            // After an overflow, the days from this one on are summed by each charge instead.
            let Some(day) = self.all_days().get(&date) else { return };
            let Some(sums) = self.sums_with_day(day) else { return };
            trades = trades.saturating_add(day.last_sequence());
            sums.into_iter().for_each(|(account, sum)| self.set_accrued_fee(account, sum));
            self.put(record::FeesAccrued(), date);
            if earlier_days > 0 && trades >= ACCRUED_TRADES_LIMIT {
                return;
            }
        }
    }

    /// Returns the new accrued fee of each account that traded on a day and has not paid for it.
    fn sums_with_day(&self, day: &Day) -> Option<Vec<(AccountId, Fen)>> {
        let is_uncharged = |(account, _): &(AccountId, i128)| {
            self.cash.fees_charged.get(account).is_none_or(|charged| *charged < day.date)
        };
        let sum = |(account, turnover)| {
            let fee = self.fee_of_day(account, day.date, turnover)?;
            Some((account, self.accrued_fee(account).checked_add(fee)?))
        };
        day.turnovers().into_iter().filter(is_uncharged).map(sum).collect()
    }

    /// Returns an account's fees for its uncharged days up to `through`, and the accrued fee that
    /// remains for later days. Returns `None` on overflow.
    pub(super) fn uncharged_fees(&self, account: AccountId, through: Date) -> Option<(Fen, Fen)> {
        let charged = self.cash.fees_charged.get(&account).copied();
        let (accrued, accrued_through) = (self.accrued_fee(account), *self.cash.fees_accrued);
        let Some(last) = accrued_through.filter(|last| *last > through) else {
            let later = self.summed_fees(account, charged.max(accrued_through), through)?;
            return Some((accrued.checked_add(later)?, Fen(0)));
        };
        if accrued.0 == 0 {
            return Some((accrued, accrued));
        }
        // `through` divides the accrued days. Read the part that has fewer days.
        let count = |after, through| self.days_with_fee(after, through).count();
        if count(charged, through) <= count(Some(through), last) {
            let due = self.summed_fees(account, charged, through)?;
            Some((due, accrued.checked_sub(due)?))
        } else {
            let remaining = self.summed_fees(account, Some(through), last)?;
            Some((accrued.checked_sub(remaining)?, remaining))
        }
    }

    /// Sums an account's fees from the trades of the days after `after`, up to `through`.
    fn summed_fees(&self, account: AccountId, after: Option<Date>, through: Date) -> Option<Fen> {
        self.days_with_fee(after, through).try_fold(Fen(0), |sum, day| {
            sum.checked_add(self.fee_of_day(account, day.date, day.turnover(account))?)
        })
    }

    /// Iterates over the days after `after`, up to `through`, whose fee rate is above zero.
    fn days_with_fee(&self, after: Option<Date>, through: Date) -> impl Iterator<Item = &Day> {
        let after = after.map_or(Unbounded, |after| Excluded(after.min(through)));
        let days = self.all_days().range((after, Included(through))).map(|(_, day)| day);
        days.filter(|day| self.trading_fee(day.date).0 > 0)
    }

    /// Returns a day's fee: the day's rate times the value of the account's purchases and sales that
    /// are not reversed, rounded half up to the fen.
    fn fee_of_day(&self, account: AccountId, date: Date, turnover: i128) -> Option<Fen> {
        fee_on(turnover.checked_sub(self.reversed_turnover(account, date))?, self.trading_fee(date))
    }

    /// Corrects an account's fees after its turnover of a day has fallen by `amount`, which may be
    /// negative. The refund is the day's rounded fee before, minus its rounded fee now.
    pub(crate) fn refund_trading_fee(&mut self, account: AccountId, date: Date, amount: Fen) {
        let is_charged = self.cash.fees_charged.get(&account).is_some_and(|last| *last >= date);
        if !is_charged && *self.cash.fees_accrued < Some(date) {
            return;
        }
        let difference = self.all_days().get(&date).and_then(|day| {
            let turnover = day.turnover(account);
            let with = self.fee_of_day(account, date, turnover.checked_add(amount.0.into())?)?;
            with.checked_sub(self.fee_of_day(account, date, turnover)?)
        });
        let refund = difference.unwrap_or_default().0;
        if is_charged {
            self.adjust_trading_fees(account, Fen(refund.saturating_neg()));
        } else {
            self.set_accrued_fee(account, Fen(self.accrued_fee(account).0.saturating_sub(refund)));
        }
    }

    fn accrued_fee(&self, account: AccountId) -> Fen {
        self.cash.accrued_fees.get(&account).copied().unwrap_or_default()
    }

    pub(super) fn set_accrued_fee(&mut self, account: AccountId, fee: Fen) {
        if fee.0 != 0 {
            self.put(record::AccruedFee(account), fee);
        } else if self.accrued_fee(account).0 != 0 {
            self.remove(record::AccruedFee(account));
        }
    }

    /// Checks every accrued fee against the trades.
    pub(crate) fn check_accrued_fees(&self) -> Result<(), BrokenInvariant> {
        let Some(last) = *self.cash.fees_accrued else { return Ok(()) };
        for account in self.account_ids_after(0) {
            let charged = self.cash.fees_charged.get(&account).copied();
            let (accrued, summed) =
                (self.accrued_fee(account), self.summed_fees(account, charged, last));
            ensure(summed == Some(accrued), || {
                crate::diagnostic!("{account:?} has accrued {accrued:?} instead of {summed:?}")
            })?;
        }
        Ok(())
    }
}
