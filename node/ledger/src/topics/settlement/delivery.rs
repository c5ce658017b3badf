//! Delivery versus payment (货银对付). Trades are delivered one by one, without netting, and each
//! trade's allowances and money move atomically.
//!
//! Delivery runs in steps, and each step states the trade at which it starts. Repeating a step
//! therefore delivers nothing twice, and a new leader can continue after the last committed step.

use super::{SettlementEvent, messages, record};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{
    AccountId, Date, DayState, Fen, HeldReason, Quantity, Trade, TradeStatus,
};
use crate::ledger::{Ledger, READ_AHEAD};
use crate::receipt::{CashBalance, Holding, Receipt, TradeResult};
use crate::replay::OldRule;
use crate::topics::outflow::{Outflow, Purpose};
use crate::topics::settlement::day::{Day, DayHead, Slot};
use crate::topics::settlement::limits::DELIVERY_STEP_LIMIT;

/// The buyer's and the seller's balances as they will be after a trade. They are computed before
/// anything moves.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Legs {
    seller_holding: Holding,
    buyer_holding: Holding,
    seller_cash: CashBalance,
    buyer_cash: CashBalance,
    /// Whether the buyer had no pending allowances of this instrument before the trade.
    first_pending_in: bool,
    /// The new net amounts that the buyer's bank and the seller's bank have received from other
    /// banks. `None` if both parties use the same bank.
    interbank: Option<(Fen, Fen)>,
}

/// Extra money or allowances that become available to a trade just before it settles.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct SettlementSupport {
    /// Money that the reserve lends the buyer.
    pub(crate) credit: Fen,
    /// Collateral that is taken from the seller's pledged position.
    pub(crate) from_pledge: Quantity,
}

impl Ledger {
    pub(crate) fn deliver_trades(
        &mut self,
        date: Date,
        from_sequence: u64,
        max_trades: u32,
    ) -> Result<Receipt, Rejection> {
        let day = self.known_day(date)?.running()?;
        check_step(day, from_sequence, max_trades)?;
        let first = from_sequence.saturating_sub(1);
        let end = first.saturating_add(u64::from(max_trades)).min(day.last_sequence());
        let trade_count = day.last_sequence();
        // Delivery has already been attempted for the first `day.cursor` trades, so the new event
        // starts after them.
        let tried_from = first.max(day.cursor);
        let results = match self.evicted_results(date, first, end) {
            Some(results) => results,
            None => self.deliver_in_turn(date, first, end),
        };
        self.advance_cursor(date, end);
        if tried_from < end {
            self.record_delivery(date, first, tried_from, &results);
        }
        self.expire_reservations(date);
        Ok(Receipt::Delivered { from_sequence, trade_count, results })
    }

    /// Returns the statuses of the trades in this index range if the day was evicted to disk, and
    /// `None` otherwise. An evicted day is finalized, so it has nothing left to deliver.
    fn evicted_results(&self, date: Date, first: u64, end: u64) -> Option<Vec<TradeResult>> {
        let day = self.settlement.days.get(&date).filter(|day| day.is_evicted())?;
        let places = usize::try_from(first).ok()?..usize::try_from(end).ok()?;
        let result = |slot: &Slot| TradeResult { number: slot.trade.number, status: slot.status };
        Some(day.whole().trades.slots.range(places).map(result).collect())
    }

