//! A firm's notice and certificate of a year, as a node signs them. Anybody checks one without a
//! node, with the peer authority's certificate.

use registry_proto::registry::{ComplianceStatement, SignedDocument};

use crate::signed::{self, PeerAuthority, Statement, StatementError};

/// What both are signed as; the statement says which it is.
pub const COMPLIANCE_PURPOSE: &str = "compliance";
/// Of the statements that nodes of this version sign.
pub const COMPLIANCE_FORMAT: u32 = 1;

/// What a node of this authority said of a firm's year.
///
/// # Errors
/// When it is not what a node signed in its own name.
pub fn verify_compliance(
    document: &SignedDocument,
    authority: &PeerAuthority,
) -> Result<ComplianceStatement, StatementError> {
    signed::verify_statement(document, COMPLIANCE_PURPOSE, authority)
}

impl Statement for ComplianceStatement {
    fn format(&self) -> u32 {
        self.format
    }

    fn node_id(&self) -> u64 {
        self.node_id
    }
}
