//! Writes the ledger's records to RocksDB, and reads single records back.
//!
//! A record is stored under its key with the prefix `r`, or in a page (`pages`). Each write
//! atomically includes the applied-state marker (`AppliedMark`), which holds the last applied log
//! entry and the digests of the records. A node refuses to start if its records do not match those
//! digests. Records are encoded when they are flushed, not for every log entry.
//!
//! The ledger's summaries are stored with the prefix `c`. Older releases ignore them, because they
//! read only the keys from `r` on.

use std::fs;
use std::io::ErrorKind;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use prost::Message as _;
use registry_ledger::journal::SealedEvent;
use registry_ledger::{Changes, Ledger, RULES_KNOWN, Visitor, is_dense};
use registry_proto::storage::AppliedMark;
use rocksdb::{
    BlockBasedOptions, Cache, DB, DBCompressionType, Direction, FlushOptions,
    IngestExternalFileOptions, IteratorMode, Options, PrefixRange, ReadOptions, SliceTransform,
    SstFileWriter, WriteBatch, WriteOptions,
};

use super::journal::{self, JOURNAL_FAMILY, put_events};
use super::pages::{self, Step};
use crate::env::simulation;
use crate::storage::{StorageError, direct_io, io_error};

pub(super) const RECORD_PREFIX: u8 = b'r';
pub(super) const SUMMARY_PREFIX: u8 = b'c';
pub(super) const MARK_KEY: &[u8] = b"mark";
/// The newest storage format that this release writes and reads. It is used from version 17 of the
/// rules on, because an older release would report that version's new records as corruption.
pub(crate) const MARK_FORMAT: u32 = 15;
/// The storage format of release 1.0.0.
const RELEASED_MARK_FORMAT: u32 = 14;
/// The storage format of the first release.
const FIRST_MARK_FORMAT: u32 = 3;
/// Maximum overhead of one record in a write batch, in addition to its key and value.
const FRAME_BYTES: usize = 16;
/// A generous estimate of the size of the `AppliedMark` that each write includes.
const MARK_BYTES: usize = 1 << 10;
/// Number of level-0 tables that may accumulate before compaction.
const L0_FILES: i32 = 192;
/// Target size of RocksDB's base level, into which the level-0 tables are compacted.
const L0_BYTES: u64 = 4 << 30;
/// The compression of each RocksDB level.
const PACKED_LEVELS: [DBCompressionType; 7] = [
    DBCompressionType::None,
    DBCompressionType::None,
    DBCompressionType::Lz4,
    DBCompressionType::Lz4,
    DBCompressionType::Lz4,
    DBCompressionType::Lz4,
    DBCompressionType::Lz4,
];
/// Size of the memtable. Large writes bypass it and become tables directly, and an idle node
/// flushes it.
const WRITE_BUFFER_BYTES: usize = 64 << 20;
/// Size of the cache through which the ledger reads evicted records and stored responses.
const CACHE_BYTES: usize = 32 << 20;
/// Length of the key prefix that a scan usually has: the record prefix, the record kind, and a date
/// or an account.
const SCAN_PREFIX_BYTES: usize = 6;
/// Bloom filter bits per key and per key prefix, which gives about 1% false positives.
const FILTER_BITS: f64 = 10.0;
/// File name prefix of a table that the database has not ingested yet.
const ARRIVING: &str = "arriving-";
const TABLE: &str = "write a table of ledger records";
pub(super) const READ: &str = "read ledger records";
/// A write with at least this many records bypasses the memtable, and is written directly as table
/// files.
pub(in crate::storage) const MANY_RECORDS: usize = 20_000;
/// A write with at least this many bytes is written directly as table files. Going through the
/// memtable would only add two copies of the data.
const MANY_BYTES: usize = 2 << 20;

/// The ledger's changed records and new events since the previous write.
pub(crate) struct LedgerWrite {
    pub(crate) changes: Changes,
    pub(crate) events: Vec<Arc<SealedEvent>>,
    /// The last applied log entry and the ledger's digests after these changes.
    pub(crate) mark: AppliedMark,
}

pub(crate) fn open_database(folder: &Path) -> Result<DB, StorageError> {
    tidy(folder)?;
    let options = database_options(folder);
    let mut families = [("default", options.clone()), (JOURNAL_FAMILY, journal_options())];
    if simulation().is_some() {
        // Disable background compaction in a simulation. Its timing does not depend on the seed,
        // and it would change the size of snapshots.
        families.iter_mut().for_each(|(_, options)| options.set_disable_auto_compactions(true));
    }
    DB::open_cf_with_opts(&options, folder, families)
        .map_err(StorageError::rocks("open the ledger database"))
}

