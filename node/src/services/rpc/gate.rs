//! Authorises every call on a port. A call reaches its handler only if the access table has a row
//! for its path and the caller's role.

use std::convert::Infallible;
use std::future::ready;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::task::{Context, Poll};

use futures::FutureExt as _;
use futures::future::BoxFuture;
use registry_proof::request::HEADER as SIGNATURE;
use registry_wording::text;
use tonic::body::Body;
use tonic::codegen::{Service, http};
use tonic::metadata::MetadataMap;
use tonic::transport::server::{TcpConnectInfo, TlsConnectInfo};

use super::pace::{LONGEST_WAIT, RateLimiter, RateLimits, Turn};
use super::requests::{Call, Counted, Requests};
use super::scheduler::on_behalf_of;
use super::status;
use super::suspended::{SUSPENDED, UntilSuspended};
use crate::operations::access;
use crate::raft::{Directory, Replica, Unavailable};
use crate::security::Certificates;
use crate::security::{AccessError, Caller, Port, Principal, Role};
use crate::services::quota::{CallQuota, Identity, LimitReached, Quotas};

/// Header with the cluster id. Every response has it, and clients send it once they know it.
pub(crate) const CLUSTER_ID: &str = "cluster-id";

/// Header with the recovery epoch. Every response after a recovery has it, and clients send it once
/// they know it.
pub(crate) const RECOVERY_EPOCH: &str = "recovery-epoch";

/// Prefix of the standard health service's methods.
const HEALTH_SERVICE: &str = "grpc.health.v1.Health/";

/// Checks each call against the access table, then passes it to the wrapped services.
#[derive(Clone)]
pub(crate) struct Gate<S> {
    port: Port,
    services: S,
    /// Provides this node's cluster id and recovery epoch, to compare with the caller's. `None` on
    /// ports where callers do not send these values.
    directory: Option<Directory>,
    /// The call metrics, if this port records them.
    requests: Option<Arc<Requests>>,
    /// The source of revocation lists, if this port checks them.
    certificates: Option<Arc<Certificates>>,
    /// The source of suspensions, if this port checks them.
    replica: Option<Replica>,
    paces: Option<Arc<RateLimits>>,
    quotas: Option<Arc<Quotas>>,
}

impl<S> Gate<S> {
    /// Creates a gate in front of the services of `port`.
    pub(crate) fn new(port: Port, services: S) -> Self {
        Self {
            port,
            services,
            directory: None,
            requests: None,
            certificates: None,
            replica: None,
            paces: None,
            quotas: None,
        }
    }

    /// Makes the gate refuse callers that name another cluster or recovery epoch.
    pub(crate) fn of_cluster(self, directory: Directory) -> Self {
        Self { directory: Some(directory), ..self }
    }

    /// Makes the gate record call metrics.
    pub(crate) fn counting(self, requests: Arc<Requests>) -> Self {
        Self { requests: Some(requests), ..self }
    }

    /// Makes the gate refuse revoked TLS certificates.
    pub(crate) fn refusing_revoked(self, certificates: Arc<Certificates>) -> Self {
        Self { certificates: Some(certificates), ..self }
    }

    /// Makes the gate refuse suspended persons.
    pub(in crate::services) fn refusing_suspended(self, replica: Replica) -> Self {
        Self { replica: Some(replica), ..self }
    }

    /// Returns the source of suspensions and the caller's name, if the caller can be suspended.
    fn suspendable(&self, principal: &Principal) -> Option<(&Replica, String)> {
        let is_person = matches!(principal.role, Role::Firm | Role::Bank | Role::Province);
        self.replica.as_ref().filter(|_| is_person).map(|replica| (replica, principal.actor()))
    }

    /// Makes the gate apply rate limits to participants.
    pub(in crate::services) fn pacing(self, paces: Option<Arc<RateLimits>>) -> Self {
        Self { paces, ..self }
    }

    /// Makes the gate bound each caller's open calls, streams and buffered bytes.
    pub(in crate::services) fn within(self, quotas: Arc<Quotas>) -> Self {
        Self { quotas: Some(quotas), ..self }
    }

