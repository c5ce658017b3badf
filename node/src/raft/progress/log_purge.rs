//! Purges log entries that a snapshot covers.
//!
//! Entries are retained, up to a byte limit, for a member that lags slightly or is receiving a
//! snapshot. Otherwise that member would never catch up under load.
//!
//! Openraft does not purge entries that an open append stream is reading, so a slow but live member
//! could block purging indefinitely. The leader therefore ends the stream of a member that lags by
//! more than the limit. Openraft then purges the log, finds that the member needs purged entries,
//! and sends it a snapshot.
//!
//! This delays no commit, because a majority of each city already has every entry in the snapshot.
//! If some of those nodes fail and the quorum needs the slow member, commits stop until that member
//! has caught up. Streams are therefore ended only while entries are being committed. A member that
//! the quorum needs keeps catching up from the log, which does not grow in the meantime.

use std::sync::atomic::Ordering;
use std::time::Duration;

use openraft::async_runtime::WatchReceiver as _;
use tokio::time::{MissedTickBehavior, interval};

use crate::config::RaftConfig;
use crate::consensus_types::LogId;
use crate::raft::consensus::Consensus;
use crate::raft::progress::written_log::WrittenLog;

const CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// The state of this node's log, and the members that replicate from it.
#[derive(Default)]
struct LogState {
    snapshot: u64,
    purged: u64,
    committed: u64,
    /// The members that replicate from this node. Empty unless this node is the leader.
    members: Vec<Member>,
}

struct Member {
    id: u64,
    /// The member's match index.
    matched: u64,
    /// Last index of the latest snapshot that was sent, or is being sent, to the member. The member
    /// will need the log entries after this index.
    sent: u64,
}

/// Purges the log periodically until the node stops.
pub(in crate::raft) async fn run(consensus: Consensus, settings: RaftConfig) {
    let mut tick = interval(CHECK_INTERVAL);
    tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut written = WrittenLog::new(settings.lagging_log_bytes);
    // The purge target and the log state from the previous iteration.
    let (mut wanted, mut before) = (0, LogState::default());
    loop {
        tick.tick().await;
        let seen = LogState::of(&consensus);
        let log = &consensus.inner.log;
        let appended_bytes = log.counters().appended_bytes.load(Ordering::Relaxed);
        written.look(appended_bytes, log.last().last_index, seen.purged);
        let kept_bytes = |behind: u64| {
            let in_files = log.bytes_from(behind + 1).unwrap_or(u64::MAX);
            in_files.max(written.bytes_behind(behind))
        };
        let upto = seen.purge_upto(&settings, kept_bytes).unwrap_or(0);
        if seen.committed > before.committed {
            let_go(&consensus, seen.holding(wanted.min(upto)));
        }
        note_fallen_behind(&consensus, seen.left_behind_since(&before));
        if upto > seen.purged && consensus.raft().trigger().purge_log(upto).await.is_err() {
            return;
        }
        (wanted, before) = (upto, seen);
    }
}

/// Ends the append streams of members that block a purge.
///
/// A repeatedly unreachable member may be down, so it is not reported as slow. Its stream is ended
/// anyway, because its link may just be saturated. One missed response does not make a member
/// unreachable, because slow members often miss a response.
fn let_go(consensus: &Consensus, members: impl Iterator<Item = u64>) {
    let unreachable = consensus.inner.peer_health.repeatedly_unreachable();
    let slow = consensus.inner.peers.slow_members();
    for node_id in members {
        if unreachable.contains(&node_id) {
            slow.end_streams(node_id);
        } else if slow.let_go(node_id) {
            tracing::warn!(
                node_id,
                "the node replicates the log too slowly: closing its append stream and sending \
                 a snapshot instead"
            );
        }
    }
}

/// Records that `members` now need entries that were purged. Members that are repeatedly
/// unreachable are skipped, because they may be down instead of slow.
fn note_fallen_behind(consensus: &Consensus, members: impl Iterator<Item = u64>) {
    let unreachable = consensus.inner.peer_health.repeatedly_unreachable();
    for node_id in members.filter(|id| !unreachable.contains(id)) {
        consensus.inner.peers.slow_members().fell_behind(node_id);
    }
}

impl LogState {
    fn of(consensus: &Consensus) -> Self {
        let metrics = consensus.raft().metrics();
        let metrics = metrics.borrow_watched();
        let index = |id: &Option<LogId>| id.as_ref().map_or(0, |id| id.index);
        let slow = consensus.inner.peers.slow_members();
        let members = metrics.replication.iter().flatten().map(|(id, matched)| Member {
            id: *id,
            matched: index(matched),
            sent: slow.snapshot_index(*id),
        });
        Self {
            snapshot: index(&metrics.snapshot),
            purged: index(&metrics.purged),
            committed: index(&metrics.cluster_committed),
            members: members.collect(),
        }
    }

