//! Checks that a parameter change contradicts neither another parameter nor the calendar. Applies
//! from version 12 of the rules.

use super::value::Value;
use super::{InclusiveSpan, within};
use crate::auditor::Auditor;
use crate::cluster::CUT_OFF_PRECEDES_DEADLINE;
use crate::finding::{CheckResult, label, same};
use crate::journal::code::{Date, ParameterName as Name, beijing_days};
use crate::journal::event::{Event, EventKind};

/// 29 February as MMDD.
const LEAP_DAY: i64 = 229;

impl Auditor {
    /// Checks a parameter change before it is recorded.
    pub(crate) fn check_plausible(&self, event: &Event) -> CheckResult {
        let EventKind::ParameterSet { name, year, ref value, valid_from, .. } = event.what else {
            return Ok(());
        };
        let (today, from) = (beijing_days(event.ledger_time_ms), valid_from.days());
        let sales = |year| self.parameters.carry_over_days(year, from);
        let is_plausible = match (name, year, Value::read(name, value)) {
            (
                Name::Controls
                | Name::ExtraControls
                | Name::PrivatePledges
                | Name::SecondPerson
                | Name::ShortBankHold,
                _,
                Some(Value::Number(0)),
            ) if self.parameters.has_no_modes(today) => false,
            (Name::Controls, _, Some(Value::Number(0))) => {
                let is_too_early = self.parameters.is_strict(today) && from <= today;
                return same(
                    "whether strict controls are switched off with effect from today or earlier",
                    false,
                    is_too_early,
                );
            }
            (Name::CarryOverSalesFrom, Some(year), Some(Value::Number(day))) => {
                day <= sales(year).1
            }
            (Name::CarryOverCutOff, Some(year), Some(Value::Number(day))) => {
                let is_late = self.cluster.rules_version() >= CUT_OFF_PRECEDES_DEADLINE
                    && day > self.parameters.carry_over_deadline(year, from);
                day >= sales(year).0 && !is_late
            }
            (Name::CarryOverDeadline, Some(year), Some(Value::Number(day))) => day >= sales(year).1,
            (Name::SurrenderDeadline, Some(year), Some(Value::Number(day))) => {
                let is_retroactive =
                    day < from && Some(day) < self.parameters.surrender_deadline(year, from);
                let is_protected =
                    self.parameters.is_strict(today) && self.compliance.years().contains(&year);
                Date::from_days(day).is_some_and(|date| date.year() > year)
                    && !(is_retroactive && is_protected)
            }
            (Name::ClosedDays, Some(year), Some(Value::Stretches(days))) => {
                self.closes_all(year, &days, today, from)
            }
            _ => true,
        };
        same(
            label!(
                "whether the value of {name} is consistent with the calendar and other parameters"
            ),
            true,
            is_plausible,
        )
    }

    /// Returns whether a change to `closed-days` would really close every day that it lists.
    ///
    /// It would not if a listed day does not exist, or if a listed trading day is still to be
    /// opened but comes before the effective date `from`.
    fn closes_all(&self, year: u64, days: &[InclusiveSpan], today: i64, from: i64) -> bool {
        let names_leap_day =
            days.iter().any(|(first, last)| *first == LEAP_DAY || *last == LEAP_DAY);
        if names_leap_day && Date::from_text(&format!("{year}-02-29")).is_none() {
            return false;
        }
        let first = self.last_date.map_or(today, |last| last.days() + 1);
        !(first..from).filter_map(Date::from_days).any(|date| {
            date.year() == year
                && within(days, date.month_and_day())
                && self.has_trading_day(date.days(), date.days())
        })
    }
}
