//! A participant's signature of a request: `docs/formats.md` has the bytes.

use sha2::{Digest as _, Sha256};

use crate::key::{PublicKey, SecretKey};
use crate::merkle::Hash;

/// The header of a call that carries one.
pub const HEADER: &str = "signature-bin";

/// What can be signed, by its number in `storage.v1.LogCommand`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Operation {
    /// A chunk of the day's trades: its bytes alone are the request.
    SubmitTrades = 19,
    /// The day's manifest.
    SubmitManifest = 20,
    /// A checker's yes.
    Approve = 41,
    /// A bank takes a pledge.
    AcceptPledge = 51,
    /// A bank gives pledged tonnes back.
    ReleasePledge = 54,
    /// A bank takes other tonnes instead.
    AcceptSubstitution = 56,
    /// A bank declares a default.
    DeclareDefault = 58,
}

impl Operation {
    /// The one with this number.
    #[must_use]
    pub fn of_number(number: u32) -> Option<Self> {
        let all = [
            Self::SubmitTrades,
            Self::SubmitManifest,
            Self::Approve,
            Self::AcceptPledge,
            Self::ReleasePledge,
            Self::AcceptSubstitution,
            Self::DeclareDefault,
        ];
        all.into_iter().find(|operation| *operation as u32 == number)
    }

    /// Of a request of this kind, as Protocol Buffers encode it.
    #[must_use]
    pub fn digest(self, request: &[u8]) -> Hash {
        let number = (self as u32).to_be_bytes();
        Sha256::new().chain_update(number).chain_update(request).finalize().into()
    }
}

/// Who signed, and what they made of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RequestSignature {
    /// The ledger says whose it is.
    pub key: PublicKey,
    /// Ed25519.
    pub signature: [u8; 64],
}

/// The cluster is named, so that what was signed for a rehearsal is worth nothing elsewhere.
fn message(cluster_id: &str, digest: &Hash) -> Vec<u8> {
    [format!("twin-city-registry/request/v1\n{cluster_id}\n").as_bytes(), digest].concat()
}

impl RequestSignature {
    /// Signs a request by its [`Operation::digest`].
    #[must_use]
    pub fn new(secret: &SecretKey, cluster_id: &str, digest: &Hash) -> Self {
        Self { key: secret.public(), signature: secret.sign(&message(cluster_id, digest)) }
    }

    /// Whether it is of this request to this cluster.
    #[must_use]
    pub fn fits(&self, cluster_id: &str, digest: &Hash) -> bool {
        self.key.verifies(&message(cluster_id, digest), &self.signature)
    }

    /// The key, then the signature: 96 bytes.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        [&self.key.0[..], &self.signature].concat()
    }

    /// None for bytes of another length.
    #[must_use]
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (key, signature) = bytes.split_first_chunk()?;
        Some(Self { key: PublicKey(*key), signature: signature.try_into().ok()? })
    }
}
