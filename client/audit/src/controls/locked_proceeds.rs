//! Audits locked proceeds. Under strict controls, when the reserve lends allowances to a seller,
//! the money from their sale is locked as security for that debt.

use registry_wording::text;

use crate::auditor::Auditor;
use crate::controls::awaited::{Awaited, amount_of_consequence};
use crate::finding::{CheckResult, Violation, label, same};
use crate::journal::code::{CashPot, Date, Instrument, beijing_days};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::{money_paid_into, money_set_aside};
use crate::journal::trade::TradeLine;
use crate::pledge::must_post;
use crate::state::stored_books::kept;

#[derive(Clone, Copy, Debug)]
pub(super) struct LockedProceeds {
    pub(super) repay_by: Date,
    fen: i64,
}

kept!(LockedProceeds: repay_by, fen);

impl Auditor {
    /// Returns the event that must lock the seller's proceeds, after the reserve lent allowances to
    /// deliver its trade.
    pub(crate) fn lock_after_cover(
        &self,
        cover: &Event,
        date: Date,
        trade: &TradeLine,
        lent_tonnes: i64,
    ) -> CheckResult<Option<Awaited>> {
        if lent_tonnes == 0 || !self.has_further_controls(cover) {
            return Ok(None);
        }
        let (account, instrument, bank) =
            (trade.seller, trade.instrument, trade.seller_bank.into());
        // Locking more proceeds does not extend the time to repay.
        let earlier = self.controls.locked_proceeds.get(&(account, instrument, bank));
        let today = beijing_days(cover.ledger_time_ms);
        let last_day = today + self.parameters.repayment_days(today);
        let repay_by = earlier.map(|it| it.repay_by).or(Date::from_days(last_day));
        let repay_by = repay_by.ok_or_else(|| {
            Violation::new("last day to repay the reserve", "a valid date", "none")
        })?;
        let fen = lent_tonnes.saturating_mul(trade.price_fen);
        let trade = trade.number;
        let what = EventKind::ProceedsLocked { date, trade, account, bank, instrument, repay_by };
        Ok(Some(Awaited::consequence(what, fen)))
    }

    /// Takes the money of a reversed trade out of the locked proceeds. An empty lock ends.
    pub(super) fn shrink_locked_proceeds(&mut self, key: (u64, Instrument, u64), fen: i64) {
        let Some(locked) = self.controls.locked_proceeds.get_mut(&key) else { return };
        locked.fen -= fen;
        if locked.fen <= 0 {
            self.controls.locked_proceeds.remove(&key);
        }
    }

    /// Returns the events that must unlock the proceeds at each bank, if the debt has been repaid.
    pub(crate) fn unlocks_if_repaid(&self, account: u64, instrument: Instrument) -> Vec<Awaited> {
        if self.dues.tonnes_owed(account, instrument) > 0 {
            return Vec::new();
        }
        let all_banks = (account, instrument, 0)..=(account, instrument, u64::MAX);
        let mut unlocks = Vec::new();
        for (&(.., bank), locked) in self.controls.locked_proceeds.range(all_banks) {
            let what = EventKind::ProceedsUnlocked { account, bank, instrument };
            unlocks.push(Awaited::consequence(what, locked.fen));
        }
        unlocks
    }

    /// Checks an event that locks, unlocks or takes a seller's proceeds, and returns the events
    /// that must follow it.
    pub(super) fn take_proceeds_event(
        &mut self,
        event: &Event,
        awaited: Option<&Awaited>,
    ) -> CheckResult<Vec<Awaited>> {
        let all = &mut self.controls.locked_proceeds;
        match event.what {
            EventKind::ProceedsLocked { account, bank, instrument, repay_by, .. } => {
                let fen = amount_of_consequence(awaited)?;
                must_post(event, &money_set_aside(account, bank, fen))?;
                let new = LockedProceeds { repay_by, fen: 0 };
                let locked = all.entry((account, instrument, bank)).or_insert(new);
                locked.fen = locked.fen.saturating_add(fen);
            }
            EventKind::ProceedsUnlocked { account, bank, instrument } => {
                let fen = amount_of_consequence(awaited)?;
                must_post(event, &money_set_aside(account, bank, -fen))?;
                all.remove(&(account, instrument, bank));
            }
            EventKind::LockedProceedsTaken { account, bank, instrument, owed, .. } => {
                self.pay_debt_from_proceeds(event, (account, instrument, bank), owed)?;
                return Ok(self.unlocks_if_repaid(account, instrument));
            }
            _ => {}
        }
        Ok(Vec::new())
    }

    /// Checks that locked proceeds pay off a debt of allowances. The debt falls by as many whole
    /// tonnes as the money buys at the valuation price, and the remaining money is unlocked.
    fn pay_debt_from_proceeds(
        &mut self,
        event: &Event,
        key @ (account, instrument, bank): (u64, Instrument, u64),
        owed: i64,
    ) -> CheckResult {
        let what = label!("locked proceeds of account {account} at bank {bank}");
        let locked = self.controls.locked_proceeds.remove(&key);
        let locked = locked.ok_or_else(|| Violation::new(what, "at least one", "none"))?;
        let is_overdue = beijing_days(event.ledger_time_ms) > locked.repay_by.days();
        same("whether the time to repay the reserve is over", true, is_overdue)?;
        self.books.must_not_be_frozen(account)?;

        let close_fen = self.valuation_fen(instrument);
        let debt = self.dues.tonnes_owed(account, instrument);
        let paid_tonnes = locked.fen.checked_div(close_fen).unwrap_or(0).min(debt);
        let what = text!("quantity of {instrument} that account {account} still owes the reserve");
        same(what, debt - paid_tonnes, owed)?;
        let taken_fen = paid_tonnes * close_fen;
        let mut postings = money_paid_into(CashPot::Reserve, account, bank, taken_fen);
        postings.extend(money_set_aside(account, bank, taken_fen - locked.fen));
        must_post(event, &postings)?;
        self.dues.owe_tonnes(account, instrument, owed);
        Ok(())
    }
}
