//! Gives historical queries access to this node's ledger and journal.

use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::Mutex;
use registry_ledger::history::{AccountBalances, SavedAccount, Source, period_version};
use registry_ledger::journal::{Event, Subject};
use registry_ledger::{AccountId, Date, DayVersion, Ledger, Rejection, TradeRecord};
use registry_proto::registry::Stamp;
use tokio::time::Instant;
use tonic::Status;

use crate::env::blocking;
use crate::raft::LedgerView;
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::reading::Basis;
use crate::services::rpc::scheduler::{QueryKind, Turn};
use crate::services::rpc::status;
use crate::storage::{Journal, StatementIndex, StorageError};

/// How long a query works before it checks its budget again.
const WORK_INTERVAL: Duration = Duration::from_millis(1);
/// Maximum size of an event that is decoded while the ledger is locked.
const RECENT_EVENT_BYTES: usize = 8 << 10;

/// This node's ledger and journal. Reads block the thread, so use [`LiveHistory::read`].
#[derive(Clone)]
pub(in crate::services) struct LiveHistory {
    gateway: Gateway,
    /// Whether a quorum confirmed that the state is current. Missing data is reported as not found
    /// only after such a confirmation.
    basis: Basis,
    /// Set while a query runs on a blocking thread.
    running: Option<Arc<RunningQuery>>,
}

/// Counts the work of a query, and interrupts it when its budget is used up.
struct RunningQuery {
    turn: Turn,
    /// When the work began that has not been charged yet.
    working_since: Mutex<Instant>,
    /// Can be upgraded for as long as the caller waits for the result.
    caller: Weak<()>,
}

impl RunningQuery {
    /// Charges the work so far, and rests if the budget requires it. `wait` does not count as work.
    fn interrupt<T>(&self, wait: impl FnOnce() -> T) -> T {
        let work = self.working_since.lock().elapsed();
        self.turn.charge(work);
        // In a simulation, work takes no time and the thread must never sleep.
        if !work.is_zero() {
            self.turn.rest_blocking();
        }
        let result = wait();
        *self.working_since.lock() = Instant::now();
        result
    }
}

/// Why a historical query failed.
#[derive(Debug)]
pub(in crate::services) enum HistoryError {
    Refused(Rejection),
    Storage(StorageError),
    /// The caller no longer waits for the result.
    Cancelled,
}

impl From<Rejection> for HistoryError {
    fn from(rejection: Rejection) -> Self {
        Self::Refused(rejection)
    }
}

impl From<StorageError> for HistoryError {
    fn from(error: StorageError) -> Self {
        Self::Storage(error)
    }
}

impl LiveHistory {
    pub(in crate::services) fn of(gateway: &Gateway, basis: Basis) -> Self {
        Self { gateway: gateway.clone(), basis, running: None }
    }

    pub(in crate::services) fn journal(&self) -> &Journal {
        self.gateway.replica.journal()
    }

    /// Runs a scan on a blocking thread, where disk access and decoding delay no other task.
    pub(in crate::services) async fn read<T: Send + 'static>(
        self,
        read: impl FnOnce(&Self) -> Result<T, HistoryError> + Send + 'static,
    ) -> Result<T, Status> {
        self.read_as(QueryKind::Scan, read).await
    }

    /// Like [`Self::read`], for a query that reads only a few events.
    pub(in crate::services) async fn look_up<T: Send + 'static>(
        self,
        read: impl FnOnce(&Self) -> Result<T, HistoryError> + Send + 'static,
    ) -> Result<T, Status> {
        self.read_as(QueryKind::Lookup, read).await
    }

    /// Waits for a turn in the lane of `kind`, and runs `read` on a blocking thread.
    pub(in crate::services) async fn read_as<T: Send + 'static>(
        mut self,
        kind: QueryKind,
        read: impl FnOnce(&Self) -> Result<T, HistoryError> + Send + 'static,
    ) -> Result<T, Status> {
        let (gateway, basis, waiting) = (self.gateway.clone(), self.basis, Arc::new(()));
        let (turn, caller) = (gateway.scheduler.turn(kind).await, Arc::downgrade(&waiting));
        // A simulation runs `read` on its only thread, where it cannot wait for the lock.
        while crate::env::simulation().is_some() && gateway.replica.ledger().try_read().is_err() {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        let found = blocking(move || {
            let query =
                Arc::new(RunningQuery { turn, working_since: Instant::now().into(), caller });
            self.running = Some(query.clone());
            let found = read(&self);
            query.turn.charge(query.working_since.lock().elapsed());
            found
        });
        match found.await.map_err(|e| status::fault(&e.to_string()))? {
            Ok(found) => Ok(found),
            Err(HistoryError::Refused(rejection)) => Err(gateway.refused(basis, &rejection).await),
            Err(HistoryError::Storage(error)) => Err(status::fault(&error.to_string())),
            Err(HistoryError::Cancelled) => Err(Status::cancelled("")),
        }
    }

    /// Reads the ledger, and returns the response metadata of the state that was read.
    pub(in crate::services) fn stamped<T>(&self, look: impl FnOnce(&Ledger) -> T) -> (Stamp, T) {
        self.view(|view| (self.gateway.stamp(view, self.basis), look(&view.ledger)))
    }

    fn view<T>(&self, look: impl FnOnce(&LedgerView) -> T) -> T {
        let lock = || self.gateway.replica.wait_for_ledger();
        look(&self.running.as_ref().map_or_else(lock, |query| query.interrupt(lock)))
    }

    /// Returns an account as it was before `next_day` opened, if the statement index has it.
    fn saved_account(
        &self,
        next_day: Date,
        account: AccountId,
    ) -> Result<Option<SavedAccount>, HistoryError> {
        let Some(index) = &self.gateway.statements else { return Ok(None) };
        Ok(index.saved_account(period_version(self, next_day)?, account))
    }

    /// Runs before each read from disk. It rests if the query has used up its budget, and ends a
    /// query whose caller has left.
    fn pace(&self) -> Result<(), HistoryError> {
        let Some(query) = &self.running else { return Ok(()) };
        let is_due = query.working_since.lock().elapsed() >= WORK_INTERVAL;
        if is_due {
            query.interrupt(|| ());
        }
        query.caller.upgrade().map(drop).ok_or(HistoryError::Cancelled)
    }
}

