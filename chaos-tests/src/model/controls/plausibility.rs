//! Values of parameters that cannot be meant.

use registry_ledger::{ComplianceYear, Date, ParameterName as Name, Scope, Setting};

use crate::model::calendar::{beijing_day, date_of, day_number};
use crate::model::{Model, Planted, written};

impl Model {
    /// `begins` is the number of the row's first day.
    pub(in crate::model) fn is_implausible(&self, setting: &Setting, begins: i64) -> bool {
        let Scope::Year(year) = setting.scope() else { return false };
        if self.plants(Planted::ImplausibleValueAccepted) {
            return false;
        }
        // Dates in this format compare as texts.
        let value = setting.value().to_string();
        let then = |name| self.parameter(name, setting.scope(), begins);
        match setting.name() {
            Name::CarryOverSalesFrom => value > then(Name::CarryOverCutOff),
            Name::CarryOverCutOff => {
                value < then(Name::CarryOverSalesFrom) || value > then(Name::CarryOverDeadline)
            }
            Name::CarryOverDeadline => value < then(Name::CarryOverCutOff),
            Name::SurrenderDeadline => {
                let is_past = day_number(Date::parse(&value).expect("a date")) < begins;
                let moves_into_past = is_past && value < then(Name::SurrenderDeadline);
                let has_firms = self.emissions().iter().any(|entry| entry.year == year);
                value < format!("{}-01-01", year.year() + 1) || (moves_into_past && has_firms)
            }
            Name::ClosedDays => self.misses_closed_day(year, &value, begins),
            _ => false,
        }
    }

    /// Whether a list names a day that does not exist, or that would stay a trading day.
    fn misses_closed_day(&self, year: ComplianceYear, days: &str, begins: i64) -> bool {
        if days.contains("02-29") && Date::parse(&format!("{}-02-29", year.year())).is_none() {
            return true;
        }
        let first = self.first_free_day(Name::ClosedDays).unwrap_or(beijing_day(self.now));
        (first..begins).filter_map(date_of).any(|date| {
            date.yyyymmdd() / 10_000 == u32::from(year.year())
                && written::names_day(days, date)
                && self.is_trading_day(date)
        })
    }
}
