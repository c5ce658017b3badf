//! Bounds the staleness of this node's state, for reads that skip the quorum round.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use openraft::ServerState;
use openraft::async_runtime::{Instant as _, WatchReceiver as _};
use parking_lot::Mutex;
use registry_core::ids::random_bytes;
use registry_ledger::VoterSets;
use tokio::time::Instant;

use crate::raft::Raft;
use crate::raft::clocks::clock::now_ms;
use crate::raft::reads::heartbeat_acks::{HeartbeatAcks, InFlightMessages};
use crate::raft::state_machine::Applied;

/// Number of low bits of [`Freshness::own_time`] that hold milliseconds. The other bits identify
/// the process.
const TIME_BITS: u32 = 40;

/// Tracks when this node was last known to be up to date, and when a quorum last existed. Each
/// message from the leader updates both times.
///
/// The nodes' clocks differ, so a message's send time would not show its age. Instead, each
/// follower reports its own local time, and the leader sends that value back in its later messages.
/// The follower then knows that such a message was sent after that time.
pub(crate) struct Freshness {
    own: OnceLock<(Raft, Arc<Applied>)>,
    acks: Mutex<HeartbeatAcks>,
    heard: Mutex<FreshnessState>,
    /// The instant from which this process measures its local time.
    zero: Instant,
    process: u64,
}

impl Default for Freshness {
    fn default() -> Self {
        // Without a random source, use the clock to distinguish processes.
        let drawn = random_bytes().unwrap_or_else(|_| now_ms().to_le_bytes());
        let process = (u64::from_le_bytes(drawn) | 1) << TIME_BITS;
        let (own, acks, heard) = Default::default();
        Self { own, acks, heard, zero: Instant::now(), process }
    }
}

/// A commit index with the time at which it was current: every entry that was committed by time
/// `at` has an index of at most `log_index`.
#[derive(Clone, Copy)]
struct Mark {
    at: Instant,
    log_index: u64,
}

#[derive(Clone, Copy, Default)]
struct FreshnessState {
    /// When a quorum last acknowledged the leader.
    quorum_at: Option<Instant>,
    /// The latest time at which this node is known to have been up to date. The node has applied
    /// every entry that was committed by then.
    current_at: Option<Instant>,
    /// The commit index that this node is catching up to. It cannot simply wait for `latest`,
    /// because under load `latest` keeps advancing and might never be reached.
    awaited: Option<Mark>,
    latest: Option<Mark>,
    /// When the leader last committed an entry.
    committed_at: Option<Instant>,
}

/// The leader's latest quorum acknowledgement, and its commit index at that time.
pub(in crate::raft) struct LeaderFreshness {
    /// When a majority of each voter set last acknowledged the leader.
    pub(in crate::raft) quorum_at: Instant,
    /// An upper bound on the commit index at the time `quorum_at`.
    pub(in crate::raft) committed_index: Option<u64>,
}

/// Converts an age to milliseconds, rounding up so that it is never understated.
pub(crate) fn whole_ms(age: Duration) -> u64 {
    u64::try_from(age.as_nanos().div_ceil(1_000_000)).unwrap_or(u64::MAX)
}

impl FreshnessState {
    /// Records `committed`, a commit index with the time at which it was current. Then sets
    /// `current_at` to the time of the newest recorded commit index that this node has applied.
    fn learn(&mut self, committed: Option<Mark>, applied_index: u64) {
        if let Some(mark) = committed
            && self.latest.is_none_or(|latest| latest.at < mark.at)
        {
            self.latest = Some(mark);
        }
        let is_reached = |mark: &Mark| mark.log_index <= applied_index;
        for mark in [self.awaited, self.latest].into_iter().flatten().filter(is_reached) {
            self.current_at = self.current_at.max(Some(mark.at));
        }
        if self.awaited.as_ref().is_none_or(is_reached) {
            self.awaited = self.latest;
        }
    }
}

impl Freshness {
    /// Attaches the Raft instance and the applied state. A leader reads them to determine how stale
    /// its own state is.
    pub(in crate::raft) fn of(&self, raft: &Raft, applied: &Arc<Applied>) {
        // Called once, right after the Raft instance is created.
        let _ = self.own.set((raft.clone(), applied.clone()));
    }

    /// Records that `node_id` acknowledged the oldest in-flight message. This proves that the node
    /// had not voted in a later term when the message was sent.
    pub(in crate::raft) fn took(&self, node_id: u64, under_way: &InFlightMessages) {
        if let Some(sent) = under_way.answered() {
            self.acks.lock().took(node_id, sent);
        }
    }

    /// Returns the time since a quorum last acknowledged this leader. Returns `None` if this node
    /// is not the leader or has had no quorum yet.
    pub(in crate::raft) fn own_quorum_age(&self) -> Option<Duration> {
        self.own_quorum_at().map(|at| at.elapsed())
    }

    /// Returns the voter sets in this node's log.
    pub(in crate::raft) fn voter_sets(&self) -> VoterSets {
        let Some((raft, _)) = self.own.get() else { return VoterSets::new() };
        raft.metrics().borrow_watched().membership_config.membership().get_joint_config().clone()
    }

