//! Whether what was answered and what is left is what the naive model says.
//!
//! Answers carry their place in the log, which is so the order of everything: the log
//! is played to the model once, and each answer and each read compared there. What was
//! answered before something else was asked must come before it.

#[cfg(test)]
mod encumbrances_tests;
mod finding;
mod order;
mod replay;
mod search;

use std::collections::{BTreeMap, BTreeSet};

use anyhow::ensure;
use registry_chaos_tests::model::compare_state;
use registry_ledger::Entry;

use crate::history::{Answered, History, Operation, Question};
use crate::workload;
pub use finding::{Broken, Finding};
use replay::Replay;

/// As the nodes are configured.
const CLOCK_AHEAD_LIMIT_MS: i64 = 10_000;
/// The nodes' step limit, and a second for the drift that they allow.
const SLEW_LIMIT_MS: i64 = 61_000;
/// By so much a clock that is right may differ from another one.
const CLOCK_BEHIND_LIMIT_MS: i64 = 1_000;

/// A leader whose clock runs ahead stamps nothing with it: ledger time, which never goes
/// back, stays near the right one. Nor does it stand still, once all clocks are right.
fn check_times(history: &History, operations: &[Operation]) -> anyhow::Result<()> {
    let limit_ms = if history.were_clocks_slewed() { SLEW_LIMIT_MS } else { CLOCK_AHEAD_LIMIT_MS };
    let is_to_come = |it: &&Operation| match &it.answer {
        Answered::At(stamp, _) => stamp.ledger_time_ms > history.wall_ms(it.answered_at) + limit_ms,
        _ => false,
    };
    let early = operations.iter().find(is_to_come);
    ensure!(early.is_none(), "ledger time is ahead of the right time: {early:?}");
    // Who asks once more is told an old time; these credits are asked for once.
    let is_late_credit = |it: &Operation| {
        let number = it.question.request_id().and_then(workload::credit_of);
        number.is_some_and(|number| number >= workload::FIRST_LATE_CREDIT)
    };
    let is_over = |it: &&Operation| match &it.answer {
        Answered::At(stamp, _) if it.asked_at >= history.clocks_right_since() => {
            is_late_credit(it)
                && stamp.ledger_time_ms + CLOCK_BEHIND_LIMIT_MS < history.wall_ms(it.asked_at)
        }
        _ => false,
    };
    let late = operations.iter().find(is_over);
    ensure!(late.is_none(), "ledger time is behind the right time: {late:?}");
    Ok(())
}

/// By whom, and under which request id.
fn id_of(write: &Operation) -> (&str, Option<&str>) {
    (&write.actor, write.question.request_id())
}

/// What the committed log is replayed in, to find the expected responses.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Reference {
    /// The naive model, and a ledger without faults.
    #[default]
    ModelAndLedger,
    /// Only that ledger. An upgrade's log begins under older rules than those of the naive model.
    Ledger,
}

/// Compares everything with the committed log; answers how much was compared: commands,
/// trades of chunks and answers.
///
/// # Errors
/// Names the first thing that is not as it must be.
pub fn check(history: &History, log: &[Entry], reference: Reference) -> anyhow::Result<u64> {
    let operations = history.operations();
    let wrong = operations.iter().find(|it| matches!(it.answer, Answered::Wrong(_)));
    ensure!(wrong.is_none(), "nobody should ever be told this: {wrong:?}");
    check_times(history, &operations)?;
    order::check_newest(&operations)?;
    // Parts of a day's stream too are looked up at their places in the log.
    let (writes, reads): (Vec<&Operation>, Vec<&Operation>) =
        operations.iter().partition(|it| matches!(it.question, Question::Write { .. }));
    let mut reads_at: BTreeMap<u64, Vec<&Operation>> = BTreeMap::new();
    for read in reads {
        if let Answered::At(stamp, _) = &read.answer {
            reads_at.entry(stamp.log_index).or_default().push(read);
        }
    }
    let mut replay = Replay::new(reference);
    let (agreed_index, agreed_digest) = history.agreed_state();
    let mut digest = None;
    for entry in log {
        replay.seal_before(entry.log_index, &mut reads_at)?;
        if entry.log_index > agreed_index {
            digest.get_or_insert_with(|| replay.digest());
        }
        replay.apply(entry)?;
    }
    replay.seal_before(u64::MAX, &mut reads_at)?;
    let digest = digest.unwrap_or_else(|| replay.digest());
    Broken::Divergent.unless(digest == agreed_digest, || {
        format!("the nodes hold {agreed_digest} at {agreed_index}, the log played again {digest}")
    })?;
    if reference == Reference::ModelAndLedger {
        let compared = compare_state(&replay.model, &replay.ledger);
        Broken::Divergent.unless(compared.is_ok(), || format!("{compared:?}"))?;
    }
    replay.check_invariants()?;
    replay.check_checkpoints(history.checkpoints())?;
    order::check(&operations, |operation| replay.denied_until(operation))?;
    let is_done = |write: &&&Operation| matches!(write.answer, Answered::At(..));
    let done: BTreeSet<_> = writes.iter().filter(is_done).map(|write| id_of(write)).collect();
    for write in &writes {
        // Nothing was done by this question, and something by another one under the same id,
        // before or after: its place in the log was compared with the time of asking.
        if write.answer != Answered::Not || !done.contains(&id_of(write)) {
            replay.check_answer(write)?;
        }
    }
    operations.iter().try_for_each(|it| replay.check_not_taken(it))?;
    for account in workload::accounts_without_trades() {
        let steps = replay.money(account, &operations);
        let is_linearizable = search::is_linearizable(workload::FIRST_CASH_FEN, &steps);
        Broken::WrongRead.unless(is_linearizable, || {
            format!("no order explains what was said of the money of account {account}: {steps:?}")
        })?;
    }
    Ok(replay.compared + operations.len() as u64)
}
