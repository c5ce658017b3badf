//! A payment is identified by the reference that its bank gives it.

use registry_ledger::{AccountId, BankId, Command, Fen, Reason};

use crate::cash::{allocate, fee, fund, give_back, suspense};
use crate::fixture::*;

pub(crate) fn into_account(account: AccountId, bank: BankId) -> Command {
    Command::Deposit { account, bank, amount: Fen(5_000) }
}

#[test]
fn a_payment_is_booked_once_under_its_reference() {
    let mut world = World::market();
    let every_way = [into_account(BUYER, ICBC), suspense(ICBC, Fen(5_000)), fund(ICBC, Fen(5_000))];
    for (number, first) in (1..).zip(&every_way) {
        let name = format!("pay {number}");
        world.ok(payment(&name, first.clone()));
        for again in &every_way {
            let written = format!("ＰＡＹ{number}");

            let refused = world.refused(payment(&written, again.clone()));
            assert_eq!(why(&refused), (Reason::PaymentBooked, "bank_reference"), "{again:?}");
        }
    }
    // Another bank may call another payment the same.
    world.ok(payment("pay 1", into_account(BUYER, ABC)));
}

#[test]
fn who_books_a_payment_again_is_told_when_and_as_what_it_was_booked() {
    let mut world = World::market();
    world.ok(payment("p1", into_account(BUYER, ICBC)));
    let event = world.ledger.payment(ICBC, &bank_reference("P1")).unwrap().event;
    assert_eq!(event, world.ledger.journal().leaves() - 1, "the reference is an event of its own");
    world.now.0 += 48 * HOUR_MS;
    let refused = world.refused(payment("p1", into_account(SELLER, ICBC)));
    for part in ["2021-12-16", "for account 2", &format!("event {event}")] {
        assert!(refused.to_string().contains(part), "{part}: {refused}");
    }
}

#[test]
fn a_refused_payment_can_still_be_booked() {
    let mut world = World::market();
    let nobody = AccountId(99);
    let refused = world.refused(payment("p1", into_account(nobody, ICBC)));
    assert_eq!(refused.reason, Reason::UnknownAccount);
    assert_eq!(world.ledger.payment(ICBC, &bank_reference("p1")), None);
    world.ok(payment("p1", into_account(BUYER, ICBC)));
}

#[test]
fn no_more_of_a_payment_leaves_suspense_than_it_brought() {
    let mut world = World::market();
    world.ok(payment("p1", suspense(ICBC, Fen(5_000))));
    world.ok(payment("p2", suspense(ICBC, Fen(5_000))));
    world.ok(payment("p1", allocate(ICBC, BUYER, Fen(3_000))));
    world.ok(payment("p1", give_back(ICBC, Fen(2_000))));

    for again in [allocate(ICBC, BUYER, Fen(1)), give_back(ICBC, Fen(1))] {
        let refused = world.clone().refused(payment("p1", again.clone()));
        assert_eq!(why(&refused), (Reason::SuspenseShort, "amount_yuan"));
        world.clone().ok(payment("p2", again.clone()));
        // Without a reference it is any money in suspense.
        world.clone().ok(again);
    }

    let unknown = world.refused(payment("p3", allocate(ICBC, BUYER, Fen(1))));
    assert_eq!(why(&unknown), (Reason::UnknownPayment, "bank_reference"));
    world.ok(payment("p4", into_account(BUYER, ICBC)));
    assert_eq!(
        world.refused(payment("p4", give_back(ICBC, Fen(1)))).reason,
        Reason::UnknownPayment
    );
}

#[test]
fn only_payments_have_references() {
    let mut world = World::market();
    let refused = world.refused(payment("p1", fee(BUYER, ICBC, Fen(1))));
    assert_eq!(why(&refused), (Reason::Malformed, "bank_reference"));
}
