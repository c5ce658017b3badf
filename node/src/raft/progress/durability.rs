//! Detects nodes that have lost acknowledged log entries, for example after a VM snapshot was
//! restored.
//!
//! Such a node cannot detect this itself, because its own metadata was rolled back too. The leader
//! therefore sends each member's highest acknowledged, committed entry (its watermark) with every
//! heartbeat, and all members persist it. A watermark never decreases: no leader overwrites a
//! committed entry, and a snapshot counts as the entries that it covers. A node whose log ends
//! before its watermark is fenced: it stops voting and acknowledging (decision 13).
//!
//! - Only committed entries count, so a node is not fenced when a new leader truncates its log.
//! - Watermarks are persisted with the log, at most once per second. No write waits for them.
//! - A starting node asks its peers for its watermark before it votes or acknowledges. It waits up
//!   to five seconds for a majority of each city to respond. This is the startup check.
//! - Fencing survives a restart. The check also runs continuously, because a machine may be rolled
//!   back together with its memory.
//! - A recovery has lost nothing if enough survivors have reached every watermark known for them.
//!   The watermarks must come from a node that a majority of each city has confirmed, and that has
//!   not restarted since. Otherwise the command reports which entries may be lost.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::OnceLock;
use std::time::Duration;

use openraft::async_runtime::WatchReceiver as _;
use parking_lot::Mutex;
use registry_proto::registry::{Evidence, HeldLog};
use registry_proto::{LogPosition, peer};
use registry_wording::error_texts;
use tokio::sync::Notify;
use tokio::time::Instant;

use crate::consensus_types::wire;
use crate::consensus_types::{LeaderId, LogId};
use crate::raft::Raft;
use crate::raft::consensus::Consensus;
use crate::raft::quorum::is_quorum;
use crate::storage::recovery::epoch::EpochId;
use crate::storage::{LogStore, StorageError, Watermarks};

/// Interval between writes of the watermarks (each member's last acknowledged entry) to disk. If
/// all nodes lose power, the updates of the last interval may be lost.
const INTERVAL: Duration = Duration::from_secs(1);
/// How long a starting node waits for its peers to confirm that it has lost no entries.
///
/// The peers may never respond, because the log may list voters that were replaced long ago. The
/// node then checks its log later, against the leader's messages.
const STARTUP_CHECK_TIMEOUT: Duration = Duration::from_secs(5);

/// Why this node neither votes nor acknowledges entries.
#[error_texts]
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum NonVotingReason {
    /// The node has just started, and is asking its peers which entries it had acknowledged.
    #[error(
        "this node has just started, and is checking with its peers that its log still has \
         every entry that it acknowledged"
    )]
    Asking,
    /// The node runs on an empty log, until it restarts with a copy of a peer's data.
    #[error("this node's data is damaged, and is being replaced with a copy from its peers")]
    Repairing,
    /// The node has lost acknowledged entries. This state is permanent.
    #[error(
        "this node is fenced (it no longer votes or serves), because it had acknowledged log \
         entry {lacks}, which is now missing from its log; replace the node (`registryctl \
         runbook node-replaced`)"
    )]
    Fenced {
        /// Index of the last entry that the node is known to have acknowledged.
        lacks: u64,
    },
}

/// Tracks each member's watermark (the last committed entry that it acknowledged), and whether this
/// node may vote.
pub(crate) struct Durability {
    own: u64,
    log: LogStore,
    raft: OnceLock<Raft>,
    state: Mutex<State>,
    /// Signals that the watermarks must be persisted without delay.
    urgent: Notify,
}

struct State {
    watermarks: Watermarks,
    is_written: bool,
    no_part: Option<NonVotingReason>,
    /// Whether a majority of each city has confirmed that this node lost no entries. Not persisted
    /// across restarts.
    is_confirmed: bool,
    /// Peers that rejected an append because they no longer have an entry that they had
    /// acknowledged. The leader must track them, because an older release does not fence itself.
    lacking: BTreeSet<u64>,
}