    /// Returns the highest index that can be purged.
    fn purge_upto(&self, settings: &RaftConfig, kept_bytes: impl Fn(u64) -> u64) -> Option<u64> {
        let unneeded = self.snapshot.checked_sub(settings.snapshot_keep_entries)?;
        let bound = settings.lagging_log_bytes;
        let waited_for = |index: &u64| *index < unneeded && kept_bytes(*index) <= bound;
        let members = self.members.iter().map(|member| member.matched.max(member.sent));
        let lagging = members.filter(|index| bound > 0 && waited_for(index));
        Some(lagging.min().unwrap_or(unneeded))
    }

    /// Returns the members whose append streams block purging the log up to `wanted`. A member that
    /// is receiving a snapshot blocks nothing, because it does not read the log.
    fn holding(&self, wanted: u64) -> impl Iterator<Item = u64> {
        let is_there = wanted > self.purged;
        let reads = move |it: &&Member| is_there && it.matched < wanted && it.sent <= it.matched;
        self.members.iter().filter(reads).map(|member| member.id)
    }

    /// Returns the members that now need a snapshot, but could still have caught up from the log in
    /// the earlier state `before`.
    fn left_behind_since(&self, before: &Self) -> impl Iterator<Item = u64> {
        let is_left = |then: &&Member| {
            let now = self.members.iter().find(|now| now.id == then.id);
            then.matched.max(then.sent) >= before.purged
                && now.is_some_and(|now| now.matched.max(then.sent) < self.purged)
        };
        before.members.iter().filter(is_left).map(|member| member.id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seen(members: &[(u64, u64)]) -> LogState {
        let members = members.iter().zip(1..);
        let members =
            members.map(|((matched, sent), id)| Member { id, matched: *matched, sent: *sent });
        LogState { snapshot: 1_900, purged: 0, committed: 2_000, members: members.collect() }
    }

    #[test]
    fn a_member_that_lags_keeps_the_log_within_the_bound() {
        let settings = RaftConfig {
            snapshot_keep_entries: 100,
            lagging_log_bytes: 5_000,
            ..RaftConfig::default()
        };
        // The log has 2,000 entries of ten bytes each.
        let kept_bytes = |behind: u64| (2_000 - behind) * 10;
        let upto = |members: &[(u64, u64)]| seen(members).purge_upto(&settings, kept_bytes);
        assert_eq!(upto(&[]), Some(1_800), "a follower knows of nobody");
        assert_eq!(upto(&[(2_000, 0), (1_950, 0)]), Some(1_800), "nobody lags");
        assert_eq!(upto(&[(2_000, 0), (1_600, 0)]), Some(1_600), "who lags has what it needs");
        assert_eq!(upto(&[(1_600, 0), (1_400, 0), (7, 0)]), Some(1_600), "others get snapshots");
        assert_eq!(upto(&[(7, 1_700)]), Some(1_700), "and then the log behind them");
        let unbounded = RaftConfig { lagging_log_bytes: 0, ..settings.clone() };
        let upto = seen(&[(1_799, 0)]).purge_upto(&unbounded, |_| 0);
        assert_eq!(upto, Some(1_800), "0 waits for nobody");
        let young = LogState { snapshot: 99, ..seen(&[]) };
        assert_eq!(young.purge_upto(&settings, kept_bytes), None);
    }

    #[test]
    fn who_lacks_what_should_be_gone_holds_it() {
        let members = [(2_000, 0), (1_799, 0), (1_200, 1_200), (7, 1_700)];
        let seen = LogState { purged: 1_000, ..seen(&members) };
        let holding = |wanted| seen.holding(wanted).collect::<Vec<u64>>();
        assert_eq!(holding(1_800), [2, 3], "the last one is being sent a snapshot");
        assert_eq!(holding(1_500), [3]);
        assert!(holding(1_000).is_empty(), "that is gone");
    }

    #[test]
    fn a_member_falls_behind_when_the_log_that_it_needs_goes() {
        let before = [(1_200, 0), (1_200, 0), (1_200, 0), (7, 1_100), (7, 0), (7, 1_800)];
        let now = [(1_800, 0), (1_300, 0), (1_300, 1_900), (7, 1_100), (7, 0), (7, 1_800)];
        let before = LogState { purged: 1_000, ..seen(&before) };
        let now = LogState { purged: 1_800, ..seen(&now) };
        assert_eq!(now.left_behind_since(&before).collect::<Vec<u64>>(), [2, 3, 4]);
        assert_eq!(now.left_behind_since(&now).count(), 0, "once");
    }
}
