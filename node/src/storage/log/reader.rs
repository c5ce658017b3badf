//! Reads log entries: the newest from memory, older ones from RocksDB.

use std::fmt::Debug;
use std::io;
use std::ops::{Bound, Range, RangeBounds};
use std::sync::Arc;

use openraft::{OptionalSend, RaftLogReader};
use prost::Message as _;
use prost::bytes::Bytes;
use registry_proto::peer;

use super::store::{LogStore, Shared};
use crate::consensus_types::wire;
use crate::consensus_types::{Entry, LogId, TypeConfig, Vote};
use crate::storage::{StorageError, repair};

/// Maximum size of one replication message, so that a huge message never stalls a slow link.
const MESSAGE_BYTES: usize = 2 << 20;

/// Reads one node's log.
pub(crate) struct LogReader {
    pub(in crate::storage) shared: Arc<Shared>,
}

impl Shared {
    /// Requests a repair if a failed read shows damage.
    pub(super) fn report(&self, error: &StorageError) {
        self.repair_folder.iter().for_each(|folder| repair::request_if_damaged(folder, error));
    }
}

impl LogReader {
    fn read(&self, range: Range<u64>, limit_bytes: usize) -> Result<Vec<Entry>, StorageError> {
        loop {
            let truncations = self.shared.cache.read().truncations();
            let entries = self
                .read_once(range.clone(), limit_bytes)
                .inspect_err(|it| self.shared.report(it))?;
            // Retry if the log was truncated during the read. Otherwise the result could mix old
            // entries from disk with their replacements from the cache.
            if self.shared.cache.read().truncations() == truncations {
                return Ok(entries);
            }
        }
    }

    fn read_once(&self, range: Range<u64>, limit_bytes: usize) -> Result<Vec<Entry>, StorageError> {
        let mut entries: Vec<Entry> = Vec::new();
        let mut bytes = 0;
        let mut next = range.start;
        while next < range.end && (entries.is_empty() || bytes < limit_bytes) {
            {
                let cache = self.shared.cache.read();
                if cache.first_index().is_some_and(|first| first <= next) {
                    entries.extend(cache.read(next..range.end, limit_bytes - bytes));
                    break;
                }
            }
            // An entry that has left the cache is on disk, because it is evicted only after its
            // fsync.
            if !self.read_stored(next..range.end, limit_bytes, &mut bytes, &mut entries)? {
                // The log may begin after the requested index.
                if let Some(first) = self.shared.cache.read().first_index() {
                    next = next.max(first);
                    if next < range.end && entries.is_empty() {
                        continue;
                    }
                }
                break;
            }
            next = entries.last().map_or(range.start, |entry| entry.log_id.index + 1);
        }
        Ok(entries)
    }

    /// Reads entries from disk and appends them to `entries`. Returns whether it found any entry.
    fn read_stored(
        &self,
        range: Range<u64>,
        limit_bytes: usize,
        bytes: &mut usize,
        entries: &mut Vec<Entry>,
    ) -> Result<bool, StorageError> {
        let before = entries.len();
        self.shared.disk.read(range.start, &mut |index, value| {
            let entry = decode_entry(value)?;
            if index != entry.log_id.index {
                return Err(StorageError::Corrupt {
                    what: format!("log entry {}", entry.log_id),
                    why: "the entry is stored under a different index".into(),
                });
            }
            let gap = entries.last().is_some_and(|last| index != last.log_id.index + 1);
            if index >= range.end || gap {
                return Ok(false);
            }
            *bytes = bytes.saturating_add(value.len());
            if !entries.is_empty() && *bytes > limit_bytes {
                return Ok(false);
            }
            entries.push(entry);
            Ok(true)
        })?;
        Ok(entries.len() > before)
    }
}

impl LogStore {
    /// Returns every entry after an index, including those that are not durable yet.
    pub(crate) fn entries_after_index(&self, index: u64) -> Result<Vec<Entry>, StorageError> {
        LogReader { shared: self.shared.clone() }.read(index + 1..u64::MAX, usize::MAX)
    }

    /// Returns one message's worth of the entries that follow `after`, or of the first entries for
    /// `None`. Returns `None` if this log does not continue from there, because it has purged those
    /// entries or has another entry in that place.
    pub(crate) fn successors(
        &self,
        after: Option<LogId>,
    ) -> Result<Option<Vec<Entry>>, StorageError> {
        let reader = LogReader { shared: self.shared.clone() };
        let truncations = self.shared.cache.read().truncations();
        let next = after.map_or(0, |after| after.index + 1);
        let has_predecessor = *self.shared.purged.lock() == after
            || match after {
                Some(after) => {
                    let found = reader.read(after.index..next, MESSAGE_BYTES)?;
                    found.first().is_some_and(|entry| entry.log_id == after)
                }
                None => false,
            };
        let entries = reader.read(next..u64::MAX, MESSAGE_BYTES)?;
        let continues = has_predecessor
            && entries.first().is_none_or(|first| first.log_id.index == next)
            && self.shared.cache.read().truncations() == truncations;
        Ok(continues.then_some(entries))
    }

    /// Returns the last entry that was removed because a snapshot covers it.
    pub(crate) fn purged(&self) -> Option<LogId> {
        *self.shared.purged.lock()
    }

    /// Returns the last entry that this node knows to be committed.
    pub(crate) fn committed(&self) -> Option<LogId> {
        *self.shared.committed.lock()
    }
}

/// Decodes a stored entry.
pub(crate) fn decode_entry(bytes: &[u8]) -> Result<Entry, StorageError> {
    let corrupt = |why: String| StorageError::Corrupt { what: "a log entry".into(), why };
    // Copy the bytes once. The decoded payload then shares that buffer.
    let entry =
        peer::Entry::decode(Bytes::copy_from_slice(bytes)).map_err(|e| corrupt(e.to_string()))?;
    wire::entry_in(entry).map_err(|e| corrupt(e.to_string()))
}

impl RaftLogReader<TypeConfig> for LogReader {
    async fn try_get_log_entries<RB>(&mut self, range: RB) -> io::Result<Vec<Entry>>
    where
        RB: RangeBounds<u64> + Clone + Debug + OptionalSend,
    {
        let start = match range.start_bound() {
            Bound::Included(index) => *index,
            Bound::Excluded(index) => index + 1,
            Bound::Unbounded => 0,
        };
        let end = match range.end_bound() {
            Bound::Included(index) => index + 1,
            Bound::Excluded(index) => *index,
            Bound::Unbounded => u64::MAX,
        };
        Ok(self.read(start..end, usize::MAX)?)
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> io::Result<Vec<Entry>> {
        let entries = self.read(start..end, MESSAGE_BYTES)?;
        // Return no entries if the entry at `start` was purged, because later entries would leave a
        // gap in the follower's log. Openraft then retries, and finally sends a snapshot.
        let whole = entries.first().is_some_and(|first| first.log_id.index == start);
        Ok(if whole { entries } else { Vec::new() })
    }

    async fn read_vote(&mut self) -> io::Result<Option<Vote>> {
        Ok(*self.shared.vote.lock())
    }
}

#[cfg(test)]
#[path = "reader_tests.rs"]
mod tests;
