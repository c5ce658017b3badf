//! The client side of the peer protocol. Each target has a lazily connected mutual TLS channel. Log
//! entries are pipelined, and snapshots are streamed file by file.

use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use futures::future::{BoxFuture, Either, select};
use futures::stream::BoxStream;
use futures::{Stream, StreamExt as _};
use openraft::OptionalSend;
use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::impls::EmptyNode;
use openraft::network::{Backoff, RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use parking_lot::Mutex;
use registry_core::dial::NodeConnector;
use registry_core::revocation::Revoked;
use registry_proto::peer;
use registry_proto::peer::raft_service_client::RaftServiceClient;
use registry_wording::text;
use tokio::time::{Instant, timeout};
use tonic::metadata::{BinaryMetadataValue, MetadataMap, MetadataValue};
use tonic::service::Interceptor;
use tonic::service::interceptor::InterceptedService;
use tonic::transport::{Channel, Endpoint};
use tonic::{Code, Request, Response, Status};

use super::flow_control::{CONNECTION_WINDOW_BYTES, STREAM_WINDOW_BYTES};
use crate::config::Config;
use crate::consensus_types::wire;
use crate::consensus_types::{TypeConfig, Vote};
use crate::env::simulation;
use crate::raft::Snapshot;
use crate::raft::elections::timing::ElectionTiming;
use crate::raft::membership::directory::{Directory, STORAGE_ID};
use crate::raft::peers::append_stream::until_closed;
use crate::raft::peers::commit_news::with_next_entries;
use crate::raft::peers::heartbeat;
use crate::raft::peers::incarnation;
use crate::raft::peers::protocol;
use crate::raft::peers::revocation::ListExchange;
use crate::raft::progress::commits::stall_after;
use crate::raft::progress::durability::Durability;
use crate::raft::progress::slow_members::SlowMembers;
use crate::raft::reads::freshness::{Freshness, whole_ms};
use crate::raft::reads::heartbeat_acks::InFlightMessages;
use crate::raft::snapshots::pace::SnapshotRateLimiter;
use crate::raft::snapshots::send;
use crate::raft::snapshots::stuck::StuckSnapshots;
use crate::security::{Certificates, Port};
use crate::storage::SnapshotFolder;
use crate::storage::repair::RepairFolders;

/// Size limit of a peer message. A replication message has at most 2 MiB of entries, or a single
/// larger entry.
pub(in crate::raft) const PEER_MESSAGE_BYTES: usize = 64 << 20;
/// Timeout for DNS lookup and TCP connect. The TLS handshake then has another five seconds, which
/// allows for a busy machine.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
/// Interval between HTTP/2 pings. A link that silently drops all packets is detected after this
/// interval plus `KEEP_ALIVE_TIMEOUT`.
const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(1);
const KEEP_ALIVE_TIMEOUT: Duration = Duration::from_secs(2);
/// Keepalive timeout on snapshot connections. A ping queues behind megabytes of snapshot data,
/// which takes many seconds on a slow link.
const SNAPSHOT_KEEP_ALIVE_TIMEOUT: Duration = Duration::from_secs(30);

/// Backoff after a failed attempt to replicate to a node. Once the node is reachable again, the
/// backoff still delays the first two messages to it.
const RETRY_INTERVAL: Duration = Duration::from_millis(50);

/// Additional backoff after a failed snapshot transfer.
const SNAPSHOT_RETRY_INTERVAL: Duration = Duration::from_millis(500);

/// Metadata keys that every peer call carries.
pub(in crate::raft) mod header {
    pub(crate) const CLUSTER_ID: &str = "cluster-id";
    pub(crate) const RECOVERY_EPOCH: &str = "recovery-epoch";
    pub(crate) const NODE_ID: &str = "node-id";
    /// Metadata key on a rejection which says that the caller is retired. The value is the caller's
    /// node id.
    pub(crate) const RETIRED: &str = "retired-node-id";
}

/// An interceptor that adds the caller's identity, cluster and epoch to every call.
#[derive(Clone)]
pub(in crate::raft) struct CallerHeaders {
    cluster_id: MetadataValue<tonic::metadata::Ascii>,
    node_id: MetadataValue<tonic::metadata::Ascii>,
    storage_id: BinaryMetadataValue,
    incarnation: BinaryMetadataValue,
    directory: Directory,
}

impl Interceptor for CallerHeaders {
    fn call(&mut self, mut request: Request<()>) -> Result<Request<()>, Status> {
        let metadata = request.metadata_mut();
        metadata.insert(header::CLUSTER_ID, self.cluster_id.clone());
        metadata.insert(header::NODE_ID, self.node_id.clone());
        metadata.insert(protocol::HEADER, protocol::spoken());
        let epoch = self.directory.epochs().own_id().to_string();
        let epoch = epoch
            .parse()
            .map_err(|_| Status::internal("the recovery epoch is not a valid header value"))?;
        metadata.insert(header::RECOVERY_EPOCH, epoch);
        metadata.insert_bin(STORAGE_ID, self.storage_id.clone());
        incarnation::name(metadata, &self.incarnation);
        Ok(request)
    }
}

pub(in crate::raft) type PeerClient = RaftServiceClient<InterceptedService<Channel, CallerHeaders>>;

/// Cached peer clients by node id. Each is stored with its address, and with the number of TLS
/// certificate changes at the time it was created.
///
/// A client is created on first use. It is replaced when the address changes. It is also replaced
/// when the certificates are renewed, because the peer keeps checking the certificate of an open
/// connection. Calls in flight on the old connection continue.
type Clients = Arc<Mutex<BTreeMap<u64, (String, u64, PeerClient)>>>;

/// Channels to the other members.
#[derive(Clone)]
pub(crate) struct Peers {
    clients: Clients,
    /// Separate connections for snapshots, so that buffered snapshot data does not use up the flow
    /// control window for log entries.
    snapshots: Clients,
    slow: SlowMembers,
    stuck: StuckSnapshots,
    /// Time without a commit after which this node counts as stalled.
    stall_after: Duration,
    /// The local time that each follower reported most recently. The leader echoes it back, so that
    /// the follower can measure on its own clock how old the leader's message is.
    own_times: Arc<Mutex<BTreeMap<u64, u64>>>,
    /// Nodes to which the latest call failed, or that rejected that call.
    unreachable: Arc<Mutex<BTreeSet<u64>>>,
    pace: SnapshotRateLimiter,
    pub(in crate::raft) timing: Arc<ElectionTiming>,
    pub(in crate::raft) config: Arc<Config>,
    certificates: Arc<Certificates>,
    list_exchange: Arc<ListExchange>,
    headers: CallerHeaders,
    directory: Directory,
    freshness: Arc<Freshness>,
    durability: Arc<Durability>,
}

impl Peers {
    pub(in crate::raft) fn new(
        config: &Arc<Config>,
        certificates: Arc<Certificates>,
        directory: Directory,
        (freshness, durability): (Arc<Freshness>, Arc<Durability>),
        pace: SnapshotRateLimiter,
    ) -> anyhow::Result<Self> {
        let headers = CallerHeaders {
            cluster_id: config.cluster_id.parse()?,
            node_id: config.node.id.into(),
            storage_id: directory.own_metadata(),
            incarnation: incarnation::own()?,
            directory: directory.clone(),
        };
        Ok(Self {
            clients: Clients::default(),
            snapshots: Clients::default(),
            slow: SlowMembers::default(),
            stuck: StuckSnapshots::default(),
            stall_after: stall_after(&config.raft),
            own_times: Arc::default(),
            unreachable: Arc::default(),
            pace,
            timing: Arc::new(ElectionTiming::new(&config.raft)),
            config: config.clone(),
            list_exchange: Arc::new(ListExchange::new(certificates.clone())),
            certificates,
            headers,
            directory,
            freshness,
            durability,
        })
    }

    /// Returns a copy that does not share the cached clients, for use inside a request stream.
    ///
    /// A client's queue owns each request until the connection takes it. A request that is queued
    /// while the runtime shuts down stays there. If it owned the client in turn, the reference
    /// cycle would keep the log and the ledger in memory after a restart within the process.
    fn without_clients(&self) -> Self {
        Self { clients: Clients::default(), snapshots: Clients::default(), ..self.clone() }
    }

    /// Returns the tracker of slow members and the snapshots sent to them.
    pub(in crate::raft) fn slow_members(&self) -> &SlowMembers {
        &self.slow
    }

    /// Returns the state that this node keeps for exchanging revocation lists with its peers.
    pub(in crate::raft) fn list_exchange(&self) -> &ListExchange {
        &self.list_exchange
    }

    /// Logs once when a node becomes unreachable, and once when it responds again.
    fn heard(&self, node_id: u64, refusal: Option<&Status>) {
        let changed = match refusal {
            None => self.unreachable.lock().remove(&node_id),
            Some(_) => self.unreachable.lock().insert(node_id),
        };
        match refusal {
            None if changed => tracing::info!(node_id, "the node responds again"),
            Some(why) if changed => {
                tracing::warn!(
                    node_id,
                    why = why.message(),
                    "the node does not respond, or rejects calls"
                );
            }
            None | Some(_) => {}
        }
    }

    /// Returns whether a response comes from a member with its recorded storage id.
    pub(in crate::raft) fn is_known(&self, node_id: u64, answer: &MetadataMap) -> bool {
        self.directory.check(node_id, answer).is_ok()
    }

    /// Returns a client for a member, or `None` if its address is unknown.
    pub(in crate::raft) fn client(&self, node_id: u64) -> Option<PeerClient> {
        self.client_among(&self.clients, node_id, KEEP_ALIVE_TIMEOUT)
    }

    /// Returns a client that opens its own connection to a member, or `None` if the member's address
    /// is unknown.
    pub(in crate::raft) fn uncached_client(&self, node_id: u64) -> Option<PeerClient> {
        self.client_at(node_id, &self.directory.member(node_id)?.peer_address)
    }

    /// Returns a client on the member's snapshot connection.
    pub(in crate::raft) fn snapshot_client(&self, node_id: u64) -> Option<PeerClient> {
        self.client_among(&self.snapshots, node_id, SNAPSHOT_KEEP_ALIVE_TIMEOUT)
    }

    fn client_among(
        &self,
        clients: &Clients,
        node_id: u64,
        keep_alive_timeout: Duration,
    ) -> Option<PeerClient> {
        let address = self.directory.member(node_id)?.peer_address;
        let renewal = self.certificates.of(Port::Peer)?.number;
        let mut clients = clients.lock();
        match clients.get(&node_id) {
            Some((known, of, client)) if *known == address && *of == renewal => {
                Some(client.clone())
            }
            _ => {
                let client = self.client_over(node_id, &address, keep_alive_timeout)?;
                clients.insert(node_id, (address, renewal, client.clone()));
                Some(client)
            }
        }
    }

    /// Returns a client for a node that need not be a member yet, or `None` if the address is
    /// invalid.
    pub(in crate::raft) fn client_at(&self, node_id: u64, address: &str) -> Option<PeerClient> {
        self.client_over(node_id, address, KEEP_ALIVE_TIMEOUT)
    }

    /// Like `client_at`, but with the timeouts of a snapshot connection.
    pub(in crate::raft) fn snapshot_client_at(
        &self,
        node_id: u64,
        address: &str,
    ) -> Option<PeerClient> {
        self.client_over(node_id, address, SNAPSHOT_KEEP_ALIVE_TIMEOUT)
    }

    /// Returns the rate limit that all snapshots from this node share.
    pub(in crate::raft) fn pace(&self) -> SnapshotRateLimiter {
        self.pace.clone()
    }

    fn client_over(
        &self,
        node_id: u64,
        address: &str,
        keep_alive_timeout: Duration,
    ) -> Option<PeerClient> {
        let channel = self.channel(node_id, address, keep_alive_timeout);
        if let Err(error) = &channel {
            tracing::warn!(node_id, address, %error, "cannot dial the node");
        }
        let client = RaftServiceClient::with_interceptor(channel.ok()?, self.headers.clone());
        Some(
            client
                .max_decoding_message_size(PEER_MESSAGE_BYTES)
                .max_encoding_message_size(PEER_MESSAGE_BYTES),
        )
    }

    /// Encodes an append request. It adds the members' watermarks (their last acknowledged
    /// entries), and the data from which the follower computes how stale its state is.
    ///
    /// The request may have waited in a queue, so its `leader_commit` can be older than the commit
    /// index in the added data.
    fn append_out(
        &self,
        target: u64,
        request: &AppendEntriesRequest<TypeConfig>,
        under_way: &InFlightMessages,
    ) -> peer::AppendRequest {
        let is_first = under_way.sent(request.vote.leader_id);
        let mut message = wire::append_out(request);
        if is_first {
            message.watermarks = self.durability.told();
        }
        // Read the follower's reported time before this leader's state. The follower gets both
        // back, and assumes that the state is no older than that time.
        let echoed_time = self.own_times.lock().get(&target).copied().unwrap_or_default();
        let Some(known) = self.freshness.refresh_as_leader() else { return message };
        peer::AppendRequest {
            echoed_time,
            quorum_age_ms: whole_ms(known.quorum_at.elapsed()),
            committed_index: known.committed_index.unwrap_or_default(),
            // `u64::MAX` means that this leader knows of no commit.
            commit_age_ms: Some(self.freshness.commit_age().map_or(u64::MAX, whole_ms)),
            ..message
        }
    }

    /// Decodes an append response, and updates the durability and freshness trackers.
    fn append_in(
        &self,
        target: u64,
        reply: peer::AppendReply,
        under_way: &InFlightMessages,
    ) -> Result<AppendResult<TypeConfig>, Unreachable<TypeConfig>> {
        self.own_times.lock().insert(target, reply.own_time);
        if let Some(leader) = under_way.leader() {
            self.durability.check_follower_log(leader, reply.held);
        }
        self.takes_part()?;
        let result = wire::append_result_in(reply).map_err(unreachable)?;
        match &result {
            Err(AppendError::Conflict { log_id: at, .. })
                if self.durability.has_refused(target, at) =>
            {
                return Err(unreachable("the node has lost log entries that it acknowledged"));
            }
            Err(AppendError::HigherVote(_)) => return Ok(result),
            Err(AppendError::Conflict { .. }) => {}
            Ok(_) => self.durability.has_taken(target),
        }
        self.freshness.took(target, under_way);
        Ok(result)
    }

    /// Fails if this node must send neither entries nor vote requests. That is so if the cluster
    /// was recovered without it, if it has lost entries, or while its startup check for lost
    /// entries runs.
    fn takes_part(&self) -> Result<(), Unreachable<TypeConfig>> {
        if let Some(epoch) = self.directory.later_epoch() {
            return Err(unreachable(text!(
                "other nodes are already in the newer recovery epoch {epoch}"
            )));
        }
        self.durability.no_part().map_or(Ok(()), |why| Err(unreachable(why)))
    }

    fn revoked(&self) -> Option<Arc<Revoked>> {
        Some(self.certificates.of(Port::Peer)?.revoked.clone())
    }

    /// Fails if this node must not send to `target`.
    ///
    /// Besides the cases of `takes_part`, that happens when commits have stalled and this leader
    /// cannot deliver its snapshot to `target`. Without heartbeats, `target` then starts an
    /// election.
    fn speaks_to(&self, target: u64, vote: &Vote) -> Result<(), Unreachable<TypeConfig>> {
        if self.stuck.is_stuck(target, vote.leader_id)
            && self.freshness.without_commit() > self.stall_after
        {
            return Err(unreachable(
                "the snapshot cannot be delivered: another node should become leader",
            ));
        }
        self.takes_part()
    }

    fn channel(
        &self,
        node_id: u64,
        address: &str,
        keep_alive_timeout: Duration,
    ) -> anyhow::Result<Channel> {
        let in_use = self
            .certificates
            .of(Port::Peer)
            .context("a read-only copy cannot connect to other nodes")?;
        let dialler = simulation().map(|simulation| simulation.dialler());
        let tls = Some(in_use.dialling(node_id)?);
        let connector = NodeConnector::new(dialler, tls, CONNECT_TIMEOUT).patient();
        // The scheme is `http` because the connector handles TLS.
        let endpoint = Endpoint::from_shared(format!("http://{address}"))?
            .origin(format!("https://{address}").parse()?)
            .http2_keep_alive_interval(KEEP_ALIVE_INTERVAL)
            .keep_alive_timeout(keep_alive_timeout)
            .keep_alive_while_idle(true)
            .initial_stream_window_size(STREAM_WINDOW_BYTES)
            .initial_connection_window_size(CONNECTION_WINDOW_BYTES);
        Ok(endpoint.connect_with_connector_lazy(connector))
    }
}

impl RaftNetworkFactory<TypeConfig> for Peers {
    type Network = Peer;

    async fn new_client(&mut self, target: u64, _node: &EmptyNode) -> Peer {
        Peer { target, peers: self.clone(), sends_heartbeats: false }
    }

    async fn new_heartbeat_client(&mut self, target: u64, _node: &EmptyNode) -> Peer {
        let peers = self.clone();
        #[cfg(feature = "planted")]
        let peers = match crate::planted::is(crate::planted::Bug::HeartbeatsApart) {
            true => Self { clients: Clients::default(), ..peers },
            false => peers,
        };
        Peer { target, peers, sends_heartbeats: true }
    }
}

/// Openraft's network client for one target node.
pub(crate) struct Peer {
    target: u64,
    peers: Peers,
    /// Whether openraft uses this client for heartbeats instead of log entries.
    sends_heartbeats: bool,
}

/// A follower's responses to the append requests of one stream.
type AppendResults<'s> = BoxStream<'s, Result<AppendResult<TypeConfig>, RPCError<TypeConfig>>>;

fn unreachable(error: impl std::fmt::Display) -> Unreachable<TypeConfig> {
    Unreachable::new(&std::io::Error::other(error.to_string()))
}

impl Peer {
    fn client(&self) -> Result<PeerClient, Unreachable<TypeConfig>> {
        self.peers.takes_part()?;
        self.peers.client(self.target).ok_or_else(|| self.nowhere())
    }

    /// Fails if this leader must not send the target entries or heartbeats now.
    fn may_append(&self, vote: &Vote) -> Result<(), Unreachable<TypeConfig>> {
        let Peers { timing, freshness, .. } = &self.peers;
        if self.sends_heartbeats
            && !timing.may_send_heartbeat(
                vote.leader_id,
                freshness.own_quorum_age(),
                &freshness.voter_sets(),
            )
        {
            return Err(unreachable("no quorum responds: another node should become leader"));
        }
        self.peers.speaks_to(self.target, vote)
    }

    /// Sends a heartbeat, and records the arrival of its response for the decisions of `timing`.
    async fn send_heartbeat(
        &self,
        request: AppendEntriesRequest<TypeConfig>,
        option: &RPCOption,
    ) -> Result<AppendResults<'static>, RPCError<TypeConfig>> {
        let (target, peers, in_flight) =
            (self.target, self.peers.clone(), InFlightMessages::default());
        let message = peers.append_out(target, &request, &in_flight);
        let (timing, directory) = (peers.timing.clone(), peers.directory.clone());
        let (leader, sent_at) = (request.vote.leader_id, Instant::now());
        let on_headers = move |headers: &MetadataMap| {
            if directory.check(target, headers).is_ok() {
                timing.note_heartbeat_response(target, leader, sent_at);
            }
        };
        let response = heartbeat::send(self.client()?, message, on_headers);
        let response = timeout(option.hard_ttl(), response).await.map_err(unreachable)?;
        let replies = self.answer(response)?;
        Ok(Box::pin(replies.map(move |reply| {
            Ok(peers.append_in(target, reply.map_err(unreachable)?, &in_flight)?)
        })))
    }

    fn nowhere(&self) -> Unreachable<TypeConfig> {
        unreachable(text!("this node has no address for node {}", self.target))
    }

    /// Unwraps a response, after checking that the peer is a member with its recorded storage id.
    fn answer<T>(&self, reply: Result<Response<T>, Status>) -> Result<T, Unreachable<TypeConfig>> {
        self.peers.heard(self.target, reply.as_ref().err());
        let reply = reply.map_err(|status| {
            if let Some(epoch) = epoch_of(&status) {
                self.peers.directory.epochs().met(self.target, epoch);
            }
            self.peers.directory.heed(&status);
            unreachable(status)
        })?;
        self.peers.directory.check(self.target, reply.metadata()).map_err(unreachable)?;
        Ok(reply.into_inner())
    }

    /// Makes a unary call, and gives up at openraft's deadline. Openraft itself never cancels a
    /// call, and the timeout in the request's header does not cover connecting.
    async fn call<M, R, F: Future<Output = Result<Response<R>, Status>>>(
        &self,
        message: M,
        option: &RPCOption,
        send: impl FnOnce(Request<M>) -> F,
    ) -> Result<R, Unreachable<TypeConfig>> {
        let mut request = Request::new(message);
        request.set_timeout(option.hard_ttl());
        self.answer(timeout(option.hard_ttl(), send(request)).await.map_err(unreachable)?)
    }
}

