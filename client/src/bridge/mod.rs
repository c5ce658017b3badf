//! The bridge to the CCER (offset) registry. It imports items, which are lots of offsets frozen in
//! that registry, and sends back instructions to cancel or release them.
//!
//! All pending work is listed by one of the two registries, and every call is idempotent. The
//! bridge therefore stores nothing and can be killed at any time. Two bridges can run concurrently.
//! After an error or a timeout, the next round finds the same work and retries it.

mod line;
mod notice;
mod other;

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use futures::{StreamExt as _, stream};
use registry_proto::registry::{
    AnswerInstructionRequest, Consistency, ListOffsetInstructionsRequest, OffsetInstruction,
    OffsetItem, OffsetRefusal, ReceiveOffsetRequest,
};

use self::line::line;
pub use self::notice::Notice;
use self::other::CallFailure;
pub use self::other::{OtherRegistry, OtherTls};
use crate::error::ClientError;
use crate::roles::ccer_bridge::BridgeClient;

/// Number of items or instructions processed concurrently, so that one slow call does not block the
/// others.
const IN_FLIGHT: usize = 16;
const PAGE_SIZE: u32 = 1_000;
/// Number of rounds before a rejected item or instruction is retried. Each rejection costs a log
/// entry.
const RETRY_AFTER_ROUNDS: u64 = 12;
/// Maximum number of notices remembered for deduplication. Beyond it, a notice may be reported
/// twice.
const REPORTED_NOTICES_LIMIT: usize = 100_000;

/// Counters of a bridge's work. An item or instruction is counted each time it is processed, even
/// if it is a repeat or another bridge has also processed it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct BridgeReport {
    /// Items recorded in this registry and acknowledged to the CCER registry.
    pub recorded: u64,
    /// Number of instructions for which the CCER registry's response has been recorded.
    pub answered: u64,
    /// Items and instructions that either registry rejected. They need a person's attention.
    pub refused: u64,
    /// Calls that failed or timed out.
    pub unanswered: u64,
}

/// Relays messages between this registry and the CCER registry.
#[derive(Debug)]
pub struct Bridge {
    ends: Ends,
    memory: Memory,
}

#[derive(Debug)]
struct Ends {
    registry: BridgeClient,
    other: OtherRegistry,
}

