//! Releases memory when the node is idle: the cache of recent log entries, and the unflushed
//! memtables of both databases. A busy node needs all of that memory.

use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::time::{MissedTickBehavior, interval};

use super::consensus::Consensus;
use crate::env::{blocking, simulation};
use crate::storage::LedgerStore;

const CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// The node is idle if it appends at most this many log bytes between two checks.
const IDLE_THRESHOLD_BYTES: u64 = 64 << 10;
/// Memory is released only if at least this many log bytes were written since the last release. A
/// smaller amount is not worth flushing to new files.
const MIN_FLUSH_BYTES: u64 = 4 << 20;

/// Checks periodically for idleness until the node stops. Does nothing in a simulation, where
/// memory use is not measured.
pub(super) async fn run(consensus: Consensus, store: LedgerStore) {
    if simulation().is_some() {
        return;
    }
    let mut tick = interval(CHECK_INTERVAL);
    tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut rest = IdleTracker::default();
    loop {
        tick.tick().await;
        let log = consensus.inner.log.clone();
        if !rest.is_due(log.counters().appended_bytes.load(Ordering::Relaxed)) {
            continue;
        }
        let settled = match blocking(move || log.settle()).await {
            Ok(Ok(())) => store.settle().await,
            Ok(failed) => failed,
            // The node is shutting down.
            Err(_) => return,
        };
        // A failure loses no data, because the log still holds everything that was not flushed.
        if let Err(error) = settled {
            tracing::warn!(%error, "cannot flush recent writes while idle; they stay in memory");
        }
    }
}

/// Decides when an idle node releases memory, from the number of log bytes written at the last
/// check and at the last release.
#[derive(Default)]
struct IdleTracker {
    at_last_look: u64,
    given_back: u64,
}

impl IdleTracker {
    /// Returns whether to release memory now. `written_bytes` is the total since the node started.
    fn is_due(&mut self, written_bytes: u64) -> bool {
        let before = std::mem::replace(&mut self.at_last_look, written_bytes);
        let is_due = written_bytes - before <= IDLE_THRESHOLD_BYTES
            && written_bytes - self.given_back >= MIN_FLUSH_BYTES;
        if is_due {
            self.given_back = written_bytes;
        }
        is_due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn memory_is_given_back_once_after_much_work() {
        let mut rest = IdleTracker::default();
        assert!(!rest.is_due(0), "nothing was written");
        assert!(!rest.is_due(3 * MIN_FLUSH_BYTES), "it works");
        assert!(rest.is_due(3 * MIN_FLUSH_BYTES + IDLE_THRESHOLD_BYTES));
        assert!(!rest.is_due(3 * MIN_FLUSH_BYTES + IDLE_THRESHOLD_BYTES), "that is done");
        let little = 3 * MIN_FLUSH_BYTES + 3 * IDLE_THRESHOLD_BYTES;
        assert!(!rest.is_due(little) && !rest.is_due(little), "not worth it");
        assert!(!rest.is_due(5 * MIN_FLUSH_BYTES));
        assert!(rest.is_due(5 * MIN_FLUSH_BYTES));
    }
}
