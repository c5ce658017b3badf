//! The forecast of a firm's gap.

use registry_ledger::ComplianceStep::{
    Deductions, Emitters, FinalAllocation, PreAllocation, VerifiedEmissions,
};
use registry_ledger::{
    DayState, Estimate, Fen, Forecast, ForecastBasis, Installation, Quantity, ShortfallRisk,
};

use super::{
    FIRM, activity, coal_unit, deduction, emitter, kiln, market_with, month, row, set_factor,
    verified,
};
use crate::compliance::apply;
use crate::fixture::*;

fn forecast(world: &World, of: u32) -> Forecast {
    world.ledger.forecast_input(FIRM, year(of)).forecast(&world.ledger.allocation_plan(year(of)))
}

fn range(estimate: Estimate) -> [i64; 3] {
    [estimate.low.0, estimate.expected.0, estimate.high.0]
}

/// Declares the kiln's first months, at 0.8 t per tonne of clinker.
fn declare_kiln(world: &mut World, of: u32, emissions: &[u32]) {
    let months = (1..).zip(emissions).map(|(number, tonnes)| {
        month(
            "Kiln A",
            number,
            activity([&tonnes.to_string(), &(tonnes * 5 / 4).to_string(), "", ""]),
        )
    });
    world.declare_months(of, months.collect()).unwrap();
}

#[test]
fn twelve_months_verified_as_declared_give_exactly_the_final_figure() {
    let mut world =
        market_with(&[coal_unit(), kiln()]).after([set_factor("balance/cement", 2025, "0.8")]);
    world.apply_row(PreAllocation, 2025, row(1, 1_000_000));
    // The unit runs at a load of 45%, so the peak factor applies.
    let unit = |number| month("1号机组", number, activity(["150000.25", "162000", "40000", "600"]));
    let line = |number| month("Kiln A", number, activity(["67982.415", "83333.5", "", ""]));
    world.declare_months(2025, (1..=12).map(unit).chain((1..=12).map(line)).collect()).unwrap();
    let declared = forecast(&world, 2025);
    assert_eq!((declared.basis, declared.risk), (ForecastBasis::Declared, ShortfallRisk::Expected));

    let figures = [
        ("1号机组", activity(["1800003", "1944000", "480000", "7200"])),
        ("Kiln A", activity(["815788.98", "1000002", "", ""])),
    ];
    world.apply_row(VerifiedEmissions, 2025, verified(1, 2_615_792, &figures));
    let planned = world.clone().apply_row(FinalAllocation, 2025, row(1, 0)).recomputed.unwrap();
    let booked = world.apply_row(FinalAllocation, 2025, row(1, planned.0));
    assert_eq!(range(declared.emissions), [2_615_792; 3]);
    assert_eq!((range(declared.allocation), declared.to_come), ([planned.0; 3], booked.allocated));
    assert_eq!(range(declared.gap), [2_615_792 - world.registered_2025(FIRM); 3]);
    let after = forecast(&world, 2025);
    assert_eq!(
        (after.basis, after.gap, after.to_come),
        (ForecastBasis::Verified, declared.gap, Quantity(0))
    );
}

#[test]
fn an_unknown_balance_value_widens_the_range_to_the_bounds_of_the_plan() {
    let mut world = market_with(&[kiln()]);
    declare_kiln(&mut world, 2025, &[10_000; 12]);
    let forecast = forecast(&world, 2025);
    assert_eq!(
        (range(forecast.allocation), range(forecast.gap)),
        ([116_400, 120_000, 123_600], [-3_600, 0, 3_600])
    );
    assert_eq!(
        (forecast.risk, forecast.missing_factors),
        (ShortfallRisk::Possible, vec!["balance/cement".to_owned()])
    );
}

#[test]
fn missing_months_follow_last_year_and_otherwise_the_mean() {
    let mut world = market_with(&[kiln()]);
    declare_kiln(&mut world, 2025, &[8_000, 12_000]);
    assert_eq!(forecast(&world, 2025).emissions.expected, Quantity(120_000));

    let mut world = market_with(&[kiln()]).on("2026-07-01");
    declare_kiln(
        &mut world,
        2025,
        &[4_000, 4_000, 4_000, 8_000, 8_000, 8_000, 8_000, 8_000, 8_000, 8_000, 8_000, 20_000],
    );
    // March was an outage, and must not lower the estimate for the other months.
    declare_kiln(&mut world, 2026, &[4_400, 4_400, 0]);
    let forecast = forecast(&world, 2026);
    assert_eq!(
        (forecast.months[0].declared, forecast.months[11].estimated),
        (figure("4400"), figure("22000"))
    );
    let [low, expected, high] = range(forecast.emissions);
    assert_eq!((forecast.basis, expected), (ForecastBasis::Estimated, 8_800 + 92_400));
    assert!((8_800..expected).contains(&low) && high > expected, "{low} to {high}");
}

#[test]
fn a_running_installation_without_figures_makes_the_risk_unknown() {
    let mut world = market_with(&[coal_unit(), kiln()]);
    assert_eq!(forecast(&world, 2025).basis, ForecastBasis::None);
    world.apply_row(
        VerifiedEmissions,
        2024,
        verified(1, 96_000, &[("Kiln A", activity(["96000", "120000", "", ""]))]),
    );
    let partial = forecast(&world, 2025);
    assert_eq!(
        (partial.risk, partial.emissions.expected),
        (ShortfallRisk::Unknown, Quantity(96_000))
    );
    assert_eq!(partial.installations_without_figures, ["1号机组"]);
    world.apply_row(
        Emitters,
        2025,
        emitter(1, &[Installation { is_retired: true, ..coal_unit() }]),
    );
    assert_eq!(forecast(&world, 2025).risk, ShortfallRisk::Possible);
}

#[test]
fn the_gap_counts_deductions_surrenders_freezes_and_earlier_years() {
    let mut world = market_with(&[kiln()]).after([set_factor("balance/cement", 2025, "0.8")]);
    declare_kiln(&mut world, 2025, &[10_000; 12]);
    world.apply_row(PreAllocation, 2025, row(1, 70_000));
    world.apply_row(Deductions, 2025, deduction(1, 2_000));
    let world = world.day("2026-03-02", &[], DayState::Final);
    let short = forecast(&world, 2025);
    assert_eq!(
        (short.position.usable, short.to_come),
        (Quantity(70_000), Quantity(48_000)),
        "2020 is not accepted"
    );
    assert_eq!(
        (short.risk, range(short.gap), short.ccer_room),
        (ShortfallRisk::Expected, [2_000; 3], Quantity(6_000))
    );
    assert_eq!(short.gap_value, Some(Fen(2_000 * 4_306)));
    let frozen = forecast(&world.clone().after([freeze(FIRM)]), 2025);
    assert_eq!(
        (frozen.position.encumbered, frozen.gap.expected),
        (Quantity(70_000), Quantity(72_000))
    );

    let mut world = world;
    world.apply_row(VerifiedEmissions, 2025, verified(1, 60_000, &[]));
    let before = forecast(&world, 2025).gap;
    let world = world.after([apply(FIRM, 2025, code("CEA-2025"), 50_000)]);
    assert_eq!(forecast(&world, 2025).gap, before, "a surrender only moves what was usable");
    assert_eq!(
        forecast(&world, 2026).position.usable,
        Quantity(10_000),
        "2025 still needs 10,000 t"
    );
}
