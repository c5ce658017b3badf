//! Loads the ledger from its database, and verifies the records against their digests.

use std::hash::{BuildHasher as _, RandomState};
use std::ops::Range;
use std::sync::mpsc::{SyncSender, sync_channel};
use std::thread;

use prost::Message as _;
use registry_ledger::{CorruptRecord, Digest, Ledger, Loader, Summaries, record_hash};
use registry_proto::storage::AppliedMark;
use rocksdb::{DB, IteratorMode, PrefixRange, ReadOptions};

use super::journal::has_event;
use super::records::{
    MARK_FORMAT, MARK_KEY, READ, RECORD_PREFIX, SUMMARY_PREFIX, check_format, each_record,
    full_scan_options,
};
use crate::storage::StorageError;

/// The keys of the records that a load leaves out, as ranges in ascending order.
type Skipped = [Range<Vec<u8>>];

/// The ledger as found on disk.
pub(crate) struct OpenedLedger {
    pub(crate) ledger: Ledger,
    /// The last applied log entry and the digests that were stored with the records. A new database
    /// has the default value.
    pub(crate) mark: AppliedMark,
}

/// Loads the whole ledger into memory.
#[cfg(test)]
pub(crate) fn load(db: &DB) -> Result<OpenedLedger, StorageError> {
    load_with(db, Loader::default())
}

/// Loads the ledger with `loader`, and fails if its records do not match their digests.
pub(super) fn load_with(db: &DB, loader: Loader) -> Result<OpenedLedger, StorageError> {
    verified(db, read_with(db, loader, &[])?)
}

/// Like [`load_with`], but uses the stored summaries in place of their records.
pub(super) fn load_summarized(db: &DB, loader: Loader) -> Result<OpenedLedger, StorageError> {
    let state = Digest(stored_mark(db)?.state_digest[..].try_into().unwrap_or_default());
    let (mut summaries, mut options) = (Summaries::default(), ReadOptions::default());
    options.set_total_order_seek(true);
    options.set_iterate_range(PrefixRange([SUMMARY_PREFIX]));
    for item in db.iterator_opt(IteratorMode::Start, options) {
        let (key, value) = item.map_err(StorageError::rocks(READ))?;
        summaries.add(&key[1..], &value, state);
    }
    let skipped = summaries.replaced_keys();
    verified(db, read_with(db, loader.with_summaries(summaries), &skipped)?)
}

fn verified(db: &DB, opened: OpenedLedger) -> Result<OpenedLedger, StorageError> {
    damage(db, &opened)?.map_or(Ok(opened), |why| Err(corrupt(why)))
}

fn corrupt(why: String) -> StorageError {
    StorageError::Corrupt { what: "the ledger database".into(), why }
}

/// Loads the ledger without checking its records against their digests.
pub(in crate::storage) fn read(db: &DB, loader: Loader) -> Result<OpenedLedger, StorageError> {
    read_with(db, loader, &[])
}

/// Reads the marker of the last applied log entry.
pub(in crate::storage) fn stored_mark(db: &DB) -> Result<AppliedMark, StorageError> {
    match db
        .get(MARK_KEY)
        .map_err(StorageError::rocks("read the ledger's marker of the last applied log entry"))?
    {
        None => Ok(AppliedMark { format: MARK_FORMAT, ..Default::default() }),
        Some(bytes) => AppliedMark::decode(&bytes[..]).map_err(|e| corrupt(e.to_string())),
    }
}

fn read_with(db: &DB, loader: Loader, skipped: &Skipped) -> Result<OpenedLedger, StorageError> {
    let mark = stored_mark(db)?;
    check_format(&mark, "the ledger database")?;
    let secret = RandomState::new();
    let loader = loader.with_seed([0, 1].map(|half| secret.hash_one(half)));
    Ok(OpenedLedger { ledger: load_records(db, loader, skipped)?, mark })
}

