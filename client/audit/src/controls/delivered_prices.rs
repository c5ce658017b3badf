//! The delivered price, which a trade that fails cannot move.

use std::collections::BTreeMap;

use crate::auditor::Auditor;
use crate::journal::code::{Instrument, TradeStatus, TradeWay};
use crate::settlement::day::Day;

/// First rules version in which the reserve and repos use the delivered price instead of the close.
const DELIVERED_PRICES: u32 = 16;

/// Returns each instrument's volume in tonnes and its average price, rounded half up, in the day's
/// delivered listed trades.
pub(super) fn delivered_averages(day: &Day) -> impl Iterator<Item = (Instrument, i128, i64)> {
    let mut sums: BTreeMap<Instrument, (i128, i128)> = BTreeMap::new();
    let delivered = day.trades(|it| matches!(it, TradeStatus::Delivered | TradeStatus::Covered));
    for trade in delivered.filter(|trade| trade.way == TradeWay::Listed) {
        let (tonnes, fen) = sums.entry(trade.instrument).or_default();
        *tonnes += i128::from(trade.tonnes);
        *fen += i128::from(trade.tonnes) * i128::from(trade.price_fen);
    }
    sums.into_iter().map(|(of, (tonnes, fen))| {
        (of, tonnes, i64::try_from((2 * fen + tonnes) / (2 * tonnes)).unwrap_or(i64::MAX))
    })
}

impl Auditor {
    /// Sets the delivered prices from a day that is being finalized.
    pub(crate) fn finish_delivered_prices(&mut self, day: &Day, today: i64) {
        if self.cluster.rules_version() < DELIVERED_PRICES {
            return;
        }
        let prices = &mut self.controls.delivered_prices_fen;
        for (of, previous_close_fen) in &day.last_closes_fen {
            prices.entry(*of).or_insert(*previous_close_fen);
        }
        for (of, tonnes, fen) in delivered_averages(day) {
            let is_thin = tonnes < self.parameters.margin_tonnes(of, today).into();
            if !(is_thin && self.parameters.has_extra_controls(today)) {
                prices.insert(of, fen);
            }
        }
    }

    pub(crate) fn set_delivered_price(&mut self, of: Instrument, fen: i64) {
        if self.cluster.rules_version() >= DELIVERED_PRICES {
            self.controls.delivered_prices_fen.insert(of, fen);
        }
    }

    /// Returns an instrument's delivered price, or `None` if the rules have no such price yet.
    pub(super) fn delivered_price_fen(&self, of: Instrument) -> Option<i64> {
        let previous_close = self.day.as_ref().and_then(|day| day.last_closes_fen.get(&of));
        let known = self.controls.delivered_prices_fen.get(&of).or(previous_close).copied();
        (self.cluster.rules_version() >= DELIVERED_PRICES)
            .then(|| known.unwrap_or(self.books.last_close_fen(of)))
    }

    /// Returns the valuation price for debts, seizures and repos. It is the delivered price, or the
    /// last close under earlier rules.
    pub(crate) fn valuation_fen(&self, of: Instrument) -> i64 {
        self.delivered_price_fen(of).unwrap_or(self.books.last_close_fen(of))
    }
}
