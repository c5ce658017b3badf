//! Linearizable reads with the read index protocol.
//!
//! One quorum round serves every reader that was waiting when it began. Rounds overlap, so a reader
//! waits little longer than one round. There are no clock-based leases, because a paused leader
//! must never serve stale data such as a released pledge.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use openraft::async_runtime::WatchReceiver as _;
use registry_proto::peer;
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;
use tonic::Request;

use crate::raft::Raft;
use crate::raft::consensus::Unavailable;
use crate::raft::peers::network::Peers;
use crate::raft::reads::leadership::Leadership;

/// A quorum round for reads fails if a quorum has not responded within this time.
const ROUND_TIMEOUT: Duration = Duration::from_secs(3);
/// Minimum interval between the starts of two quorum rounds for reads, which limits the load on the
/// voters. The interval is a quarter of the round-trip time between the cities.
const ROUND_INTERVAL: Duration = Duration::from_millis(3);
/// Minimum interval between the starts of two quorum rounds for reads of low priority. Each round
/// costs every voter a request, so rounds at the shorter interval would slow settlement.
const LOW_PRIORITY_ROUND_INTERVAL: Duration = Duration::from_millis(25);
const QUEUE: usize = 16_384;

type Reader = oneshot::Sender<Result<u64, Unavailable>>;

/// How soon a read needs its quorum round.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ReadPriority {
    Normal,
    /// The read may wait for other reads, so that they share a round.
    Low,
}

impl ReadPriority {
    fn round_interval(self) -> Duration {
        match self {
            Self::Normal => ROUND_INTERVAL,
            Self::Low => LOW_PRIORITY_ROUND_INTERVAL,
        }
    }
}

/// A handle to the tasks that confirm the leader with a quorum, for linearizable reads.
pub(in crate::raft) struct ReadGate {
    readers: mpsc::Sender<Reader>,
    leader_readers: mpsc::Sender<Reader>,
    low_priority_readers: mpsc::Sender<Reader>,
    rounds: Arc<Rounds>,
}

/// Counters for the quorum rounds since the node started.
#[derive(Default)]
pub(in crate::raft) struct Rounds {
    pub(in crate::raft) count: AtomicU64,
    /// Total duration of all quorum rounds, in microseconds.
    pub(in crate::raft) total_us: AtomicU64,
}

impl ReadGate {
    /// Starts three tasks. One runs the quorum rounds while this node is the leader. The other two
    /// obtain read indexes for this node's readers, one for each priority.
    pub(in crate::raft) fn start(raft: &Raft, peers: &Peers, node_id: u64) -> Self {
        let rounds = Arc::new(Rounds::default());
        let (leader_readers, waiting) = mpsc::channel(QUEUE);
        let (counted, leadership) = (rounds.clone(), Leadership::new(raft, peers, node_id));
        tokio::spawn(serve(waiting, ReadPriority::Normal, move || {
            let (rounds, leadership) = (counted.clone(), leadership.clone());
            async move {
                let began = Instant::now();
                let outcome = leadership.confirm(ROUND_TIMEOUT).await;
                let us = u64::try_from(began.elapsed().as_micros()).unwrap_or(u64::MAX);
                rounds.count.fetch_add(1, Ordering::Relaxed);
                rounds.total_us.fetch_add(us, Ordering::Relaxed);
                outcome
            }
        }));
        let [readers, low_priority_readers] =
            [ReadPriority::Normal, ReadPriority::Low].map(|priority| {
                let (readers, waiting) = mpsc::channel(QUEUE);
                let (raft, peers, as_leader) =
                    (raft.clone(), peers.clone(), leader_readers.clone());
                tokio::spawn(serve(waiting, priority, move || {
                    anywhere(raft.clone(), peers.clone(), as_leader.clone(), node_id)
                }));
                readers
            });
        Self { readers, leader_readers, low_priority_readers, rounds }
    }

    /// Returns the read index: the log index that this node must apply before it serves the read.
    pub(in crate::raft) async fn round(&self) -> Result<u64, Unavailable> {
        ask(&self.readers).await
    }

    /// Like `round`, for a read of low priority.
    pub(in crate::raft) async fn low_priority_round(&self) -> Result<u64, Unavailable> {
        ask(&self.low_priority_readers).await
    }

    /// Like `round`, but fails unless this node is the leader.
    pub(in crate::raft) async fn leader_round(&self) -> Result<u64, Unavailable> {
        ask(&self.leader_readers).await
    }

    pub(in crate::raft) fn rounds(&self) -> &Rounds {
        &self.rounds
    }
}

async fn ask(readers: &mpsc::Sender<Reader>) -> Result<u64, Unavailable> {
    let (sender, answer) = oneshot::channel();
    readers.try_send(sender).map_err(|error| match error {
        mpsc::error::TrySendError::Full(_) => Unavailable::Overloaded,
        mpsc::error::TrySendError::Closed(_) => Unavailable::Stopped,
    })?;
    answer.await.map_err(|_| Unavailable::Stopped)?
}

