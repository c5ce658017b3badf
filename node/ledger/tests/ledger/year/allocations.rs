//! Pre-allocation, true-up, recall and deductions by file, and the report of them.

use registry_ledger::ComplianceStep::{
    Deductions, FinalAllocation, PreAllocation, VerifiedEmissions,
};
use registry_ledger::{Command, FreePosition, Price, Quantity, RowResult};

use super::{
    FIRM, ISSUED, activity, coal_unit, deduction, kiln, market, market_with, refusal, row,
    set_factor, verified,
};
use crate::compliance::{apply, approve};
use crate::fixture::*;

/// Returns what a row allocated, withheld, recalled, left to be recalled, and left to be deducted.
pub(super) fn moved(result: &RowResult) -> [i64; 5] {
    assert_eq!(result.refusal, None);
    [
        result.allocated,
        result.withheld,
        result.recalled,
        result.recall_pending,
        result.deduction_remaining,
    ]
    .map(|it| it.0)
}

pub(super) fn verified_market() -> World {
    let mut world = market();
    world.apply_row(VerifiedEmissions, 2025, verified(1, 600, &[]));
    world
}

#[test]
fn a_deduction_comes_off_the_pre_allocation_then_the_true_up_and_the_rest_stays_on_record() {
    let mut world = verified_market();
    assert_eq!(moved(&world.apply_row(Deductions, 2025, deduction(1, 700))), [0, 0, 0, 0, 700]);
    assert_eq!(moved(&world.apply_row(PreAllocation, 2025, row(1, 500))), [0, 500, 0, 0, 200]);
    assert_eq!(moved(&world.apply_row(FinalAllocation, 2025, row(1, 600))), [0, 100, 0, 0, 100]);
    assert_eq!((world.registered_2025(FIRM), world.registered_2025(OWN)), (0, ISSUED));

    let instrument = code("CEA-2026");
    let mut world = world.after([
        Command::RegisterInstrument { instrument, reference_price: Price(1) },
        issue_of(OWN, instrument, 200),
    ]);
    assert_eq!(moved(&world.apply_row(PreAllocation, 2026, row(1, 300))), [200, 100, 0, 0, 0]);
}

#[test]
fn a_deduction_is_recorded_once_can_be_cancelled_and_takes_nothing_back() {
    let mut world = verified_market();
    world.apply_row(PreAllocation, 2025, row(1, 500));
    let mut header = world.new_header(Deductions, 2025, 1);
    let mut order = |tonnes| {
        header.file_sha256[0] += 1;
        let file = world.upload_file(&header, &[deduction(1, tonnes)]);
        world.finish_file(file).remove(0)
    };
    assert_eq!([order(300).changes, order(300).changes], [true, false]);
    assert_eq!(refusal(&order(301)), Some("DOCUMENT_USED"));
    assert_eq!(moved(&world.apply_row(FinalAllocation, 2025, row(1, 600))), [0, 100, 0, 0, 200]);
    assert_eq!(world.registered_2025(FIRM), 500);
    assert_eq!(
        refusal(&world.apply_row(Deductions, 2025, deduction(1, -201))),
        Some("OUT_OF_RANGE")
    );
    assert_eq!(moved(&world.apply_row(Deductions, 2025, deduction(1, -200))), [0; 5]);
}

#[test]
fn an_excess_is_recalled_and_what_is_not_there_stays_pending() {
    let mut world = verified_market();
    world.apply_row(Deductions, 2025, deduction(1, 60));
    assert_eq!(moved(&world.apply_row(PreAllocation, 2025, row(1, 100))), [40, 60, 0, 0, 0]);
    let (instrument, from) = (code("CEA-2025"), FreePosition::Registered);
    world.ok(Command::MoveHolding { account: FIRM, instrument, from, quantity: Quantity(25) });

    assert_eq!(moved(&world.apply_row(FinalAllocation, 2025, row(1, 80))), [0, 0, 15, 5, 0]);
    assert!(
        !world.apply_row(FinalAllocation, 2025, row(1, 80)).changes,
        "the pending recall counts"
    );
    // The pending recall has moved 5 t out of trading, which are recalled now.
    // The firm received only 40 t, so the last 10 t go back on record as a deduction.
    let corrected = world.apply_row(FinalAllocation, 2025, row(1, 50));
    assert_eq!((moved(&corrected), corrected.corrects), ([0, -10, 5, 15, 10], true));
    assert_eq!(
        world.ledger.pending_recalls_of(FIRM).collect::<Vec<_>>(),
        [(instrument, Quantity(20))]
    );
    assert_eq!(world.ledger.deduction_remaining(FIRM), Quantity(10));
}

