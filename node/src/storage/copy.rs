//! Opens a copy of a node's data folder, or one of its snapshots, strictly read-only.

use std::fs::File;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use registry_ledger::Loader;
use rustix::fs::{FlockOperation, fcntl_lock};
use rustix::io::Errno;

use super::ledger::database::LedgerDatabase;
use super::ledger::journal::Journal;
use super::ledger::load::{OpenedLedger, damage, read};
use super::snapshot::{MANIFEST, SnapshotFolder};
use super::{LogExtent, StorageError, io_error};

/// The ledger in a folder that no running node uses.
pub(crate) struct FolderCopy {
    pub(crate) opened: OpenedLedger,
    pub(crate) journal: Journal,
    /// The index range of the Raft log. `None` for a snapshot, which has no log.
    pub(crate) log: Option<LogExtent>,
    /// The storage id of the original data folder. A snapshot has no storage id.
    pub(crate) storage_id: Option<[u8; 16]>,
    /// A description of the damage, if the records differ from those that were written.
    pub(crate) damage: Option<String>,
    /// Locks that prevent a node from starting in the folder while the copy is open.
    pub(crate) locks: Vec<File>,
}

/// Why a folder cannot be served.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CopyError {
    /// The folder is neither a data folder nor a snapshot.
    #[error(
        "{0} is neither a node's data folder nor a snapshot of one: it has no ledger/ and no {MANIFEST}"
    )]
    NoCopy(PathBuf),
    /// A running node uses the folder and may change it at any time.
    #[error(
        "{0} is in use by a running node: copy the folder while its node is stopped, or copy one of its snapshots"
    )]
    InUse(PathBuf),
    /// Files are missing or corrupt.
    #[error(
        "the copy is damaged: {what}: {why}; to get an intact copy, copy the folder while its \
         node is stopped, or copy one of its snapshots"
    )]
    Damaged {
        /// The damaged file or component.
        what: String,
        /// A description of the damage.
        why: String,
    },
    /// The records are readable, but differ from the records that were originally written.
    #[error(
        "the copy is damaged: {0}; to find the first wrong record, serve the copy with \
         --despite-damage and run `registryctl audit`"
    )]
    Altered(String),
    /// The format is unsupported, or a file system operation failed.
    #[error(transparent)]
    Storage(StorageError),
}

impl From<StorageError> for CopyError {
    fn from(error: StorageError) -> Self {
        match error {
            StorageError::Corrupt { what, why } => Self::Damaged { what, why },
            StorageError::Rocks { what, error } => {
                Self::Damaged { what: what.to_owned(), why: error.to_string() }
            }
            StorageError::Io { what, path, error } if error.kind() == ErrorKind::NotFound => {
                Self::Damaged { what: format!("{what} {path}"), why: error.to_string() }
            }
            other => Self::Storage(other),
        }
    }
}

impl FolderCopy {
    /// Opens a data folder or a snapshot. Altered records are refused unless `despite_damage` is
    /// set, in which case they are loaded as far as they are readable.
    pub(crate) fn open(folder: &Path, despite_damage: bool) -> Result<Self, CopyError> {
        if folder.join(MANIFEST).exists() {
            if !despite_damage {
                SnapshotFolder::look(folder)?;
            }
            return Self::of(folder, None, None, Vec::new(), despite_damage);
        }
        let ledger = [folder.join("ledger.next"), folder.join("ledger")];
        // Prefer `ledger.next` if it is complete. It holds a newer snapshot that the node was about
        // to swap in.
        let ledger = ledger.into_iter().find(|of| of.join("CURRENT").exists());
        if ledger.is_none() && !folder.join("ledger").exists() {
            return Err(CopyError::NoCopy(folder.to_owned()));
        }
        let ledger = ledger.ok_or_else(|| CopyError::Damaged {
            what: folder.join("ledger").display().to_string(),
            why: "the database file CURRENT is missing".to_owned(),
        })?;
        let log = folder.join("log");
        let locks = [&folder.join("ledger"), &ledger, &log].map(|of| lock(folder, of));
        let locks = locks.into_iter().filter_map(Result::transpose).collect::<Result<_, _>>()?;
        let id = folder.join("storage.id");
        let storage_id = std::fs::read(&id).map_err(|e| io_error("read", &id, e))?;
        let storage_id = storage_id.try_into().map_err(|_| CopyError::Damaged {
            what: id.display().to_string(),
            why: "the storage id is not 16 bytes long".to_owned(),
        })?;
        let log = LogExtent::look(&log)?;
        Self::of(&ledger, Some(log), Some(storage_id), locks, despite_damage)
    }

    fn of(
        records: &Path,
        log: Option<LogExtent>,
        storage_id: Option<[u8; 16]>,
        locks: Vec<File>,
        despite_damage: bool,
    ) -> Result<Self, CopyError> {
        let database = LedgerDatabase::open_read_only(records)?;
        // An evicted record that cannot be read back fails its query, so damaged records stay in
        // memory, where an audit can examine them.
        let loader = if despite_damage { Loader::default() } else { database.loader() };
        let opened = database.with_db(|db| read(db, loader))?;
        let damage = database.with_db(|db| damage(db, &opened))?;
        let damage = damage.or_else(|| log.and_then(|log| gap_before_log(&opened, log)));
        if let Some(why) = damage.as_ref().filter(|_| !despite_damage) {
            return Err(CopyError::Altered(why.clone()));
        }
        let last_event = opened.ledger.journal().leaves();
        let journal = Journal::new(database.shared(), last_event);
        Ok(Self { opened, journal, log, storage_id, damage, locks })
    }
}

/// Describes the gap if the log begins after the ledger's last applied entry.
fn gap_before_log(opened: &OpenedLedger, log: LogExtent) -> Option<String> {
    let applied = opened.mark.last_applied.map_or(0, |last| last.index);
    (applied < log.purged_index).then(|| {
        format!(
            "the ledger ends at log index {applied}, but the log begins only after index {}, so \
             entries are missing",
            log.purged_index
        )
    })
}

/// Takes a shared lock on RocksDB's `LOCK` file, which a running node holds exclusively. Returns
/// `None` if the copy does not have that file.
fn lock(folder: &Path, database: &Path) -> Result<Option<File>, CopyError> {
    let path = database.join("LOCK");
    let file = match File::open(&path) {
        Ok(file) => file,
        Err(e) if e.kind() == ErrorKind::NotFound => return Ok(None),
        Err(e) => return Err(io_error("open", &path, e).into()),
    };
    match fcntl_lock(&file, FlockOperation::NonBlockingLockShared) {
        Ok(()) => Ok(Some(file)),
        Err(Errno::AGAIN | Errno::ACCESS) => Err(CopyError::InUse(folder.to_owned())),
        Err(e) => Err(io_error("lock", &path, e.into()).into()),
    }
}
