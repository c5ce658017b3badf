//! Attestations: a node's signed statement that a document with a given hash existed, together with
//! the registry's state at that time.
//!
//! An attestation can be verified offline with the peer CA's certificate.

use registry_proto::registry::{Attestation, SignedDocument};

use crate::signed::{self, PeerAuthority, Statement, StatementError};

/// The purpose label in an attestation's signature. It prevents the signature from being reused for
/// another kind of document.
pub const ATTESTATION_PURPOSE: &str = "attestation";

/// Verifies an attestation against the peer CA and returns its content.
///
/// # Errors
/// Fails if the attestation is malformed or was not signed by the node that it names.
pub fn verify_attestation(
    document: &SignedDocument,
    authority: &PeerAuthority,
) -> Result<Attestation, StatementError> {
    signed::verify_statement(document, ATTESTATION_PURPOSE, authority)
}

impl Statement for Attestation {
    fn format(&self) -> u32 {
        self.format
    }

    fn node_id(&self) -> u64 {
        self.node_id
    }
}
