//! Keeps a node that is short of processor time from causing elections.
//!
//! Openraft's timers measure elapsed time. After a stall they have all expired, although the
//! leader's messages may be waiting unread in a socket. An election then costs more processor time,
//! and leads to the next one. The two decisions below therefore count only the time in which this
//! node was running.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

use super::running_clock::{RunningClock, TICK_INTERVAL};
use crate::config::RaftConfig;
use crate::consensus_types::LeaderId;

/// Decides whether this node may send a pre-vote or a heartbeat.
pub(in crate::raft) struct ElectionTiming {
    clock: RunningClock,
    lease: Duration,
    /// The running time that an election gets before this node begins another.
    campaign_timeout: Duration,
    events: Mutex<LatestEvents>,
}

#[derive(Default)]
struct LatestEvents {
    leader_heard_at: Option<Instant>,
    voted_at: Option<Instant>,
    /// This node's latest leadership, and when that began or a quorum last acknowledged it.
    acknowledged: Option<(LeaderId, Instant)>,
}

impl ElectionTiming {
    pub(in crate::raft) fn new(config: &RaftConfig) -> Self {
        Self {
            clock: RunningClock::new(),
            lease: Duration::from_millis(config.election_timeout_max_ms),
            // Both times are shorter than openraft's timers, so they delay only a stalled node.
            campaign_timeout: Duration::from_millis(config.election_timeout_min_ms / 2),
            events: Mutex::default(),
        }
    }

    /// Records that this node has accepted a leader's message.
    pub(in crate::raft) fn note_leader_message(&self) {
        self.events.lock().leader_heard_at = Some(Instant::now());
    }

    /// Records that this node has voted for itself or for another node.
    pub(in crate::raft) fn note_vote(&self) {
        self.events.lock().voted_at = Some(Instant::now());
    }

    /// Returns whether the leader, or the latest candidate, has been silent for long enough while
    /// this node was running.
    pub(in crate::raft) fn may_pre_vote(&self) -> bool {
        let events = self.events.lock();
        let has_passed = |event: Option<Instant>, timeout| {
            event.is_none_or(|at| self.clock.since(at) >= timeout)
        };
        has_passed(events.leader_heard_at, self.lease)
            && has_passed(events.voted_at, self.campaign_timeout)
    }

    /// Returns whether this leader may send a heartbeat. `quorum_age` is the time since a quorum
    /// last acknowledged it.
    ///
    /// A leader that can send but not receive would keep its followers from electing another node.
    /// After one lease without a quorum, it therefore alternates: it is silent for two leases, so
    /// that the followers' timers expire, and then sends for two leases to look for a quorum.
    pub(in crate::raft) fn may_send_heartbeat(
        &self,
        leader: LeaderId,
        quorum_age: Option<Duration>,
    ) -> bool {
        let (now, mut events) = (Instant::now(), self.events.lock());
        let known = events.acknowledged.filter(|(of, _)| *of == leader).map_or(now, |(_, at)| at);
        let reported = quorum_age.and_then(|age| now.checked_sub(age));
        let acknowledged_at = reported.map_or(known, |at| at.max(known));
        events.acknowledged = Some((leader, acknowledged_at));
        let Some(overdue) = self.clock.since(acknowledged_at).checked_sub(self.lease) else {
            return true;
        };
        let period = overdue.as_millis().checked_div(2 * self.lease.as_millis());
        period.is_none_or(|period| period % 2 == 1)
    }
}

/// Advances the running clock until the node stops.
pub(in crate::raft) async fn run(timing: Arc<ElectionTiming>) {
    loop {
        timing.clock.tick();
        tokio::time::sleep(TICK_INTERVAL).await;
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::{advance, sleep};

    use super::*;
    use crate::consensus_types::Vote;

    const STALL: Duration = Duration::from_secs(2);

    fn start() -> Arc<ElectionTiming> {
        let timing = Arc::new(ElectionTiming::new(&RaftConfig::default()));
        tokio::spawn(run(timing.clone()));
        timing
    }

    #[tokio::test(start_paused = true)]
    async fn a_follower_blames_the_leader_only_for_silence_that_it_could_observe() {
        let timing = start();
        assert!(timing.may_pre_vote(), "a node that has just started knows no leader");
        timing.note_leader_message();
        advance(STALL).await;
        assert!(!timing.may_pre_vote());
        sleep(timing.lease).await;
        assert!(timing.may_pre_vote());

        timing.note_vote();
        advance(STALL).await;
        assert!(!timing.may_pre_vote(), "the candidate has had no time yet");
        sleep(timing.campaign_timeout).await;
        assert!(timing.may_pre_vote());
    }

    #[tokio::test(start_paused = true)]
    async fn a_leader_without_a_quorum_falls_silent_but_a_stalled_leader_does_not() {
        let (timing, leader) = (start(), Vote::new(1, 11).leader_id);
        assert!(timing.may_send_heartbeat(leader, Some(Duration::ZERO)));
        advance(STALL).await;
        assert!(timing.may_send_heartbeat(leader, Some(STALL)));

        let mut sends = Vec::new();
        for _ in 0..6 {
            sleep(timing.lease).await;
            sends.push(timing.may_send_heartbeat(leader, None));
        }
        assert_eq!(sends, [false, false, true, true, false, false]);
        assert!(timing.may_send_heartbeat(Vote::new(2, 11).leader_id, None), "a new leadership");
    }
}