/// Opens the database without modifying any file.
pub(in crate::storage) fn open_read_only(folder: &Path) -> Result<DB, StorageError> {
    DB::open_cf_with_opts_for_read_only(&record_options(), folder, families(), false)
        .map_err(StorageError::rocks("open the ledger database"))
}

/// Returns the database's column families, with the options for reading them.
pub(in crate::storage) fn families() -> Vec<(&'static str, Options)> {
    vec![("default", record_options()), (JOURNAL_FAMILY, journal_options())]
}

/// Returns the RocksDB options for events, which are written once, in order, and read while the
/// node runs.
fn journal_options() -> Options {
    let mut options = Options::default();
    options.set_write_buffer_size(16 << 20);
    options.set_compression_type(DBCompressionType::Lz4);
    options
}

/// The name of RocksDB's first manifest file.
const FIRST_MANIFEST: &str = "MANIFEST-000001";

/// Removes table files that a crash left behind before RocksDB had ingested them.
///
/// Also fails if the folder was used before but has no `CURRENT` file, because RocksDB would treat
/// it as a new database.
fn tidy(folder: &Path) -> Result<(), StorageError> {
    let listing = match fs::read_dir(folder) {
        Err(e) if e.kind() == ErrorKind::NotFound => return Ok(()),
        listing => listing.map_err(|e| io_error("list", folder, e))?,
    };
    let (mut was_used, mut is_usable) = (false, false);
    for item in listing {
        let item = item.map_err(|e| io_error("list", folder, e))?;
        let name = item.file_name().to_string_lossy().into_owned();
        if name.starts_with(ARRIVING) {
            fs::remove_file(item.path()).map_err(|e| io_error("remove", &item.path(), e))?;
        }
        // RocksDB writes its first manifest before `CURRENT`, while the database is still empty.
        // That manifest alone therefore does not show that the folder was used.
        let is_later = name.starts_with("MANIFEST-") && name != FIRST_MANIFEST;
        was_used |= is_later || name.ends_with(".sst");
        is_usable |= name == "CURRENT";
    }
    if was_used && !is_usable {
        let why = "the database file CURRENT is missing".to_owned();
        return Err(StorageError::Corrupt { what: folder.display().to_string(), why });
    }
    Ok(())
}

fn database_options(folder: &Path) -> Options {
    let mut options = record_options();
    options.create_if_missing(true);
    options.create_missing_column_families(true);
    direct_io::use_where_possible(&mut options, folder);
    options.set_keep_log_file_num(4);
    options
}

/// Returns options for tables with a Bloom filter. Without it, reading a finished day or a single
/// record would search all files.
fn filtered_options() -> Options {
    let mut options = Options::default();
    options.set_prefix_extractor(SliceTransform::create_fixed_prefix(SCAN_PREFIX_BYTES));
    let mut tables = BlockBasedOptions::default();
    tables.set_bloom_filter(FILTER_BITS, false);
    tables.set_block_cache(&Cache::new_lru_cache(CACHE_BYTES));
    options.set_block_based_table_factory(&tables);
    options
}

fn record_options() -> Options {
    let mut options = filtered_options();
    // There is no write-ahead log, so records and events must become durable
    // together.
    options.set_atomic_flush(true);
    options.set_write_buffer_size(WRITE_BUFFER_BYTES);
    // Recent data is soon rewritten, so only the lower levels are compressed.
    options.set_compression_per_level(&PACKED_LEVELS);
    options.set_merge_operator_associative("registry.page", pages::join);
    // The filters keep reads quick, so many files may accumulate before compaction.
    options.set_level_zero_file_num_compaction_trigger(L0_FILES);
    options.set_max_bytes_for_level_base(L0_BYTES);
    options.set_level_zero_slowdown_writes_trigger(2 * L0_FILES);
    options.set_level_zero_stop_writes_trigger(3 * L0_FILES);
    options
}

/// Atomically writes the changed records and the marker of the last applied log entry.
pub(crate) fn write(db: &DB, write: &LedgerWrite) -> Result<(), StorageError> {
    let many = is_many(write.changes.len(), write.changes.size_bytes());
    if many { ingest(db, write) } else { put(db, write) }
}

pub(in crate::storage) fn is_many(records: usize, bytes: usize) -> bool {
    records >= MANY_RECORDS || bytes >= MANY_BYTES
}

