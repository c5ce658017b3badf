//! The controls apply in every registry, and nobody can switch them off.

use registry_ledger::{Fen, ParameterName as Name, Reason, Scope};

use crate::compliance::record;
use crate::fixture::*;
use crate::repo;

#[test]
fn a_control_accepts_its_safe_value_and_refuses_the_other() {
    let mut world = World::plain_market();
    for (name, on, off) in CONTROLS {
        controlled(&mut world, set(name, on)).unwrap();
        for from in [None, Some("2030-01-01")] {
            let refused = controlled(&mut world, set_for(name, Scope::All, off, from)).unwrap_err();
            assert_eq!(why(&refused), (Reason::OutOfRange, "value"), "{name}");
        }
    }
}

#[test]
fn one_person_neither_creates_money_nor_withdraws_it() {
    let mut world = World::plain_market();
    let booking = payment("receipt 1", deposit(POOR, 100));
    assert_eq!(world.refused_as(OFFICER, booking.clone()).reason, Reason::BankMustConfirm);
    ok_as(&mut world, PLEDGEE, booking);
    let withdrawal = withdraw(POOR, ICBC, Fen(100));
    assert_eq!(why(&world.refused_as("firm/3", withdrawal)), SECOND_PERSON);
}

#[test]
fn the_default_deadline_of_a_carry_over_leaves_time_after_its_cut_off() {
    let terms = World::plain_market().ledger.carry_over_terms(year(2026));
    assert_eq!((terms.cut_off, terms.deadline), (date("2026-12-31"), date("2027-06-10")));
}

#[test]
fn emissions_are_refused_for_a_year_that_has_not_begun() {
    let emissions = |of| record(SELLER, of, 1_000);
    let mut world = with_provinces();
    assert_eq!(why(&world.refused_as("province/42", emissions(2022))), (Reason::FutureDay, "year"));
    ok_as(&mut world, "province/42", emissions(2021));
}

/// Each control, with the value that switched it off.
pub(crate) const CONTROLS: [(Name, &str, &str); 5] = [
    (Name::Controls, "strict", "basic"),
    (Name::ExtraControls, "on", "off"),
    (Name::PrivatePledges, "on", "off"),
    (Name::SecondPerson, "on", "off"),
    (Name::ShortBankHold, "on", "off"),
];

#[test]
fn repos_are_off_by_default() {
    let refused = World::plain_market().refused(repo::propose_for(repo::terms(), HOUR_MS));
    assert_eq!(refused.reason, Reason::SwitchedOff);
}