impl Durability {
    /// Loads each member's watermark (its last acknowledged entry) from the log store.
    pub(in crate::raft) fn open(
        own: u64,
        epoch: EpochId,
        log: LogStore,
    ) -> Result<Self, StorageError> {
        let watermarks = log.watermarks(epoch)?;
        // A node with an empty log skips the startup check, because it has nothing to lose.
        let is_new = log.is_empty();
        let state = State {
            watermarks,
            is_written: true,
            no_part: (!is_new).then_some(NonVotingReason::Asking),
            is_confirmed: is_new,
            lacking: BTreeSet::new(),
        };
        let (raft, urgent) = (OnceLock::new(), Notify::new());
        let known = Self { own, log, raft, state: state.into(), urgent };
        known.judge(&mut known.state.lock());
        Ok(known)
    }

    /// Attaches the Raft instance. It is used to read the followers' match indexes, and to stop
    /// this node's heartbeats and elections if the node is fenced.
    pub(in crate::raft) fn of(&self, raft: &Raft) {
        // Called once, right after the Raft instance is created.
        let _ = self.raft.set(raft.clone());
        if matches!(self.no_part(), Some(NonVotingReason::Fenced { .. })) {
            self.fall_silent();
        }
    }

    /// Keeps this node from voting and acknowledging for as long as it runs, because its empty log
    /// only stands in for a damaged log.
    pub(in crate::raft) fn abstain_for_repair(&self) {
        let mut state = self.state.lock();
        (state.no_part, state.is_confirmed) = (Some(NonVotingReason::Repairing), false);
    }

    /// Returns why this node may not vote, or `None` if it may.
    pub(crate) fn no_part(&self) -> Option<NonVotingReason> {
        self.state.lock().no_part
    }

    /// Returns the index of an entry that this node acknowledged but no longer has, if any. A node
    /// with such an entry is fenced.
    pub(crate) fn lacks(&self) -> Option<u64> {
        match self.no_part()? {
            NonVotingReason::Fenced { lacks } => Some(lacks),
            NonVotingReason::Asking | NonVotingReason::Repairing => None,
        }
    }

    /// If this node is fenced, returns the log id of the entry that it acknowledged and then lost.
    pub(in crate::raft) fn lacked(&self) -> Option<LogId> {
        let state = self.state.lock();
        let is_fenced = matches!(state.no_part, Some(NonVotingReason::Fenced { .. }));
        state.watermarks.get(&self.own).filter(|_| is_fenced).copied()
    }

    /// Returns the peers that this node, as leader, found to have lost acknowledged entries.
    pub(in crate::raft) fn lacking(&self) -> Vec<u64> {
        self.state.lock().lacking.iter().copied().collect()
    }

    /// Returns the last committed entry that is durable on this node, which the node reports to the
    /// leader.
    pub(in crate::raft) fn own_held(&self) -> Option<peer::LogId> {
        self.log.held().as_ref().map(wire::log_id_out)
    }

    /// Returns a member's watermark: the last committed entry that the member is known to have
    /// acknowledged.
    pub(in crate::raft) fn held_by(&self, node_id: u64) -> Option<LogId> {
        self.learn(self.of_followers());
        self.state.lock().watermarks.get(&node_id).copied()
    }

    /// Returns every member's watermark (its last acknowledged, committed entry), for the leader to
    /// send to its followers.
    pub(in crate::raft) fn told(&self) -> Vec<peer::Watermark> {
        self.learn(self.of_followers());
        let state = self.state.lock();
        let members = state.watermarks.iter();
        let told = |(node_id, held): (&u64, &LogId)| {
            let (node_id, held) = (*node_id, Some(wire::log_id_out(held)));
            peer::Watermark { node_id, held }
        };
        members.map(told).collect()
    }

    /// Raises the members' watermarks (their last acknowledged entries) to the given values. Fences
    /// this node if its log ends before its own watermark.
    pub(in crate::raft) fn learn(&self, told: impl IntoIterator<Item = (u64, LogId)>) {
        let mut state = self.state.lock();
        for (node_id, held) in told {
            if state.watermarks.get(&node_id) < Some(&held) {
                state.watermarks.insert(node_id, held);
                state.is_written = false;
            }
        }
        self.judge(&mut state);
    }

    /// Returns each follower's match index, capped at the commit index. Empty unless this node is
    /// the leader.
    fn of_followers(&self) -> Vec<(u64, LogId)> {
        let Some(raft) = self.raft.get() else { return Vec::new() };
        let metrics = raft.metrics();
        let metrics = metrics.borrow_watched();
        let Some(committed) = metrics.cluster_committed.filter(|_| metrics.state.is_leader())
        else {
            return Vec::new();
        };
        let matched = metrics.replication.iter().flatten();
        matched.filter_map(|(id, matched)| Some((*id, (*matched)?.min(committed)))).collect()
    }

