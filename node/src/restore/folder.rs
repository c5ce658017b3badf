//! Builds a data folder from a backup and the archive that follows it.
//!
//! The archived entries are applied to the backup's records, and the result is detached from the
//! source cluster. The restored node is the only member. It has an empty log, a term above all
//! earlier terms, a new storage id, and a snapshot for the nodes that join it.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use registry_ledger::{LedgerTime, Reason, Rejection, Restoration};
use registry_wording::error_texts;

use super::ahead;
use super::archive::ArchivedEntries;
use super::backup::{Backup, signed_manifest, size_bytes};
use super::place::Place;
use super::replay::Replay;
use crate::consensus_types::{LogId, Vote};
use crate::raft::LaterRules;
use crate::raft::state_machine::read_mark;
use crate::storage::{SnapshotStore, StorageError, storage_id, sync_folder};

/// The sources of a restore, and the node and cluster that it is for.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RestorePlan<'a> {
    /// The target folder, which must be missing or empty.
    pub(crate) data_dir: &'a Path,
    /// A folder made by `registryctl backup create`, whose signature was checked.
    pub(crate) backup: &'a Path,
    /// A folder made by `registryctl backup follow`.
    pub(crate) archive: Option<&'a Path>,
    /// The last log entry to restore. Default: the last entry of the archive, or of the backup if
    /// there is no archive.
    pub(crate) through_index: Option<u64>,
    /// The ledger time that the restored entries must reach. The log is in the order of time, so
    /// an entry of that time proves that no earlier write is missing.
    pub(crate) expect_until: Option<LedgerTime>,
    /// The id of the new cluster.
    pub(crate) cluster_id: &'a str,
    /// The node that will bootstrap the new cluster.
    pub(crate) node_id: u64,
    /// The current time.
    pub(crate) now: LedgerTime,
    /// The node's `raft.clock_downtime_limit_ms`.
    pub(crate) downtime_limit_ms: u64,
}

/// The contents of a restored data folder.
#[derive(Debug)]
pub(crate) struct Restored {
    /// The ledger's own record of the restore.
    pub(crate) restoration: Restoration,
    /// Index of the backup's last entry.
    pub(crate) backup_index: u64,
    /// Number of archived entries that were applied.
    pub(crate) entries: u64,
    /// The archive's chain hash (a running hash of all entries) after the last applied entry.
    pub(crate) archive_chain: Option<[u8; 32]>,
    /// Whether the archive ends with a partial entry, which was ignored.
    pub(crate) archive_ends_within_record: bool,
    /// The log id after which the restored log begins.
    pub(crate) begins: LogId,
    /// State digest of the restored ledger, including the event that records the restore.
    pub(crate) state_digest: [u8; 32],
}

/// Why nothing was restored.
#[error_texts]
#[derive(Debug, thiserror::Error)]
pub(crate) enum RestoreError {
    /// The target folder is not empty. A restore never overwrites data.
    #[error("{0} is not empty")]
    NotEmpty(PathBuf),
    /// There is not enough disk space.
    #[error("{path} has {free_bytes} bytes free, but the restore needs {needed_bytes} bytes")]
    NoSpace {
        path: PathBuf,
        /// The estimated disk space that the restore needs.
        needed_bytes: u64,
        /// The available space.
        free_bytes: u64,
    },
    /// A file is missing, truncated or corrupt.
    #[error("{path} is damaged: {why}")]
    Damaged {
        /// The damaged file or folder.
        path: PathBuf,
        /// A description of the damage.
        why: String,
    },
    /// The data is in a format that this release does not support.
    #[error("{path} has {what} {found}, but this release reads format {reads}")]
    OtherFormat {
        path: PathBuf,
        /// The part of the data whose format differs.
        what: &'static str,
        /// The format version of the data.
        found: u32,
        /// The format version that this release reads.
        reads: u32,
    },
    /// The data needs rules that this binary does not support.
    #[error(transparent)]
    LaterRules(#[from] LaterRules),
    /// Entries are missing between the backup and the archive, or within the archive.
    #[error(
        "log entries {from_index} to {} are missing from the archive; without them the registry \
         can be restored only up to entry {}",
        begins_at.saturating_sub(1),
        from_index.saturating_sub(1)
    )]
    Gap {
        /// The first missing index.
        from_index: u64,
        /// The first index after the gap.
        begins_at: u64,
    },
    /// The backup and the archive come from different clusters or different recovery epochs.
    #[error("the archive belongs to {found}, but the backup belongs to {expected}")]
    OtherCluster {
        /// The backup's cluster id and recovery epoch.
        expected: String,
        /// The archive's cluster id and recovery epoch.
        found: String,
    },
    /// The requested entry is before the backup's last entry, and a backup cannot be rolled back.
    #[error(
        "the backup ends with log entry {last_index}, and cannot be rolled back to entry \
         {asked_index}"
    )]
    BeforeBackup {
        /// The requested index.
        asked_index: u64,
        /// The index of the backup's last entry.
        last_index: u64,
    },
    /// The requested entry is after the last available entry.
    #[error(
        "cannot restore up to log entry {asked_index}: the last available entry is {last_index}"
    )]
    BeyondArchive {
        /// The requested index.
        asked_index: u64,
        /// The index of the last log entry that can be restored.
        last_index: u64,
    },
    /// The entries end before the time until which the operator expects every write.
    #[error(
        "the restored log would end with entry {last_index}, which was written {early_s} seconds \
         before the expected time, so later writes may be missing"
    )]
    EndsEarly {
        /// The index of the last log entry that would be restored.
        last_index: u64,
        /// How long before the expected time that entry was written, rounded up.
        early_s: u64,
    },
    /// The ledger rejected the restore, for example because the cluster id was used before.
    #[error("{0}")]
    Refused(Rejection),
    /// The file system or RocksDB returned an error.
    #[error(transparent)]
    Storage(#[from] StorageError),
}

