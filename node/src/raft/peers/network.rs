//! How this node calls the others: one lazy mutual-TLS channel per target,
//! log entries pipelined, snapshots streamed file by file.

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
    AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, StreamAppendError,
    StreamAppendResult, TransferLeaderRequest, TransferLeaderResponse, VoteRequest, VoteResponse,
};
use parking_lot::Mutex;
use registry_core::dial::NodeConnector;
use registry_core::revocation::Revoked;
use registry_proto::peer;
use registry_proto::peer::raft_service_client::RaftServiceClient;
use tokio::time::Instant;
use tonic::metadata::{BinaryMetadataValue, MetadataMap, MetadataValue};
use tonic::service::Interceptor;
use tonic::service::interceptor::InterceptedService;
use tonic::transport::{Channel, Endpoint};
use tonic::{Code, Request, Response, Status};

use crate::config::Config;
use crate::consensus_types::wire;
use crate::consensus_types::{TypeConfig, Vote};
use crate::env::simulation;
use crate::raft::Snapshot;
use crate::raft::membership::directory::{Directory, STORAGE_ID};
use crate::raft::peers::append_stream::{ending, until_let_go};
use crate::raft::peers::commit_news::with_next_entries;
use crate::raft::peers::incarnation;
use crate::raft::peers::protocol;
use crate::raft::peers::revocation::ListExchange;
use crate::raft::progress::commits::stall_after;
use crate::raft::progress::durability::Durability;
use crate::raft::progress::slow_members::SlowMembers;
use crate::raft::reads::freshness::{Freshness, whole_ms};
use crate::raft::reads::heartbeat_acks::UnderWay;
use crate::raft::snapshots::pace::SnapshotPace;
use crate::raft::snapshots::send;
use crate::raft::snapshots::stuck::StuckSnapshots;
use crate::security::{Certificates, Port};
use crate::storage::SnapshotFolder;

/// Entries of several MiB may be on their way to the other city at once.
pub(in crate::raft) const WINDOW_BYTES: u32 = 16 << 20;
/// One replication message: at most 2 MiB of entries, or a single larger one.
pub(in crate::raft) const PEER_MESSAGE_BYTES: usize = 64 << 20;
/// For name look-up and TCP; TLS has five seconds behind it, also on a busy machine.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
/// A link that swallows everything is noticed after interval plus timeout.
const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(1);
const KEEP_ALIVE_TIMEOUT: Duration = Duration::from_secs(2);
/// The same for snapshots: what asks whether the link lives waits behind megabytes of
/// them, for many seconds on a slow one.
const SNAPSHOT_KEEP_ALIVE_TIMEOUT: Duration = Duration::from_secs(30);

/// Between two attempts to send the log to a node that did not take it. The first two
/// messages to one that is back wait so long as well.
const RETRY_INTERVAL: Duration = Duration::from_millis(50);

/// The same for a snapshot, in addition.
const SNAPSHOT_RETRY_INTERVAL: Duration = Duration::from_millis(500);

/// Metadata keys that every peer call carries.
pub(in crate::raft) mod header {
    pub(crate) const CLUSTER_ID: &str = "cluster-id";
    pub(crate) const RECOVERY_EPOCH: &str = "recovery-epoch";
    pub(crate) const NODE_ID: &str = "node-id";
    /// Of a refusal: the caller was retired by the refusing node's ledger.
    pub(crate) const RETIRED: &str = "retired-node-id";
}

/// Says on every call who calls and for which cluster.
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
        let epoch = epoch.parse().map_err(|_| Status::internal("an epoch is no header"))?;
        metadata.insert(header::RECOVERY_EPOCH, epoch);
        metadata.insert_bin(STORAGE_ID, self.storage_id.clone());
        incarnation::name(metadata, &self.incarnation);
        Ok(request)
    }
}

pub(in crate::raft) type PeerClient = RaftServiceClient<InterceptedService<Channel, CallerHeaders>>;

/// By node: where it was dialled, with which certificates, and how. Made on first use,
/// and anew when the node is found elsewhere or the certificates were renewed: who is
/// called over an older connection looks whether that certificate is good still. What is
/// under way there goes on.
type Clients = Arc<Mutex<BTreeMap<u64, (String, u64, PeerClient)>>>;

