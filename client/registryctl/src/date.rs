//! Parses the date flags. Several common formats are accepted, but never an ambiguous one.

use std::fmt;
use std::ops::Deref;
use std::str::FromStr;

use anyhow::Result;
use registry_client::proto::{self, DayState, ListDaysRequest};
use registry_client::sample::BEIJING;
use registry_client::{ClientError, RejectedError};
use time::{Date, Month, OffsetDateTime};

use crate::args::Global;
use crate::exit::{Malformed, Usage};
use crate::later;

/// A date in the format that nodes read: `YYYY-MM-DD`.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Day(String);

/// The settlement day for a query: the latest day or a given date.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum DaySelector {
    Latest,
    Named(Day),
}

/// The accepted separators between year, month and day.
const SEPARATORS: [char; 5] = ['-', '/', '.', '年', '月'];

impl FromStr for Day {
    type Err = Malformed;

    fn from_str(text: &str) -> Result<Self, Malformed> {
        read(text, OffsetDateTime::now_utc().to_offset(BEIJING).date())
    }
}

impl FromStr for DaySelector {
    type Err = Malformed;

    fn from_str(text: &str) -> Result<Self, Malformed> {
        match text.trim().to_ascii_lowercase().as_str() {
            "latest" | "最新" => Ok(Self::Latest),
            _ => text.parse().map(Self::Named),
        }
    }
}

/// Parses a date, resolving "today" and "yesterday" against `today`.
fn read(text: &str, today: Date) -> Result<Day, Malformed> {
    let text: String = text.trim().chars().map(narrow).collect();
    let named = match text.to_ascii_lowercase().as_str() {
        // Accept an empty value, which a script passes if its variable is unset. The node rejects
        // an empty date unless the date is optional.
        "" => return Ok(Day::default()),
        "today" | "今天" => Some(today),
        "yesterday" | "昨天" => today.previous_day(),
        _ => None,
    };
    let date = named.map_or_else(|| date(&text), Ok);
    let date = date.map_err(|text| Malformed { reason: "BAD_DATE", text })?;
    let (year, month, day) = (date.year(), u8::from(date.month()), date.day());
    Ok(Day(format!("{year:04}-{month:02}-{day:02}")))
}

/// Parses a numeric date. It must start with a four-digit year, which makes the order unambiguous.
fn date(text: &str) -> Result<Date, String> {
    let is_packed = text.len() == 8 && text.bytes().all(|byte| byte.is_ascii_digit());
    let parts = if is_packed { packed(text) } else { parts(text) };
    let found = parts.and_then(|(year, month, day)| {
        let month = Month::try_from(month).ok()?;
        Date::from_calendar_date(year, month, day).ok()
    });
    match (found, parts) {
        (Some(date), _) => Ok(date),
        (None, Some(_)) if !is_packed => Err(format!("the date {text} does not exist")),
        _ if text.chars().any(|letter| letter.is_ascii_digit()) => Err(format!(
            "{text} is ambiguous or not a date; write the year first, with four digits: \
             2021-07-21, 2021/7/21, 20210721 or 2021年7月21日"
        )),
        _ => Err(format!("{text} is not a date; write 2021-07-21, today or yesterday")),
    }
}

/// Parses `YYYYMMDD`, where the year starts with 19 or 20.
///
/// A date in which the year comes last, such as `07212021`, is never misread. Its fifth and sixth
/// digits (19 or 20) would be the month, so it is rejected.
fn packed(text: &str) -> Option<(i32, u8, u8)> {
    let is_year = text.starts_with("19") || text.starts_with("20");
    let parts = (text.get(..4)?, text.get(4..6)?, text.get(6..)?);
    is_year.then_some((parts.0.parse().ok()?, parts.1.parse().ok()?, parts.2.parse().ok()?))
}

fn parts(text: &str) -> Option<(i32, u8, u8)> {
    let text = text.trim_end_matches(['日', '号']);
    let used: Vec<char> = text.chars().filter(|letter| SEPARATORS.contains(letter)).collect();
    let is_one_form =
        matches!(used[..], ['年', '月']) || matches!(used[..], [a, b] if a == b && a.is_ascii());
    let mut parts = text.split(SEPARATORS);
    let (year, month, day) = (parts.next()?, parts.next()?, parts.next()?);
    let is_number = |part: &str| part.bytes().all(|byte| byte.is_ascii_digit());
    let is_short = |part: &str| (1..=2).contains(&part.len()) && is_number(part);
    let is_date = is_one_form && year.len() == 4 && is_number(year);
    if !(is_date && is_short(month) && is_short(day)) {
        return None;
    }
    Some((year.parse().ok()?, month.parse().ok()?, day.parse().ok()?))
}

/// Converts a full-width character, as typed on a Chinese keyboard, to ASCII.
pub(crate) fn narrow(letter: char) -> char {
    match letter {
        '\u{ff01}'..='\u{ff5e}' => char::from_u32(u32::from(letter) - 0xfee0).unwrap_or(letter),
        '\u{3000}' => ' ',
        _ => letter,
    }
}

impl Deref for Day {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}

