//! Random markets under the newest rules, from their start or after an upgrade while they run.

use registry_chaos_tests::model::{Model, Run, Workload};
use registry_ledger::RULES_KNOWN;

use crate::audited::audit_market;
use crate::markets::{CHECK_EVERY, COMMANDS_PER_SEED};

fn compare(seed: u64, workload: Workload) {
    let mut run = Run::new(seed, Model::new(), CHECK_EVERY).with_workload(workload);
    run.play(COMMANDS_PER_SEED).unwrap_or_else(|failure| panic!("{failure}"));
    assert_eq!(run.state().1.rules_version(), RULES_KNOWN, "seed {seed}");
}

fn compare_and_audit(seeds: std::ops::RangeInclusive<u64>) {
    for seed in seeds {
        let workload = Workload::with_staff(seed).ending_modes(seed);
        compare(seed, workload.clone());
        audit_market(seed, workload);
        // Only this workload has signing keys.
        compare(seed, Workload::with_emissions(seed).ending_modes(seed));
    }
}

#[test]
fn a_few_markets_without_modes_agree_with_the_naive_model_and_the_auditor() {
    compare_and_audit(1..=2);
}

#[test]
fn many_markets_without_modes_agree_with_the_naive_model_and_the_auditor() {
    compare_and_audit(3..=20);
}