/// Writes a small number of records through the memtable.
fn put(db: &DB, LedgerWrite { changes, events, mark }: &LedgerWrite) -> Result<(), StorageError> {
    let room = changes.size_bytes() + changes.len() * FRAME_BYTES + MARK_BYTES;
    let mut batch = WriteBatch::with_capacity_bytes(room);
    let mut key = Vec::with_capacity(64);
    pages::steps(changes, |record, step| {
        stored_key(&mut key, record);
        match step {
            Step::Put(value) => batch.put(&key, value),
            Step::Delete => batch.delete(&key),
            Step::Merge(slots) => batch.merge(&key, slots),
        }
        Ok(())
    })?;
    for (key, value) in changes.summaries() {
        batch.put(summary_key(key), value);
    }
    batch.put(MARK_KEY, mark.encode_to_vec());
    put_events(&mut batch, journal::family(db)?, events);
    write_batch(db, batch)
}

fn write_batch(db: &DB, batch: WriteBatch) -> Result<(), StorageError> {
    let mut options = WriteOptions::default();
    options.disable_wal(true);
    db.write_opt(batch, &options).map_err(StorageError::rocks("write ledger records"))
}

/// Writes a large, already sorted set of records directly as table files, which avoids sorting them
/// and writing them twice.
fn ingest(
    db: &DB,
    LedgerWrite { changes, events, mark }: &LedgerWrite,
) -> Result<(), StorageError> {
    // There is no write-ahead log, so the events must be flushed from the memtable before the new
    // table files become durable. After a crash, the stored events may then be newer than the
    // stored records. That is harmless, because replaying the log writes the same events again.
    let mut batch = WriteBatch::default();
    put_events(&mut batch, journal::family(db)?, events);
    write_batch(db, batch)?;
    flush(db)?;
    let options = table_options();
    let mut tables = ArrivingTables::new(db.path(), &options);
    // A table's keys must be added in order: the summaries, the marker, and then the records.
    let first = tables.of_kind(None)?;
    for (key, value) in changes.summaries() {
        first.put(summary_key(key), value).map_err(StorageError::rocks(TABLE))?;
    }
    first.put(MARK_KEY, mark.encode_to_vec()).map_err(StorageError::rocks(TABLE))?;
    let mut key = Vec::with_capacity(64);
    pages::steps(changes, |record, step| {
        stored_key(&mut key, record);
        let table = tables.of_kind(record.first().copied())?;
        let written = match step {
            Step::Put(value) => table.put(&key, value),
            Step::Delete => table.delete(&key),
            Step::Merge(slots) => table.merge(&key, slots),
        };
        written.map_err(StorageError::rocks(TABLE))
    })?;
    let mut options = IngestExternalFileOptions::default();
    options.set_move_files(true);
    db.ingest_external_file_opts(&options, tables.finish()?)
        .map_err(StorageError::rocks("ingest tables of ledger records"))
}

/// Flushes the records and events to disk atomically.
pub(crate) fn flush(db: &DB) -> Result<(), StorageError> {
    let records = db.cf_handle("default");
    let families: Vec<_> = records.into_iter().chain([journal::family(db)?]).collect();
    db.flush_cfs_opt(&families, &FlushOptions::default())
        .map_err(StorageError::rocks("flush ledger records"))
}

fn table_options() -> Options {
    let mut options = filtered_options();
    options.set_compression_type(DBCompressionType::None);
    options
}

/// Table files that wait to be ingested by RocksDB, one file per kind of record. Separate files
/// keep append-only records from being compacted together with records that change.
struct ArrivingTables<'a> {
    folder: &'a Path,
    options: &'a Options,
    open: Option<(Option<u8>, SstFileWriter<'a>)>,
    paths: Vec<PathBuf>,
}

impl<'a> ArrivingTables<'a> {
    fn new(folder: &'a Path, options: &'a Options) -> Self {
        Self { folder, options, open: None, paths: Vec::new() }
    }

