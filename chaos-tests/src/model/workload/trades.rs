//! Trades that the exchange could report.

use registry_ledger::{BankId, LedgerTime, Price, Quantity, Trade, TradeKind, TradeNumber};

use super::Workload;
use crate::model::Model;
use crate::model::day::{Day, amount};
use crate::model::positions::Position;
use crate::model::restrictions::Sale;

impl Workload {
    /// A valid trade of the day; most can deliver.
    pub(super) fn trade(&mut self, model: &Model, day: &Day) -> Option<Trade> {
        let allowed = |trade: &Trade| model.check_traders(day.date, trade, Sale::Voluntary).is_ok();
        (0..8).find_map(|_| self.any_trade(model, day).filter(allowed))
    }

    /// The same, whether or not its sides are restricted or closed.
    pub(super) fn any_trade(&mut self, model: &Model, day: &Day) -> Option<Trade> {
        let instruments: Vec<_> = day.instruments.iter().copied().collect();
        let instrument = *self.rng.pick(&instruments)?;
        let block = self.rng.chance(8);
        let threshold = model.block_threshold(instrument, day.date);
        let least = if block { threshold } else { 1 };
        let trading = |account| model.positions.goods(account, instrument, Position::Trading);
        let mut seller = self.some_account(model)?;
        for _ in 0..8 {
            if trading(seller) >= i128::from(least) {
                break;
            }
            seller = self.some_account(model)?;
        }
        let owned = i64::try_from(trading(seller)).ok()?;
        let quantity = self.quantity(block, threshold, owned);
        let mut trade = Trade {
            number: self.new_trade_number(),
            kind: if block { TradeKind::Block } else { TradeKind::Listed },
            instrument,
            buyer: seller,
            seller,
            buyer_bank: BankId(0),
            seller_bank: self.some_bank(model)?,
            quantity: Quantity(quantity),
            price: Price(1),
            traded_at: LedgerTime(0),
        };
        trade.traded_at = self.trade_time(model, day, &trade)?;
        let (low, high) = model.price_limits(day, &trade);
        // The widest band reaches down to nothing.
        let low = low.max(1);
        trade.price = Price(match self.rng.below(12) {
            0 => low,
            1 => high,
            _ => self.rng.between(low, high),
        });
        for _ in 0..8 {
            trade.buyer = self.some_account(model)?;
            trade.buyer_bank = self.some_bank(model)?;
            let affordable = model.positions.cash(trade.buyer, trade.buyer_bank) >= amount(&trade);
            if trade.buyer != trade.seller && affordable {
                break;
            }
        }
        if model.last_account().0 < 2 {
            return None;
        }
        while trade.buyer == trade.seller {
            trade.buyer = self.some_account(model)?;
        }
        Some(trade)
    }

    fn quantity(&mut self, block: bool, threshold: i64, owned: i64) -> i64 {
        match (block, self.rng.below(10)) {
            (true, 0) => threshold,
            (true, _) => self.rng.between(threshold, owned.clamp(threshold, 5 * threshold)),
            (false, 0) => self.rng.between(1, threshold - 1),
            (false, 1) => owned.clamp(1, threshold - 1),
            (false, _) => self.rng.between(1, (owned / 3).clamp(1, threshold - 1)),
        }
    }

    pub(super) fn new_trade_number(&mut self) -> TradeNumber {
        if self.rng.chance(2) {
            return TradeNumber(self.rng.bits() | 1 << 63);
        }
        self.trade_number += 1 + self.rng.below(3);
        TradeNumber(self.trade_number)
    }

    /// In the hours of such a trade, now and then at one of their ends.
    pub(super) fn trade_time(
        &mut self,
        model: &Model,
        day: &Day,
        trade: &Trade,
    ) -> Option<LedgerTime> {
        let [first, last] =
            *self.rng.pick(&model.hours_ms(trade.kind, trade.instrument, day.date))?;
        Some(LedgerTime(match self.rng.below(20) {
            0 => first,
            1 => last,
            _ => self.rng.between(first, last),
        }))
    }

    pub(super) fn chunk_trades(&mut self, model: &Model, day: &Day) -> Vec<Trade> {
        let count = match self.rng.below(40) {
            0 => 120,
            1..10 => 1,
            _ => self.rng.between(2, 14),
        };
        (0..count).filter_map(|_| self.trade(model, day)).collect()
    }
}
