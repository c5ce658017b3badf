//! Random markets in which officers record the previous system's allocations.

use registry_chaos_tests::model::{Model, Run, Workload};

use crate::audited::audit_market;
use crate::markets::{CHECK_EVERY, COMMANDS_PER_SEED};

#[test]
fn the_model_and_the_auditor_agree_with_the_ledger_on_carried_entitlements() {
    let has_carried_steps = |seed: &u64| {
        let workload = || Workload::with_carried_entitlements(*seed);
        let mut run = Run::new(*seed, Model::new(), CHECK_EVERY).with_workload(workload());
        if let Err(failure) = run.play(COMMANDS_PER_SEED) {
            panic!("seed {seed}: {}\n  {:?}", failure.difference, failure.entry);
        }
        audit_market(*seed, workload()).iter().any(|kind| kind == "EntitlementCarried")
    };
    assert_eq!((1..=20).filter(has_carried_steps).take(2).count(), 2);
}
