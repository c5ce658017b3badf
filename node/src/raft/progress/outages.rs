//! Measures the time in which the cluster cannot commit writes, as this node sees it.
//!
//! A flapping link stops writes most of the time, although no single outage lasts long enough to
//! count as a stall. Adding up the outages shows such a fault.
//!
//! The measurement needs no client requests, because it uses the heartbeats and the no-op entries.
//! Every member measures independently, so a leader change loses nothing.

use std::collections::VecDeque;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

use super::commits::{NOOP_INTERVAL, stall_after};
use crate::config::RaftConfig;
use crate::raft::consensus::Consensus;

/// The period over which outages are added up. `RegistryWritesInterrupted` uses the same period.
const WINDOW: Duration = Duration::from_secs(300);
/// The total of the outages from which they count as an interruption: 10% of `WINDOW`. The loss of
/// a leader costs about one second.
const TOTAL_LIMIT: Duration = Duration::from_secs(30);
/// The part of the total that must lie outside the longest outage. A single long outage has its own
/// alarm, and must not be reported again after its repair.
const REPEATED_LIMIT: Duration = Duration::from_secs(10);

/// The outages of the last five minutes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct RecentOutages {
    pub(crate) count: usize,
    pub(crate) total: Duration,
    longest: Duration,
}

impl RecentOutages {
    /// Returns whether repeated outages have stopped writes for a considerable share of the time.
    pub(crate) fn are_frequent(&self) -> bool {
        self.total >= TOTAL_LIMIT && self.total.saturating_sub(self.longest) >= REPEATED_LIMIT
    }
}

/// This node's record of the periods in which writes failed.
#[derive(Default)]
pub(crate) struct Outages(Mutex<History>);

#[derive(Default)]
struct History {
    /// The start and the end of each outage that reaches into `WINDOW`, oldest first.
    periods: VecDeque<(Instant, Instant)>,
    /// Whether the newest period has not ended yet.
    is_ongoing: bool,
    since_start: Duration,
}

impl Outages {
    /// Records one observation. `failing_for` is how long writes have been impossible, or `None` if
    /// they are possible now.
    fn observe(&self, failing_for: Option<Duration>) {
        let (now, mut history) = (Instant::now(), self.0.lock());
        let was_ongoing = std::mem::replace(&mut history.is_ongoing, failing_for.is_some());
        if let Some(failing_for) = failing_for {
            // An outage is noticed only after a timeout, so it is counted from its real start.
            let began = now.checked_sub(failing_for).unwrap_or(now);
            let counted_until = history.periods.back().map(|(_, end)| *end);
            let from = counted_until.map_or(began, |until| until.max(began));
            history.since_start += now.duration_since(from);
            match history.periods.back_mut().filter(|_| was_ongoing && from > began) {
                Some((_, end)) => *end = now,
                None => history.periods.push_back((from, now)),
            }
        }
        history.periods.retain(|(_, end)| now.duration_since(*end) < WINDOW);
    }

    /// Returns the total of all outages since this node started.
    pub(crate) fn since_start(&self) -> Duration {
        self.0.lock().since_start
    }

    /// Returns the outages of the last five minutes.
    pub(crate) fn recent(&self) -> RecentOutages {
        let (now, history) = (Instant::now(), self.0.lock());
        let age = |at: &Instant| now.duration_since(*at).min(WINDOW);
        let lengths = history.periods.iter().map(|(from, end)| age(from).saturating_sub(age(end)));
        lengths.fold(RecentOutages::default(), |sum, length| RecentOutages {
            count: sum.count + 1,
            total: sum.total + length,
            longest: sum.longest.max(length),
        })
    }
}

/// Returns how long writes have been impossible, given the ages of the last quorum and the last
/// commit that a node knows of. A node that has not yet heard of either counts nothing, so the start
/// of a node is not an outage.
fn failing_for(
    config: &RaftConfig,
    quorum_age: Option<Duration>,
    commit_age: Option<Duration>,
) -> Option<Duration> {
    // A leader refuses writes after one lease without a quorum. A follower's knowledge of the
    // quorum is up to three heartbeats old even in a healthy cluster.
    let limit_ms = config.election_timeout_max_ms.max(4 * config.heartbeat_interval_ms);
    let without_quorum = quorum_age.filter(|age| *age > Duration::from_millis(limit_ms));
    // An idle leader attempts no commit until the next no-op entry is due.
    let stalled = commit_age.filter(|age| *age > stall_after(config));
    without_quorum.max(stalled.map(|age| age.saturating_sub(NOOP_INTERVAL)))
}

impl Consensus {
    /// Returns this node's record of the periods in which writes failed.
    pub(crate) fn outages(&self) -> &Outages {
        &self.inner.outages
    }

    /// Records whether writes are possible now.
    pub(super) fn note_outage(&self) {
        let (freshness, config) = (self.freshness(), &self.inner.config.raft);
        let failing_for = failing_for(config, freshness.quorum_age(), freshness.commit_age());
        self.inner.outages.observe(failing_for.filter(|_| self.has_genesis()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const STEP: Duration = Duration::from_millis(250);

    /// Observes a cluster that has no quorum for `down_s` seconds, and then has one for `up_s`.
    async fn interrupt(outages: &Outages, down_s: u32, up_s: u32) {
        let ages = (1..=4 * down_s).map(|step| STEP * step);
        for age in ages.chain((0..4 * up_s).map(|_| Duration::ZERO)) {
            tokio::time::advance(STEP).await;
            outages.observe(failing_for(&RaftConfig::default(), Some(age), Some(age)));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn short_outages_add_up_and_expire() {
        let outages = Outages::default();
        for _ in 0..5 {
            interrupt(&outages, 5, 1).await;
        }
        assert!(!outages.recent().are_frequent(), "25 seconds are below the limit");
        interrupt(&outages, 5, 1).await;
        let recent = outages.recent();
        assert_eq!((recent.count, recent.total), (6, TOTAL_LIMIT));
        assert!(recent.are_frequent());
        interrupt(&outages, 0, 300).await;
        assert_eq!(outages.recent(), RecentOutages::default());
        assert_eq!(outages.since_start(), TOTAL_LIMIT);
    }

    #[tokio::test(start_paused = true)]
    async fn one_long_outage_and_a_leader_change_are_not_frequent() {
        let outages = Outages::default();
        interrupt(&outages, 400, 10).await;
        interrupt(&outages, 2, 10).await;
        assert_eq!(outages.recent().total, Duration::from_secs(280));
        assert!(!outages.recent().are_frequent());
        interrupt(&outages, 8, 0).await;
        assert!(outages.recent().are_frequent());
    }

    #[tokio::test(start_paused = true)]
    async fn a_silent_leader_every_half_minute_stays_below_the_limit() {
        let outages = Outages::default();
        for _ in 0..30 {
            interrupt(&outages, 2, 28).await;
            assert!(!outages.recent().are_frequent());
        }
    }

    #[test]
    fn stalled_commits_count_but_an_idle_or_starting_node_does_not() {
        let (config, seconds) = (RaftConfig::default(), |count| Some(Duration::from_secs(count)));
        let three_heartbeats = Some(Duration::from_millis(3 * config.heartbeat_interval_ms));
        assert_eq!(failing_for(&config, None, None), None);
        assert_eq!(failing_for(&config, three_heartbeats, seconds(6)), None);
        assert_eq!(failing_for(&config, three_heartbeats, seconds(20)), seconds(15));
    }
}
