//! Builds an archive's segments in memory, for archives that are not stored in a folder.

use std::path::Path;

use registry_wording::text;

use super::segment::{self, Head};
use crate::backup::{BackupError, broken};

/// One segment of an archive, in the format of a segment file.
#[derive(Clone, Debug)]
pub struct SegmentBuffer {
    head: Head,
    bytes: Vec<u8>,
    next_index: u64,
    chain: [u8; 32],
}

impl SegmentBuffer {
    /// Starts an empty segment. `chain` is the chained hash of all earlier entries, or `None` for
    /// the first segment of an archive.
    #[must_use]
    pub fn new(
        cluster_id: &str,
        recovery_epoch: u64,
        first_index: u64,
        chain: Option<[u8; 32]>,
    ) -> Self {
        let mut head = Head::first(cluster_id, recovery_epoch, 0, first_index);
        head.chain = chain.unwrap_or(head.chain);
        Self { bytes: head.to_bytes(), next_index: first_index, chain: head.chain, head }
    }

    /// Appends the next log entry.
    ///
    /// # Errors
    /// `Broken` if the entry is malformed or does not have the next log index.
    pub fn append(&mut self, entry: &[u8]) -> Result<(), BackupError> {
        let name = Self::file_name(self.head.first_index);
        let id = segment::entry_id(entry, Path::new(&name))?;
        if id.index != self.next_index {
            let why = text!(
                "received entry {} of term {} where entry {} was expected",
                id.index,
                id.term,
                self.next_index
            );
            return Err(broken(Path::new(&name), why));
        }
        self.chain = segment::chained(&self.chain, entry);
        self.bytes.extend(segment::record(&self.chain, entry));
        self.next_index += 1;
        Ok(())
    }

    /// Returns the empty segment that follows this segment.
    #[must_use]
    pub fn successor(&self) -> Self {
        let Head { cluster_id, recovery_epoch, .. } = &self.head;
        Self::new(cluster_id, *recovery_epoch, self.next_index, Some(self.chain))
    }

    /// Returns the name that a segment with this first log index has in an archive's folder.
    #[must_use]
    pub fn file_name(first_index: u64) -> String {
        segment::path_of(Path::new(""), first_index, segment::SUFFIX).display().to_string()
    }

    /// Returns the log indexes of the segment's entries.
    #[must_use]
    pub fn indexes(&self) -> std::ops::Range<u64> {
        self.head.first_index..self.next_index
    }

    /// Returns the chained hash before the segment's first entry.
    #[must_use]
    pub fn previous_chain_sha256(&self) -> [u8; 32] {
        self.head.chain
    }

    /// Returns the chained hash after the segment's last entry.
    #[must_use]
    pub fn chain_sha256(&self) -> [u8; 32] {
        self.chain
    }

    /// Returns the content of the segment's file.
    #[must_use]
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }
}
