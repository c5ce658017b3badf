//! Signs the requests that commit the caller, such as approvals and trade submissions, if the
//! caller's identity has a signing key.

use prost::Message;
use registry_proof::SecretKey;
use registry_proof::request::{HEADER, Operation, RequestSignature};
use registry_proto::registry::{
    Consistency, ListPoliciesRequest, SignedTrades, SubmitTradesRequest,
};
use tonic::metadata::BinaryMetadataValue;

use crate::error::ClientError;
use crate::proof::ProofClient;
use crate::transport::connect::Connector;

/// A signing key, and the cluster for which it signs.
#[derive(Clone)]
pub(crate) struct Signer {
    key: SecretKey,
    cluster_id: String,
}

impl Signer {
    /// Returns the connector's signer, or `None` if it has no signing key. If the cluster id is not
    /// known yet, a query fetches it first.
    pub(crate) async fn of(connector: &Connector) -> Result<Option<Self>, ClientError> {
        let Some(key) = connector.credentials().signing_key.clone() else { return Ok(None) };
        if connector.cluster_id().is_none() {
            let any = ListPoliciesRequest { consistency: Consistency::StaleOk.into() };
            ProofClient::new(connector.clone()).list_policies(any).await?;
        }
        let named = connector.cluster_id().and_then(|id| Some(id.to_str().ok()?.to_owned()));
        let unnamed = || ClientError::Protocol("the response has no cluster id".to_owned());
        Ok(Some(Self { key, cluster_id: named.ok_or_else(unnamed)? }))
    }

    fn sign(&self, operation: Operation, request: &[u8]) -> Vec<u8> {
        RequestSignature::new(&self.key, &self.cluster_id, &operation.digest(request)).to_bytes()
    }

    pub(crate) fn header(
        &self,
        operation: Operation,
        request: &impl Message,
    ) -> BinaryMetadataValue {
        BinaryMetadataValue::from_bytes(&self.sign(operation, &request.encode_to_vec()))
    }

    pub(crate) fn chunk(&self, request: SubmitTradesRequest) -> SignedTrades {
        let signature = self.sign(Operation::SubmitTrades, &request.chunk).into();
        SignedTrades { request: Some(request), signature }
    }
}

pub(crate) fn with_header<M>(
    mut request: tonic::Request<M>,
    signature: Option<&BinaryMetadataValue>,
) -> tonic::Request<M> {
    if let Some(signature) = signature {
        request.metadata_mut().insert_bin(HEADER, signature.clone());
    }
    request
}
