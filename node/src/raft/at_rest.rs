//! Releases memory when the node is idle: the cache of recent log entries, and the unflushed
//! memtables of both databases. A busy node needs all of that memory.

use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::time::{MissedTickBehavior, interval};

use super::consensus::Consensus;
use crate::env::{blocking, simulation};
use crate::storage::LedgerStore;

const LOOK_EVERY: Duration = Duration::from_secs(5);
/// The node is idle if it appends at most this many log bytes between two checks.
const AT_REST_BYTES: u64 = 64 << 10;
/// Minimum number of bytes written since the last release. Less is not worth a flush to new files.
const WORTH_IT_BYTES: u64 = 4 << 20;

/// Checks periodically for idleness until the node stops. Does nothing in a simulation, where
/// memory use is not measured.
pub(super) async fn run(consensus: Consensus, store: LedgerStore) {
    if simulation().is_some() {
        return;
    }
    let mut tick = interval(LOOK_EVERY);
    tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut rest = Rest::default();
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

/// The total log bytes written as of the last check and as of the last memory release.
#[derive(Default)]
struct Rest {
    at_last_look: u64,
    given_back: u64,
}

impl Rest {
    /// Returns whether to release memory now. `written_bytes` is the total since the node started.
    fn is_due(&mut self, written_bytes: u64) -> bool {
        let before = std::mem::replace(&mut self.at_last_look, written_bytes);
        let is_due = written_bytes - before <= AT_REST_BYTES
            && written_bytes - self.given_back >= WORTH_IT_BYTES;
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
        let mut rest = Rest::default();
        assert!(!rest.is_due(0), "nothing was written");
        assert!(!rest.is_due(3 * WORTH_IT_BYTES), "it works");
        assert!(rest.is_due(3 * WORTH_IT_BYTES + AT_REST_BYTES));
        assert!(!rest.is_due(3 * WORTH_IT_BYTES + AT_REST_BYTES), "that is done");
        let little = 3 * WORTH_IT_BYTES + 3 * AT_REST_BYTES;
        assert!(!rest.is_due(little) && !rest.is_due(little), "not worth it");
        assert!(!rest.is_due(5 * WORTH_IT_BYTES));
        assert!(rest.is_due(5 * WORTH_IT_BYTES));
    }
}
