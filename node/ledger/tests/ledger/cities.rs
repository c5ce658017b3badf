//! A city's return can be cancelled, and a city that is out of the quorum can promote learners.

use registry_ledger::journal::{ClusterEvent, EventKind};
use registry_ledger::{ClusterChange, ClusterCommand, Reason, Standing};

use crate::cluster::{add_learner, asked, come_back, confirm, decided, leave, promote, sets};
use crate::fixture::*;

/// A cluster in which a node stands by in each city.
fn cluster() -> World {
    let mut world = World::founded();
    for (node_id, city) in [(14, "shanghai"), (24, "wuhan")] {
        asked(&mut world, add_learner(node_id, city)).unwrap();
    }
    world
}

/// How far a city is on its way out of the quorum and back.
pub(crate) type Stage = (&'static str, fn(&mut World));

pub(crate) const LEAVING: Stage =
    ("leaving", |world| drop(decided(world, leave("shanghai")).unwrap()));
pub(crate) const OUT: Stage = ("out", |world| {
    LEAVING.1(world);
    confirm(world).unwrap();
});
pub(crate) const RETURNING: Stage = ("returning", |world| {
    OUT.1(world);
    asked(world, ClusterCommand::RetireNode { node_id: 14 }).unwrap();
    asked(world, add_learner(15, "wuhan")).unwrap();
    decided(world, come_back("shanghai")).unwrap();
    asked(world, add_learner(16, "shanghai")).unwrap();
});
pub(crate) fn at(stage: Stage) -> World {
    let mut world = cluster();
    stage.1(&mut world);
    world
}

#[test]
fn a_return_that_is_taken_back_keeps_the_city_needed_until_the_leader_confirms() {
    let mut world = at(RETURNING);
    let before = topology(&world);
    world.now.0 += 60_000;
    world.ledger.take_events();
    let ClusterCommand::LeaveCity { city, .. } = leave("shanghai") else { unreachable!() };
    let document = "change 9".to_owned();
    decided(&mut world, ClusterCommand::LeaveCity { city, document }).unwrap();
    let sealed = world.ledger.take_events();
    let told = sealed.iter().filter_map(|event| match decoded(&event.bytes).what {
        EventKind::Cluster(ClusterEvent::ClusterChanged { change, city, note, .. }) => {
            Some((change, city, note))
        }
        _ => None,
    });
    let left = (ClusterChange::CityLeft, "shanghai".to_owned(), "change 9".to_owned());
    assert_eq!(told.collect::<Vec<_>>(), [left]);

    let taken_back = topology(&world);
    let one = taken_back.one_city.clone().unwrap();
    assert_eq!((one.returning, one.since, &*one.document), (false, world.now, "change 9"));
    assert_eq!(taken_back.durable_city(), Some("wuhan"));
    assert_eq!(taken_back.in_force, before.voters(), "it may have come so far");
    assert_eq!(taken_back.voters(), sets(&[&[21, 22, 23]]));
    assert!(taken_back.is_changing());
    for voters in [before.voters(), taken_back.voters()] {
        assert!(taken_back.allows(&voters), "{voters:?}");
    }
    assert_eq!(taken_back.members, before.members, "who got a seat by the return keeps it");

    // Like any change: nothing else before it is confirmed.
    for command in [leave("shanghai"), leave("wuhan"), come_back("shanghai")] {
        let refused = decided(&mut world, command.clone()).unwrap_err();
        assert_eq!(refused.reason, Reason::VotersChanging, "{command:?}");
    }
    let refused = asked(&mut world, promote(16, Some(11))).unwrap_err();
    assert_eq!(refused.reason, Reason::VotersChanging);
    confirm(&mut world).unwrap();
    let out = topology(&world);
    assert_eq!((out.one_city.as_ref(), out.is_changing()), (Some(&one), false));
    assert!(!out.allows(&before.voters()), "from now on an alarm");
}

#[test]
fn what_cannot_be_taken_back_is_not() {
    let mut world = at(RETURNING);
    let refused = |world: &mut World, city: &str, document: &str| {
        let (city, document) = (city.to_owned(), document.to_owned());
        let refused = decided(world, ClusterCommand::LeaveCity { city, document }).unwrap_err();
        (refused.reason, refused.field)
    };
    let wuhan = refused(&mut world, "wuhan", "d");
    assert_eq!(wuhan, (Reason::VotersChanging, String::new()), "the only one left");
    let unsaid = refused(&mut world, "shanghai", " ");
    assert_eq!(unsaid, (Reason::FieldMissing, "document".to_owned()));
    confirm(&mut world).unwrap();
    decided(&mut world, leave("shanghai")).unwrap();
    confirm(&mut world).unwrap();
    let out = refused(&mut world, "shanghai", "d");
    assert_eq!(out, (Reason::CityOut, "city".to_owned()), "out, and not on its way back");
}

#[test]
fn dead_nodes_of_a_city_that_is_out_are_replaced_before_it_returns() {
    let mut world = at(OUT);
    asked(&mut world, add_learner(15, "shanghai")).unwrap();
    let before = topology(&world);
    for (new, dead) in [(14, 12), (15, 13)] {
        asked(&mut world, promote(new, Some(dead))).unwrap();
        let now = topology(&world);
        let standing = [new, dead].map(|id| now.members[&id].standing);
        assert_eq!(standing, [Standing::Voter, Standing::Retired]);
        let voters = (now.voters(), now.in_force.clone(), now.one_city.clone());
        assert_eq!(voters, (before.voters(), before.in_force.clone(), before.one_city.clone()));
        assert_eq!(now.incomplete().count(), 0);
    }
    let refused = asked(&mut world, ClusterCommand::RetireNode { node_id: 15 }).unwrap_err();
    assert_eq!(refused.reason, Reason::LayoutForbids, "a voter, as anywhere");
    decided(&mut world, come_back("shanghai")).unwrap();
    confirm(&mut world).unwrap();
    let whole = topology(&world);
    assert_eq!(whole.in_force, sets(&[&[11, 14, 15], &[21, 22, 23]]));
    assert_eq!(whole.one_city, None);
}
