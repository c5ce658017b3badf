//! The log, played again to the naive model and to a ledger that never failed.

use std::collections::{BTreeMap, BTreeSet};

use registry_chaos_tests::model::{Model, without_sentence};
use registry_client::proof::Checkpoint;
use registry_ledger::journal::{SealedEvent, Tree, leaf_hash};
use registry_ledger::{
    AccountId, Answer, BrokenInvariant, CertificateSubject, ClusterCommand, Command,
    EncumbranceReport, Entry, InvariantReport, Ledger, PledgeFilter, PledgeId, ProofCommand,
    Reason, Receipt,
};

use super::Reference;
use super::finding::Broken;
use super::search::Step;
use crate::history::{Answered, Listed, Operation, Question};
use crate::{told, workload};

/// Why a question after a pledge that there is not is refused.
const UNKNOWN: &str = "UNKNOWN_PLEDGE";

#[derive(Default)]
pub(super) struct Replay {
    reference: Reference,
    pub(super) model: Model,
    pub(super) ledger: Ledger,
    /// Commands, and trades of chunks.
    pub(super) compared: u64,
    answers: BTreeMap<(String, String), Answer>,
    /// What was added to whose money, by who asked under which id.
    credits: BTreeMap<(String, String), (u64, i64)>,
    /// The report that the model expects for each search, by actor and request id.
    reports: BTreeMap<(String, String), String>,
    /// Where each pledge came into being.
    pledged_at: BTreeMap<u64, u64>,
    /// Trades of a day once a chunk of it was taken, by day and chunk number.
    chunks: BTreeMap<(String, u32), u64>,
    /// The last chunk of a day that was answered with a yes, by day and name of the stream.
    last_chunks: BTreeMap<(String, String), u32>,
    /// Up to where each day is delivered.
    delivered: BTreeMap<String, u64>,
    /// All of them, numbered from 1.
    events: Vec<SealedEvent>,
    /// The log index of each event.
    event_log_indexes: Vec<u64>,
    log_index: u64,
    /// Entries, and how many there were when the invariants were last looked at.
    entries: u64,
    sound_at: u64,
}

/// All invariants are looked at after each of the first so many entries, and then after
/// each of so many parts of the log: looking takes longer as it grows. Those of tonnes
/// and money are looked at after every entry.
const LOOKS: u64 = 100;

impl Replay {
    pub(super) fn new(reference: Reference) -> Self {
        Self { reference, ..Self::default() }
    }

    pub(super) fn digest(&self) -> String {
        registry_client::hex(&self.ledger.state_digest().0)
    }

    /// Ends a log entry, and compares the reads of the places before the next one.
    pub(super) fn seal_before(
        &mut self,
        next: u64,
        reads: &mut BTreeMap<u64, Vec<&Operation>>,
    ) -> anyhow::Result<()> {
        if next == self.log_index {
            return Ok(());
        }
        self.ledger.seal();
        self.events.extend(self.ledger.take_events());
        self.event_log_indexes.resize(self.events.len(), self.log_index);
        if (self.entries - self.sound_at) * LOOKS >= self.entries {
            self.check_invariants()?;
            self.sound_at = self.entries;
        } else {
            self.holds(self.ledger.check_conservation())?;
        }
        let later = reads.split_off(&next);
        for operation in std::mem::replace(reads, later).into_values().flatten() {
            self.check_read(operation)?;
        }
        self.log_index = next;
        Ok(())
    }

    pub(super) fn check_invariants(&self) -> anyhow::Result<()> {
        self.holds(self.ledger.check_invariants())
    }

    /// Each is of the events that the committed log leads to.
    pub(super) fn check_checkpoints(&self, mut checkpoints: Vec<Checkpoint>) -> anyhow::Result<()> {
        checkpoints.sort_by_key(|checkpoint| checkpoint.size);
        let (mut tree, mut events) = (Tree::default(), self.events.iter());
        for checkpoint in checkpoints {
            while tree.leaves() < checkpoint.size
                && let Some(event) = events.next()
            {
                tree.push(leaf_hash(&event.bytes));
            }
            Broken::Divergent.unless(
                (tree.leaves(), tree.root()) == (checkpoint.size, checkpoint.root),
                || {
                    format!(
                        "a history of {} events was signed that is not the log's",
                        checkpoint.size
                    )
                },
            )?;
        }
        Ok(())
    }

    fn holds(&self, found: Result<InvariantReport, BrokenInvariant>) -> anyhow::Result<()> {
        Broken::Divergent
            .unless(found.is_ok(), || format!("through log entry {}: {found:?}", self.log_index))
    }