    /// Attempts to deliver each trade in this index range, unless its delivery was attempted
    /// before. Returns the statuses of all trades in the range.
    fn deliver_in_turn(&mut self, date: Date, first: u64, end: u64) -> Vec<TradeResult> {
        let places = usize::try_from(first).ok().zip(usize::try_from(end).ok());
        let Some((places, day)) =
            places.map(|(first, end)| first..end).zip(self.settlement.days.get(&date))
        else {
            self.report_missing_day(date);
            return Vec::new();
        };
        let waits = |slot: &Slot| slot.status == TradeStatus::Accepted;
        let is_new = day.trades.slots.range(places.clone()).any(waits);
        let changing = if is_new { places.clone() } else { 0..0 };
        let Some(trades) = self.trades_mut(date, None, changing) else { return Vec::new() };
        // Move the trades out of the day temporarily, so that the accounts can be borrowed mutably.
        // They are moved back before any other code reads the day.
        let mut slots = std::mem::take(&mut trades.slots);
        let (mut delivered_now, mut held_now) = (0_u64, 0_u64);
        let mut results = Vec::with_capacity(places.len());
        for place in places.clone() {
            if place.is_multiple_of(READ_AHEAD) {
                let next = place.saturating_add(READ_AHEAD);
                let next = slots.range(next..next.saturating_add(READ_AHEAD));
                self.read_ahead(next.flat_map(|slot| [slot.trade.seller, slot.trade.buyer]));
            }
            let Some(slot) = slots.get_mut(place) else {
                self.report_missing_trade(date, place);
                break;
            };
            #[cfg(feature = "planted")]
            if crate::planted::is(crate::planted::Bug::DeliveredTwice) && place == places.start {
                slot.status = TradeStatus::Accepted;
            }
            if slot.status == TradeStatus::Accepted {
                slot.status = self.try_delivery(&slot.trade);
                let delivered = slot.status == TradeStatus::Delivered;
                let counter = if delivered { &mut delivered_now } else { &mut held_now };
                *counter = counter.saturating_add(1);
            }
            results.push(TradeResult { number: slot.trade.number, status: slot.status });
            self.seal_many_balances();
        }
        if let Some(trades) = self.trades_mut(date, None, 0..0) {
            trades.slots = slots;
            trades.index_delivery(places, held_now > 0);
        }
        if is_new {
            self.change(record::Day(date), |day| {
                day.delivered = day.delivered.saturating_add(delivered_now);
                day.held = day.held.saturating_add(held_now);
            });
        }
        results
    }

    /// Records one event for the trades whose delivery was just attempted for the first time.
    ///
    /// `results` starts at the day's trade with index `first`. Trades with sequence numbers up to
    /// `tried_from` were attempted by an earlier step, and are left out of the event.
    fn record_delivery(
        &mut self,
        date: Date,
        first: u64,
        tried_from: u64,
        results: &[TradeResult],
    ) {
        let (mut count, mut held) = (0_u32, Vec::new());
        for (sequence, result) in (first.saturating_add(1)..).zip(results) {
            if sequence <= tried_from {
                continue;
            }
            count = count.saturating_add(1);
            if matches!(result.status, TradeStatus::Held(_)) {
                held.push((sequence, result.status));
            }
        }
        let first_sequence = tried_from.saturating_add(1);
        self.record(
            SettlementEvent::TradesDelivered { date, first_sequence, count, held },
            Vec::new(),
        );
    }

    fn advance_cursor(&mut self, date: Date, end: u64) {
        let now = self.now();
        let Some(day) = self.settlement.days.get(&date) else {
            return self.report_missing_day(date);
        };
        if day.state != DayState::Confirmed {
            return;
        }
        let last = day.last_sequence();
        self.keep_delays();
        self.change(record::Day(date), |day| {
            day.cursor = day.cursor.max(end);
            if day.cursor == last {
                day.state = DayState::Delivered;
                day.begin_topups(now);
            }
        });
        if end == last {
            self.instruct_delivery(date);
            self.note_delivery(date);
        }
    }

    /// Moves a trade's allowances and money, and returns its new status. If either party is short,
    /// nothing moves and the trade is held.
    pub(crate) fn try_delivery(&mut self, trade: &Trade) -> TradeStatus {
        match self.legs(trade) {
            Ok(legs) => {
                self.post(trade, &legs);
                TradeStatus::Delivered
            }
            Err(reason) => TradeStatus::Held(reason),
        }
    }

