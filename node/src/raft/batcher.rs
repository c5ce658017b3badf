//! Batches commands into log entries. Commands that queue up while earlier entries are in flight
//! share the next entry.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

use bytes::Bytes;
use openraft::errors::ClientWriteError;
use openraft::impls::ProgressResponder;
use prost::Message as _;
use prost::encoding;
use registry_core::ids::random_bytes;
use registry_ledger::Answer;
use registry_proto::storage::{LogBatch, LogCommand};
use tokio::sync::{OwnedRwLockReadGuard, OwnedRwLockWriteGuard, RwLock, Semaphore, mpsc, oneshot};

use super::clocks::clock::ComparedClock;
use super::commands::{BATCH_FORMAT, SALT_BYTES};
use super::consensus::Unavailable;
use crate::consensus_types::Payload;
use crate::raft::Raft;

/// Maximum number of queued commands.
const QUEUE: usize = 16_384;
/// Maximum total size of the queued commands, which bounds the queue's memory. When the queue is
/// full, callers must retry.
const QUEUE_BYTES: usize = 128 << 20;
/// Maximum number of commands in one log entry. `BATCH_BYTES` limits the entry's size. A single
/// submission that exceeds either limit gets an entry of its own.
const BATCH_COMMANDS: usize = 2_048;
const BATCH_BYTES: usize = 256 << 10;
/// An entry smaller than this counts as `SMALL_ENTRY_PERMITS` entries towards the limit of
/// in-flight entries.
///
/// This encourages batching, because every entry has a fixed cost on every node, however little it
/// holds. A lone command is still proposed immediately.
const SMALL_BYTES: usize = 32 << 10;
const SMALL_ENTRY_PERMITS: usize = 4;

/// One response per command, in command order.
type Outcome = Result<Vec<Answer>, Unavailable>;

/// Commands encoded as they will appear in a [`LogBatch`]. The submitting task encodes them, so the
/// batching task only concatenates bytes.
#[derive(Debug, Default)]
pub(super) struct Commands {
    bytes: Vec<u8>,
    count: usize,
}

impl Commands {
    pub(super) fn push(&mut self, command: &LogCommand) {
        const COMMANDS: u32 = 3;
        encoding::message::encode(COMMANDS, command, &mut self.bytes);
        self.count += 1;
    }
}

struct Waiting {
    commands: Commands,
    answer: oneshot::Sender<Outcome>,
    _room: QueueReservation,
}

/// The submissions that go into the next entry.
#[derive(Default)]
struct Batch {
    waiting: Vec<Waiting>,
    bytes: usize,
    commands: usize,
}

/// The callers waiting for an entry, each with the number of responses that belong to it.
struct Callers(Vec<(usize, oneshot::Sender<Outcome>)>);

/// A reservation of queue bytes, held while a submission waits and released on drop.
struct QueueReservation {
    bytes: usize,
    taken: Arc<AtomicUsize>,
}

impl QueueReservation {
    fn take(taken: &Arc<AtomicUsize>, bytes: usize) -> Option<Self> {
        let before = taken.fetch_add(bytes, Ordering::Relaxed);
        // A submission that is larger than the whole queue is admitted if the queue is empty.
        let fits = before == 0 || before.saturating_add(bytes) <= QUEUE_BYTES;
        let room = Self { bytes, taken: taken.clone() };
        fits.then_some(room)
    }
}

impl Drop for QueueReservation {
    fn drop(&mut self) {
        self.taken.fetch_sub(self.bytes, Ordering::Relaxed);
    }
}

/// Handle of the batching task.
pub(super) struct Batcher {
    queue: mpsc::Sender<Waiting>,
    taken: Arc<AtomicUsize>,
    proposals: Arc<AtomicU64>,
    /// Each in-flight entry holds a read lock. The write lock is held to pause proposals.
    under_way: Arc<RwLock<()>>,
}

impl Batcher {
    /// Starts the batching task. At most `max_in_flight` entries are in flight (proposed but not
    /// yet applied) at a time.
    pub(super) fn start(raft: Raft, max_in_flight: usize, clock: Arc<ComparedClock>) -> Self {
        let (queue, waiting) = mpsc::channel(QUEUE);
        let proposals = Arc::new(AtomicU64::new(0));
        let under_way = Arc::default();
        let shared = (proposals.clone(), Arc::clone(&under_way));
        tokio::spawn(run(raft, waiting, max_in_flight, shared, clock));
        Self { queue, taken: Arc::default(), proposals, under_way }
    }

