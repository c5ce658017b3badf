//! Makes a data folder of a backup and the archive behind it: the records of the
//! backup with the archived entries applied to them, cut off from the cluster that
//! they are of. Its node is alone with it: nothing in its log, a term above every
//! one before, a storage id of its own, and a snapshot for those who join it.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use registry_ledger::{LedgerTime, Reason, Rejection, Restoration};

use super::ahead;
use super::archive::ArchivedEntries;
use super::backup::{Backup, signed_manifest, size_bytes};
use super::place::Place;
use super::replay::Replay;
use crate::consensus_types::{LogId, Vote};
use crate::raft::LaterRules;
use crate::raft::state_machine::read_mark;
use crate::storage::{SnapshotStore, StorageError, storage_id, sync_folder};

/// What a data folder is to be made of, and for whom.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RestorePlan<'a> {
    /// Absent or empty.
    pub(crate) data_dir: &'a Path,
    /// A folder made by `registryctl backup create`, whose signature was checked.
    pub(crate) backup: &'a Path,
    /// A folder made by `registryctl backup follow`.
    pub(crate) archive: Option<&'a Path>,
    /// The last log entry wanted; the archive's last one, or the backup's, if unset.
    pub(crate) through_index: Option<u64>,
    /// The cluster that is to be founded on it.
    pub(crate) cluster_id: &'a str,
    /// The node that founds it.
    pub(crate) node_id: u64,
    /// The clock.
    pub(crate) now: LedgerTime,
}

/// What a data folder holds now.
#[derive(Debug)]
pub(crate) struct Restored {
    /// As the ledger itself says it.
    pub(crate) restoration: Restoration,
    /// The backup's last entry.
    pub(crate) backup_index: u64,
    /// Entries applied to it.
    pub(crate) entries: u64,
    /// The archive's chain hash behind the last of them.
    pub(crate) archive_chain: Option<[u8; 32]>,
    /// The archive ends with a part of the next entry, which was left out.
    pub(crate) archive_ends_within_record: bool,
    /// Where the restored log begins.
    pub(crate) begins: LogId,
    /// Of the folder as it is now, with the event that tells of the restoration.
    pub(crate) state_digest: [u8; 32],
}

/// Why nothing was restored.
#[derive(Debug, thiserror::Error)]
pub(crate) enum RestoreError {
    /// Nothing is ever overwritten.
    #[error("{0} is not empty")]
    NotEmpty(PathBuf),
    /// It would not fit.
    #[error("{path} has {free_bytes} bytes free, {needed_bytes} are needed")]
    NoSpace {
        path: PathBuf,
        /// As far as can be told before.
        needed_bytes: u64,
        /// What there is.
        free_bytes: u64,
    },
    /// Bytes are missing or not what was written.
    #[error("{path} is not what was written: {why}")]
    Damaged {
        /// Which file or folder.
        path: PathBuf,
        /// How it shows.
        why: String,
    },
    /// Written by another version.
    #[error("{path} has {what} {found}, this version reads {reads}")]
    OtherFormat {
        path: PathBuf,
        /// Which of its formats.
        what: &'static str,
        /// As it is.
        found: u32,
        /// As this version reads it.
        reads: u32,
    },
    /// By rules that this program does not know.
    #[error(transparent)]
    LaterRules(#[from] LaterRules),
    /// Entries between backup and archive, or within the archive, are nowhere.
    #[error(
        "log entries {from_index} to {} are missing from the archive; without them the registry can be restored up to entry {}",
        begins_at.saturating_sub(1),
        from_index.saturating_sub(1)
    )]
    Gap {
        /// The first that is missing.
        from_index: u64,
        /// The first behind the hole.
        begins_at: u64,
    },
    /// Backup and archive are of two clusters, or of one before and after a recovery.
    #[error("the archive is of {found}, the backup of {expected}")]
    OtherCluster {
        /// The backup's.
        expected: String,
        /// The archive's.
        found: String,
    },
    /// A backup cannot be taken back.
    #[error("the backup ends with log entry {last_index}, entry {asked_index} is before it")]
    BeforeBackup {
        /// What is wanted.
        asked_index: u64,
        /// The backup's last.
        last_index: u64,
    },
    /// What is not archived cannot be applied.
    #[error("the last log entry that there is is {last_index}, entry {asked_index} is behind it")]
    BeyondArchive {
        /// What is wanted.
        asked_index: u64,
        /// The last there is.
        last_index: u64,
    },
    /// The registry may not become the one that is asked for.
    #[error("{0}")]
    Refused(Rejection),
    /// The file system or RocksDB refused.
    #[error(transparent)]
    Storage(#[from] StorageError),
}

pub(super) fn damaged(path: &Path, why: impl Into<String>) -> RestoreError {
    RestoreError::Damaged { path: path.to_owned(), why: why.into() }
}

impl RestoreError {
    /// A stable code: docs/reference/errors.md.
    pub(crate) fn reason(&self) -> &'static str {
        match self {
            Self::NotEmpty(_) => "FOLDER_IN_USE",
            Self::NoSpace { .. } => "NO_SPACE",
            Self::Damaged { .. } => "BACKUP_BROKEN",
            Self::OtherFormat { .. } | Self::LaterRules(_) => "OTHER_FORMAT",
            Self::Gap { .. } => "ARCHIVE_GAP",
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
            // RocksDB tells by words only.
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

/// Makes the data folder.
///
/// # Errors
/// [`RestoreError`]; then nothing is left under its name.
pub(crate) fn restore(plan: &RestorePlan<'_>) -> Result<Restored, RestoreError> {
    let place = Place::look(plan.data_dir)?;
    let manifest = signed_manifest(plan.backup)?;
    ahead::look(plan, &manifest)?;
    // What the archive adds, and the snapshot, which shares most files, fit as well.
    let mut needed_bytes = size_bytes(&manifest);
    if let Some(archive) = plan.archive {
        needed_bytes = needed_bytes.saturating_add(super::archive::size_bytes(archive)?);
    }
    place.must_have_room(needed_bytes)?;
    place.make(|unfinished| make(plan, &Backup::open(plan.backup, manifest)?, unfinished))
}

fn make(plan: &RestorePlan<'_>, backup: &Backup, into: &Path) -> Result<Restored, RestoreError> {
    let (last_applied, _) = read_mark(&backup.mark)?;
    let last_applied =
        last_applied.ok_or_else(|| damaged(plan.backup, "its ledger reflects no log entry"))?;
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