/// In-memory state that only avoids repeated calls and notices. Losing it loses no work.
#[derive(Debug, Default)]
struct Memory {
    report: BridgeReport,
    round: u64,
    /// Rejected items and instructions, each with the round in which it is retried.
    resting: HashMap<Subject, u64>,
    told: HashSet<Notice>,
    /// The registries that are failing, each with the last round in which a call to it failed.
    failing: HashMap<Side, u64>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Subject {
    Item(String),
    Instruction(u64),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Side {
    Here,
    There,
}

/// Why an item or an instruction was not completed.
#[derive(Debug)]
enum StepFailure {
    Refused(Notice),
    Unanswered(Side, String),
    /// Access was denied, so later rounds would fail too.
    Denied(ClientError),
}

/// Result of processing one item or instruction. Success may come with a notice to report.
type Step = Result<Option<Notice>, StepFailure>;
type NoticeCallback<'t> = &'t mut (dyn FnMut(&Notice) + Send);

impl Bridge {
    /// Creates a bridge. `registry` must use a TLS certificate with the identity `bridge/<name>`.
    #[must_use]
    pub fn new(registry: BridgeClient, other: OtherRegistry) -> Self {
        Self { ends: Ends { registry, other }, memory: Memory::default() }
    }

    /// Returns the counters of the work done so far.
    #[must_use]
    pub fn report(&self) -> BridgeReport {
        self.memory.report
    }

    /// Runs rounds indefinitely, waiting for `pause` between them. The future can safely be dropped
    /// at any time.
    ///
    /// Returns only if this registry does not accept the TLS certificate as a bridge's.
    pub async fn run(
        &mut self,
        pause: Duration,
        mut tell: impl FnMut(&Notice) + Send,
    ) -> ClientError {
        loop {
            if let Err(denied) = self.round(&mut tell).await {
                return denied;
            }
            tokio::time::sleep(pause).await;
        }
    }

    /// Runs one round: records the items that the CCER registry lists, then sends it the open
    /// instructions.
    ///
    /// # Errors
    /// `Denied` if the TLS certificate is not a bridge's. All other failures are passed to `tell`
    /// and counted.
    pub async fn round(&mut self, mut tell: impl FnMut(&Notice) + Send) -> Result<(), ClientError> {
        self.memory.begin_round();
        // Import items before sending instructions, so that an unusable item is returned to the
        // CCER registry in the same round.
        Box::pin(self.bring_items(&mut tell)).await?;
        Box::pin(self.carry_instructions(&mut tell)).await?;
        self.memory.end_round(&mut tell);
        Ok(())
    }

    async fn bring_items(&mut self, tell: NoticeCallback<'_>) -> Result<(), ClientError> {
        let Self { ends, memory } = self;
        let (ends, mut after) = (&*ends, 0);
        loop {
            let mut page = match ends.other.list_frozen(after).await {
                Ok(page) => page,
                Err(failed) => return memory.failed(there(&failed), tell),
            };
            page.items.retain(|item| !memory.is_resting(&Subject::Item(item.reference.clone())));
            let steps = stream::iter(page.items).map(|item| async move {
                (Subject::Item(item.reference.clone()), ends.bring(item).await)
            });
            let mut steps = steps.buffer_unordered(IN_FLIGHT);
            while let Some((subject, step)) = steps.next().await {
                memory.note(subject, step, tell)?;
            }
            if page.next_after_sequence <= after {
                return Ok(());
            }
            after = page.next_after_sequence;
        }
    }

    async fn carry_instructions(&mut self, tell: NoticeCallback<'_>) -> Result<(), ClientError> {
        let Self { ends, memory } = self;
        let (ends, mut after_id) = (&*ends, 0);
        loop {
            let request = ListOffsetInstructionsRequest {
                only_open: true,
                after_id,
                page_size: PAGE_SIZE,
                // Cancellation in the CCER registry is permanent, so it must never rely on a stale
                // read.
                consistency: Consistency::Linearizable.into(),
            };
            let mut page = match ends.registry.reads().list_offset_instructions(request).await {
                Ok(page) => page,
                Err(error) => return memory.failed(here(error), tell),
            };
            let subject = |open: &OffsetInstruction| Subject::Instruction(open.instruction_id);
            page.instructions.retain(|open| !memory.is_resting(&subject(open)));
            let steps = stream::iter(page.instructions)
                .map(|open| async move { (subject(&open), ends.carry(&open).await) });
            let mut steps = steps.buffer_unordered(IN_FLIGHT);
            while let Some((subject, step)) = steps.next().await {
                memory.note(subject, step, tell)?;
            }
            if page.next_after_id <= after_id {
                return Ok(());
            }
            after_id = page.next_after_id;
        }
    }
}

/// Every write uses a new request id. Reusing an id would return the stored rejection even after
/// its cause has been fixed. The ledger detects duplicate items and responses by their content.
impl Ends {
    async fn bring(&self, item: OffsetItem) -> Step {
        let (reference, shown) = (item.reference.clone(), line(&item.reference));
        let refused =
            |why| StepFailure::Refused(Notice::ItemWaits { reference: shown.clone(), why });
        let request = ReceiveOffsetRequest { request_id: String::new(), item: Some(item) };
        let offset = match self.registry.receive_offset(request).await {
            Ok(reply) => reply.offset.unwrap_or_default(),
            Err(ClientError::Rejected(rejected)) => return Err(refused(rejected.to_string())),
            Err(error) => return Err(here(error)),
        };
        match self.other.acknowledge(reference).await {
            Ok(()) => {}
            Err(failed) if failed.is_refusal => return Err(refused(failed.cause)),
            Err(failed) => return Err(there(&failed)),
        }
        Ok(match offset.refusal() {
            OffsetRefusal::Unspecified => None,
            OffsetRefusal::NotBound => Some(Notice::NotBound { reference: shown }),
            OffsetRefusal::EmittersProject => Some(Notice::EmittersProject { reference: shown }),
        })
    }

    async fn carry(&self, open: &OffsetInstruction) -> Step {
        let (instruction_id, reference) = (open.instruction_id, &open.reference);
        let refused = |why| {
            let reference = reference.clone();
            StepFailure::Refused(Notice::InstructionWaits { instruction_id, reference, why })
        };
        let reply = match self.other.instruct(open).await {
            Ok(reply) => reply,
            Err(failed) if failed.is_refusal => return Err(refused(failed.cause)),
            Err(failed) => return Err(there(&failed)),
        };
        // Sanitize the response, so that an invalid character cannot make the ledger refuse to
        // record an action that the CCER registry has already taken.
        let answer = line(&reply.answer);
        let request = AnswerInstructionRequest {
            request_id: String::new(),
            instruction_id,
            refused: reply.refused,
            answer: answer.clone(),
            issued_at_ms: open.issued_at_ms,
        };
        match self.registry.answer_instruction(request).await {
            Ok(_) => Ok(reply.refused.then(|| Notice::Declined {
                instruction_id,
                reference: reference.clone(),
                why: answer,
            })),
            Err(ClientError::Rejected(rejected)) => Err(refused(rejected.to_string())),
            Err(error) => Err(here(error)),
        }
    }
}

fn here(error: ClientError) -> StepFailure {
    match error {
        ClientError::Denied { .. } => StepFailure::Denied(error),
        // Use only the cause: the full message would tell the reader to retry with the request id.
        ClientError::Unknown { cause, .. } => StepFailure::Unanswered(Side::Here, cause),
        _ => StepFailure::Unanswered(Side::Here, error.to_string()),
    }
}

fn there(failed: &CallFailure) -> StepFailure {
    StepFailure::Unanswered(Side::There, failed.cause.clone())
}

impl Memory {
    fn begin_round(&mut self) {
        self.round += 1;
        self.resting.retain(|_, until| *until > self.round);
    }

    fn is_resting(&self, subject: &Subject) -> bool {
        self.resting.contains_key(subject)
    }

    fn note(
        &mut self,
        subject: Subject,
        step: Step,
        tell: NoticeCallback<'_>,
    ) -> Result<(), ClientError> {
        match (&step, subject) {
            (Ok(_), Subject::Item(_)) => self.report.recorded += 1,
            (Ok(_), Subject::Instruction(_)) => self.report.answered += 1,
            (Err(StepFailure::Refused(_)), subject) => {
                self.resting.insert(subject, self.round + RETRY_AFTER_ROUNDS);
            }
            (Err(_), _) => {}
        }
        match step {
            Ok(Some(notice)) => self.report_once(notice, tell),
            Ok(None) => {}
            Err(setback) => return self.failed(setback, tell),
        }
        Ok(())
    }

    fn failed(
        &mut self,
        setback: StepFailure,
        tell: NoticeCallback<'_>,
    ) -> Result<(), ClientError> {
        match setback {
            StepFailure::Denied(error) => return Err(error),
            StepFailure::Refused(notice) => {
                self.report.refused += 1;
                self.report_once(notice, tell);
            }
            StepFailure::Unanswered(side, cause) => {
                self.report.unanswered += 1;
                if self.failing.insert(side, self.round).is_none() {
                    tell(&match side {
                        Side::Here => Notice::RegistryFails { cause },
                        Side::There => Notice::OtherFails { cause },
                    });
                }
            }
        }
        Ok(())
    }

    fn report_once(&mut self, notice: Notice, tell: NoticeCallback<'_>) {
        if self.told.contains(&notice) {
            return;
        }
        if self.told.len() >= REPORTED_NOTICES_LIMIT {
            self.told.clear();
        }
        tell(&notice);
        self.told.insert(notice);
    }

    /// Reports that an outage is over if this round had no failed call. Every round calls both
    /// registries, so such a round shows that both are responding.
    fn end_round(&mut self, tell: NoticeCallback<'_>) {
        if !self.failing.is_empty() && self.failing.values().all(|round| *round < self.round) {
            self.failing.clear();
            tell(&Notice::Mended);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs a round with these steps and returns its notices. Steps that are waiting for a retry
    /// are skipped.
    fn round(memory: &mut Memory, steps: Vec<(Subject, Step)>) -> Vec<Notice> {
        let mut told = Vec::new();
        let mut tell = |notice: &Notice| told.push(notice.clone());
        memory.begin_round();
        for (subject, step) in steps {
            if !memory.is_resting(&subject) {
                memory.note(subject, step, &mut tell).expect("not denied");
            }
        }
        memory.end_round(&mut tell);
        told
    }

    #[test]
    fn what_is_refused_is_told_once_and_rests_between_two_attempts() {
        let waits = Notice::ItemWaits { reference: "F-1".to_owned(), why: "off".to_owned() };
        let (mut memory, mut told) = (Memory::default(), Vec::new());
        for _ in 0..=2 * RETRY_AFTER_ROUNDS {
            let refused =
                (Subject::Item("F-1".to_owned()), Err(StepFailure::Refused(waits.clone())));
            told.extend(round(&mut memory, vec![refused, (Subject::Instruction(1), Ok(None))]));
        }
        assert_eq!(told, [waits]);
        assert_eq!(
            (memory.report.refused, memory.report.answered),
            (3, 2 * RETRY_AFTER_ROUNDS + 1)
        );
    }

    #[test]
    fn an_outage_is_told_when_it_begins_and_when_it_ends() {
        let lost = |cause: &str| {
            vec![(
                Subject::Instruction(1),
                Err(StepFailure::Unanswered(Side::There, cause.to_owned())),
            )]
        };
        let fails = [Notice::OtherFails { cause: "reset".to_owned() }];
        let mut memory = Memory::default();
        assert_eq!(round(&mut memory, lost("reset")), fails);
        assert_eq!(round(&mut memory, lost("late")), []);
        assert_eq!(round(&mut memory, Vec::new()), [Notice::Mended]);
        assert_eq!(round(&mut memory, Vec::new()), []);
        assert_eq!(round(&mut memory, lost("reset")), fails);
        assert_eq!(memory.report.unanswered, 3);
    }
}
