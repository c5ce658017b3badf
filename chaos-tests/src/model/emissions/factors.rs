//! The factors that officers set. The model has no default values.

use std::collections::BTreeSet;

use registry_ledger::{Factor, Ledger, Reason};

use super::{MILLION, millionths};
use crate::model::compare::{Difference, same};
use crate::model::controls::recorded;
use crate::model::{Model, Outcome, Planted, check_text, refuse};

/// Returns the range of a factor in millionths. The model knows only the kinds of factor that the
/// workloads set.
fn range_of(name: &str) -> Option<[i128; 2]> {
    let is_plain = |it: char| it.is_ascii_lowercase() || it.is_ascii_digit() || it == '-';
    match name.split_once('/')? {
        ("benchmark", "coal-large" | "coal-small" | "coal-unconventional" | "gas")
        | ("balance", "steel" | "cement" | "aluminium") => Some([1, 100_000 * MILLION]),
        ("plan", "power-floor" | "slope" | "bound") => Some([0, MILLION]),
        ("material", item) if !item.is_empty() && item.chars().all(is_plain) => {
            Some([0, 100_000 * MILLION])
        }
        _ => None,
    }
}

impl Model {
    pub(super) fn set_factor(&mut self, factor: &Factor) -> Outcome {
        check_text(&factor.name, 200, "name")?;
        let Some([least, most]) = range_of(&factor.name) else {
            return refuse(Reason::Malformed, "name");
        };
        if factor.last_year < factor.first_year {
            return refuse(Reason::PeriodReversed, "last_year");
        }
        if !(least..=most).contains(&millionths(factor.value)) {
            return refuse(Reason::OutOfRange, "value");
        }
        check_text(&factor.source, 200, "source")?;
        let count = self.plant_figures.factors.len();
        if count >= 10_000 {
            return refuse(Reason::TooLong, "name");
        }
        let place = if self.plants(Planted::OldestFactorApplies) { 0 } else { count };
        self.plant_figures.factors.insert(place, factor.clone());
        recorded()
    }
}

/// Compares the row that applies in the first and the last year of every row.
pub(super) fn compare_factors(model: &Model, ledger: &Ledger) -> Result<(), Difference> {
    let rows = &model.plant_figures.factors;
    let ends = rows.iter().flat_map(|it| [(&it.name, it.first_year), (&it.name, it.last_year)]);
    for (name, year) in ends.collect::<BTreeSet<_>>() {
        let mut named = rows.iter().filter(|it| it.name == *name);
        let expected = named.rfind(|it| (it.first_year..=it.last_year).contains(&year)).cloned();
        let found = ledger.factors_of(year).into_iter().find(|it| it.name == *name);
        same(|| format!("factor {name} of {year:?}"), &expected, &found)?;
    }
    Ok(())
}
