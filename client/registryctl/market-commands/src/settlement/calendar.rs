//! Warnings that depend on the trading calendar. They are only advice, so if the calendar cannot be
//! read, there is no warning and no error.

use registry_client::ReadClient;
use registry_client::proto::{ListDaysRequest, ListParametersRequest, ParameterName};
use registry_presentation::say;
use time::{Date, Weekday, macros::format_description};

const DAY_MS: i64 = 24 * 3_600 * 1_000;
/// Maximum number of days that are checked, so that a warning costs only a few reads.
const DAYS_LIMIT: usize = 31;

/// Warns that opening `date` leaves earlier trading days unsettled.
pub(crate) async fn skipped_days(reads: &ReadClient, date: &str) -> Option<String> {
    let request =
        ListDaysRequest { before_date: date.to_owned(), page_size: 1, ..Default::default() };
    let last = parse(&reads.list_days(request).await.ok()?.days.first()?.date)?;
    let skipped =
        first_trading_day(reads, last.next_day()?, parse(date)?.previous_day()?).await??;
    Some(say!(
        "warning: opening {date} skips the trading day {skipped}, and a skipped day cannot be \
         settled later"
    ))
}

/// Returns a warning if a repo's return period contains no trading day, so that a party could not
/// buy or sell allowances in time.
pub(crate) async fn closed_return_period(
    reads: &ReadClient,
    return_date: &str,
    grace_ms: i64,
) -> Option<String> {
    let first = parse(return_date)?;
    let last = first.checked_add(time::Duration::days((grace_ms.max(1) - 1) / DAY_MS))?;
    first_trading_day(reads, first, last).await?.is_none().then(|| {
        say!(
            "warning: the return period from {first} to {last} has no trading day, so a party \
             that is short of allowances or money cannot buy or sell in time"
        )
    })
}

/// Returns whether the market trades on a date, or `None` if the calendar cannot be read.
pub async fn is_trading_day(reads: &ReadClient, date: &str) -> Option<bool> {
    let date = parse(date)?;
    Some(first_trading_day(reads, date, date).await?.is_some())
}

/// Returns the first trading day from `first` to `last`: `Some(None)` if there is no such day, and
/// `None` if the calendar cannot be read.
async fn first_trading_day(reads: &ReadClient, first: Date, last: Date) -> Option<Option<Date>> {
    let days =
        std::iter::successors(Some(first), |day| day.next_day()).take_while(|day| *day <= last);
    let weekdays = days.filter(|day| !matches!(day.weekday(), Weekday::Saturday | Weekday::Sunday));
    for day in weekdays.take(DAYS_LIMIT) {
        let date = day.to_string();
        let request = ListParametersRequest { date: date.clone(), ..Default::default() };
        let calendar = reads.list_parameters(request).await.ok()?;
        let closed =
            calendar.in_force.iter().find(|row| row.name() == ParameterName::ClosedDays)?;
        if !calendar.holiday_dates.contains(&date) && !is_listed(&closed.value, &date) {
            return Some(Some(day));
        }
    }
    Some(None)
}

/// Returns whether a list of closed days, such as `01-01..01-03,04-06`, includes the date.
fn is_listed(closed_days: &str, date: &str) -> bool {
    let day = date.get(5..).unwrap_or_default();
    closed_days.split(',').any(|range| {
        let (from, to) = range.split_once("..").unwrap_or((range, range));
        (from..=to).contains(&day)
    })
}

fn parse(date: &str) -> Option<Date> {
    Date::parse(date, format_description!("[year]-[month]-[day]")).ok()
}

#[test]
fn closed_days_include_both_ends_of_a_range() {
    let listed = ["2027-01-01", "2027-01-03", "2027-01-04", "2027-04-06"]
        .map(|date| is_listed("01-01..01-03,04-06", date));
    assert_eq!(listed, [true, true, false, true]);
    assert!(!is_listed("none", "2027-01-01"));
}
