//! The RocksDB implementation of the log's storage.

use std::path::Path;

use parking_lot::{MappedRecursiveRwLockReadGuard, RecursiveRwLock, RecursiveRwLockReadGuard};
use rocksdb::{
    ColumnFamily, DB, DBCompressionType, Direction, FlushOptions, IteratorMode, Options,
    ReadOptions, WriteBatch, WriteOptions,
};

use super::disk::{LogChange, LogDisk, Note, Take};
use crate::storage::{StorageError, direct_io};

pub(in crate::storage) const LOG_FAMILY: &str = "log";
const META_FAMILY: &str = "meta";
const READ: &str = "read the log";

/// The log's RocksDB database, with the entries in one column family and the metadata records in
/// another. It is `None` after it is closed.
pub(in crate::storage) struct RocksLog(RecursiveRwLock<Option<DB>>);

impl RocksLog {
    /// Opens the database in `folder`, creating it when new.
    pub(in crate::storage) fn open(folder: &Path) -> Result<Self, StorageError> {
        DB::open_cf_with_opts(&database_options(folder), folder, families())
            .map(|db| Self(RecursiveRwLock::new(Some(db))))
            .map_err(StorageError::rocks("open the log database"))
    }

    /// Opens the database without modifying any file.
    pub(in crate::storage) fn open_read_only(folder: &Path) -> Result<Self, StorageError> {
        DB::open_cf_with_opts_for_read_only(&Options::default(), folder, families(), false)
            .map(|db| Self(RecursiveRwLock::new(Some(db))))
            .map_err(StorageError::rocks("open the log database"))
    }

    fn database(&self) -> Result<MappedRecursiveRwLockReadGuard<'_, DB>, StorageError> {
        let open = RecursiveRwLockReadGuard::try_map(self.0.read(), Option::as_ref);
        open.map_err(|_| StorageError::LogClosed)
    }
}

fn family<'a>(db: &'a DB, name: &str) -> Result<&'a ColumnFamily, StorageError> {
    db.cf_handle(name).ok_or_else(|| StorageError::Corrupt {
        what: "the log database".into(),
        why: format!("column family {name} is missing"),
    })
}

fn key(note: Note) -> &'static [u8] {
    match note {
        Note::Vote => b"vote",
        Note::Purged => b"purged",
        Note::Committed => b"committed",
        Note::Format => b"format",
        Note::Watermarks => b"watermarks",
        Note::Cosigned => b"cosigned",
    }
}

fn index_in(key: &[u8]) -> Result<u64, StorageError> {
    let bytes = key.try_into().map_err(|_| StorageError::Corrupt {
        what: "the log database".into(),
        why: format!("an entry is stored under key {key:02x?}, which is not a log index"),
    })?;
    Ok(u64::from_be_bytes(bytes))
}

impl LogDisk for RocksLog {
    fn note(&self, note: Note) -> Result<Option<Vec<u8>>, StorageError> {
        let db = self.database()?;
        db.get_cf(family(&db, META_FAMILY)?, key(note)).map_err(StorageError::rocks(READ))
    }

    fn last_entry(&self) -> Result<Option<Vec<u8>>, StorageError> {
        let db = self.database()?;
        let log = family(&db, LOG_FAMILY)?;
        let last = db.iterator_cf_opt(log, once(), IteratorMode::End).next();
        let last = last.transpose().map_err(StorageError::rocks(READ))?;
        Ok(last.map(|(_, value)| value.into_vec()))
    }

    fn read(&self, from_index: u64, take: &mut Take<'_>) -> Result<(), StorageError> {
        let db = self.database()?;
        let start = from_index.to_be_bytes();
        let mode = IteratorMode::From(&start, Direction::Forward);
        for item in db.iterator_cf_opt(family(&db, LOG_FAMILY)?, once(), mode) {
            let (key, value) = item.map_err(StorageError::rocks(READ))?;
            if !take(index_in(&key)?, &value)? {
                break;
            }
        }
        Ok(())
    }

