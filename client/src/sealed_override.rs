//! Fetches and verifies a sealed override, which authorizes the standby city to fail over. Nodes of
//! both cities each sign a statement of the override, and those statements must agree.

pub use registry_core::sealed_override::*;

use registry_proto::registry::{InspectRequest, SignedDocument};

use crate::error::ClientError;
use crate::roles::operator::OperatorClient;

impl OperatorClient {
    /// Fetches one node's signed statement of an override. Returns `None` if the node's ledger does
    /// not contain the override yet.
    ///
    /// # Errors
    /// Any [`ClientError`].
    pub async fn override_statement(
        &self,
        endpoint: &str,
        secret_sha256: [u8; 32],
    ) -> Result<Option<SignedDocument>, ClientError> {
        let override_secret_sha256 = secret_sha256.to_vec().into();
        let request = InspectRequest { override_secret_sha256, ..InspectRequest::default() };
        Ok(self.inspect_with(endpoint, request).await?.override_statement)
    }
}