impl RaftNetworkV2<TypeConfig> for Peer {
    type SnapshotData = SnapshotFolder;

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<AppendResult<TypeConfig>, RPCError<TypeConfig>> {
        self.may_append(&rpc.vote)?;
        let under_way = InFlightMessages::default();
        let message = self.peers.append_out(self.target, &rpc, &under_way);
        let mut client = self.client()?;
        let reply = self.call(message, &option, |request| client.append(request)).await?;
        Ok(self.peers.append_in(self.target, reply, &under_way)?)
    }

    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        option: RPCOption,
    ) -> BoxFuture<'s, Result<AppendResults<'s>, RPCError<TypeConfig>>>
    where
        S: Stream<Item = AppendEntriesRequest<TypeConfig>> + OptionalSend + Unpin + 'static,
    {
        // Pipeline the requests. Openraft's default of one request per round trip would limit
        // throughput between the cities.
        Box::pin(async move {
            let mut input = input;
            let Some(first) = input.next().await else {
                // The input has ended and must not be polled again.
                let nothing: BoxStream<'s, _> = Box::pin(futures::stream::empty());
                return Ok(nothing);
            };
            self.may_append(&first.vote)?;
            if self.sends_heartbeats {
                return self.send_heartbeat(first, &option).await;
            }
            let mut client = self.client()?;
            let target = self.target;
            let let_go = self.peers.slow.streams_of(target);
            let input = Box::pin(with_next_entries(input, |request| request.entries.is_empty()));
            let under_way = InFlightMessages::default();
            let first = self.peers.append_out(target, &first, &under_way);
            let peers = self.peers.without_clients();
            let rest = (input, peers, under_way.clone(), self.peers.revoked());
            let rest = futures::stream::unfold(rest, move |rest| async move {
                let (mut input, peers, under_way, revoked) = rest;
                let request = input.next().await?;
                // End the stream when the revocation lists change. The next stream opens a new
                // connection, which verifies the peer again.
                if peers.revoked() != revoked {
                    return None;
                }
                peers.speaks_to(target, &request.vote).ok()?;
                let message = peers.append_out(target, &request, &under_way);
                Some((message, (input, peers, under_way, revoked)))
            });
            let requests = futures::stream::iter([first]).chain(rest);
            #[cfg(feature = "planted")]
            if crate::raft::planted_answers::are_given(&self.peers.config, target) {
                return Ok(crate::raft::planted_answers::stream(client, requests));
            }
            let replies = self.answer(client.stream_append(requests).await)?;
            let peers = self.peers.clone();
            let results = until_closed(replies, let_go).map(move |reply| {
                let reply = reply.map_err(unreachable)?;
                Ok(peers.append_in(target, reply, &under_way)?)
            });
            let results: BoxStream<'s, _> = Box::pin(results);
            Ok(results)
        })
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        self.peers.timing.note_vote();
        let (mut client, message) = (self.client()?, wire::vote_request_out(&rpc));
        let reply = self.call(message, &option, |request| client.vote(request)).await?;
        Ok(wire::vote_reply_in(reply).map_err(unreachable)?)
    }

    async fn pre_vote(
        &mut self,
        rpc: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        let is_early = rpc.leadership_transfer_from.is_some();
        if !is_early && !self.peers.timing.may_pre_vote() {
            return Err(unreachable("this node was stalled, so the leader may be alive").into());
        }
        let (mut client, message) = (self.client()?, wire::vote_request_out(&rpc));
        let reply = self.call(message, &option, |request| client.pre_vote(request)).await?;
        Ok(wire::vote_reply_in(reply).map_err(unreachable)?)
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>> {
        self.peers.takes_part()?;
        let (slow, pace) = (&self.peers.slow, &self.peers.pace);
        let cancel = pin!(cancel);
        if let Some(until) = slow.pause(self.target) {
            tracing::info!(
                node_id = self.target,
                "waiting before sending another snapshot to this slow node"
            );
            return match select(pin!(pace.quiet_or(until)), cancel).await {
                Either::Left(_) => Err(unreachable("a newer snapshot will be sent instead").into()),
                Either::Right((closed, _)) => Err(StreamingError::Closed(closed)),
            };
        }
        let client = self.peers.snapshot_client(self.target).ok_or_else(|| self.nowhere())?;
        let log_index = snapshot.meta.last_log_id.map_or(0, |id| id.index);
        slow.snapshot_begins(self.target, log_index);
        let (folder, began) = (snapshot.snapshot.clone(), Instant::now());
        let (stuck, target) = (&self.peers.stuck, self.target);
        let holds = |held_bytes| stuck.holds(target, vote.leader_id, held_bytes);
        let sending = pin!(send::send(client, vote, snapshot, pace.clone(), holds));
        let reply = match select(sending, cancel).await {
            Either::Left((reply, _)) => reply,
            Either::Right((closed, _)) => return Err(StreamingError::Closed(closed)),
        };
        stuck.ended(target, vote.leader_id, reply.as_ref().err());
        if let Err(status) = &reply {
            let why = status.message();
            tracing::warn!(target, why, log_index, "the snapshot transfer failed; retrying");
            if status.code() == Code::DataLoss {
                let folders = RepairFolders::of(&self.peers.config.node.data_dir);
                send::report_if_damaged(folder, folders).await;
            }
            tokio::time::sleep(SNAPSHOT_RETRY_INTERVAL).await;
        }
        let reply = self.answer(reply)?;
        slow.snapshot_taken(self.target, began.elapsed());
        let vote = wire::vote_in(reply.vote).map_err(unreachable)?;
        Ok(SnapshotResponse { vote })
    }

    fn backoff(&self) -> Option<Backoff> {
        Some(Backoff::new(std::iter::repeat(RETRY_INTERVAL)))
    }

    async fn transfer_leader(
        &mut self,
        rpc: TransferLeaderRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<TypeConfig>, RPCError<TypeConfig>> {
        let (mut client, message) = (self.client()?, wire::transfer_out(&rpc));
        let reply = self.call(message, &option, |request| client.transfer_leader(request)).await?;
        Ok(wire::transfer_reply_in(reply).map_err(unreachable)?)
    }
}

/// Returns the node id that a rejection names as retired, if any.
pub(in crate::raft) fn retired(refusal: &Status) -> Option<u64> {
    refusal.metadata().get(header::RETIRED)?.to_str().ok()?.parse().ok()
}

/// Returns the recovery epoch that a rejecting node reports, if any.
pub(in crate::raft) fn epoch_of(refusal: &Status) -> Option<&str> {
    refusal.metadata().get(header::RECOVERY_EPOCH)?.to_str().ok()
}
