//! Rate limits outgoing snapshots while entries are being written, because settlement needs the
//! CPUs and disks. There is no limit while the log is idle.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::{Instant, sleep_until};

use crate::storage::LogCounters;

/// The log counts as idle this long after the last entry.
const QUIET_AFTER: Duration = Duration::from_millis(500);
/// How much snapshot data may be sent in a burst after a pause. It is expressed as the time that
/// sending this data takes at the configured rate.
const BURST: Duration = Duration::from_millis(50);

/// The rate limiter that all of a node's snapshot transfers share.
#[derive(Clone)]
pub(in crate::raft) struct SnapshotRateLimiter {
    log: Arc<LogCounters>,
    /// The maximum transfer rate while log entries are being appended. `None` means no limit.
    bytes_per_s: Option<u64>,
    state: Arc<Mutex<State>>,
}

struct State {
    appended_entries: u64,
    busy_until: Instant,
    /// The time at which all snapshot bytes admitted so far will have been sent, at the configured
    /// rate.
    free_at: Instant,
}

impl SnapshotRateLimiter {
    /// Creates the limiter. A rate of 0 MB/s means no limit.
    pub(in crate::raft) fn new(log: Arc<LogCounters>, rate_mb_per_s: u64) -> Self {
        let now = Instant::now();
        let appended_entries = log.appended_entries.load(Ordering::Relaxed);
        let state = State { appended_entries, busy_until: now, free_at: now };
        Self {
            log,
            bytes_per_s: (rate_mb_per_s > 0).then(|| rate_mb_per_s.saturating_mul(1_000_000)),
            state: Arc::new(Mutex::new(state)),
        }
    }

    /// Waits until `bytes` more bytes may be sent.
    pub(in crate::raft) async fn admit(&self, bytes: usize) {
        let Some(at) = self.admitted_at(bytes, Instant::now()) else { return };
        sleep_until(at).await;
    }

    /// Waits until the log is idle, or until `until` at the latest.
    pub(in crate::raft) async fn quiet_or(&self, until: Instant) {
        let appended_entries = || self.log.appended_entries.load(Ordering::Relaxed);
        loop {
            let before = appended_entries();
            sleep_until(until.min(Instant::now() + QUIET_AFTER)).await;
            if Instant::now() >= until || appended_entries() == before {
                return;
            }
        }
    }

    /// Returns the time at which the rate limit allows `bytes` more bytes to be sent. `None` means
    /// immediately.
    fn admitted_at(&self, bytes: usize, now: Instant) -> Option<Instant> {
        let bytes_per_s = self.bytes_per_s?;
        let mut state = self.state.lock();
        let appended_entries = self.log.appended_entries.load(Ordering::Relaxed);
        if appended_entries != state.appended_entries {
            state.appended_entries = appended_entries;
            state.busy_until = now + QUIET_AFTER;
        }
        if now >= state.busy_until {
            return None;
        }
        let took = Duration::from_nanos(bytes as u64 * 1_000_000_000 / bytes_per_s);
        let earliest = now.checked_sub(BURST).unwrap_or(now);
        state.free_at = state.free_at.max(earliest) + took;
        (state.free_at > now).then_some(state.free_at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_busy_log_bounds_the_rate_and_a_quiet_one_does_not() {
        let log = Arc::new(LogCounters::default());
        let pace = SnapshotRateLimiter::new(log.clone(), 10);
        let start = Instant::now() + Duration::from_secs(10);
        for _ in 0..100 {
            assert_eq!(pace.admitted_at(1_000_000, start), None, "nothing else is written");
        }
        log.appended_entries.fetch_add(1, Ordering::Relaxed);
        let first = pace.admitted_at(1_000_000, start).expect("it waits");
        assert_eq!(first - start, Duration::from_millis(50));
        let second = pace.admitted_at(1_000_000, start).expect("it waits");
        assert_eq!(second - first, Duration::from_millis(100));
        assert_eq!(pace.admitted_at(1_000_000, start + QUIET_AFTER), None, "quiet again");
        let unbounded = SnapshotRateLimiter::new(log.clone(), 0);
        log.appended_entries.fetch_add(1, Ordering::Relaxed);
        assert_eq!(unbounded.admitted_at(1_000_000, start), None);
    }

    #[tokio::test(start_paused = true)]
    async fn who_waits_for_a_quiet_log_waits_no_longer_than_allowed() {
        let log = Arc::new(LogCounters::default());
        let (pace, began) = (SnapshotRateLimiter::new(log.clone(), 10), Instant::now());
        let writing = tokio::spawn(async move {
            for _ in 0..100 {
                log.appended_entries.fetch_add(1, Ordering::Relaxed);
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        });
        pace.quiet_or(began + Duration::from_secs(3)).await;
        assert_eq!(began.elapsed().as_secs(), 3);
        pace.quiet_or(began + Duration::from_secs(60)).await;
        assert!(writing.is_finished(), "it was quiet before");
        assert!(began.elapsed() < Duration::from_secs(12), "{:?}", began.elapsed());
    }
}
