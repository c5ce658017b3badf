//! The server side of the peer protocol.

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures::{Stream, StreamExt as _};
use openraft::raft::{AppendError, AppendResult, VoteRequest};
use registry_proto::peer;
use registry_proto::peer::raft_service_server::RaftService;
use registry_wording::text;
use tonic::metadata::MetadataMap;
use tonic::{Request, Response, Status, Streaming};

use crate::config::Config;
use crate::consensus_types::wire;
use crate::consensus_types::{TypeConfig, Vote};
use crate::raft::Raft;
use crate::raft::clocks::clock::time;
use crate::raft::consensus::Consensus;
use crate::raft::membership::directory::{Directory, NotAMember, STORAGE_ID};
use crate::raft::peers::incarnation::{Caller, Incarnations};
use crate::raft::peers::network::header;
use crate::raft::peers::protocol;
use crate::raft::progress::durability::NonVotingReason;
use crate::raft::reads::leadership;
use crate::raft::repair::donor;
use crate::raft::snapshots::receive;
use crate::raft::state_machine::as_snapshot;
use crate::storage::recovery::epoch::EpochId;
use crate::storage::{SnapshotFolder, SnapshotStore};

/// The gRPC service that other nodes call. It is the only service on the peer port.
#[derive(Clone)]
pub(crate) struct PeerService {
    pub(in crate::raft) config: Arc<Config>,
    pub(in crate::raft) consensus: Consensus,
    pub(in crate::raft) snapshots: SnapshotStore,
    pub(in crate::raft) incarnations: Arc<Incarnations>,
}

type Replies<T> = Pin<Box<dyn Stream<Item = Result<T, Status>> + Send>>;

fn refused(error: wire::Malformed) -> Status {
    Status::invalid_argument(error.to_string())
}

fn stopped(error: impl std::fmt::Display) -> Status {
    Status::unavailable(error.to_string())
}

/// Passes a snapshot to openraft, which installs it unless this node already has a newer state.
/// Returns this node's vote.
async fn install(
    raft: &Raft,
    header: peer::SnapshotHeader,
    folder: SnapshotFolder,
) -> Result<Vote, Status> {
    let vote = wire::vote_in(header.vote).map_err(refused)?;
    let snapshot = as_snapshot(folder).map_err(|e| Status::data_loss(e.to_string()))?;
    let reply = raft.install_full_snapshot(vote, snapshot).await.map_err(stopped)?;
    Ok(reply.vote)
}

impl PeerService {
    /// Validates the caller and returns its node id. Every caller is rejected while this node may
    /// not vote (see `takes_part`).
    fn admit<T>(&self, request: &Request<T>) -> Result<u64, Status> {
        let caller = self.admit_of_epoch(request, Directory::check)?;
        self.takes_part()?;
        Ok(caller)
    }

    /// Like `admit`, but for calls from a leader or a candidate. Such a caller may be a new member
    /// that this node's topology does not list yet.
    fn admit_leading<T>(&self, request: &Request<T>) -> Result<u64, Status> {
        let caller = self.admit_of_epoch(request, Directory::check_leading)?;
        if !self.consensus.is_confirmed_member(caller) {
            return Err(Status::permission_denied(NotAMember::Unknown(caller).to_string()));
        }
        self.takes_part()?;
        Ok(caller)
    }

    /// Validates a candidate, and decodes its request for a vote or a pre-vote.
    fn admit_candidate(
        &self,
        request: Request<peer::VoteRequest>,
    ) -> Result<VoteRequest<TypeConfig>, Status> {
        self.admit_leading(&request)?;
        let request = wire::vote_request_in(request.into_inner()).map_err(refused)?;
        #[cfg(feature = "planted")]
        let request = self.with_a_log_as_long(request);
        Ok(request)
    }

    /// Rejects a caller that is in another cluster or recovery epoch, or that fails `check`.
    fn admit_of_epoch<T>(
        &self,
        request: &Request<T>,
        check: impl FnOnce(&Directory, u64, &MetadataMap) -> Result<(), NotAMember>,
    ) -> Result<u64, Status> {
        let caller = self.admit_of_cluster(request)?;
        let named = request.metadata().get(header::RECOVERY_EPOCH);
        self.check_epoch(caller, named.and_then(|value| value.to_str().ok()).unwrap_or_default())?;
        check(self.directory(), caller, request.metadata()).map_err(|refused| {
            let mut status = Status::permission_denied(refused.to_string());
            if refused == NotAMember::Retired(caller) {
                status.metadata_mut().insert(header::RETIRED, caller.into());
            }
            status
        })?;
        Ok(caller)
    }

