//! Amendments: until the delivery begins, a trade can be replaced or voided.

use std::collections::BTreeMap;

use super::{SettlementEvent, messages, record};
use crate::base::message::Message;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{Date, DayState, InstrumentCode, Trade, TradeNumber, TradeStatus};
use crate::base::validation::text;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;
use crate::topics::holder::account::overflow;
use crate::topics::settlement::day::{Day, Slot, Totals};
use crate::topics::settlement::places_so_far::LazyTradesByAccount;
use crate::topics::settlement::price::PriceLine;
use crate::topics::settlement::trade::{Place, TradeCheck};

/// The dispute reason of a day whose manifest an amendment has made obsolete.
const AMENDED: &str = "AMENDED";

impl Ledger {
    pub(crate) fn amend_trade(
        &mut self,
        date: Date,
        number: TradeNumber,
        replacement: Option<&Trade>,
        reason: &str,
    ) -> Result<Receipt, Rejection> {
        let day = self.known_day(date)?.running()?;
        if self.replays(OldRule::CorrectionsNeedDisputes) {
            day.in_state(DayState::Disputed)?;
        } else if day.cursor > 0 || matches!(day.state, DayState::Delivered | DayState::Final) {
            return day.wrong_state(Reason::DayState, messages::before_delivery());
        }
        let has_manifest = !matches!(day.state, DayState::Open | DayState::Disputed);
        text::check_line(reason, "reason")?;
        let (place, slot) = find_amendable(day, number)?;
        let Trade { seller, seller_bank, .. } = slot.trade;
        if day.state == DayState::Open && self.expected_proceeds(seller, seller_bank).0 > 0 {
            return Err(Rejection::new(
                Reason::DayState,
                "date",
                messages::proceeds_back_orders(seller.0),
            ));
        }
        let stream = match replacement {
            None => day.stream.without(&slot.trade),
            Some(trade) => {
                self.check_replacement(day, &slot.trade, trade)?;
                day.stream.without(&slot.trade).and_then(|stream| stream.with(trade))
            }
        };
        let stream = checked_stream(day, stream)?;
        let amended = match replacement {
            None => Slot { status: TradeStatus::Voided, ..slot },
            Some(trade) => Slot { trade: *trade, ..slot },
        };
        let lines = recomputed_lines(day, place, &amended)?;
        let batch = day.batch_of(place).map_or(place, |batch| batch.first);

        let at = usize::try_from(place).unwrap_or(usize::MAX);
        if let Some(trades) = self.trades_mut(date, Some(batch), at..at.saturating_add(1)) {
            if let Some(slot) = trades.slots.get_mut(at) {
                *slot = amended;
                trades.by_status.update(at, slot);
            }
            trades.by_account_so_far = LazyTradesByAccount::default();
            trades.hasher = None;
        }
        self.change(record::Day(date), |day| day.stream = stream);
        for (code, line) in lines {
            self.put(record::Price(date, code), line);
        }
        if has_manifest {
            self.dispute(date, AMENDED);
        }
        let (before, after, reason) = (slot.trade, replacement.copied(), reason.to_owned());
        self.record(SettlementEvent::TradeAmended { date, before, after, reason }, Vec::new());
        self.day_receipt(date)
    }

    fn check_replacement(
        &self,
        day: &Day,
        original: &Trade,
        replacement: &Trade,
    ) -> Result<(), Rejection> {
        let refuse = |reason, message| {
            Err(Rejection::new(reason, Place::Replacement.field("trade_number"), message))
        };
        if replacement.number != original.number {
            return refuse(
                Reason::TradeConflict,
                messages::replacement_number_differs(original.number.0, replacement.number.0),
            );
        }
        if replacement == original {
            return refuse(
                Reason::TradeDuplicate,
                messages::replacement_unchanged(original.number.0),
            );
        }
        TradeCheck::new(self, day).trade(replacement, Place::Replacement)
    }
}

/// Returns the index of the trade with this number, and the trade with its status. Rejects a trade
/// that cannot be amended.
fn find_amendable(day: &Day, number: TradeNumber) -> Result<(u32, Slot), Rejection> {
    let found = day.place_of(number).and_then(|place| Some((place, *day.slot(place)?)));
    let refuse = |message: fn(u64, Date) -> Message| {
        Err(Rejection::new(Reason::UnknownTrade, "trade_number", message(number.0, day.date)))
    };
    match found {
        None => refuse(messages::unknown_trade),
        Some((_, slot)) if slot.immediate => refuse(messages::trade_final),
        Some((_, slot)) if slot.status == TradeStatus::Voided => refuse(messages::trade_voided),
        Some(found) => Ok(found),
    }
}

fn checked_stream(day: &Day, stream: Option<Totals>) -> Result<Totals, Rejection> {
    stream
        .filter(|stream| stream.plus(day.immediate).is_some())
        .ok_or_else(|| overflow(&Place::Replacement.field("quantity_tco2e")))
}

/// Recomputes each instrument's prices and volumes for the day from its trades, with the trade at
/// index `place` replaced by `amended`.
fn recomputed_lines(
    day: &Day,
    place: u32,
    amended: &Slot,
) -> Result<Vec<(InstrumentCode, PriceLine)>, Rejection> {
    let mut lines: BTreeMap<_, _> =
        day.prices.iter().map(|(code, line)| (*code, line.emptied())).collect();
    for (at, slot) in (0_u32..).zip(day.trades.slots.iter()) {
        let slot = if at == place { amended } else { slot };
        if slot.status == TradeStatus::Voided {
            continue;
        }
        if let Some(line) = lines.get_mut(&slot.trade.instrument) {
            *line = line
                .with(&slot.trade)
                .ok_or_else(|| overflow(&Place::Replacement.field("quantity_tco2e")))?;
        }
    }
    Ok(lines.into_iter().collect())
}