    /// Queues commands. They appear in the log in the order of the calls.
    pub(super) fn submit(
        &self,
        commands: Commands,
    ) -> Result<oneshot::Receiver<Outcome>, Unavailable> {
        let (answer, receiver) = oneshot::channel();
        if commands.count == 0 {
            drop(answer.send(Ok(Vec::new())));
            return Ok(receiver);
        }
        // Count each command as at least `QUEUE_BYTES / QUEUE` bytes, so that the byte limit also
        // enforces the limit on the number of commands.
        let bytes = commands.bytes.len().max(commands.count * (QUEUE_BYTES / QUEUE));
        let room = QueueReservation::take(&self.taken, bytes).ok_or(Unavailable::Overloaded)?;
        match self.queue.try_send(Waiting { commands, answer, _room: room }) {
            Ok(()) => Ok(receiver),
            Err(mpsc::error::TrySendError::Full(_)) => Err(Unavailable::Overloaded),
            Err(mpsc::error::TrySendError::Closed(_)) => Err(Unavailable::Stopped),
        }
    }

    /// Waits until no entry is in flight. No new entry is proposed while the returned guard is
    /// held.
    pub(super) async fn drained(&self) -> OwnedRwLockWriteGuard<()> {
        Arc::clone(&self.under_way).write_owned().await
    }

    /// Registers an in-flight entry for as long as the returned guard is held.
    pub(super) async fn begun(&self) -> OwnedRwLockReadGuard<()> {
        Arc::clone(&self.under_way).read_owned().await
    }

    /// Returns the number of entries proposed since the node started.
    pub(super) fn proposals(&self) -> u64 {
        self.proposals.load(Ordering::Relaxed)
    }
}

impl Batch {
    fn add(&mut self, next: Waiting) {
        self.bytes += next.commands.bytes.len();
        self.commands += next.commands.count;
        self.waiting.push(next);
    }

    /// Adds queued submissions to the current log entry while they fit. Returns the first
    /// submission that does not fit, which starts the next entry.
    fn gather(&mut self, waiting: &mut mpsc::Receiver<Waiting>) -> Option<Waiting> {
        while self.commands < BATCH_COMMANDS && self.bytes < BATCH_BYTES {
            let next = waiting.try_recv().ok()?;
            if self.bytes + next.commands.bytes.len() > BATCH_BYTES
                || self.commands + next.commands.count > BATCH_COMMANDS
            {
                return Some(next);
            }
            self.add(next);
        }
        None
    }

    /// Encodes these commands as a [`LogBatch`], byte for byte as the generated code would.
    fn encoded(&self, proposed_at_ms: i64, salt: &[u8]) -> Bytes {
        let head = LogBatch { format: BATCH_FORMAT, proposed_at_ms, ..Default::default() };
        let tail = LogBatch { salt: Bytes::copy_from_slice(salt), ..Default::default() };
        let mut bytes = Vec::with_capacity(head.encoded_len() + self.bytes + tail.encoded_len());
        head.encode_raw(&mut bytes);
        self.waiting.iter().for_each(|next| bytes.extend_from_slice(&next.commands.bytes));
        tail.encode_raw(&mut bytes);
        bytes.into()
    }

    fn callers(self) -> Callers {
        Callers(self.waiting.into_iter().map(|of| (of.commands.count, of.answer)).collect())
    }
}

impl Callers {
    /// Sends each caller its responses. If a caller has stopped waiting, its responses are dropped.
    /// That caller gets them when it retries with the same request ids.
    fn answer(mut self, answers: Vec<Answer>) {
        if self.0.len() == 1
            && let Some((_, only)) = self.0.pop()
        {
            return drop(only.send(Ok(answers)));
        }
        let mut answers = answers.into_iter();
        for (count, caller) in self.0 {
            drop(caller.send(Ok(answers.by_ref().take(count).collect())));
        }
    }

    fn refuse(self, why: &Unavailable) {
        for (_, caller) in self.0 {
            drop(caller.send(Err(why.clone())));
        }
    }
}

