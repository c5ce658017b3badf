//! The clock that timestamps log entries.
//!
//! Ledger time is the greatest timestamp in the log so far. A leader with a fast clock would
//! therefore advance it permanently, and deadlines would expire early. To prevent this, every node
//! compares its clock with the clocks of the other voters:
//!
//! - A node issues no timestamps before its first comparison, because the machine with the wrong
//!   clock may be the first to start.
//! - A node whose clock is ahead of a majority issues no timestamps. It transfers leadership to a
//!   node whose clock shows an earlier time.
//! - Between comparisons, the wall clock must not jump ahead of the monotonic clock. After a jump,
//!   the node issues no timestamps until a majority of all voters shows the same time. The other
//!   nodes of its city are not enough, because they may share its time source.
//! - A node whose clock is behind a majority also transfers leadership, but it issues timestamps
//!   until another node leads. See [`crate::raft::clocks::offsets`].
//!
//! The comparison cannot detect an error that most clocks share. The clock that it compares is
//! therefore the node's trusted time, which ignores large steps of the wall clock. See
//! [`crate::raft::clocks::trust`].

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::time::Duration;

use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use openraft::async_runtime::WatchReceiver as _;
use parking_lot::Mutex;
use registry_proto::peer::HelloReply;
use tokio::sync::watch;
use tokio::time::Instant;

use crate::consensus_types::LogId;
use crate::consensus_types::wire;
use crate::env::{self, TrustedTime};
use crate::raft::clocks::offsets::{ClockOffset, Offsets, PeerClock};
use crate::raft::clocks::trust::Trust;
use crate::raft::consensus::Consensus;
use crate::raft::membership::hello::{self, HelloError};
use crate::raft::membership::peer_health::Answer;
use crate::raft::progress::durability::{self, NonVotingReason};

/// Interval for checking whether this node is the leader, and for retrying the first clock
/// comparison.
const TICK: Duration = Duration::from_millis(100);
/// Interval between clock comparisons on the leader, and on a node that doubts its wall clock.
const INTERVAL: Duration = Duration::from_millis(500);
/// Interval between clock comparisons on nodes that are not the leader. They compare too, because
/// they may become leader at any time.
const INTERVAL_OF_FOLLOWERS: Duration = Duration::from_secs(5);
const ANSWER_TIMEOUT: Duration = Duration::from_secs(1);
/// Minimum interval between leadership transfers caused by a slow clock. Each attempt may delay
/// writes, and a slow clock is not urgent.
const TRANSFER_RETRY_INTERVAL: Duration = Duration::from_secs(10);

/// Offset that is added to this process's clock in order to simulate a wrong clock.
static REHEARSED_OFFSET_MS: AtomicI64 = AtomicI64::new(0);

/// Sets the offset that is added to this process's clock.
pub(in crate::raft) fn rehearse_offset(offset_ms: i64) {
    REHEARSED_OFFSET_MS.store(offset_ms, Ordering::Relaxed);
}

/// Returns this node's trusted time and its clock readings, including the rehearsed offset.
pub(crate) fn time() -> TrustedTime {
    let (mut time, offset_ms) = (env::time(), REHEARSED_OFFSET_MS.load(Ordering::Relaxed));
    time.now_ms = time.now_ms.saturating_add(offset_ms);
    time.reading.wall_ms = time.reading.wall_ms.saturating_add(offset_ms);
    time
}

/// Returns this node's trusted time, in ms since 1970-01-01 UTC.
pub(crate) fn now_ms() -> i64 {
    time().now_ms
}

/// The result of the latest conclusive clock comparison.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ClockState {
    /// This node's clock has not been compared with the other voters' clocks yet.
    Nothing,
    /// A majority of the voters agreed with this clock at monotonic time `at`, when the wall clock
    /// read `wall_ms`.
    Agreed { wall_ms: i64, at: Instant },
    /// This clock is ahead of the clocks of a majority of the voters.
    Ahead { by_ms: i64 },
}

/// This node's clock, validated against the clocks of the other voters.
pub(in crate::raft) struct ComparedClock {
    pub(super) limit_ms: i64,
    known: watch::Sender<ClockState>,
    pub(super) offsets: Mutex<Offsets>,
    pub(in crate::raft) trust: Trust,
    /// Whether the latest comparison found that the wall clock has stepped on this node, but not on
    /// a majority of the voters.
    is_lone_step: AtomicBool,
}

