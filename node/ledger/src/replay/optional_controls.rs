//! Before version 17 of the rules, officers could switch the controls off, and they began off.

use crate::ledger::Ledger;
use crate::parameters::{Controls, ParameterName as Name, Value};
use crate::types::Date;

impl Ledger {
    /// Returns whether a day lies before version 17 of the rules took effect.
    pub(crate) fn had_optional_controls(&self, on: Date) -> bool {
        self.first_safe_day().is_none_or(|first| on < first)
    }

    /// Returns a parameter's default on a day before version 17, if it differs from today's.
    pub(crate) fn earlier_default(&self, name: Name, year: u16, on: Date) -> Option<Value> {
        let value = if name == Name::Controls {
            Value::Controls(Controls::Basic)
        } else if name.is_fixed() {
            Value::Switch(false)
        } else if name == Name::Repos {
            Value::Switch(true)
        } else if name == Name::CarryOverDeadline && year != 2025 {
            Value::Day(Date::last_of_year(year))
        } else {
            return None;
        };
        self.had_optional_controls(on).then_some(value)
    }
}
