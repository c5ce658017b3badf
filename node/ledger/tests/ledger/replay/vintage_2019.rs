//! CEA-2019 could be registered before version 9. Its holdings stay usable under the newest rules.

use registry_ledger::{
    CarryOverState, Command, DayState, EntryFilter, Price, Quantity, RULES_KNOWN, Reason, calendar,
};

use crate::carry_over::apply_of;
use crate::compliance::{apply, record};
use crate::fixture::*;
use crate::publication::{earlier, of, volume};
use crate::served::{FIRM, VINTAGE};

#[test]
fn any_holder_turns_2019_into_2020_at_once_and_without_a_limit() {
    let _rules = pin_rules(8);
    let (instrument, reference_price) = (code("CEA-2019"), Price(1));
    let old = [
        Command::RegisterInstrument { instrument, reference_price },
        issue_of(FUND, instrument, 50_000),
    ];
    let mut it = Checked::new(at_least(RULES_KNOWN, with_provinces().after(old)));
    assert_eq!(it.refused(apply_of(FUND, "CEA-2019", "CEA-2021", 1)).reason, Reason::AccountKind);
    it.play(apply_of(FUND, "CEA-2019", "CEA-2020", 50_000));
    let all = EntryFilter::default();
    assert_eq!(it.world.ledger.applications_after(all, 0, 9)[0].state, CarryOverState::Done);
    assert_eq!(it.world.ledger.carry_overs_after(all, 0, 9)[0].document, "CEA");
    assert_eq!(holding(&it.world, FUND, cea()).registered, Quantity(50_000));
    assert_eq!(holding(&it.world, FUND, instrument).total(), Some(Quantity(0)));
}

#[test]
fn example_6_2_a_year_takes_its_vintages_until_its_deadline_and_others_as_arrears() {
    let _rules = pin_rules(8);
    let rows = [
        (2023, "2024-12-31", "2019 2023"),
        (2024, "2025-12-31", "2019 2023 2024"),
        (2023, "2025-01-01", "2019 2023 2024 2025 2026"),
        (2024, "2026-01-01", "2019 2023 2024 2025 2026"),
        (2025, "2026-12-31", "2025 2026"),
        (2026, "2027-12-31", "2025 2026"),
        (2025, "2027-01-01", "2025 2026 2027"),
    ];
    let vintages = ["2019", "2023", "2024", "2025", "2026", "2027"];
    let mut ready = at_least(7, with_provinces());
    for instrument in vintages.map(|vintage| code(&format!("CEA-{vintage}"))) {
        if instrument != code(VINTAGE) {
            ready.ok(Command::RegisterInstrument { instrument, reference_price: Price(1) });
        }
        ready.ok(issue_of(FIRM, instrument, 1));
    }
    let ready = at_least(RULES_KNOWN, ready);
    for (of, day, expected) in rows {
        let mut world = ready.clone().after([unlimited(FIRM)]);
        world.now = calendar::beijing_midnight(date(day));
        // The last moment of a deadline, or the first after it.
        world.now.0 += if day.ends_with("12-31") { 24 * HOUR_MS - 1 } else { 0 };
        world.ok(record(FIRM, of, 100));
        let taken = vintages.into_iter().filter(|vintage| {
            let command = apply(FIRM, of, code(&format!("CEA-{vintage}")), 1);
            let refused = world.apply_as("firm/1", command).outcome.err();
            refused.inspect(|why| assert_eq!(why.reason, Reason::VintageNotAllowed)).is_none()
        });
        assert_eq!(taken.collect::<Vec<_>>().join(" "), expected, "{of} on {day}");
    }
}

#[test]
fn earlier_totals_of_allowances_count_once_and_2019_is_in_one_line_with_2020() {
    let _rules = pin_rules(8);
    let (instrument, reference_price) = (code("CEA-2019"), Price(4_306));
    let old = with_provinces().after([Command::RegisterInstrument { instrument, reference_price }]);
    let trades = [trade(1), of("CEA-2019", trade(2))];
    let upgraded = at_least(RULES_KNOWN, old);
    let it = Checked::new(upgraded.day("2021-12-16", &trades, DayState::Closed));
    let it = it.after([earlier(&ccer().to_string(), "2021-12-15", volume(5, 5))]);
    assert_eq!(it.lean.daily_report(None).unwrap().counted_from, Some(today()));

    let it = it.after([9, 7].map(|tonnes| earlier("CEA-2020", "2021-12-15", volume(tonnes, 70))));
    let report = it.lean.daily_report(None).unwrap();
    assert_eq!(report.counted_from, None);
    assert_eq!(report.lines["CEA"].day.all(), volume(200, 861_200));
    assert_eq!(report.total.so_far.all(), volume(207, 861_270));
}