async fn run(
    raft: Raft,
    mut waiting: mpsc::Receiver<Waiting>,
    max_in_flight: usize,
    (proposals, under_way): (Arc<AtomicU64>, Arc<RwLock<()>>),
    clock: Arc<ComparedClock>,
) {
    let in_flight = Arc::new(Semaphore::new(max_in_flight));
    let mut left_over = None;
    loop {
        // Commands accumulate while the limit of in-flight entries is reached. A higher load
        // therefore makes batches larger, instead of making callers wait longer.
        let Ok(mut place) = in_flight.clone().acquire_owned().await else { return };
        let first = match left_over.take() {
            Some(first) => first,
            None => match waiting.recv().await {
                Some(first) => first,
                None => return,
            },
        };
        let mut batch = Batch::default();
        batch.add(first);
        left_over = batch.gather(&mut waiting);
        if batch.bytes < SMALL_BYTES && max_in_flight >= SMALL_ENTRY_PERMITS {
            let more = u32::try_from(SMALL_ENTRY_PERMITS - 1).unwrap_or_default();
            let Ok(places) = in_flight.clone().acquire_many_owned(more).await else { return };
            place.merge(places);
            if left_over.is_none() {
                left_over = batch.gather(&mut waiting);
            }
        }
        clock.first_compared().await;
        let is_under_way = Arc::clone(&under_way).read_owned().await;
        // Each entry gets the leader's current time and a random salt. Without the salt, an event's
        // content could be guessed from its hash.
        let (Some(proposed_at_ms), Ok(salt)) = (clock.stamp(), random_bytes::<SALT_BYTES>()) else {
            batch.callers().refuse(&Unavailable::NotLeader { leader_id: None });
            continue;
        };
        proposals.fetch_add(1, Ordering::Relaxed);
        let payload = Payload(batch.encoded(proposed_at_ms, &salt));
        let callers = batch.callers();
        let (responder, completed) = ProgressResponder::complete_only();
        if raft.client_write_ff(payload, Some(responder)).await.is_err() {
            callers.refuse(&Unavailable::Stopped);
            return;
        }
        tokio::spawn(async move {
            match completed.await {
                Ok(Ok(reply)) => callers.answer(reply.data),
                // Openraft returns this error only for entries that it did not append.
                Ok(Err(ClientWriteError::ForwardToLeader(to))) => {
                    callers.refuse(&Unavailable::NotLeader { leader_id: to.leader_id });
                }
                // The outcome is unknown: even if this node has dropped the entry after appending
                // it, another node may still commit it.
                #[cfg(feature = "planted")]
                Ok(Err(_)) | Err(_)
                    if crate::planted::is(crate::planted::Bug::UnknownSaidNotDone) =>
                {
                    callers.refuse(&Unavailable::NotLeader { leader_id: None });
                }
                Ok(Err(_)) | Err(_) => callers.refuse(&Unavailable::OutcomeUnknown),
            }
            drop((place, is_under_way));
        });
    }
}

#[cfg(test)]
mod tests {
    use registry_ledger::{LedgerTime, Receipt};

    use super::*;

    fn command(number: usize) -> LogCommand {
        LogCommand { actor: format!("firm/{number}"), command: None, ..Default::default() }
    }

    /// Queues one submission for each element of `counts`, with that many commands. The commands
    /// are numbered consecutively across submissions.
    fn queued(counts: &[usize]) -> (mpsc::Receiver<Waiting>, Vec<oneshot::Receiver<Outcome>>) {
        let ((queue, waiting), mut numbers) = (mpsc::channel(QUEUE), 0..);
        let ask = |count: &usize| {
            let (mut commands, (answer, answered)) = (Commands::default(), oneshot::channel());
            numbers.by_ref().take(*count).for_each(|number| commands.push(&command(number)));
            let room = QueueReservation::take(&Arc::default(), 0).expect("there is room");
            assert!(queue.try_send(Waiting { commands, answer, _room: room }).is_ok());
            answered
        };
        (waiting, counts.iter().map(ask).collect())
    }

    #[test]
    fn an_entry_has_the_generated_bytes_and_each_caller_gets_its_own_answers() {
        let (mut waiting, answered) = queued(&[2, 1, 3]);
        let mut batch = Batch::default();
        assert!(batch.gather(&mut waiting).is_none());
        let (commands, salt) = ((0..6).map(command).collect(), vec![7; SALT_BYTES].into());
        let expected = LogBatch { format: BATCH_FORMAT, proposed_at_ms: 9, commands, salt };
        assert_eq!(batch.encoded(9, &[7; SALT_BYTES]), expected.encode_to_vec());

        let (ledger_time, outcome) = (LedgerTime(9), Ok(Receipt::Done));
        let answer = Answer { term: 0, log_index: 1, ledger_time, outcome };
        batch.callers().answer((0..6).map(|term| Answer { term, ..answer.clone() }).collect());
        let terms = answered.into_iter().map(|mut answered| {
            let answers = answered.try_recv().expect("answered").expect("applied");
            answers.iter().map(|answer| answer.term).collect::<Vec<_>>()
        });
        assert_eq!(terms.collect::<Vec<_>>(), [vec![0, 1], vec![2], vec![3, 4, 5]]);
    }

    #[test]
    fn commands_that_came_together_and_do_not_fit_wait_for_the_next_entry() {
        let (mut waiting, _answered) = queued(&[BATCH_COMMANDS - 1, 2, 1]);
        let mut batch = Batch::default();
        let left_over = batch.gather(&mut waiting).expect("the second caller's");
        assert_eq!((batch.commands, left_over.commands.count), (BATCH_COMMANDS - 1, 2));
    }

    #[test]
    fn commands_wait_within_a_bound_of_bytes() {
        let taken = Arc::new(AtomicUsize::new(0));
        let alone = QueueReservation::take(&taken, 2 * QUEUE_BYTES).expect("nothing else waits");
        assert!(QueueReservation::take(&taken, 1).is_none(), "the queue is full");
        drop(alone);
        let first = QueueReservation::take(&taken, QUEUE_BYTES - 1).expect("there is room");
        let second = QueueReservation::take(&taken, 1).expect("there is room");
        assert!(QueueReservation::take(&taken, 1).is_none(), "the queue is full");
        drop((first, second));
        assert_eq!(taken.load(Ordering::Relaxed), 0);
    }
}
