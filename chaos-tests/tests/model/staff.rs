//! Random markets in which banks and provinces act through named staff.

use registry_chaos_tests::model::{Failure, Model, Run, Workload};

use crate::allowance_reversals::play_until_covered;
use crate::audited::audit_market;
use crate::markets::{CHECK_EVERY, COMMANDS_PER_SEED};

#[test]
fn a_few_audited_markets_with_named_staff_agree_with_the_naive_model() {
    play_until_covered(&["BankSecondPersonSet", "PledgeReleased"], |seed| {
        let workload = Workload::with_staff(seed);
        let mut run = Run::new(seed, Model::new(), CHECK_EVERY).with_workload(workload.clone());
        if let Err(failure) = run.play(COMMANDS_PER_SEED) {
            let Failure { command_number, entry, difference, .. } = *failure;
            panic!("seed {seed}, command {command_number}: {difference}\n  {entry:?}")
        }
        audit_market(seed, workload)
    });
}
