//! A firm's yearly compliance notice and compliance certificate, signed by a node. Both can be
//! verified offline with the peer CA's certificate.

use registry_proto::registry::{ComplianceStatement, SignedDocument};

use crate::signed::{self, PeerAuthority, Statement, StatementError};

/// The purpose label in the signature of a compliance notice or a compliance certificate. The
/// signed content says which of the two it is.
pub const COMPLIANCE_PURPOSE: &str = "compliance";
/// Format version of the compliance statements that this release signs.
pub const COMPLIANCE_FORMAT: u32 = 1;

/// Verifies a firm's compliance statement against the peer CA and returns its content.
///
/// # Errors
/// Fails if the statement is malformed or was not signed by the node that it names.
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
