//! Whether a firm was late, decided by walking through the days after the deadline.

use registry_ledger::{
    AccountId, ComplianceYear, LedgerTime, ParameterName, Scope, Surrender, SurrenderState,
};

use crate::model::calendar::{BEIJING_MS, DAY_MS, beijing_day, day_number};
use crate::model::help::helper_of;
use crate::model::{Model, Planted, written};

impl Model {
    pub(in crate::model) fn was_ever_behind(
        &self,
        account: AccountId,
        year: ComplianceYear,
    ) -> bool {
        let deadline = day_number(self.surrender_deadline(year));
        let emissions: Vec<_> =
            self.emissions().iter().filter(|it| (it.account, it.year) == (account, year)).collect();
        let due_days: Vec<i64> = emissions
            .iter()
            .map(|entry| {
                let day = beijing_day(entry.recorded_at);
                let is_new_demand = entry.corrects.is_some() || self.was_strict_on(day);
                match is_new_demand && !self.plants(Planted::CorrectionWithoutGrace) {
                    true => self.last_day_of_grace(day).max(deadline),
                    false => deadline,
                }
            })
            .collect();
        let mut own: Vec<_> = self
            .surrenders()
            .iter()
            .filter(|it| (it.account, it.year) == (account, year))
            .collect();
        own.retain(|it| {
            let is_given = ![SurrenderState::Asked, SurrenderState::Declined].contains(&it.state);
            is_given || helper_of(it).is_none()
        });
        let ends_of_grace = own.iter().filter_map(|it| declined_at(it));
        let ends_of_grace = ends_of_grace.map(|at| self.last_day_of_grace(beijing_day(at)));

        // Nothing becomes due on any other day.
        let days = due_days.iter().copied().chain(ends_of_grace);
        days.filter(|day| *day < beijing_day(self.now)).any(|day| {
            let mut applied = self.applied_through(&own, day);
            if due_days.iter().min() == Some(&day) {
                applied = applied.min(most_at_once(&own, day));
            }
            // An entry binds only as far as every later entry confirms it.
            (0..emissions.len()).any(|i| {
                due_days[i] <= day
                    && emissions[i..].iter().all(|it| i128::from(it.verified.0) > applied)
            })
        })
    }

    fn last_day_of_grace(&self, day: i64) -> i64 {
        day + written::count(&self.parameter(ParameterName::GraceDays, Scope::All, day))
    }

    /// What was applied for by the end of a day, without declines whose grace has ended.
    fn applied_through(&self, own: &[&Surrender], day: i64) -> i128 {
        let counts = own.iter().filter(|it| {
            beijing_day(it.applied_at) <= day
                && declined_at(it).is_none_or(|at| self.last_day_of_grace(beijing_day(at)) > day)
        });
        counts.map(|it| i128::from(it.quantity.0)).sum()
    }
}

/// The most that stood at the end of a day, or just before a decline until then.
fn most_at_once(own: &[&Surrender], day: i64) -> i128 {
    let midnight = LedgerTime((day + 1) * DAY_MS - BEIJING_MS);
    let standing = |applied_by: LedgerTime, until: LedgerTime| -> i128 {
        let valid = own.iter().filter(|it| {
            it.applied_at <= applied_by && declined_at(it).is_none_or(|at| at >= until)
        });
        valid.map(|it| i128::from(it.quantity.0)).sum()
    };
    let declines = own.iter().filter_map(|it| declined_at(it)).filter(|at| *at < midnight);
    let at_midnight = standing(LedgerTime(midnight.0 - 1), midnight);
    declines.map(|at| standing(at, at)).fold(at_midnight, i128::max)
}

fn declined_at(entry: &Surrender) -> Option<LedgerTime> {
    entry.decided_at.filter(|_| entry.state == SurrenderState::Declined)
}