impl ComparedClock {
    pub(in crate::raft) fn new(limit_ms: u64, trust: Trust) -> Self {
        Self {
            limit_ms: i64::try_from(limit_ms).unwrap_or(i64::MAX),
            known: watch::Sender::new(ClockState::Nothing),
            offsets: Mutex::default(),
            trust,
            is_lone_step: AtomicBool::new(false),
        }
    }

    /// Waits until it is known whether this clock runs ahead.
    pub(in crate::raft) async fn first_compared(&self) {
        let mut known = self.known.subscribe();
        // This cannot fail, because `self` owns the sender.
        let _ = known.wait_for(|known| *known != ClockState::Nothing).await;
    }

    /// Returns the timestamp for a new entry, or `None` if this clock is ahead, has jumped, has
    /// never been compared or fails the downtime guard.
    pub(in crate::raft) fn stamp(&self) -> Option<i64> {
        let time = time();
        #[cfg(feature = "planted")]
        if crate::planted::is(crate::planted::Bug::JumpStamped) {
            return Some(time.reading.wall_ms);
        }
        let is_blocked = self.trust.blocked_downtime_ms(time).is_some();
        self.stamp_at(time.now_ms, Instant::now()).filter(|_| !is_blocked)
    }

    /// Returns whether the downtime guard keeps this node from issuing timestamps.
    pub(in crate::raft) fn is_blocked(&self) -> bool {
        self.trust.blocked_downtime_ms(time()).is_some()
    }

    /// Returns the step of the wall clock, if a majority of the voters has no step and agrees with
    /// this node's trusted time. The problem is then an ordinary wrong clock on one node.
    pub(in crate::raft) fn lone_step_ms(&self) -> Option<i64> {
        let step_ms = self.is_lone_step.load(Ordering::Relaxed).then(|| time().step_ms());
        step_ms.filter(|step_ms| *step_ms != 0)
    }

    /// Draws the conclusions from a finished comparison, which began at `asked`.
    fn conclude(&self, asked: TrustedTime, own: u64) {
        let offsets = self.offsets.lock();
        self.trust.conclude(asked, &offsets, own);
        let mut steady = offsets.voting_peers();
        steady.retain(|peer| peer.step_ms == 0 && peer.later_ms.saturating_abs() <= self.limit_ms);
        let is_lone_step = asked.step_ms() != 0 && offsets.is_most(steady.len());
        self.is_lone_step.store(is_lone_step, Ordering::Relaxed);
    }

    fn stamp_at(&self, wall_ms: i64, now: Instant) -> Option<i64> {
        #[cfg(feature = "planted")]
        if crate::planted::is(crate::planted::Bug::TimeStandsStill) {
            return Some(wall_ms - wall_ms % 3_600_000);
        }
        let latest_ms = match *self.known.borrow() {
            ClockState::Nothing | ClockState::Ahead { .. } => return None,
            ClockState::Agreed { wall_ms, at } => {
                let elapsed = now.saturating_duration_since(at).as_millis();
                let elapsed_ms = i64::try_from(elapsed).unwrap_or(i64::MAX);
                wall_ms.saturating_add(elapsed_ms).saturating_add(self.limit_ms)
            }
        };
        (wall_ms <= latest_ms).then_some(wall_ms)
    }

    /// Returns how far this clock is ahead of a majority of the voters, or `None` if it is not
    /// ahead.
    pub(in crate::raft) fn ahead_ms(&self) -> Option<i64> {
        match *self.known.borrow() {
            ClockState::Ahead { by_ms } => Some(by_ms),
            ClockState::Nothing | ClockState::Agreed { .. } => None,
        }
    }

    /// Returns how far this clock is behind a majority of the voters, or `None` if it is not
    /// behind.
    pub(in crate::raft) fn behind_ms(&self) -> Option<i64> {
        self.offsets.lock().behind_ms(self.limit_ms)
    }

    /// Returns the offset from a member's clock, if the member responded in the latest comparison.
    pub(in crate::raft) fn offset_from(&self, node_id: u64) -> Option<ClockOffset> {
        self.offsets.lock().of(node_id)
    }

    /// Returns whether this node's clock was ahead of the clock of `node_id` by more than the
    /// limit, when `node_id` last responded.
    fn is_ahead_of(&self, node_id: u64) -> bool {
        let apart = self.offsets.lock().of(node_id);
        apart.is_some_and(|apart| apart.ahead_ms > self.limit_ms)
    }

