//! Before version 17 of the rules, officers could switch the controls off, and they began off.

use super::record;
use crate::base::types::Date;
use crate::ledger::Ledger;
use crate::rules::SAFE_BY_DEFAULT;
use crate::topics::parameters::{Controls, ParameterName as Name, Scope, Setting, Value};

impl Ledger {
    /// Returns whether `strict` controls are in force today, by ledger time.
    #[must_use]
    pub fn is_strict(&self) -> bool {
        self.first_safe_day().is_some()
            || (self.has_controls_row() && self.is_strict_on(self.today()))
    }

    #[must_use]
    pub fn is_strict_on(&self, date: Date) -> bool {
        self.parameter(Name::Controls, Scope::All, date) == Value::Controls(Controls::Strict)
    }

    /// Returns whether the extra controls apply today. They extend `strict` controls.
    pub(super) fn has_extra_controls(&self) -> bool {
        self.is_strict()
            && self.parameter(Name::ExtraControls, Scope::All, self.today()) == Value::Switch(true)
    }

    /// Returns whether a setting switches `strict` controls off, which takes effect tomorrow at the
    /// earliest. Otherwise two officers could switch them off, act, and switch them on again before
    /// anybody had read the day's exceptions report.
    pub(crate) fn relaxes_controls(&self, setting: &Setting) -> bool {
        *setting.value() == Value::Controls(Controls::Basic) && self.is_strict()
    }

    /// Returns the day from which the controls always apply.
    fn first_safe_day(&self) -> Option<Date> {
        self.replay.rules_starts.get(&SAFE_BY_DEFAULT).copied()
    }

    /// Makes the controls apply from today at the latest. A setback of time calls this too, because
    /// it would otherwise return to a day without them.
    pub(crate) fn fix_controls_from_today(&mut self) {
        let today = self.today();
        if self.rules_version() >= SAFE_BY_DEFAULT && self.had_optional_controls(today) {
            self.put(record::RulesStart(SAFE_BY_DEFAULT), today);
        }
    }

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
