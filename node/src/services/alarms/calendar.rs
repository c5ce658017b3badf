//! Warns when a year's trading calendar is missing, because 1 January would then be a trading day.

use registry_ledger::{Date, Ledger};

use super::{Alarm, Code, messages};

/// Returns an alarm from 1 December to 31 January if the new year has no trading calendar.
///
/// Under `basic` controls, there is no alarm if the previous year has no calendar either, as on a
/// test system.
pub(super) fn of(ledger: &Ledger, today: Date) -> Option<Alarm> {
    let year = missing_year(today, ledger.is_strict_on(today), |year| ledger.has_calendar(year))?;
    Some(Alarm::new(Code::CalendarMissing, messages::calendar_missing(year)))
}

fn missing_year(today: Date, is_strict: bool, has_calendar: impl Fn(u32) -> bool) -> Option<u32> {
    let year = match (today.yyyymmdd() / 10_000, today.yyyymmdd() / 100 % 100) {
        (year, 12) => year + 1,
        (year, 1) => year,
        _ => return None,
    };
    (!has_calendar(year) && (is_strict || has_calendar(year - 1))).then_some(year)
}

#[test]
fn the_alarm_starts_on_1_december_and_ends_when_the_calendar_is_entered() {
    let missing = |today, is_strict, years: &[u32]| {
        missing_year(Date::parse(today).expect("a date"), is_strict, |year| years.contains(&year))
    };
    assert_eq!(missing("2026-11-30", false, &[2026]), None);
    assert_eq!(missing("2026-12-01", false, &[2026]), Some(2027));
    assert_eq!(missing("2027-01-01", false, &[2026]), Some(2027));
    assert_eq!(missing("2026-12-01", false, &[2026, 2027]), None);
    assert_eq!(missing("2026-12-01", false, &[]), None);
    assert_eq!(missing("2026-12-01", true, &[]), Some(2027));
}
