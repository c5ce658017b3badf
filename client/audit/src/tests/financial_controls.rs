//! The financial controls of version 12 of the rules. The stories begin like those of version 9.

mod compliance;
mod cover;
mod listed;
mod parameters;
mod pledges;
mod procedure;
mod reversals;

use crate::tests::fixture::*;
use crate::{Auditor, CashPot, EventKind, PositionPart};

#[track_caller]
fn sound(entries: &[Entry]) -> Auditor {
    sound_under(12, entries)
}

#[track_caller]
fn forged(entries: &[Entry], what: &str) {
    forged_under(12, entries, what);
}

/// Asserts that the entries are sound under `basic` and a finding under `strict`.
#[track_caller]
fn only_under_basic(entries: &[Entry], what: &str) {
    sound(entries);
    forged(&all![strict(), entries.to_vec()], what);
}

fn referenced(reference: &str) -> Change {
    (EventKind::PaymentReferenced { bank: 102, reference: reference.to_owned() }, vec![])
}

/// A deposit that the bank books with its reference.
fn received(account: u64, fen: i64, reference: &str) -> Entry {
    alone(BANK, deposit(account, fen)).and(referenced(reference))
}

pub(super) fn issuance(tonnes: i64, document: &str) -> Entry {
    officers(issue(SELLER, tonnes, document))
}
