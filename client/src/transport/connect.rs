//! Connections to a cluster: one channel per node, the presumed leader, and the nodes that were
//! recently slow.

use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock, PoisonError, RwLock};
use std::time::Duration;

use registry_wording::text;
use rustls::client::Resumption;
use tonic::codegen::http::Uri;
use tonic::metadata::{Ascii, MetadataValue};
use tonic::transport::{Channel, Endpoint};

use crate::error::ClientError;
use crate::identity::{Credentials, Identity};
use crate::query::verify::Verifications;
use crate::settlement::settle::EncodedTrade;
use crate::transport::hedge::SlowNodes;
use crate::transport::random_ids::RandomIds;
use crate::transport::request_ids::RequestIdSource;
use crate::transport::shared_stream::SharedStreams;
use registry_core::dial::{Dialler, NodeConnector};

/// Maximum number of known nodes. Further addresses in responses are ignored.
const MAX_NODES: usize = 64;
const STREAM_WINDOW_BYTES: u32 = 1 << 20;
/// The largest window that HTTP/2 allows, so that only the streams' windows bound unread responses.
///
/// `h2` charges up to 256 bytes for each unread small frame, and closes the connection when the sum
/// exceeds half of this window. That allows four million unread messages.
const CONNECTION_WINDOW_BYTES: u32 = u32::MAX >> 1;
/// Number of TLS sessions cached per node.
const SESSIONS: usize = 8;

/// A cluster's addresses, the caller's identity and the timeouts. Change the fields as needed
/// before calling [`Cluster::connector`].
///
/// # Time limits
///
/// These timeouts ensure that every call ends, however a node behaves:
///
/// | timeout | default | on expiry |
/// |---|---|---|
/// | `connect_timeout` | 2 s | DNS and TCP, or then TLS and the node's first bytes, took too long. No request was sent, and another node is tried. The next TLS handshake with this node gets up to 5 s. |
/// | `attempt_timeout` | 5 s | The node has the request but has not responded. Another node is tried, and a write keeps its request id. A read also accepts a later response of the first node. |
/// | `call_timeout` | 30 s | The call fails with [`ClientError::Unavailable`], or with [`ClientError::Unknown`] for a write that may have reached a node. |
/// | `stream_stall_timeout` | 10 s | A stream delivered nothing. It is reopened at another node and resumes where it stopped. |
///
/// If a read has no response after 0.3 s, it is also sent to a second node, and the first response
/// is used. A write is never sent to two nodes concurrently.
///
/// A node that was slow to respond is tried last for the next 10 s, unless all other nodes name it
/// as the leader.
///
/// A connection without traffic is pinged every 2 s, and is closed if a ping is not acknowledged
/// within 3 s.
#[derive(Clone, Debug)]
pub struct Cluster {
    /// Client addresses as `host:port`, the nearest first.
    pub endpoints: Vec<String>,
    /// The caller's TLS certificate and key, and the trusted CA.
    pub identity: Identity,
    /// Id of the intended cluster. Nodes of another cluster refuse every call. With `None`, the
    /// client adopts the cluster id of the first response.
    pub cluster_id: Option<String>,
    /// DNS name that the nodes' TLS certificates must contain.
    pub server_name: String,
    /// Timeout for one call, including all its attempts.
    pub call_timeout: Duration,
    /// Timeout for one attempt. A node that does not respond in time is treated as unavailable.
    pub attempt_timeout: Duration,
    /// Timeout for each of the two phases of connecting: DNS lookup and TCP, then TLS and the
    /// node's first bytes.
    pub connect_timeout: Duration,
    /// Time without a response after which a stream is reopened.
    pub stream_stall_timeout: Duration,
    /// Whether the client also uses node addresses that it learns from responses.
    pub learns_nodes: bool,
    /// A custom transport that replaces TCP.
    pub dialler: Option<Dialler>,
    /// The function that [`Cluster::with_request_ids`] has set.
    pub request_id_source: Option<RequestIdSource>,
}

