//! Under `strict`, one document issues, allocates or recalls only once.

use registry_ledger::{AccountId, Command, ParameterName as Name, Quantity, Reason, Reversible};

use super::{
    assert_newly_rejected, assert_rejected, both_modes, both_versions, next_event, reverse,
    versions_12_and_13,
};
use crate::compliance::{allocate, recall};
use crate::fixture::*;

const USED: (Reason, &str) = (Reason::DocumentUsed, "document");

pub(super) fn issue(account: AccountId, tonnes: i64, document: &str) -> Command {
    let (quantity, document) = (Quantity(tonnes), document.to_owned());
    Command::Issue { account, instrument: cea(), quantity, document }
}

#[test]
fn a_second_issuance_is_rejected_however_its_document_is_written() {
    let world = basic(market()).after([issue(POOR, 5, "Notice 7"), issue_of(POOR, cea(), 1)]);
    for again in [issue(POOR, 5, "Notice 7"), issue(POOR, 6, "ｎｏｔｉｃｅ７")] {
        assert_newly_rejected(both_modes(world.clone()), OFFICER, again, USED);
    }
    let of_other_vintage = issue_of(POOR, code("CEA-2021"), 1);
    let others = [issue(POOR, 5, "Notice 8"), issue(BUYER, 5, "Notice 7"), of_other_vintage];
    Checked::new(strict(world)).after(others);
}

#[test]
fn the_checker_can_see_the_earlier_issuance_from_version_12_on() {
    let _rules = pin_rules(11);
    let [old, new] = both_versions(market());
    let event = next_event(&new.world);
    let earlier = [old, new].map(|it| {
        let it = it.after([issue(POOR, 5, "Notice 7")]);
        it.world.ledger.earlier_issuance(POOR, cea(), "notice7")
    });
    assert_eq!(earlier, [None, Some(event)]);
}

#[test]
fn a_reversal_frees_the_document() {
    let world = strict(market());
    let original =
        Reversible::Issuance { account: POOR, instrument: cea(), quantity: Quantity(50) };
    let reversal = reverse(next_event(&world), original);
    Checked::new(world).after([issue(POOR, 50, "Notice 7"), reversal, issue(POOR, 5, "Notice 7")]);
}

#[test]
fn one_document_allocates_and_recalls_once_for_each_firm() {
    let world = market().after([allocate(SELLER, 100), recall(SELLER, cea(), 10)]);
    for again in [allocate(SELLER, 1), recall(SELLER, cea(), 1)] {
        let it = assert_newly_rejected(both_modes(world.clone()), OFFICER, again, USED);
        it.after([allocate(BUYER, 100), recall(BUYER, cea(), 10)]);
    }
}

fn reverse_issuance(event: u64) -> Command {
    reverse(event, Reversible::Issuance { account: POOR, instrument: cea(), quantity: Quantity(5) })
}

#[test]
fn the_reversal_of_a_duplicate_keeps_the_document_in_use_from_version_13_on() {
    let _rules = pin_rules(12);
    let issuance = issue(POOR, 5, "Notice 7");
    let worlds = versions_12_and_13(market()).map(|it| {
        let duplicate = reverse_issuance(next_event(&it.world) + 1);
        it.after([issuance.clone(), issuance.clone(), set(Name::Controls, "strict"), duplicate])
    });
    assert_newly_rejected(worlds, OFFICER, issuance, USED);
}

#[test]
fn a_document_is_free_only_after_all_its_issuances_are_reversed_in_any_order() {
    let (world, issuance) = (version_13(market()), issue(POOR, 5, "Notice 7"));
    let first = next_event(&world);
    let world = strict(world.after(vec![issuance.clone(); 3]));
    for order in [[0, 1, 2], [0, 2, 1], [1, 0, 2], [1, 2, 0], [2, 0, 1], [2, 1, 0]] {
        let mut it = Checked::new(world.clone());
        for index in order {
            assert_rejected(&mut it, OFFICER, issuance.clone(), USED);
            it.play(reverse_issuance(first + index));
        }
        it.play(issuance.clone());
    }
}
