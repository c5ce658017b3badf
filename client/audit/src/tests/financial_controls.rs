//! The financial controls of version 12 of the rules. The stories begin like those of version 9.

mod compliance;
mod cover;
mod listed;
mod parameters;
mod pledges;
mod procedure;
mod reversals;

use super::account_lifecycle::stories::{A, B, BANK, document};
use super::account_lifecycle::{
    Entry, HOUR_MS, OPEN_DAY, alone, forged_under, judged, officers, story,
};
use super::money::Change;
use super::rules_v9::{DAY_MS, all, row};
use super::story::{BUYER, DAY, MAKER, OFFICER, POOR, SELLER, cash, cea, date, goods, pot};
use crate::{Auditor, CashPot, EventKind, ParameterName, PositionPart};

#[track_caller]
fn sound(entries: &[Entry]) -> Auditor {
    judged(&story(12, entries)).expect("nothing is wrong")
}

#[track_caller]
fn forged(entries: &[Entry], what: &str) {
    forged_under(12, entries, what);
}

/// The first row of a story.
pub(super) fn strict() -> Entry {
    row(1, ParameterName::Controls, "", "strict")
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
    alone(BANK, super::story::deposit(account, fen)).and(referenced(reference))
}

pub(super) fn issuance(tonnes: i64, document: &str) -> Entry {
    let lines =
        vec![goods(SELLER, PositionPart::Registered, tonnes), super::story::issued(-tonnes)];
    officers((EventKind::Issued { document: document.to_owned() }, lines))
}

fn fee(fen: i64) -> Change {
    let lines = vec![cash(BUYER, 102, -fen), pot(102, CashPot::Fees, fen)];
    (EventKind::FeeCharged { document: document() }, lines)
}
