//! Parameter values, and their canonical text form in requests, events and records.
//!
//! Every node parses a proposed value with this code, regardless of the rules version in force.
//! Nodes of different releases must get the same result, so the accepted forms and the wording of
//! rejections must never change.

use std::fmt;

use smallvec::SmallVec;

use super::lists::{Source, Sources, Weights};
use super::messages;
use crate::base::encoding::codec::{Problem, Reader, Writer, known};
use crate::base::encoding::stored::Stored;
use crate::base::message::Message;
use crate::base::types::{Date, Quantity};
use crate::topics::compliance::ComplianceYear;

/// Maximum number of ranges in one value of hours or days.
const SPANS_LIMIT: usize = 40;
const MINUTES_PER_DAY: u16 = 24 * 60;
/// The year against which a month and day are validated. It is a leap year, so that 29 February is
/// accepted.
const LEAP_YEAR: u32 = 2020;

type Spans = SmallVec<(u16, u16), 2>;

/// A percentage, in hundredths of a per cent.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Percent(pub u32);

/// An inclusive range of vintages.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Vintages(pub u16, pub u16);

/// Time ranges within a day in Beijing, in minutes since midnight.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Hours(Spans);

/// Ranges of days within a year, each day as 100 × month + day.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct YearDays(Spans);

/// The level of financial controls in force.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Controls {
    Basic,
    Strict,
}

impl Controls {
    fn word(self) -> &'static str {
        match self {
            Self::Basic => "basic",
            Self::Strict => "strict",
        }
    }
}

/// The value of a parameter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Value {
    Percent(Percent),
    Tonnes(Quantity),
    Day(Date),
    Vintages(Vintages),
    Hours(Hours),
    Days(YearDays),
    Switch(bool),
    Whole(u32),
    Sources(Sources),
    Weights(Weights),
    Controls(Controls),
}

/// The type and range of the values that a parameter accepts.
#[derive(Clone, Copy, Debug)]
pub(super) enum Form {
    /// A percentage. The fields are the lowest and the highest value allowed, in hundredths of a
    /// per cent.
    Percent(u32, u32),
    /// A quantity in tonnes. The field is the lowest value allowed.
    Tonnes(i64),
    Day,
    Vintages,
    Hours,
    Days,
    Switch,
    /// A whole number. The fields are the lowest and the highest value allowed.
    Whole(u32, u32),
    /// An ordered list of sources that cover a party's shortfall in a trade. The field holds the
    /// two sources that the list may contain. The list may be empty.
    Sources([Source; 2]),
    Weights,
    Controls,
}

impl Percent {
    pub(crate) const WHOLE: Self = Self(10_000);

    /// Returns this percentage of a non-negative number, rounded down.
    #[must_use]
    pub fn of(self, whole: i128) -> i128 {
        whole.saturating_mul(self.0.into()) / 10_000
    }

    pub(super) fn parse(text: &str) -> Option<Self> {
        let (whole, part) = text.split_once('.').unwrap_or((text, "0"));
        let part = match part.len() {
            1 => digits::<u32>(part)?.checked_mul(10)?,
            2 => digits(part)?,
            _ => return None,
        };
        digits::<u32>(whole)?.checked_mul(100)?.checked_add(part).map(Self)
    }
}

impl Vintages {
    #[must_use]
    pub fn contains(self, vintage: u16) -> bool {
        (self.0..=self.1).contains(&vintage)
    }

    fn parse(text: &str) -> Option<Self> {
        let year = |text| ComplianceYear::from_year(digits(text)?).map(ComplianceYear::year);
        let (first, last) = text.split_once('-').unwrap_or((text, text));
        Some(Self(year(first)?, year(last)?)).filter(|run| run.0 <= run.1)
    }
}

impl Hours {
    #[must_use]
    pub fn all_day() -> Self {
        Self(Spans::from(&[(0, MINUTES_PER_DAY)]))
    }

