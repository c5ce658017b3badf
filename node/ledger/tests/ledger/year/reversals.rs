//! Officers reverse a compliance file's bookings. A later file then books the difference between its
//! target and the firm's remaining allocation.

use registry_ledger::ComplianceStep::{
    self, Certificates, Deductions, FinalAllocation, Notices, PreAllocation, SurrenderDecisions,
};
use registry_ledger::{Command, ControlsCommand, FirmRow, Quantity, Reason, Reversible};

use super::allocations::{moved, verified_market};
use super::{FIRM, ISSUED, deduction, refusal, row};
use crate::compliance::{apply, correct};
use crate::controls::{document, reversal_of};
use crate::fixture::*;

/// Applies a file with one row, and returns the reversal of that row's booking.
pub(super) fn book_row(world: &mut World, step: ComplianceStep, row: FirmRow) -> Command {
    let file = world.upload_file(&world.new_header(step, 2025, 1), &[row]);
    happened(world);
    world.ok(world.file_approval(file));
    world.ok(Command::ExpireDue);
    let events = take_events(&mut world.ledger);
    let booking = events.iter().position(|event| Reversible::of(event).is_some()).unwrap();
    reversal_of(&events[booking..])
}

fn book_and_reverse(world: &mut World, step: ComplianceStep, row: FirmRow) {
    let reversal = book_row(world, step, row);
    ok_as(world, OFFICER, reversal);
}

#[test]
fn a_reversed_pre_allocation_can_be_lowered_and_its_deduction_stays_withheld() {
    let mut world = verified_market();
    world.apply_row(Deductions, 2025, deduction(1, 60));
    book_and_reverse(&mut world, PreAllocation, row(1, 900));
    assert_eq!([FIRM, OWN].map(|of| world.registered_2025(of)), [0, ISSUED]);
    assert_eq!(moved(&world.apply_row(PreAllocation, 2025, row(1, 90))), [30, 0, 0, 0, 0]);
}

#[test]
fn a_final_allocation_stays_on_record_and_a_later_file_books_the_reversed_difference() {
    for (tonnes, expected) in [(600, [100, 0, 0, 0, 0]), (450, [0, 0, 50, 0, 0])] {
        let mut world = verified_market();
        world.apply_row(PreAllocation, 2025, row(1, 500));
        book_and_reverse(&mut world, FinalAllocation, row(1, tonnes));
        assert_eq!(world.registered_2025(FIRM), 500);
        assert_eq!(
            refusal(&world.apply_row(PreAllocation, 2025, row(1, 501))),
            Some("ALREADY_ALLOCATED")
        );
        let result = world.apply_row(FinalAllocation, 2025, row(1, tonnes));
        assert_eq!((moved(&result), result.corrects), (expected, true));
        assert_eq!(world.registered_2025(FIRM), tonnes);
    }
}

#[test]
fn reversing_a_files_recall_does_not_increase_an_earlier_pending_recall() {
    let mut world = verified_market();
    world.apply_row(PreAllocation, 2025, row(1, 100));
    let (account, instrument, quantity, document) =
        (FIRM, code("CEA-2025"), Quantity(10), document());
    world.ok(Command::Controls(ControlsCommand::SetPendingRecall {
        account,
        instrument,
        quantity,
        document,
    }));
    book_and_reverse(&mut world, FinalAllocation, row(1, 70));
    assert_eq!(Vec::from_iter(world.ledger.pending_recalls_of(FIRM)), [(instrument, quantity)]);
    assert_eq!(moved(&world.apply_row(FinalAllocation, 2025, row(1, 70))), [0, 0, 20, 0, 0]);
}

#[test]
fn a_files_approval_can_be_reversed_until_the_firm_has_had_its_certificate() {
    let mut world = verified_market();
    world.apply_row(PreAllocation, 2025, row(1, 600));
    assert!(world.apply_row(Notices, 2025, row(1, 600)).changes);
    world.ok(apply(FIRM, 2025, code("CEA-2025"), 600));
    let decision = FirmRow { surrender: 1, ..row(1, 600) };
    book_and_reverse(&mut world, SurrenderDecisions, decision.clone());
    assert_eq!(refusal(&world.apply_row(Certificates, 2025, row(1, 600))), Some("OBLIGATION_OPEN"));

    let reversal = book_row(&mut world, SurrenderDecisions, decision);
    assert!(world.apply_row(Certificates, 2025, row(1, 600)).changes);
    for mut world in [world.clone(), world.after([correct(1, 601)])] {
        assert_eq!(why(&world.refused(reversal.clone())), (Reason::NotReversible, "event"));
    }
}
