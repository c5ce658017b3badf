//! The handle through which the node's services use the replicated log.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use openraft::async_runtime::WatchReceiver as _;
use openraft::{RaftMetrics, ServerState};
use registry_ledger::{Answer, FIRST_RULES};
use registry_proto::registry::Counters;
use registry_proto::storage::LogCommand;
use registry_proto::storage::log_command::Command;
use tokio::sync::{RwLock, RwLockReadGuard};
use tokio::time::Instant;

use super::batcher::Batcher;
use super::clocks::clock::ComparedClock;
use super::copies::last_copied::Copies;
use super::erased::ErasedArc;
use super::founding::bootstrap::Promise;
use super::membership::directory::Directory;
use super::membership::fitness::KnownAlarms;
use super::membership::leadership_transfer::heard;
use super::membership::peer_health::PeerHealth;
use super::membership::strangers::UnknownPeers;
use super::membership::voters;
use super::peers::network::Peers;
use super::progress::commits::{self, Commits};
use super::progress::durability::Durability;
use super::progress::outages::Outages;
use super::proofs::checkpoints::Checkpoints;
use super::proofs::cosigner::Cosigner;
use super::reads::freshness::Freshness;
use super::reads::read_gate::{ReadGate, ReadPriority};
use super::recovery::split::Rivals;
use super::recovery::survivors::Recovering;
use super::repair::Repair;
use super::rules;
use super::state_machine::Applied;
use super::view::LedgerView;
use crate::config::Config;
use crate::consensus_types::TypeConfig;
use crate::raft::Raft;
use crate::raft::elections::connections::PeerConnections;
use crate::raft::elections::early::EarlyGrant;
use crate::storage::{Journal, LogStore};

/// Delay before retrying a command that this node proposes itself.
const RETRY_AFTER: Duration = Duration::from_millis(50);

/// Why a request has no response. Only `OutcomeUnknown` means that a command may still be applied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Unavailable {
    /// This node is not the leader. Nothing was proposed.
    NotLeader {
        /// The leader, if this node knows it.
        leader_id: Option<u64>,
    },
    /// No quorum is reachable. Nothing was read or proposed.
    NoQuorum,
    /// This follower does not keep up with the leader's commits, so it ends its endless streams.
    Lagging,
    /// The cluster was recovered without this node. Nothing was proposed or read.
    Superseded {
        /// The cluster's newer recovery epoch.
        by_epoch: u64,
    },
    /// This node has lost log entries that it acknowledged. Nothing was proposed or read.
    Fenced,
    /// This node's data is damaged, and is being replaced. Nothing was proposed or read.
    Repairing,
    /// The command was proposed and may still commit: retry with the same request id.
    OutcomeUnknown,
    /// The queue is full. Nothing was proposed.
    Overloaded,
    /// The caller's stored responses have reached their limit. Nothing was proposed.
    ResponsesAtLimit { limit_bytes: u64 },
    /// The node is stopping; nothing was proposed.
    Stopped,
    /// This process serves a read-only copy and is not a cluster member. Nothing was proposed, and
    /// the cluster may have newer data.
    ReadOnlyCopy,
}

/// This node's view of the cluster.
pub(crate) struct RaftStatus {
    pub(crate) state: &'static str,
    pub(crate) term: u64,
    pub(crate) leader_id: Option<u64>,
    pub(crate) last_log_index: u64,
    pub(crate) snapshot_log_index: u64,
    pub(crate) purged_log_index: u64,
    pub(crate) voter_sets: Vec<Vec<u64>>,
    pub(crate) quorum_age: Option<Duration>,
    /// Time since the last commit that this node knows of.
    pub(crate) commit_age: Option<Duration>,
    /// Time since the last known commit, or since startup. `None` unless that time is so long that
    /// the node counts as stalled.
    pub(crate) commits_stall: Option<Duration>,
    /// How long the pending log write has been waiting for the disk.
    pub(crate) log_write_age: Option<Duration>,
    /// How far this node's clock is ahead of a majority of the voters. `None` if it is not ahead.
    pub(crate) clock_ahead_ms: Option<i64>,
    /// How far this node's clock is behind a majority of the voters. `None` if it is not behind.
    pub(crate) clock_behind_ms: Option<i64>,
    /// Voters that are rejected because they came back with a different data folder.
    pub(crate) forgetful: Vec<u64>,
    /// Members that have lost log entries that they acknowledged. The list may include this node.
    pub(crate) lacking: Vec<u64>,
    /// Members that did not respond to this node's latest request.
    pub(crate) unreachable: Vec<u64>,
    /// Members that have not responded to this node for several seconds.
    pub(crate) long_unreachable: Vec<u64>,
    /// Voters that have not responded to this leader for several seconds.
    pub(crate) unreachable_voters: Vec<u64>,
    /// Members that announced a clean stop and have not responded since.
    pub(crate) stopped: Vec<u64>,
    /// Members that persistently lag behind this leader's commit index, and for how long.
    pub(crate) lagging: Vec<(u64, Duration)>,
    /// Members that, under this leader, repeatedly lagged so far that the entries they needed were
    /// purged from the log.
    pub(crate) too_slow: Vec<u64>,
    /// The newest rules version of this leader's release. `None` on other nodes.
    pub(crate) rules_of_leader: Option<u32>,
    /// Members whose round-trip time is at least the heartbeat interval, each with its round-trip
    /// time.
    pub(crate) distant: Vec<(u64, Duration)>,
    pub(crate) membership_as_layout: bool,
    /// Each member's id and match index. Empty unless this node is the leader.
    pub(crate) matched: Vec<(u64, u64)>,
    pub(crate) counters: Counters,
}

