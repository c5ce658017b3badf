//! Signs the requests that commit the caller, such as approvals and trade submissions, if the
//! caller's identity has a signing key.

use std::time::Duration;

use registry_keys::{ModuleSigner, SigningKey};
use registry_proof::request::{HEADER, Operation, RequestSignature, message};
use registry_proto::registry::{
    Consistency, ListPoliciesRequest, SignedTrades, SubmitTradesRequest,
};
use tonic::metadata::BinaryMetadataValue;

use crate::error::ClientError;
use crate::proof::ProofClient;
use crate::transport::connect::Connector;

/// The beginning of the `Setup` error for a request that a hardware module did not sign.
pub const SIGNING_FAILED: &str = "the request was not sent, because it could not be signed";

/// How long a hardware module may take for one signature, including the login.
const MODULE_TIMEOUT: Duration = Duration::from_secs(20);

/// A signing key, and the cluster for which it signs.
pub(crate) struct Signer {
    key: SigningKey,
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

    async fn sign(&self, operation: Operation, request: &[u8]) -> Result<Vec<u8>, ClientError> {
        let message = message(&self.cluster_id, &operation.digest(request));
        let signature = match &self.key {
            SigningKey::File(secret) => secret.sign(&message),
            SigningKey::Module(key) => {
                let signed =
                    async { ModuleSigner::shared(key)?.sign(&message, MODULE_TIMEOUT).await };
                signed
                    .await
                    .map_err(|why| ClientError::Setup(format!("{SIGNING_FAILED}: {why}")))?
            }
        };
        Ok(RequestSignature { key: self.key.public(), signature }.to_bytes())
    }

    /// Returns the signature header for a request, or `None` if the connector has no signing key.
    pub(crate) async fn header(
        connector: &Connector,
        operation: Operation,
        request: &[u8],
    ) -> Result<Option<BinaryMetadataValue>, ClientError> {
        let Some(signer) = Self::of(connector).await? else { return Ok(None) };
        let signature = signer.sign(operation, request).await?;
        Ok(Some(BinaryMetadataValue::from_bytes(&signature)))
    }

    /// Adds the signature to a chunk. Without a signer, the signature is empty.
    pub(crate) async fn chunk(
        signer: Option<&Self>,
        request: SubmitTradesRequest,
    ) -> Result<SignedTrades, ClientError> {
        let signature = match signer {
            Some(signer) => signer.sign(Operation::SubmitTrades, &request.chunk).await?,
            None => Vec::new(),
        };
        Ok(SignedTrades { request: Some(request), signature: signature.into() })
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