/// Checks the loaded ledger against the digests that were stored with it, and checks that its last
/// event exists. Returns a description of the damage, or `None` if there is no damage.
pub(in crate::storage) fn damage(
    db: &DB,
    OpenedLedger { ledger, mark }: &OpenedLedger,
) -> Result<Option<String>, StorageError> {
    let digests = [ledger.state_digest().0, ledger.answers_digest().0];
    let expected = [&mark.state_digest, &mark.answers_digest];
    if mark.last_applied.is_some()
        && digests.iter().zip(expected).any(|(found, marked)| found[..] != marked[..])
    {
        let why = "the ledger's records do not match the digest that was written with them";
        return Ok(Some(why.to_owned()));
    }
    let events = ledger.journal().leaves();
    if events > 0 && !has_event(db, events)? {
        return Ok(Some(format!("event {events} is missing")));
    }
    Ok(None)
}

/// Records and their hashes, with all keys and values in one buffer.
#[derive(Default)]
struct HashedRecords {
    bytes: Vec<u8>,
    /// For each record, the end offsets of its key and value, and its hash.
    items: Vec<(usize, usize, [u8; 32])>,
}

impl HashedRecords {
    fn push(&mut self, key: &[u8], value: &[u8]) {
        self.bytes.extend_from_slice(key);
        let key_end = self.bytes.len();
        self.bytes.extend_from_slice(value);
        self.items.push((key_end, self.bytes.len(), record_hash(key, value)));
    }
}

/// Builds the ledger on this thread, while a second thread reads and hashes the records.
fn load_records(db: &DB, mut loader: Loader, skipped: &Skipped) -> Result<Ledger, StorageError> {
    const BATCHES_AHEAD: usize = 16;
    let corrupt = |e: CorruptRecord| corrupt(e.to_string());
    thread::scope(|scope| {
        let (sender, batches) = sync_channel(BATCHES_AHEAD);
        let reader = scope.spawn(move || read_records(db, skipped, &sender));
        for batch in batches {
            let mut start = 0;
            for (key_end, value_end, hash) in &batch.items {
                let (key, value) =
                    (&batch.bytes[start..*key_end], &batch.bytes[*key_end..*value_end]);
                loader.add_hashed(key, value, hash).map_err(corrupt)?;
                start = *value_end;
            }
        }
        match reader.join() {
            Ok(read) => read?,
            Err(panic) => std::panic::resume_unwind(panic),
        }
        loader.finish().map_err(corrupt)
    })
}

fn read_records(
    db: &DB,
    skipped: &Skipped,
    batches: &SyncSender<HashedRecords>,
) -> Result<(), StorageError> {
    const BATCH_BYTES: usize = 1 << 20;
    let stored = |key: &[u8]| [&[RECORD_PREFIX], key].concat();
    let starts = [stored(&[])].into_iter().chain(skipped.iter().map(|keys| stored(&keys.end)));
    let ends = skipped.iter().map(|keys| stored(&keys.start)).chain([vec![RECORD_PREFIX + 1]]);
    let mut batch = HashedRecords::default();
    for (start, end) in starts.zip(ends).filter(|(start, end)| start < end) {
        let mut options = full_scan_options();
        if !skipped.is_empty() {
            // A fixed read-ahead would read megabytes of skipped records in every file. RocksDB
            // then reads ahead only as a scan goes on.
            options.set_readahead_size(0);
        }
        options.set_iterate_range(start..end);
        for item in db.iterator_opt(IteratorMode::Start, options) {
            let (key, value) = item.map_err(StorageError::rocks(READ))?;
            each_record(&key, &value, &mut |key, value| batch.push(key, value))?;
            if batch.bytes.len() >= BATCH_BYTES && batches.send(std::mem::take(&mut batch)).is_err()
            {
                // The loader has stopped because of an error, and reports that error itself.
                return Ok(());
            }
        }
    }
    // If the loader has stopped, it reports the error.
    drop(batches.send(batch));
    Ok(())
}
