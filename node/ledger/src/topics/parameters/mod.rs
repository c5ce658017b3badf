//! Dated parameters: values that the regulators change from time to time, stored as rows that two
//! officers enter.
//!
//! A row is never edited. It also cannot take effect on a day for which the old value may already
//! have been used. Replaying the log therefore always finds the same value in force.
//!
//! The module `terms` has the lookups that the rules use.

mod events;
mod lists;
pub(crate) mod messages;
mod plausible;
#[cfg(test)]
mod reference_tests;
mod table;
mod tables;
mod terms;
mod value;

use std::collections::BTreeMap;

pub use self::events::ParametersEvent;
pub(crate) use self::tables::{ParametersTables, record};
use crate::base::calendar::{beijing_date, day_after};
use crate::base::encoding::codec::{Problem, Reader, Writer, known};
use crate::base::encoding::stored::Stored;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, AccountKind, Date, LedgerTime};
use crate::base::validation::text;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::store::Table;
use crate::topics::settlement::limits::HOLIDAYS_LIMIT;
pub use lists::{Source, Sources, Weights};
use table::Dated;
pub use table::{ParameterName, Scope, Scoped};
pub use terms::{CarryOverTerms, PriceLimits, SurrenderTerms};
pub(crate) use terms::{CoverTerms, TradingTerms};
pub use value::{Controls, Hours, Percent, Value, Vintages, YearDays};

/// Maximum number of values (rows) that can be set for all parameters together. It is small enough
/// for one response to list them all.
pub const PARAMETER_ROWS_LIMIT: usize = 2_000;

/// A parameter's value for a scope, as requested by officers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Setting {
    name: ParameterName,
    scope: Scope,
    value: Value,
}

/// A parameter's value, with the decision on which it is based.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ParameterRow {
    /// The row's number among all parameter settings, starting at 1.
    pub number: u64,
    pub setting: Setting,
    /// The first day on which the value applies. It applies until a later value for the same
    /// parameter and scope takes effect.
    pub valid_from: Date,
    /// Reference of the regulator's notice.
    pub document: String,
    pub decided_at: LedgerTime,
}

/// All parameter rows.
#[derive(Clone, Debug, Default)]
pub(crate) struct Parameters {
    rows: BTreeMap<u64, ParameterRow>,
    /// Index of row numbers by parameter, scope and start date. If several rows share that key, it
    /// holds the row that was entered last.
    by_day: BTreeMap<(ParameterName, Scope, Date), u64>,
    /// Whether the parameter `controls` was ever set. If not, replay needs no lookup of its value.
    has_controls: bool,
}

impl Setting {
    /// # Errors
    /// Rejects with `MALFORMED` if the parameter does not support the scope, or the text is not a
    /// valid value.
    pub fn parse(name: ParameterName, scope: Scope, text: &str) -> Result<Self, Rejection> {
        let refuse = |field: &str, message| Err(Rejection::new(Reason::Malformed, field, message));
        match (name.scoped(), scope) {
            (Scoped::AlwaysByYear, Scope::All) => {
                return refuse("year", messages::year_missing(name));
            }
            (Scoped::Never | Scoped::ByInstrument, Scope::Year(_)) => {
                return refuse("year", messages::year_not_used(name));
            }
            (Scoped::Never | Scoped::ByYear | Scoped::AlwaysByYear, Scope::Instrument(_)) => {
                let message = messages::instrument_not_used(name);
                return refuse("instrument", message);
            }
            _ => {}
        }
        match name.value_of(text) {
            Some(value) => Ok(Self { name, scope, value }),
            None => refuse("value", name.form().remedy(name)),
        }
    }

    #[must_use]
    pub fn name(&self) -> ParameterName {
        self.name
    }

    #[must_use]
    pub fn scope(&self) -> Scope {
        self.scope
    }

    #[must_use]
    pub fn value(&self) -> &Value {
        &self.value
    }