    fn own_quorum_at(&self) -> Option<Instant> {
        let now = Instant::now();
        let metrics = self.own.get()?.0.metrics();
        let metrics = metrics.borrow_watched();
        if metrics.state != ServerState::Leader {
            return None;
        }
        let voter_sets = metrics.membership_config.membership().get_joint_config();
        // Determine when this node last knew that it was the leader. A sole voter always knows. Any
        // other leader may have been deposed unnoticed, so use the time of openraft's last quorum
        // acknowledgement.
        let own = match voter_sets.iter().flatten().all(|id| *id == metrics.id) {
            true => now,
            // If the thread is paused after `now` was read, the computed time of the last quorum is
            // too early. That only overstates the staleness, which is safe.
            false => now.checked_sub(metrics.last_quorum_acked?.into_inner().elapsed())?,
        };
        self.acks.lock().quorum_at(metrics.vote.leader_id, own, voter_sets)
    }

    /// Returns this node's local time, which the leader sends back in its later messages. Never 0.
    pub(in crate::raft) fn own_time(&self) -> u64 {
        let ms = u64::try_from(self.zero.elapsed().as_millis()).unwrap_or(u64::MAX);
        self.process | ms.min((1 << TIME_BITS) - 1)
    }

    /// Converts a local time that the leader sent back to this node into an `Instant`. Returns
    /// `None` if the time came from another process, such as an earlier run of this node.
    fn said_at(&self, own_time: u64) -> Option<Instant> {
        let ms = own_time.checked_sub(self.process).filter(|ms| ms >> TIME_BITS == 0)?;
        self.zero.checked_add(Duration::from_millis(ms))
    }

    /// Processes a leader's message, which returns a local time that this node had reported.
    ///
    /// `quorum_age` is the time since the leader's last quorum, and `committed_index` is the
    /// leader's commit index if known.
    pub(in crate::raft) fn heard(
        &self,
        echoed_time: u64,
        quorum_age: Duration,
        committed_index: Option<u64>,
        applied_index: u64,
    ) {
        let spoken = self.said_at(echoed_time);
        let Some(at) = spoken.and_then(|at| at.checked_sub(quorum_age)) else { return };
        let mut heard = self.heard.lock();
        heard.quorum_at = heard.quorum_at.max(Some(at));
        heard.learn(committed_index.map(|log_index| Mark { at, log_index }), applied_index);
    }

    /// Records the time of the leader's last commit, which happened `age` before the leader sent
    /// its message.
    pub(in crate::raft) fn heard_of_commit(&self, echoed_time: u64, age: Duration) {
        let spoken = self.said_at(echoed_time);
        if let Some(at) = spoken.and_then(|at| at.checked_sub(age)) {
            self.committed(at);
        }
    }

    /// Records that an entry was committed at time `at`.
    pub(in crate::raft) fn committed(&self, at: Instant) {
        let mut heard = self.heard.lock();
        heard.committed_at = heard.committed_at.max(Some(at));
    }

    /// Returns the time since the last commit that this node knows of.
    pub(crate) fn commit_age(&self) -> Option<Duration> {
        self.heard.lock().committed_at.map(|at| at.elapsed())
    }

    /// Returns the time since the last known commit, or since startup if no commit is known.
    pub(in crate::raft) fn without_commit(&self) -> Duration {
        self.commit_age().unwrap_or_else(|| self.zero.elapsed())
    }

    /// Updates the staleness of the leader's own state, which can be stale too while committed
    /// entries wait to be applied. Returns `None` in the same cases as [`Self::own_quorum_age`].
    pub(in crate::raft) fn refresh_as_leader(&self) -> Option<LeaderFreshness> {
        let quorum_at = self.own_quorum_at()?;
        let committed = self.own_committed(quorum_at);
        let applied_index = *self.own.get()?.1.index.borrow();
        self.heard.lock().learn(committed, applied_index);
        Some(LeaderFreshness { quorum_at, committed_index: committed.map(|mark| mark.log_index) })
    }

    /// Returns this leader's commit index as of `quorum_at`. Returns `None` until the leader has
    /// committed an entry of its own term, because its commit index may be stale before that.
    fn own_committed(&self, quorum_at: Instant) -> Option<Mark> {
        let (raft, applied) = self.own.get()?;
        let metrics = raft.metrics();
        let metrics = metrics.borrow_watched();
        let committed = metrics.local_committed.as_ref();
        let own = committed.filter(|id| id.leader_id == metrics.vote.leader_id)?;
        // Openraft's metrics can lag: an entry may already be applied, and acknowledged to the
        // client, before they report it as committed.
        let log_index = own.index.max(*applied.index.borrow());
        Some(Mark { at: quorum_at, log_index })
    }

    /// Returns the time since a quorum last existed, as far as this node knows.
    pub(crate) fn quorum_age(&self) -> Option<Duration> {
        let heard = self.heard.lock().quorum_at.map(|at| at.elapsed());
        [self.own_quorum_age(), heard].into_iter().flatten().min()
    }

