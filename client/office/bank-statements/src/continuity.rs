//! Checks that no entries are missing between consecutive statements, or between the bank's last
//! reported balance and the statements.
//!
//! The check compares balances rather than dates, because banks issue no statement for a day
//! without payments.

use anyhow::Error;
use registry_client::amount::format_fen;
use registry_presentation::say;
use time::Date;

use crate::statement::{Balances, Position, Statement};

/// A bank's balance on a day.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DatedBalance {
    pub date: Date,
    pub fen: i64,
}

/// A mismatch of balances or sequence numbers, which shows that entries are missing before a
/// statement.
#[derive(Debug)]
pub struct Gap {
    position: Position,
    pub cause: String,
}

impl Gap {
    pub fn into_error(self) -> Error {
        self.position.refuse(
            self.cause,
            "add the missing statements to the command, even if they were imported before. If \
             the difference is explained, add --accept-gap",
        )
    }
}

/// Sorts by period and sequence number. Statements without balances come last.
pub fn sort(statements: &mut [Statement]) {
    let key = |statement: &Statement| {
        let period = statement.balances.map(|balances| (balances.from, balances.to));
        (period.is_none(), period, statement.sequence)
    };
    statements.sort_by_key(key);
    // Several CSV or xlsx statements of one day have no sequence numbers. Order them so that each
    // opens with the closing balance of the previous statement.
    for tied in statements.chunk_by_mut(|one, other| key(one) == key(other)) {
        for start in 0..tied.len() {
            let rest = &mut tied[start..];
            let first = rest.iter().position(|next| !rest.iter().any(|of| precedes(of, next)));
            rest[..=first.unwrap_or(0)].rotate_right(1);
        }
    }
}

/// Returns whether `next` opens with the closing balance of `previous`. Returns `false` if
/// `previous` opens and closes with the same balance.
fn precedes(previous: &Statement, next: &Statement) -> bool {
    previous.balances.zip(next.balances).is_some_and(|(previous, next)| {
        previous.closing_fen == next.opening_fen && previous.closing_fen != previous.opening_fen
    })
}

fn with_balances(statements: &[Statement]) -> impl Iterator<Item = (&Statement, Balances)> {
    statements.iter().filter_map(|statement| Some((statement, statement.balances?)))
}

/// Returns whether the statement's running balance equals `balance.fen` at any point on
/// `balance.date`. A balance from the middle of the day counts, because a statement that was
/// exported at noon closes with one.
fn passes_through(statement: &Statement, balances: Balances, balance: DatedBalance) -> bool {
    let day_of = |date: Date| date.clamp(balances.from, balances.to);
    let before = statement.entries.iter().filter(|entry| day_of(entry.date) < balance.date);
    let mut running = balances.opening_fen + before.map(|entry| entry.movement_fen()).sum::<i64>();
    let mut of_day = statement.entries.iter().filter(|entry| day_of(entry.date) == balance.date);
    running == balance.fen
        || of_day.any(|entry| {
            running += entry.movement_fen();
            running == balance.fen
        })
}

/// Finds the gaps between sorted statements. Periods may overlap.
pub fn gaps(statements: &[Statement]) -> Vec<Gap> {
    let mut gaps = Vec::new();
    let mut all = with_balances(statements);
    let Some(mut latest) = all.next() else { return gaps };
    for (next, balances) in all {
        let (previous, previous_balances) = latest;
        let opening = DatedBalance { date: balances.from, fen: balances.opening_fen };
        let continues = opening.fen == previous_balances.closing_fen;
        let overlaps = passes_through(previous, previous_balances, opening);
        let cause = match (previous.sequence, next.sequence) {
            _ if !continues && !overlaps => Some(say!(
                "the statement from {} opens with {} yuan, but the previous statement closes \
                 with {} yuan on {}",
                balances.from,
                format_fen(opening.fen),
                format_fen(previous_balances.closing_fen),
                previous_balances.to
            )),
            // Matching balances do not rule out a missing statement, because its entries may add up
            // to zero. So check the sequence numbers too.
            (Some(before), Some(after)) if after.saturating_sub(before) > 1 => Some(say!(
                "statements are missing between statement number {before} and statement \
                     number {after}"
            )),
            _ => None,
        };
        gaps.extend(cause.map(|cause| Gap { position: next.position.clone(), cause }));
        if extends(latest, (next, balances)) {
            latest = (next, balances);
        }
    }
    gaps
}

/// Returns whether `next` ends later than `previous`. `next` must not begin before `previous`.
fn extends(previous: (&Statement, Balances), next: (&Statement, Balances)) -> bool {
    let ((statement, before), (_, after)) = (previous, next);
    let closing = DatedBalance { date: after.to, fen: after.closing_fen };
    after.to > before.to
        || (after.to == before.to
            && (after.opening_fen == before.closing_fen
                || !passes_through(statement, before, closing)))
}

/// The statement that ends last.
fn latest(statements: &[Statement]) -> Option<(&Statement, Balances)> {
    with_balances(statements).reduce(|last, next| if extends(last, next) { next } else { last })
}

/// Returns a gap if the sorted statements do not agree with the balance that the bank last reported
/// to the registry.
pub fn gap_after_report(statements: &[Statement], reported: Option<DatedBalance>) -> Option<Gap> {
    let reported = reported?;
    // Start with the first statement that ends on or after the date of the reported balance. Older
    // statements cannot be compared with that balance.
    let mut reaching = with_balances(statements).filter(|(_, of)| of.to >= reported.date);
    let first = reaching.next()?;
    let mut covering = reaching.take_while(|(_, balances)| balances.from <= reported.date);
    let agrees = |(statement, balances)| passes_through(statement, balances, reported);
    if agrees(first) || covering.any(agrees) {
        return None;
    }
    let cause = say!(
        "the statement from {} does not continue from the bank's last reported balance of {} \
         yuan on {}",
        first.1.from,
        format_fen(reported.fen),
        reported.date
    );
    Some(Gap { position: first.0.position.clone(), cause })
}

/// Returns the newest closing balance if it should be reported to the registry.
///
/// Returns `None` in these cases:
///
/// - The registry already has this balance, or a balance of a later date.
/// - The statement continues on another page.
/// - The balance is negative, which the registry does not accept.
pub fn closing_to_report(
    statements: &[Statement],
    reported: Option<DatedBalance>,
) -> Option<DatedBalance> {
    let (_, balances) = latest(statements)?;
    let closing = DatedBalance { date: balances.to, fen: balances.closing_fen };
    let is_new = reported.is_none_or(|last| last.date <= closing.date && last != closing);
    (is_new && !balances.is_partial && closing.fen >= 0).then_some(closing)
}
