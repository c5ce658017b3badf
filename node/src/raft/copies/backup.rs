//! The sources of backups and archives: a copy of the applied ledger, and the log entries after it.

use std::path::PathBuf;
use std::sync::atomic::Ordering;

use registry_ledger::LedgerTime;
use registry_proto::registry::BackupFile;
use registry_proto::storage::AppliedMark;
use registry_wording::error_texts;
use tokio::sync::watch;

use crate::env::blocking;
use crate::raft::consensus::{Consensus, Unavailable};
use crate::raft::state_machine::BackupCheckpoint;
use crate::security::signed::SignError;
use crate::storage::repair::{RepairFolders, report_if_unreadable};
use crate::storage::{BackupStore, LogPage, StorageError};

/// Why a backup or a log export failed.
#[error_texts]
#[derive(Debug, thiserror::Error)]
pub(crate) enum ExportError {
    /// The node is stopping.
    #[error("the node is stopping")]
    Stopped,
    /// The file system or RocksDB returned an error.
    #[error(transparent)]
    Storage(#[from] StorageError),
    /// The manifest could not be signed.
    #[error("cannot sign the backup manifest: {0}")]
    Sign(#[from] SignError),
    /// A task ended early.
    #[error("a backup task ended early: {0}")]
    Task(#[from] tokio::task::JoinError),
}

impl From<Unavailable> for ExportError {
    fn from(_: Unavailable) -> Self {
        Self::Stopped
    }
}

/// Describes a ledger snapshot that was written to a staging folder.
pub(crate) struct BackupCopy {
    pub(crate) mark: AppliedMark,
    pub(crate) ledger_time: LedgerTime,
    pub(crate) event_count: u64,
    pub(crate) root_sha256: [u8; 32],
    pub(crate) files: Vec<BackupFile>,
}

impl Consensus {
    /// Copies the currently applied ledger into `staging`. The node pauses applying entries only
    /// until the copy is queued.
    pub(crate) async fn copy_ledger(&self, staging: PathBuf) -> Result<BackupCopy, ExportError> {
        let into = staging.clone();
        let started = self
            .raft()
            .with_state_machine(|machine| Box::pin(machine.start_backup(into)))
            .await
            .map_err(|_| ExportError::Stopped)??;
        let BackupCheckpoint { mark, ledger_time, event_count, root_sha256, made, snapshots } =
            started;
        made.finished().await?;
        let (of_files, config) = (mark.clone(), self.inner.config.clone());
        let files = blocking(move || {
            // A problem with the previous snapshot must not fail this backup.
            let before = snapshots.latest().ok().flatten();
            let files = BackupStore::seal(&staging, of_files, before.as_ref(), &config.cluster_id);
            // The copy shares its files with the live ledger, so the live ledger is corrupt too.
            match &files {
                Err(error @ StorageError::Corrupt { .. }) => {
                    RepairFolders::of(&config.node.data_dir)
                        .report_ledger(error.damage().unwrap_or_default())
                }
                Err(StorageError::Io { what: "read", error, .. }) => {
                    report_if_unreadable(&staging, error)
                }
                _ => {}
            }
            files
        });
        let files = files.await??;
        Ok(BackupCopy { mark, ledger_time, event_count, root_sha256, files })
    }

    /// Returns the recovery epoch, a counter that increases with each recovery from the loss of a
    /// city.
    pub(crate) fn recovery_epoch(&self) -> u64 {
        self.directory().recovery_epoch()
    }

    /// Subscribes to the last applied log index.
    pub(crate) fn applied_index(&self) -> watch::Receiver<u64> {
        self.inner.applied.index.subscribe()
    }

    /// Returns a page of applied log entries, starting at `from_index`.
    pub(crate) async fn log_page(
        &self,
        from_index: u64,
        limit_bytes: usize,
    ) -> Result<LogPage, ExportError> {
        // Read the applied index before `own_from` (the first index after an installed snapshot),
        // because `install_snapshot` updates the two in the opposite order.
        let applied_index = *self.inner.applied.index.borrow();
        let own_from = self.inner.applied.own_from.load(Ordering::Acquire);
        let log = self.inner.log.clone();
        Ok(blocking(move || log.page(from_index, own_from..=applied_index, limit_bytes)).await??)
    }
}
