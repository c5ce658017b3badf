//! The storage of a day's trades. They stay in memory while they can change, and are evicted once
//! the day is finished. Evicted trades are reloaded transparently on demand.

use std::ops::{Deref, DerefMut};
use std::sync::{Arc, OnceLock};

use crate::base::collections::segmented::Segmented;
use crate::base::formats::TradesHasher;
use crate::base::types::{AccountId, Date, DayState, TradeStatus};
use crate::store::RecordStore;
use crate::topics::compliance::NetSales;
use crate::topics::query::views::TradeRecord;
use crate::topics::settlement::day::{Batch, ChunkMark, Day, Slot};
use crate::topics::settlement::numbers::NumberIndex;
use crate::topics::settlement::places::TradesByAccount;
use crate::topics::settlement::places_so_far::LazyTradesByAccount;
use crate::topics::settlement::statuses::TradesByStatus;

/// A day's trades and their indexes.
#[derive(Clone, Debug)]
pub(crate) struct Trades {
    /// Every trade in order of acceptance. A trade's index is its sequence number minus one.
    pub(crate) slots: Segmented<Slot>,
    /// The batches in which the trades arrived.
    pub(crate) batches: Vec<Batch>,
    /// The accepted chunks. A chunk's index is its number minus one.
    pub(crate) chunks: Vec<ChunkMark>,
    /// Finds a trade's index by its trade number.
    pub(crate) numbers: NumberIndex,
    /// Finds trades by status.
    pub(crate) by_status: TradesByStatus,
    /// Running hash of the trades that arrived in chunks. It is `None` after an amendment, until it
    /// is recomputed.
    pub(crate) hasher: Option<TradesHasher>,
    /// Finds an account's trades, once the day is cleared.
    pub(crate) by_account: TradesByAccount,
    /// Finds an account's trades before the day is cleared.
    pub(crate) by_account_so_far: LazyTradesByAccount,
    /// Log index of the last immediate trade. The immediate trades of one log entry share a batch.
    pub(crate) immediate_entry: Option<u64>,
}

/// A day's trades, which are either in memory or evicted to disk.
///
/// Dereferencing panics if the trades are evicted, which can happen to any finalized day. Use
/// [`Day::whole`] unless the day is known not to be finalized.
#[derive(Clone, Debug)]
pub(crate) enum DayTrades {
    Here(Box<Trades>),
    Away(Away),
}

/// The summary that stays in memory after a day's trades are evicted to disk.
#[derive(Clone, Debug)]
pub(crate) struct Away {
    /// Number of trades, including voided trades.
    pub(crate) count: u64,
    /// Number of chunks that the day accepted.
    pub(crate) chunks: u32,
    /// The store from which the trades are reloaded.
    pub(crate) store: RecordStore,
    /// Each account's net sales, computed on first use. Clones of the day share the result, so a
    /// query can compute it without locking the ledger.
    pub(crate) sales: Arc<OnceLock<NetSales>>,
}

impl DayTrades {
    /// Creates an empty list of trades.
    pub(crate) fn none(date: Date) -> Self {
        Self::Here(Box::new(Trades {
            slots: Segmented::default(),
            batches: Vec::new(),
            chunks: Vec::new(),
            numbers: NumberIndex::default(),
            by_status: TradesByStatus::default(),
            hasher: Some(TradesHasher::new(date)),
            by_account: TradesByAccount::default(),
            by_account_so_far: LazyTradesByAccount::default(),
            immediate_entry: None,
        }))
    }

    pub(crate) fn count(&self) -> u64 {
        match self {
            Self::Here(trades) => u64::try_from(trades.slots.len()).unwrap_or(u64::MAX),
            Self::Away(away) => away.count,
        }
    }

    pub(crate) fn chunk_count(&self) -> u32 {
        match self {
            Self::Here(trades) => u32::try_from(trades.chunks.len()).unwrap_or(u32::MAX),
            Self::Away(away) => away.chunks,
        }
    }
}

impl Deref for DayTrades {
    type Target = Trades;

    /// # Panics
    /// Panics if the trades are evicted. A command that continued without them would get a
    /// different result than on a node that still has them in memory.
    fn deref(&self) -> &Trades {
        match self {
            Self::Here(trades) => trades,
            Self::Away(_) => panic!("a finished day's trades were taken for granted"),
        }
    }
}

impl DerefMut for DayTrades {
    /// # Panics
    /// Panics if the trades are evicted, because evicted trades must never change.
    fn deref_mut(&mut self) -> &mut Trades {
        match self {
            Self::Here(trades) => trades,
            Self::Away(_) => panic!("a finished day's trades were about to change"),
        }
    }
}

/// A day whose trades are available, either from the ledger or reloaded from the store.
#[derive(Debug)]
pub(crate) enum LoadedDay<'a> {
    Here(&'a Day),
    ReadBack(Arc<Day>),
}

impl Deref for LoadedDay<'_> {
    type Target = Day;

    fn deref(&self) -> &Day {
        match self {
            Self::Here(day) => day,
            Self::ReadBack(day) => day,
        }
    }
}

impl LoadedDay<'_> {
    /// Returns the trades in which an account is buyer or seller, in order of acceptance and
    /// without voided trades.
    pub(crate) fn trades_of(&self, account: AccountId) -> Vec<TradeRecord> {
        let trades = &*self.trades;
        let places = match self {
            Self::Here(day) if day.clearing.is_some() => trades.by_account.of(account).to_vec(),
            Self::Here(_) => trades.by_account_so_far.of(account, &trades.slots),
            Self::ReadBack(_) if !trades.by_account.is_empty() => {
                trades.by_account.of(account).to_vec()
            }
            // A small day is loaded without an index.
            Self::ReadBack(_) => {
                let sides = |slot: &Slot| [slot.trade.buyer, slot.trade.seller];
                let all = (0_u32..).zip(trades.slots.iter());
                all.filter(|(_, slot)| sides(slot).contains(&account)).map(|(at, _)| at).collect()
            }
        };
        let records = places.into_iter().filter_map(|place| self.record_at(place));
        records.filter(|record| record.status != TradeStatus::Voided).collect()
    }
}

impl Day {
    /// Returns the day with its trades, reloading them if they were evicted.
    ///
    /// # Panics
    /// Panics if the trades cannot be reloaded intact, because no correct response is possible
    /// without them.
    pub(crate) fn whole(&self) -> LoadedDay<'_> {
        match &self.trades {
            DayTrades::Here(_) => LoadedDay::Here(self),
            DayTrades::Away(away) => match away.store.day(self) {
                Ok(day) => LoadedDay::ReadBack(day),
                Err(corrupt) => panic!("the trades of {} are lost: {corrupt}", self.date),
            },
        }
    }

    pub(crate) fn is_evicted(&self) -> bool {
        matches!(self.trades, DayTrades::Away(_))
    }

    /// Evicts the day's trades from memory if the day is finalized. Call it only when a later day
    /// exists, because the latest day is still queried often.
    pub(crate) fn evict_trades(&mut self, store: &RecordStore) {
        if self.state != DayState::Final || self.is_evicted() {
            return;
        }
        self.trades = DayTrades::Away(Away {
            count: self.trades.count(),
            chunks: self.trades.chunk_count(),
            store: store.clone(),
            sales: Arc::default(),
        });
    }
}
