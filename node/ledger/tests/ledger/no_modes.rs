//! The controls apply in every registry, and nobody can switch them off.

use registry_ledger::{
    Command, ControlsCommand, Fen, LedgerTime, ParameterName as Name, Reason, SAFE_BY_DEFAULT,
    Scope,
};

use crate::compliance::record;
use crate::fixture::*;

/// Each control, with the value that switched it off.
const CONTROLS: [(Name, &str, &str); 5] = [
    (Name::Controls, "strict", "basic"),
    (Name::ExtraControls, "on", "off"),
    (Name::PrivatePledges, "on", "off"),
    (Name::SecondPerson, "on", "off"),
    (Name::ShortBankHold, "on", "off"),
];

fn upgraded(world: World) -> World {
    restarted(&mut at_least(SAFE_BY_DEFAULT, world))
}

fn value_today(world: &World, name: Name, scope: Scope) -> String {
    world.ledger.parameter(name, scope, world.ledger.today()).to_string()
}

#[test]
fn every_control_applies_although_officers_had_switched_it_off_or_scheduled_that() {
    for (name, on, off) in CONTROLS {
        let rows = [set(name, off), set_for(name, Scope::All, off, Some("2021-12-18"))];
        let world = World::market().after(rows);
        assert_eq!(value_today(&world, name, Scope::All), off);
        let world = upgraded(world);
        assert_eq!(value_today(&world, name, Scope::All), on, "{name}");
        assert_eq!(value_today(&world.later_by_days(5), name, Scope::All), on, "{name}");
    }
}

#[test]
fn a_control_accepts_its_safe_value_and_refuses_the_other() {
    let mut world = upgraded(World::market());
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
    let mut world = upgraded(World::market());
    let booking = payment("receipt 1", deposit(POOR, 100));
    assert_eq!(world.refused(booking.clone()).reason, Reason::BankMustConfirm);
    ok_as(&mut world, PLEDGEE, booking);
    let withdrawal = withdraw(POOR, ICBC, Fen(100));
    assert_eq!(why(&world.refused_as("firm/3", withdrawal)), SECOND_PERSON);
}

#[test]
fn a_setback_of_time_does_not_return_to_a_day_without_controls() {
    let start = World::market().now;
    let mut world = upgraded(World::market().later_by_days(30));
    world.now = start;
    let (stated, document) = (LedgerTime(start.0), "clock".to_owned());
    world.ok(Command::Controls(ControlsCommand::SetTimeBack { stated, document }));
    assert_eq!(world.ledger.today(), today());
    for (name, on, _) in CONTROLS {
        assert_eq!(value_today(&world, name, Scope::All), on, "{name}");
    }
}

#[test]
fn the_days_before_the_upgrade_keep_their_values() {
    let world = upgraded(World::market().later_by_days(1));
    assert!(!world.ledger.is_strict_on(today()));
    assert!(world.ledger.is_strict_on(date("2021-12-17")));
}

#[test]
fn repos_are_off_unless_officers_have_switched_them_on() {
    assert_eq!(value_today(&World::market(), Name::Repos, Scope::All), "on");
    assert_eq!(value_today(&upgraded(World::market()), Name::Repos, Scope::All), "off");
    let chosen = upgraded(World::market().after([set(Name::Repos, "on")]));
    assert_eq!(value_today(&chosen, Name::Repos, Scope::All), "on");
}

#[test]
fn the_default_deadline_of_a_carry_over_leaves_time_after_its_cut_off() {
    let terms = upgraded(World::market()).ledger.carry_over_terms(year(2026));
    assert_eq!((terms.cut_off, terms.deadline), (date("2026-12-31"), date("2027-06-10")));
}

#[test]
fn emissions_are_refused_for_a_year_that_has_not_begun() {
    let emissions = |of| record(SELLER, of, 1_000);
    let mut world = upgraded(with_provinces());
    assert_eq!(why(&world.refused_as("province/42", emissions(2022))), (Reason::FutureDay, "year"));
    ok_as(&mut world, "province/42", emissions(2021));
}
