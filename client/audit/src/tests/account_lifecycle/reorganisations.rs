//! Mergers, divisions and successions: who proposes, who is liable, and that all are published.

use super::stories::*;
use super::{forged, sound};
use crate::EventKind;
use crate::TransferCause::{self, Court, Division, Merger, Succession};
use crate::tests::compliance::approved;
use crate::tests::fixture::*;

fn published(number: u64, giver: u64, province: Option<u8>, liable: Option<u64>) -> Change {
    let (reorganisation, receiver) = (number, BUYER);
    (EventKind::Reorganised { reorganisation, giver, receiver, province, liable }, vec![])
}

fn given(cause: TransferCause, giver: u64, province: Option<u8>, liable: Option<u64>) -> Entry {
    officers(transfer(cause, giver, BUYER)).and(published(1, giver, province, liable))
}

#[test]
fn the_province_proposes_the_merger_or_division_of_its_emitter() {
    for cause in [Merger, Division] {
        let naming = |province| given(cause, SELLER, province, Some(BUYER));
        sound(&[naming(Some(HUBEI)).by_two(PROVINCE, OFFICER)]);
        forged(&[naming(Some(HUBEI))], "maker of the operation: expected province/42");
        forged(&[naming(Some(HUBEI)).by_two(PROVINCE, "province/31")], "checker of the operation");
        forged(&[naming(Some(HUBEI)).by(OFFICER)], "expected Approval");
        forged(&[naming(Some(31)).by_two("province/31", OFFICER)], "expected 42, found 31");
        forged(&[naming(None)], "expected 42, found none");
    }
}

#[test]
fn officers_decide_all_others() {
    for (cause, giver) in [(Succession, SELLER), (Merger, LOADED), (Merger, POOR)] {
        let naming = |province| given(cause, giver, province, Some(giver));
        sound(&[naming(None)]);
        forged(&[naming(None).by(OFFICER)], "expected Approval");
        forged(&[naming(None).by_two(PROVINCE, OFFICER)], "maker of the operation");
        forged(&[naming(Some(HUBEI)).by_two(PROVINCE, OFFICER)], "expected none, found 42");
    }
}

#[test]
fn a_loaded_account_that_merges_without_its_province_must_be_the_provinces_own() {
    let reviewed = given(Merger, LOADED, Some(HUBEI), None).by_two(PROVINCE, OFFICER);
    assert!(!sound(&[assigned_to_hubei(LOADED), reviewed]).compliance.allocators.contains(&LOADED));
    let auditor = sound(&[assigned_to_hubei(LOADED), given(Merger, LOADED, None, None)]);
    assert!(auditor.compliance.allocators.contains(&LOADED), "the node is asked for its kind");
}

#[test]
fn one_of_the_two_answers_for_an_obligation_that_is_not_met() {
    let naming = |liable| given(Succession, SELLER, None, liable);
    forged(&[naming(None)], "account that is liable");
    forged(&[naming(Some(POOR))], "account that is liable");
    forged(&[surrendered(1, 1_000), naming(None)], "account that is liable");
    sound(&[surrendered(1, 1_000), alone(PROVINCE, approved(1, cea(), 1_000)), naming(None)]);
}

#[test]
fn every_transfer_but_a_courts_is_published_since_the_eighth_version() {
    let unpublished = |cause| officers(transfer(cause, LOADED, BUYER));
    sound(&[unpublished(Court)]);
    judged(&story(7, &[unpublished(Merger)])).expect("right before");
    forged(&[unpublished(Merger)], "expected Publication");
    forged(&[unpublished(Merger).and(published(1, POOR, None, None))], "expected Publication");
    forged(&[unpublished(Merger).and(published(2, LOADED, None, None))], "number of a new");
    forged(&[given(Court, LOADED, None, None)], "expected Approval");
    forged(&[officers(published(1, LOADED, None, None))], "a transfer directly before this event");
    forged_under(7, &[given(Merger, LOADED, None, None)], "version 8");
}