impl Cluster {
    /// Creates a configuration with the default server name and timeouts: 30 s per call, 5 s per
    /// attempt, 2 s per connection, and 10 s for a stalled stream.
    #[must_use]
    pub fn new(endpoints: impl IntoIterator<Item = impl Into<String>>, identity: Identity) -> Self {
        Self {
            endpoints: endpoints.into_iter().map(Into::into).collect(),
            identity,
            cluster_id: None,
            server_name: crate::SERVER_NAME.to_owned(),
            call_timeout: Duration::from_secs(30),
            attempt_timeout: Duration::from_secs(5),
            connect_timeout: Duration::from_secs(2),
            stream_stall_timeout: Duration::from_secs(10),
            learns_nodes: true,
            dialler: None,
            request_id_source: None,
        }
    }

    /// Takes request ids from your own function, for a program that stores its ids in one place.
    ///
    /// The function is called for each write that needs an id and has an empty `request_id`. It gets
    /// a hash of the write's values, which different writes can share. It must store the id before it
    /// returns, and must return the same id when a restarted program repeats an unfinished write.
    #[must_use]
    pub fn with_request_ids(
        self,
        id_for: impl Fn([u8; 32]) -> Result<String, ClientError> + Send + Sync + 'static,
    ) -> Self {
        Self { request_id_source: Some(RequestIdSource(Arc::new(id_for))), ..self }
    }

    /// Prepares a channel per node. Connects at the first call, so it needs a
    /// tokio runtime but no reachable node.
    ///
    /// # Errors
    /// `Setup` if an address or certificate is invalid, or if there are no endpoints.
    pub fn connector(self) -> Result<Connector, ClientError> {
        let credentials = Credentials::new(&self.identity, &self.server_name)?;
        Connector::new(&self, credentials)
    }
}

/// Channels to all nodes of one cluster. Cheap to clone: clones share the channels and the presumed
/// leader.
#[derive(Clone, Debug)]
pub struct Connector {
    shared: Arc<Shared>,
    call_timeout: Duration,
}

#[derive(Debug)]
struct Shared {
    credentials: RwLock<Arc<Credentials>>,
    server_name: String,
    connect_timeout: Duration,
    attempt_timeout: Duration,
    stream_stall_timeout: Duration,
    learns_nodes: bool,
    dialler: Option<Dialler>,
    nodes: RwLock<Vec<Node>>,
    hanging: SlowNodes,
    leader: AtomicUsize,
    reader: AtomicUsize,
    trade_streams: SharedStreams<EncodedTrade>,
    random_ids: RandomIds,
    request_id_source: Option<RequestIdSource>,
    verifications: Verifications,
    /// The highest recovery epoch seen in a response.
    recovery_epoch: AtomicU64,
    /// The configured cluster id, or else the id in the first response.
    cluster_id: OnceLock<MetadataValue<Ascii>>,
}

#[derive(Debug)]
struct Node {
    address: String,
    channel: Arc<Channel>,
}

/// Which node a call should go to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Route {
    /// The leader, which is the only node that accepts writes.
    Leader,
    /// Any node, for reads. The client stays with the nearest node that works.
    Any,
}

impl Connector {
    fn new(cluster: &Cluster, credentials: Credentials) -> Result<Self, ClientError> {
        if cluster.endpoints.is_empty() {
            return Err(ClientError::Setup("no node address (endpoint) was given".to_owned()));
        }
        let shared = Shared {
            credentials: RwLock::new(Arc::new(credentials)),
            server_name: cluster.server_name.clone(),
            connect_timeout: cluster.connect_timeout,
            attempt_timeout: cluster.attempt_timeout,
            stream_stall_timeout: cluster.stream_stall_timeout,
            learns_nodes: cluster.learns_nodes,
            dialler: cluster.dialler.clone(),
            nodes: RwLock::new(Vec::new()),
            hanging: SlowNodes::default(),
            leader: AtomicUsize::new(0),
            trade_streams: SharedStreams::default(),
            random_ids: RandomIds::default(),
            request_id_source: cluster.request_id_source.clone(),
            verifications: Verifications::default(),
            reader: AtomicUsize::new(0),
            recovery_epoch: AtomicU64::new(0),
            cluster_id: OnceLock::new(),
        };
        if let Some(cluster_id) = &cluster.cluster_id {
            let value = cluster_id.parse();
            let value = value.map_err(|_| {
                ClientError::Setup(text!("cluster id {cluster_id:?}: must be printable ASCII"))
            })?;
            shared.cluster_id.get_or_init(|| value);
        }
        let nodes = cluster
            .endpoints
            .iter()
            .map(|address| shared.open(address))
            .collect::<Result<Vec<Node>, ClientError>>()?;
        *shared.nodes.write().unwrap_or_else(PoisonError::into_inner) = nodes;
        Ok(Self { shared: Arc::new(shared), call_timeout: cluster.call_timeout })
    }