impl Day {
    pub(crate) fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for Day {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl From<Day> for String {
    fn from(day: Day) -> Self {
        day.0
    }
}

impl From<&Day> for String {
    fn from(day: &Day) -> Self {
        day.0.clone()
    }
}

impl DaySelector {
    /// Returns the date that the user gave, or else queries the registry for the latest settlement
    /// day.
    pub(crate) async fn date(&self, global: &Global) -> Result<String> {
        self.latest_that(global, |_| true).await
    }

    /// Returns the given date, or else the latest settlement day that has been cleared.
    pub(crate) async fn cleared(&self, global: &Global) -> Result<String> {
        let has_none = [DayState::Open, DayState::Closed, DayState::Disputed];
        self.latest_that(global, |state| !has_none.contains(&state)).await
    }

    /// Returns the given date, or else the latest settlement day that has been delivered.
    pub(crate) async fn delivered(&self, global: &Global) -> Result<String> {
        let is_delivered = |state| matches!(state, DayState::Delivered | DayState::Final);
        self.latest_that(global, is_delivered).await
    }

    async fn latest_that(
        &self,
        global: &Global,
        suits: impl Fn(DayState) -> bool,
    ) -> Result<String> {
        let Self::Named(day) = self else {
            // Fetching the two latest settlement days is enough, because only the latest day can
            // still be in progress.
            let days = last_two(global).await?;
            let suiting = days.iter().find(|day| suits(day.state())).or(days.first());
            return Ok(suiting.map(|day| day.date.clone()).ok_or_else(no_day)?);
        };
        Ok(day.into())
    }
}

/// Rejects a period that ends before it begins. An empty date leaves that end open.
pub(crate) fn check_range(from: &Day, to: &Day) -> Result<(), Usage> {
    match !from.is_empty() && !to.is_empty() && from > to {
        true => Err(Usage(format!("--from {from} is later than --to {to}"))),
        false => Ok(()),
    }
}

async fn last_two(global: &Global) -> Result<Vec<proto::Day>> {
    let consistency = global.consistency();
    let request = ListDaysRequest { page_size: 2, consistency, ..Default::default() };
    let reply = global.reads()?.list_days(request).await;
    let reply = reply.map_err(|error| {
        let advice = "the node runs an older release and cannot report the latest day: give --date, or \
             use an upgraded node (--endpoints)";
        later::explained(error, global, later::DAYS, advice)
    })?;
    Ok(reply.days)
}

/// Builds the same rejection that a node returns for a settlement day that does not exist.
fn no_day() -> ClientError {
    ClientError::Rejected(Box::new(RejectedError {
        reason: "UNKNOWN_DAY".to_owned(),
        field: "date".to_owned(),
        message: "the registry has not opened a settlement day yet".to_owned(),
        code: tonic::Code::NotFound,
        metadata: Default::default(),
    }))
}

#[cfg(test)]
mod tests {
    use time::macros::date;

    use super::*;

    fn day(text: &str) -> Result<String, String> {
        let read = read(text, date!(2024 - 03 - 01));
        read.map(String::from).map_err(|malformed| malformed.text)
    }

    #[test]
    fn what_can_be_one_day_only_is_that_day() {
        let rows = [
            ("2021-07-21", "2021-07-21"),
            ("2021-7-21", "2021-07-21"),
            ("2021/7/21", "2021-07-21"),
            ("2021/07/21", "2021-07-21"),
            ("2021.7.1", "2021-07-01"),
            ("20210721", "2021-07-21"),
            ("2021年7月21日", "2021-07-21"),
            ("2021年07月21号", "2021-07-21"),
            ("2021年7月21", "2021-07-21"),
            (" ２０２１／７／２１ ", "2021-07-21"),
            ("2024-02-29", "2024-02-29"),
            ("today", "2024-03-01"),
            ("Yesterday", "2024-02-29"),
            ("今天", "2024-03-01"),
            // An empty value, as from a script's unset variable, is passed on for the node to
            // reject.
            ("", ""),
        ];
        for (text, expected) in rows {
            assert_eq!(day(text).as_deref(), Ok(expected), "{text}");
        }
    }

    #[test]
    fn what_may_be_another_day_is_refused_with_a_remedy() {
        let doubtful = [
            "01/02/2024",
            "1.2.2024",
            "21-7-21",
            "7/21",
            "07212021",
            "21072021",
            "210721",
            "2021-07/21",
            "2021年7-21",
            "2021-07-21-1",
            "2021-007-21",
            "2021-07",
            "16.12.2021",
            "2021-07-21T10:00",
            "20211301",
        ];
        for text in doubtful {
            let refused = day(text).expect_err(text);
            assert!(refused.contains("write the year first"), "{text}: {refused}");
        }
        for text in ["2021-02-30", "2021-13-01", "2023年2月29日"] {
            let refused = day(text).expect_err(text);
            assert!(refused.contains("does not exist"), "{text}: {refused}");
        }
        for text in ["soon", "latest", "tomorrow"] {
            let refused = day(text).expect_err(text);
            assert!(refused.contains("is not a date"), "{text}: {refused}");
        }
    }

    #[test]
    fn a_period_does_not_end_before_it_begins() {
        let rows = [
            ("2021-12-16", "2021-12-15", false),
            ("2021-12-16", "2021-12-16", true),
            ("", "2021-12-16", true),
            ("2021-12-16", "", true),
        ];
        for (from, to, good) in rows {
            let [from, to] = [from, to].map(|day| Day(day.to_owned()));
            assert_eq!(check_range(&from, &to).is_ok(), good, "{from} {to}");
        }
    }

    #[test]
    fn only_what_is_read_has_a_latest_day() {
        assert_eq!("latest".parse(), Ok(DaySelector::Latest));
        assert_eq!("2021/7/21".parse(), Ok(DaySelector::Named(Day("2021-07-21".to_owned()))));
        assert!("latest".parse::<Day>().is_err());
    }
}