    /// Returns whether a court freeze of the seller's or the buyer's account blocks the delivery.
    pub(crate) fn is_delivery_blocked(&self, trade: &Trade) -> bool {
        self.blocks_delivery(trade.seller) || self.blocks_delivery(trade.buyer)
    }

    fn blocks_delivery(&self, party: AccountId) -> bool {
        self.blocker(Outflow::new(party, Purpose::Delivery)).is_some()
    }

    /// Computes both parties' balances as they will be after a trade, without changing any state.
    pub(crate) fn legs(&self, trade: &Trade) -> Result<Legs, HeldReason> {
        self.legs_with(trade, SettlementSupport::default())
    }

    /// Computes both parties' balances after a trade, like `legs`, but first adds the money or
    /// allowances that `help` supplies.
    ///
    /// All causes on the seller's side come before those on the buyer's side. Otherwise a short
    /// seller that is not told of its own shortage would know that its buyer is frozen.
    pub(crate) fn legs_with(
        &self,
        trade: &Trade,
        help: SettlementSupport,
    ) -> Result<Legs, HeldReason> {
        let is_buyer_frozen = self.blocks_delivery(trade.buyer);
        if self.blocks_delivery(trade.seller)
            || (is_buyer_frozen && self.replays(OldRule::BuyersFreezeComesFirst))
        {
            return Err(HeldReason::AccountFrozen);
        }
        let (goods, cash) = (HeldReason::GoodsShort, HeldReason::CashShort);
        let seller = self.balances_at(trade.seller).ok_or(goods)?;
        let buyer = self.balances_at(trade.buyer).ok_or(cash)?;
        let mut seller_holding = seller.holding(trade.instrument);
        let mut buyer_holding = buyer.holding(trade.instrument);
        let mut seller_cash = seller.cash(trade.seller_bank);
        let mut buyer_cash = buyer.cash(trade.buyer_bank);
        let amount = trade.amount().ok_or(cash)?;
        buyer_cash.available = buyer_cash.available.checked_add(help.credit).ok_or(cash)?;
        seller_holding.pledged =
            seller_holding.pledged.checked_sub(help.from_pledge).ok_or(goods)?;
        seller_holding.trading =
            seller_holding.trading.checked_add(help.from_pledge).ok_or(goods)?;
        if seller_holding.trading < trade.quantity {
            return Err(shortage(&seller_holding, trade.quantity));
        }
        if is_buyer_frozen {
            return Err(HeldReason::AccountFrozen);
        }
        if buyer_cash.available < amount {
            return Err(cash);
        }
        // Nothing below can overflow: all positions add up to the issued quantity, and all money
        // adds up to the deposits.
        let sub = |from: Fen| from.checked_sub(amount).ok_or(cash);
        let add = |to: Fen| to.checked_add(amount).ok_or(cash);
        seller_holding.trading = seller_holding.trading.checked_sub(trade.quantity).ok_or(goods)?;
        let first_pending_in = buyer_holding.pending_in == Quantity(0);
        buyer_holding.pending_in =
            buyer_holding.pending_in.checked_add(trade.quantity).ok_or(goods)?;
        buyer_cash.available = sub(buyer_cash.available)?;
        seller_cash.available = add(seller_cash.available)?;
        let interbank = if trade.buyer_bank == trade.seller_bank {
            None
        } else {
            let paying = self.all_banks().get(trade.buyer_bank).ok_or(cash)?;
            let receiving = self.all_banks().get(trade.seller_bank).ok_or(cash)?;
            Some((sub(paying.books.interbank)?, add(receiving.books.interbank)?))
        };
        Ok(Legs {
            seller_holding,
            buyer_holding,
            seller_cash,
            buyer_cash,
            first_pending_in,
            interbank,
        })
    }

