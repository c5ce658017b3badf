//! Random markets in which loans are drafted, amended, assigned and repaid by agreed sales.

use registry_chaos_tests::model::{Model, Planted, Run, Workload};
use registry_ledger::{PledgeId, PledgeState};

use crate::markets::{CHECK_EVERY, COMMANDS_PER_SEED};
use crate::staff::compare_and_audit;

fn run(seed: u64, model: Model) -> Run {
    Run::new(seed, model, CHECK_EVERY).with_workload(Workload::with_amendments(seed))
}

#[test]
fn the_model_and_the_auditor_agree_with_the_ledger_on_amended_loans() {
    let kinds = [
        "PledgeAmended",
        "AmendmentDeclined",
        "DraftAccepted",
        "AmendedPledgeCertified",
        "PledgedSold",
        "amendment: corrected repayment",
        "amendment: expired",
        "amendment: repeated document",
    ];
    compare_and_audit(&kinds, Workload::with_amendments);
}

#[test]
fn a_few_markets_reveal_a_model_that_assigns_a_loan_without_the_new_lender() {
    let differs = |seed| {
        run(seed, Model::with_planted(Planted::AssigneeIsNotAsked)).play(COMMANDS_PER_SEED).is_err()
    };
    assert!((1..=12).any(differs));
}

#[test]
fn a_running_loan_has_a_margin_call_exactly_when_its_cover_is_short() {
    let mut states = Vec::new();
    for seed in 1..=6 {
        let mut run = run(seed, Model::new());
        for _ in 0..COMMANDS_PER_SEED / 20 {
            assert!(run.play(20).is_ok(), "seed {seed}");
            let views = (1..).map_while(|id| run.state().1.pledge_view(PledgeId(id)));
            for view in views.filter(|it| it.pledge.activated_log_index > 0) {
                let (pledge, Some(cover)) = (view.pledge, view.cover) else { continue };
                let worth = |tonnes: i64| i128::from(tonnes) * i128::from(cover.price.0);
                let cured = pledge.quantity.0.saturating_add(cover.cure_quantity.0);
                assert!(cover.required >= pledge.terms.principal, "seed {seed}: {pledge:?}");
                assert!(worth(cured) >= cover.required.0.into(), "seed {seed}: {pledge:?}");
                let is_called = pledge.state == PledgeState::MarginCall;
                assert_eq!(is_called, cover.shortfall.0 > 0, "seed {seed}: {pledge:?} {cover:?}");
                states.push(pledge.state);
            }
        }
    }
    assert!(states.contains(&PledgeState::MarginCall) && states.contains(&PledgeState::Active));
}