pub(super) fn damaged(path: &Path, why: impl Into<String>) -> RestoreError {
    RestoreError::Damaged { path: path.to_owned(), why: why.into() }
}

impl RestoreError {
    /// Returns the stable reason code. See docs/reference/errors.md.
    pub(crate) fn reason(&self) -> &'static str {
        match self {
            Self::NotEmpty(_) => "FOLDER_IN_USE",
            Self::NoSpace { .. } => "NO_SPACE",
            Self::Damaged { .. } => "BACKUP_BROKEN",
            Self::OtherFormat { .. } | Self::LaterRules(_) => "OTHER_FORMAT",
            Self::Gap { .. } | Self::EndsEarly { .. } => "ARCHIVE_GAP",
            Self::OtherCluster { .. } => "OTHER_CLUSTER",
            Self::BeforeBackup { .. } | Self::BeyondArchive { .. } => "POSITION_NOT_HELD",
            Self::Refused(rejection) if rejection.reason == Reason::AlreadyBootstrapped => {
                "SAME_CLUSTER"
            }
            Self::Storage(StorageError::Io { error, .. })
                if error.kind() == ErrorKind::StorageFull =>
            {
                "NO_SPACE"
            }
            Self::Storage(StorageError::Io { error, .. })
                if matches!(
                    error.kind(),
                    ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem
                ) =>
            {
                "FILE"
            }
            // RocksDB reports a full disk only in the message text.
            Self::Storage(StorageError::Rocks { error, .. })
                if error.to_string().contains("No space left") =>
            {
                "NO_SPACE"
            }
            Self::Storage(StorageError::OtherFormat { .. }) => "OTHER_FORMAT",
            Self::Storage(StorageError::Corrupt { .. }) => "BACKUP_BROKEN",
            Self::Refused(_) | Self::Storage(_) => "OTHER",
        }
    }
}

/// Builds the data folder.
///
/// # Errors
/// Fails with a [`RestoreError`]. No partial data folder is left behind.
pub(crate) fn restore(plan: &RestorePlan<'_>) -> Result<Restored, RestoreError> {
    let place = Place::look(plan.data_dir)?;
    let manifest = signed_manifest(plan.backup)?;
    ahead::look(plan, &manifest)?;
    // A restore needs at most the backup's size plus the archive's size. The archive's size covers
    // the records that its entries add. The new snapshot needs little space, because it shares most
    // of its files with the ledger.
    let mut needed_bytes = size_bytes(&manifest);
    if let Some(archive) = plan.archive {
        needed_bytes = needed_bytes.saturating_add(super::archive::size_bytes(archive)?);
    }
    place.must_have_room(needed_bytes)?;
    place.make(|unfinished| make(plan, &Backup::open(plan.backup, manifest)?, unfinished))
}

fn make(plan: &RestorePlan<'_>, backup: &Backup, into: &Path) -> Result<Restored, RestoreError> {
    let (last_applied, _) = read_mark(&backup.mark)?;
    let last_applied = last_applied
        .ok_or_else(|| damaged(plan.backup, "the backup's ledger has not applied any log entry"))?;
    let backup_index = last_applied.index;
    if let Some(asked_index) = plan.through_index.filter(|asked| *asked < backup_index) {
        return Err(RestoreError::BeforeBackup { asked_index, last_index: backup_index });
    }
    let mut replay = Replay::begin(backup, &into.join("ledger"), last_applied)?;
    let (mut archive_chain, mut archive_ends_within_record) = (None, false);
    if let Some(archive) = plan.archive {
        let mut entries = ArchivedEntries::open(archive, last_applied, &backup.manifest)?;
        let through_index = plan.through_index.unwrap_or(u64::MAX);
        while replay.last_applied().index < through_index {
            let Some(entry) = entries.next() else { break };
            replay.apply(&entry?)?;
            archive_chain = entries.chain_sha256();
        }
        archive_ends_within_record = entries.ends_within_record();
    }
    let last_index = replay.last_applied().index;
    if let Some(asked_index) = plan.through_index.filter(|asked| *asked > last_index) {
        return Err(RestoreError::BeyondArchive { asked_index, last_index });
    }
    let reached = replay.ledger_time();
    if let Some(expected) = plan.expect_until.filter(|expected| expected.0 > reached.0) {
        let early_s = expected.0.abs_diff(reached.0).div_ceil(1_000);
        return Err(RestoreError::EndsEarly { last_index, early_s });
    }
    let snapshots = SnapshotStore::open(&into.join("snapshots"))?;
    let cut = replay.cut_off(plan, &snapshots)?;
    let vote = Vote::new(cut.begins.leader_id.term, plan.node_id);
    super::log::create_log(&into.join("log"), cut.begins, vote)?;
    storage_id::open(into, true)?;
    sync_folder(into)?;
    Ok(Restored {
        restoration: cut.restoration,
        backup_index,
        entries: last_index - backup_index,
        archive_chain,
        archive_ends_within_record,
        begins: cut.begins,
        state_digest: cut.state_digest,
    })
}

#[cfg(test)]
#[path = "tests.rs"]
mod tests;
