//! Evicts the trades of finished days from memory, and loads them from the store on demand.

use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};

use crate::collections::digest::HashSum;
use crate::encoding::codec::CorruptRecord;
use crate::ledger::Ledger;
use crate::records::{Marked, corrupt_day, read_trades, trade_prefixes};
use crate::settlement::day::Day;
use crate::settlement::trades::DayTrades;
use crate::types::{Date, DayState};

/// Maximum total number of trades in the cache of loaded days. A trade takes about 70 bytes.
const CACHED_TRADES_LIMIT: u64 = 1 << 17;
/// Number of days that stay cached regardless of their size. It is two because a query that spans
/// the boundary between two days reads them alternately.
const MIN_CACHED_DAYS: usize = 2;

/// Read access to the records that were persisted from [`Ledger::take_changes`]. The ledger reloads
/// evicted trades through it.
pub trait StoredRecords: fmt::Debug + Send + Sync {
    /// Passes each record whose key starts with `prefix` to `take`, in order of key.
    ///
    /// # Errors
    /// Fails if the records cannot be read.
    fn read(&self, prefix: &[u8], take: &mut dyn FnMut(&[u8], &[u8])) -> Result<(), String>;
}

/// An in-memory store.
impl StoredRecords for BTreeMap<Vec<u8>, Vec<u8>> {
    fn read(&self, prefix: &[u8], take: &mut dyn FnMut(&[u8], &[u8])) -> Result<(), String> {
        let from_first = self.range(prefix.to_vec()..);
        let beginning = from_first.take_while(|(key, _)| key.starts_with(prefix));
        beginning.for_each(|(key, value)| take(key, value));
        Ok(())
    }
}

/// Loads and caches the days that a ledger has evicted. Cheap to clone.
#[derive(Clone, Debug)]
pub struct DayStore(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    records: Box<dyn StoredRecords>,
    /// Held while a day is loaded, so that concurrent requests load it only once.
    reading: Mutex<()>,
    /// The cached days, with the most recently used day last.
    at_hand: Mutex<VecDeque<Arc<Day>>>,
}

impl DayStore {
    /// Creates a store that loads days from `records`.
    #[must_use]
    pub fn new(records: impl StoredRecords + 'static) -> Self {
        let (reading, at_hand) = (Mutex::default(), Mutex::default());
        Self(Arc::new(Inner { records: Box::new(records), reading, at_hand }))
    }

    /// Returns an evicted day with its trades, from the cache or the store. An evicted day never
    /// changes.
    pub(crate) fn day(&self, away: &Day) -> Result<Arc<Day>, CorruptRecord> {
        if let Some(day) = self.at_hand(away) {
            return Ok(day);
        }
        let _turn = self.0.reading.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(day) = self.at_hand(away) {
            return Ok(day);
        }
        let day = Arc::new(self.read(away)?);
        self.keep(&day);
        Ok(day)
    }

    fn at_hand(&self, away: &Day) -> Option<Arc<Day>> {
        let mut days = self.0.at_hand.lock().unwrap_or_else(PoisonError::into_inner);
        let is_it = |day: &Arc<Day>| day.date == away.date && day.records == away.records;
        let at = days.iter().position(is_it)?;
        let day = days.remove(at)?;
        days.push_back(Arc::clone(&day));
        Some(day)
    }

    fn keep(&self, day: &Arc<Day>) {
        let mut days = self.0.at_hand.lock().unwrap_or_else(PoisonError::into_inner);
        days.retain(|other| other.date != day.date);
        days.push_back(Arc::clone(day));
        let trades = |days: &VecDeque<Arc<Day>>| {
            days.iter().map(|day| day.last_sequence()).fold(0, u64::saturating_add)
        };
        while days.len() > MIN_CACHED_DAYS && trades(&days) > CACHED_TRADES_LIMIT {
            days.pop_front();
        }
    }

    fn read(&self, away: &Day) -> Result<Day, CorruptRecord> {
        let (trades, records) = (DayTrades::none(away.date), HashSum::default());
        let mut day = Day { trades, records, ..away.clone() };
        for prefix in trade_prefixes(away.date) {
            let mut read = Ok(());
            let mut take = |key: &[u8], value: &[u8]| {
                if read.is_ok() {
                    read = read_trades(&mut day, key, value);
                }
            };
            let stored = self.0.records.read(&prefix, &mut take);
            stored.map_err(|problem| corrupt_day(away.date, problem))?;
            read?;
        }
        if day.records == away.records {
            return Ok(day);
        }
        Err(corrupt_day(away.date, "its trades are not those that were put away".to_owned()))
    }
}

/// A handle to an evicted day. It allows loading the day's trades without access to the ledger.
#[derive(Clone, Debug)]
pub struct EvictedDay {
    day: Day,
    store: DayStore,
}

impl EvictedDay {
    /// Loads the day's trades into the cache, so that the next reader need not wait for the disk.
    ///
    /// # Errors
    /// Fails if the trades cannot be read, or differ from those that were evicted.
    pub fn fetch(&self) -> Result<(), CorruptRecord> {
        self.store.day(&self.day).map(drop)
    }
}

impl Ledger {
    /// Returns the days whose trades can be evicted but are still in memory. A day can be evicted
    /// once it is finalized and a later day has been opened.
    #[must_use]
    pub fn finished_days(&self) -> Vec<Date> {
        let finished = |(_, day): &(&Date, &Day)| day.state == DayState::Final && !day.is_evicted();
        // Days are evicted oldest first, so the days that are still in memory are the most recent.
        let days = self.days.iter().rev().skip(1).take_while(finished);
        days.map(|(date, _)| *date).collect()
    }

    /// Evicts a finished day's trades from memory. This changes neither the results of queries nor
    /// the outcome of any command.
    ///
    /// `store` must already contain all changes from [`Ledger::take_changes`] up to the day's
    /// finalization.
    pub fn evict_trades(&mut self, date: Date, store: &DayStore) {
        let is_last = self.days.last_key_value().is_none_or(|(last, _)| *last == date);
        let days = self.days.open(&Marked::NOTHING);
        if let Some(day) = days.get_mut(&date).filter(|_| !is_last) {
            day.evict_trades(store);
        }
    }

    /// Returns a handle to the day if its trades are evicted.
    #[must_use]
    pub fn evicted_day(&self, date: Date) -> Option<EvictedDay> {
        let day = self.days.get(&date)?;
        match &day.trades {
            DayTrades::Here(_) => None,
            DayTrades::Away(away) => {
                Some(EvictedDay { day: day.clone(), store: away.store.clone() })
            }
        }
    }
}
