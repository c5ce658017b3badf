//! Finds one account's trades on one day without reading the disk while the ledger is locked.

use super::{Source, fetch};
use crate::base::types::{AccountId, Date, TradeStatus};
use crate::ledger::Ledger;
use crate::topics::query::views::TradeRecord;
use crate::topics::settlement::day_store::DayVersion;

/// How many new trades are added to the open day's index while the ledger is locked once.
const TRADES_PER_LOCK: usize = 1 << 14;

/// An account's trades on one day, or the place where they are stored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OwnTrades {
    /// The trades in order of acceptance, without voided trades.
    InMemory(Vec<TradeRecord>),
    /// The day is finished and its trades are on disk. They never change, so a caller can read them
    /// after it has unlocked the ledger.
    Evicted(DayVersion, AccountId),
}

impl OwnTrades {
    /// Returns the trades in order of acceptance, without voided trades.
    ///
    /// # Errors
    /// Fails if the day cannot be read from disk.
    pub fn read<S: Source>(self, source: &S) -> Result<Vec<TradeRecord>, S::Error> {
        let (day, account) = match self {
            Self::InMemory(trades) => return Ok(trades),
            Self::Evicted(day, account) => (day, account),
        };
        if let Some(mut trades) = source.indexed_trades(day, account)? {
            trades.retain(|record| record.status != TradeStatus::Voided);
            return Ok(trades);
        }
        let fetched = fetch(source, day.date)?;
        Ok(fetched.map(|day| day.trades_of(account)).unwrap_or_default())
    }
}

impl Ledger {
    /// Returns an account's trades on a day if they are in memory, or else where to read them. A
    /// date that is not a settlement day has no trades.
    #[must_use]
    pub fn own_trades(&self, date: Date, account: AccountId) -> OwnTrades {
        let Some(day) = self.all_days().get(&date) else { return OwnTrades::InMemory(Vec::new()) };
        match day.evicted_version() {
            Some(version) => OwnTrades::Evicted(version, account),
            None => OwnTrades::InMemory(day.whole().trades_of(account)),
        }
    }
}

/// Brings a day's index by account up to date in short steps, if the day is still open. Otherwise
/// the first query after millions of new trades would index all of them while the ledger is locked.
pub fn index_day<S: Source>(source: &S, date: Date) {
    let is_complete = |ledger: &Ledger| {
        let open = ledger.all_days().get(&date).filter(|day| day.clearing.is_none());
        open.is_none_or(|day| {
            day.trades.by_account_so_far.extend(&day.trades.slots, TRADES_PER_LOCK)
        })
    };
    while !source.ledger(is_complete) {}
}
