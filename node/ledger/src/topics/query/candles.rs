//! Daily candles: the prices and volume of an instrument on each settled day.

use std::ops::Bound;

use crate::base::types::{Date, Fen, InstrumentCode, Price, Quantity};
use crate::ledger::Ledger;
use crate::topics::query::views::DailyPrice;
use crate::topics::settlement::price::divide_half_up;

/// One settled day of one instrument.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Candle {
    /// Open, high, low and close of the listed trades.
    pub price: DailyPrice,
    /// Total quantity of all trades, in tonnes.
    pub volume: Quantity,
    /// Total amount of all trades, in fen.
    pub amount: Fen,
    /// Volume-weighted average price of all trades, rounded half up to 0.01 yuan. `None` if there
    /// were no trades.
    pub vwap: Option<Price>,
}

impl Ledger {
    /// Returns up to `limit` candles of the settled days from `from` to `to` inclusive, in order of
    /// date.
    #[must_use]
    pub fn candles(
        &self,
        instrument: InstrumentCode,
        from: Option<Date>,
        to: Option<Date>,
        limit: usize,
    ) -> Vec<Candle> {
        if from.zip(to).is_some_and(|(from, to)| from > to) {
            return Vec::new();
        }
        let from = from.map_or(Bound::Unbounded, Bound::Included);
        let to = to.map_or(Bound::Unbounded, Bound::Included);
        let lines = self.all_days().range((from, to));
        let prices = lines.filter_map(|(date, _)| self.daily_price(instrument, *date));
        prices.filter(|price| price.settled).map(candle).take(limit).collect()
    }
}

fn candle(price: DailyPrice) -> Candle {
    // Cannot overflow: these sums are at most the day's totals, which were checked when the trades
    // were accepted.
    let volume = price.listed_quantity.0.saturating_add(price.block_quantity.0);
    let volume = volume.saturating_add(price.auction.quantity.0);
    let amount = price.listed_amount.0.saturating_add(price.block_amount.0);
    let amount = amount.saturating_add(price.auction.amount.0);
    let vwap = if volume > 0 { divide_half_up(amount.into(), volume.into()) } else { None };
    Candle { price, volume: Quantity(volume), amount: Fen(amount), vwap: vwap.map(Price) }
}
