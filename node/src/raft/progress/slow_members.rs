//! The leader's record of members that replicate more slowly than the log is written.
//!
//! A permanently slow member falls behind again after every snapshot. Sending it snapshots back to
//! back would saturate its link and its disk to no benefit. The leader therefore pauses for
//! [`PAUSES`] times the duration of the previous transfer. The pause ends early if writes stop,
//! because the member can then catch up. If the quorum needs the member, writes stop immediately.
//! Slow members are reported to operators.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use openraft::{RaftMetrics, ServerState};
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::Instant;

use crate::consensus_types::TypeConfig;
use crate::raft::consensus::Consensus;

/// After sending a snapshot, the leader pauses for this many times the duration of the transfer. A
/// member therefore spends at most a fifth of its time receiving snapshots.
const PAUSES: u32 = 4;
/// A member is reported as too slow if, twice within this period, it needs entries that were
/// already purged. The report stays active for the same period.
const AGAIN_WITHIN: Duration = Duration::from_secs(3_600);

#[derive(Clone, Default)]
pub(in crate::raft) struct SlowMembers(Arc<Mutex<BTreeMap<u64, Member>>>);

#[derive(Default)]
struct Member {
    /// Last index of the latest snapshot sent, or being sent, to the member.
    snapshot_index: u64,
    next_snapshot_at: Option<Instant>,
    /// Sending on this channel ends the member's append streams.
    let_go: watch::Sender<()>,
    /// Whether the member's append streams were ended because it is too slow, and no snapshot
    /// transfer has begun since.
    is_let_go: bool,
    fell_behind_at: Option<Instant>,
    fell_behind_again_at: Option<Instant>,
}

fn is_lately(at: Option<Instant>) -> bool {
    at.is_some_and(|at| at.elapsed() < AGAIN_WITHIN)
}

impl SlowMembers {
    fn with<T>(&self, id: u64, work: impl FnOnce(&mut Member) -> T) -> T {
        work(self.0.lock().entry(id).or_default())
    }

    /// Returns a receiver that fires when the member's currently open streams must end.
    pub(in crate::raft) fn streams_of(&self, id: u64) -> watch::Receiver<()> {
        self.with(id, |member| member.let_go.subscribe())
    }

    /// Ends the member's open append streams.
    pub(in crate::raft) fn end_streams(&self, id: u64) {
        self.with(id, |member| member.let_go.send_replace(()));
    }

    /// Ends the append streams of a slow member. Returns true if this is the first call for that
    /// member since its last snapshot transfer began.
    pub(in crate::raft) fn let_go(&self, id: u64) -> bool {
        self.end_streams(id);
        self.with(id, |member| !std::mem::replace(&mut member.is_let_go, true))
    }

    pub(in crate::raft) fn snapshot_begins(&self, id: u64, log_index: u64) {
        self.with(id, |member| (member.snapshot_index, member.is_let_go) = (log_index, false));
    }

    /// Records that the log was purged of entries that a reachable member still needed.
    pub(in crate::raft) fn fell_behind(&self, id: u64) {
        self.with(id, |member| {
            if is_lately(member.fell_behind_at.replace(Instant::now())) {
                member.fell_behind_again_at = member.fell_behind_at;
            }
        });
    }

    pub(in crate::raft) fn snapshot_taken(&self, id: u64, took: Duration) {
        let at = Instant::now().checked_add(took.saturating_mul(PAUSES));
        self.with(id, |member| member.next_snapshot_at = at);
    }

    /// Returns the time until which the member's next snapshot must wait, if any. The call clears
    /// that time, so only one caller waits.
    pub(in crate::raft) fn pause(&self, id: u64) -> Option<Instant> {
        let at = self.with(id, |member| member.next_snapshot_at.take());
        at.filter(|at| *at > Instant::now())
    }

    /// Returns the last index of the latest snapshot sent to the member, or 0 if none was sent.
    pub(in crate::raft) fn snapshot_index(&self, id: u64) -> u64 {
        self.with(id, |member| member.snapshot_index)
    }

    /// Returns the members that repeatedly fell behind.
    pub(in crate::raft) fn too_slow(&self) -> Vec<u64> {
        let members = self.0.lock();
        let slow = members.iter().filter(|(_, member)| is_lately(member.fell_behind_again_at));
        slow.map(|(id, _)| *id).collect()
    }
}

impl Consensus {
    /// Returns the members that repeatedly fell behind, as [`SlowMembers::too_slow`] does. Empty
    /// unless this node is the leader.
    pub(in crate::raft) fn too_slow(&self, metrics: &RaftMetrics<TypeConfig>) -> Vec<u64> {
        if metrics.state != ServerState::Leader {
            return Vec::new();
        }
        self.inner.peers.slow_members().too_slow()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_next_snapshot_waits_for_a_time_that_the_last_one_sets() {
        let members = SlowMembers::default();
        assert_eq!(members.pause(13), None, "the first one goes at once");
        members.snapshot_taken(13, Duration::from_secs(10));
        tokio::time::advance(Duration::from_secs(15)).await;
        assert_eq!(members.pause(12), None, "another member");
        assert_eq!(members.pause(13), Some(Instant::now() + Duration::from_secs(25)));
        assert_eq!(members.pause(13), None, "it was waited for");
        members.snapshot_taken(13, Duration::from_secs(10));
        tokio::time::advance(Duration::from_secs(40)).await;
        assert_eq!(members.pause(13), None);
    }

    #[tokio::test(start_paused = true)]
    async fn who_falls_behind_again_within_an_hour_is_too_slow_for_as_long() {
        let members = SlowMembers::default();
        let falls_behind = || {
            assert!(members.let_go(13));
            assert!(!members.let_go(13), "its stream was still open");
            members.fell_behind(13);
            members.snapshot_begins(13, 7);
            // A retry after a broken connection.
            members.snapshot_begins(13, 8);
        };
        falls_behind();
        members.snapshot_begins(12, 9);
        members.snapshot_begins(12, 10);
        assert!(members.too_slow().is_empty(), "once, and a node that was unreachable");
        for _ in 0..3 {
            tokio::time::advance(AGAIN_WITHIN * 2 / 3).await;
            falls_behind();
            assert_eq!(members.too_slow(), [13]);
        }
        tokio::time::advance(AGAIN_WITHIN * 2 / 3).await;
        assert_eq!(members.too_slow(), [13]);
        tokio::time::advance(AGAIN_WITHIN * 2 / 3).await;
        assert!(members.too_slow().is_empty());
        falls_behind();
        assert!(members.too_slow().is_empty(), "it kept up for more than an hour");
        assert_eq!((members.snapshot_index(13), members.snapshot_index(11)), (8, 0));
    }

    #[tokio::test]
    async fn streams_that_open_later_are_not_ended() {
        let members = SlowMembers::default();
        let open = members.streams_of(13);
        members.let_go(13);
        let later = members.streams_of(13);
        assert!(open.has_changed().expect("it is remembered"));
        assert!(!later.has_changed().expect("it is remembered"));
    }
}
