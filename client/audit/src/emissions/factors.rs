//! Tracks the benchmarks that certificates of intensity use.

use crate::finding::{CheckResult, between};
use crate::journal::code::InstallationClass as Class;
use crate::journal::emissions::{Factor, Figure};
use crate::state::stored_books::kept;

/// The years for which the rules have default benchmarks.
const DEFAULT_YEARS: [u64; 2] = [2025, 2026];
/// The default benchmarks for those years, in millionths of a tonne per MWh or per GJ.
const DEFAULTS: [(&str, [i64; 2]); 6] = [
    ("benchmark/coal-large", [790_200, 789_400]),
    ("benchmark/coal-small", [801_700, 798_500]),
    ("benchmark/coal-unconventional", [816_200, 808_000]),
    ("benchmark/gas", [328_800, 328_800]),
    ("heat-benchmark/coal", [102_700, 102_100]),
    ("heat-benchmark/gas", [53_300, 53_300]),
];

/// The factors that officers have set, oldest first.
#[derive(Clone, Debug, Default)]
pub(super) struct Factors {
    rows: Vec<Factor>,
}

kept!(Factors: rows);

fn benchmark_name(class: Class) -> String {
    match class {
        Class::CoalLarge | Class::CoalSmall | Class::CoalUnconventional | Class::Gas => {
            format!("benchmark/{class}")
        }
        _ => format!("balance/{}", class.sector()),
    }
}

impl Factors {
    pub(super) fn set(&mut self, factor: &Factor) -> CheckResult {
        between("first year of the factor", (0, factor.last_year), factor.first_year)?;
        let range = (Figure::default(), Figure { millionths: 100_000 * 1_000_000 });
        between("value of the factor", range, factor.value)?;
        self.rows.push(factor.clone());
        Ok(())
    }

    /// Returns the benchmark or balance value of exactly this year. A steelworks as a whole has no
    /// benchmark, because the balance value applies to its processes.
    pub(super) fn benchmark(&self, class: Class, year: u64) -> Option<Figure> {
        let (years_away, value) = self.nearest(&benchmark_name(class), year)?;
        (years_away == 0 && class != Class::Steelworks).then_some(value)
    }

    /// Returns the heat benchmark and the power benchmark of a generating unit, each for the nearest
    /// year that has one.
    pub(super) fn heat_and_power(&self, class: Class, year: u64) -> Option<[Figure; 2]> {
        let heat = match class {
            Class::CoalLarge | Class::CoalSmall | Class::CoalUnconventional => {
                "heat-benchmark/coal"
            }
            Class::Gas => "heat-benchmark/gas",
            _ => return None,
        };
        Some([self.nearest(heat, year)?.1, self.nearest(&benchmark_name(class), year)?.1])
    }

    /// Returns a factor's value for the nearest year, and the distance to that year. Among equally
    /// near values, the value that was set last applies.
    fn nearest(&self, name: &str, year: u64) -> Option<(u64, Figure)> {
        let set = self.rows.iter().rev().filter(|row| row.name == name).map(|row| {
            (row.first_year.saturating_sub(year) + year.saturating_sub(row.last_year), row.value)
        });
        let defaults = DEFAULTS.iter().filter(|(known, _)| *known == name);
        let defaults = defaults.flat_map(|(_, values)| DEFAULT_YEARS.into_iter().zip(*values));
        let defaults = defaults.map(|(of, millionths)| (of.abs_diff(year), Figure { millionths }));
        set.chain(defaults).min_by_key(|(years_away, _)| *years_away)
    }
}
