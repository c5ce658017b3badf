//! Parameters that cannot be meant are rejected.

use registry_ledger::{Command, ParameterName as Name, Reason, Scope};

use super::{assert_rejects, set_for_year};
use crate::compliance::record;
use crate::fixture::*;

const IMPLAUSIBLE: (Reason, &str) = (Reason::Implausible, "value");

fn closed_days(of: u32, days: &str, from: &str) -> Command {
    set_for(Name::ClosedDays, Scope::Year(year(of)), days, Some(from))
}

#[test]
fn a_date_is_rejected_from_the_first_day_that_contradicts_another() {
    // For 2025, sales count from 1 January 2024 to the cut-off on 31 December 2025.
    let cases = [
        (Name::SurrenderDeadline, "2025-12-31", "2026-01-01"),
        (Name::CarryOverCutOff, "2023-12-31", "2024-01-01"),
        (Name::CarryOverSalesFrom, "2026-01-01", "2025-12-31"),
        (Name::CarryOverDeadline, "2025-12-30", "2025-12-31"),
    ];
    for (name, wrong, right) in cases {
        let wrong = set_for_year(name, 2025, wrong);
        let it = assert_rejects(market(), OFFICER, wrong, IMPLAUSIBLE);
        it.after([set_for_year(name, 2025, right)]);
    }
}

#[test]
fn a_deadline_that_binds_firms_does_not_move_into_the_past() {
    let deadline = |day| set_for_year(Name::SurrenderDeadline, 2020, day);
    let world = market().after([record(SELLER, 2020, 1)]);
    let it = assert_rejects(world, OFFICER, deadline("2021-12-15"), IMPLAUSIBLE);
    it.after([deadline("2021-12-16")]);

    Checked::new(market()).after([deadline("2021-12-15")]);
}

#[test]
fn only_a_leap_year_has_29_february() {
    let leap_day = |of| closed_days(of, "02-29", "2022-01-01");
    let it = assert_rejects(market(), OFFICER, leap_day(2027), IMPLAUSIBLE);
    it.after([leap_day(2028), closed_days(2027, "02-28..03-01", "2022-01-01")]);
}

#[test]
fn a_closed_day_before_its_rows_start_is_rejected_if_it_could_still_open() {
    let ignored = closed_days(2022, "01-03", "2022-01-04");
    let it = assert_rejects(market(), OFFICER, ignored, IMPLAUSIBLE);
    let weekend = closed_days(2022, "01-01..01-02", "2022-01-04");
    let past = closed_days(2021, "10-01", "2021-12-20");
    it.after([weekend, past, closed_days(2022, "01-03", "2022-01-03")]);
}

#[test]
fn a_year_has_a_calendar_once_a_holiday_or_a_row_is_entered() {
    let entered =
        [Command::SetHolidays(vec![date("2022-01-03")]), closed_days(2023, "01-02", "2023-01-01")];
    let world = market().after(entered);
    assert_eq!([2022, 2023, 2024].map(|of| world.ledger.has_calendar(of)), [true, true, false]);
}