    /// Returns whether a time of day is within the hours. A range includes the whole second at
    /// which it ends, so `09:30-11:30` includes 11:30:00.999.
    pub(crate) fn contains(&self, ms_of_day: i64) -> bool {
        let second = ms_of_day / 1_000;
        let at = |minute: u16| i64::from(minute).saturating_mul(60);
        self.0.iter().any(|(from, to)| (at(*from)..=at(*to)).contains(&second))
    }

    /// Returns whether the two sets of hours share any second.
    pub(crate) fn overlap(&self, other: &Self) -> bool {
        self.0.iter().any(|own| other.0.iter().any(|its| own.0 <= its.1 && its.0 <= own.1))
    }

    /// Parses hours such as `09:30-11:30,13:00-15:00`.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let minute = |text: &str| {
            let (hour, minute) = two_and_two(text, ':')?;
            let of_day = hour.checked_mul(60)?.checked_add(minute)?;
            (minute < 60 && of_day <= MINUTES_PER_DAY).then_some(of_day)
        };
        let span = |text: &str| {
            let (from, to) = text.split_once('-')?;
            Some((minute(from)?, minute(to)?)).filter(|(from, to)| from < to)
        };
        spans(text, span).map(Self)
    }
}

/// Hours are stored in their text form.
impl Stored for Hours {
    fn write(&self, writer: &mut Writer) {
        self.to_string().write(writer);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Problem> {
        known(Self::parse(&String::read(reader)?), "hours")
    }
}

impl YearDays {
    /// Returns whether a range begins or ends on 29 February.
    pub(super) fn names_leap_day(&self) -> bool {
        self.0.iter().any(|(from, to)| [*from, *to].contains(&229))
    }

    /// Iterates over the dates in `year` that these ranges cover, in order.
    pub(super) fn dates(&self, year: ComplianceYear) -> impl Iterator<Item = Date> {
        let days = self.0.iter().flat_map(|(from, to)| u32::from(*from)..=u32::from(*to));
        days.filter_map(move |day| Date::from_ymd(year.year().into(), day / 100, day % 100))
    }

    pub(crate) fn contains(&self, date: Date) -> bool {
        let day = date.yyyymmdd() % 10_000;
        self.0.iter().any(|(from, to)| (u32::from(*from)..=u32::from(*to)).contains(&day))
    }

    fn parse(text: &str) -> Option<Self> {
        let day = |text: &str| {
            let (month, day) = two_and_two(text, '-')?;
            Date::from_ymd(LEAP_YEAR, month.into(), day.into())?;
            month.checked_mul(100)?.checked_add(day)
        };
        let span = |text: &str| {
            let (from, to) = text.split_once("..").unwrap_or((text, text));
            Some((day(from)?, day(to)?)).filter(|(from, to)| from <= to)
        };
        if text == "none" { Some(Self::default()) } else { spans(text, span).map(Self) }
    }
}

impl Form {
    pub(super) fn parse(self, text: &str) -> Option<Value> {
        match self {
            Self::Percent(least, most) => Percent::parse(text)
                .filter(|share| (least..=most).contains(&share.0))
                .map(Value::Percent),
            Self::Tonnes(least) => {
                digits(text).filter(|tonnes| *tonnes >= least).map(Quantity).map(Value::Tonnes)
            }
            Self::Day => Date::parse(text).map(Value::Day),
            Self::Vintages => Vintages::parse(text).map(Value::Vintages),
            Self::Hours => Hours::parse(text).map(Value::Hours),
            Self::Days => YearDays::parse(text).map(Value::Days),
            Self::Switch => ["on", "off"].contains(&text).then(|| Value::Switch(text == "on")),
            Self::Whole(least, most) => {
                digits(text).filter(|number| (least..=most).contains(number)).map(Value::Whole)
            }
            Self::Sources(allowed) => Sources::parse(text, allowed).map(Value::Sources),
            Self::Weights => Weights::parse(text).map(Value::Weights),
            Self::Controls => {
                let mut both = [Controls::Basic, Controls::Strict].into_iter();
                both.find(|controls| controls.word() == text).map(Value::Controls)
            }
        }
    }

