//! Everything on disk: the replicated log, the ledger's records, snapshots.

mod account_file;
pub(crate) mod backup_store;
pub(crate) mod checked_file;
mod copy;
pub(crate) mod data_dir;
mod direct_io;
pub(crate) mod later_members;
pub(crate) mod ledger;
pub(crate) mod log;
pub(crate) mod recovery;
pub(crate) mod repair;
pub(crate) mod scrub;
pub(crate) mod snapshot;
mod statement_index;
pub(crate) mod storage_id;
mod threads;

use std::io::ErrorKind;
use std::path::PathBuf;

pub(crate) use backup_store::BackupStore;
pub(crate) use copy::FolderCopy;
pub(crate) use ledger::journal::{Journal, StoredEvent};
pub(crate) use ledger::load::OpenedLedger;
#[cfg(test)]
pub(crate) use ledger::records::MARK_FORMAT;
pub(crate) use ledger::records::{LedgerWrite, mark_format};
pub(crate) use ledger::write_behind::{LedgerStore, PendingJob};
pub(crate) use log::durability_watermark::MARK_BYTES;
pub(crate) use log::export::LogPage;
pub(crate) use log::reader::decode_entry;
pub(crate) use log::refill::RefilledLog;
pub use log::simulated_disk::{
    DiskCopy, DiskFault, SimulatedDisk, SimulatedDisks, commands_in, simulate_disks,
};
pub(crate) use log::store::{LogCounters, LogEnd, LogExtent, LogStore};
pub(crate) use log::watermarks::Watermarks;
pub(crate) use snapshot::arriving::ArrivingSnapshot;
pub(crate) use snapshot::{FORMAT as SNAPSHOT_FORMAT, MANIFEST, SnapshotFolder, SnapshotStore};
pub(crate) use statement_index::StatementIndex;
pub(crate) use threads::StorageThreads;

/// A storage failure. Unless the variant says that the node is unchanged, the process must not
/// continue.
#[derive(Debug, thiserror::Error)]
pub(crate) enum StorageError {
    /// A file system operation failed.
    #[error("cannot {what} {path}: {error}")]
    Io {
        /// The attempted operation.
        what: &'static str,
        path: String,
        /// The operating system's error.
        error: std::io::Error,
    },
    /// A RocksDB operation failed.
    #[error("cannot {what}: {error}")]
    Rocks {
        /// The attempted operation.
        what: &'static str,
        /// RocksDB's error.
        error: rocksdb::Error,
    },
    /// Data on disk differs from the data that was written.
    #[error(
        "{what} is corrupt: {why}; do not restart this node with these files: move its data \
         folder away, and let it rejoin with an empty data folder under a new node id"
    )]
    Corrupt {
        /// The corrupt file or record.
        what: String,
        /// A description of the corruption.
        why: String,
    },
    /// The node's data is damaged, and its peers cannot replace it safely.
    #[error(
        "{cause}; the node cannot be repaired from its peers, because {why}: follow `registryctl \
         runbook data-damaged`"
    )]
    Unrepairable {
        /// A description of the damage.
        cause: String,
        why: String,
    },
    /// The log was used after its node had stopped.
    #[error("the log is closed, because the node is stopping")]
    LogClosed,
    /// Another process holds the lock of the data directory.
    #[error(
        "the data directory {0} is in use by another process: this process changed nothing and stops"
    )]
    InUse(PathBuf),
    /// A restore into the data directory was interrupted.
    #[error(
        "the data directory {0} contains an unfinished restore: remove everything in it, then run `registryctl backup restore` again"
    )]
    UnfinishedRestore(PathBuf),
    /// The disk has no space for the copy of the data directory that a recovery makes.
    #[error(
        "the disk of {data_dir} has {free_bytes} bytes free, but the copy needs {needed_bytes} \
         bytes"
    )]
    NoSpaceForCopy { data_dir: PathBuf, needed_bytes: u64, free_bytes: u64 },
    /// Another node sent an invalid snapshot. This node is unchanged.
    #[error("an incoming snapshot was refused: {0}; the fault is in the sender or the network")]
    BadSnapshot(String),
    /// A file that another node sent does not match the snapshot's manifest.
    #[error(
        "file {file} of an incoming snapshot does not match the SHA-256 in its manifest: the \
         file was discarded, the other files are kept, and the leader resends it automatically; \
         if this repeats, check the sender's disk and the network"
    )]
    DamagedFile { file: String },
    /// The files match the sender's manifest but are unreadable. This node is unchanged.
    #[error(
        "an incoming snapshot matches its manifest but cannot be read: {0}; it was corrupted on \
         the sender's disk before it was hashed. This node is unchanged, and the sender will \
         stop when it detects the same corruption"
    )]
    UnreadableSnapshot(String),
    /// The snapshot belongs to another cluster. This node is unchanged.
    #[error(
        "an incoming snapshot belongs to cluster {theirs}, but this node belongs to {ours}: the \
         snapshot was refused and this node is unchanged; correct cluster_id and members in the \
         configuration of the misconfigured node"
    )]
    ForeignSnapshot {
        /// The snapshot's cluster id.
        theirs: String,
        /// This node's cluster id.
        ours: String,
    },
    /// A snapshot does not fit on this node's disk. This node is unchanged.
    #[error(
        "an incoming snapshot needs {needed_bytes} more bytes in {folder}, but only \
         {free_bytes} are free and {kept_bytes} are reserved for the log. This node is \
         unchanged: free some space or enlarge its disk, and the leader will retry automatically"
    )]
    NoRoom {
        /// The destination folder.
        folder: String,
        /// The bytes still to be received.
        needed_bytes: u64,
        /// The free space of the file system.
        free_bytes: u64,
        /// The disk space that must remain free after the snapshot is received.
        kept_bytes: u64,
    },
    /// The sender has restarted the transfer on another connection. This node is unchanged.
    #[error("this snapshot transfer was superseded by a later transfer from the same sender")]
    TakenOver,
    /// The data was written by a release with an incompatible format.
    #[error(
        "{what} has format {found}, but this release reads format {reads}: nothing is lost; run \
         the release that wrote this data"
    )]
    OtherFormat {
        /// The affected files.
        what: String,
        /// The format that the files have.
        found: String,
        /// The newest storage format that this release writes and reads.
        reads: u32,
    },
    /// The log is missing entries that this node had acknowledged to other nodes.
    #[error(
        "the log ends at {found} but this node acknowledged {acknowledged}: entries that other \
         nodes rely on are lost, so this node must not vote; move its data folder away, and let \
         it rejoin with an empty data folder under a new node id"
    )]
    LogTailLost {
        /// The last position in the log.
        found: String,
        /// The log position that this node had acknowledged.
        acknowledged: String,
    },
}