impl Source for LiveHistory {
    type Error = HistoryError;

    fn ledger<T>(&self, look: impl FnOnce(&Ledger) -> T) -> T {
        self.view(|view| look(&view.ledger))
    }

    fn indexed_trades(
        &self,
        day: DayVersion,
        account: AccountId,
    ) -> Result<Option<Vec<TradeRecord>>, HistoryError> {
        self.pace()?;
        Ok(self.gateway.statements.as_ref().and_then(|index| index.trades_of(day, account)))
    }

    fn saved_balances(
        &self,
        dates: &[Date],
        first: usize,
        account: AccountId,
    ) -> Result<Option<(usize, AccountBalances)>, HistoryError> {
        let at = first.max(1).next_multiple_of(StatementIndex::PERIOD_DAYS);
        let Some(next_day) = dates.get(at) else { return Ok(None) };
        Ok(self.saved_account(*next_day, account)?.map(|it| (at, it.balances)))
    }

    fn saved_status_events(
        &self,
        dates: &[Date],
        account: AccountId,
    ) -> Result<Option<(Date, Vec<u64>)>, HistoryError> {
        // The file of the latest period may not be written yet.
        for next_day in dates.iter().step_by(StatementIndex::PERIOD_DAYS).skip(1).rev().take(2) {
            if let Some(saved) = self.saved_account(*next_day, account)? {
                return Ok(Some((*next_day, saved.status_events)));
            }
        }
        Ok(None)
    }

    fn event(&self, ordinal: u64) -> Result<Event, HistoryError> {
        self.pace()?;
        let journal = self.journal();
        if let Some(event) = journal.day_events.event(ordinal) {
            return Ok(event);
        }
        let event = Event::from_bytes(&journal.event(ordinal)?.bytes);
        let event = event.map_err(|error| self.damaged(error.to_string()))?;
        journal.day_events.offer(&event);
        Ok(event)
    }

    fn recent_event(&self, ordinal: u64) -> Option<Event> {
        let event = self.journal().in_memory(ordinal)?;
        (event.bytes.len() <= RECENT_EVENT_BYTES).then(|| Event::from_bytes(&event.bytes).ok())?
    }

    fn about(&self, subject: Subject, after: u64, limit: usize) -> Result<Vec<u64>, HistoryError> {
        self.pace()?;
        // A day's first event is the event that opened it.
        if let (Subject::Day(date), 0, 1) = (subject, after, limit)
            && let Some(opening) = self.journal().day_events.opening(date)
        {
            return Ok(vec![opening]);
        }
        Ok(self.journal().history(subject, after, limit)?)
    }

    fn covering(&self, places: Subject) -> Result<Option<u64>, HistoryError> {
        self.pace()?;
        match self.journal().day_events.covering(places) {
            None => Ok(self.journal().covering(places)?),
            cached => Ok(cached),
        }
    }

    fn damaged(&self, what: String) -> HistoryError {
        HistoryError::Storage(StorageError::Corrupt { what: "the journal".into(), why: what })
    }
}
