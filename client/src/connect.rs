//! One channel per node, a guess which node leads, and which ones kept somebody waiting.

use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock, PoisonError, RwLock};
use std::time::Duration;

use registry_proto::registry::SettleTradeRequest;
use rustls::client::Resumption;
use tonic::codegen::http::Uri;
use tonic::metadata::{Ascii, MetadataValue};
use tonic::transport::{Channel, Endpoint};

use crate::error::ClientError;
use crate::hedge::Hanging;
use crate::identity::{Credentials, Identity};
use crate::shared_stream::SharedStreams;
use crate::verify::Verifications;
use registry_core::dial::{Dialler, NodeConnector};

/// Name that every node's certificate on the client port carries.
pub const SERVER_NAME: &str = "carbon-registry";

/// More addresses than this are not learnt from answers.
const MAX_NODES: usize = 64;
const STREAM_WINDOW_BYTES: u32 = 1 << 20;
const CONNECTION_WINDOW_BYTES: u32 = 4 << 20;
/// TLS sessions kept of one node.
const SESSIONS: usize = 8;

/// Where the cluster is and who calls. Fields may be changed before [`Cluster::connector`].
///
/// # Time limits
///
/// Whatever a node does or does not do, a call ends:
///
/// | limit | default | when it is over |
/// |---|---|---|
/// | `connect_timeout` | 2 s | name look-up and TCP took too long, or then TLS and the node's first word, which get up to 5 s at the next attempt: nothing was asked, another node is |
/// | `attempt_timeout` | 5 s | the node has the question and says nothing: another one is asked, a write under the same request id |
/// | `call_timeout` | 30 s | the call fails: [`ClientError::Unavailable`], or [`ClientError::Unknown`] for a write that a node may have |
/// | `stream_stall_timeout` | 10 s | a stream brought nothing: it is opened anew, elsewhere, where it stopped |
///
/// A read that has no answer after 0.3 s is asked of a second node as well, and the first
/// answer counts; a write never is. A node that kept a caller waiting is asked last for
/// 10 s, unless all others name it as their leader. A connection on which nothing comes is
/// asked every 2 s whether it lives, also while nobody calls, and is given up after 3 s more.
#[derive(Clone, Debug)]
pub struct Cluster {
    /// Client addresses as `host:port`, the nearest first.
    pub endpoints: Vec<String>,
    /// Certificate, key and trusted authority.
    pub identity: Identity,
    /// The cluster that is meant: nodes of another one refuse every call. Unset, the
    /// first answer's counts from then on.
    pub cluster_id: Option<String>,
    /// DNS name that the nodes' certificates must carry.
    pub server_name: String,
    /// Time for one call with all its attempts.
    pub call_timeout: Duration,
    /// Time for one attempt; a node that is silent longer is taken for lost.
    pub attempt_timeout: Duration,
    /// Time for one connection: for name look-up and TCP, then for TLS and the node's
    /// first word.
    pub connect_timeout: Duration,
    /// Time without an answer after which a stream is opened anew.
    pub stream_stall_timeout: Duration,
    /// Whether nodes that answers name are asked as well.
    pub learns_nodes: bool,
    /// How connections are made where that is not by TCP.
    pub dialler: Option<Dialler>,
}

impl Cluster {
    /// A cluster with the default server name and timeouts: 30 s per call, 5 s
    /// per attempt, 2 s per connection, 10 s per stream without an answer.
    #[must_use]
    pub fn new(endpoints: impl IntoIterator<Item = impl Into<String>>, identity: Identity) -> Self {
        Self {
            endpoints: endpoints.into_iter().map(Into::into).collect(),
            identity,
            cluster_id: None,
            server_name: SERVER_NAME.to_owned(),
            call_timeout: Duration::from_secs(30),
            attempt_timeout: Duration::from_secs(5),
            connect_timeout: Duration::from_secs(2),
            stream_stall_timeout: Duration::from_secs(10),
            learns_nodes: true,
            dialler: None,
        }
    }

    /// Prepares a channel per node. Connects at the first call, so it needs a
    /// tokio runtime but no reachable node.
    ///
    /// # Errors
    /// `Setup` for an address or certificate that cannot be used, or no address at all.
    pub fn connector(self) -> Result<Connector, ClientError> {
        let credentials = Credentials::new(&self.identity, &self.server_name)?;
        Connector::new(&self, credentials)
    }
}

