//! Historical queries: balances at a past event, an account's entries over a period, and the
//! history of one trade.
//!
//! These queries need no stored state of their own. They use the current state and the events,
//! which are indexed by subject.
//!
//! The index does not list trades under their accounts. An account's trades are therefore derived
//! from each day's trades and from the events that settled them.

mod balances;
mod carry_over;
mod days;
mod entries;
mod legs;
mod moment;
mod trade;

use crate::journal::{Event, Subject};
use crate::ledger::Ledger;
use crate::rejection::Rejection;
use crate::types::Date;

pub use balances::{AccountBalances, balances_at};
pub use carry_over::{carry_over_standing, held_for_carry_over};
pub use entries::{About, AccountEntry, EntryPage, EntryPlace, entries_after};
pub use moment::{Edge, End, Moment, through};
pub use trade::{TradeStep, trade_events, trade_steps};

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

    /// Builds the error for an inconsistency between the ledger and its events.
    fn damaged(&self, what: String) -> Self::Error;
}

/// Loads a day that was evicted to disk into the cache. Call this before locking the ledger, so
/// that the lock is not held while the disk is read.
fn fetch<S: Source>(source: &S, date: Date) -> Result<(), S::Error> {
    match source.ledger(|ledger| ledger.evicted_day(date)) {
        Some(day) => day.fetch().map_err(|corrupt| source.damaged(corrupt.to_string())),
        None => Ok(()),
    }
}
