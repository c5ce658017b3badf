//! Generates figures for unpublished days. The price follows a random walk that stays within the
//! daily limits and ends exactly at a given close.

use registry_core::random::Random;
use registry_market_files::sample::{DayFigures, SessionPrices};
use time::Date;

/// Basis points (hundredths of a percent) in 100%.
const BP: i64 = 10_000;
/// The daily price change, in basis points, that is used to plan the number of days between two
/// closes.
const EASY_STEP_BP: i64 = 400;

fn limits_fen(previous_close_fen: i64) -> (i64, i64) {
    DayFigures::of_trades(Date::MIN, previous_close_fen, &[]).listed_limits_fen()
}

/// Returns the price closest to `goal_fen` within the daily limits after a close of `close_fen`.
fn towards(close_fen: i64, goal_fen: i64) -> i64 {
    let (low, high) = limits_fen(close_fen);
    goal_fen.clamp(low, high)
}

/// Checks whether the daily limits let the price move from `from_fen` to `to_fen` in `days` days.
pub(super) fn reaches(from_fen: i64, to_fen: i64, days: usize) -> bool {
    (0..days).fold(from_fen, |close_fen, _| towards(close_fen, to_fen)) == to_fen
}

/// Returns the number of days that the price needs from one close to the other at `EASY_STEP_BP`
/// per day, which is well within the daily limits.
pub(super) fn easy_days(from_fen: i64, to_fen: i64) -> usize {
    let step = |fen: &i64| Some(fen + (fen * EASY_STEP_BP / BP).max(1));
    let prices = std::iter::successors(Some(from_fen.min(to_fen)), step);
    prices.take_while(|fen| *fen < from_fen.max(to_fen)).count()
}

/// Generates the figures for each date. The first day has the previous close `from_fen`. The last
/// day closes at `to_fen` if there are enough days to [reach](reaches) it.
pub(super) fn walk(
    from_fen: i64,
    to_fen: i64,
    dates: &[Date],
    random: &mut Random,
) -> Vec<DayFigures> {
    let mut days = Vec::with_capacity(dates.len());
    let (mut previous_fen, mut mood_bp, mut usual_tco2e) = (from_fen, 0, 120_000);
    for (date, left) in dates.iter().zip((0..dates.len()).rev()) {
        // The price trend and the volume both depend on the previous day, so they persist for
        // several days.
        mood_bp = mood_bp * 4 / 5 + random.between(-35, 35);
        usual_tco2e = (usual_tco2e * random.between(80, 123) / 100).clamp(30_000, 400_000);
        let chance_bp = mood_bp + random.between(-120, 120) + random.between(-120, 120);
        let pull_fen = (to_fen - previous_fen) / (left as i64 + 1);
        let wanted_fen = previous_fen + pull_fen + previous_fen * chance_bp / BP;
        let mut close_fen = towards(previous_fen, wanted_fen);
        if !reaches(close_fen, to_fen, left) {
            close_fen = towards(previous_fen, to_fen);
        }
        days.push(day(*date, previous_fen, close_fen, usual_tco2e, random));
        previous_fen = close_fen;
    }
    days
}

fn day(
    date: Date,
    previous_close_fen: i64,
    close_fen: i64,
    usual_tco2e: i64,
    random: &mut Random,
) -> DayFigures {
    let mut part = |from_bp, to_bp| close_fen * random.between(from_bp, to_bp) / BP;
    let within = |fen| towards(previous_close_fen, fen);
    let open_fen = within(previous_close_fen + part(-50, 50));
    let high_fen = within(open_fen.max(close_fen) + 1 + part(0, 110));
    let low_fen = within(open_fen.min(close_fen) - 1 - part(0, 110));
    // The close is an average, so it can equal the high or the low only if all trades have the same
    // price.
    let session = match low_fen < close_fen && close_fen < high_fen {
        true => SessionPrices { open_fen, high_fen, low_fen },
        false => SessionPrices { open_fen: close_fen, high_fen: close_fen, low_fen: close_fen },
    };
    let block_price_fen = close_fen + part(-600, 100);
    let block_tco2e = if random.below(4) == 0 { random.between(10, 45) * 10_000 } else { 0 };
    let listed_tco2e = usual_tco2e * random.between(400, 1_600) / 1_000;
    DayFigures {
        date,
        previous_close_fen,
        session: Some(session),
        close_fen,
        listed_quantity_tco2e: listed_tco2e,
        listed_amount_fen: listed_tco2e * close_fen,
        block_quantity_tco2e: block_tco2e,
        block_amount_fen: block_tco2e * block_price_fen,
    }
}
