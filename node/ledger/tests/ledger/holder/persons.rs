//! Accounts of natural persons.

use registry_ledger::{
    AccountId, AccountKind, Command, OpeningBooks, ParameterName, Quantity, Reason, Scope,
};

use super::{after, firms};
use crate::compliance::{cancel, record};
use crate::fixture::*;
use crate::opening::{books, load};

const PERSON: AccountId = AccountId(7);

fn persons(value: &str, from: Option<&str>) -> Command {
    set_for(ParameterName::Persons, Scope::All, value, from)
}

pub(crate) fn open(number: u32) -> Command {
    let (uscc, name) = (credit_code(number), "Li".to_owned());
    Command::OpenAccount { uscc, name, kind: AccountKind::Person }
}

fn taken_over(number: u32) -> Command {
    load(vec![books(20), OpeningBooks { kind: AccountKind::Person, ..books(number) }])
}

#[test]
fn a_person_gets_an_account_only_while_persons_are_on() {
    for mut world in [firms(), after([persons("on", Some("2021-12-21"))])] {
        assert_eq!(why(&world.refused(open(7))), (Reason::SwitchedOff, "kind"));
        assert_eq!(why(&world.refused(taken_over(7))), (Reason::SwitchedOff, "accounts[1].kind"));
    }
    let mut world = after([persons("on", None), open(7), taken_over(8)]);
    let world = restarted(&mut world);
    for account in [PERSON, AccountId(9)] {
        assert_eq!(world.ledger.account(account).unwrap().kind, AccountKind::Person);
    }
}

#[test]
fn a_person_keeps_an_account_when_no_more_are_admitted() {
    let mut world = after([persons("on", None), open(7), persons("off", None)]);
    assert_eq!(world.refused(open(8)).reason, Reason::SwitchedOff);
    world.ok(issue(PERSON, Quantity(5)));
    world.ok(unlimited(PERSON));
    ok_as(&mut world, "firm/7", cancel(PERSON, cea(), 5));
}

#[test]
fn a_person_belongs_to_no_province_and_owes_nothing() {
    let mut world = after([persons("on", None), open(7)]);
    for command in [assign(PERSON, hubei()), record(PERSON, 2020, 1)] {
        assert_eq!(why(&world.refused(command)), (Reason::AccountKind, "account_id"));
    }
}

#[test]
fn the_number_of_an_identity_card_is_no_credit_code() {
    let (uscc, name) = ("11010519491231002X".to_owned(), "Li".to_owned());
    let open = Command::OpenAccount { uscc, name, kind: AccountKind::Person };
    assert_eq!(after([persons("on", None)]).refused(open).field, "uscc");
}
