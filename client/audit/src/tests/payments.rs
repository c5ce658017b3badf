//! Payments by their banks' references: each is booked once.

use crate::journal::code::CashPot;
use crate::journal::event::EventKind;
use crate::tests::fixture::*;

const BANK: u64 = 102;

/// The life under a version of the rules, with these bookings behind it, each with the
/// reference of a payment in the same log entry.
fn paid(version: u32, bookings: Vec<(Change, &str)>) -> Vec<Step> {
    let mut steps = life_under(version);
    for ((what, postings), reference) in bookings {
        add_entry(&mut steps, OFFICER, what, postings, 0);
        refer(&mut steps, OFFICER, BANK, reference);
    }
    steps
}

fn refer(steps: &mut Vec<Step>, actor: &str, bank: u64, reference: &str) {
    let last = last_event(steps);
    let entry = (last.log_index, last.ledger_time_ms, actor);
    let what = EventKind::PaymentReferenced { bank, reference: reference.to_owned() };
    add_event(steps, entry, what, vec![]);
}

fn suspended(fen: i64) -> Change {
    let what = EventKind::SuspenseDeposited { reference: "nobody".to_owned() };
    (what, vec![pot(BANK, CashPot::Suspense, fen), pot(BANK, CashPot::Deposited, -fen)])
}

fn allocated(fen: i64) -> Change {
    let what = EventKind::SuspenseAllocated { document: "letter".to_owned() };
    (what, vec![pot(BANK, CashPot::Suspense, -fen), cash(BUYER, BANK, fen)])
}

fn returned(fen: i64) -> Change {
    let what = EventKind::SuspenseReturned { document: "letter".to_owned() };
    (what, vec![pot(BANK, CashPot::Suspense, -fen), pot(BANK, CashPot::Withdrawn, fen)])
}

#[test]
fn payments_are_booked_once_and_given_away_as_far_as_they_go() {
    let good = vec![
        (deposit(BUYER, 500), "A1"),
        (suspended(70), "A2"),
        (suspended(70), "A3"),
        (allocated(50), "A2"),
        (returned(20), "A2"),
    ];
    audit(&paid(5, good)).expect("nothing is wrong");
    type Booked = Vec<(Change, &'static str)>;
    let rows: [(&str, Booked, &str); 5] = [
        ("twice", vec![(deposit(BUYER, 5), "A1"), (deposit(BUYER, 5), "A1")], "booked again"),
        ("as another", vec![(deposit(BUYER, 5), "A1"), (suspended(5), "A1")], "booked again"),
        (
            "more than it brought",
            vec![(suspended(5), "A1"), (suspended(5), "A2"), (allocated(6), "A1")],
            "payment A1 of bank 102 that is in suspense",
        ),
        (
            "not in suspense",
            vec![(deposit(BUYER, 5), "A1"), (suspended(5), "A2"), (returned(5), "A1")],
            "payment A1 of bank 102 that is in suspense",
        ),
        ("unknown", vec![(suspended(5), "A1"), (returned(5), "A2")], "payment A2 of bank 102"),
    ];
    for (case, bookings, what) in rows {
        caught(case, &paid(5, bookings), what);
    }
}

#[test]
fn a_reference_stands_behind_its_booking_since_the_fifth_version() {
    caught("too early", &paid(4, vec![(deposit(BUYER, 5), "A1")]), "support payment references");
    let booked = || paid(5, vec![(deposit(BUYER, 5), "A1")]);
    let mut alone = booked();
    refer(&mut alone, OFFICER, BANK, "A2");
    caught("behind no booking", &alone, "payment A2");
    let behind = |actor: &str, bank| {
        let mut steps = booked();
        let (what, postings) = deposit(BUYER, 5);
        add_entry(&mut steps, OFFICER, what, postings, 0);
        refer(&mut steps, actor, bank, "A2");
        steps
    };
    audit(&behind(OFFICER, BANK)).expect("its own");
    caught("by another", &behind("registry/officer-2", BANK), "actor that records the payment");
    caught("of another bank", &behind(OFFICER, 103), "bank named in the payment's reference");
}