    /// Returns whether the clock of `node_id` is accurate enough for a leader. It must be neither
    /// ahead of this node's clock nor behind a majority, because that node would otherwise give up
    /// leadership again. The same applies if only that node's wall clock has stepped.
    pub(in crate::raft) fn may_lead(&self, node_id: u64, own: u64) -> bool {
        let offsets = self.offsets.lock();
        let Some(apart) = offsets.of(node_id) else { return true };
        apart.behind_ms <= self.limit_ms
            && !offsets.is_behind_most(node_id, own, self.limit_ms)
            && (!offsets.is_holding(node_id) || time().step_ms() != 0)
    }

    /// Returns whether a node's clock has not stepped, and agrees with a majority of the voters.
    fn agrees_with_most(&self, node_id: u64, own: u64) -> bool {
        let offsets = self.offsets.lock();
        offsets.agrees_with_most(node_id, own, self.limit_ms) && !offsets.is_holding(node_id)
    }

    fn was_compared(&self) -> bool {
        *self.known.borrow() != ClockState::Nothing
    }

    /// Decides whether this node's clock is correct. `ahead_ms` holds how far this clock is ahead
    /// of each voter that has responded so far.
    ///
    /// A decision needs a majority of `voters`. If no more responses will come (`are_all`), a
    /// majority of the voters that responded is enough. Without such a majority, the previous
    /// decision stays.
    fn compared(
        &self,
        asked: ComparisonStart,
        mut ahead_ms: Vec<i64>,
        voters: usize,
        are_all: bool,
    ) {
        // Count this node too: its clock agrees with itself.
        ahead_ms.push(0);
        if ahead_ms.len() * 2 <= voters {
            return;
        }
        ahead_ms.sort_unstable();
        let (count, far) =
            (ahead_ms.len(), ahead_ms.iter().filter(|ahead| **ahead > self.limit_ms).count());
        let (agree, most) = (count - far, if are_all { count } else { voters });
        let ComparisonStart { wall_ms, at } = asked;
        // If this clock has jumped or was never compared, a majority of all voters must agree with
        // it, not just of those that responded. The silent voters may have the correct time. Until
        // then, a node whose clock shows an earlier time can lead and issue timestamps.
        let is_doubtful = self.stamp_at(wall_ms, at).is_none();
        let next = if agree * 2 > if is_doubtful { voters } else { most } {
            ClockState::Agreed { wall_ms, at }
        } else if far * 2 > most || (far > 0 && are_all && is_doubtful) {
            // Report the smallest of the clock offsets that exceed the limit.
            ClockState::Ahead { by_ms: ahead_ms[agree] }
        } else {
            return;
        };
        let before = self.known.send_replace(next);
        match (before, next) {
            (ClockState::Ahead { .. }, ClockState::Agreed { .. }) => {
                tracing::info!("this node's clock agrees with the majority again");
            }
            (ClockState::Nothing | ClockState::Agreed { .. }, ClockState::Ahead { by_ms }) => {
                tracing::error!(
                    by_ms,
                    limit_ms = self.limit_ms,
                    "this node's clock is ahead of the majority: the node will not timestamp \
                     entries or remain leader until the clock is corrected"
                )
            }
            _ => {}
        }
    }
}

/// This node's wall and monotonic time at the start of a comparison. The wall clock may jump before
/// the responses arrive.
#[derive(Clone, Copy, Debug)]
struct ComparisonStart {
    wall_ms: i64,
    at: Instant,
}

