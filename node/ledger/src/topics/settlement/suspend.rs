//! Two registry officers can suspend and resume a settlement day. A suspension does not reduce the
//! time for topping up held trades.

use super::{SettlementEvent, messages, record};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{Date, DayState};
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;

impl Ledger {
    pub(crate) fn suspend_day(&mut self, date: Date) -> Result<Receipt, Rejection> {
        let day = self.known_day(date)?;
        if matches!(day.state, DayState::Final | DayState::Suspended) {
            return day.wrong_state(Reason::DayState, messages::running_day());
        }

        let now = self.now();
        let topups_wait = !self.replays(OldRule::TopupsRunWhileSuspended);

        self.change(record::Day(date), |day| {
            if topups_wait && day.held > 0 {
                // If the top-up deadline has not passed, clear it, so that the full window restarts
                // when the day is resumed. A deadline that has passed is kept.
                day.topup_deadline = day.topup_deadline.filter(|deadline| now > *deadline);
            }
            day.suspended_from = Some(day.state);
            day.state = DayState::Suspended;
        });
        self.record(SettlementEvent::DaySuspended { date }, Vec::new());
        self.day_receipt(date)
    }

    pub(crate) fn resume_day(&mut self, date: Date) -> Result<Receipt, Rejection> {
        let day = self.known_day(date)?;
        day.in_state(DayState::Suspended)?;
        self.require_consistent(day.suspended_from.is_some(), || {
            messages::state_before_suspension_missing(date)
        })?;
        let now = self.now();

        self.change(record::Day(date), |day| {
            let Some(state) = day.suspended_from.take() else { return };
            day.state = state;
            // `suspend_day` cleared the deadline, so restart the top-up window.
            if state == DayState::Delivered && day.held > 0 && day.topup_deadline.is_none() {
                day.begin_topups(now);
            }
        });
        self.record(SettlementEvent::DayResumed { date }, Vec::new());
        self.day_receipt(date)
    }
}