/// Channels to all nodes of one cluster. Cheap to clone; clones share channels
/// and what was learnt about the leader.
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
    hanging: Hanging,
    leader: AtomicUsize,
    reader: AtomicUsize,
    trade_streams: SharedStreams<SettleTradeRequest>,
    verifications: Verifications,
    /// Latest recovery epoch that an answer named.
    recovery_epoch: AtomicU64,
    /// Given, or as the first answer named it.
    cluster_id: OnceLock<MetadataValue<Ascii>>,
}

#[derive(Debug)]
struct Node {
    address: String,
    channel: Channel,
}

/// Which node a call should go to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Route {
    /// Writes: only the leader takes them.
    Leader,
    /// Reads: any node answers; the nearest one that works is kept.
    Any,
}

impl Connector {
    fn new(cluster: &Cluster, credentials: Credentials) -> Result<Self, ClientError> {
        if cluster.endpoints.is_empty() {
            return Err(ClientError::Setup("no endpoint given".to_owned()));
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
            hanging: Hanging::default(),
            leader: AtomicUsize::new(0),
            trade_streams: SharedStreams::default(),
            verifications: Verifications::default(),
            reader: AtomicUsize::new(0),
            recovery_epoch: AtomicU64::new(0),
            cluster_id: OnceLock::new(),
        };
        if let Some(cluster_id) = &cluster.cluster_id {
            let value = cluster_id.parse();
            let value = value.map_err(|_| {
                ClientError::Setup(format!("cluster id {cluster_id:?}: must be printable ASCII"))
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

    /// The same with another time per attempt.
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

    /// The same with another time per stream without an answer.
    #[cfg(test)]
    pub(crate) fn plaintext_stalling(endpoints: &[String], stall_timeout: Duration) -> Self {
        let mut cluster = Cluster::new(endpoints.iter().cloned(), Identity::none());
        cluster.stream_stall_timeout = stall_timeout;
        Self::without_tls(&cluster)
    }

    /// The same for callers who say which cluster they mean.
    #[cfg(test)]
    pub(crate) fn plaintext_meaning(endpoints: &[String], cluster_id: &str) -> Self {
        let mut cluster = Cluster::new(endpoints.iter().cloned(), Identity::none());
        cluster.cluster_id = Some(cluster_id.to_owned());
        Self::without_tls(&cluster)
    }

    #[cfg(test)]
    fn without_tls(cluster: &Cluster) -> Self {
        Self::new(cluster, Credentials::none()).expect("addresses of a test")
    }

    /// Calls with this identity from now on, for programs that outlive a certificate: new
    /// connections are made with it, and what is under way ends over the old ones. All
    /// clones of the connector follow.
    ///
    /// The [revocation lists](Identity::checking_revocation) of the previous identity stay in
    /// force until later editions replace them.
    ///
    /// # Errors
    /// `Setup` for a certificate, key or authority that cannot be used; the old ones stay.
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

    /// The same channels with another time per call.
    #[must_use]
    pub fn with_timeout(&self, call_timeout: Duration) -> Self {
        Self { shared: Arc::clone(&self.shared), call_timeout }
    }

    /// Latest recovery epoch that an answer named.
    #[must_use]
    pub fn recovery_epoch(&self) -> u64 {
        self.shared.recovery_epoch.load(Ordering::Relaxed)
    }

    /// The cluster that is meant, once it is known.
    pub(crate) fn cluster_id(&self) -> Option<MetadataValue<Ascii>> {
        self.shared.cluster_id.get().cloned()
    }

    /// A call to one node alone, which says what every call says: which cluster is
    /// meant, as far as it is known.
    pub(crate) fn named<M>(&self, message: M) -> tonic::Request<M> {
        let mut request = tonic::Request::new(message);
        if let Some(cluster_id) = self.cluster_id() {
            request.metadata_mut().insert(crate::leader::CLUSTER_ID, cluster_id);
        }
        request
    }

    /// Takes note of the cluster and the recovery epoch that an answer names.
    pub(crate) fn heard(&self, metadata: &tonic::metadata::MetadataMap) {
        if let Some(named) = metadata.get(crate::leader::CLUSTER_ID) {
            self.shared.cluster_id.get_or_init(|| named.clone());
        }
        let named = metadata.get(crate::leader::RECOVERY_EPOCH);
        let Some(epoch) = named.and_then(|value| value.to_str().ok()?.parse().ok()) else { return };
        if self.shared.recovery_epoch.fetch_max(epoch, Ordering::Relaxed) < epoch {
            tracing::warn!(epoch, "the cluster was recovered; earlier nodes are asked no more");
        }
    }

    /// Addresses of all known nodes.
    #[must_use]
    pub fn endpoints(&self) -> Vec<String> {
        self.nodes(|nodes| nodes.iter().map(|node| node.address.clone()).collect())
    }

    /// Address of the node that the next write goes to.
    #[must_use]
    pub fn leader_guess(&self) -> String {
        let guess = self.shared.leader.load(Ordering::Relaxed);
        self.nodes(|nodes| nodes.get(guess).map(|node| node.address.clone()).unwrap_or_default())
    }

    /// Who calls.
    pub(crate) fn credentials(&self) -> Arc<Credentials> {
        self.shared.credentials()
    }

    /// Which nodes kept somebody waiting.
    pub(crate) fn hanging(&self) -> &Hanging {
        &self.shared.hanging
    }

    pub(crate) fn trade_streams(&self) -> &SharedStreams<SettleTradeRequest> {
        &self.shared.trade_streams
    }

    pub(crate) fn verifications(&self) -> &Verifications {
        &self.shared.verifications
    }

    pub(crate) fn call_timeout(&self) -> Duration {
        self.call_timeout
    }

    pub(crate) fn attempt_timeout(&self) -> Duration {
        self.shared.attempt_timeout
    }

    pub(crate) fn stream_stall_timeout(&self) -> Duration {
        self.shared.stream_stall_timeout
    }

    /// The node a call should go to now.
    pub(crate) fn pick(&self, route: Route) -> (usize, Channel) {
        let guess = self.shared.guess(route).load(Ordering::Relaxed);
        self.nodes(|nodes| {
            let guess = guess % nodes.len();
            let index = match route {
                // Who leads may be named by others although it was slow once.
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

    /// The node that is asked as well when this one keeps a read waiting.
    pub(crate) fn beside(&self, node: usize) -> Option<(usize, Channel)> {
        self.nodes(|nodes| {
            let other = self.shared.hanging.after(node, nodes.len());
            (other != node).then(|| (other, nodes[other].channel.clone()))
        })
    }

    /// The channel to one address, which may be new.
    pub(crate) fn channel_to(&self, address: &str) -> Result<Channel, ClientError> {
        let known = self.nodes(|nodes| {
            nodes.iter().find(|node| node.address == address).map(|node| node.channel.clone())
        });
        match known {
            Some(channel) => Ok(channel),
            None => Ok(self.shared.open(address)?.channel),
        }
    }

    /// Moves the guess away from `failed`: to `leader_address` if a node named
    /// one, else to the next node. True if the guess now follows that name.
    pub(crate) fn turn(&self, route: Route, failed: usize, leader_address: Option<&str>) -> bool {
        let named = leader_address.and_then(|address| self.shared.index_of(address));
        let next = match named {
            Some(index) if index != failed => index,
            _ => self.nodes(|nodes| self.shared.hanging.after(failed, nodes.len())),
        };
        self.shared.turn_guess(route, failed, next);
        named == Some(next)
    }

    /// Takes note of where another node is.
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

    /// Only the first of many calls that failed together turns the guess.
    fn turn_guess(&self, route: Route, from: usize, to: usize) {
        let guess = self.guess(route);
        let _ = guess.compare_exchange(from, to, Ordering::Relaxed, Ordering::Relaxed);
    }

    fn credentials(&self) -> Arc<Credentials> {
        Arc::clone(&self.credentials.read().unwrap_or_else(PoisonError::into_inner))
    }

    /// Index of a node's address; an address not seen before becomes a node.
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
            ClientError::Setup(format!("endpoint {address}: {error}"))
        };
        // With TLS or without, it is the connector that does it.
        let mut endpoint = Endpoint::from_shared(format!("http://{address}"))
            .map_err(|error| setup(&error))?
            .http2_keep_alive_interval(Duration::from_secs(2))
            .keep_alive_timeout(Duration::from_secs(3))
            .keep_alive_while_idle(true)
            .initial_stream_window_size(STREAM_WINDOW_BYTES)
            .initial_connection_window_size(CONNECTION_WINDOW_BYTES);
        if endpoint.uri().port().is_none() {
            return Err(setup(&"must be host:port"));
        }
        let tls = self.credentials().tls.clone().map(|(mut config, name)| {
            // All nodes have the same name, and each knows its own sessions only.
            config.resumption = Resumption::in_memory_sessions(SESSIONS);
            (Arc::new(config), name)
        });
        if tls.is_some() {
            let origin = format!("https://{address}").parse::<Uri>();
            endpoint = endpoint.origin(origin.map_err(|error| setup(&error))?);
        }
        let connector = NodeConnector::new(self.dialler.clone(), tls, self.connect_timeout);
        let channel = endpoint.connect_with_connector_lazy(connector);
        Ok(Node { address: address.to_owned(), channel })
    }
}
