//! What proves an event to somebody who trusts neither city: the files of
//! [C2SP](https://c2sp.org) as of its commit 5ba5ee8, and participants' signatures.
//!
//! Nothing here reads a file, a clock or the network. Nodes sign with it, and `registryctl`
//! verifies with it; `docs/market/proofs.md` says what is proven.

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

/// A text is not in its format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct Malformed(&'static str);

/// A number as these formats write it: digits alone, without a zero in front.
fn number(text: &str) -> Option<u64> {
    text.parse().ok().filter(|number: &u64| number.to_string() == text)
}

fn base64(bytes: &[u8]) -> String {
    data_encoding::BASE64.encode(bytes)
}

/// Only of the one text that these bytes have; other tools refuse padding in the middle.
fn from_base64(text: &str) -> Option<Vec<u8>> {
    from_joined_base64(text).filter(|bytes| base64(bytes) == text)
}

/// Also of several padded texts in a row: a key of a policy that is in a log may be written so.
fn from_joined_base64(text: &str) -> Option<Vec<u8>> {
    data_encoding::BASE64.decode(text.as_bytes()).ok()
}

fn hash_from_base64(text: &str) -> Option<merkle::Hash> {
    from_base64(text)?.try_into().ok()
}
