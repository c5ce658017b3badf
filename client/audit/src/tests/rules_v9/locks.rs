//! Locks for a clearing house, and consents to a bank.

use super::*;
use crate::PositionPart::{PendingOut, Registered};
use crate::tests::account_lifecycle::stories::frozen;
use crate::{HolderKind, LockParties, RestrictionScope};

const HOUSE: &str = "clearing/2";
const PARTIES: LockParties = LockParties { lock: 1, holder: SELLER, house: BUYER };

pub(super) fn offered_to(house: u64) -> Entry {
    offer_of(LockParties { house, ..PARTIES })
}

pub(in crate::tests) fn offer_of(parties: LockParties) -> Entry {
    let reference = document();
    let what = EventKind::LockOffered { parties, instrument: cea(), tonnes: 100, reference };
    alone(A, (what, moved(SELLER, Registered, PendingOut, 100)))
}

pub(in crate::tests) fn offered() -> Entry {
    offered_to(BUYER)
}

pub(in crate::tests) fn accepted() -> Entry {
    alone(HOUSE, (EventKind::LockAccepted { parties: PARTIES }, vec![]))
}

pub(super) fn released(tonnes: i64, left: i64) -> Entry {
    let lines = moved(SELLER, PendingOut, Registered, tonnes);
    alone(HOUSE, (EventKind::LockReleased { parties: PARTIES, left }, lines))
}

pub(in crate::tests) fn taken(receiver: u64, tonnes: i64, left: i64) -> Entry {
    let lines = vec![goods(SELLER, PendingOut, -tonnes), goods(receiver, Registered, tonnes)];
    alone(HOUSE, (EventKind::LockTaken { parties: PARTIES, left, document: document() }, lines))
}

#[test]
fn a_lock_is_the_holders_until_it_is_accepted_and_then_the_houses() {
    let locked = all![offered(), accepted()];
    let books = sound(&all![locked, released(30, 70), taken(BUYER, 50, 20), taken(4, 20, 0)]).books;
    assert_eq!([SELLER, BUYER, 4].map(|of| books.tonnes(of, cea(), Registered)), [20_430, 50, 320]);
    sound(&[offered(), released(100, 0).by(A)]);
    sound(&[offered(), released(100, 0).by(OFFICER)]);
    forged(&[offered(), released(40, 60).by(A)], "expected clearing/2");
    forged(&[offered(), released(40, 60).by(OFFICER)], "expected clearing/2");
    for other in [A, OFFICER, "clearing/4"] {
        forged(&all![locked, released(100, 0).by(other)], "expected clearing/2");
        forged(&all![locked, taken(BUYER, 100, 0).by(other)], "expected clearing/2");
        forged(&[offered(), accepted().by(other)], "expected clearing/2");
    }
    forged(&[offered().by(OFFICER)], "expected firm/1");
    forged(&[offered_to(POOR)], "kind of account 3");
    forged(&[offered(), offered()], "number of a new lock");
    forged(&[offered(), taken(BUYER, 100, 0)], "whether lock 1 is accepted");
    forged(&all![locked, accepted()], "whether lock 1 is accepted");
    forged(&all![locked, taken(SELLER, 100, 0)], "an account other than the holder");
    forged(&all![locked, released(30, 80)], "postings");
    forged(&all![locked, released(101, -1)], "quantity that remains in lock 1");
    forged(&all![locked, released(100, 0), released(1, 0)], "that still holds allowances");
    forged_under(8, &[offered()], "whether version 9 of the rules is in force");
}

#[test]
fn a_lock_is_a_deed_that_freezes_restrictions_and_closure_know() {
    forged(&[limited(SELLER, Some((99, 0))), offered()], "SecondPerson");
    sound(&[limited(SELLER, Some((99, 0))), offered().by_two(A, B)]);
    forged(&[restricted(SELLER, RestrictionScope::Units), offered()], "restrictions of account 1");
    forged(&[frozen(SELLER), offered()], "account 1 is frozen");
    forged(&[offered(), frozen(SELLER), accepted()], "account 1 is frozen");
    forged(&[offered(), accepted(), frozen(SELLER), taken(BUYER, 1, 99)], "account 1 is frozen");
    sound(&[offered(), accepted(), frozen(SELLER), released(100, 0)]);
    let house = opened(HolderKind::Institution);
    forged(&all![house, offered_to(NEW), closed(NEW)], "are locked for this account");
    forged(&all![house, closed(NEW), offered_to(NEW)], "an account that is not closed");
}

#[test]
fn a_consent_is_the_firms_own_and_ends() {
    let consent = |bank, until: Option<u32>| {
        alone(A, (EventKind::ConsentSet { account: SELLER, bank, until: until.map(date) }, vec![]))
    };
    sound(&[consent(102, Some(DAY)), consent(102, Some(20_241_216)), consent(102, None)]);
    forged(&[consent(102, Some(20_241_217))], "days until the consent expires");
    forged(&[consent(102, Some(DAY - 1))], "days until the consent expires");
    forged(&[consent(104, Some(DAY))], "whether bank 104 was admitted");
    forged(&[consent(102, Some(DAY)).by(MAKER)], "expected firm/1");
}