pub(super) struct Inner {
    pub(super) config: Arc<Config>,
    pub(super) raft: Raft,
    pub(super) peers: Peers,
    pub(super) applied: Arc<Applied>,
    pub(super) log: LogStore,
    pub(super) batcher: Batcher,
    pub(super) clock: Arc<ComparedClock>,
    pub(super) commits: Commits,
    pub(super) outages: Outages,
    pub(super) peer_health: PeerHealth,
    pub(super) known_alarms: KnownAlarms,
    pub(super) connections: PeerConnections,
    pub(super) early_grant: EarlyGrant,
    pub(super) copies: Copies,
    /// Whether this node has been asked to stop.
    pub(super) stopping: AtomicBool,
    pub(super) read_gate: ReadGate,
    pub(super) directory: Directory,
    pub(super) durability: Arc<Durability>,
    pub(super) freshness: Arc<Freshness>,
    pub(super) promise: Promise,
    /// Held while this node activates rules, so that no version is proposed twice.
    pub(super) activation: tokio::sync::Mutex<()>,
    pub(super) recovering: Recovering,
    pub(super) rivals: Rivals,
    pub(super) repair: Repair,
    pub(super) strangers: UnknownPeers,
    pub(super) cosigner: Cosigner,
    pub(super) checkpoints: Checkpoints,
}

/// A handle to this node's Raft instance and applied state. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Consensus {
    pub(super) inner: ErasedArc<Inner>,
}

impl Consensus {
    /// Proposes a command in this leader's own name, and waits for the response.
    pub(super) async fn propose_own(&self, command: Command) -> anyhow::Result<Answer> {
        let actor = format!("node/{}", self.inner.config.node.id);
        self.propose_as(actor, command, Duration::ZERO).await
    }

    /// Proposes a command in the name of `actor`. While the cluster is unavailable, it retries with
    /// the same request id until the timeout `patience` has passed.
    pub(super) async fn propose_as(
        &self,
        actor: String,
        command: Command,
        patience: Duration,
    ) -> anyhow::Result<Answer> {
        let command = LogCommand { actor, command: Some(command), ..Default::default() };
        let begun = Instant::now();
        loop {
            match self.propose(command.clone())?.await {
                Ok(answer) => return Ok(answer),
                Err(why) if begun.elapsed() >= patience => anyhow::bail!("{why:?}"),
                Err(_) => tokio::time::sleep(RETRY_AFTER).await,
            }
        }
    }

    /// Returns the rules version in force in the applied state, and the newest version that this
    /// node supports.
    pub(crate) fn rules(&self) -> rules::Rules {
        let topology = self.inner.applied.topology.borrow();
        let in_force = topology.as_ref().map_or(FIRST_RULES, |topology| topology.rules_version);
        rules::Rules { in_force, known: self.inner.config.rules_known }
    }

    /// Returns whether this leader has applied an entry of its own term, and therefore everything
    /// committed before its election.
    pub(super) fn has_applied_own(&self) -> bool {
        let metrics = self.inner.raft.metrics();
        let metrics = metrics.borrow_watched();
        metrics.last_applied.is_some_and(|id| id.leader_id == metrics.vote.leader_id)
    }

