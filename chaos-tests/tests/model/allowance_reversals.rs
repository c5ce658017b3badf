//! Random markets that reverse allocations, recalls, surrenders and taken locks.
//!
//! `REGISTRY_MODEL_SEED` chooses the first seed.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use registry_chaos_tests::model::{Failure, Model, Planted, Run, Workload};

use crate::audited::audit_market;
use crate::markets::{CHECK_EVERY, COMMANDS_PER_SEED, number_from};

const MIN_MARKETS: u64 = 3;
const MAX_MARKETS: u64 = 12;

const SITUATIONS: &[&str] = &[
    "reversed: allocation",
    "reversed: recall",
    "reversed: surrender",
    "reversed: entrusted surrender",
    "reversed: lock taking",
    "pending recall: secured at an opening",
];
const EVENT_KINDS: &[&str] =
    &["AllocationReversed", "SurrenderReversed", "LockRestored", "RecallSecured"];

/// Compares the ledger with a model over one market, and returns the cases that occurred.
fn compare_market(seed: u64, model: Model) -> Result<Vec<String>, Box<Failure>> {
    let workload = Workload::with_allowance_reversals(seed);
    let mut run = Run::new(seed, model, CHECK_EVERY).with_workload(workload);
    let seen = run.play(COMMANDS_PER_SEED)?;
    Ok(seen.keys().cloned().collect())
}

/// Plays markets until every required case has occurred, and returns their seeds.
pub(super) fn play_until_covered(
    required: &[&str],
    play: impl Fn(u64) -> Vec<String>,
) -> RangeInclusive<u64> {
    let first = number_from("REGISTRY_MODEL_SEED", 1);
    let mut missing: BTreeSet<&str> = required.iter().copied().collect();
    for market in 0..MAX_MARKETS {
        for case in play(first + market) {
            missing.remove(case.as_str());
        }
        if missing.is_empty() && market + 1 >= MIN_MARKETS {
            return first..=first + market;
        }
    }
    panic!("never seen in {MAX_MARKETS} markets: {missing:?}")
}

#[test]
fn a_few_audited_markets_reverse_allowances_as_the_naive_model_expects() {
    let mut seeds = play_until_covered(SITUATIONS, |seed| {
        // The replay command that a failure displays would use the default workload.
        compare_market(seed, Model::new()).unwrap_or_else(|failure| {
            let Failure { command_number, entry, difference, .. } = *failure;
            panic!("seed {seed}, command {command_number}: {difference}\n  {entry:?}")
        })
    });

    let planted = Planted::ReversedTakingStillCounts;
    let is_noticed = seeds.any(|seed| compare_market(seed, Model::with_planted(planted)).is_err());
    assert!(is_noticed, "{planted:?} was not noticed");

    play_until_covered(&[SITUATIONS, EVENT_KINDS].concat(), |seed| {
        audit_market(seed, Workload::with_allowance_reversals(seed))
    });
}
