//! Checks a day's trades against its price bands, size limits and trading hours.

use std::ops::RangeInclusive;

use registry_wording::text;

use super::day::Day;
use crate::finding::{CheckResult, Violation, label};
use crate::journal::code::{Instrument, TradeWay};
use crate::journal::trade::TradeLine;
use crate::parameters::{InclusiveSpan, Parameters, WHOLE_BP, within};

const DAY_SECONDS: i64 = 86_400;

/// The limits for one instrument and one kind of trade.
struct Limits<'p> {
    of: (Instrument, TradeWay),
    price_fen: RangeInclusive<i64>,
    tonnes: RangeInclusive<i64>,
    hours: &'p [InclusiveSpan],
}

/// Checks trades against their day's limits. Auction trades are skipped, because their notice
/// applies instead.
///
/// Limits are looked up once for all trades that share them, so each trade costs only a few
/// comparisons.
pub(crate) fn check(day: &Day, parameters: &Parameters, trades: &[TradeLine]) -> CheckResult {
    let midnight_ms = day.date.midnight_ms();
    let mut known: Vec<Limits<'_>> = Vec::new();
    for trade in trades.iter().filter(|trade| trade.way != TradeWay::Auction) {
        let of = (trade.instrument, trade.way);
        let place = known.iter().position(|limits| limits.of == of).unwrap_or_else(|| {
            known.push(Limits::on(day, parameters, of));
            known.len() - 1
        });
        known[place].check(trade, midnight_ms)?;
    }
    Ok(())
}

impl<'p> Limits<'p> {
    fn on(day: &Day, parameters: &'p Parameters, of: (Instrument, TradeWay)) -> Self {
        let ((instrument, way), date) = (of, day.date.days());
        let band_bp = parameters.band_bp(way, instrument, date);
        // An instrument that was registered after the day stopped accepting trades has no previous
        // close, so it has no price limits.
        let price_fen = day.last_closes_fen.get(&instrument).map_or(1..=i64::MAX, |close_fen| {
            rounded_half_up(*close_fen, WHOLE_BP - band_bp)
                ..=rounded_half_up(*close_fen, WHOLE_BP + band_bp)
        });
        let threshold = parameters.block_threshold_tonnes(instrument, date);
        let tonnes = match way {
            TradeWay::Listed => 1..=threshold - 1,
            TradeWay::Block | TradeWay::Auction => threshold..=i64::MAX,
        };
        Self { of, price_fen, tonnes, hours: parameters.hours(way, instrument, date) }
    }

    fn check(&self, trade: &TradeLine, midnight_ms: i64) -> CheckResult {
        let wrong = |what: &str, expected: String, found: i64| {
            let what = label!("{what} of {} trade {}", trade.way, trade.number);
            Err(Violation::new(what, expected, found))
        };
        if !self.price_fen.contains(&trade.price_fen) {
            let expected = text!("{} to {} fen", self.price_fen.start(), self.price_fen.end());
            return wrong("price", expected, trade.price_fen);
        }
        if !self.tonnes.contains(&trade.tonnes) {
            let expected = match trade.way {
                TradeWay::Listed => text!("1 to {}", self.tonnes.end()),
                TradeWay::Block | TradeWay::Auction => text!("{} or more", self.tonnes.start()),
            };
            return wrong("quantity", expected, trade.tonnes);
        }
        let second = trade.traded_at_ms.saturating_sub(midnight_ms).div_euclid(1_000);
        if second >= DAY_SECONDS || !within(self.hours, second) {
            return wrong(
                "time",
                "a time within the day's trading hours".to_owned(),
                trade.traded_at_ms,
            );
        }
        Ok(())
    }
}

/// Returns a share of a price, rounded half up to the fen.
pub(crate) fn rounded_half_up(fen: i64, share_bp: i64) -> i64 {
    let whole = i128::from(WHOLE_BP);
    let rounded = (i128::from(fen) * i128::from(share_bp) + whole / 2) / whole;
    i64::try_from(rounded).unwrap_or(i64::MAX)
}