    /// # Errors
    /// Rejects an attempt to switch a control off. Setting its safe value changes nothing.
    pub fn check_keeps_controls(&self) -> Result<(), Rejection> {
        // A control's default depends on neither the year nor the day.
        let safe = self.name.is_fixed().then(|| self.name.default_of(0, Date::last_of_year(2026)));
        let Some(safe) = safe.filter(|safe| *safe != self.value) else { return Ok(()) };
        let message = messages::control_is_fixed(self.name, &safe);
        Err(Rejection::new(Reason::OutOfRange, "value", message))
    }
}

impl Ledger {
    pub(crate) fn set_parameter(
        &mut self,
        setting: &Setting,
        valid_from: Option<Date>,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        if let Scope::Instrument(instrument) = setting.scope {
            self.known_instrument(instrument, "instrument")?;
        }
        if !self.had_optional_controls(self.today()) {
            setting.check_keeps_controls()?;
        }
        self.check_reserve_account(setting)?;
        text::check_line(document, "document")?;
        let valid_from = self.beginning(setting, valid_from)?;
        self.check_plausible(setting, valid_from)?;
        if self.parameters.rows.rows.len() >= PARAMETER_ROWS_LIMIT {
            let message = messages::too_many_rows(PARAMETER_ROWS_LIMIT);
            return Err(Rejection::new(Reason::TooLong, "name", message));
        }

        let last = self.parameters.rows.rows.last_key_value().map_or(0, |(number, _)| *number);
        let row = ParameterRow {
            number: last.saturating_add(1),
            setting: setting.clone(),
            valid_from,
            document: document.to_owned(),
            decided_at: self.now(),
        };
        self.put(record::Parameter(row.number), row.clone());
        let what = ParametersEvent::ParameterSet {
            parameter: row.number,
            name: setting.name,
            instrument: setting.scope.instrument(),
            year: setting.scope.year(),
            value: setting.value.to_string(),
            valid_from,
            document: document.to_owned(),
        };
        self.record(what, Vec::new());
        Ok(Receipt::Parameter(Box::new(row)))
    }

    /// Checks that the reserve's account is an institution's. The reserve lends this account's
    /// holdings, so it must not belong to an emitter or a province.
    fn check_reserve_account(&self, setting: &Setting) -> Result<(), Rejection> {
        let (ParameterName::ReserveAccount, Value::Whole(number @ 1..)) =
            (setting.name, &setting.value)
        else {
            return Ok(());
        };
        if self.known_account(AccountId(*number), "value")?.kind == AccountKind::Institution {
            return Ok(());
        }
        let message = messages::reserve_not_an_institution(number);
        Err(Rejection::new(Reason::AccountKind, "value", message))
    }

    /// Returns the day on which a new value takes effect. Rejects a requested day for which the old
    /// value may already have been used.
    fn beginning(&self, setting: &Setting, asked: Option<Date>) -> Result<Date, Rejection> {
        let (name, today) = (setting.name, self.today());
        let first_free = match name.dated() {
            Dated::ByTradeDate => {
                self.all_days().last_key_value().map(|(last, _)| day_after(*last))
            }
            Dated::ByToday if self.relaxes_controls(setting) => Some(day_after(today)),
            Dated::ByToday => Some(today),
        };
        match (asked, first_free) {
            (Some(asked), Some(first)) if asked < first => {
                let message = messages::value_in_use(name, first);
                Err(Rejection::new(Reason::ParameterInUse, "valid_from_date", message))
            }
            (Some(asked), _) => Ok(asked),
            (None, first) => Ok(first.map_or(today, |first| first.max(today))),
        }
    }

    /// Returns the current date in Beijing, according to ledger time.
    #[must_use]
    pub fn today(&self) -> Date {
        beijing_date(self.now()).unwrap_or_else(|| Date::last_of_year(1990))
    }

    /// Returns all rows, in order of number.
    pub fn parameter_rows(&self) -> impl Iterator<Item = &ParameterRow> {
        self.parameters.rows.rows.values()
    }