    /// Records the peers' responses to the startup check for lost entries.
    ///
    /// - `by` lists the peers that have responded. The check ends when they form a majority of
    ///   every set in `voter_sets`.
    /// - `known` lists the peers that also knew which entries this node had acknowledged. When they
    ///   form such a majority, this node's log counts as confirmed to be complete.
    pub(in crate::raft) fn answered(
        &self,
        by: &BTreeSet<u64>,
        known: &BTreeSet<u64>,
        voter_sets: &[BTreeSet<u64>],
    ) {
        let are_most = |answered: &BTreeSet<u64>| {
            is_quorum(voter_sets, |id| id == self.own || answered.contains(&id))
        };
        let mut state = self.state.lock();
        if state.no_part == Some(NonVotingReason::Asking) && are_most(by) {
            state.no_part = None;
        }
        state.is_confirmed |= state.no_part.is_none() && are_most(known);
    }

    /// Checks the log id that a follower reports to this leader.
    ///
    /// If the follower has an entry that this leader wrote but no longer has, the leader's machine
    /// was restored from a VM snapshot that included its memory. The leader is then fenced, because
    /// it would reuse that log id for different content.
    pub(in crate::raft) fn check_follower_log(&self, leader: LeaderId, held: Option<peer::LogId>) {
        let held = held.and_then(|held| wire::log_id_in(held).ok());
        if let Some(held) = held.filter(|held| held.leader_id == leader)
            && self.log.end() < Some(held)
        {
            self.learn([(self.own, held)]);
        }
    }

    /// Returns whether a follower that reported a conflict at entry `at` had already acknowledged
    /// that entry. If so, the follower has lost entries, and would reject every later append.
    pub(in crate::raft) fn has_refused(&self, node_id: u64, at: &LogId) -> bool {
        let mut state = self.state.lock();
        let lacks = state.watermarks.get(&node_id) >= Some(at);
        if lacks && state.lacking.insert(node_id) {
            tracing::error!(
                node_id,
                log_index = at.index,
                "a follower no longer has log entries that it had acknowledged: its disk was \
                 restored from an older copy; replace that node (`registryctl runbook \
                 node-replaced`)"
            );
        }
        lacks
    }

    /// Records that a follower accepted this leader's append.
    pub(in crate::raft) fn has_taken(&self, node_id: u64) {
        self.state.lock().lacking.remove(&node_id);
    }

    /// Returns the evidence that a recovery uses to rule out lost writes: each member's last
    /// acknowledged entry, and whether this node's own log was confirmed as complete.
    pub(crate) fn evidence(&self) -> Evidence {
        let state = self.state.lock();
        let held = state.watermarks.iter().map(|(node_id, held)| HeldLog {
            node_id: *node_id,
            term: held.leader_id.term,
            leader_node_id: held.leader_id.node_id,
            log_index: held.index,
        });
        Evidence { confirmed: state.is_confirmed, held: held.collect() }
    }

    /// Returns, for each member, the position that its log must reach if it has lost no
    /// acknowledged entries.
    pub(in crate::raft) fn positions(&self) -> BTreeMap<u64, LogPosition> {
        let of = |held: &LogId| (held.leader_id.term, held.leader_id.node_id, held.index);
        let state = self.state.lock();
        state.watermarks.iter().map(|(node_id, held)| (*node_id, of(held))).collect()
    }

    fn judge(&self, state: &mut State) {
        #[cfg(feature = "planted")]
        if crate::planted::is(crate::planted::Bug::OlderDiskAccepted) {
            return;
        }
        let held = state.watermarks.get(&self.own).copied();
        let is_out = !matches!(state.no_part, None | Some(NonVotingReason::Asking));
        let end = self.log.end();
        let Some(held) = held.filter(|held| !is_out && end < Some(*held)) else { return };
        state.no_part = Some(NonVotingReason::Fenced { lacks: held.index });
        state.is_confirmed = false;
        tracing::error!(
            acknowledged_log_index = held.index,
            last_log_index = end.map_or(0, |end| end.index),
            "this node's log is missing entries that it had acknowledged: its disk was restored \
             from an older copy. The node is fenced and no longer votes or serves; replace it \
             (`registryctl runbook node-replaced`)"
        );
        self.fall_silent();
        self.urgent.notify_one();
    }

