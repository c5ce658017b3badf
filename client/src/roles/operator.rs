//! The client of an operator: node status, bootstrapping and membership changes.

use std::collections::BTreeSet;
use std::time::{Instant, SystemTime, UNIX_EPOCH};

use futures::future::{BoxFuture, join_all};
use registry_proto::calls;
use registry_proto::methods::cluster_service;
use registry_proto::registry::cluster_service_client::ClusterServiceClient;
use registry_proto::registry::{
    AcceptTimeReply, AcceptTimeRequest, BootstrapReply, BootstrapRequest, ClusterReply,
    GetStatusReply, GetStatusRequest, HandOverReply, HandOverRequest, MoveNodeRequest,
};
use registry_wording::text;
use tonic::{Code, Status};
use tonic_types::StatusExt as _;

use crate::error::{ClientError, Failure, Reach, Retry, classify};
use crate::transport::calls::write_calls;
use crate::transport::connect::{Connector, Route};
use crate::transport::leader::Call;
use crate::transport::unary::Unary;

/// Client for calls made with an operator's identity.
#[derive(Clone, Debug)]
pub struct OperatorClient {
    connector: Connector,
}

/// The status that one node reports, or the error of the request.
#[derive(Clone, Debug)]
pub struct NodeStatus {
    /// The address that was queried.
    pub endpoint: String,
    /// The node's response.
    pub status: Result<GetStatusReply, ClientError>,
    /// How far the node's clock is ahead of the local clock, accurate to half the round-trip time.
    /// 0 if the node did not respond.
    pub clock_offset_ms: i64,
}

impl OperatorClient {
    /// Creates a client that uses this connector.
    #[must_use]
    pub fn new(connector: Connector) -> Self {
        Self { connector }
    }

    /// Returns the underlying connector.
    #[must_use]
    pub fn connector(&self) -> &Connector {
        &self.connector
    }

    /// Returns a copy of this client with a different call timeout.
    #[must_use]
    pub fn with_timeout(&self, call_timeout: std::time::Duration) -> Self {
        Self::new(self.connector.with_timeout(call_timeout))
    }

    /// Requests the status of one node, in a single attempt that never fails over to another node.
    /// A non-zero `at_log_index` also requests the state digest at that index.
    ///
    /// # Errors
    /// - `Unavailable` if the node does not respond within the attempt timeout.
    /// - `Setup` if the node and the client do not accept each other's TLS certificates.
    /// - `Rejected` with `OTHER_CLUSTER` if the node belongs to another cluster.
    pub async fn status(
        &self,
        endpoint: &str,
        at_log_index: u64,
    ) -> Result<GetStatusReply, ClientError> {
        let channel = self.connector.channel_to(endpoint)?;
        let timeout = self.connector.attempt_timeout().min(self.connector.call_timeout());
        let mut request = self.connector.named(GetStatusRequest { at_log_index });
        request.set_timeout(timeout);
        let mut client = ClusterServiceClient::new(channel);
        let unavailable =
            |cause| ClientError::Unavailable { call: "get_status", write: false, cause };
        match tokio::time::timeout(timeout, Box::pin(client.get_status(request))).await {
            Ok(Ok(reply)) => Ok(reply.into_inner()),
            Ok(Err(status)) => Err(match classify(&status) {
                Failure::Final(error) => error,
                Failure::Retry(Retry { reach: Reach::OtherCertificates, cause, .. }) => {
                    let files = &self.connector.credentials().files;
                    ClientError::Setup(text!(
                        "cannot communicate with the node using {files}: {cause}"
                    ))
                }
                Failure::Retry(retry) => unavailable(retry.cause),
            }),
            Err(_) => Err(unavailable(text!("no answer within {} ms", timeout.as_millis()))),
        }
    }

    /// Queries all known nodes concurrently. The results are in the order of the endpoints.
    pub async fn statuses(&self, at_log_index: u64) -> Vec<NodeStatus> {
        let endpoints = self.connector.endpoints();
        self.statuses_of(endpoints, at_log_index).await
    }

    /// Queries all known nodes concurrently, and then any further members that they list.
    pub async fn statuses_of_all(&self, at_log_index: u64) -> Vec<NodeStatus> {
        let mut nodes = self.statuses(at_log_index).await;
        let answers = || nodes.iter().filter_map(|node| node.status.as_ref().ok());
        let answered: BTreeSet<u64> = answers().map(|status| status.node_id).collect();
        let asked: BTreeSet<&str> = nodes.iter().map(|node| node.endpoint.as_str()).collect();
        let members = answers().flat_map(|status| &status.members);
        let missing: BTreeSet<String> = members
            .filter(|member| {
                !answered.contains(&member.node_id)
                    && !member.client_address.is_empty()
                    && !asked.contains(member.client_address.as_str())
            })
            .map(|member| member.client_address.clone())
            .collect();
        nodes.extend(self.statuses_of(missing, at_log_index).await);
        nodes
    }

