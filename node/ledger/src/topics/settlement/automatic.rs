//! The steps of a settlement day that need no person.
//!
//! Once the exchange has confirmed a day with `SettleDay`, the ledger delivers it, ends its held
//! trades, finalizes it, collects its fees and opens the next day. Each step follows from the state
//! alone, so any leader continues with `ExpireDue`. A suspension stops all steps.

use super::day::Day;
use super::limits::{DEFAULT_TOPUP_WINDOW_MS, DELIVERY_STEP_LIMIT, HELD_TRADES_LIMIT};
use super::{messages, record};
use crate::base::calendar::{beijing_midnight, days_after};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, BankId, Date, DayState, LedgerTime, Trade, TradeNumber};
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;
use crate::topics::query::views::StatusFilter;

/// The most steps in one log entry. They take a day of one delivery step to its fees.
const STEPS_PER_ENTRY: usize = 3;
/// The time in Beijing at which the ledger opens a trading day: 08:00, before trading begins.
const OPENING_MS_OF_DAY: i64 = 8 * 3_600_000;
/// The ledger opens no day by itself after a longer break in trading.
const BREAK_LIMIT_DAYS: i64 = 31;

enum Step {
    Deliver {
        from_sequence: u64,
    },
    Retry(Vec<TradeNumber>),
    CoverOrFail(Vec<(u32, Trade)>),
    /// A deadline for top-ups ends, after which another step may be due.
    Wait,
    Finish,
    CollectFees(Vec<(AccountId, BankId)>),
    Open(Date),
}

impl Ledger {
    /// Opens the next trading day at the exchange's request, unless that day already exists.
    pub(crate) fn open_next_day(&mut self, date: Date) -> Result<Receipt, Rejection> {
        if self.all_days().contains_key(&date) {
            return self.day_receipt(date);
        }
        self.check_opening(date, DEFAULT_TOPUP_WINDOW_MS)?;
        if let Some(first) = self.first_skipped_day(date) {
            let message = messages::earlier_day_unopened(date, first);
            return Err(Rejection::new(Reason::DayOrder, "date", message));
        }
        self.open_day(date, DEFAULT_TOPUP_WINDOW_MS)
    }

    /// Confirms a day's clearing, and leaves the day's remaining steps to the ledger.
    pub(crate) fn settle_day(
        &mut self,
        date: Date,
        sha256: &[u8; 32],
    ) -> Result<Receipt, Rejection> {
        let day = self.known_day(date)?.running()?;
        let (state, clearing) = match &day.clearing {
            Some(clearing) => (day.state, clearing.clone()),
            None => (day.state, self.compute_clearing(day.in_state(DayState::Closed)?)?),
        };
        if clearing.sha256 != *sha256 {
            let message = messages::clearing_differs(date);
            return Err(Rejection::new(Reason::ManifestMismatch, "clearing_sha256", message));
        }

        if state == DayState::Closed {
            self.store_clearing(date, clearing);
        }
        if matches!(state, DayState::Closed | DayState::Cleared) {
            self.confirm_clearing(date, sha256)?;
        }
        if state != DayState::Final && self.automatic_day() != Some(date) {
            self.put(record::AutomaticDay(), (date, self.now()));
        }
        self.take_due_day_steps()?;
        self.day_receipt(date)
    }

    pub(super) fn automatic_day(&self) -> Option<Date> {
        self.settlement.automatic_day.map(|(date, _)| date)
    }

    pub(crate) fn next_day_step_due(&self) -> Option<LedgerTime> {
        self.next_day_step().map(|(due, _)| due)
    }

    /// No step can be rejected, because `next_day_step` has checked its conditions.
    pub(crate) fn take_due_day_steps(&mut self) -> Result<(), Rejection> {
        for _ in 0..STEPS_PER_ENTRY {
            let due = self.next_day_step().filter(|(due, _)| *due <= self.now());
            let Some((date, (_, step))) = self.automatic_day().zip(due) else { break };
            match step {
                Step::Deliver { from_sequence } => {
                    self.deliver_trades(date, from_sequence, DELIVERY_STEP_LIMIT)?;
                }
                Step::Retry(numbers) => drop(self.retry_held(date, &numbers)?),
                Step::CoverOrFail(held) => drop(self.cover_or_fail(date, &held)),
                Step::Wait => {}
                Step::Finish => {
                    self.finish_day(date)?;
                    self.put(record::AutomaticDay(), (date, self.now()));
                }
                Step::CollectFees(payers) => self.collect_fees(&payers)?,
                Step::Open(next) => drop(self.open_day(next, DEFAULT_TOPUP_WINDOW_MS)?),
            }
        }
        Ok(())
    }

