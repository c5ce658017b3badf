//! Verifies a sealed override, which authorizes the standby city to fail over. Nodes of both cities
//! each sign a statement of the override, and those statements must agree.

use std::collections::BTreeSet;

use registry_proto::registry::{OverrideStatement, SignedDocument};
use registry_wording::{error_texts, text};

use crate::signed::{self, PeerAuthority, SignedError, Statement, StatementError};

/// The purpose label in an override statement's signature. It prevents the signature from being
/// reused for another kind of document.
pub const OVERRIDE_PURPOSE: &str = "sealed-override";
/// The override statement format that this release reads.
pub const OVERRIDE_FORMAT: u32 = 1;

/// Why a set of statements is not a valid sealed override.
#[error_texts]
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum OverrideError {
    /// No node has signed the override.
    #[error(
        "no node has signed the override: after the second approval, run `registryctl failover \
         seal FILE`"
    )]
    NotSealed,
    /// A statement does not have a valid node signature.
    #[error("signature {place}: {cause}")]
    Signed {
        /// Position of the statement in the input, starting at 1.
        place: usize,
        /// Why the signature was refused.
        cause: SignedError,
    },
    /// A statement cannot be decoded, has a newer format, or differs from the first statement.
    #[error("signature {place}: {why}")]
    Contradiction {
        /// Position of the statement in the input, starting at 1.
        place: usize,
        /// Description of the defect.
        why: String,
    },
}

/// An override whose node signatures have been verified.
#[derive(Clone, Debug, PartialEq)]
pub struct VerifiedOverride {
    /// The statement on which all signers agree. Its node id and city are those of the first
    /// signer.
    pub statement: OverrideStatement,
    /// Node ids of the signers.
    pub signed_by: BTreeSet<u64>,
    /// Cities of the signers, according to their own statements.
    pub cities: BTreeSet<String>,
}

/// Checks that nodes of this CA signed the statements, and that the statements agree.
///
/// # Errors
/// Returns the error of the first check that fails.
pub fn verify_override(
    documents: &[SignedDocument],
    authority: &PeerAuthority,
) -> Result<VerifiedOverride, OverrideError> {
    let mut statements = Vec::new();
    for (place, document) in (1..).zip(documents) {
        statements.push(verified(place, document, authority)?);
    }
    let first = statements.first().ok_or(OverrideError::NotSealed)?.clone();
    for (place, statement) in (1..).zip(&statements) {
        let OverrideStatement { node_id, node_city, .. } = statement.clone();
        if *statement != (OverrideStatement { node_id, node_city, ..first.clone() }) {
            let why = text!(
                "the statement of node {node_id} differs from that of node {}",
                first.node_id
            );
            return Err(OverrideError::Contradiction { place, why });
        }
    }
    Ok(VerifiedOverride {
        signed_by: statements.iter().map(|of| of.node_id).collect(),
        cities: statements.into_iter().map(|of| of.node_city).collect(),
        statement: first,
    })
}

fn verified(
    place: usize,
    document: &SignedDocument,
    authority: &PeerAuthority,
) -> Result<OverrideStatement, OverrideError> {
    let said = signed::verify_statement(document, OVERRIDE_PURPOSE, authority);
    said.map_err(|error| match error {
        StatementError::Signed(cause) => OverrideError::Signed { place, cause },
        StatementError::Malformed(why) => OverrideError::Contradiction { place, why },
    })
}

impl Statement for OverrideStatement {
    fn format(&self) -> u32 {
        self.format
    }

    fn node_id(&self) -> u64 {
        self.node_id
    }
}