/// Channels to the other members.
#[derive(Clone)]
pub(crate) struct Peers {
    clients: Clients,
    /// Over connections of their own: what of a snapshot waits to be written
    /// takes nothing of the room for log entries.
    snapshots: Clients,
    slow: SlowMembers,
    stuck: StuckSnapshots,
    /// After so long without a commit this node has stalled.
    stall_after: Duration,
    /// What each node last said of its own time.
    own_times: Arc<Mutex<BTreeMap<u64, u64>>>,
    /// Nodes that did not answer when they were last asked, or refused.
    unreachable: Arc<Mutex<BTreeSet<u64>>>,
    pace: SnapshotPace,
    #[cfg(feature = "planted")]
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
        pace: SnapshotPace,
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
            #[cfg(feature = "planted")]
            config: config.clone(),
            list_exchange: Arc::new(ListExchange::new(certificates.clone())),
            certificates,
            headers,
            directory,
            freshness,
            durability,
        })
    }

    /// Members that do not keep up, and what snapshots this node sent them.
    pub(in crate::raft) fn slow_members(&self) -> &SlowMembers {
        &self.slow
    }

    /// What this node knows about the revocation lists of the other members.
    pub(in crate::raft) fn list_exchange(&self) -> &ListExchange {
        &self.list_exchange
    }

    /// Says once that a node answers no more, and once that it does again.
    fn heard(&self, node_id: u64, refusal: Option<&Status>) {
        let changed = match refusal {
            None => self.unreachable.lock().remove(&node_id),
            Some(_) => self.unreachable.lock().insert(node_id),
        };
        match refusal {
            None if changed => tracing::info!(node_id, "the node answers again"),
            Some(why) if changed => {
                tracing::warn!(
                    node_id,
                    why = why.message(),
                    "the node does not answer, or refuses"
                );
            }
            None | Some(_) => {}
        }
    }

    /// Whether an answer comes from the data folder that the node is known by.
    pub(in crate::raft) fn is_known(&self, node_id: u64, answer: &MetadataMap) -> bool {
        self.directory.check(node_id, answer).is_ok()
    }

    /// A client of one member; `None` when nobody knows where it is.
    pub(in crate::raft) fn client(&self, node_id: u64) -> Option<PeerClient> {
        self.client_among(&self.clients, node_id, KEEP_ALIVE_TIMEOUT)
    }

    /// The same for a snapshot.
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

    /// A client of a node that need not be a member yet; `None` when the address is
    /// none.
    pub(in crate::raft) fn client_at(&self, node_id: u64, address: &str) -> Option<PeerClient> {
        self.client_over(node_id, address, KEEP_ALIVE_TIMEOUT)
    }

    fn client_over(
        &self,
        node_id: u64,
        address: &str,
        keep_alive_timeout: Duration,
    ) -> Option<PeerClient> {
        let channel = self.channel(node_id, address, keep_alive_timeout);
        if let Err(error) = &channel {
            tracing::warn!(node_id, address, %error, "the node cannot be dialled");
        }
        let client = RaftServiceClient::with_interceptor(channel.ok()?, self.headers.clone());
        Some(
            client
                .max_decoding_message_size(PEER_MESSAGE_BYTES)
                .max_encoding_message_size(PEER_MESSAGE_BYTES),
        )
    }

    /// A leader's message, with what it knows of the others at this moment.
    ///
    /// The request itself may have waited: its `leader_commit` is older than the echo.
    fn append_out(
        &self,
        target: u64,
        request: &AppendEntriesRequest<TypeConfig>,
        under_way: &UnderWay,
    ) -> peer::AppendRequest {
        let is_first = under_way.sent(request.vote.leader_id);
        let mut message = wire::append_out(request);
        if is_first {
            message.watermarks = self.durability.told();
        }
        // Read before the leader's own knowledge, which must not be older.
        let echoed_time = self.own_times.lock().get(&target).copied().unwrap_or_default();
        let Some(known) = self.freshness.look_at_oneself() else { return message };
        peer::AppendRequest {
            echoed_time,
            quorum_age_ms: whole_ms(known.quorum_at.elapsed()),
            committed_index: known.committed_index.unwrap_or_default(),
            // One that knows of no commit says so as well.
            commit_age_ms: Some(self.freshness.commit_age().map_or(u64::MAX, whole_ms)),
            ..message
        }
    }

    /// What became of it.
    fn append_in(
        &self,
        target: u64,
        reply: peer::AppendReply,
        under_way: &UnderWay,
    ) -> Result<StreamAppendResult<TypeConfig>, Unreachable<TypeConfig>> {
        self.own_times.lock().insert(target, reply.own_time);
        if let Some(leader) = under_way.leader() {
            self.durability.heard_back(leader, reply.held);
        }
        self.takes_part()?;
        let result = wire::append_result_in(reply).map_err(unreachable)?;
        match &result {
            Err(StreamAppendError::Conflict(at)) if self.durability.has_refused(target, at) => {
                return Err(unreachable("the node lacks what it had acknowledged"));
            }
            Err(StreamAppendError::HigherVote(_)) => return Ok(result),
            Err(StreamAppendError::Conflict(_)) => {}
            Ok(_) => self.durability.has_taken(target),
        }
        self.freshness.took(target, under_way);
        Ok(result)
    }

    /// Whoever takes no part sends nothing: it leads nobody and elects nobody.
    fn takes_part(&self) -> Result<(), Unreachable<TypeConfig>> {
        if let Some(epoch) = self.directory.later_epoch() {
            return Err(unreachable(format!("others are in recovery epoch {epoch}")));
        }
        self.durability.no_part().map_or(Ok(()), |why| Err(unreachable(why)))
    }

    fn revoked(&self) -> Option<Arc<Revoked>> {
        Some(self.certificates.of(Port::Peer)?.revoked.clone())
    }

    /// A leader that commits nothing is silent towards a follower whose snapshot is stuck.
    fn speaks_to(&self, target: u64, vote: &Vote) -> Result<(), Unreachable<TypeConfig>> {
        if self.stuck.is_stuck(target, vote.leader_id)
            && self.freshness.without_commit() > self.stall_after
        {
            return Err(unreachable("no snapshot gets through: another node should lead"));
        }
        self.takes_part()
    }

    fn channel(
        &self,
        node_id: u64,
        address: &str,
        keep_alive_timeout: Duration,
    ) -> anyhow::Result<Channel> {
        let in_use = self.certificates.of(Port::Peer).context("a copy has no peers")?;
        let dialler = simulation().map(|simulation| simulation.dialler());
        let tls = Some(in_use.dialling(node_id)?);
        let connector = NodeConnector::new(dialler, tls, CONNECT_TIMEOUT).patient();
        // It is the connector that does TLS.
        let endpoint = Endpoint::from_shared(format!("http://{address}"))?
            .origin(format!("https://{address}").parse()?)
            .http2_keep_alive_interval(KEEP_ALIVE_INTERVAL)
            .keep_alive_timeout(keep_alive_timeout)
            .keep_alive_while_idle(true)
            .initial_stream_window_size(WINDOW_BYTES)
            .initial_connection_window_size(WINDOW_BYTES);
        Ok(endpoint.connect_with_connector_lazy(connector))
    }
}

