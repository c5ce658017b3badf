//! Triggers a snapshot after a configured number of log bytes. Openraft's own policy counts
//! entries, which is a poor measure when one entry can hold thousands of trades.

use std::sync::atomic::Ordering;
use std::time::Duration;

use openraft::async_runtime::WatchReceiver as _;
use tokio::time::{MissedTickBehavior, interval};

use crate::consensus_types::LogId;
use crate::raft::consensus::Consensus;
use crate::storage::{LogStore, SnapshotStore};

const CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// Monitors the log's growth until the node stops.
pub(in crate::raft) async fn run(
    consensus: Consensus,
    snapshots: SnapshotStore,
    snapshot_log_bytes: u64,
) {
    let earlier_bytes = bytes_after_snapshot(&consensus.inner.log, &snapshots);
    drop(snapshots);
    let mut tick = interval(CHECK_INTERVAL);
    tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut wish = SnapshotTarget { every_bytes: snapshot_log_bytes, since_bytes: 0, up_to: None };
    loop {
        tick.tick().await;
        let log = &consensus.inner.log;
        let appended_bytes = earlier_bytes + log.counters().appended_bytes.load(Ordering::Relaxed);
        let (newest, purged) = newest_and_purged(&consensus);
        let wanted = wish.look(appended_bytes, log.last().last_index, newest);
        let applied = *consensus.inner.applied.index.borrow();
        let is_due = wanted.into_iter().chain(gap(newest, purged)).any(|index| index <= applied);
        if is_due && consensus.raft().trigger().snapshot().await.is_err() {
            return;
        }
    }
}

/// Estimates the log that earlier processes wrote after the newest snapshot. Otherwise a node that
/// is restarted regularly would never take a snapshot.
fn bytes_after_snapshot(log: &LogStore, snapshots: &SnapshotStore) -> u64 {
    // The scrubber reports an unreadable snapshot. Counting the whole log replaces it sooner.
    let newest = snapshots.latest().ok().flatten().and_then(|it| it.mark.last_applied);
    log.bytes_from(newest.map_or(0, |last| last.index + 1)).unwrap_or(0)
}

/// The log index that the next snapshot must cover, which may not be applied yet. It is stored so
/// that the trigger can be repeated, because openraft ignores a trigger while it builds a snapshot.
struct SnapshotTarget {
    every_bytes: u64,
    since_bytes: u64,
    up_to: Option<u64>,
}

impl SnapshotTarget {
    /// Returns the log index that the next snapshot must cover, if a snapshot is due.
    ///
    /// The index stays fixed until a snapshot covers it. Under load the log keeps growing, so a
    /// target that followed the log's end would never be reached.
    fn look(&mut self, appended_bytes: u64, last_index: u64, newest: Option<u64>) -> Option<u64> {
        if newest >= self.up_to && appended_bytes - self.since_bytes >= self.every_bytes {
            (self.since_bytes, self.up_to) = (appended_bytes, Some(last_index));
        }
        self.up_to.filter(|_| newest < self.up_to)
    }
}

/// Returns the last index of the newest snapshot, and the last purged index.
fn newest_and_purged(consensus: &Consensus) -> (Option<u64>, Option<u64>) {
    let metrics = consensus.raft().metrics();
    let metrics = metrics.borrow_watched();
    let index = |id: &Option<LogId>| id.as_ref().map(|id| id.index);
    (index(&metrics.snapshot), index(&metrics.purged))
}

/// Returns the last purged log index if the newest snapshot ends before that index. A new snapshot
/// is then needed.
///
/// Such a gap arises if a power failure leaves the ledger ahead of the log, because the log then
/// resumes after the ledger's last entry. A follower that received the old snapshot could not get
/// the entries in the gap.
fn gap(newest: Option<u64>, purged: Option<u64>) -> Option<u64> {
    purged.filter(|_| purged > newest)
}

#[cfg(test)]
mod tests {
    use super::{SnapshotTarget, gap};

    #[test]
    fn a_log_that_grows_at_every_look_gets_its_snapshots() {
        let mut wish = SnapshotTarget { every_bytes: 100, since_bytes: 0, up_to: None };
        assert_eq!(wish.look(99, 9, None), None);
        assert_eq!(wish.look(150, 15, None), Some(15));
        assert_eq!(wish.look(300, 30, None), Some(15), "entry 15 is applied by now, 30 is not");
        assert_eq!(wish.look(310, 31, Some(14)), Some(15), "that one was begun before");
        assert_eq!(wish.look(320, 32, Some(28)), Some(32), "what came meanwhile was counted");
        assert_eq!(wish.look(330, 33, Some(32)), None);
    }

    #[test]
    fn a_snapshot_is_wanted_that_reaches_to_where_the_log_begins() {
        assert_eq!(gap(Some(40), Some(55)), Some(55), "entries 41 to 55 are nowhere");
        assert_eq!(gap(None, Some(55)), Some(55));
        assert_eq!(gap(Some(55), Some(55)), None);
        assert_eq!(gap(Some(55), Some(40)), None);
        assert_eq!(gap(None, None), None);
    }
}