    /// A connector without TLS for services that a unit test runs itself.
    #[cfg(test)]
    pub(crate) fn plaintext(endpoints: &[String], call_timeout: Duration) -> Self {
        Self::plaintext_with(endpoints, call_timeout, Duration::from_secs(1))
    }

    /// Creates a connector without TLS, with a custom attempt timeout.
    #[cfg(test)]
    pub(crate) fn plaintext_with(
        endpoints: &[String],
        call_timeout: Duration,
        attempt_timeout: Duration,
    ) -> Self {
        let mut cluster = Cluster::new(endpoints.iter().cloned(), Identity::none());
        cluster.call_timeout = call_timeout;
        cluster.attempt_timeout = attempt_timeout;
        Self::without_tls(&cluster)
    }

    /// Creates a connector without TLS, with a custom stream stall timeout.
    #[cfg(test)]
    pub(crate) fn plaintext_stalling(endpoints: &[String], stall_timeout: Duration) -> Self {
        let mut cluster = Cluster::new(endpoints.iter().cloned(), Identity::none());
        cluster.stream_stall_timeout = stall_timeout;
        Self::without_tls(&cluster)
    }

    /// Creates a connector without TLS that expects a specific cluster id.
    #[cfg(test)]
    pub(crate) fn plaintext_meaning(endpoints: &[String], cluster_id: &str) -> Self {
        let mut cluster = Cluster::new(endpoints.iter().cloned(), Identity::none());
        cluster.cluster_id = Some(cluster_id.to_owned());
        // The tests' unanswered streams are retried until this timeout.
        cluster.call_timeout = Duration::from_secs(5);
        Self::without_tls(&cluster)
    }

    #[cfg(test)]
    fn without_tls(cluster: &Cluster) -> Self {
        Self::new(cluster, Credentials::none()).expect("addresses of a test")
    }

    /// Switches to a new identity, for programs that run longer than their TLS certificate is
    /// valid.
    ///
    /// New connections use the new identity, and in-flight calls finish on the old connections. The
    /// change applies to all clones of the connector.
    ///
    /// The [revocation lists](Identity::checking_revocation) of the previous identity stay in force
    /// until later editions replace them.
    ///
    /// # Errors
    /// `Setup` if the certificate, key or CA is invalid. The previous identity then stays in use.
    pub fn renew(&self, identity: &Identity) -> Result<(), ClientError> {
        let identity = identity.clone().with_revocation_lists(&self.credentials().revocation_lists);
        let renewed = Arc::new(Credentials::new(&identity, &self.shared.server_name)?);
        let credentials = &self.shared.credentials;
        *credentials.write().unwrap_or_else(PoisonError::into_inner) = renewed;
        let mut nodes = self.shared.nodes.write().unwrap_or_else(PoisonError::into_inner);
        for node in nodes.iter_mut() {
            node.channel = self.shared.open(&node.address)?.channel;
        }
        self.shared.trade_streams.forget();
        self.shared.verifications.streams.forget();
        Ok(())
    }

    /// Returns a connector that shares these channels but has a different call timeout.
    #[must_use]
    pub fn with_timeout(&self, call_timeout: Duration) -> Self {
        Self { shared: Arc::clone(&self.shared), call_timeout }
    }

    /// Returns the highest recovery epoch seen in a response.
    #[must_use]
    pub fn recovery_epoch(&self) -> u64 {
        self.shared.recovery_epoch.load(Ordering::Relaxed)
    }

    /// Returns the id of the intended cluster, once it is known.
    pub(crate) fn cluster_id(&self) -> Option<MetadataValue<Ascii>> {
        self.shared.cluster_id.get().cloned()
    }

