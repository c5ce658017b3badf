//! Version 5: whoever may not see an event cannot guess it from its leaf.

use registry_ledger::journal::{ClusterEvent, Event, EventKind};
use registry_ledger::{Command, Entry, Ledger, ProposalId, Quantity};

use super::*;
use crate::fixture::*;

/// The fourth version, and entries that go on into the fifth.
fn over_the_activation() -> (Ledger, Vec<Entry>) {
    let mut world = at_least(4, World::market());
    world.ledger.seal();
    world.ledger.take_events();
    let issued = propose(&issue(SELLER, Quantity(10)));
    let proposal = ProposalId(4);
    let approve = Command::Approve(approval(proposal, activation(5)));
    let commands = [
        (OFFICER, propose(&activation(5))),
        (CHECKER, approve),
        (OFFICER, issued.clone()),
        (OFFICER, issued),
    ];
    let entries = (1..).zip(commands).map(|(number, (actor, command))| Entry {
        salt: [number; 32],
        ..world.entry(actor, command)
    });
    let entries = entries.collect();
    (world.ledger, entries)
}

fn events(mut ledger: Ledger) -> Vec<Event> {
    take_events(&mut ledger)
}

#[test]
fn events_have_a_salt_from_the_one_on_that_puts_the_fifth_version_in_force() {
    let _rules = pin_rules(1);
    let (ledger, entries) = over_the_activation();
    let (live, refused) = from_every_position(&ledger, &entries);
    assert_eq!((live.rules_version(), refused), (5, vec![None; 4]));
    let events = events(live);
    let salted: Vec<_> = events.iter().map(|event| event.salt.is_some()).collect();
    assert_eq!(salted, [false, true, true, true, true]);
    assert!(
        matches!(events[1].what, EventKind::Cluster(ClusterEvent::ClusterChanged { .. })),
        "{:?}",
        events[1]
    );
    let mut salts: Vec<_> = events.iter().filter_map(|event| event.salt).collect();
    salts.dedup();
    assert_eq!(salts.len(), 4, "one for each event, also within an entry");
}

#[test]
fn only_the_salt_tells_two_logs_apart_that_say_the_same() {
    let _rules = pin_rules(1);
    let (ledger, entries) = over_the_activation();
    let (one, _) = from_every_position(&ledger, &entries);
    let mut other = entries;
    other[3].salt = [0; 32];
    let (other, _) = from_every_position(&ledger, &other);
    assert_ne!(one.journal().root(), other.journal().root());
    let [mut one, mut other] = [one, other].map(events);
    let last = [&mut one, &mut other].map(|events| events.last_mut().unwrap().salt.take());
    assert!(last[0].is_some() && last[1].is_some() && last[0] != last[1], "{last:?}");
    assert_eq!(one, other);
}