/// Compares clocks until the node stops. A leader with a wrong clock transfers leadership.
pub(in crate::raft) async fn run(consensus: Consensus) {
    let (clock, own) = (&consensus.inner.clock, consensus.inner.config.node.id);
    let durability = &consensus.inner.durability;
    let mut compared_at: Option<Instant> = None;
    let (mut was_behind, mut tried_at) = (None, None::<Instant>);
    let mut was_holding = false;
    loop {
        let (leads, now) = (consensus.leads(), time());
        was_holding = log_hold_change(now, was_holding);
        // Compare clocks without delay while the startup check for lost entries runs. The same
        // hello responses tell this node which entry it last acknowledged, and the check needs
        // that.
        let is_urgent =
            !clock.was_compared() || durability.no_part() == Some(NonVotingReason::Asking);
        let interval = match (!is_urgent, leads || was_holding || !now.is_confirmed) {
            (false, _) => Duration::ZERO,
            (true, true) => INTERVAL,
            (true, false) => INTERVAL_OF_FOLLOWERS,
        };
        if compared_at.is_none_or(|at| at.elapsed() >= interval) {
            compare(&consensus).await;
            compared_at = Some(Instant::now());
            was_behind = log_lag_change(clock, was_behind);
        }
        let has_earlier_peer = || !consensus.caught_up(|id| clock.is_ahead_of(id)).is_empty();
        if leads && (clock.ahead_ms().is_some() || (clock.is_blocked() && has_earlier_peer())) {
            // This leader's clock is ahead. Hand over only to a node with an earlier clock, because
            // a node that agrees with this leader may share its faulty time source.
            consensus.step_down(|id| clock.is_ahead_of(id)).await;
        } else if leads
            && (was_behind.is_some() || clock.lone_step_ms().is_some())
            && tried_at.is_none_or(|at| at.elapsed() >= TRANSFER_RETRY_INTERVAL)
            && !consensus.caught_up(|id| clock.agrees_with_most(id, own)).is_empty()
        {
            consensus.step_down(|id| clock.agrees_with_most(id, own)).await;
            tried_at = Some(Instant::now());
        }
        tokio::time::sleep(TICK).await;
    }
}

/// Logs once when a hold begins, and once when it ends. Returns whether the node holds.
fn log_hold_change(now: TrustedTime, was_holding: bool) -> bool {
    let step_ms = now.step_ms();
    match (was_holding, step_ms != 0) {
        (false, true) => tracing::error!(
            step_ms,
            "the wall clock has stepped: this node counts on from its last trusted time"
        ),
        (true, false) => tracing::info!("this node follows its wall clock again"),
        _ => {}
    }
    step_ms != 0
}

/// Logs once when this clock falls behind, and once when it recovers. Returns the current lag.
fn log_lag_change(clock: &ComparedClock, before: Option<i64>) -> Option<i64> {
    let behind_ms = clock.behind_ms();
    match (before, behind_ms) {
        (None, Some(by_ms)) => tracing::error!(
            by_ms,
            limit_ms = clock.limit_ms,
            "this node's clock is behind the majority: if it is the leader, it will transfer \
             leadership as soon as another node can take over"
        ),
        (Some(_), None) => tracing::info!("this node's clock is no longer behind the majority"),
        _ => {}
    }
    behind_ms
}

/// Sends a hello request to every other member, and compares this clock with those of the voters.
async fn compare(consensus: &Consensus) {
    let own = consensus.inner.config.node.id;
    let metrics = consensus.raft().metrics().borrow_watched().clone();
    let voters: BTreeSet<u64> = metrics.membership_config.membership().voter_ids().collect();
    let members = consensus.directory().present().into_iter().map(|member| member.id);
    let mut asked: BTreeSet<u64> = voters.iter().copied().chain(members).collect();
    asked.remove(&own);
    let begun = time();
    let clocks = ComparisonStart { wall_ms: begun.now_ms, at: Instant::now() };
    let mut answering: FuturesUnordered<_> =
        asked.iter().map(|id| query_peer_clock(consensus, *id, clocks.wall_ms)).collect();
    consensus.inner.clock.offsets.lock().vote(&voters);
    let (mut answers, mut of_voters) = (Vec::new(), Vec::new());
    let judge = |of_voters: &[i64], are_all| {
        if !voters.is_empty() {
            consensus.inner.clock.compared(clocks, of_voters.to_vec(), voters.len(), are_all);
        }
    };
    let (voter_sets, durability) = (durability::voter_sets(consensus), &consensus.inner.durability);
    let (mut heard, mut knowing) = (BTreeSet::new(), BTreeSet::new());
    // Evaluate once before any peer responds, because a cluster with a single voter gets no
    // responses.
    judge(&of_voters, false);
    durability.answered(&heard, &knowing, &voter_sets);
    while let Some(found) = answering.next().await {
        let Some(PeerClockReport { answer, apart, peer, own_held }) = found else { continue };
        consensus.inner.clock.offsets.lock().found(answer.node_id, apart);
        consensus.inner.clock.offsets.lock().describe(answer.node_id, peer);
        consensus.inner.clock.trust.hear(begun, peer);
        // Ignore a peer that has restarted with a different data folder. It no longer knows which
        // entries this node has acknowledged.
        if consensus.directory().is_recorded(answer.node_id, &answer.storage_id) {
            heard.insert(answer.node_id);
            knowing.extend(own_held.map(|_| answer.node_id));
            durability.learn(own_held.map(|held| (own, held)));
            durability.answered(&heard, &knowing, &voter_sets);
        }
        if voters.contains(&answer.node_id) {
            of_voters.push(apart.ahead_ms);
            // Evaluate the clock after each response, so that an unresponsive node does not delay
            // the result. This node may need the result soon, if it becomes leader.
            judge(&of_voters, false);
        }
        answers.push(answer);
    }
    judge(&of_voters, true);
    let has_answered = |id| answers.iter().any(|answer| answer.node_id == id);
    consensus.inner.clock.offsets.lock().keep(has_answered);
    consensus.inner.clock.conclude(begun, own);
    if let Some(topology) = consensus.directory().topology() {
        consensus.inner.peer_health.asked((&asked, clocks.at), &answers, &topology);
    }
}

