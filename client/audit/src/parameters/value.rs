//! Parses parameter values. Each value has exactly one valid text form.

use super::{InclusiveSpan, WHOLE_BP};
use crate::journal::code::{Date, ParameterName as Name};

const MAX_SPANS: usize = 40;
const WEEK_MINUTES: i64 = 10_080;
/// A leap year, so that every month and day is valid in it.
const LEAP_YEAR: u32 = 2000;

/// The value of a parameter row.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Value {
    /// A number in the parameter's unit, an account number, or a date as days since 1970-01-01. A
    /// switch is 1 for `on` or `strict`, and otherwise 0.
    Number(i64),
    /// A list of pairs. Most parameters use them as inclusive ranges: trading hours in seconds of
    /// the day, closed days as MMDD, or vintages.
    ///
    /// `buyer-cover` and `seller-cover` list their sources in order, with 1 for the reserve and 0
    /// for the other source. `index-weights` pairs each vintage with its weight.
    Stretches(Vec<InclusiveSpan>),
}

impl Value {
    /// Parses a value. Returns `None` if it is out of range or not in canonical form.
    pub(super) fn read(name: Name, text: &str) -> Option<Self> {
        let share = |least, most| basis_points(text).filter(|bp| (least..=most).contains(bp));
        Some(match name {
            Name::ListedBand | Name::BlockBand => Self::Number(share(1, WHOLE_BP - 1)?),
            Name::CcerShare | Name::PreAllocationShare | Name::PreAllocationShareIndustry => {
                Self::Number(share(0, WHOLE_BP)?)
            }
            Name::CarryOverShare => Self::Number(share(0, 10 * WHOLE_BP)?),
            Name::Controls => Self::Number(match text {
                "basic" => 0,
                "strict" => 1,
                _ => return None,
            }),
            Name::CoverLimit => Self::Number(whole(text).filter(|yuan| *yuan <= u32::MAX.into())?),
            Name::RepaymentDays | Name::GraceDays => {
                Self::Number(whole(text).filter(|days| (1..=365).contains(days))?)
            }
            Name::BlockThreshold | Name::MarginVolume => {
                Self::Number(whole(text).filter(|tonnes| *tonnes >= 1)?)
            }
            Name::TradingFee => Self::Number(share(0, WHOLE_BP / 10)?),
            Name::BuyerDeadline | Name::SellerDeadline => {
                Self::Number(whole(text).filter(|minutes| *minutes <= WEEK_MINUTES)?)
            }
            Name::MinimumGroup => {
                Self::Number(whole(text).filter(|firms| (3..=10_000).contains(firms))?)
            }
            Name::CarryOverBase | Name::CarryOverBaseIndustry | Name::ReserveAccount => {
                Self::Number(whole(text)?)
            }
            Name::SurrenderDeadline
            | Name::CcerRegisteredFrom
            | Name::OldCcerBefore
            | Name::OldCcerUntil
            | Name::CarryOverSalesFrom
            | Name::CarryOverCutOff
            | Name::CarryOverDeadline => Self::Number(Date::from_text(text)?.days()),
            Name::Repos
            | Name::SecondPerson
            | Name::Persons
            | Name::CcerBridge
            | Name::ShortBankHold
            | Name::SaleProceeds
            | Name::ExtraControls
            | Name::PrivatePledges
            | Name::MustCover => Self::Number(match text {
                "off" => 0,
                "on" => 1,
                _ => return None,
            }),
            Name::ListedHours | Name::BlockHours => Self::Stretches(read_hours(text)?),
            Name::ClosedDays | Name::BuyerCover | Name::SellerCover | Name::IndexWeights
                if text == "none" =>
            {
                Self::Stretches(Vec::new())
            }
            Name::ClosedDays => Self::Stretches(in_order(text, days)?),
            Name::BuyerCover => Self::Stretches(sources(text, "fees")?),
            Name::SellerCover => Self::Stretches(sources(text, "registered")?),
            Name::IndexWeights => Self::Stretches(weights(text)?),
            Name::Vintages | Name::ArrearsVintages | Name::CarryOverYears => {
                Self::Stretches(vec![vintages(text)?])
            }
        })
    }
}