    /// Waits until this node has applied everything that was committed at the time of the call.
    /// Concurrent readers share one quorum round.
    pub(crate) async fn read_barrier(&self, priority: ReadPriority) -> Result<(), Unavailable> {
        self.serves()?;
        // The leader waits for its own quorum round directly. If it used the queue for followers as
        // well, a read could wait for two round intervals.
        let gate = &self.inner.read_gate;
        let log_index = match priority {
            ReadPriority::Low => gate.low_priority_round().await,
            ReadPriority::Normal if self.leads() => gate.leader_round().await,
            ReadPriority::Normal => gate.round().await,
        }?;
        #[cfg(feature = "planted")]
        if crate::planted::is(crate::planted::Bug::ReadBeforeApplied) {
            return Ok(());
        }
        let mut applied = self.inner.applied.index.subscribe();
        let reached = applied.wait_for(|index| *index >= log_index);
        match tokio::time::timeout(self.request_timeout(), reached).await {
            Ok(Ok(_)) => Ok(()),
            Ok(Err(_)) => Err(Unavailable::Stopped),
            Err(_) => Err(Unavailable::NoQuorum),
        }
    }

    /// Returns whether this leader has not heard from a quorum for longer than the leader lease. If
    /// so, a new proposal would only time out.
    pub(super) fn has_lost_quorum(&self) -> bool {
        let lease = Duration::from_millis(self.inner.config.raft.election_timeout_max_ms);
        self.inner.freshness.own_quorum_age().is_some_and(|age| age > lease)
    }

    /// Fails if this node must not serve clients: the cluster was recovered without it (superseded),
    /// it has lost acknowledged entries (fenced), or it is being refilled from its peers.
    pub(crate) fn serves(&self) -> Result<(), Unavailable> {
        match (self.directory().later_epoch(), self.lacks()) {
            (Some(by_epoch), _) => Err(Unavailable::Superseded { by_epoch }),
            (None, Some(_)) => Err(Unavailable::Fenced),
            (None, None) if self.is_repairing() => Err(Unavailable::Repairing),
            (None, None) => Ok(()),
        }
    }

    /// Returns the index of an entry that this node acknowledged but no longer has, if any. A node
    /// with such an entry is fenced.
    pub(crate) fn lacks(&self) -> Option<u64> {
        self.inner.durability.lacks()
    }

    /// Returns the members that have lost acknowledged log entries.
    fn lacking(&self) -> Vec<u64> {
        let own = self.lacks().map(|_| self.inner.config.node.id);
        let fenced = self.inner.peer_health.fenced();
        let others = fenced.into_iter().chain(self.inner.durability.lacking());
        own.into_iter().chain(others).collect::<BTreeSet<u64>>().into_iter().collect()
    }

    /// Returns the directory of members and their addresses.
    pub(crate) fn directory(&self) -> &Directory {
        &self.inner.directory
    }

    /// Returns the tracker of how stale this node's state may be.
    pub(crate) fn freshness(&self) -> &Freshness {
        &self.inner.freshness
    }

    /// Returns the tracker of the latest backup and archive times.
    pub(crate) fn copies(&self) -> &Copies {
        &self.inner.copies
    }

    /// Returns the ledger as applied on this node.
    pub(crate) fn ledger(&self) -> &RwLock<LedgerView> {
        &self.inner.applied.view
    }