    /// Stores both parties' new balances after a trade. This cannot fail.
    pub(crate) fn post(&mut self, trade: &Trade, legs: &Legs) {
        if let Some(seller) = self.balances_mut(trade.seller) {
            seller.set_holding(trade.instrument, legs.seller_holding);
            seller.set_cash(trade.seller_bank, legs.seller_cash);
        }
        if let Some(buyer) = self.balances_mut(trade.buyer) {
            #[cfg(feature = "planted")]
            if crate::planted::is(crate::planted::Bug::HalfAppliedTrade) && trade.quantity.0 == 9 {
                buyer.set_cash(trade.buyer_bank, legs.buyer_cash);
                return;
            }
            buyer.set_holding(trade.instrument, legs.buyer_holding);
            buyer.set_cash(trade.buyer_bank, legs.buyer_cash);
        }
        if legs.first_pending_in {
            self.note_pending_in(trade.buyer);
        }
        if let Some((paying, receiving)) = legs.interbank {
            self.note_opening_balances();
            for (bank, interbank) in [(trade.buyer_bank, paying), (trade.seller_bank, receiving)] {
                self.set_interbank(bank, interbank);
            }
        }
    }

    /// Sets a trade's status and updates the day's counters.
    pub(crate) fn set_status(&mut self, date: Date, place: u32, status: TradeStatus) {
        self.keep_delays_of_held_trade(date, place);
        let at = usize::try_from(place).unwrap_or(usize::MAX);
        let trades = self.trades_mut(date, None, at..at.saturating_add(1));
        let Some(before) = trades.and_then(|trades| trades.replace_status(at, status)) else {
            return self.report_missing_trade(date, at);
        };
        self.change(record::Day(date), |day| {
            if let Some(counter) = day.counter(before) {
                *counter = counter.saturating_sub(1);
            }
            if let Some(counter) = day.counter(status) {
                *counter = counter.saturating_add(1);
            }
        });
        if matches!(before, TradeStatus::Held(_)) && status.is_settled() {
            if let Some(&Slot { trade, .. }) =
                self.settlement.days.get(&date).and_then(|day| day.slot(place))
            {
                self.instruct_held_trade(date, &trade);
            }
            self.note_delivery(date);
        }
    }
}

impl DayHead {
    /// Returns the counter for trades with this status, if there is one.
    fn counter(&mut self, status: TradeStatus) -> Option<&mut u64> {
        match status {
            TradeStatus::Delivered | TradeStatus::Covered => Some(&mut self.delivered),
            TradeStatus::Held(_) => Some(&mut self.held),
            TradeStatus::Failed(_) => Some(&mut self.failed),
            TradeStatus::Accepted | TradeStatus::Voided => None,
        }
    }
}

/// Returns why a seller has too few allowances in its trading position: they are pledged, they are
/// frozen, or the seller does not have them.
fn shortage(held: &Holding, wanted: Quantity) -> HeldReason {
    let with = |encumbered| held.trading.checked_add(encumbered).unwrap_or(wanted);
    if with(held.pledged) >= wanted {
        HeldReason::Pledged
    } else if with(held.frozen) >= wanted {
        HeldReason::AccountFrozen
    } else {
        HeldReason::GoodsShort
    }
}

fn check_step(day: &Day, from_sequence: u64, max_trades: u32) -> Result<(), Rejection> {
    if !matches!(day.state, DayState::Confirmed | DayState::Delivered | DayState::Final) {
        return day.not_in_state(Reason::DayState, DayState::Confirmed);
    }
    if !(1..=DELIVERY_STEP_LIMIT).contains(&max_trades) {
        return Err(Rejection::new(
            Reason::OutOfRange,
            "max_trades",
            messages::invalid_step(max_trades, DELIVERY_STEP_LIMIT),
        ));
    }
    let next = day.cursor.saturating_add(1);
    if from_sequence == 0 {
        return Err(Rejection::new(Reason::OutOfRange, "from_sequence", messages::sequence_zero()));
    }
    if from_sequence > next {
        return Err(Rejection::new(
            Reason::DeliveryGap,
            "from_sequence",
            messages::delivery_gap(from_sequence, next, day.date),
        ));
    }
    Ok(())
}
