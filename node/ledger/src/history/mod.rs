//! Historical queries: balances at a past position, an account's entries over a period, and the
//! history of one trade.
//!
//! Everything is derived from the current state and from the events, which are indexed by subject.
//! No extra state is stored. An account's trades are not listed in its events. They are derived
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

/// Access to a ledger and its events for historical queries. The ledger and the events may advance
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

    /// Returns the event whose range of trades starts at the greatest sequence number that does not
    /// exceed the one in `places`, on the same day.
    ///
    /// # Errors
    /// Fails if the index cannot be read.
    fn covering(&self, places: Subject) -> Result<Option<u64>, Self::Error>;

    /// Builds the error for an inconsistency between the ledger and its events.
    fn damaged(&self, what: String) -> Self::Error;
}

/// Loads an evicted day into the cache before the ledger is accessed, so that other users of the
/// ledger do not wait for the disk.
fn fetch<S: Source>(source: &S, date: Date) -> Result<(), S::Error> {
    match source.ledger(|ledger| ledger.evicted_day(date)) {
        Some(day) => day.fetch().map_err(|corrupt| source.damaged(corrupt.to_string())),
        None => Ok(()),
    }
}