    /// Returns the parameter's row (a value that officers set) that is in force on a day. A row for
    /// exactly this `scope` takes precedence over a row for all scopes. `None` means that the
    /// default applies.
    #[must_use]
    pub fn parameter_row(
        &self,
        name: ParameterName,
        scope: Scope,
        on: Date,
    ) -> Option<&ParameterRow> {
        if name.is_fixed() && !self.had_optional_controls(on) {
            return None;
        }
        let Parameters { rows, by_day, .. } = &*self.parameters.rows;
        let of = |scope| {
            let ((found, of, _), number) = by_day.range(..=(name, scope, on)).next_back()?;
            rows.get(number).filter(|_| (*found, *of) == (name, scope))
        };
        of(scope).or_else(|| of(Scope::All))
    }

    /// Returns whether the parameter `controls` was ever set.
    pub(crate) fn has_controls_row(&self) -> bool {
        self.parameters.rows.has_controls
    }

    /// Returns the value in force on a day.
    #[must_use]
    pub fn parameter(&self, name: ParameterName, scope: Scope, on: Date) -> Value {
        let year = scope.year().map_or(0, |year| year.year());
        match self.parameter_row(name, scope, on) {
            Some(row) => row.setting.value.clone(),
            None => {
                self.earlier_default(name, year, on).unwrap_or_else(|| name.default_of(year, on))
            }
        }
    }

    pub(crate) fn set_holidays(&mut self, dates: &[Date]) -> Result<Receipt, Rejection> {
        if dates.len() > HOLIDAYS_LIMIT {
            return Err(Rejection::new(
                Reason::TooLong,
                "dates",
                messages::too_many_dates(dates.len(), HOLIDAYS_LIMIT),
            ));
        }
        self.keep_delays();
        self.put(record::Holidays(), dates.iter().copied().collect());
        let dates = self.parameters.holidays.iter().copied().collect();
        self.record(ParametersEvent::HolidaysSet { dates }, Vec::new());
        Ok(Receipt::Done)
    }
}

impl Scope {
    #[must_use]
    pub fn instrument(self) -> Option<crate::base::types::InstrumentCode> {
        if let Self::Instrument(instrument) = self { Some(instrument) } else { None }
    }

    #[must_use]
    pub fn year(self) -> Option<crate::topics::compliance::ComplianceYear> {
        if let Self::Year(year) = self { Some(year) } else { None }
    }
}

impl Table<record::Parameter> for Parameters {
    type Value = ParameterRow;

    fn get(&self, record::Parameter(number): record::Parameter) -> Option<&ParameterRow> {
        self.rows.get(&number)
    }

    fn put(&mut self, record::Parameter(number): record::Parameter, row: ParameterRow) {
        self.by_day.insert((row.setting.name, row.setting.scope, row.valid_from), number);
        self.has_controls |= row.setting.name == ParameterName::Controls;
        self.rows.insert(number, row);
    }

    fn keys(&self) -> impl Iterator<Item = record::Parameter> {
        self.rows.keys().copied().map(record::Parameter)
    }
}

/// A parameter row is stored with the same fields as the `ParameterSet` event, followed by the time
/// of the decision.
impl Stored for ParameterRow {
    fn write(&self, writer: &mut Writer) {
        let Setting { name, scope, value } = &self.setting;
        self.number.write(writer);
        name.write(writer);
        scope.instrument().write(writer);
        scope.year().write(writer);
        value.to_string().write(writer);
        self.valid_from.write(writer);
        self.document.write(writer);
        self.decided_at.write(writer);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Problem> {
        let (number, name) = Stored::read(reader)?;
        let scope = match Stored::read(reader)? {
            (None, None) => Scope::All,
            (Some(instrument), None) => Scope::Instrument(instrument),
            (None, Some(year)) => Scope::Year(year),
            (Some(_), Some(_)) => return known(None, "scope"),
        };
        let text = String::read(reader)?;
        let setting = Setting::parse(name, scope, &text).ok();
        let setting = known(setting.filter(|read| read.value.to_string() == text), "value")?;
        Ok(Self {
            number,
            setting,
            valid_from: Stored::read(reader)?,
            document: Stored::read(reader)?,
            decided_at: Stored::read(reader)?,
        })
    }
}
