//! The history of one trade: its acceptance, amendments, delivery attempts and final outcome.

use super::days::{SettlementEventFinder, every};
use super::{Source, fetch, messages};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, Date, LedgerTime, Trade, TradeNumber, TradeStatus};
use crate::journal::{Event, EventKind, Subject};
use crate::topics::cash::CashEvent;
use crate::topics::query::views::TradeRecord;
use crate::topics::settlement::SettlementEvent;

/// A trade's state after one event that concerns it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TradeStep {
    /// The event's number.
    pub event: u64,
    /// The event's index in the Raft log.
    pub log_index: u64,
    /// The event's ledger time.
    pub ledger_time: LedgerTime,
    /// The actor that caused the event.
    pub actor: String,
    /// The trade's content and status after the event.
    pub trade: TradeRecord,
}

/// Returns the numbers of the events about a trade, oldest first. At most one of them settles the
/// trade.
///
/// # Errors
/// Fails with `UNKNOWN_DAY` or `UNKNOWN_TRADE` if the trade does not exist. Also fails if the
/// history cannot be read.
pub fn trade_events<S: Source>(
    source: &S,
    date: Date,
    number: TradeNumber,
) -> Result<Vec<u64>, S::Error> {
    events_of(source, date, &known(source, date, number)?)
}

fn events_of<S: Source>(
    source: &S,
    date: Date,
    record: &TradeRecord,
) -> Result<Vec<u64>, S::Error> {
    let mut settled = SettlementEventFinder::new(source, date);
    let mut events = every(source, Subject::Trade(date, record.trade.number), 0, u64::MAX)?;
    events.extend(settled.taken(record.sequence)?);
    if !record.immediate && record.status != TradeStatus::Voided {
        events.extend(settled.tried(record.sequence)?.map(|tried| tried.event));
    }
    events.sort_unstable();
    events.dedup();
    Ok(events)
}

/// Returns a trade's state after each event that concerns it, oldest first.
///
/// # Errors
/// Fails in the same cases as [`trade_events`].
pub fn trade_steps<S: Source>(
    source: &S,
    date: Date,
    number: TradeNumber,
) -> Result<Vec<TradeStep>, S::Error> {
    steps_of(source, date, known(source, date, number)?)
}

/// Like [`trade_steps`], for a caller that may see only the trades of `account`. It reads only that
/// account's trades if it can, and may then report another account's trade as unknown.
///
/// # Errors
/// Fails in the same cases as [`trade_events`].
pub fn own_trade_steps<S: Source>(
    source: &S,
    account: AccountId,
    date: Date,
    number: TradeNumber,
) -> Result<Vec<TradeStep>, S::Error> {
    let evicted = source.ledger(|ledger| ledger.all_days().get(&date)?.evicted_version());
    let indexed = evicted.map(|day| source.indexed_trades(day, account)).transpose()?.flatten();
    let Some(own) = indexed else { return trade_steps(source, date, number) };
    let record = own.into_iter().find(|record| record.trade.number == number);
    steps_of(source, date, record.ok_or_else(|| unknown_trade(date, number))?)
}

fn steps_of<S: Source>(
    source: &S,
    date: Date,
    record: TradeRecord,
) -> Result<Vec<TradeStep>, S::Error> {
    let number = record.trade.number;
    let numbers = events_of(source, date, &record)?;
    let events = numbers.iter().map(|event| source.event(*event));
    let events = events.collect::<Result<Vec<_>, _>>()?;
    // Start with the trade as it was accepted, before any amendment.
    let mut trade = events.iter().find_map(before).unwrap_or(record.trade);
    let mut steps = Vec::with_capacity(events.len());
    for event in events {
        let mut status = TradeStatus::Accepted;
        if let EventKind::Settlement(SettlementEvent::TradesSettled { .. }) = event.what {
            status = TradeStatus::Delivered;
        } else if let EventKind::Settlement(SettlementEvent::TradeAmended { after, .. }) =
            &event.what
        {
            trade = after.unwrap_or(trade);
            status = after.map_or(TradeStatus::Voided, |_| TradeStatus::Accepted);
        } else if let EventKind::Settlement(SettlementEvent::TradesDelivered { held, .. }) =
            &event.what
        {
            let held = held.iter().find(|(sequence, _)| *sequence == record.sequence);
            status = held.map_or(TradeStatus::Delivered, |(_, status)| *status);
        } else if let EventKind::Settlement(SettlementEvent::HeldTradesTried { results, .. }) =
            &event.what
        {
            let result = results.iter().find(|(of, _)| *of == number);
            status = result.map_or(record.status, |(_, status)| *status);
        } else if let EventKind::Cash(CashEvent::ReserveUsed { .. }) = event.what {
            status = TradeStatus::Covered;
        }
        let Event { ordinal, log_index, ledger_time, actor, .. } = event;
        let trade = TradeRecord { trade, status, ..record };
        steps.push(TradeStep { event: ordinal, log_index, ledger_time, actor, trade });
    }
    Ok(steps)
}

fn before(event: &Event) -> Option<Trade> {
    if let EventKind::Settlement(SettlementEvent::TradeAmended { before, .. }) = &event.what {
        Some(*before)
    } else {
        None
    }
}

fn known<S: Source>(source: &S, date: Date, number: TradeNumber) -> Result<TradeRecord, S::Error> {
    let _held = fetch(source, date)?;
    let found = source.ledger(|ledger| {
        ledger.known_day(date)?;
        ledger.trade(date, number).ok_or_else(|| unknown_trade(date, number))
    });
    found.map_err(Into::into)
}

fn unknown_trade(date: Date, number: TradeNumber) -> Rejection {
    let message = messages::unknown_trade(number.0, date);
    Rejection::new(Reason::UnknownTrade, "trade_number", message)
}
