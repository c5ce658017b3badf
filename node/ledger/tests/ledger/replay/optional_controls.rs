//! Before version 17, officers could switch the controls off. The upgrade ends that choice.

use registry_ledger::{
    Command, ControlsCommand, LedgerTime, ParameterName as Name, SAFE_BY_DEFAULT, Scope,
};

use crate::controls::defaults::CONTROLS;
use crate::fixture::*;

fn upgraded(world: World) -> World {
    restarted(&mut at_least(SAFE_BY_DEFAULT, world))
}

fn value_today(world: &World, name: Name, scope: Scope) -> String {
    world.ledger.parameter(name, scope, world.ledger.today()).to_string()
}

#[test]
fn every_control_applies_although_officers_had_switched_it_off_or_scheduled_that() {
    let _rules = pin_rules(16);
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
fn a_setback_of_time_does_not_return_to_a_day_without_controls() {
    let _rules = pin_rules(16);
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
    let _rules = pin_rules(16);
    let world = upgraded(World::market().later_by_days(1));
    assert!(!world.ledger.is_strict_on(today()));
    assert!(world.ledger.is_strict_on(date("2021-12-17")));
}

#[test]
fn repos_are_off_unless_officers_have_switched_them_on() {
    let _rules = pin_rules(16);
    assert_eq!(value_today(&World::market(), Name::Repos, Scope::All), "on");
    assert_eq!(value_today(&upgraded(World::market()), Name::Repos, Scope::All), "off");
    let chosen = upgraded(World::market().after([set(Name::Repos, "on")]));
    assert_eq!(value_today(&chosen, Name::Repos, Scope::All), "on");
}