impl RaftNetworkFactory<TypeConfig> for Peers {
    type Network = Peer;

    async fn new_client(&mut self, target: u64, _node: &EmptyNode) -> Peer {
        Peer { target, peers: self.clone() }
    }

    #[cfg(feature = "planted")]
    async fn new_heartbeat_client(&mut self, target: u64, _node: &EmptyNode) -> Peer {
        let mut peers = self.clone();
        if crate::planted::is(crate::planted::Bug::HeartbeatsApart) {
            peers.clients = Clients::default();
        }
        Peer { target, peers }
    }
}

/// One target as the consensus library calls it.
pub(crate) struct Peer {
    target: u64,
    peers: Peers,
}

fn unreachable(error: impl std::fmt::Display) -> Unreachable<TypeConfig> {
    Unreachable::new(&std::io::Error::other(error.to_string()))
}

impl Peer {
    fn client(&self) -> Result<PeerClient, Unreachable<TypeConfig>> {
        self.peers.takes_part()?;
        self.peers.client(self.target).ok_or_else(|| self.nowhere())
    }

    fn nowhere(&self) -> Unreachable<TypeConfig> {
        unreachable(format!("nobody has told this node where node {} is", self.target))
    }

    /// The answer, if the node is still the one that the cluster was formed with.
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

