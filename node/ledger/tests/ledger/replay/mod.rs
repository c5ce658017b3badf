//! Earlier versions of the rules, which a node only replays.
//!
//! The recorded logs in `node/tests/replay.rs` guard most of the old behaviour. This folder has the
//! tests that those logs cannot replace:
//!
//! - Golden tests compare stored bytes. Most of them pin version 1, because their bytes were
//!   recorded in a registry that started there and was upgraded afterwards.
//! - Tests of upgrades show that open work continues under later rules.
//! - The other tests cover old behaviour that the logs are unlikely to reach.

mod accounts;
mod activations;
mod cities;
mod compliance;
mod faults;
mod golden;
mod imports;
mod messages;
mod numbering;
mod optional_controls;
mod payments;
mod pledges;
mod reversals;
mod salt;
mod settlement;
mod suspension;
mod vintage_2019;

use registry_ledger::{
    Entry, Ledger, ParameterName as Name, RULES_KNOWN, Reason, Receipt, Rejection,
};

use crate::fixture::*;

/// Builds one fixture under exactly `version`.
#[track_caller]
fn built_under(version: u32, build: impl FnOnce() -> World) -> World {
    let _rules = pin_rules(version);
    exactly(version, build())
}

/// Activates every version up to `version`. Panics if the world is under later rules, because a
/// comparison of two versions would then compare one version with itself.
#[track_caller]
fn exactly(version: u32, world: World) -> World {
    let world = at_least(version, world);
    assert_eq!(world.ledger.rules_version(), version, "the test must call `pin_rules` first");
    world
}

/// Returns a world under the version before `version`, and a copy of it that has activated
/// `version`.
#[track_caller]
fn before_and_under(version: u32, world: World) -> [World; 2] {
    let old = exactly(version - 1, world);
    [old.clone(), exactly(version, old)]
}

/// Builds a world under version 15. Returns it, and a copy of it that has activated version 16.
fn versions_15_and_16(build: impl FnOnce() -> World) -> [Checked; 2] {
    before_and_under(16, built_under(15, build)).map(Checked::new)
}

#[test]
fn fixtures_start_under_the_newest_rules_except_while_a_version_is_pinned() {
    static MARKET: CachedWorld = CachedWorld::new(World::market);
    assert_eq!(MARKET.get().ledger.rules_version(), RULES_KNOWN);
    let pin = pin_rules(3);
    assert_eq!(MARKET.get().ledger.rules_version(), 3);
    drop(pin);
    assert_eq!(MARKET.get().ledger.rules_version(), RULES_KNOWN);
}

/// Switches on the strict controls, which were a choice from version 12 to version 16.
fn strict(world: World) -> World {
    at_least(12, world).after([set(Name::Controls, "strict")])
}

/// Applies the entries as a node does that begins at any of their positions: the same
/// answers and the same state. That, and why each was refused.
fn from_every_position(ledger: &Ledger, entries: &[Entry]) -> (Ledger, Vec<Option<Reason>>) {
    let mut live = ledger.clone();
    let mut positions = vec![live.clone()];
    let mut outcomes: Vec<Result<Receipt, Rejection>> = Vec::new();
    for entry in entries {
        outcomes.push(live.apply(entry).outcome);
        live.seal();
        positions.push(live.clone());
    }
    let digests = live.recompute_digests();
    for (begins_at, position) in positions.iter().enumerate() {
        let mut again = loaded(position);
        for (entry, outcome) in entries.iter().zip(&outcomes).skip(begins_at) {
            assert_eq!(again.apply(entry).outcome, *outcome, "from {begins_at}: {entry:?}");
            again.seal();
        }
        assert_eq!(again.recompute_digests(), digests, "from {begins_at}");
        assert_eq!(again.rules_version(), live.rules_version(), "from {begins_at}");
    }
    let reasons = outcomes.iter().map(|outcome| outcome.as_ref().err().map(|no| no.reason));
    (live, reasons.collect())
}
