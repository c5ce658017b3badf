//! The version of the rules under which the fixtures start.
//!
//! A test runs under the newest rules unless its subject is an older version. Such a test calls
//! [`pin_rules`] first. The pin belongs to the test's thread, so it reaches every fixture that is
//! built on [`World::founded`], however deeply the fixtures are nested.
//!
//! A test that compares two versions pins the earlier version. A golden test pins version 1,
//! because its bytes were recorded in a registry that started there and was upgraded afterwards.

use std::cell::Cell;
use std::sync::OnceLock;

use registry_ledger::RULES_KNOWN;

use crate::rules::activate;
use crate::world::World;

thread_local! {
    static STARTING_RULES: Cell<u32> = const { Cell::new(RULES_KNOWN) };
}

pub(crate) fn starting_rules() -> u32 {
    STARTING_RULES.get()
}

/// Restores the previous starting version when it is dropped.
#[must_use = "the pin ends when it is dropped"]
pub(crate) struct RulesPin {
    previous: u32,
}

impl Drop for RulesPin {
    fn drop(&mut self) {
        STARTING_RULES.set(self.previous);
    }
}

/// Makes the fixtures start under `version` until the result is dropped. A fixture that needs a
/// later version still activates that version.
pub(crate) fn pin_rules(version: u32) -> RulesPin {
    RulesPin { previous: STARTING_RULES.replace(version) }
}

/// Builds one fixture under exactly `version`.
#[track_caller]
pub(crate) fn built_under(version: u32, build: impl FnOnce() -> World) -> World {
    let _rules = pin_rules(version);
    exactly(version, build())
}

/// Activates every version up to `version`. A world under later rules stays as it is.
pub(crate) fn at_least(version: u32, mut world: World) -> World {
    while world.ledger.rules_version() < version {
        activate(&mut world);
    }
    world
}

/// Activates every version up to `version`. Panics if the world is under later rules, because a
/// comparison of two versions would then compare one version with itself.
#[track_caller]
pub(crate) fn exactly(version: u32, world: World) -> World {
    let world = at_least(version, world);
    assert_eq!(world.ledger.rules_version(), version, "the test must call `pin_rules` first");
    world
}

/// A fixture that is built at most once for each starting version.
pub(crate) struct CachedWorld {
    build: fn() -> World,
    by_version: [OnceLock<Box<World>>; RULES_KNOWN as usize + 1],
}

impl CachedWorld {
    pub(crate) const fn new(build: fn() -> World) -> Self {
        Self { build, by_version: [const { OnceLock::new() }; RULES_KNOWN as usize + 1] }
    }

    pub(crate) fn get(&self) -> World {
        let cached = &self.by_version[starting_rules() as usize];
        World::clone(cached.get_or_init(|| Box::new((self.build)())))
    }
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