/// Runs quorum rounds for the waiting readers.
///
/// All readers that are waiting when a round begins share it. A later reader waits for the next
/// round, because the current round's read index may be too old for that reader. The next round
/// begins one interval after the previous round began. At normal priority, it also begins when no
/// round is in flight.
async fn serve<F>(
    mut waiting: mpsc::Receiver<Reader>,
    priority: ReadPriority,
    round: impl Fn() -> F,
) where
    F: Future<Output = Result<u64, Unavailable>>,
{
    let mut under_way = FuturesUnordered::new();
    let mut next_at = Instant::now();
    loop {
        let is_idle = under_way.is_empty() && priority == ReadPriority::Normal;
        let is_open = is_idle || next_at <= Instant::now();
        tokio::select! {
            first = waiting.recv(), if is_open => {
                let Some(first) = first else { return };
                let began = Instant::now();
                next_at = began + priority.round_interval();
                let mut sharing = vec![first];
                while let Ok(next) = waiting.try_recv() {
                    sharing.push(next);
                }
                let outcome = tokio::time::timeout_at(began + ROUND_TIMEOUT, round());
                under_way.push(async move {
                    let outcome = outcome.await.unwrap_or(Err(Unavailable::NoQuorum));
                    for reader in sharing {
                        // The reader may have been cancelled.
                        let _ = reader.send(outcome.clone());
                    }
                });
            }
            Some(()) = under_way.next() => {}
            () = tokio::time::sleep_until(next_at), if !is_open => {}
        }
    }
}

async fn anywhere(
    raft: Raft,
    peers: Peers,
    as_leader: mpsc::Sender<Reader>,
    node_id: u64,
) -> Result<u64, Unavailable> {
    let leader_id = raft.metrics().borrow_watched().current_leader;
    if leader_id == Some(node_id) {
        return ask(&as_leader).await;
    }
    #[cfg(feature = "planted")]
    if crate::planted::is(crate::planted::Bug::StaleReadIndex) {
        return Ok(raft.metrics().borrow_watched().last_applied.map_or(0, |id| id.index));
    }
    let leader = leader_id.and_then(|id| peers.client(id));
    let Some(mut leader) = leader else { return Err(Unavailable::NoQuorum) };
    let mut request = Request::new(peer::ReadIndexRequest {});
    request.set_timeout(ROUND_TIMEOUT);
    let reply = leader.read_index(request).await.map_err(|_| Unavailable::NoQuorum)?;
    Ok(reply.into_inner().log_index)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use parking_lot::Mutex;
    use tokio::sync::{mpsc, oneshot};

    use super::{Duration, ReadPriority, Unavailable, ask, serve};

    type Finish = oneshot::Sender<Result<u64, Unavailable>>;

    /// Fake quorum rounds that the test completes explicitly.
    struct Rounds {
        begun: mpsc::UnboundedReceiver<Finish>,
    }

    impl Rounds {
        /// Returns the test's handle and the round function to pass to `serve`.
        fn new() -> (Self, impl Fn() -> oneshot::Receiver<Result<u64, Unavailable>>) {
            let (begin, begun) = mpsc::unbounded_channel();
            let begin = Arc::new(Mutex::new(begin));
            let round = move || {
                let (finish, finished) = oneshot::channel();
                begin.lock().send(finish).expect("the test waits for rounds");
                finished
            };
            (Self { begun }, round)
        }

        async fn next(&mut self) -> Finish {
            self.begun.recv().await.expect("a round begins")
        }
    }

    #[tokio::test]
    async fn a_reader_is_answered_by_a_round_that_began_after_it_asked() {
        let (mut rounds, round) = Rounds::new();
        let (readers, waiting) = mpsc::channel(8);
        tokio::spawn(serve(waiting, ReadPriority::Normal, move || {
            let round = round();
            async move { round.await.expect("the test ends every round") }
        }));
        let early = tokio::spawn({
            let readers = readers.clone();
            async move { ask(&readers).await }
        });
        let first = rounds.next().await;
        let late = tokio::spawn(async move { ask(&readers).await });
        let second = rounds.next().await;
        second.send(Ok(9)).expect("the gate waits");
        assert!(matches!(late.await, Ok(Ok(9))), "rounds overlap: the second needs no first");
        first.send(Ok(5)).expect("the gate waits");
        assert!(matches!(early.await, Ok(Ok(5))));
    }

    #[tokio::test(start_paused = true)]
    async fn a_second_of_reads_with_low_priority_causes_forty_rounds() {
        let (readers, waiting) = mpsc::channel(1_000);
        let rounds = Arc::new(Mutex::new(0));
        let counted = rounds.clone();
        tokio::spawn(serve(waiting, ReadPriority::Low, move || {
            *counted.lock() += 1;
            async { Ok(7) }
        }));
        let read = async |ms| {
            tokio::time::sleep(Duration::from_millis(ms)).await;
            assert!(matches!(ask(&readers).await, Ok(7)));
        };
        futures::future::join_all((0..1_000).map(&read)).await;
        assert!((40..=41).contains(&*rounds.lock()), "{rounds:?}");
    }

    #[tokio::test]
    async fn readers_that_wait_together_share_one_round() {
        let (mut rounds, round) = Rounds::new();
        let (readers, waiting) = mpsc::channel(8);
        let asking: Vec<_> = (0..5)
            .map(|_| {
                let (reader, answer) = oneshot::channel();
                readers.try_send(reader).expect("room");
                answer
            })
            .collect();
        tokio::spawn(serve(waiting, ReadPriority::Normal, move || {
            let round = round();
            async move { round.await.expect("the test ends every round") }
        }));
        rounds.next().await.send(Err(Unavailable::NoQuorum)).expect("the gate waits");
        for answer in asking {
            assert!(matches!(answer.await, Ok(Err(Unavailable::NoQuorum))));
        }
        assert!(rounds.begun.try_recv().is_err(), "no other round began");
    }
}
