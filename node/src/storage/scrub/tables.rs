//! Verifies the tables of a running database.
//!
//! The running instance would answer from its caches. A second, read-only instance therefore reads
//! every key with direct I/O, which makes RocksDB verify each block's checksum. That instance is
//! reopened for each slice of the keys, so that it does not keep deleted tables on the disk for hours.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use rocksdb::{DB, Options, ReadOptions};

use super::{Damage, FileKind, Pace, confirm};
use crate::storage::data_dir::entries;
use crate::storage::ledger::{records, write_behind};
use crate::storage::log::rocks;
use crate::storage::{StorageError, direct_io, io_error};

/// The bytes of keys and values that are read before the database is reopened.
const SLICE_BYTES: usize = if cfg!(test) { 16 << 10 } else { 1 << 30 };
/// The bytes of keys and values that are read between two waits for the rate limit.
const STEP_BYTES: usize = 256 << 10;
const OPEN_TABLES: i32 = 64;
const VERIFY: &str = "verify the tables";

/// One of the node's two RocksDB databases.
#[derive(Clone, Copy)]
pub(super) enum Database {
    Log,
    Ledger,
}

impl Database {
    /// Returns the database's folder. Fails while a snapshot replaces it, because files are then
    /// missing for a good reason.
    pub(super) fn folder(self, data: &Path) -> Result<PathBuf, StorageError> {
        let folder = data.join(match self {
            Self::Log => "log",
            Self::Ledger => "ledger",
        });
        match write_behind::is_being_replaced(&folder) {
            true => Err(io_error("read", &folder, ErrorKind::ResourceBusy.into())),
            false => Ok(folder),
        }
    }

    pub(super) fn kind(self) -> FileKind {
        match self {
            Self::Log => FileKind::Log,
            Self::Ledger => FileKind::Ledger,
        }
    }

    fn families(self) -> Vec<(&'static str, Options)> {
        match self {
            Self::Log => rocks::families(),
            Self::Ledger => records::families(),
        }
    }

    /// Returns the size of the database's files, or 0 if they cannot be listed now.
    pub(super) fn bytes(self, data: &Path) -> u64 {
        let files = self.folder(data).and_then(|folder| entries(&folder)).unwrap_or_default();
        files.iter().filter_map(|file| file.metadata().ok()).map(|file| file.len()).sum()
    }

    /// Reads all tables, and returns the first damage.
    pub(super) fn scrub(
        self,
        data: &Path,
        pace: &mut Pace,
    ) -> Result<Option<Damage>, StorageError> {
        for (family, _) in self.families() {
            let mut next = Some(Vec::new());
            while let Some(from) = next {
                let read = |pace: &mut Pace| self.read_slice(data, family, &from, pace);
                match confirm(self.kind(), pace, read)? {
                    Ok(rest) => next = rest,
                    Err(damage) => return Ok(Some(damage)),
                }
            }
        }
        Ok(None)
    }

    fn open(self, data: &Path) -> Result<DB, StorageError> {
        let folder = self.folder(data)?;
        let mut options = Options::default();
        options.set_use_direct_reads(direct_io::can_read(&folder.join("CURRENT")));
        options.set_max_open_files(OPEN_TABLES);
        // The data folder itself has no write-ahead files, so none is loaded into memory.
        options.set_wal_dir(data);
        let mut families = self.families();
        for (_, options) in &mut families {
            // Read the overwritten versions of a key too, because a compaction will read them.
            options.set_max_sequential_skip_in_iterations(u64::MAX);
        }
        DB::open_cf_with_opts_for_read_only(&options, folder, families, false)
            .map_err(StorageError::rocks(VERIFY))
    }

    /// Reads one slice of a column family, from the key `from` on. Returns the first key of the next
    /// slice, if there is one.
    fn read_slice(
        self,
        data: &Path,
        family: &str,
        from: &[u8],
        pace: &mut Pace,
    ) -> Result<Option<Vec<u8>>, StorageError> {
        let mut paid_bytes = bytes_read_by_thread();
        let mut pay = |logical_bytes: usize| {
            // Overwritten versions make the bytes from the disk exceed those of the visible keys.
            let before = std::mem::replace(&mut paid_bytes, bytes_read_by_thread());
            let bytes = paid_bytes.saturating_sub(before).max(logical_bytes as u64);
            pace.spend(bytes).map_err(|e| io_error("read", data, e))
        };
        let db = self.open(data)?;
        let Some(family) = db.cf_handle(family) else { return Ok(None) };
        let mut options = ReadOptions::default();
        options.fill_cache(false);
        options.set_total_order_seek(true);
        let mut keys = db.raw_iterator_cf_opt(family, options);
        keys.seek(from);
        let (mut slice_bytes, mut step_bytes) = (0, 0);
        while let Some((key, value)) = keys.item().filter(|_| slice_bytes < SLICE_BYTES) {
            slice_bytes += key.len() + value.len();
            step_bytes += key.len() + value.len();
            if step_bytes >= STEP_BYTES {
                pay(std::mem::take(&mut step_bytes))?;
            }
            keys.next();
        }
        keys.status().map_err(StorageError::rocks(VERIFY))?;
        pay(step_bytes)?;
        Ok(keys.key().map(<[u8]>::to_vec))
    }
}

/// Returns the bytes that this thread has read since it started, or 0 if the kernel does not count
/// them.
fn bytes_read_by_thread() -> u64 {
    let counters = fs::read_to_string("/proc/thread-self/io").unwrap_or_default();
    counters.lines().find_map(|line| line.strip_prefix("rchar: ")?.parse().ok()).unwrap_or(0)
}
