//! Historical queries: balances at a past event, an account's entries over a period, and the
//! history of one trade.
//!
//! These queries need no stored state of their own. They use the current state and the events,
//! which are indexed by subject.
//!
//! A query first copies the account's current state while the ledger is locked. Everything else that
//! it reads is immutable: earlier events, and the trades of finished days. It therefore sees one
//! consistent state, although entries are applied while it runs.

mod balances;
mod carry_over;
mod days;
mod entries;
mod holder;
mod legs;
pub(crate) mod messages;
mod moment;
mod periods;
mod statement;
mod status_events;
mod trade;
mod year_report;

use crate::base::encoding::codec::CorruptRecord;
use crate::base::rejection::Rejection;
use crate::base::types::{AccountId, Date};
use crate::journal::{Event, Subject};
use crate::ledger::Ledger;
use crate::topics::query::views::TradeRecord;
use crate::topics::settlement::day_store::{DayVersion, EvictedDay, FetchedDay};

pub use balances::{AccountBalances, balances_at};
pub use carry_over::{carry_over_standing, held_for_carry_over};
pub use entries::{About, AccountEntry, EntryPage, EntryPlace, entries_after};
pub use holder::former_code_and_name;
pub use moment::{Edge, End, Moment, through};
pub use periods::{PeriodBalances, SavedAccount, period_version};
pub use statement::{OwnTrades, index_day};
pub use trade::{TradeStep, own_trade_steps, trade_events, trade_steps};
pub use year_report::{YearReportPage, YearReportQuery, YearReportRow, year_report};

/// Gives historical queries access to a ledger and its events. New log entries may be applied
/// between two calls.
pub trait Source {
    /// A read error, or a rejection of the query.
    type Error: From<Rejection>;

    /// Calls `look` with the current ledger.
    fn ledger<T>(&self, look: impl FnOnce(&Ledger) -> T) -> T;

    /// Reads one event.
    ///
    /// # Errors
    /// Fails if the event cannot be read.
    fn event(&self, ordinal: u64) -> Result<Event, Self::Error>;

    /// Returns an event if it is small and in memory. Unlike [`Self::event`], this never waits, so it
    /// may be called while the ledger is locked.
    fn recent_event(&self, _ordinal: u64) -> Option<Event> {
        None
    }

    /// Returns the numbers of up to `limit` events about `subject` after the event `after`, oldest
    /// first.
    ///
    /// # Errors
    /// Fails if the index cannot be read.
    fn about(&self, subject: Subject, after: u64, limit: usize) -> Result<Vec<u64>, Self::Error>;

    /// Finds the event that accepted a trade, or that first tried to deliver it. `places` says
    /// which of the two is wanted, and gives the trade's day and sequence number.
    ///
    /// Such an event covers a range of trades, and is indexed by the range's first sequence number.
    /// This returns the event of the day's last range that starts at or before the trade. The
    /// caller must check that the range includes the trade.
    ///
    /// # Errors
    /// Fails if the index cannot be read.
    fn covering(&self, places: Subject) -> Result<Option<u64>, Self::Error>;

    /// Returns an account's trades on a finished day from an index, in order of acceptance and
    /// including voided trades. With `None`, the query loads the whole day instead.
    ///
    /// # Errors
    /// Fails if the query must end.
    fn indexed_trades(
        &self,
        _day: DayVersion,
        _account: AccountId,
    ) -> Result<Option<Vec<TradeRecord>>, Self::Error> {
        Ok(None)
    }

    /// Returns an account's [saved balances](PeriodBalances) from immediately before a day opened,
    /// with the index of that day in `dates`. The index must be at least `first`, and should be as
    /// small as possible. With `None`, the query starts from the current balances instead.
    ///
    /// # Errors
    /// Fails if the query must end.
    fn saved_balances(
        &self,
        _dates: &[Date],
        _first: usize,
        _account: AccountId,
    ) -> Result<Option<(usize, AccountBalances)>, Self::Error> {
        Ok(None)
    }

    /// Returns a recent day among `dates`, with the numbers of all events before its opening that
    /// changed an account's [status](SavedAccount). With `None`, the query reads all of the account's
    /// events instead.
    ///
    /// # Errors
    /// Fails if the query must end.
    fn saved_status_events(
        &self,
        _dates: &[Date],
        _account: AccountId,
    ) -> Result<Option<(Date, Vec<u64>)>, Self::Error> {
        Ok(None)
    }

    /// Builds the error for an inconsistency between the ledger and its events.
    fn damaged(&self, what: String) -> Self::Error;
}

/// Loads a day if it was evicted to disk. Hold the result while the ledger is locked, so that the
/// ledger does not read the disk.
fn fetch<S: Source>(source: &S, date: Date) -> Result<Option<FetchedDay>, S::Error> {
    read_evicted(source, date, EvictedDay::fetch)
}

/// Calls `read` while the ledger is unlocked, if the day was evicted to disk.
fn read_evicted<S: Source, T>(
    source: &S,
    date: Date,
    read: impl FnOnce(&EvictedDay) -> Result<T, CorruptRecord>,
) -> Result<Option<T>, S::Error> {
    let day = source.ledger(|ledger| ledger.evicted_day(date));
    day.as_ref().map(read).transpose().map_err(|corrupt| source.damaged(corrupt.to_string()))
}
