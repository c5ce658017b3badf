//! The state that an audit saves, so that the next audit reads only newer events.

pub(crate) mod daily_sums;
pub(crate) mod stored_books;

use std::io::{self, Read, Write};

use registry_wording::{error_texts, text};
use sha2::{Digest as _, Sha256};

use self::stored_books::Mark;
use super::auditor::Auditor;
use super::journal::bytes::{DecodeError, Reader, Wire};
use super::journal::checkpoint::Checkpoint;
use crate::journal::tree::Tree;
use registry_core::ids::hex;

/// The first bytes of a state file.
const MAGIC: &[u8] = b"registry.v1.audit\0";
/// The format version, which must be raised when the meaning of existing fields changes.
const FORMAT: u8 = 2;
const HASH_BYTES: usize = 32;

/// The books and all other state derived from a prefix of the journal. The default is the state
/// before the first event.
#[derive(Clone, Debug, Default)]
pub struct AuditState {
    pub(super) auditor: Auditor,
    /// The checkpoints with which the journal was found consistent, earliest first.
    passed: Vec<Checkpoint>,
}

/// The reason why an audit cannot resume from a saved state.
#[error_texts]
#[derive(Debug, thiserror::Error)]
pub enum StateError {
    /// The file cannot be read.
    #[error("audit state: {0}")]
    File(#[from] io::Error),
    /// The file is not an audit state, or is damaged.
    #[error(
        "audit state: {0}; move the file away and audit again, which reads all events and \
         writes a new state file"
    )]
    Unfit(String),
    /// The journal that was audited is not consistent with the checkpoint.
    #[error(
        "audit state: the file belongs to a journal whose first {} events have the root {}, \
         which does not match checkpoint {given}; compare the checkpoint with its source digit \
         by digit",
        found.event_count,
        hex(&found.root_sha256)
    )]
    OtherRoot {
        /// The checkpoint that the caller gave.
        given: Checkpoint,
        /// The checkpoint of the audited journal at the same event count.
        found: Checkpoint,
    },
    /// The saved state covers more events than the checkpoint, and did not record the root at the
    /// checkpoint's event count.
    #[error(
        "audit state: the file already covers {events} events and was never compared with \
         checkpoint {given}; give a later checkpoint or a checkpoint that an earlier audit \
         checked, or audit all events without the state file"
    )]
    Behind {
        /// The checkpoint that the caller gave.
        given: Checkpoint,
        /// Number of events that the state includes.
        events: u64,
    },
}

impl Wire for Checkpoint {
    fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        Ok(Self { event_count: from.read()?, root_sha256: from.read()? })
    }
    fn put(&self, to: &mut Vec<u8>) {
        self.event_count.put(to);
        self.root_sha256.put(to);
    }
}

impl AuditState {
    /// Creates an empty state for a journal that must be consistent with `checkpoint`.
    pub(crate) fn expecting_all(checkpoint: Option<Checkpoint>) -> Self {
        Self { auditor: Auditor::expecting(checkpoint), passed: Vec::new() }
    }

    /// Reads a state written by [`Self::write`].
    ///
    /// If another release wrote the state, only its number of events and its root are kept. The
    /// next audit then reads all events, and compares the journal with that checkpoint.
    ///
    /// # Errors
    /// [`StateError::File`] if reading fails. [`StateError::Unfit`] if the file is truncated,
    /// modified, or not an audit state.
    pub fn read(mut from: impl Read) -> Result<Self, StateError> {
        let mut bytes = Vec::new();
        from.read_to_end(&mut bytes)?;
        let unfit = |why: &str| StateError::Unfit(why.to_owned());
        let content =
            bytes.strip_prefix(MAGIC).ok_or_else(|| unfit("the file is not an audit state"))?;
        let Some((content, sha256)) = content.split_last_chunk::<HASH_BYTES>() else {
            return Err(unfit("the file was cut off"));
        };
        let hashed = &bytes[..bytes.len() - HASH_BYTES];
        if Sha256::digest(hashed)[..] != sha256[..] {
            return Err(unfit("the file was cut off or changed"));
        }
        Self::read_content(content).or_else(|_other_release| {
            let checkpoint =
                checkpoint_in(content).ok_or_else(|| unfit("the file is not an audit state"))?;
            Ok(Self { passed: vec![checkpoint], ..Self::default() })
        })
    }

