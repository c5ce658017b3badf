//! Immediate settlement: a single trade is either delivered versus payment immediately, or
//! rejected.

use super::messages;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{Date, HeldReason, Quantity, Trade, TradeStatus};
use crate::ledger::Ledger;
use crate::receipt::{Receipt, TradeResult};
use crate::topics::outflow::{Outflow, Purpose};
use crate::topics::settlement::chunk::{Tally, check_trade_capacity, stored_index};
use crate::topics::settlement::day::{Batch, Day};
use crate::topics::settlement::delivery::{Legs, SettlementSupport};
use crate::topics::settlement::trade::{Place, TradeCheck, check_number};

/// A validated single trade, with the balances and totals that will result.
pub(crate) struct SingleTrade {
    legs: Legs,
    tally: Tally,
    /// The batch to which the trade will be added, identified by the index of the batch's first
    /// trade.
    first: u32,
    /// Whether the trade sells pledged collateral.
    is_enforced: bool,
}

impl Ledger {
    /// Settles one trade as part of the log entry `log_index`.
    pub(crate) fn settle_trade(
        &mut self,
        date: Date,
        trade: &Trade,
        log_index: u64,
    ) -> Result<Receipt, Rejection> {
        let checked = self.check_single(date, trade, Quantity(0), log_index)?;
        Ok(self.settle_checked(date, trade, checked, log_index))
    }

    /// Rejects a single trade whose number its day already has, even if that day has ended.
    pub(crate) fn check_not_repeated(&self, date: Date, trade: &Trade) -> Result<(), Rejection> {
        let earlier = self.trade(date, trade.number);
        earlier.map_or(Ok(()), |it| check_number(trade, Some(&it.trade), Place::Immediate))
    }

    /// Checks that a single trade can settle immediately. `from_pledge` is the part of its quantity
    /// that comes from the seller's pledged collateral.
    pub(crate) fn check_single(
        &self,
        date: Date,
        trade: &Trade,
        from_pledge: Quantity,
        log_index: u64,
    ) -> Result<SingleTrade, Rejection> {
        let place = Place::Immediate;
        let day = self.day_for_trades(date)?;
        let earlier = day.place_of(trade.number).and_then(|at| day.slot(at));
        check_number(trade, earlier.map(|slot| &slot.trade), place)?;
        TradeCheck::new(self, day).forced(from_pledge.0 > 0).trade(trade, place)?;
        check_trade_capacity(day, 1, "trade")?;
        let mut tally = Tally::of(day);
        tally.add(day, trade, true, place)?;
        let help = SettlementSupport { from_pledge, ..SettlementSupport::default() };
        let legs = self.legs_with(trade, help).map_err(|short| self.shortage(trade, short))?;
        self.check_spares_accepted_trades(trade, from_pledge)?;
        let first = day.immediate_batch(log_index);
        Ok(SingleTrade { legs, tally, first, is_enforced: from_pledge.0 > 0 })
    }

    fn check_spares_accepted_trades(
        &self,
        trade: &Trade,
        from_pledge: Quantity,
    ) -> Result<(), Rejection> {
        let of = |account| Outflow::new(account, Purpose::ImmediateTrade);
        let from_trading = Quantity(trade.quantity.0.saturating_sub(from_pledge.0));
        let sale = of(trade.seller).of_trading(trade.instrument, from_trading);
        let payment =
            of(trade.buyer).of_money(trade.buyer_bank, trade.amount().unwrap_or_default());
        self.check_outflow(sale, "trade.seller_account")?;
        self.check_outflow(payment, "trade.buyer_account")
    }

    /// Settles a validated trade. It cannot fail.
    pub(crate) fn settle_checked(
        &mut self,
        date: Date,
        trade: &Trade,
        checked: SingleTrade,
        log_index: u64,
    ) -> Receipt {
        let SingleTrade { legs, tally, first, is_enforced } = checked;
        let status = TradeStatus::Delivered;
        self.post(trade, &legs);
        self.use_reservations(trade, is_enforced);
        let places = self.settlement.days.get(&date).map_or(0..0, |day| day.next_places(1));
        let next = stored_index(places.start);
        if let Some(trades) = self.trades_mut(date, Some(first), places) {
            if first == next {
                trades.batches.push(Batch { first, chunk: None });
                trades.immediate_entry = Some(log_index);
            }
            trades.append(std::slice::from_ref(trade), status, true);
        }
        self.apply_tally(date, tally, 1);
        let sequence = self.settlement.days.get(&date).map_or(0, Day::last_sequence);
        self.record_settled_trade(date, sequence);
        Receipt::Trade(TradeResult { number: trade.number, status })
    }

    fn shortage(&self, trade: &Trade, short: HeldReason) -> Rejection {
        match short {
            HeldReason::AccountFrozen => Rejection::new(
                Reason::AccountFrozen,
                Place::Immediate.field(if self.is_frozen(trade.buyer) {
                    "buyer_account"
                } else {
                    "seller_account"
                }),
                messages::trade_frozen(trade.seller.0, trade.buyer.0),
            ),
            HeldReason::GoodsShort | HeldReason::Pledged => {
                let held = self.balances_at(trade.seller).map(|a| a.holding(trade.instrument));
                Rejection::new(
                    short.reason(),
                    Place::Immediate.field("seller_account"),
                    messages::allowances_short(
                        trade.seller.0,
                        held.unwrap_or_default().trading.0,
                        trade.instrument,
                        trade.quantity.0,
                    ),
                )
            }
            HeldReason::CashShort => {
                let cash = self.balances_at(trade.buyer).map(|a| a.cash(trade.buyer_bank));
                Rejection::new(
                    Reason::CashShort,
                    Place::Immediate.field("buyer_account"),
                    messages::money_short(
                        trade.buyer.0,
                        cash.unwrap_or_default().available,
                        trade.buyer_bank.0,
                        trade.amount().unwrap_or_default(),
                    ),
                )
            }
        }
    }
}

impl Day {
    /// Returns the batch to which the next immediate trade belongs, as the index of the batch's
    /// first trade. Consecutive immediate trades of one log entry share a batch.
    fn immediate_batch(&self, log_index: u64) -> u32 {
        let next = stored_index(self.trades.slots.len());
        let shares = self.trades.immediate_entry == Some(log_index);
        let open = self.trades.batches.last().filter(|batch| shares && batch.chunk.is_none());
        open.map_or(next, |batch| batch.first)
    }
}
