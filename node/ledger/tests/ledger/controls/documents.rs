//! Under `strict`, one document issues, allocates or recalls only once.

use registry_ledger::{AccountId, Command, Quantity, Reason, Reversible};

use super::{assert_newly_rejected, basic, both_modes, both_versions, next_event, reverse, strict};
use crate::compliance::{self, allocate, code, recall};
use crate::holder::OFFICER;
use crate::real_market::{Checked, Plays, market};
use crate::world::{BUYER, POOR, SELLER, cea};

const USED: (Reason, &str) = (Reason::DocumentUsed, "document");

pub(super) fn issue(account: AccountId, tonnes: i64, document: &str) -> Command {
    let (quantity, document) = (Quantity(tonnes), document.to_owned());
    Command::Issue { account, instrument: cea(), quantity, document }
}

#[test]
fn a_second_issuance_is_rejected_however_its_document_is_written() {
    let world =
        basic(market()).after([issue(POOR, 5, "Notice 7"), compliance::issue(POOR, cea(), 1)]);
    for again in [issue(POOR, 5, "Notice 7"), issue(POOR, 6, "ｎｏｔｉｃｅ７")] {
        assert_newly_rejected(both_modes(world.clone()), OFFICER, again, USED);
    }
    let of_other_vintage = compliance::issue(POOR, code("CEA-2021"), 1);
    let others = [issue(POOR, 5, "Notice 8"), issue(BUYER, 5, "Notice 7"), of_other_vintage];
    Checked::new(strict(world)).after(others);
}

#[test]
fn the_checker_can_see_the_earlier_issuance_from_version_12_on() {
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
