//! The open ledger database, from which the ledger reads the records that it has evicted.
//!
//! Single records pass through RocksDB's block cache, whose size is fixed. A query reads a finished
//! day from the statement index, or fetches it before it locks the ledger, so that commands do not
//! wait for the disk.

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::{Mutex, RwLock};
use registry_ledger::{
    CorruptRecord, Ledger, Loader, RecordStore, StoredRecords, Visitor, is_dense,
};
use rocksdb::DB;

use super::journal::SharedDb;
use super::load::{OpenedLedger, load_summarized, load_with};
use super::pages;
use super::records::{self, LedgerWrite, open_database};
use crate::storage::{StorageError, repair};

/// A handle to the ledger database. Cheap to clone.
#[derive(Clone)]
pub(crate) struct LedgerDatabase(Arc<Inner>);

struct Inner {
    /// The folder in which damage is noted for the next start. A read-only copy has none.
    repair_folder: Option<PathBuf>,
    db: SharedDb,
    /// The ledger's last round of changes that is in the database.
    written_round: AtomicU64,
    /// Increases after every change of the database.
    generation: AtomicU64,
    /// The page of records that was read last. RocksDB merges a page again for each read, and a list
    /// of vouchers reads many records of the same page.
    last_page: Mutex<Option<Page>>,
}

#[derive(Clone)]
struct Page {
    generation: u64,
    key: Vec<u8>,
    slots: Arc<[u8]>,
}

pub(super) fn stopped() -> StorageError {
    StorageError::Corrupt {
        what: "the ledger writer".into(),
        why: "the writer's thread has stopped".into(),
    }
}

impl LedgerDatabase {
    pub(crate) fn open(folder: &Path) -> Result<Self, StorageError> {
        Ok(Self::of(open_database(folder)?, Some(folder.to_owned())))
    }

    /// Opens a database without ever changing its folder.
    pub(in crate::storage) fn open_read_only(folder: &Path) -> Result<Self, StorageError> {
        Ok(Self::of(records::open_read_only(folder)?, None))
    }

    fn of(db: DB, repair_folder: Option<PathBuf>) -> Self {
        Self(Arc::new(Inner {
            repair_folder,
            db: Arc::new(RwLock::new(Some(db))),
            written_round: AtomicU64::new(0),
            generation: AtomicU64::new(0),
            last_page: Mutex::default(),
        }))
    }

    pub(in crate::storage) fn shared(&self) -> SharedDb {
        Arc::clone(&self.0.db)
    }

    pub(crate) fn with_db<T>(
        &self,
        work: impl FnOnce(&DB) -> Result<T, StorageError>,
    ) -> Result<T, StorageError> {
        self.0.db.read().as_ref().map_or_else(|| Err(stopped()), work)
    }

    /// Returns a loader whose ledger reads its finished records from this database.
    pub(in crate::storage) fn loader(&self) -> Loader {
        Loader::with_eviction(RecordStore::new(self.clone()))
    }

    /// Loads the ledger, and verifies every record against the digests.
    pub(crate) fn load_verified(&self) -> Result<OpenedLedger, StorageError> {
        self.with_db(|db| load_with(db, self.loader()))
    }

    /// Loads the ledger without reading the records that have a summary. The scrubber verifies their
    /// checksums in the background.
    pub(super) fn load_quickly(&self) -> Result<OpenedLedger, StorageError> {
        match self.with_db(|db| load_summarized(db, self.loader())) {
            // Only a summary may be wrong, and the records decide that.
            Err(StorageError::Corrupt { .. }) => self.load_verified(),
            loaded => loaded,
        }
    }

    /// Writes a round of changes, after which the ledger may evict their records.
    pub(crate) fn write(&self, write: &LedgerWrite) -> Result<(), StorageError> {
        self.with_db(|db| records::write(db, write))?;
        self.0.generation.fetch_add(1, Ordering::SeqCst);
        self.0.written_round.store(write.changes.round(), Ordering::SeqCst);
        Ok(())
    }

    /// Removes the finished records that are in the database from the ledger's memory.
    pub(crate) fn evict_written(&self, ledger: &mut Ledger) {
        ledger.evict_written(self.0.written_round.load(Ordering::SeqCst));
    }

    /// Closes the database, and continues with the database that `open` returns. That database
    /// belongs to a newly loaded ledger, whose rounds begin again. `open` runs while nothing reads.
    pub(super) fn replace(
        &self,
        open: impl FnOnce() -> Result<DB, StorageError>,
    ) -> Result<(), StorageError> {
        let mut db = self.0.db.write();
        *db = None;
        self.0.written_round.store(0, Ordering::SeqCst);
        self.0.generation.fetch_add(1, Ordering::SeqCst);
        *db = Some(open()?);
        Ok(())
    }

    /// Closes the database, although other handles may still exist.
    pub(crate) fn close(&self) {
        *self.0.db.write() = None;
    }

    /// Reads the database for the ledger. Damage requests a repair.
    fn read<T>(&self, read: impl FnOnce(&DB) -> Result<T, StorageError>) -> Result<T, String> {
        let db = self.0.db.read();
        read(db.as_ref().ok_or("the ledger database is closed")?).map_err(|error| {
            if let Some(folder) = &self.0.repair_folder {
                repair::request_if_damaged(folder, &error);
            }
            error.to_string()
        })
    }

    fn page(&self, db: &DB, key: Vec<u8>) -> Result<Arc<[u8]>, StorageError> {
        // Note the generation first, so that a page that was read during a write is not used later.
        let generation = self.0.generation.load(Ordering::SeqCst);
        let last = self.0.last_page.lock().clone();
        if let Some(page) = last.filter(|page| page.generation == generation && page.key == key) {
            return Ok(page.slots);
        }
        let slots: Arc<[u8]> = records::get(db, &key)?.unwrap_or_default().into();
        *self.0.last_page.lock() = Some(Page { generation, key, slots: Arc::clone(&slots) });
        Ok(slots)
    }
}

impl fmt::Debug for LedgerDatabase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the ledger database")
    }
}

impl StoredRecords for LedgerDatabase {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, String> {
        self.read(|db| match is_dense(key) {
            true => pages::find(&self.page(db, pages::page_key(key))?, key),
            false => records::get(db, key),
        })
    }

    fn scan(&self, prefix: &[u8], visit: &mut Visitor<'_>) -> Result<(), String> {
        self.read(|db| records::scan(db, prefix, visit))
    }

    fn report(&self, corrupt: &CorruptRecord) {
        let error = StorageError::Corrupt { what: "the ledger".into(), why: corrupt.to_string() };
        self.0.repair_folder.iter().for_each(|folder| repair::request_if_damaged(folder, &error));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_record_that_the_ledger_finds_wrong_requests_a_repair() {
        let data = tempfile::tempdir().expect("a folder");
        let database = LedgerDatabase::open(&data.path().join("ledger")).expect("opened");
        let corrupt = Loader::default().add(&[0], &[]).expect_err("no such record");
        database.report(&corrupt);
        let damage = repair::RepairFolders::of(data.path()).requested().expect("a request");
        assert!(damage.cause.contains(&corrupt.to_string()), "{}", damage.cause);
    }
}
