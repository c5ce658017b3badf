//! Emission factors and benchmarks, as dated rows with their source.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use super::default_factors::DEFAULT_FACTORS;
use super::{EmissionsEvent, Figure, messages, record};
use crate::base::encoding::stored::stored_struct;
use crate::base::rejection::{Reason, Rejection};
use crate::base::validation::text;
use crate::journal::EventKind;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::topics::compliance::ComplianceYear;

/// Maximum number of rows that officers can set.
pub const FACTOR_ROWS_LIMIT: usize = 10_000;
const LARGEST_VALUE: Figure = Figure::new(100_000, 0);
/// Officers may add a fuel or a material under these prefixes. Every other name must be known.
const OPEN_PREFIXES: [&str; 9] = [
    "heat-value/power/",
    "heat-value/cement/",
    "heat-value/steel/",
    "carbon/power/",
    "carbon/cement/",
    "carbon/steel/",
    "clinker/",
    "substitute/",
    "material/",
];
/// The balance values have no default, because they are published after all firms are verified.
const BALANCE_VALUES: [&str; 3] = ["balance/steel", "balance/cement", "balance/aluminium"];

/// A factor's value for some years.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Factor {
    pub name: String,
    pub first_year: ComplianceYear,
    pub last_year: ComplianceYear,
    pub value: Figure,
    /// The document that states the value.
    pub source: String,
}

stored_struct!(Factor: name, first_year, last_year, value, source);

impl Factor {
    fn check(&self) -> Result<(), Rejection> {
        let name = &*self.name;
        text::check_line(name, "name")?;
        let is_plain = |it: &str| {
            !it.is_empty() && it.bytes().all(|b| matches!(b, b'a'..=b'z' | b'0'..=b'9' | b'-'))
        };
        let is_known = DEFAULT_FACTORS.iter().any(|row| row.0 == name)
            || BALANCE_VALUES.contains(&name)
            || OPEN_PREFIXES.iter().any(|prefix| name.strip_prefix(prefix).is_some_and(is_plain));
        if !is_known {
            let message = messages::unknown_factor(name);
            return Err(Rejection::new(Reason::Malformed, "name", message));
        }
        if self.last_year < self.first_year {
            let message = messages::years_reversed();
            return Err(Rejection::new(Reason::PeriodReversed, "last_year", message));
        }
        // A share above 1 is probably a percentage, and the formulas divide by a benchmark.
        let is_share = name.starts_with("plan/") || name.starts_with("oxidation/");
        let largest = if is_share { Figure::ONE } else { LARGEST_VALUE };
        let smallest = if name.starts_with('b') { Figure::new(1, 6) } else { Figure::ZERO };
        if !(smallest..=largest).contains(&self.value) {
            let message = messages::factor_out_of_range(name, smallest, largest);
            return Err(Rejection::new(Reason::OutOfRange, "value", message));
        }
        text::check_line(&self.source, "source")
    }
}

impl Ledger {
    /// Returns how many more factors officers can set.
    #[must_use]
    pub fn free_factor_rows(&self) -> usize {
        FACTOR_ROWS_LIMIT.saturating_sub(self.emissions.factors.len())
    }

    pub(super) fn set_factor(&mut self, factor: &Factor) -> Result<Receipt, Rejection> {
        factor.check()?;
        if self.emissions.factors.len() >= FACTOR_ROWS_LIMIT {
            let message = messages::too_many_factors(FACTOR_ROWS_LIMIT);
            return Err(Rejection::new(Reason::TooLong, "name", message));
        }

        self.put(record::Factor(self.next_event()), factor.clone());
        Ok(self.record_decision(
            EventKind::Emissions(EmissionsEvent::FactorSet { factor: factor.clone() }),
            Vec::new(),
        ))
    }

    /// Returns the factors that apply to a year, in order of name.
    #[must_use]
    pub fn factors_of(&self, year: ComplianceYear) -> Vec<Factor> {
        let defaults = DEFAULT_FACTORS.iter().filter_map(|(name, first, last, value, source)| {
            Some(Factor {
                name: (*name).to_owned(),
                first_year: ComplianceYear::from_year((*first).into())?,
                last_year: ComplianceYear::from_year((*last).into())?,
                value: *value,
                source: (*source).to_owned(),
            })
        });
        let mut by_name = BTreeMap::new();
        for factor in defaults.chain(self.emissions.factors.values().cloned()) {
            if (factor.first_year..=factor.last_year).contains(&year) {
                by_name.insert(factor.name.clone(), factor);
            }
        }
        by_name.into_values().collect()
    }

    /// Returns a factor's value for the nearest year that has one, and whether that year is `year`
    /// itself. Among equally near rows, the row that was set last applies.
    pub(super) fn nearest_factor(
        &self,
        name: &str,
        year: ComplianceYear,
    ) -> Option<(Figure, bool)> {
        let set = self.emissions.factors.values().rev().filter(|it| it.name == name);
        let set = set.map(|it| (it.first_year.year()..=it.last_year.year(), it.value));
        let defaults = DEFAULT_FACTORS.iter().filter(|row| row.0 == name);
        let rows = set.chain(defaults.map(|(_, first, last, value, _)| (*first..=*last, *value)));
        let distance = |years: RangeInclusive<u16>| {
            year.year().abs_diff(year.year().clamp(*years.start(), *years.end()))
        };
        let nearest = rows.map(|(years, value)| (distance(years), value)).min_by_key(|it| it.0);
        nearest.map(|(distance, value)| (value, distance == 0))
    }
}