    fn fall_silent(&self) {
        if let Some(raft) = self.raft.get() {
            raft.runtime_config().heartbeat(false);
            raft.runtime_config().elect(false);
        }
    }

    /// Ends the startup check for lost entries after its timeout. This node's log will be checked
    /// later, against the leader's messages.
    fn end_startup_check(&self) {
        let mut state = self.state.lock();
        if state.no_part == Some(NonVotingReason::Asking) {
            tracing::warn!(
                "too few peers responded to the startup check for lost log entries; continuing"
            );
            state.no_part = None;
        }
    }

    async fn persist_watermarks(&self, epoch: EpochId) -> std::io::Result<()> {
        let watermarks = {
            let mut state = self.state.lock();
            if std::mem::replace(&mut state.is_written, true) {
                return Ok(());
            }
            state.watermarks.clone()
        };
        self.log.write_watermarks(epoch, &watermarks).await
    }
}

/// Periodically persists the members' watermarks (their last acknowledged entries), until the node
/// stops.
pub(in crate::raft) async fn run(consensus: Consensus) {
    let (durability, began) = (&consensus.inner.durability, Instant::now());
    loop {
        let _ = tokio::time::timeout(INTERVAL, durability.urgent.notified()).await;
        if began.elapsed() >= STARTUP_CHECK_TIMEOUT {
            durability.end_startup_check();
        }
        durability.learn(durability.of_followers());
        // Read the recovery epoch each time, because a node with an empty log adopts the epoch of
        // the cluster that it joins.
        let epoch = consensus.directory().epochs().own_id();
        if durability.persist_watermarks(epoch).await.is_err() {
            // The log writer has stopped, so the node is stopping too.
            return;
        }
    }
}

/// Returns the voter sets for the startup check for lost entries, which needs responses from a
/// majority of each set.
///
/// Right after a recovery, the survivors are the only set, because the log may still list the old
/// voters.
pub(in crate::raft) fn voter_sets(consensus: &Consensus) -> Vec<BTreeSet<u64>> {
    let metrics = consensus.raft().metrics();
    let metrics = metrics.borrow_watched();
    let membership = &metrics.membership_config;
    let term = membership.log_id().as_ref().map_or(0, |id| id.leader_id.term);
    match consensus.survived() {
        Some(begun) if term < begun.plan.new_term => {
            vec![begun.plan.survivors.iter().map(|survivor| survivor.node_id).collect()]
        }
        Some(_) | None => membership.membership().get_joint_config().clone(),
    }
}

#[cfg(test)]
mod tests {
    use openraft::storage::RaftLogStorage as _;
    use tempfile::TempDir;

    use super::*;
    use crate::storage::StorageThreads;
    use crate::storage::tests::{append, entry, log_id, reopen};

    const OWN: u64 = 21;

    async fn holding(last_index: u64) -> (TempDir, Durability) {
        let folder = tempfile::tempdir().expect("temporary folder");
        let mut log = LogStore::open(folder.path(), &StorageThreads::default()).expect("log");
        append(&mut log, (0..=last_index).map(|index| entry(3, index, 10)).collect()).await;
        log.save_committed(Some(log_id(3, last_index))).await.expect("noted");
        (folder, Durability::open(OWN, EpochId::default(), log).expect("opened"))
    }

    fn ids(ids: &[u64]) -> BTreeSet<u64> {
        ids.iter().copied().collect()
    }