    /// Returns an upper bound on the staleness of the state at `applied_index`, or `None` if it is
    /// unknown.
    pub(crate) fn stale(&self, applied_index: u64) -> Option<Duration> {
        #[cfg(feature = "planted")]
        if crate::planted::is(crate::planted::Bug::AgeUnderstated) {
            return Some(Duration::ZERO);
        }
        let committed = self.own_quorum_at().and_then(|at| self.own_committed(at));
        let mut heard = self.heard.lock();
        heard.learn(committed, applied_index);
        heard.current_at.map(|at| at.elapsed())
    }

    /// Returns the staleness of the state at `applied_index` if that state lacks an entry that is
    /// known to be committed, and zero otherwise. The lag has no bound until this process has
    /// caught up once, because the node may have been down for any length of time.
    pub(crate) fn lag(&self, applied_index: u64) -> Duration {
        let mut heard = self.heard.lock();
        heard.learn(None, applied_index);
        match heard.awaited.is_some_and(|mark| mark.log_index > applied_index) {
            true => heard.current_at.map_or(Duration::MAX, |at| at.elapsed()),
            false => Duration::ZERO,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_node_that_lags_is_as_old_as_when_it_last_did_not() {
        let freshness = Freshness::default();
        assert_eq!(freshness.stale(7), None, "nobody has spoken yet");
        assert_eq!(whole_ms(Duration::from_micros(4_001)), 5, "an age is not told as less");
        let now = freshness.own_time();
        freshness.heard(now, Duration::from_secs(5), Some(7), 7);
        freshness.heard(now, Duration::from_secs(2), Some(8), 7);
        freshness.heard(now, Duration::ZERO, Some(9), 7);
        assert!(freshness.stale(7).is_some_and(|age| age >= Duration::from_secs(5)));
        assert!(freshness.quorum_age().is_some_and(|age| age < Duration::from_secs(2)));
        freshness.heard(now, Duration::from_secs(60), Some(7), 7);
        assert!(
            freshness.stale(7).is_some_and(|age| age < Duration::from_secs(60)),
            "an older word does not make it older"
        );
        let is_between = |age: Duration| (2..5).contains(&age.as_secs());
        assert!(freshness.stale(8).is_some_and(is_between), "it caught up with a part");
        assert!(freshness.stale(9).is_some_and(|age| age < Duration::from_secs(2)));
    }

    #[tokio::test(start_paused = true)]
    async fn the_lag_grows_only_while_a_committed_entry_is_missing() {
        let (freshness, second) = (Freshness::default(), Duration::from_secs(1));
        freshness.heard(freshness.own_time(), Duration::ZERO, Some(7), 3);
        assert_eq!(freshness.lag(3), Duration::MAX, "the node has just started");
        for committed_index in 8..18 {
            freshness.heard(freshness.own_time(), Duration::ZERO, Some(committed_index), 7);
            tokio::time::advance(second).await;
        }
        assert_eq!(freshness.quorum_age(), Some(second));
        assert_eq!(freshness.lag(7), 10 * second, "later heartbeats do not reset the lag");
        assert_eq!(freshness.lag(8), 10 * second, "one old entry does not end the lag");
        assert_eq!(freshness.lag(17), Duration::ZERO);
        tokio::time::advance(60 * second).await;
        assert_eq!(freshness.lag(17), Duration::ZERO, "the leader is only silent");
    }

    #[tokio::test(start_paused = true)]
    async fn the_latest_commit_counts_whoever_told_of_it() {
        let freshness = Freshness::default();
        tokio::time::advance(Duration::from_secs(20)).await;
        assert_eq!(freshness.commit_age(), None);
        assert_eq!(freshness.without_commit(), Duration::from_secs(20));
        let said = freshness.own_time();
        freshness.heard_of_commit(said, Duration::from_secs(3));
        freshness.heard_of_commit(said, Duration::from_secs(9));
        freshness.heard_of_commit(said, Duration::MAX);
        freshness.heard_of_commit(0, Duration::ZERO);
        assert_eq!(freshness.commit_age(), Some(Duration::from_secs(3)));
        tokio::time::advance(Duration::from_secs(2)).await;
        assert_eq!(freshness.without_commit(), Duration::from_secs(5));
        freshness.committed(Instant::now());
        assert_eq!(freshness.commit_age(), Some(Duration::ZERO));
    }

    #[tokio::test(start_paused = true)]
    async fn a_message_counts_from_what_it_echoes_not_from_its_arrival() {
        let freshness = Freshness::default();
        let said = freshness.own_time();
        tokio::time::advance(Duration::from_secs(3)).await;
        freshness.heard(said, Duration::from_secs(1), Some(7), 7);
        assert_eq!(freshness.stale(7), Some(Duration::from_secs(4)));
        let other = Freshness::default();
        other.heard(said, Duration::ZERO, Some(7), 7);
        other.heard(0, Duration::ZERO, Some(7), 7);
        assert_eq!(other.stale(7), None, "the time of another process, and none");
    }
}