    /// Checks the caller's identity. It rejects the caller if:
    ///
    /// - its cluster id is wrong
    /// - its node id differs from the id in its TLS certificate
    /// - it supports none of this node's protocol versions
    /// - it does not name its process, or a newer process is running as the same node
    fn admit_of_cluster<T>(&self, request: &Request<T>) -> Result<u64, Status> {
        let certified = crate::security::peer_node_id(request)?;
        let text = |key: &str| {
            request.metadata().get(key).and_then(|value| value.to_str().ok()).unwrap_or_default()
        };
        if text(header::CLUSTER_ID) != self.config.cluster_id {
            return Err(Status::permission_denied(text!(
                "this node belongs to cluster {}, but the caller belongs to {:?}",
                self.config.cluster_id,
                text(header::CLUSTER_ID)
            )));
        }
        if text(header::NODE_ID) != certified.to_string() {
            return Err(Status::permission_denied(text!(
                "the caller's TLS certificate belongs to node {certified}, but the caller \
                 claims to be node {:?}",
                text(header::NODE_ID)
            )));
        }
        protocol::check(certified, request.metadata()).map_err(|refused| {
            tracing::warn!(%refused, "a peer was rejected");
            Status::failed_precondition(refused.to_string())
        })?;
        if self.incarnations.check(&Caller::of(certified, request)?)? {
            self.consensus.inner.peer_health.has_started(certified);
        }
        Ok(certified)
    }

    /// Rejects a caller from another recovery epoch. The rejection names this node's epoch.
    fn check_epoch(&self, caller: u64, callers: &str) -> Result<(), Status> {
        let epochs = self.directory().epochs();
        if epochs.met(caller, callers) {
            return Ok(());
        }
        let own = epochs.own_id();
        let message =
            text!("this node is in recovery epoch {own}, but the caller is in {callers:?}");
        Err(self.of_epoch(Status::permission_denied(message), own))
    }

    /// Fails if this node may not vote or acknowledge entries. That is so if the cluster was
    /// recovered without it, if it has lost entries, or while its startup check for lost entries
    /// runs.
    fn takes_part(&self) -> Result<(), Status> {
        if let Some(later) = self.directory().epochs().later() {
            let message = text!("other nodes are already in the newer recovery epoch {}", later.id);
            return Err(self.of_epoch(Status::permission_denied(message), later.id));
        }
        match self.consensus.inner.durability.no_part() {
            None => Ok(()),
            Some(why @ NonVotingReason::Asking) => Err(Status::unavailable(why.to_string())),
            Some(why) => Err(Status::failed_precondition(why.to_string())),
        }
    }

    fn of_epoch(&self, mut refused: Status, epoch: EpochId) -> Status {
        if let Ok(epoch) = epoch.to_string().parse() {
            refused.metadata_mut().insert(header::RECOVERY_EPOCH, epoch);
        }
        refused
    }

    /// Builds a response that carries this node's storage id.
    fn answer<T>(&self, message: T) -> Response<T> {
        let mut response = Response::new(message);
        response.metadata_mut().insert_bin(STORAGE_ID, self.directory().own_metadata());
        response
    }

    fn directory(&self) -> &Directory {
        self.consensus.directory()
    }

    /// Records the watermarks (each member's last acknowledged entry) from a leader's message.
    /// Rejects the message if they show that this node has lost acknowledged entries.
    fn learn(&self, message: &mut peer::AppendRequest) -> Result<(), Status> {
        let told = std::mem::take(&mut message.watermarks).into_iter().map(wire::watermark_in);
        let told = told.collect::<Result<Vec<_>, _>>().map_err(refused)?;
        self.consensus.inner.durability.learn(told);
        self.takes_part()
    }

