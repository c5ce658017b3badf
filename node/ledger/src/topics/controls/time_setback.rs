//! Two officers set ledger time back, after a wrong clock has advanced it.
//!
//! The new time is the leader's time, and the officers only confirm it. Operators control the
//! clocks but cannot approve, and officers approve but do not control the clocks. Neither group can
//! therefore backdate the ledger alone.
//!
//! Every booking stays, and events keep their recorded times. Afterwards, no running period ends
//! later than it would if it had begun at the new time.

use super::{ControlsEvent, messages, record};
use crate::base::calendar::beijing_midnight;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::LedgerTime;
use crate::base::validation::text;
use crate::journal::Event;
use crate::ledger::Ledger;
use crate::receipt::Receipt;

/// Ledger time is set back only if it is ahead by more than this. A smaller lead passes by itself.
const SMALLEST_SETBACK_MS: i64 = 60_000;
/// The leader's time may be this much earlier than the stated time.
const STATED_ERROR_MS: i64 = 5 * 60_000;
/// The leader's time may be this much later than the stated time, which leaves time to approve.
const APPROVAL_TIMEOUT_MS: i64 = 60 * 60_000;

impl Ledger {
    pub(super) fn set_time_back(
        &mut self,
        to: LedgerTime,
        stated: LedgerTime,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        text::check_line(document, "document")?;
        self.check_setback(to, stated)?;

        let from = self.now();
        self.set_time(to);
        self.clear_time_jump();
        self.put(record::TimeSetback(self.next_event()), to);
        self.fix_controls_from_today();
        self.redate_topups();
        self.redate_opening_balances();
        self.redate_securities();
        self.redate_locked_proceeds();
        self.redate_margin_calls();
        self.redate_undertakings();
        self.redate_restrictions();
        self.redate_daily_usage();
        self.redate_allocations_and_emissions();
        self.redate_surrenders();
        self.redate_surrender_reductions();
        self.redate_delays();
        let what = ControlsEvent::TimeSetBack { from, document: document.to_owned() };
        Ok(self.record_decision(what, Vec::new()))
    }

    fn check_setback(&self, to: LedgerTime, stated: LedgerTime) -> Result<(), Rejection> {
        let refuse = |reason, message| Err(Rejection::new(reason, "now_ms", message));
        if !(-STATED_ERROR_MS..=APPROVAL_TIMEOUT_MS).contains(&to.0.saturating_sub(stated.0)) {
            let message = messages::clock_differs();
            return refuse(Reason::OutOfRange, message);
        }
        if self.now().0.saturating_sub(to.0) <= SMALLEST_SETBACK_MS {
            let message = messages::time_not_ahead();
            return refuse(Reason::OutOfRange, message);
        }
        match self.all_days().last_key_value().filter(|(date, _)| beijing_midnight(**date) > to) {
            None => Ok(()),
            Some((date, _)) => refuse(Reason::FutureDay, messages::day_already_opened(date)),
        }
    }

    /// Returns the time at which an event counts in queries by date.
    ///
    /// An event cannot have happened after a later setback, so it counts at the latest at that
    /// setback's time. These times never decrease along the journal, unlike the recorded times.
    pub(crate) fn corrected_time(&self, event: &Event) -> LedgerTime {
        let later_setbacks = self.controls.time_setbacks.range(event.ordinal..);
        later_setbacks.fold(event.ledger_time, |time, (_, to)| time.min(*to))
    }

    /// Returns the time from which a stored response's age is counted.
    ///
    /// A response from the future was stored before the last setback. Without this correction, it
    /// would keep all later responses from expiring.
    pub(crate) fn corrected_response_time(&self, decided_at: LedgerTime) -> LedgerTime {
        if decided_at <= self.now() {
            return decided_at;
        }
        self.controls.time_setbacks.last_key_value().map_or(decided_at, |(_, to)| *to)
    }
}
