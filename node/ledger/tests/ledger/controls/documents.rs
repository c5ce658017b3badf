//! One document issues, allocates or recalls only once.

use registry_ledger::{AccountId, Command, Quantity, Reason, Reversible};

use super::{assert_accepted, assert_rejects, next_event, reverse};
use crate::compliance::{allocate, recall};
use crate::fixture::*;

pub(crate) const USED: (Reason, &str) = (Reason::DocumentUsed, "document");

pub(crate) fn issue(account: AccountId, tonnes: i64, document: &str) -> Command {
    let (quantity, document) = (Quantity(tonnes), document.to_owned());
    Command::Issue { account, instrument: cea(), quantity, document }
}

#[test]
fn a_second_issuance_is_rejected_however_its_document_is_written() {
    let world = market().after([issue(POOR, 5, "Notice 7"), issue_of(POOR, cea(), 1)]);
    for again in [issue(POOR, 5, "Notice 7"), issue(POOR, 6, "ｎｏｔｉｃｅ７")] {
        assert_rejects(world.clone(), OFFICER, again, USED);
    }
    let of_other_vintage = issue_of(POOR, code("CEA-2021"), 1);
    let others = [issue(POOR, 5, "Notice 8"), issue(BUYER, 5, "Notice 7"), of_other_vintage];
    let mut it = Checked::new(world);
    for other in others {
        assert_accepted(&mut it, OFFICER, other);
    }
}

#[test]
fn the_checker_can_see_the_earlier_issuance() {
    let world = market();
    let event = next_event(&world);
    let it = Checked::new(world).after([issue(POOR, 5, "Notice 7")]);
    assert_eq!(it.world.ledger.earlier_issuance(POOR, cea(), "notice7"), Some(event));
}

#[test]
fn a_reversal_frees_the_document() {
    let world = market();
    let original =
        Reversible::Issuance { account: POOR, instrument: cea(), quantity: Quantity(50) };
    let reversal = reverse(next_event(&world), original);
    let mut it = Checked::new(world).after([issue(POOR, 50, "Notice 7"), reversal]);
    assert_accepted(&mut it, OFFICER, issue(POOR, 5, "Notice 7"));
}

#[test]
fn one_document_allocates_and_recalls_once_for_each_firm() {
    let world = market().after([allocate(SELLER, 100), recall(SELLER, cea(), 10)]);
    for again in [allocate(SELLER, 1), recall(SELLER, cea(), 1)] {
        let mut it = assert_rejects(world.clone(), OFFICER, again, USED);
        for other in [allocate(BUYER, 100), recall(BUYER, cea(), 10)] {
            assert_accepted(&mut it, OFFICER, other);
        }
    }
}
