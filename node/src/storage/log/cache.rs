//! Caches the newest log entries, so that they can be replicated and applied while the writer
//! thread is still making them durable.

use std::collections::VecDeque;
use std::ops::Range;

use crate::consensus_types::{Entry, EntryContent};

/// Consecutive entries, starting at `first_index`.
#[derive(Default)]
pub(in crate::storage) struct LogCache {
    entries: VecDeque<Entry>,
    first_index: u64,
    bytes: usize,
    truncations: u64,
}

fn size(entry: &Entry) -> usize {
    match &entry.payload {
        EntryContent::Normal(payload) => payload.0.len() + 64,
        EntryContent::Membership(_) | EntryContent::Blank => 64,
    }
}

impl LogCache {
    /// Appends an entry. If it does not follow the last cached entry, the log was purged up to a
    /// snapshot, and the cache is cleared first.
    pub(in crate::storage) fn push(&mut self, entry: Entry) {
        #[cfg(feature = "planted")]
        if crate::planted::is(crate::planted::Bug::TruncationForgotten)
            && (self.first_index..self.next_index()).contains(&entry.log_id.index)
        {
            return;
        }
        if self.entries.is_empty() || entry.log_id.index != self.next_index() {
            self.clear();
            self.first_index = entry.log_id.index;
        }
        self.bytes += size(&entry);
        self.entries.push_back(entry);
    }

    fn next_index(&self) -> u64 {
        self.first_index + self.entries.len() as u64
    }

    /// Drops the oldest entries until the cache fits in `limit_bytes`. Entries from `keep_from` on
    /// are retained, because they are not durable yet.
    pub(in crate::storage) fn shrink(&mut self, limit_bytes: usize, keep_from: u64) {
        while self.bytes > limit_bytes && self.first_index < keep_from {
            let Some(entry) = self.entries.pop_front() else { return };
            self.bytes -= size(&entry);
            self.first_index += 1;
        }
    }

    /// Drops every entry from `index` on.
    pub(in crate::storage) fn truncate_from(&mut self, index: u64) {
        #[cfg(feature = "planted")]
        if crate::planted::is(crate::planted::Bug::TruncationForgotten) {
            return;
        }
        self.truncations += 1;
        while self.next_index() > index {
            let Some(entry) = self.entries.pop_back() else { return };
            self.bytes -= size(&entry);
        }
    }

    /// Drops every entry below `index`.
    pub(in crate::storage) fn purge_below(&mut self, index: u64) {
        while self.first_index < index {
            let Some(entry) = self.entries.pop_front() else { return };
            self.bytes -= size(&entry);
            self.first_index += 1;
        }
    }

    fn clear(&mut self) {
        self.entries.clear();
        self.bytes = 0;
    }

    /// Returns a counter that increases with every truncation.
    pub(in crate::storage) fn truncations(&self) -> u64 {
        self.truncations
    }

    /// Returns the first cached index, or `None` if the cache is empty.
    pub(in crate::storage) fn first_index(&self) -> Option<u64> {
        (!self.entries.is_empty()).then_some(self.first_index)
    }

    /// Clones the cached entries in `range`, up to a total of `limit_bytes`. The first entry is
    /// returned regardless of its size.
    pub(in crate::storage) fn read(&self, range: Range<u64>, limit_bytes: usize) -> Vec<Entry> {
        let start = range.start.max(self.first_index);
        let mut bytes = 0;
        let mut out = Vec::new();
        for index in start..range.end.min(self.next_index()) {
            let Some(entry) = self.entries.get((index - self.first_index) as usize) else { break };
            bytes += size(entry);
            if !out.is_empty() && bytes > limit_bytes {
                break;
            }
            out.push(entry.clone());
        }
        out
    }
}