    /// Applies the caller's quota and rate limit to the method at index `place` of the access
    /// table. A health check is never delayed or refused because of the caller's other calls.
    fn limit(
        &self,
        caller: &Caller,
        identity: Identity,
        place: usize,
    ) -> Result<(Option<CallQuota>, Option<RateLimiter>), LimitReached> {
        let (pace, identity) = match caller.rpc.starts_with(HEALTH_SERVICE) {
            true => (None, identity.for_health_checks()),
            false => (self.paces.as_ref().and_then(|paces| paces.of(&identity)), identity),
        };
        let is_stream = self.requests.as_ref().is_some_and(|requests| requests.is_stream(place));
        let admit = |quotas| CallQuota::admit(quotas, &identity, is_stream);
        let quota = self.quotas.as_ref().map(admit).transpose().inspect_err(|_| {
            if let Some(requests) = &self.requests {
                requests.refused(place);
            }
        })?;
        Ok((quota, pace))
    }

    /// Refuses a caller whose recovery epoch differs from this node's.
    ///
    /// If the caller's epoch is older, the caller must learn that the cluster was recovered. If it
    /// is newer, this node is out of date.
    fn check_epoch(&self, request: &http::Request<Body>) -> Result<(), tonic::Status> {
        let named = request.headers().get(RECOVERY_EPOCH).and_then(|value| value.to_str().ok());
        let (Some(directory), Some(callers)) = (&self.directory, named) else { return Ok(()) };
        let own = directory.recovery_epoch();
        match callers.parse::<u64>() {
            Ok(callers) if callers == own => Ok(()),
            // A stopped ledger's epoch may be higher than that of the ledger that continues.
            Ok(callers) if callers < own && directory.later_epoch().is_some() => Ok(()),
            Ok(callers) if callers < own => Err(status::earlier_epoch(own)),
            Ok(_) | Err(_) => Err(status::later_epoch(own)),
        }
    }

    /// Refuses a caller that names another cluster. A restored registry accepts the same client
    /// certificates, but is a different cluster.
    fn check_cluster(&self, request: &http::Request<Body>) -> Result<(), tonic::Status> {
        let named = request.headers().get(CLUSTER_ID);
        let (Some(directory), Some(named)) = (&self.directory, named) else { return Ok(()) };
        let own = directory.cluster_id();
        match named.as_bytes() == own.as_bytes() {
            true => Ok(()),
            false => Err(status::other_cluster(own, &String::from_utf8_lossy(named.as_bytes()))),
        }
    }

    /// Authorises the call, and returns the method's index in the access table and the caller.
    fn admit(&self, request: &http::Request<Body>) -> Result<(usize, Caller), AccessError> {
        let connection = request.extensions().get::<TlsConnectInfo<TcpConnectInfo>>();
        let principal = Principal::from_connection(connection)?;
        let in_use = self.certificates.as_ref().and_then(|all| all.of(self.port));
        let chain = connection.and_then(TlsConnectInfo::peer_certs);
        if in_use.zip(chain).is_some_and(|(in_use, chain)| in_use.revoked.has(chain.iter())) {
            return Err(AccessError::NoIdentity("the client certificate was revoked"));
        }
        if self.suspendable(&principal).is_some_and(|(replica, actor)| replica.is_suspended(&actor))
        {
            return Err(SUSPENDED);
        }
        let rpc = request.uri().path().trim_start_matches('/');
        let row = access::row(self.port, rpc);
        match row.and_then(|(place, rule)| Some((place, rule, rule.scope_of(principal.role)?))) {
            Some((place, rule, scope)) => {
                let signature = signature(request.headers());
                Ok((place, Caller { principal, rpc: rule.rpc, scope, signature }))
            }
            None => {
                if let (Some((place, _)), Some(requests)) = (row, &self.requests) {
                    requests.refused(place);
                }
                Err(AccessError::NotAuthorised {
                    role: principal.role,
                    rpc: rpc.to_owned(),
                    what: text!("call {rpc}"),
                })
            }
        }
    }
}