    pub(super) fn apply(&mut self, entry: &Entry) -> anyhow::Result<()> {
        self.entries += 1;
        let answer = self.ledger.apply(entry);
        let found = without_sentence(answer.clone());
        if self.reference == Reference::ModelAndLedger {
            self.compare_with_model(entry, &found)?;
        }
        self.compared += match &entry.command {
            Command::SubmitTrades(chunk) => chunk.trades.len() as u64,
            _ => 1,
        };
        self.remember(entry, &found);
        if let Some(request) = &entry.request {
            let key = (entry.actor.clone(), request.id.clone());
            if let Command::Payment { booking, .. } = &entry.command
                && let Command::Deposit { account, amount, .. } = &**booking
            {
                let credited = (u64::from(account.0), amount.0);
                let asked = workload::credit_of(&request.id).map(workload::credited);
                Broken::Lost.unless(asked.is_none_or(|asked| asked == credited), || {
                    format!("{asked:?} was asked for, and the log has {entry:?}")
                })?;
                self.credits.insert(key.clone(), credited);
            }
            if let Command::Proof(ProofCommand::Certify(about)) = &entry.command
                && let CertificateSubject::Encumbrances { account } = about
                && let Some(report) = self.expected_report(*account)
            {
                self.reports.entry(key.clone()).or_insert_with(|| told::of_report(&report));
            }
            self.answers.entry(key).or_insert(answer);
        }
        Ok(())
    }

    fn compare_with_model(&mut self, entry: &Entry, found: &Answer) -> anyhow::Result<()> {
        let expected = self.model.apply(entry);
        self.model.learn_ids(&self.ledger);
        // The model has no topology, so it cannot tell when a promotion is repeated or too early.
        let is_promotion =
            matches!(entry.command, Command::Cluster(ClusterCommand::PromoteToVoter { .. }));
        Broken::Divergent.unless(expected == *found || is_promotion, || {
            format!("{entry:?}\n  expected {expected:?}\n  found    {found:?}")
        })
    }

    fn expected_report(&self, account: AccountId) -> Option<EncumbranceReport> {
        match self.reference {
            Reference::ModelAndLedger => self.model.encumbrance_report(account),
            Reference::Ledger => self.ledger.encumbrance_report(account).ok(),
        }
    }

    fn remember(&mut self, entry: &Entry, found: &Answer) {
        match (&entry.command, &found.outcome) {
            (_, Ok(Receipt::Pledge { pledge, .. })) => {
                self.pledged_at.entry(pledge.0).or_insert(entry.log_index);
            }
            (Command::SubmitTrades(chunk), Ok(Receipt::Chunk { number, trades_accepted })) => {
                let date = chunk.date.to_string();
                self.chunks.insert((date.clone(), *number), *trades_accepted);
                let id = entry.request.as_ref().map_or("", |request| &request.id);
                if let Some((run, _)) = id.split_once(":chunk:") {
                    let last = self.last_chunks.entry((date, run.to_owned())).or_default();
                    *last = (*last).max(*number);
                }
            }
            (
                Command::DeliverTrades { date, .. },
                Ok(Receipt::Delivered { from_sequence, results, .. }),
            ) => {
                let through = (from_sequence + results.len() as u64).saturating_sub(1);
                let delivered = self.delivered.entry(date.to_string()).or_default();
                *delivered = through.max(*delivered);
            }
            _ => {}
        }
    }

    /// Returns the last log index at which a refusal is true, if a later entry makes it false.
    /// A pledge is unknown until it is created, and a position is beyond the journal's end until
    /// the event with that number exists.
    pub(super) fn denied_until(&self, operation: &Operation) -> Option<u64> {
        let Answered::Refused(reason) = &operation.answer else { return None };
        let false_from = match operation.question {
            Question::Pledge { id, stale_ok: false } if reason == UNKNOWN => {
                self.pledged_at.get(&id)
            }
            Question::List { of: Listed::Events(_), after, .. } if reason == "POSITION_AHEAD" => {
                self.event_log_indexes.get(usize::try_from(after.saturating_sub(1)).ok()?)
            }
            _ => None,
        };
        false_from.map(|log_index| log_index.saturating_sub(1))
    }

    /// What was done to the money of an account, and seen of it, by what was answered.
    /// Complete for accounts whose money only deposits change.
    pub(super) fn money(&self, account: u64, operations: &[Operation]) -> Vec<Step> {
        let mut counted = BTreeSet::new();
        let step = |it: &Operation| {
            let Answered::At(stamp, found) = &it.answer else { return None };
            let added_fen = match &it.question {
                Question::Account { id, .. } if *id == account && !stamp.stale => 0,
                Question::Write { request_id, .. } => {
                    let key = (it.actor.clone(), request_id.clone());
                    let (_, fen) = self.credits.get(&key).filter(|(of, _)| *of == account)?;
                    // Asked once more it does nothing.
                    if !counted.insert(key) {
                        return None;
                    }
                    *fen
                }
                _ => return None,
            };
            let (asked_at, answered_at) = (it.asked_at, it.answered_at);
            Some(Step { asked_at, answered_at, added_fen, left_fen: told::fen_of(found)? })
        };
        operations.iter().filter_map(step).collect()
    }

