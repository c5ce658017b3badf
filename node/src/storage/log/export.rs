//! Exports log entries in their stored encoding, for archiving.

use std::ops::RangeInclusive;
use std::sync::atomic::Ordering;

use bytes::Bytes;

use super::store::LogStore;
use crate::storage::StorageError;

/// Consecutive encoded entries.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct LogPage {
    /// The entries, starting at the requested index.
    pub(crate) entries: Vec<Bytes>,
    /// The first available index, if the entry at the requested index has been purged.
    pub(crate) begins_at: Option<u64>,
}

impl LogStore {
    /// Reads entries from an index on, up to `limit_bytes` unless a single entry is larger.
    ///
    /// Only entries that are durable on this node and within `applied` are returned, because other
    /// entries may never have been committed.
    pub(crate) fn page(
        &self,
        from_index: u64,
        applied: RangeInclusive<u64>,
        limit_bytes: usize,
    ) -> Result<LogPage, StorageError> {
        let begins_at = (*self.shared.purged.lock()).map_or(0, |purged| purged.index + 1);
        let begins_at = begins_at.max(*applied.start());
        if from_index < begins_at {
            return Ok(LogPage { entries: Vec::new(), begins_at: Some(begins_at) });
        }
        let durable = self.shared.durable_next_index.load(Ordering::Acquire);
        let end = durable.min(applied.end().saturating_add(1));
        let mut page = LogPage::default();
        let mut bytes = 0;
        let mut expected = from_index..end;
        let read = self.shared.disk.read(from_index, &mut |index, value| {
            let Some(expected) = expected.next() else { return Ok(false) };
            if index != expected {
                // A concurrent purge left a gap. End the page here.
                page.begins_at = page.entries.is_empty().then_some(index);
                return Ok(false);
            }
            bytes += value.len();
            if !page.entries.is_empty() && bytes > limit_bytes {
                return Ok(false);
            }
            page.entries.push(Bytes::copy_from_slice(value));
            Ok(true)
        });
        read.inspect_err(|error| self.shared.report(error))?;
        Ok(page)
    }
}
