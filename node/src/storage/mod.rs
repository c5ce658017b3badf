//! Everything on disk: the replicated log, the ledger's records, snapshots.

mod arriving;
mod arriving_file;
pub(crate) mod backup_store;
mod copy;
mod cosigned;
pub(crate) mod data_dir;
mod direct_io;
pub(crate) mod durability_watermark;
pub(crate) mod epoch;
mod journal;
pub(crate) mod ledger_records;
mod ledger_store;
mod log_cache;
pub(crate) mod log_disk;
mod log_export;
pub(crate) mod log_reader;
pub(crate) mod log_store;
mod log_writer;
pub(crate) mod pages;
pub(crate) mod recovery;
pub(crate) mod recovery_copy;
mod rocks_log;
mod simulated_disk;
pub(crate) mod snapshot;
pub(crate) mod storage_id;
mod stored_days;
mod threads;
mod tiles;
mod watermarks;

use std::path::PathBuf;

pub(crate) use arriving::ArrivingSnapshot;
pub(crate) use backup_store::BackupStore;
pub(crate) use copy::FolderCopy;
pub(crate) use durability_watermark::MARK_BYTES;
pub(crate) use journal::{Journal, StoredEvent};
#[cfg(test)]
pub(crate) use ledger_records::MARK_FORMAT;
pub(crate) use ledger_records::{LedgerWrite, OpenedLedger, mark_format};
pub(crate) use ledger_store::{LedgerStore, Underway};
pub(crate) use log_export::LogPage;
pub(crate) use log_reader::decode_entry;
pub(crate) use log_store::{LogCounters, LogEnd, LogExtent, LogStore};
pub use simulated_disk::{
    DiskCopy, DiskFault, SimulatedDisk, SimulatedDisks, commands_in, simulate_disks,
};
pub(crate) use snapshot::{FORMAT as SNAPSHOT_FORMAT, MANIFEST, SnapshotFolder, SnapshotStore};
pub(crate) use threads::StorageThreads;
pub(crate) use watermarks::Watermarks;

/// Storage that cannot be used; the process must not go on.
#[derive(Debug, thiserror::Error)]
pub(crate) enum StorageError {
    /// The file system refused.
    #[error("{what} {path}: {error}")]
    Io {
        /// What was tried.
        what: &'static str,
        path: String,
        /// Why it failed.
        error: std::io::Error,
    },
    /// RocksDB refused.
    #[error("{what}: {error}")]
    Rocks {
        /// What was tried.
        what: &'static str,
        /// Why it failed.
        error: rocksdb::Error,
    },
    /// Bytes on disk are not what was written.
    #[error(
        "{what} is corrupt: {why}; do not restart this node with these files: move its data folder away and let it rejoin empty under a new node id"
    )]
    Corrupt {
        /// Which file or record.
        what: String,
        /// How it shows.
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
    /// The copy that a recovery makes would not fit.
    #[error("the disk of {data_dir} has {free_bytes} bytes free, and {needed_bytes} are needed")]
    NoSpaceForCopy { data_dir: PathBuf, needed_bytes: u64, free_bytes: u64 },
    /// What another node sends is no snapshot; this node is as it was.
    #[error("an arriving snapshot is refused: {0}; the fault is the sender's or the network's")]
    BadSnapshot(String),
    /// A file that another node sent is not the one that its manifest names.
    #[error(
        "file {file} of an arriving snapshot has not the SHA-256 of its manifest: it is thrown away, what else arrived stays, and the leader sends it again by itself; if that repeats, check the sender's disk and the network between"
    )]
    DamagedFile { file: String },
    /// The files are those that the sender vouches for, and cannot be read.
    #[error(
        "an arriving snapshot is what its manifest names, and cannot be read: {0}; the sender's disk had changed it before the sender looked at it: this node is as it was, and the sender stops when it finds the same"
    )]
    UnreadableSnapshot(String),
    /// A snapshot of another ledger; this node is as it was.
    #[error(
        "an arriving snapshot is of cluster {theirs}, this node belongs to {ours}: it is refused and this node is as it was; correct cluster_id and members in the configuration of the node that is wrong"
    )]
    ForeignSnapshot {
        /// Cluster that the snapshot is of.
        theirs: String,
        /// Cluster of this node.
        ours: String,
    },
    /// A snapshot does not fit on this node's disk.
    #[error(
        "an arriving snapshot needs {needed_bytes} bytes more in {folder}, where {free_bytes} are free and {kept_bytes} are kept for the log: this node is as it was; free space or enlarge its disk, the leader tries again by itself"
    )]
    NoRoom {
        /// Where it would go.
        folder: String,
        /// What is still to come.
        needed_bytes: u64,
        /// What the file system has.
        free_bytes: u64,
        /// What a snapshot must leave.
        kept_bytes: u64,
    },
    /// The sender has begun the transfer again over another connection.
    #[error("this transfer of a snapshot has been taken over by a later one of the same sender")]
    TakenOver,
    /// Written by a version of this program whose formats differ.
    #[error(
        "{what} has format {found}, this version reads format {reads}: nothing is lost; run the version that wrote it"
    )]
    OtherFormat {
        /// Which files.
        what: String,
        /// Their format.
        found: String,
        /// The format that this version writes and reads.
        reads: u32,
    },
    /// The log holds less than this node acknowledged to others.
    #[error(
        "the log ends at {found} but this node acknowledged {acknowledged}: entries that others count on are lost, so it must not vote; move its data folder away and let it rejoin empty under a new node id"
    )]
    LogTailLost {
        /// Last position found.
        found: String,
        /// Position acknowledged before.
        acknowledged: String,
    },
}

impl StorageError {
    /// What RocksDB says, which is of another kind when it says that bytes rotted.
    pub(crate) fn rocks(what: &'static str) -> impl Fn(rocksdb::Error) -> Self + Copy {
        move |error| match error.kind() {
            rocksdb::ErrorKind::Corruption => Self::Corrupt {
                what: format!("what RocksDB holds ({what})"),
                why: error.to_string(),
            },
            _ => Self::Rocks { what, error },
        }
    }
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
mod ledger_tests;
#[cfg(test)]
mod rot_tests;
#[cfg(test)]
mod stored_days_tests;
#[cfg(test)]
pub(crate) mod tests;
