//! Trading days, dated parameters and the controls in force.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use crate::code::Date;
use crate::event::{Event, EventKind as E};
use crate::finding::Checked;
use crate::kept::kept;
use crate::parameters::Parameters;

const CONTROLS_PARAMETER: &str = "controls";

/// The value of the dated parameter `controls`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Controls {
    /// The default procedures.
    #[default]
    Basic,
    /// Further approvals, confirmations and limits.
    Strict,
}

impl Controls {
    /// The value as the parameter spells it.
    #[must_use]
    pub fn code(self) -> &'static str {
        match self {
            Self::Basic => "basic",
            Self::Strict => "strict",
        }
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Calendar {
    pub(crate) parameters: Parameters,
    pub(crate) last_opened: Option<Date>,
    holidays: BTreeSet<Date>,
    /// Whether the controls are strict, by the first day of each row.
    is_strict_from: BTreeMap<i64, bool>,
}

kept!(Calendar: parameters, last_opened, holidays, is_strict_from);

impl Calendar {
    pub(super) fn record(&mut self, event: &Event) -> Checked {
        match &event.what {
            E::DayOpened { date, .. } => self.last_opened = Some(*date),
            E::HolidaysSet { dates } => self.holidays = dates.iter().copied().collect(),
            E::ParameterSet { name, value, valid_from, .. } => {
                self.parameters.take(event, self.last_opened)?;
                self.record_controls(&name.to_string(), value, *valid_from);
            }
            _ => {}
        }
        Ok(())
    }

    /// Records a row of a parameter, if the parameter is `controls`.
    pub(crate) fn record_controls(&mut self, name: &str, value: &str, from: Date) {
        if name == CONTROLS_PARAMETER {
            self.is_strict_from.insert(from.days(), value == Controls::Strict.code());
        }
    }

    pub(crate) fn controls(&self, day: i64) -> Controls {
        match self.is_strict_from.range(..=day).next_back() {
            Some((_, true)) => Controls::Strict,
            _ => Controls::Basic,
        }
    }

    /// Whether a new row of a parameter replaces strict controls with basic controls.
    pub(crate) fn relaxes_controls(&self, name: &str, value: &str, from: Date) -> bool {
        name == CONTROLS_PARAMETER
            && value != Controls::Strict.code()
            && self.controls(from.days()) == Controls::Strict
    }

    /// The trading days in a range of days since 1970-01-01.
    pub(crate) fn trading_days(&self, days: Range<i64>) -> impl Iterator<Item = Date> {
        // 1970-01-01 was a Thursday, so the remainders 2 and 3 are Saturday and Sunday.
        days.filter(|day| !matches!(day.rem_euclid(7), 2 | 3))
            .filter_map(Date::from_days)
            .filter(|date| !self.holidays.contains(date) && !self.parameters.is_closed(*date))
    }
}