    /// Records that a leader's message has arrived, and updates the estimate of how stale this
    /// node's state is.
    fn heard(&self, message: &peer::AppendRequest) {
        if let Some(leader) = message.vote.and_then(|vote| vote.leader_id) {
            self.consensus.inner.peers.timing.note_arrival(leader.node_id);
        }
        let committed = Some(message.committed_index).filter(|index| *index > 0);
        let applied = *self.consensus.inner.applied.index.borrow();
        let quorum_age = Duration::from_millis(message.quorum_age_ms);
        let freshness = self.consensus.freshness();
        freshness.heard(message.echoed_time, quorum_age, committed, applied);
        // An older release does not send the age of its last commit, so use the age of its last
        // quorum instead.
        let commit_age = message.commit_age_ms.map_or(quorum_age, Duration::from_millis);
        freshness.heard_of_commit(message.echoed_time, commit_age);
    }

    /// Builds the response to an append request. It includes this node's local time, and the last
    /// committed entry that is durable on this node.
    fn append_reply(&self, result: &AppendResult<TypeConfig>) -> peer::AppendReply {
        if !matches!(result, Err(AppendError::HigherVote(_))) {
            self.consensus.inner.peers.timing.note_leader_message();
        }
        let own_time = self.consensus.freshness().own_time();
        let held = self.consensus.inner.durability.own_held();
        peer::AppendReply { own_time, held, ..wire::append_result_out(result) }
    }

    fn raft(&self) -> &Raft {
        self.consensus.raft()
    }

    #[cfg(feature = "planted")]
    fn with_a_log_as_long(&self, mut asked: VoteRequest<TypeConfig>) -> VoteRequest<TypeConfig> {
        if crate::planted::is(crate::planted::Bug::ShortLogElected) {
            asked.last_log_id = asked.last_log_id.max(self.consensus.inner.log.last_log_id());
        }
        asked
    }
}

#[tonic::async_trait]
impl RaftService for PeerService {
    type StreamAppendStream = Replies<peer::AppendReply>;

    async fn stream_append(
        &self,
        request: Request<Streaming<peer::AppendRequest>>,
    ) -> Result<Response<Self::StreamAppendStream>, Status> {
        let caller = Caller::of(self.admit_leading(&request)?, &request)?;
        // If the stream breaks or carries a malformed message, simply end it. The leader then opens
        // a new stream.
        let stream = (request.into_inner(), self.clone(), caller);
        let input = futures::stream::unfold(stream, |(mut stream, service, caller)| async move {
            let mut message = stream.message().await.ok().flatten()?;
            service.learn(&mut message).ok()?;
            service.incarnations.check(&caller).ok()?;
            service.heard(&message);
            match wire::append_in(message) {
                Ok(request) => Some((request, (stream, service, caller))),
                Err(error) => {
                    tracing::warn!(%error, "append stream ended");
                    None
                }
            }
        });
        let results = self.raft().stream_append(Box::pin(input));
        let service = self.clone();
        let replies: Self::StreamAppendStream = Box::pin(results.map(move |result| match result {
            Ok(result) => Ok(service.append_reply(&result)),
            Err(fatal) => Err(stopped(fatal)),
        }));
        Ok(self.answer(replies))
    }

    async fn append(
        &self,
        mut request: Request<peer::AppendRequest>,
    ) -> Result<Response<peer::AppendReply>, Status> {
        self.admit_leading(&request)?;
        self.learn(request.get_mut())?;
        self.heard(request.get_ref());
        let rpc = wire::append_in(request.into_inner()).map_err(refused)?;
        let result = self.raft().append_entries(rpc).await.map_err(stopped)?;
        Ok(self.answer(self.append_reply(&result)))
    }

    async fn vote(
        &self,
        request: Request<peer::VoteRequest>,
    ) -> Result<Response<peer::VoteReply>, Status> {
        let rpc = self.admit_candidate(request)?;
        let reply = self.raft().vote(rpc).await.map_err(stopped)?;
        if reply.vote_granted {
            self.consensus.inner.peers.timing.note_vote();
        }
        Ok(self.answer(wire::vote_reply_out(&reply)))
    }

    async fn pre_vote(
        &self,
        request: Request<peer::VoteRequest>,
    ) -> Result<Response<peer::VoteReply>, Status> {
        let rpc = self.admit_candidate(request)?;
        let mut reply = self.raft().pre_vote(rpc.clone()).await.map_err(stopped)?;
        if rpc.leadership_transfer_from.is_some() {
            reply.vote_granted = self.consensus.grants_early_pre_vote(&rpc, &reply).await;
        }
        Ok(self.answer(wire::vote_reply_out(&reply)))
    }

