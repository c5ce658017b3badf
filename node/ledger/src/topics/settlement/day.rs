//! The state of one settlement day.

use std::collections::BTreeMap;
use std::ops::Deref;

use super::messages;
use crate::base::collections::digest::HashSum;
use crate::base::message::Message;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{
    AccountId, Date, DayState, Fen, InstrumentCode, LedgerTime, Quantity, Trade, TradeNumber,
    TradeStatus,
};
use crate::ledger::Ledger;
use crate::receipt::{Clearing, DaySummary, Receipt};
use crate::topics::query::views::TradeRecord;
use crate::topics::settlement::chunk::stored_index;
use crate::topics::settlement::price::PriceLine;
use crate::topics::settlement::statement::Objection;
use crate::topics::settlement::trades::DayTrades;

/// One settlement day. It dereferences to its `DayHead`.
#[derive(Clone, Debug)]
pub(crate) struct Day {
    pub(crate) date: Date,
    pub(crate) head: DayHead,
    pub(crate) trades: DayTrades,
    /// Sum of the hashes of the day's trade records. When evicted trades are reloaded from disk,
    /// they are verified against this sum.
    pub(crate) records: HashSum,
    pub(crate) prices: BTreeMap<InstrumentCode, PriceLine>,
    pub(crate) clearing: Option<Clearing>,
    /// The objections, keyed by account and the objection's number within that account.
    pub(crate) objections: BTreeMap<(AccountId, u32), Objection>,
}

impl Deref for Day {
    type Target = DayHead;

    fn deref(&self) -> &DayHead {
        &self.head
    }
}

/// A day's state and the totals of its trades.
#[derive(Clone, Debug)]
pub(crate) struct DayHead {
    pub(crate) state: DayState,
    /// While the day is suspended, the state in which it will resume.
    pub(crate) suspended_from: Option<DayState>,
    pub(crate) topup_window_ms: i64,
    pub(crate) topup_deadline: Option<LedgerTime>,
    /// The delivery cursor: the number of trades, in order of acceptance, whose delivery has been
    /// attempted.
    pub(crate) cursor: u64,
    /// Totals of the trades that arrived in chunks (the day's stream), excluding voided trades.
    pub(crate) stream: Totals,
    /// Totals of the immediately settled trades.
    pub(crate) immediate: Totals,
    pub(crate) delivered: u64,
    pub(crate) held: u64,
    pub(crate) failed: u64,
    pub(crate) statements_issued: bool,
    /// The reason why the clearing is disputed. Empty if there is no dispute.
    pub(crate) dispute_reason: String,
}

/// One trade and its status.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Slot {
    pub(crate) trade: Trade,
    pub(crate) status: TradeStatus,
    pub(crate) immediate: bool,
}

/// Trades that were accepted together: one chunk, or consecutive immediate trades of one log entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Batch {
    /// Index of the batch's first trade.
    pub(crate) first: u32,
    /// The chunk's number, or `None` for immediate trades.
    pub(crate) chunk: Option<u32>,
}

/// The data that is needed to give the original response again if a chunk is resent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ChunkMark {
    /// Number of trades that the day had accepted in chunks, up to and including this chunk.
    pub(crate) trades_accepted: u64,
}

/// The count, total quantity and total amount of a set of trades.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Totals {
    pub(crate) count: u64,
    pub(crate) quantity: Quantity,
    pub(crate) amount: Fen,
}

impl Totals {
    /// Returns the totals with `trade` added, or `None` on overflow.
    pub(crate) fn with(self, trade: &Trade) -> Option<Self> {
        Some(Self {
            count: self.count.checked_add(1)?,
            quantity: self.quantity.checked_add(trade.quantity)?,
            amount: self.amount.checked_add(trade.amount()?)?,
        })
    }

