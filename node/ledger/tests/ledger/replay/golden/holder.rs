//! Bytes of the events and records of version 8, field by field; the events as
//! `docs/formats.md` has them.

use registry_ledger::journal::Subject;
use registry_ledger::{
    Authority, Command, Fen, ParameterName, PledgeId, Restricted, Scope, TransferCause,
};

use crate::fixture::*;
use crate::holder::{firms, lift, pay, persons, transfer};

/// The times of `World::market` and of `firms`.
const THURSDAY: &str = "80c08aa4b85f";
const MONDAY: &str = "8098f8dfba5f";

/// The last event of a command, from its kind to the end of its postings.
fn assert_event(world: &mut World, command: Command, golden: &str, subjects: &[Subject]) {
    ok_as(world, ANNA, command);
    let sealed = world.ledger.take_events().pop().unwrap();
    assert_event_bytes(&sealed.bytes, ANNA, golden);
    assert_eq!(decoded(&sealed.bytes).subjects(), subjects);
}

/// The next event is number 32.
fn market() -> World {
    at_least(8, World::market())
}

#[test]
fn restrictions_are_golden() {
    let _rules = pin_rules(1);
    let mut world = market();
    let (why, order) = (text("fraud"), text("order 1"));
    let of_buyer = [Subject::Account(BUYER)];
    let by_exchange =
        restriction(BUYER, Authority::Exchange, Restricted::Trading, ["fraud", "order 1"]);
    assert_event(&mut world, by_exchange, &format!("1c 02 02 01 {why} {order} 00"), &of_buyer);
    let golden = format!("01 01 20 02 01 {why} {order} {THURSDAY} 00 00 00");
    assert_whole_record(&mut world, "1300000002", &golden);

    let golden = format!("1d 02 20 {} 00", text("order 2"));
    assert_event(&mut world, lift(BUYER, 32, Authority::Exchange), &golden, &of_buyer);
    assert!(world.ledger.records().iter().all(|(key, _)| key[0] != 19));

    for (scope, code) in [(Restricted::Units, 2), (Restricted::Cash, 3), (Restricted::All, 4)] {
        let golden = format!("1c 02 01 0{code} {why} {order} 00");
        assert_event(&mut world, restrict(BUYER, scope), &golden, &of_buyer);
    }
}

#[test]
fn limits_are_golden() {
    let _rules = pin_rules(1);
    let mut world = market();
    let (letter, of_buyer) = (text("letter"), [Subject::Account(BUYER)]);
    let limits = set_limits(BUYER, Some(allowance(1_000, 50)));
    assert_event(&mut world, limits, &format!("23 02 01 d00f 64 {letter} 00"), &of_buyer);
    world.ok(withdraw(BUYER, ICBC, Fen(7)));
    assert_whole_record(&mut world, "1300000002", "01 00 01 d00f 64 01 01346610 00 0e 00");
    assert_event(&mut world, set_limits(BUYER, None), &format!("23 02 00 {letter} 00"), &of_buyer);
}

#[test]
fn a_closure_is_golden() {
    let _rules = pin_rules(1);
    let mut world = market();
    let request = text("request");
    let golden = format!("24 03 01 02 {request} 00");
    assert_event(&mut world, close(POOR, Some(BUYER)), &golden, &[Subject::Account(POOR)]);
    assert_whole_record(
        &mut world,
        "1300000003",
        &format!("01 00 00 00 01 01 02 {request} {THURSDAY}"),
    );
}

#[test]
fn a_reorganisation_is_golden() {
    let _rules = pin_rules(1);
    let mut world = firms();
    let division = transfer(TransferCause::Division, [SELLER, POOR], Some(hubei()), Some(POOR));
    let both = [Subject::Account(SELLER), Subject::Account(POOR)];
    assert_event(&mut world, division, "25 01 01 03 012a 0103 00", &both);
    let golden = format!("01 01 02 01 03 012a 0103 {} {MONDAY}", text("deed 5"));
    assert_whole_record(&mut world, "270000000000000001", &golden);
}

#[test]
fn a_payment_on_a_claim_is_golden() {
    let _rules = pin_rules(1);
    let subjects = [
        Subject::Account(SELLER),
        Subject::Bank(ICBC),
        Subject::Pledge(PledgeId(2)),
        Subject::Pledgee(ICBC),
    ];
    // 2,099,999 fen are paid, 1 is left.
    let golden = "48 020166 beac8002 02 02 03016601bdac8002 046607beac8002";
    assert_event(&mut firms(), pay(2, 4, 2_099_999), golden, &subjects);
}

#[test]
fn the_new_parameters_and_the_kind_of_a_person_are_golden() {
    let _rules = pin_rules(1);
    let mut world = market();
    let (on, notice) = (text("on"), text("notice 4"));
    for (name, start) in [(ParameterName::SecondPerson, "01 0f"), (ParameterName::Persons, "02 10")]
    {
        let golden = format!("1b {start} 00 00 {on} 01346610 {notice} 00");
        assert_event(&mut world, set_for(name, Scope::All, "on", None), &golden, &[]);
    }
    let golden = format!("01 04 {} {} 04 00", text(&credit_code(4)), text("Li"));
    let subjects = [Subject::Account(registry_ledger::AccountId(4))];
    assert_event(&mut world, persons::open(4), &golden, &subjects);
    let (_, account) =
        world.ledger.records().into_iter().find(|(key, _)| hex(key) == "0600000004").unwrap();
    assert_eq!(account.last(), Some(&4));
}

#[test]
fn the_events_add_up_to_what_accounts_have() {
    let mut world = firms();
    for deed in crate::holder::deeds() {
        // The addition changes the version that other tonnes are offered for.
        drop(world.apply_as(ANNA, deed.command));
    }
    world.ok(transfer(TransferCause::Merger, [SELLER, BUYER], Some(hubei()), Some(BUYER)));
    world.ok(close(EMPTY, None));
    ok_as(&mut world, ANNA, pay(2, 4, 2_093_000));
    Replay::default().follow(&mut world.ledger);
}
