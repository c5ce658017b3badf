//! Two officers reverse bookings that were made before an upgrade.

use registry_ledger::{Command, Quantity, RULES_KNOWN, Reversible};

use super::*;
use crate::compliance::{allocate, correct, recall};
use crate::controls::cover::short_buyer;
use crate::controls::documents::{USED, issue};
use crate::controls::excess::return_excess;
use crate::controls::pending_recalls::pending;
use crate::controls::punctuality::owing;
use crate::controls::reversals::allowances::{NOT_REVERSIBLE, bookings, entrust, stocked};
use crate::controls::reversals::bookings::{funded, payments};
use crate::controls::reversals::loans::covered;
use crate::controls::reversals::{after_mistake, book};
use crate::controls::trade_reversals::reversal;
use crate::controls::{assert_accepted, assert_rejected, next_event, reverse, set_pending_recall};
use crate::fixture::*;

fn reverse_issuance(event: u64) -> Command {
    reverse(event, Reversible::Issuance { account: POOR, instrument: cea(), quantity: Quantity(5) })
}

#[test]
fn a_document_is_free_only_after_all_its_issuances_are_reversed_in_any_order() {
    // Only the basic controls permitted duplicates.
    let (world, issuance) = (built_under(16, market), issue(POOR, 5, "Notice 7"));
    let first = next_event(&world);
    let world = at_least(RULES_KNOWN, world.after(vec![issuance.clone(); 3]));
    for order in [[0, 1, 2], [0, 2, 1], [1, 0, 2], [1, 2, 0], [2, 0, 1], [2, 1, 0]] {
        let mut it = Checked::new(world.clone());
        for index in order {
            assert_rejected(&mut it, OFFICER, issuance.clone(), USED);
            it.play(reverse_issuance(first + index));
        }
        assert_accepted(&mut it, OFFICER, issuance.clone());
    }
}

#[test]
fn version_16_also_reverses_earlier_bookings() {
    let _rules = pin_rules(15);

    for (booking, postings, _) in bookings() {
        let mut it = Checked::new(stocked());
        let reversal = book(&mut it, booking);

        assert_eq!(postings_text(&it.after([activation(16)]).recorded(reversal)[0]), postings);
    }
    let (it, without_details) = after_mistake(stocked(), allocate(BUYER, 70));

    assert_rejected(&mut it.after([activation(16)]), OFFICER, without_details, NOT_REVERSIBLE);
}

#[test]
fn a_recall_under_version_15_does_not_record_what_it_collected() {
    let mut it = Checked::new(built_under(15, owing).after([set_pending_recall(SELLER, 400)]));
    let reversal = book(&mut it, recall(SELLER, cea(), 300));
    assert!(!has_record(&it.world, 107));
    assert_eq!(pending(&it.after([activation(16), reversal])), [100]);
}

#[test]
fn an_excess_returned_under_version_15_has_no_record() {
    let mut it = Checked::new(built_under(15, owing).after([entrust(600), correct(1, 0)]));
    it.play(return_excess(1, 40));
    assert!(!has_record(&it.world, 108));
    assert!(has_record(&it.after([activation(16), return_excess(1, 60)]).world, 108));
}

#[test]
fn version_16_also_reverses_earlier_bookings_of_money() {
    let _rules = pin_rules(15);

    for (booking, ..) in payments() {
        let mut it = Checked::new(funded());
        let reversal = book(&mut it, booking);

        it.after([activation(16), reversal]);
    }
}

#[test]
fn a_loan_from_before_version_16_is_not_repaid() {
    let [old, _] = versions_15_and_16(|| short_buyer(600));
    let mut it = covered(old, &[1]).after([activation(16)]);
    assert_eq!((kinds(&it.recorded(reversal())), reserve_debt(&it.world)), (vec![187], 430_000));
}