    async fn offer_snapshot(
        &self,
        request: Request<peer::SnapshotOffer>,
    ) -> Result<Response<peer::SnapshotHeld>, Status> {
        let sender = self.admit_leading(&request)?;
        let manifest = request.into_inner().manifest;
        Ok(self.answer(receive::held(&self.snapshots, sender, manifest).await?))
    }

    async fn install_snapshot(
        &self,
        request: Request<Streaming<peer::SnapshotPart>>,
    ) -> Result<Response<peer::SnapshotReply>, Status> {
        let sender = self.admit_leading(&request)?;
        let (raft, snapshots) = (self.raft().clone(), self.snapshots.clone());
        let then = move |header, folder: SnapshotFolder| async move {
            let arrived = folder.path.clone();
            let installed = install(&raft, header, folder).await;
            snapshots.discard(&arrived);
            installed
        };
        let stream = request.into_inner();
        let vote = receive::receive(&self.snapshots, sender, stream, then).await?;
        Ok(self.answer(peer::SnapshotReply { vote: Some(wire::vote_out(&vote)) }))
    }

    async fn transfer_leader(
        &self,
        request: Request<peer::TransferLeaderRequest>,
    ) -> Result<Response<peer::TransferLeaderReply>, Status> {
        self.admit(&request)?;
        let rpc = wire::transfer_in(request.into_inner()).map_err(refused)?;
        let reply = self.raft().handle_transfer_leader(rpc).await.map_err(stopped)?;
        Ok(self.answer(wire::transfer_reply_out(&reply)))
    }

    async fn read_index(
        &self,
        request: Request<peer::ReadIndexRequest>,
    ) -> Result<Response<peer::ReadIndexReply>, Status> {
        self.admit(&request)?;
        let log_index = self
            .consensus
            .read_gate()
            .leader_round()
            .await
            .map_err(|why| Status::unavailable(format!("{why:?}")))?;
        Ok(self.answer(peer::ReadIndexReply { term: self.consensus.status().term, log_index }))
    }

    async fn confirm_leader(
        &self,
        request: Request<peer::ConfirmLeaderRequest>,
    ) -> Result<Response<peer::ConfirmLeaderReply>, Status> {
        self.admit_leading(&request)?;
        let vote = wire::vote_in(request.into_inner().vote).map_err(refused)?;
        let confirmed = leadership::acknowledges(self.raft(), &vote)
            .await
            .map_err(|why| Status::unavailable(format!("{why:?}")))?;
        Ok(self.answer(peer::ConfirmLeaderReply { confirmed }))
    }

    async fn hello(
        &self,
        request: Request<peer::HelloRequest>,
    ) -> Result<Response<peer::HelloReply>, Status> {
        // Respond even if this node may not vote, because a recovery uses this call to check
        // whether a node is alive. However, only a known member may ask this node to promise to
        // join a bootstrap, because that promise is binding.
        let is_binding = request.get_ref().promise_bootstrap;
        let check = if is_binding { Directory::check } else { Directory::check_asking };
        let caller = self.admit_of_epoch(&request, check)?;
        if is_binding && self.consensus.is_repairing() {
            // The empty log of such a node must not pass for the log of a new node.
            return Err(Status::failed_precondition(NonVotingReason::Repairing.to_string()));
        }
        let inner = &self.consensus.inner;
        if request.get_ref().stopping {
            inner.peer_health.stops(caller);
        }
        let promised_to = if is_binding { inner.promise.keep(caller) } else { 0 };
        if promised_to == caller {
            self.consensus.suspend_elections(caller);
        }
        let (durability, time) = (&inner.durability, time());
        Ok(self.answer(peer::HelloReply {
            cluster_id: self.config.cluster_id.clone(),
            node_id: self.config.node.id,
            layout: self.config.layout.as_str().to_owned(),
            has_log: self.consensus.has_log(),
            promised_to,
            storage_id: self.directory().own_storage_id(),
            clock_ms: time.now_ms,
            clock_step_ms: time.step_ms(),
            clock_deviation_ms: time.deviation_ms,
            clock_trust: inner.clock.trust.level(time).into(),
            rules_known: self.config.rules_known,
            version: env!("CARGO_PKG_VERSION").to_owned(),
            city: self.config.node.city.clone(),
            recovery_epoch: self.directory().recovery_epoch(),
            last_log_index: self.consensus.status().last_log_index,
            later_epoch: self.directory().later_epoch().unwrap_or(0),
            stopping: inner.stopping.load(Ordering::Relaxed),
            copies: Some(inner.copies.made()),
            alarm_codes: self.consensus.own_alarms(),
            you_held: durability.held_by(caller).as_ref().map(wire::log_id_out),
            lacks: durability.lacked().as_ref().map(wire::log_id_out),
        }))
    }

