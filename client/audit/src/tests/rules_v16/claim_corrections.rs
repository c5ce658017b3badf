//! Corrections of a claim of 900 yuan, for a principal of 1,000 yuan.

use super::*;
use crate::tests::account_lifecycle::stories::{defaulted, paid, pledged};
use crate::tests::pledges::parties;

fn corrected(claim_fen: i64) -> Entry {
    let what =
        EventKind::ClaimCorrected { parties: parties(), claim_fen, evidence_sha256: [9; 32] };
    alone("bank/102", (what, vec![]))
}

#[test]
fn a_corrected_claim_lies_between_the_proceeds_and_the_ceiling() {
    sound(&all![defaulted(), corrected(200_000), paid(90_000, 110_000)]);
    forged(&all![defaulted(), corrected(200_001)], "claim on pledge 1");
    forged(&all![defaulted(), paid(500, 89_500), corrected(500)], "exceeds the proceeds");
    forged(&all![defaulted(), corrected(500).by("bank/103")], "bank/102");
    forged(&all![pledged(), corrected(500)], "state of pledge 1");
    forged_under(15, &all![defaulted(), corrected(500)], "version 16");
}

#[test]
fn extra_controls_forbid_paying_off_an_unconfirmed_low_claim() {
    let row = |number, name, value| officers(set(number, name, "", value, 20_220_704));
    let strict = row(1, ParameterName::Controls, "strict");
    let extra = row(2, ParameterName::ExtraControls, "on");
    let payment = paid(9_999, 0).by_two(A, B);
    forged(&all![defaulted(), corrected(9_999), strict, extra, payment], "low claim");
}

#[test]
fn version_17_forbids_paying_off_any_unconfirmed_claim_below_the_debt() {
    let note = "version 17: decision 8";
    let activation =
        officers((cluster_changed(crate::ClusterChange::RulesActivated, 0, "", note), vec![]));
    let payment = paid(99_999, 0).by_two(A, B);
    forged(&all![defaulted(), corrected(99_999), activation, payment], "low claim");
}
