//! Earlier rules for held trades and objections.

use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{Date, DayState, HeldReason, LedgerTime, Trade, TradeStatus};
use crate::ledger::Ledger;
use crate::receipt::TradeResult;
use crate::topics::settlement::day::Day;
use crate::topics::settlement::messages;

impl Ledger {
    /// Rejects a retry of held trades after the top-up deadline.
    pub(crate) fn require_open_topup_window(
        &self,
        date: Date,
        deadline: Option<LedgerTime>,
    ) -> Result<(), Rejection> {
        let Some(passed) = deadline.filter(|it| self.now() > *it) else { return Ok(()) };
        Err(Rejection::new(Reason::TopupDeadline, "date", messages::topups_ended(date, passed.0)))
    }

    /// Fails each held trade, which is given with its index in the day.
    pub(crate) fn fail_without_cover(
        &mut self,
        date: Date,
        held: Vec<(u32, Trade, HeldReason)>,
    ) -> Vec<TradeResult> {
        let mut results = Vec::with_capacity(held.len());
        for (place, trade, reason) in held {
            let status = TradeStatus::Failed(reason);
            self.set_status(date, place, status);
            results.push(TradeResult { number: trade.number, status });
        }
        self.record_tried(date, &results);
        results
    }
}

impl Day {
    /// Rejects an objection to the statement of a final day.
    pub(crate) fn require_not_final(&self) -> Result<(), Rejection> {
        if self.state == DayState::Final {
            return self.wrong_state(Reason::ObjectionLate, messages::day_not_final());
        }
        Ok(())
    }
}