    fn request<T>(message: T, option: &RPCOption) -> Request<T> {
        let mut request = Request::new(message);
        request.set_timeout(option.hard_ttl());
        request
    }
}

impl RaftNetworkV2<TypeConfig> for Peer {
    type SnapshotData = SnapshotFolder;

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<AppendEntriesResponse<TypeConfig>, RPCError<TypeConfig>> {
        self.peers.speaks_to(self.target, &rpc.vote)?;
        let under_way = UnderWay::default();
        let message = self.peers.append_out(self.target, &rpc, &under_way);
        let reply = self.answer(self.client()?.append(Self::request(message, &option)).await)?;
        let result = self.peers.append_in(self.target, reply, &under_way)?;
        Ok(result.into())
    }

    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        _option: RPCOption,
    ) -> BoxFuture<
        's,
        Result<
            BoxStream<'s, Result<StreamAppendResult<TypeConfig>, RPCError<TypeConfig>>>,
            RPCError<TypeConfig>,
        >,
    >
    where
        S: Stream<Item = AppendEntriesRequest<TypeConfig>> + OptionalSend + Unpin + 'static,
    {
        // The default sends one request per round trip; between the cities that
        // would be the throughput limit, so requests follow each other here.
        Box::pin(async move {
            let mut input = input;
            // The pause after a failure lies in the first poll of the input: whatever
            // fails before that, fails in a tight loop.
            let Some(first) = input.next().await else {
                // Nothing is to be sent any more, and the input is not to be asked again.
                let nothing: BoxStream<'s, _> = Box::pin(futures::stream::empty());
                return Ok(nothing);
            };
            self.peers.speaks_to(self.target, &first.vote)?;
            let mut client = self.client()?;
            let target = self.target;
            let let_go = self.peers.slow.streams_of(target);
            let (input, ends) = ending(input);
            let input = Box::pin(with_next_entries(input, |request| request.entries.is_empty()));
            let under_way = UnderWay::default();
            let first = self.peers.append_out(target, &first, &under_way);
            let rest = (input, self.peers.clone(), under_way.clone(), self.peers.revoked());
            let rest = futures::stream::unfold(rest, move |rest| async move {
                let (mut input, peers, under_way, revoked) = rest;
                let request = input.next().await?;
                // The next stream has a new connection, whose other end is checked anew.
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
                let answers = crate::raft::planted_answers::stream(client, requests);
                return Ok(Box::pin(answers.inspect(move |_| {
                    let _ends = &ends;
                })));
            }
            let replies = self.answer(client.stream_append(requests).await)?;
            let peers = self.peers.clone();
            let results = until_let_go(replies, let_go, ends).map(move |reply| {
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
        let request = Self::request(wire::vote_request_out(&rpc), &option);
        let reply = self.answer(self.client()?.vote(request).await)?;
        Ok(wire::vote_reply_in(reply).map_err(unreachable)?)
    }

    async fn pre_vote(
        &mut self,
        rpc: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        let request = Self::request(wire::vote_request_out(&rpc), &option);
        let reply = self.answer(self.client()?.pre_vote(request).await)?;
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
            tracing::info!(node_id = self.target, "the next snapshot for the node waits");
            return match select(pin!(pace.quiet_or(until)), cancel).await {
                Either::Left(_) => Err(unreachable("a newer snapshot goes in its place").into()),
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
            tracing::warn!(target, why, log_index, "a snapshot was not taken; trying again");
            if status.code() == Code::DataLoss {
                send::stop_if_damaged(folder).await;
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
        let request = Self::request(wire::transfer_out(&rpc), &option);
        let reply = self.answer(self.client()?.transfer_leader(request).await)?;
        Ok(wire::transfer_reply_in(reply).map_err(unreachable)?)
    }
}

/// Who was retired, as a refusal says that is for this reason.
pub(in crate::raft) fn retired(refusal: &Status) -> Option<u64> {
    refusal.metadata().get(header::RETIRED)?.to_str().ok()?.parse().ok()
}

/// The recovery epoch that a refusal names: the node that refuses is in it.
pub(in crate::raft) fn epoch_of(refusal: &Status) -> Option<&str> {
    refusal.metadata().get(header::RECOVERY_EPOCH)?.to_str().ok()
}
