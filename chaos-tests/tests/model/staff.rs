//! Random markets in which banks and provinces act through named staff.

use registry_chaos_tests::model::{Failure, Model, Planted, Run, Workload};

use crate::allowance_reversals::play_until_covered;
use crate::audited::audit_market;
use crate::markets::{CHECK_EVERY, COMMANDS_PER_SEED};

#[test]
fn a_few_audited_markets_with_named_staff_agree_with_the_naive_model() {
    compare_and_audit(&["BankSecondPersonSet", "PledgeReleased"], Workload::with_staff);
}

#[test]
fn a_few_markets_reveal_a_model_whose_bank_clerks_act_alone() {
    let differs = |seed| {
        let wrong = Model::with_planted(Planted::BankClerkActsAlone);
        let mut run = Run::new(seed, wrong, CHECK_EVERY).with_workload(Workload::with_staff(seed));
        run.play(COMMANDS_PER_SEED).is_err()
    };
    assert!((1..=12).any(differs));
}

/// Plays markets beside the naive model and the auditor, until each kind of event has occurred.
pub(crate) fn compare_and_audit(kinds: &[&str], workload: fn(u64) -> Workload) {
    play_until_covered(kinds, |seed| {
        let workload = workload(seed);
        let mut run = Run::new(seed, Model::new(), CHECK_EVERY).with_workload(workload.clone());
        if let Err(failure) = run.play(COMMANDS_PER_SEED) {
            let Failure { command_number, entry, difference, .. } = *failure;
            panic!("seed {seed}, command {command_number}: {difference}\n  {entry:?}")
        }
        audit_market(seed, workload)
    });
}