impl StorageError {
    /// Returns a converter for RocksDB errors, which maps corruption to `Corrupt` and all other
    /// errors to `Rocks`.
    pub(crate) fn rocks(what: &'static str) -> impl Fn(rocksdb::Error) -> Self + Copy {
        move |error| match error.kind() {
            rocksdb::ErrorKind::Corruption => Self::Corrupt {
                what: format!("the data in RocksDB ({what})"),
                why: error.to_string(),
            },
            _ => Self::Rocks { what, error },
        }
    }

    /// Describes the damage that this error reveals: wrong content, a missing file or an unreadable
    /// sector. Returns `None` for other failures, such as a failed write or a missing permission.
    pub(crate) fn damage(&self) -> Option<String> {
        let is_lost = match self {
            Self::Corrupt { what, why } => return Some(format!("{what} is corrupt: {why}")),
            Self::LogTailLost { found, acknowledged } => {
                return Some(format!(
                    "the log ends at {found} but this node acknowledged {acknowledged}"
                ));
            }
            Self::Io { what, error, .. } => {
                matches!(error.kind(), ErrorKind::NotFound | ErrorKind::UnexpectedEof)
                    || (["read", "open", "list"].contains(what)
                        && error.raw_os_error().is_some_and(|code| UNREADABLE.contains(&code)))
            }
            Self::Rocks { error, .. } => says_lost(error.as_ref()),
            _ => false,
        };
        is_lost.then(|| self.to_string())
    }
}

/// The errors with which Linux reports unreadable data. A disk's medium error is `ENODATA` in a
/// direct read and `EIO` in a cached read, its failed integrity check is `EILSEQ`, and its other
/// permanent errors are `EREMOTEIO` (`blk_errors` in `block/blk-core.c`). Ext4 and XFS report their
/// own damaged structures as `EBADMSG` and `EUCLEAN`.
const UNREADABLE: [i32; 6] =
    [libc::EIO, libc::ENODATA, libc::EILSEQ, libc::EREMOTEIO, libc::EBADMSG, libc::EUCLEAN];

/// Returns whether an error of RocksDB reports a missing or unreadable file. RocksDB passes the
/// operating system's error on only as text.
fn says_lost(text: &str) -> bool {
    let names = |code: i32| {
        let description = std::io::Error::from_raw_os_error(code).to_string();
        description.split(" (").next().is_some_and(|it| text.contains(it))
    };
    let is_read = ["While pread", "While read", "While open"];
    let is_read = is_read.iter().any(|start| text.contains(start));
    names(libc::ENOENT) || (is_read && UNREADABLE.into_iter().any(names))
}

impl From<StorageError> for std::io::Error {
    fn from(error: StorageError) -> Self {
        Self::other(error)
    }
}

pub(crate) fn io_error(
    what: &'static str,
    path: &std::path::Path,
    error: std::io::Error,
) -> StorageError {
    StorageError::Io { what, path: path.display().to_string(), error }
}

/// Makes a folder's entries durable (new names, renames).
pub(crate) fn sync_folder(path: &std::path::Path) -> Result<(), StorageError> {
    std::fs::File::open(path)
        .and_then(|folder| folder.sync_all())
        .map_err(|e| io_error("sync folder", path, e))
}

#[cfg(test)]
mod backup_tests;
#[cfg(test)]
pub(crate) mod damage;
#[cfg(test)]
mod rot_tests;
#[cfg(test)]
pub(crate) mod tests;