/// Returns the signature header. Invalid base64 gives an empty signature, which is later rejected
/// as malformed.
fn signature(headers: &http::HeaderMap) -> Option<bytes::Bytes> {
    headers.get(SIGNATURE)?;
    let metadata = MetadataMap::from_headers(headers.clone());
    Some(metadata.get_bin(SIGNATURE)?.to_bytes().unwrap_or_default())
}

type Answered = Result<http::Response<Body>, Infallible>;

/// Waits until the rate limit admits a call. Returns `false` if the wait would be too long.
async fn wait_for_turn(pace: &RateLimiter) -> bool {
    let turn = pace.call();
    match turn {
        Turn::Now => {}
        Turn::At(at) => tokio::time::sleep_until(at).await,
        Turn::Never => tokio::time::sleep(LONGEST_WAIT).await,
    }
    turn != Turn::Never
}

/// Answers with an internal fault if the handler panics, as it does when a stored record is damaged.
fn fault_on_panic(answer: impl Future<Output = Answered>) -> impl Future<Output = Answered> {
    AssertUnwindSafe(answer).catch_unwind().map(|answered| {
        answered.unwrap_or_else(|_| Ok(status::fault("the request's handler panicked").into_http()))
    })
}

impl<S> Service<http::Request<Body>> for Gate<S>
where
    S: Service<http::Request<Body>, Response = http::Response<Body>, Error = Infallible>,
    S::Future: Send + 'static,
{
    type Response = http::Response<Body>;
    type Error = Infallible;
    type Future = BoxFuture<'static, Answered>;

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        self.services.poll_ready(cx)
    }

    fn call(&mut self, mut request: http::Request<Body>) -> Self::Future {
        let checked = self.check_cluster(&request).and_then(|()| self.check_epoch(&request));
        let admitted = checked.and_then(|()| {
            let (place, caller) = self.admit(&request).map_err(|error| {
                tracing::warn!(path = request.uri().path(), %error, "call refused");
                status::access(&error)
            })?;
            let identity = Identity::of(&caller.principal);
            let participant = identity.is_participant().then(|| identity.clone());
            let limits = self
                .limit(&caller, identity, place)
                .map_err(|why| status::refused_at_limit(&why))?;
            Ok((place, caller, participant, limits))
        });
        let (place, caller, participant, (quota, pace)) = match admitted {
            Ok(admitted) => admitted,
            Err(refused) => return Box::pin(ready(Ok(refused.into_http()))),
        };
        let is_stream = self.requests.as_ref().is_some_and(|requests| requests.is_stream(place));
        let watched = is_stream.then(|| self.suspendable(&caller.principal)).flatten();
        let watched = watched.map(|(replica, actor)| (replica.clone(), actor));
        if let Some(quota) = &quota {
            request = request.map(|body| quota.request(caller.rpc, body));
            request.extensions_mut().insert(quota.clone());
        }
        request.extensions_mut().insert(caller);
        let call = self.requests.as_ref().map(|requests| Call::begin(requests, place));
        let answer = Counted::new(fault_on_panic(self.services.call(request)), call);
        Box::pin(async move {
            let response = match &pace {
                Some(pace) if !wait_for_turn(pace).await => {
                    let overloaded =
                        status::unavailable(&Unavailable::Overloaded, |_| String::new());
                    return Ok(overloaded.into_http());
                }
                // A handler does nothing until it is polled, so it has not run during the wait.
                _ => match participant {
                    Some(participant) => on_behalf_of(participant, answer).await?,
                    None => answer.await?,
                },
            };
            // Wrap the body in the quota first and in the rate limiter second, so that bytes which
            // the rate limiter delays still count against the quota.
            Ok(response.map(|body| {
                let body = match watched {
                    Some((replica, actor)) => {
                        Body::new(UntilSuspended { body: Some(body), replica, actor })
                    }
                    None => body,
                };
                let body = match quota {
                    Some(quota) => quota.response(body),
                    None => body,
                };
                match pace {
                    Some(pace) => pace.answer(body),
                    None => body,
                }
            }))
        })
    }
}

#[cfg(test)]
#[path = "gate_tests.rs"]
mod tests;
