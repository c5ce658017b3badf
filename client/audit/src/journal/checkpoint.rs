//! Audit checkpoints: a journal root recorded earlier, with which the journal must still be
//! consistent.

use std::fmt;
use std::str::FromStr;

use crate::auditor::Auditor;
use crate::finding::AuditError;
use registry_core::ids::{hex, unhex};
use registry_wording::text;

/// The Merkle root of a prefix of the journal. Its text form is the event count, a colon and the
/// root, as in `45:95f5...`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Checkpoint {
    /// Number of events in the prefix, at least one.
    pub event_count: u64,
    /// Root of the Merkle tree over those events.
    pub root_sha256: [u8; 32],
}

impl fmt::Display for Checkpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.event_count, hex(&self.root_sha256))
    }
}

impl FromStr for Checkpoint {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let parts = text.split_once(':').and_then(|(events, root)| {
            let event_count = events.parse().ok().filter(|events| *events > 0)?;
            let root_sha256 = unhex(root)?.try_into().ok()?;
            Some(Self { event_count, root_sha256 })
        });
        parts.ok_or_else(|| {
            "must be a number of events, a colon and 64 hexadecimal digits".to_owned()
        })
    }
}

impl Auditor {
    /// Checks, after all events have been processed, that the journal begins with the events of the
    /// checkpoint.
    pub(crate) fn check_checkpoint(&self) -> Result<(), AuditError> {
        let Some(given) = self.checkpoint else { return Ok(()) };
        let found = match self.root_then {
            Some(root) if root == given.root_sha256 => return Ok(()),
            Some(root) => {
                text!(
                    "the journal's first {} events have the root {}",
                    given.event_count,
                    hex(&root)
                )
            }
            None => text!("the journal has only {} events", self.event_count()),
        };
        Err(AuditError::OtherRoot { given, found })
    }
}