    #[tokio::test]
    async fn who_starts_takes_part_once_most_of_each_city_have_answered() {
        let (_folder, node) = holding(9).await;
        let cities = [ids(&[11, 12, 13]), ids(&[21, 22, 23])];
        assert_eq!(node.no_part(), Some(NonVotingReason::Asking));
        node.answered(&ids(&[]), &ids(&[]), &[]);
        assert_eq!(node.no_part(), Some(NonVotingReason::Asking), "who votes is not known yet");
        for too_few in [&[11, 12, 13][..], &[11, 22, 23], &[22, 23]] {
            node.answered(&ids(too_few), &ids(too_few), &cities);
            assert_eq!(node.no_part(), Some(NonVotingReason::Asking), "{too_few:?}");
        }
        node.answered(&ids(&[11, 12, 22]), &ids(&[11]), &cities);
        assert_eq!(node.no_part(), None);
        assert!(!node.evidence().confirmed, "most of them knew nothing of it");
        node.answered(&ids(&[11, 12, 22]), &ids(&[11, 12, 22]), &cities);
        assert!(node.evidence().confirmed);

        let empty = tempfile::tempdir().expect("temporary folder");
        let log = LogStore::open(empty.path(), &StorageThreads::default()).expect("log");
        let new = Durability::open(OWN, EpochId::default(), log).expect("opened");
        assert_eq!(new.no_part(), None, "it has nothing to lose");
        assert!(new.evidence().confirmed);
    }

    #[tokio::test]
    async fn who_has_less_than_the_others_know_is_fenced_for_good() {
        let (folder, node) = holding(9).await;
        node.answered(&ids(&[]), &ids(&[]), &[ids(&[OWN])]);
        node.learn([(OWN, log_id(3, 9)), (22, log_id(3, 50))]);
        assert_eq!(node.no_part(), None, "it has all of it");
        node.learn([(OWN, log_id(3, 12))]);
        let fenced = Some(NonVotingReason::Fenced { lacks: 12 });
        assert_eq!((node.no_part(), node.evidence().confirmed), (fenced, false));
        node.answered(&ids(&[11]), &ids(&[11]), &[ids(&[OWN])]);
        assert_eq!(node.no_part(), fenced, "whatever others say");
        node.persist_watermarks(EpochId::default()).await.expect("written");
        drop(node);
        // The node stays fenced after a restart, without input from its peers.
        let node = |epoch| {
            let log = reopen(folder.path()).expect("log");
            Durability::open(OWN, epoch, log).expect("opened")
        };
        assert_eq!(node(EpochId::default()).no_part(), fenced);
        // An approved recovery starts a new epoch. The old watermarks are discarded, so the node is
        // no longer fenced.
        let next = EpochId { number: 1, plan_sha256: [7; 32] };
        assert_eq!(node(next).no_part(), Some(NonVotingReason::Asking));
    }

    #[tokio::test]
    async fn a_later_leaders_shorter_log_is_not_less() {
        let folder = tempfile::tempdir().expect("temporary folder");
        let mut log = LogStore::open(folder.path(), &StorageThreads::default()).expect("log");
        append(&mut log, (0..=9).map(|index| entry(3, index, 10)).collect()).await;
        // The leader of term 4 replaced the uncommitted entries of term 3.
        log.truncate_after(Some(log_id(3, 5))).await.expect("cut");
        append(&mut log, vec![entry(4, 6, 10)]).await;
        let node = Durability::open(OWN, EpochId::default(), log).expect("opened");
        node.learn([(OWN, log_id(3, 5))]);
        assert_eq!(node.no_part(), Some(NonVotingReason::Asking));
        node.learn([(OWN, log_id(4, 7))]);
        assert_eq!(node.lacks(), Some(7));
    }

    #[tokio::test]
    async fn a_leader_that_lacks_its_own_entries_stops() {
        let (_folder, node) = holding(9).await;
        let leader = log_id(3, 0).leader_id;
        let held = |term, index| Some(wire::log_id_out(&log_id(term, index)));
        node.check_follower_log(leader, held(3, 9));
        node.check_follower_log(leader, held(4, 12));
        node.check_follower_log(leader, None);
        assert_eq!(node.lacks(), None, "a leader that was deposed may have less");
        node.check_follower_log(leader, held(3, 10));
        assert_eq!(node.lacks(), Some(10));
    }

    #[tokio::test]
    async fn a_follower_that_refuses_what_it_had_acknowledged_is_found_out() {
        let (_folder, node) = holding(9).await;
        node.learn([(22, log_id(3, 7))]);
        assert!(!node.has_refused(22, &log_id(3, 8)), "nobody knows that it had that");
        assert!(!node.has_refused(23, &log_id(3, 1)), "nothing is known of it");
        assert!(node.has_refused(22, &log_id(3, 7)));
        assert_eq!(node.lacking(), [22]);
        node.has_taken(22);
        assert!(node.lacking().is_empty());
    }
}
