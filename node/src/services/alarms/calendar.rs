//! Warns when a year's trading calendar is missing, because 1 January would then be a trading day.

use registry_ledger::{Date, Ledger};

use super::{Alarm, Code, messages};

/// Returns an alarm from 1 December to 31 January if the new year has no trading calendar. A
/// registry without instruments cannot trade, and needs no calendar.
pub(super) fn of(ledger: &Ledger, today: Date) -> Option<Alarm> {
    let year = new_year(today).filter(|year| !ledger.has_calendar(*year))?;
    let can_trade = !ledger.instruments().is_empty();
    can_trade.then(|| Alarm::new(Code::CalendarMissing, messages::calendar_missing(year)))
}

fn new_year(today: Date) -> Option<u32> {
    match (today.yyyymmdd() / 10_000, today.yyyymmdd() / 100 % 100) {
        (year, 12) => Some(year + 1),
        (year, 1) => Some(year),
        _ => None,
    }
}

#[test]
fn the_calendar_is_checked_in_december_and_january() {
    let days = ["2026-11-30", "2026-12-01", "2027-01-31", "2027-02-01"];
    let years = days.map(|today| new_year(Date::parse(today).expect("a date")));
    assert_eq!(years, [None, Some(2027), Some(2027), None]);
}
