//! Audits a setback of ledger time, and re-dates the books as `docs/formats.md` specifies.

use crate::auditor::Auditor;
use crate::finding::{CheckResult, same};
use crate::journal::code::{Date, beijing_days};
use crate::journal::event::Event;

/// Ledger time must go back by more than this.
const SMALLEST_SETBACK_MS: i64 = 60_000;

impl Auditor {
    pub(crate) fn set_time_back(&mut self, event: &Event, from_ms: i64) -> CheckResult {
        let (now_ms, today) = (event.ledger_time_ms, beijing_days(event.ledger_time_ms));
        let was_ahead =
            from_ms >= self.ledger_time_ms && from_ms.saturating_sub(now_ms) > SMALLEST_SETBACK_MS;
        same("whether ledger time was more than a minute ahead", true, was_ahead)?;
        let has_begun = self.last_date.is_none_or(|last| last.days() <= today);
        same("whether the last settlement day has begun at the new time", true, has_begun)?;

        self.parameters.note_end_of_modes(event);
        if let Some(day) = &mut self.day {
            day.limit_topups(now_ms);
        }
        for pledge in self.pledges.all.iter_mut() {
            let latest_ms = now_ms.saturating_add(pledge.terms.cure_period_ms);
            pledge.cure_deadline_ms = pledge.cure_deadline_ms.min(Some(latest_ms));
        }
        if let Some(latest) = Date::from_days(today + self.parameters.repayment_days(today)) {
            let securities = self.controls.securities.values_mut().map(|it| &mut it.repay_by);
            let proceeds = self.controls.locked_proceeds.values_mut().map(|it| &mut it.repay_by);
            securities.chain(proceeds).for_each(|repay_by| *repay_by = latest.min(*repay_by));
        }
        self.holders.begin_restrictions_by(now_ms);
        self.holders.date_usage_by(today);
        self.lists.date_entries_by(now_ms);
        self.controls.balances.reopen_days_from(today);
        self.cut_offs.reopen_days_from(today);
        Ok(())
    }
}
