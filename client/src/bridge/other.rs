//! Client for the CCER registry. Each call makes a single attempt and has a deadline.

use std::error::Error as StdError;
use std::net::SocketAddr;
use std::time::Duration;

use registry_proto::ccer::reduction_registry_client::ReductionRegistryClient;
use registry_proto::ccer::{
    AcknowledgeRequest, InstructReply, InstructRequest, ListFrozenReply, ListFrozenRequest,
};
use registry_proto::registry::OffsetInstruction;
use registry_wording::text;
use tonic::transport::{self, Certificate, Channel, ClientTlsConfig, Endpoint};
use tonic::{Code, Response, Status};

use super::line::line;
use crate::error::ClientError;
use crate::identity::Identity;

/// HTTP/2 keepalive interval, which detects a dead connection while a call waits on it. Servers
/// close connections that ping much more often.
const KEEP_ALIVE: Duration = Duration::from_secs(60);

/// Mutual TLS settings for the connection to the CCER registry.
#[derive(Clone, Debug)]
pub struct OtherTls {
    /// The CA of the CCER registry's certificate, and the bridge's own certificate and key for that
    /// registry.
    pub identity: Identity,
    /// DNS name that the CCER registry's certificate must contain.
    pub server_name: String,
}

/// Client for the CCER registry's `ccer.v1.ReductionRegistry` service.
#[derive(Clone, Debug)]
pub struct OtherRegistry {
    client: ReductionRegistryClient<Channel>,
    timeout: Duration,
}

/// A failed call to the CCER registry. Its outcome is unknown: the call may have been executed
/// already, or may be executed later.
#[derive(Debug)]
pub(super) struct CallFailure {
    /// Whether the failure is specific to this item or instruction, so that waiting will not fix
    /// it.
    pub(super) is_refusal: bool,
    pub(super) cause: String,
}

impl OtherRegistry {
    /// Creates a client for `host:port` with a timeout per call. It connects on the first call, so
    /// it needs a tokio runtime but no reachable server.
    ///
    /// # Errors
    /// `Setup` if the address or the certificate is invalid, or if `tls` is `None` for an address
    /// other than loopback.
    ///
    /// TLS is required because a forged response from the CCER registry could reduce a firm's
    /// surrender obligation.
    pub fn new(
        address: &str,
        tls: Option<&OtherTls>,
        timeout: Duration,
    ) -> Result<Self, ClientError> {
        let setup = |why: &str| ClientError::Setup(text!("CCER registry at {address}: {why}"));
        let scheme = if tls.is_some() { "https" } else { "http" };
        let endpoint = Endpoint::from_shared(format!("{scheme}://{address}")).ok();
        let endpoint = endpoint.filter(|endpoint| endpoint.uri().port().is_some());
        let endpoint = endpoint
            .ok_or_else(|| setup("the address must have the form host:port"))?
            .connect_timeout(timeout)
            .http2_keep_alive_interval(KEEP_ALIVE);
        let endpoint = match tls {
            Some(OtherTls { identity, server_name }) => {
                let own = transport::Identity::from_pem(&identity.cert_pem, &identity.key_pem);
                let config = ClientTlsConfig::new()
                    .ca_certificate(Certificate::from_pem(&identity.ca_pem))
                    .identity(own)
                    .domain_name(server_name)
                    .timeout(timeout);
                let endpoint = endpoint.tls_config(config);
                endpoint.map_err(|error| setup(&with_causes(error.to_string(), &error)))?
            }
            None if is_loopback(address) => endpoint,
            None => return Err(setup("TLS is required except for a loopback address")),
        };
        Ok(Self { client: ReductionRegistryClient::new(endpoint.connect_lazy()), timeout })
    }

    pub(super) async fn list_frozen(&self, after: u64) -> Result<ListFrozenReply, CallFailure> {
        let request = ListFrozenRequest { after_sequence: after };
        self.in_time(self.client.clone().list_frozen(request)).await
    }

    pub(super) async fn acknowledge(&self, reference: String) -> Result<(), CallFailure> {
        let request = AcknowledgeRequest { reference };
        self.in_time(self.client.clone().acknowledge(request)).await.map(|_| ())
    }

    pub(super) async fn instruct(
        &self,
        open: &OffsetInstruction,
    ) -> Result<InstructReply, CallFailure> {
        let request = InstructRequest {
            reference: open.reference.clone(),
            part: open.part,
            kind: open.kind,
            quantity_tco2e: open.quantity_tco2e,
        };
        self.in_time(self.client.clone().instruct(request)).await
    }

    async fn in_time<R>(
        &self,
        call: impl Future<Output = Result<Response<R>, Status>>,
    ) -> Result<R, CallFailure> {
        match tokio::time::timeout(self.timeout, call).await {
            Ok(answered) => answered.map(Response::into_inner).map_err(|status| no_answer(&status)),
            Err(_) => {
                let cause = text!("no response within {} ms", self.timeout.as_millis());
                Err(CallFailure { is_refusal: false, cause })
            }
        }
    }
}

/// Returns whether the address is a loopback IP address. A host name never counts, because it may
/// later resolve to any address.
fn is_loopback(address: &str) -> bool {
    address.parse::<SocketAddr>().is_ok_and(|address| address.ip().is_loopback())
}

fn no_answer(status: &Status) -> CallFailure {
    // A status with a source error is a transport failure. Its code does not come from the server,
    // so it is not a refusal.
    let is_refusal = status.source().is_none()
        && matches!(
            status.code(),
            Code::InvalidArgument
                | Code::NotFound
                | Code::AlreadyExists
                | Code::FailedPrecondition
                | Code::OutOfRange
        );
    let said = format!("{:?}: {}", status.code(), line(status.message()));
    CallFailure { is_refusal, cause: with_causes(said, status) }
}

fn with_causes(mut text: String, error: &dyn StdError) -> String {
    for cause in std::iter::successors(error.source(), |error| (*error).source()) {
        let cause = line(&cause.to_string());
        if !text.contains(&cause) {
            text = format!("{text}: {cause}");
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_address_is_loopback_and_no_name() {
        assert!(is_loopback("127.0.0.1:7300") && is_loopback("[::1]:7300"));
        for other in ["localhost:7300", "0.0.0.0:7300", "[::]:7300", "127.0.0.1:1@localhost:2"] {
            assert!(!is_loopback(other), "{other}");
        }
    }
}
