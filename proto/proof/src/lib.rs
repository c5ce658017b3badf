//! Proofs of events for a party that trusts neither city: the [C2SP](https://c2sp.org) formats as
//! of commit 5ba5ee8, and participants' request signatures.
//!
//! This crate uses no files, clock or network. Nodes sign with it, and `registryctl` verifies with
//! it. `docs/market/proofs.md` describes the guarantees.

#![warn(missing_docs)]

mod certificate;
mod checkpoint;
mod key;
pub mod merkle;
mod note;
mod policy;
pub mod request;
mod tiles;

pub use certificate::{Certificate, Refusal};
pub use checkpoint::{Checkpoint, SignedCheckpoint};
pub use key::{KeyError, PublicKey, SecretKey};
pub use note::{KeyKind, NamedKey, NoteSignature};
pub use policy::{Cosigned, POLICY_BYTES_LIMIT, Policy, PolicyError, Unmet, Witness};
pub use tiles::{TILE_WIDTH, Tile, TiledTree, Tiles};

/// A text does not have the expected format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct Malformed(&'static str);

/// Parses a canonical decimal number: digits only, with no leading zero.
fn number(text: &str) -> Option<u64> {
    text.parse().ok().filter(|number: &u64| number.to_string() == text)
}

fn base64(bytes: &[u8]) -> String {
    data_encoding::BASE64.encode(bytes)
}

/// Decodes canonical base64 only, because other tools refuse padding in the middle.
fn from_base64(text: &str) -> Option<Vec<u8>> {
    from_joined_base64(text).filter(|bytes| base64(bytes) == text)
}

/// Decodes base64, and also accepts several padded base64 texts joined together. A policy that is
/// already in a Raft log may contain a key in that form.
fn from_joined_base64(text: &str) -> Option<Vec<u8>> {
    data_encoding::BASE64.decode(text.as_bytes()).ok()
}

fn hash_from_base64(text: &str) -> Option<merkle::Hash> {
    from_base64(text)?.try_into().ok()
}