    fn check_read(&self, operation: &Operation) -> anyhow::Result<()> {
        let Answered::At(_, found) = &operation.answer else { return Ok(()) };
        let (broken, expected) = match &operation.question {
            Question::Account { id, .. } => {
                let id = u32::try_from(*id).ok().map(AccountId);
                let account = id.and_then(|id| self.ledger.account(id));
                (Broken::WrongRead, account.as_ref().map(told::of_account))
            }
            Question::Pledge { id, .. } => {
                let pledge = self.ledger.pledge_view(PledgeId(*id));
                (Broken::WrongRead, pledge.as_ref().map(told::of_pledge))
            }
            Question::List { of: Listed::Events(size), after, .. } => {
                let behind = usize::try_from(*after).unwrap_or(usize::MAX);
                let page = self.events.iter().skip(behind).take(*size as usize);
                let through = after + page.len() as u64;
                let next_after = if through < self.events.len() as u64 { through } else { 0 };
                let page = page.map(|event| &event.bytes[..]);
                (Broken::WrongRead, Some(told::events(page, next_after)))
            }
            Question::List { of: Listed::Pledges, after, .. } => {
                let size = workload::FEW as usize;
                let (all, after) = (PledgeFilter::default(), PledgeId(*after));
                let found = self.ledger.pledges_after(all, after, size + 1);
                let ids = found.iter().take(size).map(|pledge| pledge.id.0);
                let next_after = ids.clone().next_back().filter(|_| found.len() > size);
                (Broken::WrongRead, Some(told::page(ids, next_after.unwrap_or_default())))
            }
            Question::List { of: Listed::Totals, .. } => {
                (Broken::WrongRead, Some(told::of_totals(&self.ledger.instrument_totals())))
            }
            Question::Chunk { date, number, .. } => {
                let taken = self.chunks.get(&(date.clone(), *number));
                (Broken::Lost, taken.map(|trades| told::of_chunk(*trades)))
            }
            Question::Delivery { date, through_sequence } => {
                let delivered = self.delivered.get(date).copied().unwrap_or_default();
                (Broken::Lost, (delivered >= *through_sequence).then(String::new))
            }
            Question::Write { .. } => return Ok(()),
        };
        broken.unless(expected.as_ref() == Some(found), || {
            format!("{operation:?} was answered, {expected:?} was there")
        })
    }

    /// Of a stream of which no more was taken, it was said, no more was taken.
    pub(super) fn check_not_taken(&self, operation: &Operation) -> anyhow::Result<()> {
        let (Question::Chunk { run, date, number }, Answered::Not) =
            (&operation.question, &operation.answer)
        else {
            return Ok(());
        };
        let last = self.last_chunks.get(&(date.clone(), run.clone()));
        Broken::Duplicated.unless(last.is_none_or(|last| last < number), || {
            format!("{operation:?} was answered, and the log has chunk {last:?}")
        })
    }

    /// What was answered to a command is what the log says.
    pub(super) fn check_answer(&self, operation: &Operation) -> anyhow::Result<()> {
        let Question::Write { request_id, .. } = &operation.question else { return Ok(()) };
        let key = (operation.actor.clone(), request_id.clone());
        let (decided, report) = (self.answers.get(&key), self.reports.get(&key));
        let is_right = match (&operation.answer, decided) {
            (Answered::At(stamp, found), Some(Answer { outcome: Ok(receipt), .. })) => {
                let (log_index, time) = (stamp.log_index, stamp.ledger_time_ms);
                decided.is_some_and(|it| (it.log_index, it.ledger_time.0) == (log_index, time))
                    && *found == report.cloned().unwrap_or_else(|| told::of_receipt(receipt))
            }
            (Answered::Refused(reason), Some(Answer { outcome: Err(rejection), .. })) => {
                reason == rejection.reason.code()
            }
            // Until an upgrade has finished, the leader keeps new commands out of the log.
            (Answered::Refused(reason), None) => reason == Reason::RulesVersion.code(),
            // Nothing was applied, it was said.
            (Answered::Not, None) => true,
            _ => false,
        };
        let broken = match &operation.answer {
            Answered::Not => Broken::Duplicated,
            _ => Broken::Lost,
        };
        broken.unless(is_right, || {
            format!(
                "{operation:?} was answered, and the log has {decided:?} with the report {report:?}"
            )
        })
    }
}
