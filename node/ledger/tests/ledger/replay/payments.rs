//! Version 5 introduced the references of payments, and the comparison of retries by value.

use registry_ledger::{Answer, Command, Entry, Fen, ProposalId, Reason, Request};

use super::*;
use crate::cash::{allocate, fund, suspense};
use crate::fixture::*;
use crate::payments::into_account;
use crate::retries::{CANONICAL, ODD, SHORT, send_deposit};

fn is_reused(answer: &Answer) -> bool {
    matches!(&answer.outcome, Err(refused) if refused.reason == Reason::RequestIdReused)
}

#[test]
fn answers_from_before_the_fifth_version_are_found_as_they_were_asked_for() {
    let _rules = pin_rules(1);
    let mut world = at_least(4, World::market());
    let written = [CANONICAL, SHORT];
    let first =
        written.map(|written| send_deposit(&mut world, &format!("a{}", written[0]), written));
    activate_next_rules(&mut world);
    let digest = world.state_digest();
    for (written, first) in written.into_iter().zip(first) {
        let id = format!("a{}", written[0]);
        assert_eq!(send_deposit(&mut world, &id, written), first, "byte for byte: {id}");
    }
    // Of the first one the canonical form is known, too.
    assert!(send_deposit(&mut world, "a1", ODD).outcome.is_ok());
    assert!(is_reused(&send_deposit(&mut world, "a2", ODD)));
    assert_eq!(world.state_digest(), digest, "nothing is booked again");
}

#[test]
fn payments_are_known_wherever_a_node_begins() {
    let _rules = pin_rules(1);
    let mut world = at_least(4, World::market());
    world.ledger.seal();
    let is_free = |id: &ProposalId| !world.ledger.was_proposed(*id);
    let proposal = (1..).map(ProposalId).find(is_free).unwrap();
    let commands = [
        (OFFICER, payment("p1", suspense(ICBC, Fen(5_000)))),
        (OFFICER, propose(&activation(5))),
        (CHECKER, Command::Approve(approval(proposal, activation(5)))),
        // Before the activation no reference was kept.
        (CHECKER, payment("p1", suspense(ICBC, Fen(5_000)))),
        (OFFICER, payment("p1", suspense(ICBC, Fen(5_000)))),
        (OFFICER, payment("p1", allocate(ICBC, BUYER, Fen(4_000)))),
        (CHECKER, payment("p1", allocate(ICBC, BUYER, Fen(4_000)))),
    ];
    let entries: Vec<Entry> = commands
        .into_iter()
        .map(|(actor, command)| {
            let mut entry = world.entry(actor, command);
            entry.request = Some(Request::new(format!("t{}", entry.log_index), [9; 32]));
            entry
        })
        .collect();
    let (live, reasons) = from_every_position(&world.ledger, &entries);
    assert_eq!(live.rules_version(), 5);
    let (booked, short) = (Some(Reason::PaymentBooked), Some(Reason::SuspenseShort));
    assert_eq!(reasons, [None, None, None, None, booked, None, short]);
}

/// As `docs/formats.md` has them.
#[test]
fn records_of_payments_are_golden() {
    let _rules = pin_rules(1);
    let [_, mut new] = before_and_under(5, World::market());
    let bookings = [
        ("p1", into_account(BUYER, ICBC)),
        ("p2", suspense(ICBC, Fen(5_000))),
        ("p3", fund(ICBC, Fen(5_000))),
    ];
    for (name, booking) in bookings {
        new.ok(payment(name, booking));
    }
    let mut records = new.ledger.records();
    records.retain(|(key, _)| key[0] == 28);
    // Without the event's number, one byte behind the format.
    let found = records.iter().map(|(key, value)| {
        assert_eq!(value[0], 1);
        (hex(key), hex(&value[2..]))
    });
    let expected = [
        ("9f9853b3f13444197bd1c8eedb085b4c", "03"),
        ("acbbb742c7524cecdec7557d60e4a19a", "02904e"),
        ("fbeae7c18667b6987518f3ae61ed8b19", "0102"),
    ]
    .map(|(reference, booked)| (format!("1c0066{reference}"), format!("80c08aa4b85f{booked}")));
    assert!(found.eq(expected), "{records:02x?}");
}
