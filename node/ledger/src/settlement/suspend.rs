//! Suspension: two registry officers stop a day, and resume it. Held trades can be paid
//! for no time that a suspension took away.

use crate::journal::EventKind;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::records::record;
use crate::rejection::{Reason, Rejection};
use crate::rules::TOPUPS_WAIT_FOR_THE_DAY;
use crate::types::{Date, DayState};

impl Ledger {
    pub(crate) fn suspend_day(&mut self, date: Date) -> Result<Receipt, Rejection> {
        let day = self.known_day(date)?;
        if matches!(day.state, DayState::Final | DayState::Suspended) {
            return day.wrong_state(Reason::DayState, "a running day that is not FINAL");
        }

        let now = self.now();
        let topups_wait = self.rules_version() >= TOPUPS_WAIT_FOR_THE_DAY;

        self.change(record::Day(date), |day| {
            if topups_wait && day.held > 0 {
                // What is over stays so.
                day.topup_deadline = day.topup_deadline.filter(|deadline| now > *deadline);
            }
            day.suspended_from = Some(day.state);
            day.state = DayState::Suspended;
        });
        self.record(EventKind::DaySuspended { date }, Vec::new());
        self.day_receipt(date)
    }

    pub(crate) fn resume_day(&mut self, date: Date) -> Result<Receipt, Rejection> {
        let day = self.known_day(date)?;
        day.in_state(DayState::Suspended)?;
        self.require_consistent(
            day.suspended_from.is_some(),
            format_args!("the state of {date} before its suspension is missing"),
        )?;
        let now = self.now();

        self.change(record::Day(date), |day| {
            let Some(state) = day.suspended_from.take() else { return };
            day.state = state;
            // Stopped when the day was: see suspending it.
            if state == DayState::Delivered && day.held > 0 && day.topup_deadline.is_none() {
                day.begin_topups(now);
            }
        });
        self.record(EventKind::DayResumed { date }, Vec::new());
        self.day_receipt(date)
    }
}
