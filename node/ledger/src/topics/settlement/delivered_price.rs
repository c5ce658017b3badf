//! The delivered price: the average price of a final day's listed trades that did not fail.
//!
//! The published close also counts failed trades, which cost their parties nothing. It must
//! therefore not decide how much credit a firm gets.

use std::collections::BTreeMap;

use super::day::Day;
use super::price::divide_half_up;
use super::record;
use crate::base::types::{Date, DayState, InstrumentCode, Price, TradeKind, TradeStatus};
use crate::ledger::Ledger;
use crate::replay::OldRule;

impl Ledger {
    /// Returns an instrument's delivered price, or `None` if the published close applies.
    pub(crate) fn delivered_price(&self, instrument: InstrumentCode) -> Option<Price> {
        if self.replays(OldRule::CreditUsesPublishedClose) {
            return None;
        }
        self.settlement.delivered_prices.get(&instrument).copied().or_else(|| {
            let day = self
                .settlement
                .days
                .values()
                .next_back()
                .filter(|day| day.state != DayState::Final)?;
            Some(day.prices.get(&instrument)?.previous_close)
        })
    }

    /// Stores the prices of a day that is being finalized. An instrument without a delivered listed
    /// trade keeps its price.
    pub(super) fn fix_delivered_prices(&mut self, date: Date) {
        for (instrument, (tonnes, fen)) in
            self.settlement.days.get(&date).map(delivered_volumes).unwrap_or_default()
        {
            if let Some(before) = self.delivered_price(instrument) {
                let counts = self.replays(OldRule::ThinTradingMovesCredit)
                    || tonnes >= self.margin_volume(instrument).0;
                let price = divide_half_up(fen.into(), tonnes.into())
                    .filter(|_| counts)
                    .map_or(before, Price);
                self.put(record::DeliveredPrice(instrument), price);
            }
        }
    }
}

/// Returns the total quantity and amount of each instrument's listed trades, excluding failed
/// trades.
pub(crate) fn delivered_volumes(day: &Day) -> BTreeMap<InstrumentCode, (i64, i64)> {
    let lines = day.prices.iter();
    let mut volumes: BTreeMap<_, _> =
        lines.map(|(code, line)| (*code, (line.listed_quantity.0, line.listed_amount.0))).collect();
    if day.failed == 0 {
        return volumes;
    }
    let failed =
        day.trades.slots.iter().filter(|slot| matches!(slot.status, TradeStatus::Failed(_)));
    for trade in failed.map(|slot| &slot.trade).filter(|trade| trade.kind == TradeKind::Listed) {
        let (tonnes, fen) = volumes.entry(trade.instrument).or_default();
        *tonnes = tonnes.saturating_sub(trade.quantity.0);
        *fen = fen.saturating_sub(trade.amount().unwrap_or_default().0);
    }
    volumes
}
