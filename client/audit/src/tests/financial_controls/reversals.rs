//! A reversal is the exact opposite of one earlier deposit, fee or issuance.

use super::*;
use crate::tests::account_lifecycle::stories::frozen;
use crate::{Posting, Reader, Wire as _};

/// The issuance of 1,500 t to `SELLER` before the story.
const ISSUANCE: u64 = 12;

fn reversal(reversed: u64, postings: Vec<Posting>) -> Entry {
    officers((EventKind::Reversed { reversed, document: document() }, postings))
}

fn tonnes_back(reversed: u64, tonnes: i64) -> Entry {
    reversal(reversed, vec![goods(SELLER, PositionPart::Registered, -tonnes), issued(tonnes)])
}

/// The number of a story's last event of a kind.
fn last(kind: &str, entries: &[Entry]) -> u64 {
    let steps = story(12, entries);
    steps.iter().rfind(|step| step.event.what.name() == kind).expect("an event").event.number
}

#[test]
fn a_reversal_has_the_documented_bytes() {
    let what = EventKind::Reversed { reversed: 300, document: "D".to_owned() };
    let mut bytes = Vec::new();
    what.put(&mut bytes);
    assert_eq!(bytes, [170, 0xac, 2, 1, b'D']);
    assert_eq!(Reader::new(&bytes).read::<EventKind>().expect("an event"), what);
}

#[test]
fn an_issuance_is_reversed_in_full_once_and_by_two_officers() {
    let right = tonnes_back(ISSUANCE, 1_500);
    sound(&all![right]);
    forged(&[tonnes_back(ISSUANCE, 1_499)], "postings that reverse event 12");
    forged(&all![right, right], "was reversed before");
    forged(&[right.clone().by(OFFICER)], "Approval");
    forged(&all![frozen(SELLER), right], "frozen");
    forged_under(11, &[right], "version");
}

#[test]
fn only_an_earlier_deposit_fee_or_issuance_is_reversed() {
    forged(&[tonnes_back(ISSUANCE + 2, 1_000)], "a booking that can be reversed");
    forged(&[tonnes_back(9_999, 1_500)], "reversed event");
}

#[test]
fn a_reversed_deposit_leaves_its_own_account_and_frees_its_reference() {
    let booked = all![received(BUYER, 500, "R1"), received(POOR, 500, "R2")];
    let reversed = last("Deposited", &booked);
    let back = |account| reversal(reversed, deposit(account, -500).1);
    sound(&all![booked, back(POOR), received(SELLER, 500, "R2")]);
    forged(&all![booked, back(BUYER)], "postings that reverse event");
    forged(&all![booked, back(POOR), received(SELLER, 500, "R1")], "payment R1");
}

#[test]
fn a_fee_is_refunded_from_the_fees_even_to_a_frozen_account() {
    let charged = all![alone(OFFICER, fee(700))];
    let reversed = last("FeeCharged", &charged);
    sound(&all![charged, frozen(BUYER), reversal(reversed, fee(-700).1)]);
    forged(
        &all![charged, reversal(reversed, deposit(BUYER, 700).1)],
        "postings that reverse event",
    );
}

#[test]
fn a_document_issues_once_unless_its_issuance_was_reversed() {
    let (first, again) = (issuance(10, "no 7"), issuance(20, "ＮＯ７"));
    only_under_basic(&all![first, again], "earlier event with this document");
    let issued = all![strict(), first];
    sound(&all![issued, issuance(20, "no 8")]);
    sound(&all![issued, tonnes_back(last("Issued", &issued), 10), again]);
}
