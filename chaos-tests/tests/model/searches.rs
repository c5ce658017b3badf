//! Random markets in which banks search for encumbrances.

use registry_chaos_tests::model::{Failure, Model, Planted, Run, Workload};

use crate::allowance_reversals::play_until_covered;
use crate::audited::audit_market;
use crate::markets::{CHECK_EVERY, COMMANDS_PER_SEED};

const CASES: &[&str] = &[
    "SetSearchConsent: done",
    "SetSearchConsent: NO_CONSENT",
    "SetSearchConsent: OUT_OF_RANGE",
    "IssueVerificationCode: done",
    "IssueVerificationCode: NOT_COUNTERPARTY",
    "certify Encumbrances: done",
    "certify Encumbrances: NO_CONSENT",
    "certify Pledge: NO_CONSENT",
];

fn compare_market(seed: u64, model: Model) -> Result<Vec<String>, Box<Failure>> {
    let mut run = Run::new(seed, model, CHECK_EVERY).with_workload(Workload::with_searches(seed));
    Ok(run.play(COMMANDS_PER_SEED)?.keys().cloned().collect())
}

#[test]
fn a_few_markets_report_the_encumbrances_that_the_naive_model_expects() {
    let mut seeds = play_until_covered(CASES, |seed| {
        // The replay command that a failure displays would use the default workload.
        compare_market(seed, Model::new()).unwrap_or_else(|failure| {
            let Failure { command_number, entry, difference, .. } = *failure;
            panic!("seed {seed}, command {command_number}: {difference}\n  {entry:?}")
        })
    });
    let wrong = || Model::with_planted(Planted::ReportOmitsPledges);
    let failure = seeds.find_map(|seed| compare_market(seed, wrong()).err());
    assert!(failure.unwrap().difference.what.starts_with("encumbrances of"));
}

#[test]
fn a_few_markets_report_the_encumbrances_that_the_auditor_expects() {
    let kinds = ["SearchConsentSet", "EncumbrancesCertified", "VerificationCodeIssued"];
    play_until_covered(&kinds, |seed| audit_market(seed, Workload::with_searches(seed)));
}
