//! The peak factor (调峰修正系数), which raises the allocation of a conventional coal unit that runs
//! at a low load.

use super::Figure;

/// The number of terms of the exponential series. The largest argument is 50 / 6.871, for which the
/// remaining terms are below 10^-20.
const SERIES_TERMS: u32 = 60;

/// Returns the peak factor for a load factor in per cent, rounded half up to six decimals.
///
/// It is 1 from a load of 50 %, and jumps to 1.100321 at 49.99 %.
#[must_use]
pub fn peak_factor(load: Figure) -> Figure {
    if load >= Figure::new(50, 0) {
        return Figure::ONE;
    }
    let rise = |width| Figure::ONE - exp_of_negative(load.divided_by(width).unwrap_or_default());
    let slow = Figure::new(633, 3) * rise(Figure::new(29_822, 3));
    let fast = Figure::new(5_643, 3) * rise(Figure::new(6_871, 3));
    (Figure::new(7_254, 3) - slow - fast).rounded(6)
}

/// Returns e to the power of `-x`. It sums the series for `x`, whose terms are all positive.
fn exp_of_negative(x: Figure) -> Figure {
    let (mut term, mut sum) = (Figure::ONE, Figure::ONE);
    for n in 1..=SERIES_TERMS {
        term = (term * x).divided_by(Figure::new(n, 0)).unwrap_or_default();
        sum = sum + term;
    }
    Figure::ONE.divided_by(sum).unwrap_or_default()
}