/// Parses a number with exactly `count` digits.
fn digits(text: &str, count: usize) -> Option<i64> {
    let fits = text.len() == count && text.bytes().all(|byte| byte.is_ascii_digit());
    text.parse().ok().filter(|_| fits)
}

/// Parses a whole number without leading zeros.
fn whole(text: &str) -> Option<i64> {
    digits(text, text.len()).filter(|_| text == "0" || !text.starts_with('0'))
}

/// Parses a percentage with at most two decimals and no trailing zero, as basis points.
fn basis_points(text: &str) -> Option<i64> {
    let (per_cent, hundredths) = match text.split_once('.') {
        None => (text, 0),
        Some((_, decimals)) if decimals.ends_with('0') => return None,
        Some((per_cent, decimals)) => {
            let tenths = digits(decimals, 1).map(|tenths| tenths * 10);
            (per_cent, tenths.or_else(|| digits(decimals, 2))?)
        }
    };
    whole(per_cent)?.checked_mul(100)?.checked_add(hundredths)
}

/// Parses comma-separated ranges, each of which must start after the previous range ends.
fn in_order(text: &str, stretch: fn(&str) -> Option<InclusiveSpan>) -> Option<Vec<InclusiveSpan>> {
    let all: Vec<InclusiveSpan> = text.split(',').map(stretch).collect::<Option<_>>()?;
    let apart = all.windows(2).all(|pair| pair[0].1 < pair[1].0);
    (apart && all.len() <= MAX_SPANS).then_some(all)
}

/// Parses hours such as `09:30-11:30,13:00-15:00` into ranges of seconds of the day.
pub(crate) fn read_hours(text: &str) -> Option<Vec<InclusiveSpan>> {
    in_order(text, hours)
}

/// Parses one range of hours, such as `09:30-11:30`.
fn hours(text: &str) -> Option<InclusiveSpan> {
    let second = |text: &str| {
        let (hour, minute) = text.split_once(':')?;
        let (hour, minute) = (digits(hour, 2)?, digits(minute, 2)?);
        (minute < 60 && (hour, minute) <= (24, 0)).then_some((hour * 60 + minute) * 60)
    };
    let (first, last) = text.split_once('-')?;
    second(first).zip(second(last)).filter(|(first, last)| first < last)
}

/// Parses a range of days such as `01-01..01-03`, or one day such as `04-06`.
fn days(text: &str) -> Option<InclusiveSpan> {
    let day = |text: &str| Date::from_text(&format!("{LEAP_YEAR}-{text}")).map(Date::month_and_day);
    match text.split_once("..") {
        Some((first, last)) => day(first).zip(day(last)).filter(|(first, last)| first < last),
        None => day(text).map(|day| (day, day)),
    }
}

/// Parses sources of cover such as `reserve,fees`: the reserve and one other source, each at most
/// once.
fn sources(text: &str, other: &str) -> Option<Vec<InclusiveSpan>> {
    let source = |name| [(other, 0), ("reserve", 1)].into_iter().find(|(known, _)| *known == name);
    let all: Vec<InclusiveSpan> = text
        .split(',')
        .map(|name| source(name).map(|(_, code)| (code, code)))
        .collect::<Option<_>>()?;
    (all.len() == 1 || all.len() == 2 && all[0] != all[1]).then_some(all)
}

/// Parses index weights such as `2024=40,2025=60`.
fn weights(text: &str) -> Option<Vec<InclusiveSpan>> {
    let weight = |text: &str| {
        let (vintage, per_cent) = text.split_once('=')?;
        digits(vintage, 4).zip(basis_points(per_cent).filter(|bp| *bp <= WHOLE_BP))
    };
    let all: Vec<InclusiveSpan> = text.split(',').map(weight).collect::<Option<_>>()?;
    let in_order = all.windows(2).all(|pair| pair[0].0 < pair[1].0);
    (in_order && all.iter().map(|(_, bp)| bp).sum::<i64>() == WHOLE_BP).then_some(all)
}

/// Parses a range of vintages such as `2025-2026`.
fn vintages(text: &str) -> Option<InclusiveSpan> {
    let (first, last) = text.split_once('-')?;
    digits(first, 4).zip(digits(last, 4)).filter(|(first, last)| first <= last)
}
