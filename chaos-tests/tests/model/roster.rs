//! Random markets in which persons are suspended, reinstated and admitted.

use registry_chaos_tests::model::Workload;

use crate::staff::compare_and_audit;

#[test]
fn a_few_audited_markets_with_changing_persons_agree_with_the_naive_model() {
    let kinds = ["PersonSuspended", "PersonReinstated", "ApplicationAccepted"];
    compare_and_audit(&kinds, Workload::with_roster);
}