    /// Returns the table writer for a kind of record. Kinds must be requested in key order.
    fn of_kind(&mut self, kind: Option<u8>) -> Result<&mut SstFileWriter<'a>, StorageError> {
        if self.open.as_ref().is_none_or(|(open, _)| *open != kind) {
            self.close()?;
        }
        let (_, table) = match self.open.take() {
            Some(open) => self.open.insert(open),
            None => {
                let table = self.create()?;
                self.open.insert((kind, table))
            }
        };
        Ok(table)
    }

    fn create(&mut self) -> Result<SstFileWriter<'a>, StorageError> {
        let path = self.folder.join(format!("{ARRIVING}{}.sst", self.paths.len()));
        let table = SstFileWriter::create(self.options);
        table.open(&path).map_err(StorageError::rocks(TABLE))?;
        self.paths.push(path);
        Ok(table)
    }

    fn close(&mut self) -> Result<(), StorageError> {
        match self.open.take() {
            Some((_, mut table)) => table.finish().map_err(StorageError::rocks(TABLE)),
            None => Ok(()),
        }
    }

    /// Closes the last table and returns the paths of all tables.
    fn finish(mut self) -> Result<Vec<PathBuf>, StorageError> {
        self.close()?;
        Ok(self.paths)
    }
}

fn summary_key(key: &[u8]) -> Vec<u8> {
    [&[SUMMARY_PREFIX], key].concat()
}

fn stored_key(key: &mut Vec<u8>, record: &[u8]) {
    key.clear();
    key.push(RECORD_PREFIX);
    key.extend_from_slice(record);
}

/// Returns the format in which a ledger is stored. Until the newest rules are in force, a node can
/// be downgraded, so the last release must be able to load the ledger.
pub(crate) fn mark_format(ledger: &Ledger) -> u32 {
    if ledger.rules_version() < RULES_KNOWN { RELEASED_MARK_FORMAT } else { MARK_FORMAT }
}

/// Returns whether this release can read records of the given format.
pub(crate) fn is_read(format: u32) -> bool {
    (FIRST_MARK_FORMAT..=MARK_FORMAT).contains(&format)
}

/// Refuses records in a format that this release cannot read.
pub(in crate::storage) fn check_format(mark: &AppliedMark, what: &str) -> Result<(), StorageError> {
    if is_read(mark.format) {
        return Ok(());
    }
    Err(StorageError::OtherFormat {
        what: what.to_owned(),
        found: mark.format.to_string(),
        reads: MARK_FORMAT,
    })
}

/// Returns the read options for a single full scan.
pub(super) fn full_scan_options() -> ReadOptions {
    let mut options = ReadOptions::default();
    options.set_readahead_size(4 << 20);
    options.fill_cache(false);
    // Disable prefix filtering, so that no file is skipped.
    options.set_total_order_seek(true);
    options
}

/// Reads all records and events in a folder that no node has open. This makes RocksDB verify every
/// block's checksum.
pub(in crate::storage) fn read_through(folder: &Path) -> Result<(), StorageError> {
    let db = open_read_only(folder)?;
    let records = db.cf_handle("default");
    for family in records.into_iter().chain([journal::family(&db)?]) {
        for item in db.iterator_cf_opt(family, full_scan_options(), IteratorMode::Start) {
            item.map_err(StorageError::rocks("read a snapshot"))?;
        }
    }
    Ok(())
}

/// Reads the value that is stored under a record's key or a page's key.
pub(super) fn get(db: &DB, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
    db.get([&[RECORD_PREFIX], key].concat()).map_err(StorageError::rocks(READ))
}

/// Visits the records whose keys begin with `prefix`, in order.
pub(super) fn scan(db: &DB, prefix: &[u8], visit: &mut Visitor<'_>) -> Result<(), StorageError> {
    let first = [&[RECORD_PREFIX], prefix].concat();
    let mut options = ReadOptions::default();
    options.set_iterate_range(PrefixRange(&first[..]));
    options.fill_cache(false);
    // The filters would skip files that have records with a shorter prefix.
    options.set_total_order_seek(first.len() < SCAN_PREFIX_BYTES);
    let mut flow = ControlFlow::Continue(());
    for item in db.iterator_opt(IteratorMode::From(&first, Direction::Forward), options) {
        let (key, value) = item.map_err(StorageError::rocks(READ))?;
        each_record(&key, &value, &mut |key, value| {
            if flow.is_continue() {
                flow = visit(key, value);
            }
        })?;
        if flow.is_break() {
            break;
        }
    }
    Ok(())
}

/// Calls `take` once for each record in a stored value, which is either one record or a page of
/// records.
pub(super) fn each_record(
    stored: &[u8],
    value: &[u8],
    take: &mut dyn FnMut(&[u8], &[u8]),
) -> Result<(), StorageError> {
    let key = &stored[1..];
    if !is_dense(key) {
        take(key, value);
        return Ok(());
    }
    pages::records(key, value, take)
        .map_err(|why| StorageError::Corrupt { what: format!("page {key:02x?}"), why: why.into() })
}
