//! One instrument's prices and volumes on one day (a price line). They determine its closing price
//! and the next day's price limits.

use crate::base::types::{Fen, LedgerTime, Price, Quantity, Trade, TradeKind};
use crate::topics::parameters::Percent;
use crate::topics::query::publication::{Volume, Volumes};

/// The open, high, low and volumes of one instrument on one day.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PriceLine {
    pub(crate) previous_close: Price,
    /// The price range of the listed trades, or `None` if there are none.
    pub(crate) range: Option<PriceRange>,
    pub(crate) listed_quantity: Quantity,
    pub(crate) listed_amount: Fen,
    pub(crate) block_quantity: Quantity,
    pub(crate) block_amount: Fen,
    pub(crate) auction: Volume,
    /// The time of the earliest listed trade, whose price is the opening price. It is `i64::MAX`
    /// until the first listed trade.
    ///
    /// It is `None` for a day before version 9 of the rules. Under those rules, the first trade to
    /// arrive sets the opening price.
    pub(crate) opened_at: Option<LedgerTime>,
    /// Whether the closing price is fixed, which happens when the exchange's manifest for the day
    /// is accepted.
    pub(crate) settled: bool,
}

/// The open, high and low of one day's listed trades.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PriceRange {
    pub(crate) open: Price,
    pub(crate) high: Price,
    pub(crate) low: Price,
}

impl PriceLine {
    pub(crate) fn new(previous_close: Price) -> Self {
        Self {
            previous_close,
            range: None,
            listed_quantity: Quantity(0),
            listed_amount: Fen(0),
            block_quantity: Quantity(0),
            block_amount: Fen(0),
            auction: Volume::default(),
            opened_at: None,
            settled: false,
        }
    }

    /// Creates an instrument's prices and volumes for a day without trades. The opening price will
    /// come from the earliest trade if `by_time` is set, and otherwise from the first trade to
    /// arrive.
    pub(crate) fn opening(previous_close: Price, by_time: bool) -> Self {
        Self { opened_at: by_time.then_some(LedgerTime(i64::MAX)), ..Self::new(previous_close) }
    }

    /// Returns the day's prices and volumes as they were before the first trade.
    pub(crate) fn emptied(&self) -> Self {
        Self::opening(self.previous_close, self.opened_at.is_some())
    }

    pub(crate) fn volumes(&self) -> Volumes {
        Volumes {
            listed: Volume { quantity: self.listed_quantity, amount: self.listed_amount },
            block: Volume { quantity: self.block_quantity, amount: self.block_amount },
            auction: self.auction,
        }
    }

    pub(crate) fn is_traded(&self) -> bool {
        self.volumes().all().quantity.0 > 0
    }

    /// Returns the day's prices and volumes with `trade` included, or `None` on overflow.
    pub(crate) fn with(mut self, trade: &Trade) -> Option<Self> {
        let amount = trade.amount()?;
        match trade.kind {
            TradeKind::Listed => {
                let price = trade.price;
                self.listed_quantity = self.listed_quantity.checked_add(trade.quantity)?;
                self.listed_amount = self.listed_amount.checked_add(amount)?;
                let opens = self.opened_at.is_some_and(|at| trade.traded_at < at);
                if opens {
                    self.opened_at = Some(trade.traded_at);
                }
                self.range = Some(match self.range {
                    None => PriceRange { open: price, high: price, low: price },
                    Some(range) => PriceRange {
                        open: if opens { price } else { range.open },
                        high: range.high.max(price),
                        low: range.low.min(price),
                    },
                });
            }
            TradeKind::Block => {
                self.block_quantity = self.block_quantity.checked_add(trade.quantity)?;
                self.block_amount = self.block_amount.checked_add(amount)?;
            }
            TradeKind::Auction => {
                self.auction.quantity = self.auction.quantity.checked_add(trade.quantity)?;
                self.auction.amount = self.auction.amount.checked_add(amount)?;
            }
        }
        Some(self)
    }

    /// Returns the close: the volume-weighted average price of the listed trades, rounded half up
    /// to 0.01 yuan. Without listed trades, it is the previous close.
    pub(crate) fn close(&self) -> Price {
        divide_half_up(i128::from(self.listed_amount.0), i128::from(self.listed_quantity.0))
            .map_or(self.previous_close, Price)
    }
}

/// Returns the lowest and the highest price within `band` of the previous close, rounded half up to
/// the tick.
pub(crate) fn limits(band: Percent, previous_close: Price) -> Option<(Price, Price)> {
    let whole = Percent::WHOLE.0;
    let at = |part: u32| {
        let parts = i128::from(previous_close.0).checked_mul(part.into())?;
        divide_half_up(parts, whole.into()).map(Price)
    };
    Some((at(whole.checked_sub(band.0)?)?, at(whole.checked_add(band.0)?)?))
}

/// Divides non-negative numbers and rounds half up. Returns `None` if the divisor is zero or the
/// result does not fit in an `i64`.
pub(crate) fn divide_half_up(dividend: i128, divisor: i128) -> Option<i64> {
    let doubled = dividend.checked_mul(2)?.checked_add(divisor)?;
    i64::try_from(doubled.checked_div(divisor.checked_mul(2)?)?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn limits_round_half_up_to_the_tick() {
        let rows = [
            (Percent(3_000), 4_316, 3_021, 5_611), // -30 % of 43.16 is 30.212, +30 % 56.108
            (Percent(1_000), 4_316, 3_884, 4_748), // 38.844, 47.476
            (Percent(1_000), 4_305, 3_875, 4_736), // 38.745 and 47.355: halves round up
            (Percent(1_000), 4_306, 3_875, 4_737), // 38.754, 47.366
            (Percent(3_000), 4_306, 3_014, 5_598),
            (Percent(1_000), 1, 1, 1),
        ];
        for (band, close, low, high) in rows {
            assert_eq!(limits(band, Price(close)), Some((Price(low), Price(high))), "{close}");
        }
        assert_eq!(limits(Percent(3_000), Price(i64::MAX)), None);
    }

    #[test]
    fn close_is_the_listed_average_of_published_days() {
        let rows = [
            ("2021-07-21", 112_000, 609_283_000, 5_440),
            ("2021-08-16", 10, 51_000, 5_100),
            ("2021-09-30", 71_024, 299_765_576, 4_221),
            ("2021-11-19", 72_949, 314_009_690, 4_305),
            ("2021-12-14", 2_461_201, 10_567_017_980, 4_293),
            ("2021-12-16", 901_715, 3_987_400_960, 4_422),
        ];
        for (date, tonnes, fen, close) in rows {
            let mut line = PriceLine::new(Price(1));
            line.listed_quantity = Quantity(tonnes);
            line.listed_amount = Fen(fen);
            assert_eq!(line.close(), Price(close), "{date}");
        }
    }

    #[test]
    fn close_rounds_half_up_and_falls_back_to_the_previous_close() {
        let mut line = PriceLine::new(Price(4_306));
        assert_eq!(line.close(), Price(4_306));
        line.block_quantity = Quantity(100_000);
        line.block_amount = Fen(1);
        assert_eq!(line.close(), Price(4_306));
        (line.listed_quantity, line.listed_amount) = (Quantity(2), Fen(8_601));
        assert_eq!(line.close(), Price(4_301));
        (line.listed_quantity, line.listed_amount) = (Quantity(3), Fen(12_901));
        assert_eq!(line.close(), Price(4_300));
    }
}
