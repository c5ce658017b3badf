//! Scores forecasts against the truth.

use std::fmt;

use super::plants::Kind;

/// One firm's result in tonnes. Each array of two has the emissions and then the gap.
pub(super) struct Outcome {
    pub(super) kind: Kind,
    /// The low end, the expected value and the high end.
    pub(super) forecast: [[i64; 3]; 2],
    pub(super) truth: [i64; 2],
    pub(super) last_year: Option<[i64; 2]>,
}

/// Widths and errors are medians, as shares of each firm's true emissions.
pub(super) struct Score {
    firms: usize,
    /// The share of firms whose range contains the truth.
    pub(super) coverage: f64,
    pub(super) width: f64,
    pub(super) error: f64,
    /// The error of "the same as last year", among the firms that have a previous year.
    pub(super) error_of_last_year: Option<f64>,
}

fn median(values: impl Iterator<Item = f64>) -> Option<f64> {
    let mut values: Vec<_> = values.collect();
    values.sort_by(f64::total_cmp);
    values.get(values.len() / 2).copied()
}

impl Score {
    /// `quantity` is 0 for the emissions and 1 for the gap.
    pub(super) fn of(outcomes: &[&Outcome], quantity: usize) -> Self {
        let relative = |tonnes: fn([i64; 3], i64, Option<i64>) -> Option<i64>| {
            median(outcomes.iter().filter_map(|it| {
                let last_year = it.last_year.map(|figures| figures[quantity]);
                let tonnes = tonnes(it.forecast[quantity], it.truth[quantity], last_year)?;
                Some(tonnes.abs() as f64 / it.truth[0] as f64)
            }))
        };
        let covered = outcomes.iter().filter(|it| {
            let [low, _, high] = it.forecast[quantity];
            (low..=high).contains(&it.truth[quantity])
        });
        Self {
            firms: outcomes.len(),
            coverage: covered.count() as f64 / outcomes.len() as f64,
            width: relative(|[low, _, high], _, _| Some(high - low)).unwrap(),
            error: relative(|[_, expected, _], truth, _| Some(expected - truth)).unwrap(),
            error_of_last_year: relative(|_, truth, last_year| Some(last_year? - truth)),
        }
    }
}

impl fmt::Display for Score {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let percent = |share: f64| format!("{:.2}", 100. * share);
        let [coverage, width, error] = [self.coverage, self.width, self.error].map(percent);
        let last_year = self.error_of_last_year.map_or("–".to_owned(), percent);
        write!(f, "{} | {coverage} | {width} | {error} | {last_year}", self.firms)
    }
}
