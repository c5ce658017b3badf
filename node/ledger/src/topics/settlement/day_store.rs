//! Evicts the trades of finished days from memory, and loads them from the store on demand.

use std::collections::VecDeque;
use std::ops::ControlFlow;
use std::sync::{Arc, Mutex, PoisonError, Weak};

use crate::base::collections::digest::{Digest, HashSum};
use crate::base::encoding::codec::CorruptRecord;
use crate::base::types::{AccountId, Date, DayState, Trade};
use crate::ledger::Ledger;
use crate::records::corrupt_day;
use crate::store::{Marked, RecordStore};
use crate::topics::query::views::TradeRecord;
use crate::topics::settlement::day::Day;
use crate::topics::settlement::places::TradesByAccount;
use crate::topics::settlement::trade_records::{read_trades, trade_prefixes};
use crate::topics::settlement::trades::{DayTrades, LoadedDay};

/// Maximum total number of trades in the cache of loaded days. A trade takes about 70 bytes.
const CACHED_TRADES_LIMIT: u64 = 1 << 17;
/// Number of days that stay cached regardless of their size. It is two because a query that spans
/// the boundary between two days reads them alternately.
const MIN_CACHED_DAYS: usize = 2;
/// A loaded day with more trades than this gets an index by account. Scanning a smaller day is quick,
/// and the index takes four bytes for every account of the registry.
const LARGEST_SCANNED_DAY: u64 = 1 << 15;

/// The sums of an evicted day stay in memory until this many later days exist. A carry-over reads
/// the sums of up to two years for every firm.
const DAYS_WITH_SUMS: usize = 520;

/// The evicted days that have been loaded again.
#[derive(Debug, Default)]
struct DayCache {
    /// Held while a query loads a day, so that concurrent queries load it only once. A command never
    /// takes this lock, because it would wait behind the queries.
    reading: Mutex<()>,
    /// The days that queries have loaded. A day stays available for as long as a query holds it, even
    /// after it has left the cache.
    fetched: Mutex<Vec<Weak<Day>>>,
    /// The cached days, with the most recently used day last.
    at_hand: Mutex<VecDeque<Arc<Day>>>,
}

impl RecordStore {
    fn days(&self) -> &DayCache {
        self.cache()
    }

    /// Returns an evicted day with its trades, from the cache or the store. An evicted day never
    /// changes.
    pub(crate) fn day(&self, away: &Day) -> Result<Arc<Day>, CorruptRecord> {
        if let Some(day) = self.at_hand(away) {
            return Ok(day);
        }
        let mut day = self.read(away)?;
        if day.last_sequence() > LARGEST_SCANNED_DAY {
            day.trades.by_account = TradesByAccount::of_all(&day.trades.slots);
        }
        let day = Arc::new(day);
        self.keep(&day);
        Ok(day)
    }

    /// Like `day`, for a query. The day stays in memory for as long as the result exists.
    fn fetch(&self, away: &Day) -> Result<Arc<Day>, CorruptRecord> {
        let day = match self.at_hand(away) {
            Some(day) => day,
            None => {
                let _turn = self.days().reading.lock().unwrap_or_else(PoisonError::into_inner);
                self.day(away)?
            }
        };
        let mut fetched = self.days().fetched.lock().unwrap_or_else(PoisonError::into_inner);
        fetched.retain(|other| other.strong_count() > 0 && other.as_ptr() != Arc::as_ptr(&day));
        fetched.push(Arc::downgrade(&day));
        Ok(day)
    }

    fn at_hand(&self, away: &Day) -> Option<Arc<Day>> {
        let mut days = self.days().at_hand.lock().unwrap_or_else(PoisonError::into_inner);
        let is_it = |day: &Arc<Day>| day.date == away.date && day.records == away.records;
        let Some(at) = days.iter().position(is_it) else {
            let fetched = self.days().fetched.lock().unwrap_or_else(PoisonError::into_inner);
            return fetched.iter().filter_map(Weak::upgrade).find(is_it);
        };
        let day = days.remove(at)?;
        days.push_back(Arc::clone(&day));
        Some(day)
    }

    fn keep(&self, day: &Arc<Day>) {
        // Freeing a large day takes time, so that happens after the cache is unlocked.
        let mut removed = Vec::new();
        let mut days = self.days().at_hand.lock().unwrap_or_else(PoisonError::into_inner);
        days.retain(|other| other.date != day.date);
        days.push_back(Arc::clone(day));
        let trades = |days: &VecDeque<Arc<Day>>| {
            days.iter().map(|day| day.last_sequence()).fold(0, u64::saturating_add)
        };
        while days.len() > MIN_CACHED_DAYS && trades(&days) > CACHED_TRADES_LIMIT {
            removed.extend(days.pop_front());
        }
    }

    fn read(&self, away: &Day) -> Result<Day, CorruptRecord> {
        let (trades, records) = (DayTrades::none(away.date), HashSum::default());
        let mut day = Day { trades, records, ..away.clone() };
        for prefix in trade_prefixes(away.date) {
            let mut read = Ok(());
            let stored = self.records.scan(&prefix, &mut |key, value| {
                read = read_trades(&mut day, key, value);
                if read.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
            });
            stored.map_err(|problem| corrupt_day(away.date, problem))?;
            read.map_err(|it| self.reported(it))?;
        }
        if day.records == away.records {
            return Ok(day);
        }
        let problem = "its trades are not those that were put away".to_owned();
        Err(self.reported(corrupt_day(away.date, problem)))
    }
}

