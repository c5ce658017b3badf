//! Two officers set ledger time back to the leader's time.

use registry_ledger::{DayState, LedgerTime, ParameterName, Reason, Scope};

use super::recorded;
use crate::model::calendar::{DAY_MS, beijing_day, day_number};
use crate::model::{Model, Outcome, Planted, check_text, refuse, written};

const MINUTE_MS: i128 = 60_000;

impl Model {
    pub(super) fn set_time_back(&mut self, stated: LedgerTime, document: &str) -> Outcome {
        check_text(document, 200, "document")?;
        let [old, new, stated] = [self.now, self.leaders_time, stated].map(|it| i128::from(it.0));
        if new < stated - 5 * MINUTE_MS || new > stated + 60 * MINUTE_MS || old <= new + MINUTE_MS {
            return refuse(Reason::OutOfRange, "now_ms");
        }
        let today = beijing_day(self.leaders_time);
        if self.days.keys().any(|date| day_number(*date) > today) {
            return refuse(Reason::FutureDay, "now_ms");
        }
        self.now = self.leaders_time;
        self.last_jump = None;
        self.controls.balances.retain(|(day, _)| *day < today);
        self.carrying.forget_from(today);
        self.redate_deeds();
        if !self.plants(Planted::SetbackKeepsDeadlines) {
            self.limit_running_periods();
        }
        let now = self.now;
        for (_, restriction) in &mut self.restrictions {
            restriction.imposed_at = restriction.imposed_at.min(now);
        }
        for allocation in &mut self.compliance.allocations {
            allocation.decided_at = allocation.decided_at.min(now);
        }
        for emissions in &mut self.compliance.emissions {
            emissions.recorded_at = emissions.recorded_at.min(now);
        }
        for surrender in &mut self.compliance.surrenders {
            surrender.applied_at = surrender.applied_at.min(now);
            surrender.decided_at = surrender.decided_at.map(|at| at.min(now));
        }
        recorded()
    }

    /// Ends no period later than if it had begun now.
    fn limit_running_periods(&mut self) {
        let now = self.now;
        let limit = |end: &mut Option<LedgerTime>, period_ms: i64| {
            *end = end.map(|end| end.min(LedgerTime(now.0 + period_ms)));
        };
        for day in self.days.values_mut().filter(|day| day.state != DayState::Final) {
            limit(&mut day.topup_deadline, day.topup_window_ms);
        }
        for contract in &mut self.pledges.contracts {
            limit(&mut contract.cure_deadline, contract.terms.cure_period_ms);
        }
        self.undertakings.iter_mut().for_each(|it| limit(&mut it.attempt_at, DAY_MS));
        let days = written::count(&self.parameter_today(ParameterName::RepaymentDays, Scope::All));
        let latest = beijing_day(now) + days;
        self.controls.collateral.iter_mut().for_each(|it| it.repay_by = it.repay_by.min(latest));
        self.controls.proceeds.iter_mut().for_each(|it| it.repay_by = it.repay_by.min(latest));
    }
}
