//! The sandbox's settlement days and their sample trades.
//!
//! The sandbox's calendar has no holidays, so every weekday is a trading day.

use std::fs;
use std::path::PathBuf;

use anyhow::{Context as _, Result};
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{Day, DayState, ListDaysRequest, ParameterChange, ParameterName};
use registry_client::{ReadClient, TwoOfficers};
use registry_command_context::files;
use registry_market_files::sample::{
    DEFAULT_INSTRUMENT, DayFigures, DayTrade, PublishedDay, SessionPrices,
};
use registry_presentation::say;
use time::macros::format_description;
use time::{Date, Weekday};

use super::folder::{Folder, TRADES};
use super::{clock, sample};

/// Number of trading days that a new sandbox leaves for the exchange to settle.
///
/// A day cannot be opened before its date, so these days are in the past or today. More days would
/// make the settled day's close older, and a pledge needs a close of the last ten days.
const UNSETTLED_DAYS: usize = 3;
/// Maximum number of days for which one start writes trades.
const TRADE_FILES_LIMIT: usize = 30;

const LISTED_TRADES: u64 = 20;
const LISTED_TCO2E: i64 = 10_000;
const BLOCK_TCO2E: i64 = 100_000;

pub(super) fn today() -> Date {
    clock::today(0)
}

pub(super) fn parse(date: &str) -> Result<Date> {
    Ok(Date::parse(date, format_description!("[year]-[month]-[day]"))?)
}

fn is_weekday(date: &Date) -> bool {
    !matches!(date.weekday(), Weekday::Saturday | Weekday::Sunday)
}

fn weekdays_from(first: Date) -> impl Iterator<Item = Date> {
    std::iter::successors(Some(first), |date| date.next_day()).filter(is_weekday)
}

/// Returns the day that a new sandbox settles.
pub(super) fn first_day(today: Date) -> Date {
    let earlier = std::iter::successors(Some(today), |date| date.previous_day());
    earlier.filter(is_weekday).nth(UNSETTLED_DAYS).unwrap_or(today)
}

/// Declares that this year and the next have no holidays. In December and January, a registry
/// without a calendar raises an alarm.
pub(super) async fn enter_calendar(officers: &TwoOfficers) -> Result<()> {
    let this_year = u32::try_from(today().year())?;
    for year in [this_year, this_year + 1] {
        let change = ParameterChange {
            name: ParameterName::ClosedDays.into(),
            year,
            value: "none".to_owned(),
            document: sample::SAMPLE.to_owned(),
            ..Default::default()
        };
        officers.carry_out("", Command::ParameterChange(change)).await?;
    }
    Ok(())
}

/// Reads the latest settlement day.
pub(super) async fn latest(reads: &ReadClient) -> Result<Day> {
    let request = ListDaysRequest { page_size: 1, ..Default::default() };
    reads.list_days(request).await?.days.pop().context("the sandbox has no settlement day")
}

/// Returns the first trading day that is not final. It can be later than today.
pub(super) fn next_to_settle(latest: &Day) -> Result<Date> {
    let date = parse(&latest.date)?;
    Ok(match latest.state() {
        DayState::Final => weekdays_from(date).find(|next| *next > date).unwrap_or(date),
        _ => date,
    })
}

/// Generates a day's trades. They close at the previous close, so that the trades of all later days
/// stay within the price limits.
pub(super) fn trades(date: Date, close_fen: i64) -> Result<Vec<DayTrade>> {
    let spread_fen = close_fen / 100;
    let figures = DayFigures {
        date,
        previous_close_fen: close_fen,
        session: Some(SessionPrices {
            open_fen: close_fen,
            high_fen: close_fen + spread_fen,
            low_fen: close_fen - spread_fen,
        }),
        close_fen,
        listed_quantity_tco2e: LISTED_TCO2E,
        listed_amount_fen: LISTED_TCO2E * close_fen,
        block_quantity_tco2e: BLOCK_TCO2E,
        block_amount_fen: BLOCK_TCO2E * close_fen,
    };
    let day = PublishedDay::new(DEFAULT_INSTRUMENT, figures);
    Ok(day.generate(&sample::population()?, sample::SEED, Some(LISTED_TRADES))?)
}

pub(super) fn trade_file(folder: &Folder, date: Date) -> PathBuf {
    folder.join(TRADES).join(format!("{date}.csv"))
}

/// Writes a file of trades for `first`, and for each later trading day up to today. An existing file
/// stays, because the user may have edited or submitted it.
pub(super) fn write_trade_files(
    folder: &Folder,
    first: Date,
    close_fen: i64,
    today: Date,
) -> Result<()> {
    let parent = folder.join(TRADES);
    fs::create_dir_all(&parent).with_context(|| say!("cannot write {}", parent.display()))?;
    let last = first.max(today);
    for date in weekdays_from(first).take_while(|date| *date <= last).take(TRADE_FILES_LIMIT) {
        let path = trade_file(folder, date);
        if !path.exists() {
            files::write_trade_file(&path, &trades(date, close_fen)?)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use time::Duration;
    use time::macros::date;

    use super::*;

    #[test]
    fn every_date_leaves_three_days_to_settle_and_a_recent_close() {
        for today in (0..800).map(|days| date!(2026 - 01 - 01) + Duration::days(days)) {
            let first = first_day(today);
            let open = weekdays_from(first).skip(1).take_while(|date| *date <= today);
            assert!(is_weekday(&first) && (today - first).whole_days() <= 5, "{today}");
            assert_eq!(open.count(), 3, "{today}");
            assert!(trades(first, 8_000).expect("trades").len() > 20, "{today}");
        }
    }

    #[test]
    fn a_final_friday_is_followed_by_monday_and_an_unfinished_day_comes_first() {
        let next = |state: DayState| {
            let friday = Day { date: "2027-01-08".into(), state: state.into(), ..Day::default() };
            next_to_settle(&friday).expect("a date")
        };
        assert_eq!(next(DayState::Final), date!(2027 - 01 - 11));
        assert_eq!(next(DayState::Delivered), date!(2027 - 01 - 08));
    }
}