/// A handle to an evicted day. It allows loading the day's trades without access to the ledger.
#[derive(Clone, Debug)]
pub struct EvictedDay {
    day: Day,
    store: RecordStore,
}

/// Identifies the trades of a finished day.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DayVersion {
    pub date: Date,
    /// The digest of the records that hold the day's trades and their statuses.
    pub digest: Digest,
}

impl Day {
    fn version(&self) -> DayVersion {
        DayVersion { date: self.date, digest: self.records.digest() }
    }

    pub(crate) fn evicted_version(&self) -> Option<DayVersion> {
        self.is_evicted().then(|| self.version())
    }
}

impl EvictedDay {
    /// Returns the day's date and digest.
    #[must_use]
    pub fn version(&self) -> DayVersion {
        self.day.version()
    }

    /// Loads the day's trades. While the result exists, the ledger finds them without reading the
    /// disk.
    ///
    /// # Errors
    /// Fails if the trades cannot be read, or differ from those that were evicted.
    pub fn fetch(&self) -> Result<FetchedDay, CorruptRecord> {
        self.store.fetch(&self.day).map(FetchedDay)
    }

    /// Loads the day's trades for a single use, without displacing cached days.
    ///
    /// # Errors
    /// Fails like [`Self::fetch`].
    pub fn read_uncached(&self) -> Result<FetchedDay, CorruptRecord> {
        Ok(FetchedDay(Arc::new(self.store.read(&self.day)?)))
    }

    /// Computes every account's net sales, which the ledger then keeps.
    ///
    /// # Errors
    /// Fails like [`Self::fetch`].
    pub fn sum_sales(&self) -> Result<(), CorruptRecord> {
        let _held = self.fetch()?;
        if let DayTrades::Away(away) = &self.day.trades {
            self.day.evicted_sales(away);
        }
        Ok(())
    }
}

/// The trades of a finished day, loaded from disk.
#[derive(Clone, Debug)]
#[must_use]
pub struct FetchedDay(Arc<Day>);

impl FetchedDay {
    pub(crate) fn trades_of(&self, account: AccountId) -> Vec<TradeRecord> {
        LoadedDay::ReadBack(Arc::clone(&self.0)).trades_of(account)
    }

    pub(crate) fn settled_trades(&self) -> impl Iterator<Item = &Trade> {
        self.0.trades.slots.iter().filter(|slot| slot.status.is_settled()).map(|slot| &slot.trade)
    }

    /// Calls `take` for each account that traded, in order of account. It gets the account's trades
    /// in order of acceptance, including voided trades.
    ///
    /// # Errors
    /// Returns the first error of `take`.
    pub fn try_for_each_account<E>(
        &self,
        mut take: impl FnMut(AccountId, &mut dyn Iterator<Item = TradeRecord>) -> Result<(), E>,
    ) -> Result<(), E> {
        TradesByAccount::of_all(&self.0.trades.slots).iter().try_for_each(|(account, places)| {
            take(account, &mut places.iter().filter_map(|place| self.0.record_at(*place)))
        })
    }
}

impl Ledger {
    /// Returns the days whose trades can be evicted but are still in memory. A day can be evicted
    /// once it is finalized and a later day has been opened.
    #[must_use]
    pub fn finished_days(&self) -> Vec<Date> {
        let finished = |(_, day): &(&Date, &Day)| day.state == DayState::Final && !day.is_evicted();
        // Days are evicted oldest first, so the days that are still in memory are the most recent.
        let days = self.settlement.days.iter().rev().skip(1).take_while(finished);
        days.map(|(date, _)| *date).collect()
    }

    /// Evicts a finished day's trades from memory. This changes neither the results of queries nor
    /// the outcome of any command.
    ///
    /// `store` must already contain all changes from [`Ledger::take_changes`] up to the day's
    /// finalization.
    pub fn evict_trades(&mut self, date: Date, store: &RecordStore) {
        let is_last = self.settlement.days.last_key_value().is_none_or(|(last, _)| *last == date);
        let days = self.settlement.days.open(&Marked::NOTHING);
        if let Some(day) = days.get_mut(&date).filter(|_| !is_last) {
            day.evict_trades(store);
        }
        for day in days.values_mut().rev().skip(DAYS_WITH_SUMS) {
            if let DayTrades::Away(away) = &mut day.trades
                && away.sales.get().is_some()
            {
                away.sales = Arc::default();
            }
        }
    }

    /// Returns the days after `after` whose trades are evicted, latest first.
    #[must_use]
    pub fn evicted_days_after(&self, after: Option<Date>) -> Vec<DayVersion> {
        let later = self.settlement.days.values().rev().take_while(|day| Some(day.date) > after);
        later.filter_map(Day::evicted_version).collect()
    }

    /// Returns a handle to the day if its trades are evicted.
    #[must_use]
    pub fn evicted_day(&self, date: Date) -> Option<EvictedDay> {
        let day = self.settlement.days.get(&date)?;
        match &day.trades {
            DayTrades::Here(_) => None,
            DayTrades::Away(away) => {
                Some(EvictedDay { day: day.clone(), store: away.store.clone() })
            }
        }
    }
}
