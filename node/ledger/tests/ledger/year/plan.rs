//! The allocation plan, with the worked examples of the ministry's formulas.

use registry_ledger::InstallationClass::{
    self, Clinker, CoalLarge, CoalUnconventional, Gas, Ironmaking, Potline, Sintering, Steelworks,
};
use registry_ledger::{Figure, InstallationActivity, Reason, peak_factor, total_emissions};

use super::{activity, market, set_factor};
use crate::fixture::*;

fn line(class: InstallationClass, figures: [&str; 4]) -> InstallationActivity {
    InstallationActivity {
        installation: "a".to_owned(),
        class,
        capacity: figure("600"),
        activity: activity(figures),
    }
}

fn with_balance_values() -> World {
    let values =
        [("balance/steel", "0.95"), ("balance/cement", "0.80"), ("balance/aluminium", "1.56")];
    market().after(values.map(|(name, value)| set_factor(name, 2025, value)))
}

/// Returns what a firm owes and what it gets.
fn owes_and_gets(world: &World, of: u32, lines: &[InstallationActivity]) -> (i64, i64) {
    (total_emissions(lines).0, world.ledger.allocation_plan(year(of)).allocation(lines).unwrap().0)
}

#[test]
fn the_peak_factor_matches_the_examples_and_jumps_at_half_load() {
    let factors =
        ["20", "40", "45", "49.99", "50"].map(|load| peak_factor(figure(load)).to_string());
    assert_eq!(factors, ["1.608868", "1.160254", "1.126059", "1.100321", "1"]);
}

#[test]
fn the_peak_factor_agrees_with_floating_point_for_all_5000_loads() {
    for hundredths in 0..5_000 {
        let rise = |width: f64| 1.0 - (-f64::from(hundredths) / 100.0 / width).exp();
        let expected = format!("{:.6}", 7.254 - 0.633 * rise(29.822) - 5.643 * rise(6.871));
        assert_eq!(peak_factor(Figure::new(hundredths, 2)), figure(&expected), "{hundredths}");
    }
}

#[test]
fn the_worked_examples_get_their_allocations() {
    let world = with_balance_values();
    let result = |lines: &[InstallationActivity]| owes_and_gets(&world, 2025, lines);
    let coal = |emissions| line(CoalLarge, [emissions, "2900000", "500000", "7000"]);
    assert_eq!(result(&[coal("2395800")]), (2_395_800, 2_342_930));
    assert_eq!(result(&[coal("3588015.48")]), (3_588_015, 2_870_412), "topped up to 80%");
    assert_eq!(result(&[line(Clinker, ["815788.98", "1000000", "", ""])]), (815_789, 813_373));
    assert_eq!(result(&[line(Potline, ["800907.02", "500000", "", ""])]), (800_907, 797_686));
    let steel = [
        line(Steelworks, ["1575726", "1000000", "", ""]),
        line(Sintering, ["200000", "1300000", "", ""]),
        line(Ironmaking, ["700000", "1000000", "", ""]),
    ];
    assert_eq!(result(&steel), (1_575_726, 1_588_165));
}

#[test]
fn only_conventional_coal_below_half_load_gets_the_peak_factor() {
    let world = market();
    // 1,200,000 MWh in 5,000 hours at 600 MW are a load of 40%.
    let gets =
        |class| owes_and_gets(&world, 2025, &[line(class, ["1000000", "1200000", "", "5000"])]).1;
    assert_eq!(gets(CoalLarge), 1_100_199, "1,200,000 × 0.7902 × 1.160254");
    assert_eq!(gets(CoalUnconventional), 979_440, "1,200,000 × 0.8162");
}

#[test]
fn gas_and_exempt_installations_get_their_emissions_and_sectors_add_up() {
    let world = with_balance_values();
    let gas = |emissions| line(Gas, [emissions, "1000000", "", ""]);
    assert_eq!(owes_and_gets(&world, 2025, &[gas("400000")]), (400_000, 400_000));
    assert_eq!(owes_and_gets(&world, 2025, &[gas("300000")]), (300_000, 328_800));
    let mut white = line(Clinker, ["95000", "100000", "", ""]);
    white.activity.exemption = "white clinker".to_owned();
    let all = [gas("300000"), white, line(Clinker, ["815789", "1000000", "", ""])];
    assert_eq!(owes_and_gets(&world, 2025, &all), (1_210_789, 328_800 + 95_000 + 813_373));
}

#[test]
fn industry_stays_within_three_per_cent_and_gets_its_emissions_for_2024() {
    let world = with_balance_values();
    let gets =
        |of, output| owes_and_gets(&world, of, &[line(Clinker, ["1000000", output, "", ""])]).1;
    assert_eq!(
        [gets(2025, "500000"), gets(2025, "1250000"), gets(2025, "9000000")],
        [970_000, 1_000_000, 1_030_000]
    );
    assert_eq!(gets(2024, "500000"), 1_000_000);
}

#[test]
fn a_factor_that_is_not_known_is_named_and_never_assumed() {
    let missing = |world: &World, of, class| {
        let lines = [line(class, ["800", "1000", "", "2"])];
        world.ledger.allocation_plan(year(of)).allocation(&lines).err().unwrap_or_default()
    };
    assert_eq!(
        missing(&market(), 2025, Clinker),
        ["balance/cement"],
        "the unconfirmed value is not used"
    );
    assert_eq!(missing(&with_balance_values(), 2026, Clinker), ["balance/cement"]);
    assert_eq!(
        missing(&market(), 2027, Gas),
        ["benchmark/gas", "heat-benchmark/gas", "plan/power-floor"]
    );
    let has_oxidation = |of| {
        market().ledger.factors_of(year(of)).iter().any(|it| it.name == "oxidation/power/coal")
    };
    assert!(has_oxidation(2025) && !has_oxidation(2026));
}

#[test]
fn the_latest_row_of_a_factor_applies_to_its_years_only() {
    let mut world =
        market().after(["0.5", "0.4"].map(|value| set_factor("benchmark/gas", 2025, value)));
    let gets = |of| owes_and_gets(&world, of, &[line(Gas, ["1", "1000", "", ""])]).1;
    assert_eq!([gets(2025), gets(2026)], [400, 328]);
    let listed = world
        .ledger
        .factors_of(year(2025))
        .into_iter()
        .find(|it| it.name == "benchmark/gas")
        .unwrap();
    assert_eq!((listed.value, &*listed.source), (figure("0.4"), "notice"));

    world.ok(set_factor("material/ferrochrome", 2025, "0.275"));
    assert_eq!(world.refused(set_factor("benchmark/oil", 2025, "1")).reason, Reason::Malformed);
    assert_eq!(
        world.refused(set_factor("oxidation/power/coal", 2026, "99")).reason,
        Reason::OutOfRange
    );
    assert_eq!(world.refused(set_factor("balance/steel", 2025, "0")).reason, Reason::OutOfRange);
}

#[test]
fn a_figure_is_parsed_exactly_or_refused() {
    assert_eq!(
        ["", "012.50", "9999999999.999999"].map(|it| figure(it).to_string()),
        ["0", "12.5", "9999999999.999999"]
    );
    let reason = |text| Figure::parse(text, "output").unwrap_err().reason;
    assert_eq!(["-1", "1e3", "1.", ".5", "1,000", "１"].map(reason), [Reason::NotADecimal; 6]);
    assert_eq!(
        ["10000000000", "0.0000001"].map(reason),
        [Reason::OutOfRange, Reason::TooManyDecimals]
    );
}
