//! Log checkpoints: the signed size and root of a Merkle tree (c2sp.org/tlog-checkpoint).

use std::fmt;
use std::str::FromStr;

use crate::merkle::Hash;
use crate::note::NoteSignature;
use crate::{Malformed, base64, hash_from_base64, number};

/// Maximum number of signature lines in a log checkpoint.
const SIGNATURES_LIMIT: usize = 100;

/// The signed part of a log checkpoint. Its text form has three lines: origin, size and root.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Checkpoint {
    /// The log's name.
    pub origin: String,
    /// Number of events in the tree.
    pub size: u64,
    /// Merkle root of those events.
    pub root: Hash,
}

/// A log checkpoint with unverified signatures. Verify them with [`crate::Policy::check`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SignedCheckpoint {
    /// The checkpoint that is signed.
    pub checkpoint: Checkpoint,
    /// The signatures, in any order.
    pub signatures: Vec<NoteSignature>,
}

impl fmt::Display for Checkpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}\n{}\n{}", self.origin, self.size, base64(&self.root))
    }
}

impl FromStr for Checkpoint {
    type Err = Malformed;

    fn from_str(text: &str) -> Result<Self, Malformed> {
        let read = || {
            let lines: Vec<&str> = text.splitn(5, '\n').collect();
            let [origin, size, root, ""] = lines[..] else { return None };
            let is_origin = !origin.is_empty() && !origin.contains(char::is_control);
            let (size, root) = (number(size)?, hash_from_base64(root)?);
            is_origin.then(|| Self { origin: origin.to_owned(), size, root })
        };
        read().ok_or(Malformed(
            "the log checkpoint must consist of three lines: origin, size and root",
        ))
    }
}

impl fmt::Display for SignedCheckpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}", self.checkpoint)?;
        self.signatures.iter().try_for_each(|signature| writeln!(f, "{signature}"))
    }
}

impl FromStr for SignedCheckpoint {
    type Err = Malformed;

    fn from_str(note: &str) -> Result<Self, Malformed> {
        let parts = note.strip_suffix('\n').and_then(|note| note.split_once("\n\n"));
        let (text, lines) = parts.ok_or(Malformed("the log checkpoint has no signatures"))?;
        if lines.split('\n').nth(SIGNATURES_LIMIT).is_some() {
            return Err(Malformed("the log checkpoint has more than 100 signatures"));
        }
        Ok(Self {
            checkpoint: format!("{text}\n").parse()?,
            signatures: lines.split('\n').map(str::parse).collect::<Result<_, _>>()?,
        })
    }
}
