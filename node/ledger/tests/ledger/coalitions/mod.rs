//! Searches for holes in the rules. The naive model has the ledger's rules, so it cannot find a bad
//! rule. Here a coalition performs random operations that its roles permit , while
//! honest parties run the market around it.
//!
//! Six properties are checked after every accepted command. They are written from what the
//! controls promise, and none of them asks the ledger whether something is allowed:
//! [`value`], [`claims`], [`money`], [`punctuality`], [`products`] and [`security`].
//! [`open_holes`] has an example of each known loss that the rules still permit.
//!
//! `COALITION_SEEDS=1000` runs more seeds. `COALITION_SEED=7` replays one seed and prints its
//! commands.
#![allow(
    clippy::print_stdout,
    reason = "a replay and the table of disabled fixes are for a reader"
)]

mod claims;
#[cfg(feature = "planted")]
mod disabled_fixes;
mod honest;
mod market;
mod money;
mod moves;
mod open_holes;
mod product_moves;
mod products;
mod punctuality;
mod security;
mod step;
mod value;

use std::collections::BTreeSet;
use std::ops::Range;

use registry_ledger::AccountId;

use self::market::{FIRST, INSURER, Market, SECOND};

const DEFAULT_SEEDS: u64 = 30;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Coalition {
    /// An officer with two registered TLS certificates, who acts for a friend's account.
    OneOfficer,
    TwoFirms,
    FirmAndBank,
    /// A firm, and one representative of each of two honest firms.
    FirmAndInsiders,
    /// A firm, and an operator of the exchange who reserves and releases at will.
    FirmAndExchangeOperator,
    /// A firm, the insurer of an honest firm's pledge, and an officer who uploads compliance files.
    FirmAndInsurer,
}

impl Coalition {
    fn accounts(self) -> &'static [AccountId] {
        match self {
            Self::TwoFirms => &[FIRST, SECOND],
            Self::FirmAndInsurer => &[FIRST, INSURER],
            _ => &[FIRST],
        }
    }
}

#[derive(Debug)]
struct Violation {
    property: &'static str,
    details: String,
}

fn variable(name: &str) -> Option<u64> {
    std::env::var(name).ok().map(|number| number.parse().expect(name))
}

fn seeds(by_default: u64) -> Range<u64> {
    let all = 0..variable("COALITION_SEEDS").unwrap_or(by_default);
    variable("COALITION_SEED").map_or(all, |seed| seed..seed + 1)
}

fn run(coalition: Coalition, seed: u64) -> Result<(), Violation> {
    let mut market = Market::new(coalition, seed, variable("COALITION_SEED").is_some());
    market.run();
    market.violation.map_or(Ok(()), Err)
}

fn assert_no_violation(coalition: Coalition) {
    for seed in seeds(DEFAULT_SEEDS) {
        if let Err(Violation { property, details }) = run(coalition, seed) {
            let thread = std::thread::current();
            panic!(
                "the property \"{property}\" is violated: {details}\nreplay: COALITION_SEED={seed} \
                 cargo test --locked -p registry-ledger --test ledger -- {} --nocapture",
                thread.name().filter(|name| *name != "main").unwrap_or("coalitions")
            );
        }
    }
}

#[test]
fn one_officer_violates_no_property() {
    assert_no_violation(Coalition::OneOfficer);
}

#[test]
fn two_firms_violate_no_property() {
    assert_no_violation(Coalition::TwoFirms);
}

#[test]
fn a_firm_and_a_bank_violate_no_property() {
    assert_no_violation(Coalition::FirmAndBank);
}

#[test]
fn a_firm_and_single_representatives_of_other_firms_violate_no_property() {
    assert_no_violation(Coalition::FirmAndInsiders);
}

#[test]
fn a_firm_and_an_operator_who_makes_reservations_violate_no_property() {
    assert_no_violation(Coalition::FirmAndExchangeOperator);
}

#[test]
fn a_firm_an_insurer_and_an_officer_with_files_violate_no_property() {
    assert_no_violation(Coalition::FirmAndInsurer);
}

#[test]
fn the_runs_with_an_insurer_use_every_product() {
    let mut missing = BTreeSet::from([
        "allocation by a file",
        "recall by a file",
        "measure",
        "undertaking",
        "offer of an undertaking",
        "take-over",
        "recovery by the insurer",
        "waiver",
    ]);
    for seed in 0..DEFAULT_SEEDS {
        let mut market = Market::new(Coalition::FirmAndInsurer, seed, false);
        market.run();
        missing.retain(|name| !market.products.seen.contains(name));
        if missing.is_empty() {
            return;
        }
    }
    panic!("no run had {missing:?}");
}
