//! Proof certificates: an event with its inclusion proof and a signed log checkpoint
//! (c2sp.org/tlog-proof).

use std::fmt;
use std::str::FromStr;

use crate::checkpoint::SignedCheckpoint;
use crate::merkle::{Hash, leaf_hash, root_above};
use crate::policy::{Cosigned, Policy, Unmet};
use crate::{Malformed, base64, from_base64, hash_from_base64, number};

const FIRST_LINE: &str = "c2sp.org/tlog-proof@v1";

/// A proof certificate, which proves that an event is in a log. This crate does not interpret the
/// event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Certificate {
    /// The event's canonical encoding.
    pub event: Vec<u8>,
    /// The event's leaf index, which is its event number minus 1.
    pub index: u64,
    /// The inclusion proof: the sibling hashes from the leaf up to the root.
    pub path: Vec<Hash>,
    /// The signed log checkpoint whose root the inclusion proof leads to.
    pub signed: SignedCheckpoint,
}

/// Why a proof certificate is invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// The log checkpoint does not satisfy the policy.
    #[error(transparent)]
    Unmet(#[from] Unmet),
    /// The event, index and inclusion proof do not lead to the signed root.
    #[error("the certificate's event is not in the tree that was signed: the text was changed")]
    NotInTree,
}

impl Certificate {
    /// Verifies the inclusion proof and checks the signatures against `policy`. Returns the
    /// witnesses that cosigned.
    ///
    /// # Errors
    /// Fails if the inclusion proof is wrong or the signatures do not satisfy the policy.
    pub fn verify(&self, policy: &Policy) -> Result<Vec<Cosigned>, Refusal> {
        let checkpoint = &self.signed.checkpoint;
        let root = root_above(leaf_hash(&self.event), self.index, checkpoint.size, &self.path);
        if root != Some(checkpoint.root) {
            return Err(Refusal::NotInTree);
        }
        Ok(policy.check(&self.signed)?)
    }
}

impl fmt::Display for Certificate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(
            f,
            concat!("{}\n", "extra {}\n", "index {}"),
            FIRST_LINE,
            base64(&self.event),
            self.index
        )?;
        self.path.iter().try_for_each(|hash| writeln!(f, "{}", base64(hash)))?;
        write!(f, "\n{}", self.signed)
    }
}

impl FromStr for Certificate {
    type Err = Malformed;

    fn from_str(text: &str) -> Result<Self, Malformed> {
        let (head, note) = text.split_once("\n\n").unwrap_or((text, ""));
        let mut lines = head.split('\n');
        if lines.next() != Some(FIRST_LINE) {
            return Err(Malformed(
                "the text is not a proof certificate, which must begin with \
                 c2sp.org/tlog-proof@v1",
            ));
        }
        let mut named = |name| lines.next()?.strip_prefix(name);
        let event = named("extra ").and_then(from_base64);
        let event = event
            .ok_or(Malformed("the second line of the proof certificate, the event, is damaged"))?;
        let index = named("index ").and_then(number);
        let index = index
            .ok_or(Malformed("the third line of the proof certificate, the index, is damaged"))?;
        let path = lines.map(hash_from_base64).collect::<Option<_>>();
        let path = path.ok_or(Malformed("a hash line of the proof certificate is damaged"))?;
        Ok(Self { event, index, path, signed: note.parse()? })
    }
}