    /// Builds a request for one specific node. Like every request, it carries the cluster id if
    /// that is known.
    pub(crate) fn named<M>(&self, message: M) -> tonic::Request<M> {
        let mut request = tonic::Request::new(message);
        if let Some(cluster_id) = self.cluster_id() {
            request.metadata_mut().insert(crate::transport::leader::CLUSTER_ID, cluster_id);
        }
        request
    }

    /// Records the cluster id and the recovery epoch in a response's metadata.
    pub(crate) fn heard(&self, metadata: &tonic::metadata::MetadataMap) {
        if let Some(named) = metadata.get(crate::transport::leader::CLUSTER_ID) {
            self.shared.cluster_id.get_or_init(|| named.clone());
        }
        let named = metadata.get(crate::transport::leader::RECOVERY_EPOCH);
        let Some(epoch) = named.and_then(|value| value.to_str().ok()?.parse().ok()) else { return };
        if self.shared.recovery_epoch.fetch_max(epoch, Ordering::Relaxed) < epoch {
            tracing::warn!(
                epoch,
                "the cluster was recovered; nodes of earlier recovery epochs will not be used"
            );
        }
    }

    /// Records the headers of a stream that a node has opened, and returns the stream. Without
    /// this, a client that uses only streams would never learn the cluster id or recovery epoch.
    pub(crate) fn accept_stream<S>(&self, opened: tonic::Response<S>) -> S {
        self.heard(opened.metadata());
        opened.into_inner()
    }

    /// Returns the addresses of all known nodes.
    #[must_use]
    pub fn endpoints(&self) -> Vec<String> {
        self.nodes(|nodes| nodes.iter().map(|node| node.address.clone()).collect())
    }

    /// Returns the address of the presumed leader, to which the next write goes.
    #[must_use]
    pub fn leader_guess(&self) -> String {
        let guess = self.shared.leader.load(Ordering::Relaxed);
        self.nodes(|nodes| nodes.get(guess).map(|node| node.address.clone()).unwrap_or_default())
    }

    /// Returns the caller's current credentials.
    pub(crate) fn credentials(&self) -> Arc<Credentials> {
        self.shared.credentials()
    }

    /// Returns the set of nodes that were recently slow to respond.
    pub(crate) fn hanging(&self) -> &SlowNodes {
        &self.shared.hanging
    }

    pub(crate) fn trade_streams(&self) -> &SharedStreams<EncodedTrade> {
        &self.shared.trade_streams
    }

    pub(crate) fn random_ids(&self) -> &RandomIds {
        &self.shared.random_ids
    }

    pub(crate) fn request_id_source(&self) -> Option<&RequestIdSource> {
        self.shared.request_id_source.as_ref()
    }

    pub(crate) fn verifications(&self) -> &Verifications {
        &self.shared.verifications
    }

    /// Returns the time limit of a call with all its attempts.
    #[must_use]
    pub fn call_timeout(&self) -> Duration {
        self.call_timeout
    }

    pub(crate) fn attempt_timeout(&self) -> Duration {
        self.shared.attempt_timeout
    }

    pub(crate) fn stream_stall_timeout(&self) -> Duration {
        self.shared.stream_stall_timeout
    }

    /// Returns the node to use for the next attempt.
    pub(crate) fn pick(&self, route: Route) -> (usize, Arc<Channel>) {
        let guess = self.shared.guess(route).load(Ordering::Relaxed);
        self.nodes(|nodes| {
            let guess = guess % nodes.len();
            let index = match route {
                // Use the presumed leader even if it was recently slow, because no other node
                // accepts writes.
                Route::Leader => guess,
                Route::Any if self.shared.hanging.has(guess) => {
                    let next = self.shared.hanging.after(guess, nodes.len());
                    self.shared.turn_guess(route, guess, next);
                    next
                }
                Route::Any => guess,
            };
            (index, nodes[index].channel.clone())
        })
    }

    /// Returns the node to send a hedged read to when `node` is slow.
    pub(crate) fn beside(&self, node: usize) -> Option<(usize, Arc<Channel>)> {
        self.nodes(|nodes| {
            let other = self.shared.hanging.after(node, nodes.len());
            (other != node).then(|| (other, nodes[other].channel.clone()))
        })
    }