    fn write(&self, changes: Vec<LogChange>, durably: bool) -> Result<(), StorageError> {
        let db = self.database()?;
        let (log, meta) = (family(&db, LOG_FAMILY)?, family(&db, META_FAMILY)?);
        let mut batch = WriteBatch::with_capacity_bytes(changes.iter().map(room).sum());
        for change in changes {
            match change {
                LogChange::Put { index, bytes } => batch.put_cf(log, index.to_be_bytes(), bytes),
                LogChange::CutFrom(index) => {
                    batch.delete_range_cf(log, index.to_be_bytes(), u64::MAX.to_be_bytes());
                }
                LogChange::CutThrough(index) => {
                    batch.delete_range_cf(log, 0u64.to_be_bytes(), (index + 1).to_be_bytes());
                }
                LogChange::Write(note, bytes) => batch.put_cf(meta, key(note), bytes),
            }
        }
        let mut options = WriteOptions::default();
        options.set_sync(durably);
        db.write_opt(batch, &options).map_err(StorageError::rocks("write the log"))
    }

    fn bytes_from(&self, index: u64) -> Result<u64, StorageError> {
        let db = self.database()?;
        let (from, to) = (index.to_be_bytes(), u64::MAX.to_be_bytes());
        let range = rocksdb::Range::new(&from, &to);
        Ok(db.get_approximate_sizes_cf(family(&db, LOG_FAMILY)?, &[range]).iter().sum())
    }

    fn give_back(&self, through_index: u64) -> Result<(), StorageError> {
        let db = self.database()?;
        // Delete whole files below the purge point immediately, instead of waiting for compaction.
        let log = family(&db, LOG_FAMILY)?;
        db.delete_file_in_range_cf(log, 0u64.to_be_bytes(), through_index.to_be_bytes())
            .map_err(StorageError::rocks("purge the log"))
    }

    fn settle(&self) -> Result<(), StorageError> {
        let db = self.database()?;
        let families = [family(&db, LOG_FAMILY)?, family(&db, META_FAMILY)?];
        db.flush_cfs_opt(&families, &FlushOptions::default())
            .map_err(StorageError::rocks("flush the log"))
    }

    fn close(&self) {
        *self.0.write() = None;
    }
}

/// Returns read options that bypass the block cache, because log entries are read only once.
fn once() -> ReadOptions {
    let mut options = ReadOptions::default();
    options.fill_cache(false);
    options
}

/// Returns the maximum size of a change in a write batch.
fn room(change: &LogChange) -> usize {
    const FRAME_BYTES: usize = 64;
    match change {
        LogChange::Put { bytes, .. } | LogChange::Write(_, bytes) => bytes.len() + FRAME_BYTES,
        LogChange::CutFrom(_) | LogChange::CutThrough(_) => FRAME_BYTES,
    }
}

/// Returns the database's column families, with their options.
pub(in crate::storage) fn families() -> Vec<(&'static str, Options)> {
    [LOG_FAMILY, META_FAMILY, "default"].map(|name| (name, family_options())).into()
}

fn database_options(folder: &Path) -> Options {
    let mut options = Options::default();
    options.create_if_missing(true);
    options.create_missing_column_families(true);
    options.set_max_total_wal_size(256 << 20);
    direct_io::use_where_possible(&mut options, folder);
    options.set_keep_log_file_num(4);
    options
}

fn family_options() -> Options {
    let mut options = Options::default();
    // Smaller memtables would create more files, and made settlement up to 10% slower in
    // measurements. An idle node flushes the memtables to release their memory.
    options.set_write_buffer_size(64 << 20);
    // Compression would not pay off, because entries are read soon after they are written and then
    // purged.
    options.set_compression_type(DBCompressionType::None);
    options.set_max_write_buffer_number(4);
    options
}
