//! Gives historical queries access to this node's ledger and journal.

use registry_ledger::history::Source;
use registry_ledger::journal::{Event, Subject};
use registry_ledger::{Ledger, Rejection};
use tonic::Status;

use crate::env::blocking;
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::reading::Basis;
use crate::services::rpc::status;
use crate::storage::{Journal, StorageError};

/// This node's ledger and journal. Reads block the thread, so use [`LiveHistory::read`].
#[derive(Clone)]
pub(in crate::services) struct LiveHistory {
    gateway: Gateway,
    /// Whether a quorum confirmed that the state is current. Missing data is reported as not found
    /// only after such a confirmation.
    basis: Basis,
}

/// Why a historical query failed.
#[derive(Debug)]
pub(in crate::services) enum HistoryError {
    Refused(Rejection),
    Storage(StorageError),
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
        Self { gateway: gateway.clone(), basis }
    }

    pub(in crate::services) fn journal(&self) -> &Journal {
        self.gateway.replica.journal()
    }

    /// Runs `read` on a blocking thread, where disk access and decoding delay no other task. First
    /// waits for a permit, which limits the number of concurrent long reads.
    pub(in crate::services) async fn read<T: Send + 'static>(
        self,
        read: impl FnOnce(&Self) -> Result<T, HistoryError> + Send + 'static,
    ) -> Result<T, Status> {
        let turn = self.gateway.long_read().await;
        self.read_without_permit(move |history| {
            let _until_read = turn;
            read(history)
        })
        .await
    }

    /// Runs a short `read` on a blocking thread, without waiting for a permit.
    pub(in crate::services) async fn read_without_permit<T: Send + 'static>(
        self,
        read: impl FnOnce(&Self) -> Result<T, HistoryError> + Send + 'static,
    ) -> Result<T, Status> {
        let (gateway, basis) = (self.gateway.clone(), self.basis);
        let found = blocking(move || read(&self)).await;
        match found.map_err(|e| status::fault(&e.to_string()))? {
            Ok(found) => Ok(found),
            Err(HistoryError::Refused(rejection)) => Err(gateway.refused(basis, &rejection).await),
            Err(HistoryError::Storage(error)) => Err(status::fault(&error.to_string())),
        }
    }
}

impl Source for LiveHistory {
    type Error = HistoryError;

    fn ledger<T>(&self, look: impl FnOnce(&Ledger) -> T) -> T {
        look(&self.gateway.replica.wait_for_ledger().ledger)
    }

    fn event(&self, ordinal: u64) -> Result<Event, HistoryError> {
        let stored = self.journal().event(ordinal)?;
        Event::from_bytes(&stored.bytes).map_err(|error| self.damaged(error.to_string()))
    }

    fn about(&self, subject: Subject, after: u64, limit: usize) -> Result<Vec<u64>, HistoryError> {
        Ok(self.journal().history(subject, after, limit)?)
    }

    fn covering(&self, places: Subject) -> Result<Option<u64>, HistoryError> {
        Ok(self.journal().covering(places)?)
    }

    fn damaged(&self, what: String) -> HistoryError {
        HistoryError::Storage(StorageError::Corrupt { what: "the journal".into(), why: what })
    }
}
