//! Trading days, dated parameters and the controls in force.

use std::collections::BTreeSet;
use std::ops::Range;

use crate::finding::CheckResult;
use crate::journal::code::{Date, ParameterName};
use crate::journal::event::{Event, EventKind as E};
use crate::parameters::Parameters;
use crate::state::stored_books::kept;

/// The value of the dated parameter `controls`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Controls {
    /// The default procedures.
    #[default]
    Basic,
    /// Strict controls, which require additional approvals and confirmations and set additional
    /// limits.
    Strict,
}

impl Controls {
    /// Returns the value as it is written in the parameter.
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
}

kept!(Calendar: parameters, last_opened, holidays);

impl Calendar {
    pub(super) fn record(&mut self, event: &Event) -> CheckResult {
        match &event.what {
            E::DayOpened { date, .. } => self.last_opened = Some(*date),
            E::HolidaysSet { dates } => self.holidays = dates.iter().copied().collect(),
            E::ParameterSet { .. } => self.parameters.take(event, self.last_opened)?,
            E::ClusterChanged { .. } | E::TimeSetBack { .. } => {
                self.parameters.note_end_of_modes(event)
            }
            _ => {}
        }
        Ok(())
    }

    pub(crate) fn controls(&self, day: i64) -> Controls {
        if self.parameters.is_strict(day) { Controls::Strict } else { Controls::Basic }
    }

    /// Returns whether a new parameter row replaces strict controls with basic controls.
    pub(crate) fn relaxes_controls(&self, name: ParameterName, value: &str, from: Date) -> bool {
        name == ParameterName::Controls
            && value != Controls::Strict.code()
            && self.controls(from.days()) == Controls::Strict
    }

    /// Returns the trading days in a range of days since 1970-01-01.
    pub(crate) fn trading_days(&self, days: Range<i64>) -> impl Iterator<Item = Date> {
        days.filter(|day| self.parameters.is_trading_day(*day, &self.holidays))
            .filter_map(Date::from_days)
    }
}