#[test]
fn a_pre_allocation_is_never_lowered_and_its_limit_applies_before_deductions() {
    let mut world = market();
    assert_eq!(refusal(&world.apply_row(FinalAllocation, 2025, row(1, 1))), Some("NO_OBLIGATION"));
    world.apply_row(VerifiedEmissions, 2024, verified(1, 1_000, &[]));
    world.apply_row(Deductions, 2025, deduction(1, 400));
    world.apply_row(PreAllocation, 2025, row(1, 450));
    let mut refused =
        |tonnes| refusal(&world.apply_row(PreAllocation, 2025, row(1, tonnes))).map(str::to_owned);
    assert_eq!(
        [501, 449, 500].map(&mut refused),
        [Some("PRE_ALLOCATION_LIMIT".into()), Some("ALREADY_ALLOCATED".into()), None]
    );

    world.apply_row(VerifiedEmissions, 2025, verified(1, 1_000, &[]));
    world.apply_row(FinalAllocation, 2025, row(1, 500));
    assert_eq!(
        refusal(&world.apply_row(PreAllocation, 2025, row(1, 500))),
        Some("ALREADY_ALLOCATED")
    );
}

#[test]
fn rows_are_recomputed_by_sector_and_the_provinces_figure_is_booked() {
    let mut world = market_with(&[coal_unit(), kiln()]);
    let figures = [
        ("1号机组", activity(["2395800", "2900000", "500000", "7000"])),
        ("Kiln A", activity(["815789", "1000000", "", ""])),
    ];
    for of in [2024, 2025] {
        world.apply_row(VerifiedEmissions, of, verified(1, 3_211_589, &figures));
    }
    let recomputed = world.apply_row(PreAllocation, 2025, row(1, 1_000_000)).recomputed;
    assert_eq!(recomputed, Some(Quantity(1_197_900 + 571_052)), "50% for power and 70% for cement");

    let result = world.apply_row(FinalAllocation, 2025, row(1, 3_000_000));
    assert_eq!(
        (result.recomputed, result.missing_factors),
        (None, vec!["balance/cement".to_owned()])
    );
    world.ok(set_factor("balance/cement", 2025, "0.8"));
    let result = world.apply_row(FinalAllocation, 2025, row(1, 3_000_000));
    assert_eq!(
        (result.recomputed, world.registered_2025(FIRM)),
        (Some(Quantity(2_342_930 + 813_373)), 3_000_000)
    );
}

#[test]
fn a_report_shows_the_books_as_they_were_at_the_end_of_a_date() {
    let mut world = market();
    world.apply_row(PreAllocation, 2025, row(1, 500));
    let mut world = world.on("2026-06-01");
    world.apply_row(VerifiedEmissions, 2025, verified(1, 900, &[]));
    world.apply_row(FinalAllocation, 2025, row(1, 800));
    let world = world.on("2026-12-01").after([apply(FIRM, 2025, code("CEA-2025"), 800)]);
    let mut world = world.on("2026-12-02").after([approve(hubei(), 1)]).on("2027-02-01");
    world.apply_row(VerifiedEmissions, 2025, verified(1, 850, &[]));
    let as_of = |day| {
        let it = world.ledger.year_as_of(FIRM, year(2025), date(day));
        [
            it.pre_allocated,
            it.true_up,
            it.obligation.unwrap_or_default(),
            it.surrendered.allowances,
            it.arrears,
        ]
        .map(|it| it.0)
    };
    assert_eq!(as_of("2026-05-31"), [500, 0, 0, 0, 0]);
    assert_eq!(as_of("2026-12-01"), [500, 300, 900, 0, 0]);
    assert_eq!(as_of("2026-12-31"), [500, 300, 900, 800, 0]);
    assert_eq!(as_of("2027-01-01"), [500, 300, 900, 800, 100]);
    assert_eq!(as_of("2027-02-01"), [500, 300, 850, 800, 50]);
}

#[test]
fn an_excess_is_recalled_from_the_trading_position_of_a_frozen_account() {
    let mut world = verified_market();
    world.apply_row(PreAllocation, 2025, row(1, 100));
    let (instrument, from) = (code("CEA-2025"), FreePosition::Registered);
    world.ok(Command::MoveHolding { account: FIRM, instrument, from, quantity: Quantity(95) });
    let mut world = world.after([freeze(FIRM)]);
    assert_eq!(moved(&world.apply_row(FinalAllocation, 2025, row(1, 80))), [0, 0, 20, 0, 0]);
}