    async fn cosign(
        &self,
        request: Request<peer::CosignRequest>,
    ) -> Result<Response<peer::CosignReply>, Status> {
        self.admit_leading(&request)?;
        let peer::CosignRequest { policy_event, checkpoint } = request.into_inner();
        let checkpoint = checkpoint.parse().map_err(|_| {
            Status::invalid_argument("the text to be signed is not a valid log checkpoint")
        })?;
        let signed = self.consensus.cosign_detached(policy_event, checkpoint).await;
        let signature = signed.map_err(Status::failed_precondition)?.to_string();
        Ok(self.answer(peer::CosignReply { signature }))
    }

    async fn get_replica_state(
        &self,
        request: Request<peer::ReplicaStateRequest>,
    ) -> Result<Response<peer::ReplicaState>, Status> {
        // Respond even if this node may not vote, because the caller must learn that it does not lead.
        self.admit_of_epoch(&request, Directory::check_asking)?;
        Ok(self.answer(donor::state(&self.consensus).await?))
    }

    async fn describe_snapshot(
        &self,
        request: Request<peer::DescribeSnapshotRequest>,
    ) -> Result<Response<peer::SnapshotOffer>, Status> {
        self.admit(&request)?;
        let manifest = donor::snapshot(&self.snapshots).await?.map(|(_, manifest)| manifest);
        Ok(self.answer(peer::SnapshotOffer { manifest: manifest.unwrap_or_default() }))
    }

    type FetchSnapshotStream = Replies<peer::SnapshotPart>;

    async fn fetch_snapshot(
        &self,
        request: Request<peer::FetchSnapshotRequest>,
    ) -> Result<Response<Self::FetchSnapshotStream>, Status> {
        self.admit(&request)?;
        let parts = donor::snapshot_parts(&self.consensus, &self.snapshots, request.into_inner());
        let parts: Self::FetchSnapshotStream = Box::pin(parts.await?.map(Ok));
        Ok(self.answer(parts))
    }

    async fn fetch_entries(
        &self,
        request: Request<peer::FetchEntriesRequest>,
    ) -> Result<Response<peer::FetchEntriesReply>, Status> {
        self.admit(&request)?;
        Ok(self.answer(donor::entries(&self.consensus, request.into_inner()).await?))
    }

    async fn is_member(
        &self,
        request: Request<peer::IsMemberRequest>,
    ) -> Result<Response<peer::IsMemberReply>, Status> {
        self.admit(&request)?;
        let is_member = self.consensus.is_member(request.get_ref().node_id);
        Ok(self.answer(peer::IsMemberReply { is_member }))
    }

    async fn get_revocation_lists(
        &self,
        request: Request<peer::RevocationListsRequest>,
    ) -> Result<Response<peer::RevocationListsReply>, Status> {
        // Any node of this cluster may fetch the revocation lists, which are not secret. A new node
        // needs them before it is admitted, and a node in an older recovery epoch needs them for as
        // long as it runs.
        self.admit_of_cluster(&request)?;
        Ok(self.answer(self.consensus.inner.peers.list_exchange().respond(request.get_ref())))
    }

    async fn epoch_proof(
        &self,
        request: Request<peer::EpochProofRequest>,
    ) -> Result<Response<peer::EpochProofReply>, Status> {
        self.admit_of_cluster(&request)?;
        let reply = self.consensus.exchange_epoch_proofs(request.into_inner());
        Ok(self.answer(reply.map_err(|error| Status::internal(error.to_string()))?))
    }
}
