//! Parses the date flags. Several common formats are accepted, but never an ambiguous one.

use std::fmt;
use std::ops::Deref;
use std::str::FromStr;

use registry_client::BEIJING;
use registry_wording::text;
use time::error::Parse;
use time::format_description::BorrowedFormatItem;
use time::macros::format_description;
use time::{Date, OffsetDateTime};

use crate::errors::Malformed;
use crate::text::narrow;

/// The ways to type a date. Unlike a date in a file, it must keep to one kind of separator.
const FORMAT: &[BorrowedFormatItem<'_>] = format_description!(
    version = 2,
    "[year][first \
     [-[month padding:none]-[day padding:none]]\
     [/[month padding:none]/[day padding:none]]\
     [.[month padding:none].[day padding:none]]\
     [年[month padding:none]月[day padding:none][optional [[first [日][号]]]]]\
     [[month][day]]]"
);

/// A date in the format that nodes read: `YYYY-MM-DD`.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Day(String);

impl FromStr for Day {
    type Err = Malformed;

    fn from_str(text: &str) -> Result<Self, Malformed> {
        read(text, OffsetDateTime::now_utc().to_offset(BEIJING).date())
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
    Ok(Day(date.to_string()))
}

/// Parses a numeric date. It must start with a four-digit year, which makes the order unambiguous.
pub fn date(text: &str) -> Result<Date, String> {
    match Date::parse(text, FORMAT) {
        Ok(date) if !text.starts_with('+') && date.year() >= 1900 => Ok(date),
        Err(Parse::TryFromParsed(_)) => Err(text!("the date {text} does not exist")),
        _ if text.chars().any(|letter| letter.is_ascii_digit()) => Err(text!(
            "{text} is ambiguous or not a date; write the year first, with four digits: \
             2021-07-21, 2021/7/21, 20210721 or 2021年7月21日"
        )),
        _ => Err(text!("{text} is not a date; write 2021-07-21, today or yesterday")),
    }
}

impl Deref for Day {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}

impl Day {
    pub fn as_str(&self) -> &str {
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
            "01021203",
            "+2021-07-21",
            "-2021-07-21",
            "2021-13-01",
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
        for text in ["2021-02-30", "20210431", "2023年2月29日"] {
            let refused = day(text).expect_err(text);
            assert!(refused.contains("does not exist"), "{text}: {refused}");
        }
        for text in ["soon", "latest", "tomorrow"] {
            let refused = day(text).expect_err(text);
            assert!(refused.contains("is not a date"), "{text}: {refused}");
        }
    }
}
