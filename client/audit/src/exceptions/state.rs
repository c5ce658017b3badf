//! The saved state that lets a report skip the events of earlier days.

use std::io;

use sha2::{Digest as _, Sha256};

use super::history::History;
use crate::journal::bytes::{Reader, Wire as _};
use crate::journal::checkpoint::Checkpoint;
use crate::journal::code::Date;
use crate::journal::tree::Tree;
use crate::state::stored_books::kept;

/// The first bytes of a state file. The last byte is the format version, which must be raised when
/// the meaning of existing fields changes.
const MAGIC: &[u8] = b"registry.v1.exceptions\0\x02";
const HASH_BYTES: usize = 32;

/// Everything that a report needs to know about the events before its day. The default is the
/// state before the first event.
#[derive(Clone, Debug, Default)]
pub struct ReportState {
    pub(super) history: History,
    /// The Merkle tree of the events, which ties the state to one journal.
    pub(super) tree: Tree,
    /// The day of the last event, in days since 1970-01-01.
    pub(super) last_day: Option<i64>,
}

kept!(ReportState: history, tree, last_day);

/// The reason why a saved state cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum ReportStateError {
    /// The file cannot be read.
    #[error(transparent)]
    File(#[from] io::Error),
    /// The file is not a report state.
    #[error("this file is not the state of an exceptions report; choose another file name")]
    OtherFile,
    /// The file is damaged.
    #[error("the saved state is damaged; delete it and run the report again")]
    Unusable,
}

impl ReportState {
    /// Decodes a state written by [`Self::to_bytes`]. The state of another release counts as
    /// empty, so that the report reads all events.
    ///
    /// # Errors
    /// Fails if the file cannot be read, or is not an intact state.
    pub fn read(mut from: impl io::Read) -> Result<Self, ReportStateError> {
        let mut bytes = Vec::new();
        from.read_to_end(&mut bytes)?;
        if !bytes.starts_with(&MAGIC[..MAGIC.len() - 1]) {
            return Err(ReportStateError::OtherFile);
        }
        let intact = bytes.split_last_chunk::<HASH_BYTES>();
        let intact = intact.filter(|(content, hash)| Sha256::digest(content)[..] == hash[..]);
        let (content, _) = intact.ok_or(ReportStateError::Unusable)?;
        let own = content.strip_prefix(MAGIC).map(Reader::new).and_then(|mut reader| {
            reader.read().and_then(|state| reader.finish().map(|()| state)).ok()
        });
        Ok(own.unwrap_or_default())
    }

    /// Returns the content of a state file, which ends with its SHA-256.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = MAGIC.to_vec();
        self.put(&mut bytes);
        let hash = Sha256::digest(&bytes);
        bytes.extend(hash);
        bytes
    }

    /// Returns the number of events that the state includes.
    #[must_use]
    pub fn event_count(&self) -> u64 {
        self.tree.leaves()
    }

    /// Returns whether the report for `date` can resume from this state.
    #[must_use]
    pub fn precedes(&self, date: Date) -> bool {
        self.last_day.is_none_or(|last| last < date.days())
    }

    pub(super) fn checkpoint(&self) -> Checkpoint {
        Checkpoint { event_count: self.event_count(), root_sha256: self.tree.root() }
    }
}