    /// Repeats the status query for each node that responded before, for example to get its state
    /// digest at a given log index.
    ///
    /// Nodes that did not respond are skipped and keep their earlier error, which avoids a second
    /// timeout.
    pub async fn statuses_again(&self, nodes: &[NodeStatus], at_log_index: u64) -> Vec<NodeStatus> {
        let answering = nodes.iter().filter(|node| node.status.is_ok());
        let endpoints = answering.map(|node| node.endpoint.clone());
        let mut again = self.statuses_of(endpoints, at_log_index).await.into_iter();
        let each = nodes.iter().map(|node| match node.status {
            Ok(_) => again.next().unwrap_or_else(|| node.clone()),
            Err(_) => node.clone(),
        });
        each.collect()
    }

    async fn statuses_of(
        &self,
        endpoints: impl IntoIterator<Item = String>,
        at_log_index: u64,
    ) -> Vec<NodeStatus> {
        join_all(endpoints.into_iter().map(async |endpoint| {
            let (asked, asked_at_ms) = (Instant::now(), now_ms());
            let status = self.status(&endpoint, at_log_index).await;
            let halfway = i64::try_from(asked.elapsed().as_millis() / 2).unwrap_or(i64::MAX);
            let clock_offset_ms = status.as_ref().map_or(0, |status| {
                status.clock_ms.saturating_sub(asked_at_ms).saturating_sub(halfway)
            });
            NodeStatus { endpoint, status, clock_offset_ms }
        }))
        .await
    }

    /// Bootstraps the cluster with the configured layout.
    ///
    /// Any node accepts the call. An existing cluster rejects it with `ALREADY_BOOTSTRAPPED`.
    ///
    /// `recovery_city` is the city that may continue alone if the other city is lost. If it is
    /// empty, the city of the node that handles the call is used.
    ///
    /// # Errors
    /// Any [`ClientError`]. The call is not retried after `Unknown`: use
    /// [`OperatorClient::statuses`] to see whether the cluster was formed.
    pub async fn bootstrap(&self, recovery_city: &str) -> Result<BootstrapReply, ClientError> {
        let recovery_city = recovery_city.to_owned();
        self.bootstrap_as(BootstrapRequest { recovery_city, ..Default::default() }).await
    }

    /// Bootstraps the cluster with all options of the request.
    ///
    /// # Errors
    /// Same as [`OperatorClient::bootstrap`].
    pub async fn bootstrap_as(
        &self,
        request: BootstrapRequest,
    ) -> Result<BootstrapReply, ClientError> {
        Unary::new(cluster_service::bootstrap, &request)
            .map_status(make_unreachable_final)
            .send(&self.connector, Call::once("bootstrap"), Route::Leader)
            .await
    }

    calls!(cluster_service, write_calls);

    /// Changes the recorded address of a node.
    ///
    /// # Errors
    /// `Rejected` with `MEMBER_UNREACHABLE` if the node does not respond at the new address. This
    /// call then changed nothing. Any other [`ClientError`] is possible too, and `Unknown` contains
    /// the request id to retry with.
    pub fn move_node(
        &self,
        request: MoveNodeRequest,
    ) -> BoxFuture<'_, Result<ClusterReply, ClientError>> {
        Unary::new(cluster_service::move_node, &request).map_status(make_unreachable_final).write(
            &self.connector,
            "move_node",
            request.request_id,
        )
    }

    /// Transfers leadership to a city or to a specific node. The call is idempotent: repeating it
    /// after the transfer changes nothing.
    ///
    /// # Errors
    /// `Rejected` with `NOT_HANDED_OVER` if no target node has caught up.
    pub async fn hand_over(
        &self,
        to_city: &str,
        to_node_id: u64,
    ) -> Result<HandOverReply, ClientError> {
        let request = HandOverRequest { to_city: to_city.to_owned(), to_node_id };
        Unary::new(cluster_service::hand_over, &request)
            .send(&self.connector, Call::idempotent("hand_over"), Route::Leader)
            .await
    }

    /// States at one node that the current time is `time_ms`, in ms since 1970-01-01 UTC. A node
    /// that distrusts its wall clock uses that clock again once two operators have confirmed it.
    /// The call is idempotent.
    ///
    /// # Errors
    /// Any [`ClientError`].
    pub async fn accept_time(
        &self,
        endpoint: &str,
        time_ms: i64,
    ) -> Result<AcceptTimeReply, ClientError> {
        let mut client = ClusterServiceClient::new(self.connector.channel_to(endpoint)?);
        let request = self.connector.named(AcceptTimeRequest { time_ms });
        self.answer("accept_time", client.accept_time(request)).await
    }
}

/// Turns `MEMBER_UNREACHABLE` into an error that is not retried, because only the operator can fix
/// its cause.
///
/// A retry at another node would fail in the same way. It would also make that other node the
/// bootstrapping node.
fn make_unreachable_final(status: Status) -> Status {
    let reason = status.get_details_error_info().map(|info| info.reason);
    if reason.as_deref() != Some("MEMBER_UNREACHABLE") {
        return status;
    }
    let details = status.details().to_vec().into();
    Status::with_details(Code::FailedPrecondition, status.message(), details)
}

fn now_ms() -> i64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    i64::try_from(since.as_millis()).unwrap_or(i64::MAX)
}
