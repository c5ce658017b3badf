//! Rejects values that are well-formed but contradict another parameter or the calendar.

use super::{ParameterName as Name, Scope, Setting, Value, YearDays, messages};
use crate::base::calendar::{days_after, is_weekend};
use crate::base::message::Message;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, Date};
use crate::ledger::Ledger;
use crate::replay::OldRule;
use crate::topics::compliance::ComplianceYear;

impl Ledger {
    pub(super) fn check_plausible(&self, setting: &Setting, from: Date) -> Result<(), Rejection> {
        let year = setting.scope.year().filter(|_| !self.replays(OldRule::ImplausibleDates));
        let problem = match (year, &setting.value) {
            (Some(year), Value::Day(date)) => self.date_problem(setting.name, year, *date, from),
            (Some(year), Value::Days(days)) => self.closed_days_problem(year, days, from),
            _ => None,
        };
        problem.map_or(Ok(()), |message| Err(Rejection::new(Reason::Implausible, "value", message)))
    }

    fn date_problem(
        &self,
        name: Name,
        year: ComplianceYear,
        date: Date,
        from: Date,
    ) -> Option<Message> {
        let other = |name| self.date(name, Scope::Year(year), from);
        let not_before = |earlier: Name| {
            let limit = other(earlier);
            (date < limit).then(|| messages::date_too_early(name, earlier, limit))
        };
        if name == Name::SurrenderDeadline {
            return self.deadline_problem(year, date, from);
        }
        if name == Name::CarryOverCutOff {
            let (later, limit) = (Name::CarryOverDeadline, other(Name::CarryOverDeadline));
            let is_late = date > limit && !self.replays(OldRule::CutOffAfterDeadline);
            let too_late = is_late.then(|| messages::date_too_late(name, later, limit));
            return not_before(Name::CarryOverSalesFrom).or(too_late);
        }
        if name == Name::CarryOverDeadline {
            return not_before(Name::CarryOverCutOff);
        }
        let (later, limit) = (Name::CarryOverCutOff, other(Name::CarryOverCutOff));
        (name == Name::CarryOverSalesFrom && date > limit)
            .then(|| messages::date_too_late(name, later, limit))
    }

    fn deadline_problem(&self, year: ComplianceYear, date: Date, from: Date) -> Option<Message> {
        if date <= Date::last_of_year(year.year()) {
            return Some(messages::due_before_year_ends(year));
        }
        let is_retroactive = date < from && date < self.surrender_terms_on(year, from).deadline;
        let has_firms = || !self.obligations_after(year, None, false, AccountId(0), 1).is_empty();
        (is_retroactive && !self.replays(OldRule::RetroactiveDeadlines) && has_firms())
            .then(|| messages::deadline_in_past(year))
    }

    /// Returns an error message if a list of closed days would not have the intended effect, which
    /// happens in two cases:
    ///
    /// - The list names 29 February in a year that is not a leap year.
    /// - The list takes effect on `from` but names an earlier day, which would stay a trading day.
    fn closed_days_problem(
        &self,
        year: ComplianceYear,
        days: &YearDays,
        from: Date,
    ) -> Option<Message> {
        if days.names_leap_day() && Date::from_ymd(year.year().into(), 2, 29).is_none() {
            return Some(messages::no_leap_day(year));
        }
        let last_opened = self.all_days().last_key_value().map(|(last, _)| *last);
        let first_openable = last_opened.map_or(self.today(), |last| days_after(last, 1));
        let ignored = days.dates(year).find(|date| {
            (first_openable..from).contains(date) && !is_weekend(*date) && !self.is_holiday(*date)
        })?;
        Some(messages::holiday_before_row(ignored, from))
    }
}
