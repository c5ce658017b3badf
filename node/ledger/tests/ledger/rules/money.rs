//! Version 5, money: a repeated request is known by what it says, and a payment by what its
//! bank calls it.

use registry_ledger::{
    AccountId, Answer, BankId, Command, Entry, Fen, ProposalId, Reason, Request,
};

use super::from_every_position;
use crate::cash::{allocate, fee, fund, give_back, suspense};
use crate::fixture::*;

/// `1000.00`, as the registry writes it.
const CANONICAL: [u8; 32] = [1; 32];
/// `1000`.
const SHORT: [u8; 32] = [2; 32];
/// `01000.0`.
const ODD: [u8; 32] = [3; 32];

/// Asks for the same deposit, written in one of these ways.
fn deposit(world: &mut World, id: &str, written: [u8; 32]) -> Answer {
    let command = Command::Deposit { account: BUYER, bank: ICBC, amount: Fen(100_000) };
    let canonical = (written != CANONICAL).then(|| Box::new(CANONICAL));
    let request = Some(Request { canonical, ..Request::new(id, written) });
    let entry = Entry { request, ..world.entry(OFFICER, command) };
    world.ledger.apply(&entry)
}

fn is_reused(answer: &Answer) -> bool {
    matches!(&answer.outcome, Err(refused) if refused.reason == Reason::RequestIdReused)
}

#[test]
fn a_repeat_that_is_written_otherwise_is_known_since_the_fifth_version() {
    let _rules = pin_rules(1);
    let [mut old, mut new] = before_and_under(5, World::market());
    for (first, again) in [(CANONICAL, SHORT), (SHORT, CANONICAL), (SHORT, ODD)] {
        let id = format!("{}-{}", first[0], again[0]);
        let done = deposit(&mut old, &id, first);
        assert!(done.outcome.is_ok() && is_reused(&deposit(&mut old, &id, again)), "{id}");
        let done = deposit(&mut new, &id, first);
        assert!(done.outcome.is_ok(), "{id}");
        let digest = new.state_digest();
        assert_eq!(deposit(&mut new, &id, again), done, "{id}");
        assert_eq!(new.state_digest(), digest, "{id} is booked once");
    }
}

#[test]
fn answers_from_before_the_fifth_version_are_found_as_they_were_asked_for() {
    let _rules = pin_rules(1);
    let mut world = at_least(4, World::market());
    let written = [CANONICAL, SHORT];
    let first = written.map(|written| deposit(&mut world, &format!("a{}", written[0]), written));
    activate_next_rules(&mut world);
    let digest = world.state_digest();
    for (written, first) in written.into_iter().zip(first) {
        let id = format!("a{}", written[0]);
        assert_eq!(deposit(&mut world, &id, written), first, "byte for byte: {id}");
    }
    // Of the first one the canonical form is known, too.
    assert!(deposit(&mut world, "a1", ODD).outcome.is_ok());
    assert!(is_reused(&deposit(&mut world, "a2", ODD)));
    assert_eq!(world.state_digest(), digest, "nothing is booked again");
}

#[test]
fn whose_id_is_used_is_told_what_became_of_the_first_request() {
    let _rules = pin_rules(1);
    let mut world = World::market();
    let first = deposit(&mut world, "a", CANONICAL);
    let refused = deposit(&mut world, "a", [9; 32]).outcome.unwrap_err();
    let place = format!("carried out at log index {}", first.log_index);
    assert!(refused.to_string().contains(&place), "{refused}");
}

fn into_account(account: AccountId, bank: BankId) -> Command {
    Command::Deposit { account, bank, amount: Fen(5_000) }
}

#[test]
fn a_payment_is_booked_once_by_all_officers_since_the_fifth_version() {
    let _rules = pin_rules(1);
    let [mut old, mut new] = before_and_under(5, World::market());
    let every_way = [into_account(BUYER, ICBC), suspense(ICBC, Fen(5_000)), fund(ICBC, Fen(5_000))];
    for (number, first) in (1..).zip(&every_way) {
        let name = format!("pay {number}");
        for world in [&mut old, &mut new] {
            world.apply_as(OFFICER, payment(&name, first.clone())).outcome.unwrap();
        }
        for again in &every_way {
            let written = format!("ＰＡＹ{number}");
            old.apply_as(CHECKER, payment(&written, again.clone())).outcome.unwrap();
            let refused = new.refused_as(CHECKER, payment(&written, again.clone()));
            assert_eq!(why(&refused), (Reason::PaymentBooked, "bank_reference"), "{again:?}");
        }
    }
    // Another bank may call another payment the same.
    new.ok(payment("pay 1", into_account(BUYER, ABC)));
    // Nothing is compared without a reference.
    new.ok(into_account(BUYER, ICBC));
    new.ok(into_account(BUYER, ICBC));
}

#[test]
fn who_books_a_payment_again_is_told_when_and_as_what_it_was_booked() {
    let mut new = World::market();
    new.ok(payment("p1", into_account(BUYER, ICBC)));
    let event = new.ledger.payment(ICBC, &bank_reference("P1")).unwrap().event;
    assert_eq!(event, new.ledger.journal().leaves() - 1, "the reference is an event of its own");
    new.now.0 += 48 * HOUR_MS;
    let refused = new.refused(payment("p1", into_account(SELLER, ICBC)));
    for part in ["2021-12-16", "for account 2", &format!("event {event}")] {
        assert!(refused.to_string().contains(part), "{part}: {refused}");
    }
}

#[test]
fn a_refused_payment_can_still_be_booked() {
    let mut new = World::market();
    let nobody = AccountId(99);
    let refused = new.refused(payment("p1", into_account(nobody, ICBC)));
    assert_eq!(refused.reason, Reason::UnknownAccount);
    assert_eq!(new.ledger.payment(ICBC, &bank_reference("p1")), None);
    new.ok(payment("p1", into_account(BUYER, ICBC)));
}

#[test]
fn no_more_of_a_payment_leaves_suspense_than_it_brought_since_the_fifth_version() {
    let _rules = pin_rules(1);
    let [old, new] = before_and_under(5, World::market()).map(|mut world| {
        world.ok(payment("p1", suspense(ICBC, Fen(5_000))));
        world.ok(payment("p2", suspense(ICBC, Fen(5_000))));
        world.ok(payment("p1", allocate(ICBC, BUYER, Fen(3_000))));
        world.ok(payment("p1", give_back(ICBC, Fen(2_000))));
        world
    });
    for again in [allocate(ICBC, BUYER, Fen(1)), give_back(ICBC, Fen(1))] {
        old.clone().ok(payment("p1", again.clone()));
        let refused = new.clone().refused(payment("p1", again.clone()));
        assert_eq!(why(&refused), (Reason::SuspenseShort, "amount_yuan"));
        new.clone().ok(payment("p2", again.clone()));
        // As before, without a reference it is any money in suspense.
        new.clone().ok(again);
    }
    let mut new = new;
    let unknown = new.refused(payment("p3", allocate(ICBC, BUYER, Fen(1))));
    assert_eq!(why(&unknown), (Reason::UnknownPayment, "bank_reference"));
    new.ok(payment("p4", into_account(BUYER, ICBC)));
    assert_eq!(new.refused(payment("p4", give_back(ICBC, Fen(1)))).reason, Reason::UnknownPayment);
}

#[test]
fn only_payments_have_references() {
    let mut new = World::market();
    let refused = new.refused(payment("p1", fee(BUYER, ICBC, Fen(1))));
    assert_eq!(why(&refused), (Reason::Malformed, "bank_reference"));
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
