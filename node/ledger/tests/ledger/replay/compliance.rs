//! Compliance years and allocations that span an upgrade.

use registry_ledger::ComplianceStep::{
    Deductions, FinalAllocation, PreAllocation, VerifiedEmissions,
};
use registry_ledger::{AccountId, FindingKind, Quantity, RULES_KNOWN};

use super::*;
use crate::compliance::correct;
use crate::controls::excess::return_excess;
use crate::controls::past_reports::{rename, report, reports};
use crate::controls::punctuality::surrendered;
use crate::fixture::*;
use crate::year::entitlement_paths::{
    entitlement, entrust, imported_market, pre_allocation_findings,
};
use crate::year::sources::{cement, correct_total, expected_allocation, kiln_row, kinds, upload};
use crate::year::{FIRM, deduction, row};

#[test]
fn the_journal_restores_names_provinces_and_returns_under_both_versions() {
    for it in versions_15_and_16(surrendered) {
        let filed = reports(&it, date("2021-12-16"));
        let it = it.on("2022-01-10").after([correct(1, 100), return_excess(1, 900)]);
        let it = it.after([rename(SELLER, "New".to_owned()), assign(SELLER, shanghai())]);
        let it = it.after([open_account(6), assign(AccountId(6), hubei())]);
        assert_eq!(reports(&it, date("2021-12-16")), filed);
        assert_eq!(report(&it, Some(shanghai()), date("2022-01-10"))[0].firm.name, "New");
    }
}

#[test]
fn the_activation_replaces_the_older_records_and_keeps_their_figures() {
    let mut world = built_under(15, imported_market);
    world.apply_row(Deductions, 2025, deduction(1, 60));
    world.apply_row(PreAllocation, 2025, row(1, 300));
    world.ok(entrust(650));
    world.apply_row(FinalAllocation, 2025, row(1, 900));
    let [old, mut new] = before_and_under(16, world);
    let new = restarted(&mut new);
    for world in [&old, &new] {
        let it = entitlement(world, FIRM);
        let figures = [it.due().unwrap(), it.given(), it.withheld(), it.recalled];
        assert_eq!(figures, [900, 890, 60, 50].map(Quantity));
        assert_eq!(world.ledger.deduction_remaining(FIRM), Quantity(0));
    }
    let kinds = |world: &World| [85, 86, 112, 114].map(|kind| has_record(world, kind));
    assert_eq!(kinds(&old), [true, true, false, false]);
    assert_eq!(kinds(&new), [false, false, true, true]);
    assert_eq!([FIRM, EMPTY].map(|it| entitlement(&new, it).unexplained.0), [0, 500]);
}

#[test]
fn an_import_from_before_version_16_does_not_stop_a_file() {
    let mut world = at_least(RULES_KNOWN, built_under(15, imported_market));
    assert_eq!(pre_allocation_findings(&mut world, 100), [FindingKind::Notice]);
}

#[test]
fn version_16_computes_nothing_from_superseded_figures() {
    let mut world = built_under(15, || cement(""));
    correct_total(&mut world);
    let file = upload(&mut world, FinalAllocation, &[row(1, 970_000)]);
    assert_eq!(world.file_results(file)[0].recomputed, Some(Quantity(970_000)));

    let world = exactly(16, world);
    assert_eq!(world.file_results(file)[0].recomputed, None);
    assert_eq!(kinds(&world, file), [FindingKind::Implausible]);
    assert_eq!(expected_allocation(&world), 618_000);
}

#[test]
fn the_record_of_a_correction_has_the_same_bytes_in_every_release() {
    let mut world = built_under(15, || cement(""));
    correct_total(&mut world);
    assert!(!has_record(&world, 115));
    let mut world = exactly(16, world);
    let file = upload(&mut world, VerifiedEmissions, &[kiln_row(900_000, "")]);
    world.finish_file(file);
    // The booking is dated by the event that ends the part, which directly precedes the next file.
    let booked = upload(&mut world, FinalAllocation, &[row(1, 1)]) - 1;
    let key = format!("73 {:08x} 000007e9", FIRM.0);
    assert_record(&mut world, &key, &[file, booked].map(unsigned).concat());
}