    /// See [`Applied::wait_for_view`].
    pub(crate) fn wait_for_ledger(&self) -> RwLockReadGuard<'_, LedgerView> {
        self.inner.applied.wait_for_view()
    }

    /// Returns the journal of all events applied on this node.
    pub(crate) fn journal(&self) -> &Journal {
        &self.inner.applied.journal
    }

    /// Returns whether this node has applied the cluster's genesis.
    pub(crate) fn has_genesis(&self) -> bool {
        self.inner.applied.genesis.get().is_some()
    }

    /// Returns the leader, if this node knows it.
    pub(crate) fn current_leader(&self) -> Option<u64> {
        self.inner.raft.metrics().borrow_watched().current_leader
    }

    /// Returns the latest term that this node knows of.
    pub(crate) fn term(&self) -> u64 {
        self.inner.raft.metrics().borrow_watched().current_term
    }

    /// Returns whether this node believes that it is the leader.
    pub(crate) fn leads(&self) -> bool {
        self.current_leader() == Some(self.inner.config.node.id)
    }

    /// Returns whether this node's log is non-empty.
    pub(crate) fn has_log(&self) -> bool {
        !self.inner.log.is_empty()
    }

    pub(super) fn raft(&self) -> &Raft {
        &self.inner.raft
    }

    pub(super) fn read_gate(&self) -> &ReadGate {
        &self.inner.read_gate
    }

    pub(super) fn request_timeout(&self) -> Duration {
        Duration::from_millis(self.inner.config.limits.request_timeout_ms)
    }

    /// Returns this node's local view of the cluster. Needs no quorum.
    pub(crate) fn status(&self) -> RaftStatus {
        let metrics = self.inner.raft.metrics().borrow_watched().clone();
        self.note_commits(&metrics);
        let index =
            |id: &Option<crate::consensus_types::LogId>| id.as_ref().map_or(0, |id| id.index);
        let joint = metrics.membership_config.membership().get_joint_config();
        let matched = metrics.replication.iter().flatten();
        let heartbeat_ms = self.inner.config.raft.heartbeat_interval_ms;
        let is_superseded = self.directory().later_epoch().is_some();
        let is_fenced = self.lacks().is_some();
        let step_ms = self.inner.clock.lone_step_ms();
        RaftStatus {
            state: match metrics.state {
                _ if is_superseded => "aside",
                _ if is_fenced => "fenced",
                _ if self.is_repairing() => "repairing",
                ServerState::Leader => "leader",
                ServerState::Follower => "follower",
                ServerState::Candidate => "candidate",
                ServerState::Learner => "learner",
                ServerState::Shutdown => "stopped",
            },
            term: metrics.current_term,
            leader_id: metrics.current_leader.filter(|_| !is_superseded && !is_fenced),
            last_log_index: metrics.last_log_index.unwrap_or(0),
            snapshot_log_index: index(&metrics.snapshot),
            purged_log_index: index(&metrics.purged),
            voter_sets: joint.iter().map(|set| set.iter().copied().collect()).collect(),
            quorum_age: self.inner.freshness.quorum_age(),
            commit_age: self.inner.freshness.commit_age(),
            commits_stall: self.commits_stall(),
            log_write_age: self.inner.log.write_age(),
            clock_ahead_ms: self.inner.clock.ahead_ms().or(step_ms.filter(|ms| *ms > 0)),
            clock_behind_ms: self
                .inner
                .clock
                .behind_ms()
                .or(step_ms.filter(|ms| *ms < 0).map(i64::saturating_neg)),
            forgetful: self.inner.peer_health.forgetful(),
            lacking: self.lacking(),
            unreachable: self.inner.peer_health.unreachable(),
            long_unreachable: self.inner.peer_health.long_unreachable(),
            unreachable_voters: self.unreachable_voters(&metrics),
            stopped: self.inner.peer_health.stopped(),
            lagging: self.lagging(&metrics),
            too_slow: self.too_slow(&metrics),
            rules_of_leader: (metrics.state == ServerState::Leader)
                .then_some(self.inner.config.rules_known),
            distant: self.inner.peer_health.beyond(Duration::from_millis(heartbeat_ms)),
            membership_as_layout: voters::is_as_layout(
                &self.inner.config,
                self.directory().topology().as_deref(),
                joint,
            ),
            matched: matched.map(|(id, log_id)| (*id, index(log_id))).collect(),
            counters: self.counters(),
        }
    }

    fn commits_stall(&self) -> Option<Duration> {
        let limit = commits::stall_after(&self.inner.config.raft);
        let without = self.inner.freshness.without_commit();
        (self.has_genesis() && without > limit).then_some(without)
    }

    /// Returns the voters that this leader repeatedly failed to reach with hello requests. A voter
    /// that has recently responded to a heartbeat is left out.
    fn unreachable_voters(&self, metrics: &RaftMetrics<TypeConfig>) -> Vec<u64> {
        if metrics.state != ServerState::Leader {
            return Vec::new();
        }
        let voters: BTreeSet<u64> = metrics.membership_config.membership().voter_ids().collect();
        let mut unreachable = self.inner.peer_health.repeatedly_unreachable();
        unreachable.retain(|id| voters.contains(id) && !heard(metrics, *id));
        unreachable
    }

    fn counters(&self) -> Counters {
        let log = self.inner.log.counters();
        let applied = &self.inner.applied;
        let rounds = self.inner.read_gate.rounds();
        Counters {
            log_fsyncs: log.fsyncs.load(Ordering::Relaxed),
            log_fsync_total_us: log.fsync_total_us.load(Ordering::Relaxed),
            log_fsync_recent_us: log.recent_fsync_us(),
            log_appended_entries: log.appended_entries.load(Ordering::Relaxed),
            log_appended_bytes: log.appended_bytes.load(Ordering::Relaxed),
            proposals: self.inner.batcher.proposals(),
            commands_applied: applied.commands.load(Ordering::Relaxed),
            snapshots_installed: applied.snapshots_installed.load(Ordering::Relaxed),
            read_rounds: rounds.count.load(Ordering::Relaxed),
            read_round_total_us: rounds.total_us.load(Ordering::Relaxed),
        }
    }
}