    /// Returns a channel to an address, which need not be a known node.
    pub(crate) fn channel_to(&self, address: &str) -> Result<Channel, ClientError> {
        let known = self.nodes(|nodes| {
            nodes.iter().find(|node| node.address == address).map(|node| node.channel.clone())
        });
        match known {
            Some(channel) => Ok(Arc::unwrap_or_clone(channel)),
            None => Ok(Arc::unwrap_or_clone(self.shared.open(address)?.channel)),
        }
    }

    /// Chooses the node for the next attempt after the node `failed` has failed. That is the node
    /// at `leader_address` if given, and otherwise the next node. Returns whether `leader_address`
    /// was used.
    pub(crate) fn turn(&self, route: Route, failed: usize, leader_address: Option<&str>) -> bool {
        let named = leader_address.and_then(|address| self.shared.index_of(address));
        let next = match named {
            Some(index) if index != failed => index,
            _ => self.nodes(|nodes| self.shared.hanging.after(failed, nodes.len())),
        };
        self.shared.turn_guess(route, failed, next);
        named == Some(next)
    }

    /// Adds an address to the known nodes.
    pub(crate) fn learn(&self, address: &str) {
        self.shared.index_of(address);
    }

    fn nodes<T>(&self, read: impl FnOnce(&[Node]) -> T) -> T {
        read(&self.shared.nodes.read().unwrap_or_else(PoisonError::into_inner))
    }
}

impl Shared {
    fn guess(&self, route: Route) -> &AtomicUsize {
        match route {
            Route::Leader => &self.leader,
            Route::Any => &self.reader,
        }
    }

    /// Changes the route's current node from `from` to `to`. Does nothing if another call has
    /// already changed it, so that concurrent failures do not skip nodes.
    fn turn_guess(&self, route: Route, from: usize, to: usize) {
        let guess = self.guess(route);
        let _ = guess.compare_exchange(from, to, Ordering::Relaxed, Ordering::Relaxed);
    }

    fn credentials(&self) -> Arc<Credentials> {
        Arc::clone(&self.credentials.read().unwrap_or_else(PoisonError::into_inner))
    }

    /// Returns the index of the node at `address`. An unknown address is added if `learns_nodes` is
    /// set and fewer than `MAX_NODES` nodes are known.
    fn index_of(&self, address: &str) -> Option<usize> {
        let mut nodes = self.nodes.write().unwrap_or_else(PoisonError::into_inner);
        if let Some(index) = nodes.iter().position(|node| node.address == address) {
            return Some(index);
        }
        if !self.learns_nodes || nodes.len() >= MAX_NODES {
            return None;
        }
        nodes.push(self.open(address).ok()?);
        Some(nodes.len() - 1)
    }

    fn open(&self, address: &str) -> Result<Node, ClientError> {
        let setup = |error: &dyn std::fmt::Display| {
            ClientError::Setup(text!("endpoint {address}: {error}"))
        };
        // The scheme is always `http`, because `NodeConnector` performs the TLS handshake.
        let mut endpoint = Endpoint::from_shared(format!("http://{address}"))
            .map_err(|error| setup(&error))?
            .http2_keep_alive_interval(Duration::from_secs(2))
            .keep_alive_timeout(Duration::from_secs(3))
            .keep_alive_while_idle(true)
            .initial_stream_window_size(STREAM_WINDOW_BYTES)
            .initial_connection_window_size(CONNECTION_WINDOW_BYTES);
        if endpoint.uri().port().is_none() {
            return Err(setup(&"the address must have the form host:port"));
        }
        let tls = self.credentials().tls.clone().map(|(mut config, name)| {
            // Each node needs its own session cache: all nodes share one server name, but each can
            // resume only its own sessions.
            config.resumption = Resumption::in_memory_sessions(SESSIONS);
            (Arc::new(config), name)
        });
        if tls.is_some() {
            let origin = format!("https://{address}").parse::<Uri>();
            endpoint = endpoint.origin(origin.map_err(|error| setup(&error))?);
        }
        let connector = NodeConnector::new(self.dialler.clone(), tls, self.connect_timeout);
        let channel = Arc::new(endpoint.connect_with_connector_lazy(connector));
        Ok(Node { address: address.to_owned(), channel })
    }
}