    /// Returns the rejection message that describes the valid values.
    pub(super) fn remedy(self, name: impl fmt::Display) -> Message {
        match self {
            Self::Percent(least, most) => {
                messages::expected_percent(name, Percent(least), Percent(most))
            }
            Self::Tonnes(least) => messages::expected_tonnes(name, least),
            Self::Day => messages::expected_date(name),
            Self::Vintages => messages::expected_vintages(name),
            Self::Hours => messages::expected_hours(name),
            Self::Days => messages::expected_days(name),
            Self::Controls => messages::expected_controls(name),
            Self::Switch => messages::expected_switch(name),
            Self::Whole(least, most) => messages::expected_number(name, least, most),
            Self::Sources([first, second]) => {
                messages::expected_sources(name, first.word(), second.word())
            }
            Self::Weights => messages::expected_weights(name),
        }
    }
}

impl fmt::Display for Percent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.0 / 100, self.0 % 100) {
            (whole, 0) => write!(f, "{whole}"),
            (whole, part) if part % 10 == 0 => write!(f, "{whole}.{}", part / 10),
            (whole, part) => write!(f, "{whole}.{part:02}"),
        }
    }
}

impl fmt::Display for Vintages {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.0, self.1)
    }
}

impl fmt::Display for Hours {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let time = |minute: u16| format!("{:02}:{:02}", minute / 60, minute % 60);
        let spans = self.0.iter().map(|(from, to)| format!("{}-{}", time(*from), time(*to)));
        f.write_str(&spans.collect::<Vec<_>>().join(","))
    }
}

impl fmt::Display for YearDays {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0.is_empty() {
            return f.write_str("none");
        }
        let day = |day: u16| format!("{:02}-{:02}", day / 100, day % 100);
        let spans = self.0.iter().map(|(from, to)| match from == to {
            true => day(*from),
            false => format!("{}..{}", day(*from), day(*to)),
        });
        f.write_str(&spans.collect::<Vec<_>>().join(","))
    }
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Percent(share) => share.fmt(f),
            Self::Tonnes(tonnes) => tonnes.0.fmt(f),
            Self::Day(date) => date.fmt(f),
            Self::Vintages(vintages) => vintages.fmt(f),
            Self::Hours(hours) => hours.fmt(f),
            Self::Days(days) => days.fmt(f),
            Self::Switch(is_on) => f.write_str(if *is_on { "on" } else { "off" }),
            Self::Whole(number) => number.fmt(f),
            Self::Sources(sources) => sources.fmt(f),
            Self::Weights(weights) => weights.fmt(f),
            Self::Controls(controls) => f.write_str(controls.word()),
        }
    }
}

/// Parses a number that consists only of digits.
pub(super) fn digits<N: std::str::FromStr>(text: &str) -> Option<N> {
    text.parse().ok().filter(|_| text.bytes().all(|byte| byte.is_ascii_digit()))
}

fn two_and_two(text: &str, between: char) -> Option<(u16, u16)> {
    let (first, second) = text.split_once(between)?;
    digits(first).zip(digits(second)).filter(|_| first.len() == 2 && second.len() == 2)
}

/// Parses comma-separated ranges, each of which must start after the previous range ends.
fn spans(text: &str, span: impl Fn(&str) -> Option<(u16, u16)>) -> Option<Spans> {
    let all: Spans = text.split(',').map(span).collect::<Option<_>>()?;
    let ascend = all.iter().zip(all.iter().skip(1)).all(|(before, next)| before.1 < next.0);
    (ascend && all.len() <= SPANS_LIMIT).then_some(all)
}
