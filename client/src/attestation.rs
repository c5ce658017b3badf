//! Attestations: a node's signed statement that a document with a given hash existed, together with
//! the registry's state at that time.
//!
//! An attestation can be verified offline with the peer CA's certificate.

pub use registry_core::attestation::*;

use registry_proto::registry::cluster_service_client::ClusterServiceClient;
use registry_proto::registry::{AttestRequest, SignedDocument};

use crate::error::ClientError;
use crate::roles::operator::OperatorClient;

impl OperatorClient {
    /// Asks one node to sign an attestation. It contains the document's SHA-256 and the node's
    /// state at the log index `at_log_index`.
    ///
    /// Index 0 means the node's last applied entry. Returns `None` if the node does not retain its
    /// state at that index.
    ///
    /// # Errors
    /// Any [`ClientError`].
    pub async fn attest(
        &self,
        endpoint: &str,
        document_sha256: [u8; 32],
        at_log_index: u64,
    ) -> Result<Option<SignedDocument>, ClientError> {
        let document_sha256 = document_sha256.to_vec().into();
        let request = self.connector().named(AttestRequest { document_sha256, at_log_index });
        let mut client = ClusterServiceClient::new(self.connector().channel_to(endpoint)?);
        Ok(self.answer("attest", client.attest(request)).await?.attestation)
    }
}