    fn read_content(content: &[u8]) -> Result<Self, DecodeError> {
        let mut from = Reader::new(content);
        let format: u8 = from.read()?;
        if format != FORMAT {
            return from.bad(text!("state format {format} is not supported, only {FORMAT} is"));
        }
        let state = Self { auditor: from.read()?, passed: from.read()? };
        from.finish()?;
        Ok(state)
    }

    /// Writes the state followed by its hash, and returns the number of bytes written.
    ///
    /// # Errors
    /// Fails if the state cannot be written.
    pub fn write(&self, mut to: impl Write) -> io::Result<u64> {
        let mut bytes = MAGIC.to_vec();
        bytes.push(FORMAT);
        self.auditor.put(&mut bytes);
        self.passed.put(&mut bytes);
        let sha256 = Sha256::digest(&bytes);
        bytes.extend(sha256);
        to.write_all(&bytes)?;
        to.flush()?;
        Ok(bytes.len() as u64)
    }

    /// Returns the number of events that the state includes, which need not be read again.
    #[must_use]
    pub fn event_count(&self) -> u64 {
        self.auditor.event_count()
    }

    /// Returns the number and the Merkle root of the events audited so far, or `None` if there are
    /// no events.
    #[must_use]
    pub fn checkpoint(&self) -> Option<Checkpoint> {
        let (event_count, root_sha256) = (self.auditor.event_count(), self.auditor.root());
        (event_count > 0).then_some(Checkpoint { event_count, root_sha256 })
    }

    /// Returns the firms that were given more than is due. See [`Auditor::over_allocations`].
    #[must_use]
    pub fn over_allocations(&self) -> Vec<crate::OverAllocation> {
        self.auditor.over_allocations()
    }

    /// Additionally requires the journal to be consistent with the checkpoint `given`.
    ///
    /// # Errors
    /// These errors occur only if the state already covers the checkpoint's events:
    ///
    /// - [`StateError::OtherRoot`] if the state recorded a different root at that event count.
    /// - [`StateError::Behind`] if the state recorded no root at that event count.
    pub fn expecting(mut self, given: Checkpoint) -> Result<Self, StateError> {
        let known = self.passed.iter().find(|known| known.event_count == given.event_count);
        match known {
            _ if given.event_count > self.event_count() => {}
            Some(known) if *known == given => self.auditor.root_then = Some(given.root_sha256),
            Some(found) => return Err(StateError::OtherRoot { given, found: *found }),
            None => return Err(StateError::Behind { given, events: self.event_count() }),
        }
        self.auditor.checkpoint = Some(given);
        Ok(self)
    }

    /// Creates the state after a successful audit, and records the checkpoints that it verified for
    /// the next audit.
    pub(crate) fn after(passed: Vec<Checkpoint>, auditor: Auditor) -> Self {
        let mut state = Self { passed, auditor };
        let compared = state.auditor.checkpoint.take();
        state.auditor.root_then = None;
        for one in compared.into_iter().chain(state.checkpoint()) {
            if !state.passed.contains(&one) {
                state.passed.push(one);
            }
        }
        state
    }

    /// Returns the latest checkpoint of an earlier audit, if the books do not include its events.
    pub(crate) fn checkpoint_ahead(&self) -> Option<Checkpoint> {
        let latest = self.passed.iter().max_by_key(|it| it.event_count);
        latest.filter(|it| it.event_count > self.event_count()).copied()
    }

    pub(crate) fn into_parts(self) -> (Vec<Checkpoint>, Auditor) {
        (self.passed, self.auditor)
    }
}

/// Finds the Merkle tree in the books of any release, without reading those books.
///
/// The tree begins with its format tag. A state ends with its checkpoints, so the right tree is the
/// one whose root follows it.
fn checkpoint_in(content: &[u8]) -> Option<Checkpoint> {
    let mut empty = Vec::new();
    Tree::default().put(&mut empty);
    let tag = &empty[..size_of::<Mark>()];
    (0..content.len()).map(|start| &content[start..]).filter(|rest| rest.starts_with(tag)).find_map(
        |rest| {
            let tree: Tree = Reader::new(rest).read().ok()?;
            let (event_count, root_sha256) = (tree.leaves(), tree.root());
            let is_confirmed = rest.windows(HASH_BYTES).any(|bytes| bytes == root_sha256);
            is_confirmed.then_some(Checkpoint { event_count, root_sha256 })
        },
    )
}
