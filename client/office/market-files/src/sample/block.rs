//! Generates the quantities and prices of a day's block trades.
//!
//! For a daily total of 300,000 t or more, the search is not exhaustive. It could therefore refuse
//! figures that have very few solutions. That did not happen in 40,000 random days.

use super::figures::DayFigures;
use super::fill::{Bounds, Fill, fit, split};
use super::generate::GenerateError;
use super::money::yuan;
use super::rules::BLOCK_MIN_TCO2E;
use registry_core::random::Random;

/// Preferred mean size of a block trade. Trades are larger if the published totals cannot be
/// matched otherwise.
const MEAN_TCO2E: i64 = 175_000;
const ROUND_TO_TCO2E: i64 = 1_000;
/// Spread of block prices around the average, in percent. Prices also stay within the limits.
const SPREAD_PERCENT: i64 = 5;
/// Number of random attempts to match the totals before the systematic searches start. Later
/// attempts use fewer trades.
const ATTEMPTS: usize = 24;
/// Maximum number of price pairs that a search examines. This takes about a second, and covers all
/// pairs up to a price of about 100 yuan.
const SEARCH_LIMIT: u64 = 20_000_000;

/// Generates block trades, in no particular order, that add up to the published quantity and
/// amount.
pub(super) fn block_fills(
    figures: &DayFigures,
    random: &mut Random,
) -> Result<Vec<Fill>, GenerateError> {
    let quantity = figures.block_quantity_tco2e;
    if quantity == 0 {
        return Ok(Vec::new());
    }
    let total = i128::from(figures.block_amount_fen);
    let (low, high) = figures.block_limits_fen();
    let bounds = Bounds { price_fen: low..=high, quantity_tco2e: BLOCK_MIN_TCO2E..=quantity };
    let most = quantity / BLOCK_MIN_TCO2E;
    let usual = (quantity / MEAN_TCO2E).clamp(1, most);
    for attempt in 0..ATTEMPTS as i64 {
        let count = (usual - usual * attempt / ATTEMPTS as i64).max(1);
        let mut fills = draw(figures, count as usize, &bounds, random);
        if fit(&mut fills, total, &bounds) {
            return Ok(fills);
        }
    }
    let target = Target { quantity, total, low, high };
    target.two_trades().or_else(|| target.three_trades()).ok_or_else(|| {
        GenerateError::BlockAmount {
            block_tco2e: quantity,
            block_yuan: yuan(total),
            low_yuan: yuan(low.into()),
            high_yuan: yuan(high.into()),
        }
    })
}

/// Draws sizes that add up to the total quantity, and prices around the average.
fn draw(figures: &DayFigures, count: usize, bounds: &Bounds, random: &mut Random) -> Vec<Fill> {
    let quantity = figures.block_quantity_tco2e;
    let average = figures.block_amount_fen / quantity;
    let (low, high) = (*bounds.price_fen.start(), *bounds.price_fen.end());
    // Keep the spread symmetric around the average. Otherwise `fit` would push many prices to a
    // price limit.
    let spread = (average * SPREAD_PERCENT / 100).min(average - low).min(high - average).max(0);
    split(quantity, count, bounds.quantity_tco2e.clone(), ROUND_TO_TCO2E, random)
        .into_iter()
        .map(|quantity| {
            Fill::new(
                quantity,
                average + (random.between(-spread, spread) + random.between(-spread, spread)) / 2,
            )
        })
        .collect()
}

/// The totals and price limits for the systematic search, which runs when random attempts fail.
struct Target {
    quantity: i64,
    total: i128,
    low: i64,
    high: i64,
}

impl Target {
    /// Searches all pairs of prices for two block trades that match the published totals.
    ///
    /// A block trade is at least 100,000 t, so a total below 300,000 t cannot be split into three
    /// trades. For such a total, this search decides whether any solution exists.
    fn two_trades(&self) -> Option<Vec<Fill>> {
        let least = i128::from(BLOCK_MIN_TCO2E);
        let most = i128::from(self.quantity) - least;
        if most < least {
            return None;
        }
        let mut looked_at = 0;
        for (lower, above) in self.lower_prices() {
            // `above` is the part of the total amount that exceeds the whole quantity valued at
            // `lower`. It must equal the tonnes at the upper price x the difference between the two
            // prices.
            let nearest = ceil_div(above, most).max(1);
            let farthest = (above / least).min(i128::from(self.high - lower));
            for distance in nearest..=farthest {
                looked_at += 1;
                if looked_at > SEARCH_LIMIT {
                    return None;
                }
                if above % distance == 0 {
                    let upper = above / distance;
                    return fills([
                        (upper, i128::from(lower) + distance),
                        (most + least - upper, lower.into()),
                    ]);
                }
            }
        }
        None
    }

    /// Searches for three trades: one at some price and two at adjacent prices above it, or two at
    /// adjacent prices and one above them.
    fn three_trades(&self) -> Option<Vec<Fill>> {
        let least = i128::from(BLOCK_MIN_TCO2E);
        let quantity = i128::from(self.quantity);
        if quantity < 3 * least {
            return None;
        }
        let mut looked_at = 0;
        for (lower, above) in self.lower_prices() {
            let lower = i128::from(lower);
            for distance in 0..i128::from(self.high) - lower {
                looked_at += 1;
                if looked_at > SEARCH_LIMIT {
                    return None;
                }
                // First try three trades at the prices `lower`, `lower + distance` and `lower +
                // distance + 1`. `above` is the part of the total amount that exceeds the whole
                // quantity valued at `lower`. It must equal `distance` x the tonnes of the two
                // upper trades, plus the tonnes of the highest trade.
                let from = ceil_div(above + least, distance + 1).max(2 * least);
                let to =
                    (above - least).checked_div(distance).unwrap_or(quantity).min(quantity - least);
                if from <= to {
                    let upper = above - from * distance;
                    return fills([
                        (quantity - from, lower),
                        (from - upper, lower + distance),
                        (upper, lower + distance + 1),
                    ]);
                }
                // Then try `top` tonnes at `lower + distance + 1`, with the remaining tonnes split
                // between `lower` and one tick higher.
                let from = (above - quantity + least)
                    .checked_div(distance)
                    .map_or(least, |top| top.max(least));
                for top in from..=(from + 1).min(quantity - 2 * least) {
                    let middle = above - top * (distance + 1);
                    let bottom = quantity - top - middle;
                    if middle >= least && bottom >= least {
                        return fills([
                            (bottom, lower),
                            (middle, lower + 1),
                            (top, lower + distance + 1),
                        ]);
                    }
                }
            }
        }
        None
    }

    /// Iterates over candidates for the lower price, from the average price downwards. Each item is
    /// a price, and the total amount minus the value of the whole quantity at that price.
    fn lower_prices(&self) -> impl Iterator<Item = (i64, i128)> {
        let average = i64::try_from(self.total / i128::from(self.quantity)).unwrap_or(self.high);
        (self.low..=average.min(self.high))
            .rev()
            .map(|lower| (lower, self.total - i128::from(self.quantity) * i128::from(lower)))
    }
}

fn fills<const COUNT: usize>(parts: [(i128, i128); COUNT]) -> Option<Vec<Fill>> {
    parts
        .into_iter()
        .map(|(quantity, price)| {
            Some(Fill::new(i64::try_from(quantity).ok()?, i64::try_from(price).ok()?))
        })
        .collect()
}

/// Divides and rounds up. The divisor must be positive.
fn ceil_div(dividend: i128, divisor: i128) -> i128 {
    -(-dividend).div_euclid(divisor)
}
