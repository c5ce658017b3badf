//! Held trades, which are retried after a top-up, or covered or failed after the deadline.

use std::collections::BTreeSet;

use super::{SettlementEvent, messages};
use crate::base::message::Message;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{Date, DayState, HeldReason, Trade, TradeNumber, TradeStatus};
use crate::ledger::Ledger;
use crate::receipt::{Receipt, TradeResult};
use crate::replay::OldRule;
use crate::topics::settlement::day::Day;
use crate::topics::settlement::limits::HELD_TRADES_LIMIT;

/// A held trade, with its index in the day and the reason why it is held.
type Held = (u32, Trade, HeldReason);

impl Ledger {
    pub(crate) fn retry_held(
        &mut self,
        date: Date,
        numbers: &[TradeNumber],
    ) -> Result<Receipt, Rejection> {
        let day = self.known_day(date)?.running()?.in_state(DayState::Delivered)?;
        if self.replays(OldRule::NoCoverOfDefaults) {
            self.require_open_topup_window(date, day.topup_deadline)?;
        }
        let held = held_trades(day, numbers)?;

        let mut results = Vec::with_capacity(held.len());
        for (place, trade, _) in held {
            let status = self.try_delivery(&trade);
            self.set_status(date, place, status);
            results.push(TradeResult { number: trade.number, status });
        }
        self.record_tried(date, &results);
        Ok(Receipt::Trades(results))
    }

    pub(crate) fn fail_held(
        &mut self,
        date: Date,
        numbers: &[TradeNumber],
    ) -> Result<Receipt, Rejection> {
        let day = self.known_day(date)?.running()?.in_state(DayState::Delivered)?;
        if let Some(deadline) = day.topup_deadline.filter(|deadline| self.now() <= *deadline) {
            return Err(Rejection::new(
                Reason::TopupOpen,
                "date",
                messages::topups_open(date, deadline.0),
            ));
        }
        let held = held_trades(day, numbers)?;

        if self.replays(OldRule::NoCoverOfDefaults) {
            return Ok(Receipt::Trades(self.fail_without_cover(date, held)));
        }
        let held: Vec<_> = held.into_iter().map(|(place, trade, _)| (place, trade)).collect();
        Ok(Receipt::Trades(self.cover_or_fail(date, &held)))
    }

    pub(crate) fn record_tried(&mut self, date: Date, results: &[TradeResult]) {
        if results.is_empty() {
            return;
        }
        let results = results.iter().map(|result| (result.number, result.status)).collect();
        self.record(SettlementEvent::HeldTradesTried { date, results }, Vec::new());
    }
}

/// Returns the requested trades. Rejects the request unless every trade is held.
fn held_trades(day: &Day, numbers: &[TradeNumber]) -> Result<Vec<Held>, Rejection> {
    const FIELD: &str = "trade_numbers";
    if numbers.is_empty() {
        return Err(Rejection::new(Reason::FieldMissing, FIELD, messages::no_trade_numbers()));
    }
    if numbers.len() > HELD_TRADES_LIMIT {
        return Err(Rejection::new(
            Reason::TooLong,
            FIELD,
            messages::too_many_trade_numbers(numbers.len(), HELD_TRADES_LIMIT),
        ));
    }
    let mut seen = BTreeSet::new();
    let find = |(index, number): (usize, &TradeNumber)| {
        let refuse = |reason, message: fn(u64, Date) -> Message| {
            Rejection::new(reason, format!("{FIELD}[{index}]"), message(number.0, day.date))
        };
        if !seen.insert(*number) {
            return Err(refuse(Reason::TradeDuplicate, messages::trade_named_twice));
        }
        let place = day.place_of(*number);
        let Some((place, slot)) = place.and_then(|place| Some((place, day.slot(place)?))) else {
            return Err(refuse(Reason::UnknownTrade, messages::unknown_trade));
        };
        match slot.status {
            TradeStatus::Held(reason) => Ok((place, slot.trade, reason)),
            TradeStatus::Accepted
            | TradeStatus::Delivered
            | TradeStatus::Failed(_)
            | TradeStatus::Voided
            | TradeStatus::Covered => Err(refuse(Reason::TradeNotHeld, messages::trade_not_held)),
        }
    };
    numbers.iter().enumerate().map(find).collect()
}