    fn next_day_step(&self) -> Option<(LedgerTime, Step)> {
        let (date, finished_at) = (*self.settlement.automatic_day)?;
        let day = self.all_days().get(&date)?;
        let step = match day.state {
            DayState::Confirmed => Step::Deliver { from_sequence: day.cursor.saturating_add(1) },
            DayState::Delivered if day.held > 0 => return self.step_for_held_trades(day),
            DayState::Delivered => Step::Finish,
            DayState::Final => match self.fee_payers(date) {
                payers if payers.is_empty() => return self.opening_after(date, finished_at),
                payers => Step::CollectFees(payers),
            },
            DayState::Open
            | DayState::Closed
            | DayState::Cleared
            | DayState::Disputed
            | DayState::Suspended => return None,
        };
        Some((self.now(), step))
    }

    fn step_for_held_trades(&self, day: &Day) -> Option<(LedgerTime, Step)> {
        let ready = day.held_trades().filter(|(_, trade)| self.legs(trade).is_ok());
        let ready: Vec<_> = ready.map(|(_, trade)| trade.number).take(HELD_TRADES_LIMIT).collect();
        if !ready.is_empty() {
            return Some((self.now(), Step::Retry(ready)));
        }
        let terms = self.cover_terms(day.date);
        if self.now() > day.topup_deadline? {
            let overdue = day.held_trades().filter(|(_, it)| !self.waits(day.date, it, &terms));
            let overdue: Vec<_> = overdue.take(HELD_TRADES_LIMIT).collect();
            if !overdue.is_empty() {
                return Some((self.now(), Step::CoverOrFail(overdue)));
            }
        }
        let ends = [0, terms.buyer_deadline_ms, terms.seller_deadline_ms].into_iter();
        let end =
            ends.filter_map(|ms| day.topups_end(ms)).filter(|end| *end >= self.now()).min()?;
        Some((LedgerTime(end.0.saturating_add(1)), Step::Wait))
    }

    /// Returns the opening of the trading day after `date`. If `date` was finished later than that,
    /// the exchange opens the next day itself, so that firms have time to object in between.
    fn opening_after(&self, date: Date, finished_at: LedgerTime) -> Option<(LedgerTime, Step)> {
        self.all_days().last_key_value().filter(|(last, _)| **last == date)?;
        let next = self.openable_day(date, days_after(date, BREAK_LIMIT_DAYS))?;
        let due = LedgerTime(beijing_midnight(next).0.saturating_add(OPENING_MS_OF_DAY));
        (finished_at < due).then_some((due, Step::Open(next)))
    }

    /// Returns whether the opening of the next day can finish this day without deciding anything
    /// that is still up to a person.
    pub(super) fn can_finish(&self, day: &Day) -> bool {
        let terms = self.cover_terms(day.date);
        let end = day.topups_end(terms.buyer_deadline_ms.max(terms.seller_deadline_ms));
        let is_overdue = end.is_some_and(|end| self.now() > end) && !terms.must_cover;
        day.state == DayState::Delivered
            && (day.held == 0 || is_overdue)
            && !self.replays(OldRule::DaysWaitForOfficers)
    }

    /// Ends a delivered day's held trades, issues its statements and finalizes it. An unanswered
    /// objection stays open.
    pub(super) fn finish_day(&mut self, date: Date) -> Result<(), Rejection> {
        let held: Vec<_> = self.known_day(date)?.held_trades().collect();
        for part in held.chunks(HELD_TRADES_LIMIT) {
            self.cover_or_fail(date, part);
        }
        self.issue_statements(date)?;
        self.make_final(date);
        Ok(())
    }
}

impl Day {
    /// Iterates over the held trades with their indexes, in order of acceptance.
    fn held_trades(&self) -> impl Iterator<Item = (u32, Trade)> {
        let places = self.trades.by_status.places(StatusFilter::Held, 0);
        places.filter_map(|place| Some((place, self.slot(place)?.trade)))
    }
}
