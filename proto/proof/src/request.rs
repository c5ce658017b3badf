//! Participants' signatures of requests. `docs/formats.md` specifies the signed bytes.

use sha2::{Digest as _, Sha256};

use crate::key::{PublicKey, SecretKey};
use crate::merkle::Hash;

/// The gRPC metadata key that carries a request's signature.
pub const HEADER: &str = "signature-bin";

/// An operation that can be signed. The value is its field number in `storage.v1.LogCommand`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Operation {
    /// The exchange submits a chunk of the day's trades. The signature covers only the chunk's
    /// bytes.
    SubmitTrades = 19,
    /// The exchange submits the day's manifest: the totals and the hash of its trades.
    SubmitManifest = 20,
    /// A checker approves a proposal.
    Approve = 41,
    /// A bank accepts a pledge.
    AcceptPledge = 51,
    /// A bank releases pledged allowances.
    ReleasePledge = 54,
    /// A bank accepts substitute collateral.
    AcceptSubstitution = 56,
    /// A bank declares a default.
    DeclareDefault = 58,
    /// A bank releases all the collateral of a pledge.
    ReleaseWholePledge = 63,
    /// A bank releases a stated, positive quantity of collateral.
    ReleasePartOfPledge = 64,
    /// A bank corrects the claim of a pledge in default.
    CorrectClaim = 65,
    /// A firm or a bank proposes or accepts an amendment of a pledge.
    AmendPledge = 66,
    /// A bank drafts a pledge contract.
    DraftPledge = 68,
    /// A firm declares its monthly emissions. This request must always be signed.
    DeclareEmissions = 160,
}

impl Operation {
    /// Returns the operation with this number, if there is one.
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
            Self::ReleaseWholePledge,
            Self::ReleasePartOfPledge,
            Self::CorrectClaim,
            Self::AmendPledge,
            Self::DraftPledge,
            Self::DeclareEmissions,
        ];
        all.into_iter().find(|operation| *operation as u32 == number)
    }

    /// Returns the digest to sign for a request of this operation. `request` is its Protocol
    /// Buffers encoding.
    #[must_use]
    pub fn digest(self, request: &[u8]) -> Hash {
        let number = (self as u32).to_be_bytes();
        Sha256::new().chain_update(number).chain_update(request).finalize().into()
    }
}

/// A signature of a request, with the signer's public key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RequestSignature {
    /// The signer's public key. The ledger records which participant owns it.
    pub key: PublicKey,
    /// The Ed25519 signature.
    pub signature: [u8; 64],
}

/// Builds the signed message. It includes the cluster id, so that a signature made for a rehearsal
/// cluster is invalid in any other cluster.
#[must_use]
pub fn message(cluster_id: &str, digest: &Hash) -> Vec<u8> {
    [format!("twin-city-registry/request/v1\n{cluster_id}\n").as_bytes(), digest].concat()
}

impl RequestSignature {
    /// Signs a request by its [`Operation::digest`].
    #[must_use]
    pub fn new(secret: &SecretKey, cluster_id: &str, digest: &Hash) -> Self {
        Self { key: secret.public(), signature: secret.sign(&message(cluster_id, digest)) }
    }

    /// Returns whether the signature is valid for this request digest and this cluster.
    #[must_use]
    pub fn fits(&self, cluster_id: &str, digest: &Hash) -> bool {
        self.key.verifies(&message(cluster_id, digest), &self.signature)
    }

    /// Encodes the key followed by the signature, 96 bytes in total.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        [&self.key.0[..], &self.signature].concat()
    }

    /// Decodes a key and a signature. Returns `None` unless there are exactly 96 bytes.
    #[must_use]
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (key, signature) = bytes.split_first_chunk()?;
        Some(Self { key: PublicKey(*key), signature: signature.try_into().ok()? })
    }
}
