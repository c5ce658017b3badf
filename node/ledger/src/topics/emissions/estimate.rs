//! Estimates the months that an installation has not declared yet.
//!
//! A missing month is last year's same month, scaled by how this year's declared months compare with
//! last year's. Without such a month, it is the mean of the declared months.

use super::{Activity, Figure};

/// The scale is kept within this factor, so that one unusual month cannot dominate the year.
const LARGEST_SCALE: Figure = Figure::new(2, 0);
/// A month is assumed to deviate from its estimate by at least this share of an average month.
const LEAST_DEVIATION: Figure = Figure::new(15, 2);
/// The range extends this many standard deviations to each side.
const DEVIATIONS: Figure = Figure::new(2, 0);

/// An installation's activity in each month of a year.
pub(super) type Months = [Option<Activity>; 12];
type Series = [Option<Figure>; 12];

/// The estimated activity of the months that are not declared.
pub(super) struct MissingMonths {
    /// The estimated emissions of each month. A declared month has 0.
    pub(super) emissions: [Figure; 12],
    pub(super) sum: Activity,
    /// The share by which the missing months' activity may be lower or higher.
    pub(super) margin: Figure,
}

/// Returns `None` if neither year has any figures.
pub(super) fn missing_months(this_year: &Months, last_year: &Months) -> Option<MissingMonths> {
    let series = |months: &Months, of: fn(&Activity) -> Figure| {
        months.each_ref().map(|it| it.as_ref().map(of))
    };
    let model = |of| expected_months(&series(this_year, of), &series(last_year, of));
    let missing = |expected: [Figure; 12]| {
        let mut missing = expected;
        for (month, _) in missing.iter_mut().zip(this_year).filter(|(_, it)| it.is_some()) {
            *month = Figure::ZERO;
        }
        missing
    };
    let sum = |of| Some(missing(model(of)?).into_iter().sum::<Figure>());
    let expected = model(|it| it.emissions)?;
    // An exemption for being new does not carry over into the next year, so only this year counts.
    let exemption = this_year.iter().flatten().next_back().map(|it| it.exemption.clone());
    let sum = Activity {
        emissions: missing(expected).into_iter().sum(),
        output: sum(|it| it.output)?,
        heat: sum(|it| it.heat)?,
        hours: sum(|it| it.hours)?,
        exemption: exemption.unwrap_or_default(),
    };
    let margin = margin(&series(this_year, |it| it.emissions), &expected).divided_by(sum.emissions);
    Some(MissingMonths { emissions: missing(expected), sum, margin: margin.unwrap_or_default() })
}

/// Returns the figure that the model expects for each month, including the declared months.
fn expected_months(this_year: &Series, last_year: &Series) -> Option<[Figure; 12]> {
    let both = this_year.iter().zip(last_year).filter_map(|(now, before)| now.zip(*before));
    // An outage in either year says nothing about the level of the other months.
    let running = both.filter(|(now, _)| *now > Figure::ZERO);
    let scale = median(running.filter_map(|(now, before)| now.divided_by(before)).collect());
    let smallest = Figure::ONE.divided_by(LARGEST_SCALE).unwrap_or_default();
    let scale = scale.map_or(Figure::ONE, |scale| scale.clamp(smallest, LARGEST_SCALE));
    let fallback = mean(this_year).or_else(|| mean(last_year))?;
    Some(last_year.map(|before| before.map_or(fallback, |before| before * scale)))
}

/// Returns the tonnes by which the sum of the missing months may differ from its estimate.
///
/// Each of the n missing months deviates independently, and the level that d declared months gave is
/// uncertain too. The sum therefore has the variance of one month times n × (1 + n / d).
fn margin(declared: &Series, expected: &[Figure; 12]) -> Figure {
    let mut squares = *declared;
    for (month, expected) in squares.iter_mut().zip(expected) {
        *month = month.map(|actual| (actual - *expected) * (actual - *expected));
    }
    let least = mean(&expected.map(Some)).unwrap_or_default() * LEAST_DEVIATION;
    let deviation = mean(&squares).unwrap_or_default().square_root().max(least);
    let declared = Figure::count(declared.iter().flatten().count());
    let missing = Figure::new(12, 0) - declared;
    let of_level = missing.divided_by(declared.max(Figure::ONE)).unwrap_or_default();
    DEVIATIONS * deviation * (missing * (Figure::ONE + of_level)).square_root()
}

fn mean(series: &Series) -> Option<Figure> {
    let known = series.iter().flatten();
    known.clone().copied().sum::<Figure>().divided_by(Figure::count(known.count()))
}

fn median(mut figures: Vec<Figure>) -> Option<Figure> {
    figures.sort_unstable();
    let (lower, upper) = (figures.len().checked_sub(1)? / 2, figures.len() / 2);
    Some((*figures.get(lower)? + *figures.get(upper)?) * Figure::new(5, 1))
}