/// The information from one peer's hello response.
struct PeerClockReport {
    answer: Answer,
    /// The offset between this node's clock and the peer's.
    apart: ClockOffset,
    peer: PeerClock,
    /// This node's watermark according to the peer: the last committed entry that this node
    /// acknowledged.
    own_held: Option<LogId>,
}

/// Sends a hello request to a node. `asked_ms` is this node's clock at the start of the comparison.
async fn query_peer_clock(
    consensus: &Consensus,
    node_id: u64,
    asked_ms: i64,
) -> Option<PeerClockReport> {
    let client = consensus.inner.peers.client(node_id);
    let asked = Instant::now();
    let hello = match hello::ask(client, false, ANSWER_TIMEOUT).await {
        Ok(hello) => hello,
        Err(HelloError::Refused(why)) => {
            consensus.directory().heed(&why);
            return None;
        }
        Err(_) => return None,
    };
    consensus.record_peer_alarms(node_id, &hello.alarm_codes);
    let trust = hello.clock_trust();
    let HelloReply { storage_id, rules_known, stopping: stops, .. } = hello;
    consensus.inner.copies.told(&hello.copies.unwrap_or_default());
    let (is_fenced, took) = (hello.lacks.is_some(), asked.elapsed());
    let took_ms = i64::try_from(took.as_millis()).unwrap_or(i64::MAX);
    let apart = ClockOffset::found(asked_ms, took_ms, hello.clock_ms);
    let peer = PeerClock {
        later_ms: apart.other_ms(),
        step_ms: hello.clock_step_ms,
        deviation_ms: hello.clock_deviation_ms,
        trust,
    };
    let answer = Answer { node_id, storage_id, is_fenced, took, rules_known, stops };
    // Treat a malformed watermark as unknown.
    let own_held = wire::optional_log_id(hello.you_held).ok().flatten();
    Some(PeerClockReport { answer, apart, peer, own_held })
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;

    use super::*;
    use crate::raft::clocks::trust::tests::shipped_config;

    const LIMIT_MS: i64 = 10_000;
    const VOTERS: usize = 6;

    fn clock() -> ComparedClock {
        ComparedClock::new(10_000, Trust::open(&shipped_config(), None, 0))
    }

    #[test]
    fn a_clock_ahead_of_most_others_stamps_nothing_until_it_is_put_right() {
        let (clock, now) = (clock(), Instant::now());
        assert_eq!(clock.stamp_at(5, now), None, "nobody was asked yet");
        clock.compared(ComparisonStart { wall_ms: 5, at: now }, vec![0, 0], VOTERS, true);
        assert_eq!(clock.stamp_at(5, now), None, "too few have answered");
        clock.compared(
            ComparisonStart { wall_ms: 100_000, at: now },
            vec![60_000; 5],
            VOTERS,
            true,
        );
        assert_eq!((clock.stamp_at(100_000, now), clock.ahead_ms()), (None, Some(60_000)));
        clock.compared(ComparisonStart { wall_ms: 40_000, at: now }, vec![0; 5], VOTERS, true);
        assert_eq!((clock.stamp_at(40_000, now), clock.ahead_ms()), (Some(40_000), None));
    }

    #[test]
    fn who_leads_right_after_the_start_waits_until_its_clock_was_compared() {
        let (clock, now) = (clock(), Instant::now());
        assert_eq!(clock.first_compared().now_or_never(), None, "nobody was asked yet");
        clock.compared(
            ComparisonStart { wall_ms: 100_000, at: now },
            vec![60_000; 5],
            VOTERS,
            true,
        );
        assert_eq!(clock.first_compared().now_or_never(), Some(()));
        assert_eq!(clock.stamp_at(100_000, now), None);
    }

    #[test]
    fn a_minority_with_wrong_clocks_decides_nothing() {
        let now = Instant::now();
        let rows: [(&[i64], bool); 6] = [
            (&[LIMIT_MS + 1; 5], false),
            (&[LIMIT_MS; 5], true),
            // Exactly half of the voters disagree, so a clock that did not jump keeps issuing
            // timestamps.
            (&[60_000, 60_000, 60_000, 0, 0], true),
            (&[60_000, 60_000, 60_000, 60_000, 0], false),
            (&[-60_000; 5], true),
            // Only two other voters of six respond, which is inconclusive.
            (&[60_000, 60_000], true),
        ];
        for (ahead_ms, stamps) in rows {
            let clock = clock();
            clock.compared(ComparisonStart { wall_ms: 100_000, at: now }, vec![0; 5], VOTERS, true);
            clock.compared(
                ComparisonStart { wall_ms: 100_000, at: now },
                ahead_ms.to_vec(),
                VOTERS,
                true,
            );
            assert_eq!(clock.stamp_at(100_000, now).is_some(), stamps, "{ahead_ms:?}");
        }
    }

    #[test]
    fn a_clock_that_jumps_with_half_of_the_others_is_ahead() {
        let now = Instant::now();
        // In the first case, the time source of a whole city jumps. In the last case, the clock of
        // one of three voters jumps while another voter is unreachable.
        let rows = [
            (vec![60_000, 60_000, 60_000, 0, 0], VOTERS),
            // One node with the correct time is unreachable, so a majority of the responding nodes
            // have the wrong time.
            (vec![60_000, 60_000, 0, 0], VOTERS),
            (vec![60_000], 3),
        ];
        for (ahead_ms, voters) in rows {
            let jumped = clock();
            let before = vec![0; ahead_ms.len()];
            jumped.compared(ComparisonStart { wall_ms: 40_000, at: now }, before, voters, true);
            jumped.compared(
                ComparisonStart { wall_ms: 100_000, at: now },
                ahead_ms.clone(),
                voters,
                true,
            );
            assert_eq!((jumped.stamp_at(100_000, now), jumped.ahead_ms()), (None, Some(60_000)));
            jumped.compared(ComparisonStart { wall_ms: 40_000, at: now }, vec![0; 5], voters, true);
            assert_eq!(jumped.stamp_at(40_000, now), Some(40_000), "put right");

            let first = clock();
            first.compared(ComparisonStart { wall_ms: 100_000, at: now }, ahead_ms, voters, true);
            assert_eq!(first.first_compared().now_or_never(), Some(()), "somebody else leads");
        }
        let behind = clock();
        behind.compared(
            ComparisonStart { wall_ms: 5, at: now },
            vec![-60_000, -60_000, -60_000, 0, 0],
            VOTERS,
            true,
        );
        assert_eq!(behind.stamp_at(5, now), Some(5), "the others go on");
    }

    #[test]
    fn between_two_comparisons_a_jump_stamps_nothing() {
        let (clock, now) = (clock(), Instant::now());
        clock.compared(ComparisonStart { wall_ms: 100_000, at: now }, vec![0; 5], VOTERS, true);
        let later = now + Duration::from_secs(3);
        assert_eq!(clock.stamp_at(103_000, later), Some(103_000));
        assert_eq!(clock.stamp_at(90_000, later), Some(90_000), "backwards moves nothing");
        assert_eq!(clock.stamp_at(113_000, later), Some(113_000));
        assert_eq!(clock.stamp_at(113_001, later), None);
        // All trusted times moved forward together, for example because operators accepted a step.
        clock.compared(ComparisonStart { wall_ms: 200_000, at: later }, vec![0; 5], VOTERS, true);
        assert_eq!(clock.stamp_at(200_000, later), Some(200_000));
    }
}