    /// Returns the totals with `trade` removed, or `None` on underflow.
    pub(crate) fn without(self, trade: &Trade) -> Option<Self> {
        Some(Self {
            count: self.count.checked_sub(1)?,
            quantity: self.quantity.checked_sub(trade.quantity)?,
            amount: self.amount.checked_sub(trade.amount()?)?,
        })
    }

    /// Returns the sum of both totals, or `None` on overflow.
    pub(crate) fn plus(self, other: Self) -> Option<Self> {
        Some(Self {
            count: self.count.checked_add(other.count)?,
            quantity: self.quantity.checked_add(other.quantity)?,
            amount: self.amount.checked_add(other.amount)?,
        })
    }
}

impl DayHead {
    /// Creates the state of a newly opened day, with all totals at zero.
    pub(crate) fn new(topup_window_ms: i64) -> Self {
        Self {
            state: DayState::Open,
            suspended_from: None,
            topup_window_ms,
            topup_deadline: None,
            cursor: 0,
            stream: Totals::default(),
            immediate: Totals::default(),
            delivered: 0,
            held: 0,
            failed: 0,
            statements_issued: false,
            dispute_reason: String::new(),
        }
    }

    /// Starts the top-up window at `now`. Its length was set when the day opened.
    pub(crate) fn begin_topups(&mut self, now: LedgerTime) {
        self.topup_deadline = Some(LedgerTime(now.0.saturating_add(self.topup_window_ms)));
    }

    /// Returns the last moment for the top-up of a party that is allowed `own_ms` from the start of
    /// the window. No party has less time than the window.
    pub(crate) fn topups_end(&self, own_ms: i64) -> Option<LedgerTime> {
        let longer = own_ms.saturating_sub(self.topup_window_ms).max(0);
        self.topup_deadline.map(|end| LedgerTime(end.0.saturating_add(longer)))
    }

    /// Returns the day's state, or for a suspended day the state in which it will resume.
    pub(crate) fn underlying_state(&self) -> DayState {
        self.suspended_from.unwrap_or(self.state)
    }
}

impl Day {
    /// Creates a day without trades.
    pub(crate) fn new(date: Date, head: DayHead) -> Self {
        Self {
            date,
            head,
            trades: DayTrades::none(date),
            records: HashSum::default(),
            prices: BTreeMap::new(),
            clearing: None,
            objections: BTreeMap::new(),
        }
    }

    /// Returns the number of the day's trades, which is also the last sequence number.
    pub(crate) fn last_sequence(&self) -> u64 {
        self.trades.count()
    }

    pub(crate) fn place_of(&self, number: TradeNumber) -> Option<u32> {
        self.trades.numbers.place(number, &self.trades.slots)
    }

    pub(crate) fn slot(&self, place: u32) -> Option<&Slot> {
        self.trades.slots.get(usize::try_from(place).ok()?)
    }

    /// Returns the batch that contains the trade at index `place`.
    pub(crate) fn batch_of(&self, place: u32) -> Option<&Batch> {
        let after = self.trades.batches.partition_point(|batch| batch.first <= place);
        self.trades.batches.get(after.checked_sub(1)?)
    }

    /// Iterates over the trades that arrived in chunks, in order of acceptance, skipping voided
    /// trades.
    pub(crate) fn stream_trades(&self) -> impl Iterator<Item = &Trade> {
        self.trades
            .slots
            .iter()
            .filter(|slot| !slot.immediate && slot.status != TradeStatus::Voided)
            .map(|slot| &slot.trade)
    }

    /// Iterates over all trades with their indexes, skipping voided trades.
    pub(crate) fn counted_trades(&self) -> impl Iterator<Item = (u32, &Trade)> + Clone {
        self.trades
            .slots
            .iter()
            .enumerate()
            .filter(|(_, slot)| slot.status != TradeStatus::Voided)
            .map(|(place, slot)| (stored_index(place), &slot.trade))
    }

