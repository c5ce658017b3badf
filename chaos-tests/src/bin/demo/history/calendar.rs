//! The calendar of trading days on which the history may generate trades.

use anyhow::Context as _;
use time::macros::{date, format_description};
use time::{Date, Month, Weekday};

/// The exchange's holidays (first and last day), in addition to the fixed annual holidays. They are
/// known only for 2026.
const CLOSED: [(Date, Date); 6] = [
    (date!(2026 - 01 - 01), date!(2026 - 01 - 03)),
    (date!(2026 - 02 - 15), date!(2026 - 02 - 23)),
    (date!(2026 - 04 - 04), date!(2026 - 04 - 06)),
    (date!(2026 - 05 - 01), date!(2026 - 05 - 05)),
    (date!(2026 - 06 - 19), date!(2026 - 06 - 21)),
    (date!(2026 - 09 - 25), date!(2026 - 09 - 27)),
];
/// The earliest date that the ledger accepts.
pub(super) const FIRST_DAY: Date = date!(1990 - 01 - 01);

pub(super) fn parse(text: &str) -> anyhow::Result<Date> {
    Date::parse(text, format_description!("[year]-[month]-[day]"))
        .with_context(|| format!("parsing the date {text}"))
}

/// Returns the trading days before `date`, latest first.
pub(super) fn trading_days_before(date: Date) -> impl Iterator<Item = Date> {
    let days = std::iter::successors(date.previous_day(), |day| day.previous_day());
    days.take_while(|day| *day >= FIRST_DAY).filter(|day| !is_closed(*day))
}

fn is_closed(date: Date) -> bool {
    matches!(date.weekday(), Weekday::Saturday | Weekday::Sunday)
        || matches!(
            (date.month(), date.day()),
            (Month::January | Month::May, 1) | (Month::October, 1..=7)
        )
        || CLOSED.iter().any(|(first, last)| (*first..=*last).contains(&date))
}