    pub(crate) fn record_at(&self, place: u32) -> Option<TradeRecord> {
        let slot = self.slot(place)?;
        Some(TradeRecord {
            sequence: u64::from(place).saturating_add(1),
            trade: slot.trade,
            status: slot.status,
            immediate: slot.immediate,
        })
    }

    pub(crate) fn open_objections(&self) -> u32 {
        let open = self.objections.values().filter(|objection| objection.resolution.is_none());
        u32::try_from(open.count()).unwrap_or(u32::MAX)
    }

    pub(crate) fn summary(&self) -> DaySummary {
        // Cannot overflow: this sum is checked whenever a trade is accepted.
        let totals = self.stream.plus(self.immediate).unwrap_or_default();
        DaySummary {
            date: self.date,
            state: self.state,
            trade_count: totals.count,
            delivered_count: self.delivered,
            held_count: self.held,
            failed_count: self.failed,
            chunk_count: self.trades.chunk_count(),
            quantity: totals.quantity,
            amount: totals.amount,
            clearing_sha256: self.clearing.as_ref().map(|clearing| clearing.sha256),
            topup_deadline: self.topup_deadline,
            open_objections: self.open_objections(),
            statements_issued: self.statements_issued,
            suspended_from: self.suspended_from,
            dispute_reason: self.dispute_reason.clone(),
        }
    }

    /// Returns a rejection that names the day's state and the state that the command needs.
    pub(crate) fn not_in_state<T>(&self, reason: Reason, needed: DayState) -> Result<T, Rejection> {
        self.wrong_state(reason, messages::state(state_name(needed)))
    }

    /// Returns a rejection that names the day's state and describes what the command needs.
    pub(crate) fn wrong_state<T>(&self, reason: Reason, needed: Message) -> Result<T, Rejection> {
        let state = state_name(self.state);
        Err(Rejection::new(reason, "date", messages::wrong_state(self.date, state, needed)))
    }

    /// Returns the day, or a rejection if it is suspended.
    pub(crate) fn running(&self) -> Result<&Self, Rejection> {
        if self.state == DayState::Suspended {
            return self.wrong_state(Reason::DayState, messages::resumed_day());
        }
        Ok(self)
    }

    /// Returns the day, or a rejection if it is not in the state `needed`.
    pub(crate) fn in_state(&self, needed: DayState) -> Result<&Self, Rejection> {
        if self.state == needed {
            return Ok(self);
        }
        self.not_in_state(Reason::DayState, needed)
    }
}

impl Ledger {
    /// Returns the day, or a rejection if it does not exist.
    pub(crate) fn known_day(&self, date: Date) -> Result<&Day, Rejection> {
        self.settlement
            .days
            .get(&date)
            .ok_or_else(|| Rejection::new(Reason::UnknownDay, "date", messages::unknown_day(date)))
    }

    /// Returns the day if it accepts trades, which means that it is open and not suspended.
    pub(crate) fn day_for_trades(&self, date: Date) -> Result<&Day, Rejection> {
        let day = self.known_day(date)?.running()?;
        if day.state != DayState::Open {
            return day.not_in_state(Reason::DayClosed, DayState::Open);
        }
        Ok(day)
    }

    /// Returns the day's summary as a receipt. Most commands on a day respond with it.
    pub(crate) fn day_receipt(&self, date: Date) -> Result<Receipt, Rejection> {
        Ok(Receipt::Day(self.known_day(date)?.summary()))
    }

    pub(crate) fn all_days(&self) -> &BTreeMap<Date, Day> {
        &self.settlement.days
    }
}

/// Returns the state's name as clients see it.
pub(crate) fn state_name(state: DayState) -> &'static str {
    match state {
        DayState::Open => "OPEN",
        DayState::Closed => "CLOSED",
        DayState::Cleared => "CLEARED",
        DayState::Disputed => "DISPUTED",
        DayState::Confirmed => "CONFIRMED",
        DayState::Delivered => "DELIVERED",
        DayState::Final => "FINAL",
        DayState::Suspended => "SUSPENDED",
    }
}
