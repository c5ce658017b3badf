//! Writes a statement as an xlsx workbook: a cover, a summary, and one sheet for each asset.

use std::borrow::Cow;

use anyhow::{Context as _, Result};
use registry_client::{BEIJING, PeriodStatement};
use registry_presentation::language::say;
use registry_presentation::output::{Record, title};
use registry_presentation::say;
use registry_tables::{Cell, Sheet, write_workbook};
use time::macros::format_description;
use time::{Date, OffsetDateTime, PrimitiveDateTime};

use super::{Asset, Row, Section, sections, total};

/// The maximum length of a sheet's name in Excel.
const SHEET_NAME_LIMIT: usize = 31;

/// Encodes a statement in the user's language. `heading` names the account and the period.
pub(crate) fn workbook(found: &PeriodStatement, heading: &Record) -> Result<Vec<u8>> {
    let sections = sections(found)?;
    let assets = sections.iter().filter(|(asset, _)| **asset != Asset::Other);
    let mut tables = vec![
        (say("account statement"), vec![say("particulars"), say("details")], cover(found, heading)),
        (
            say("summary of balances"),
            vec![
                say("asset"),
                say("opening balance"),
                title("in").into(),
                title("out").into(),
                say("closing balance"),
            ],
            assets.map(|(asset, section)| summary(asset, section)).collect(),
        ),
    ];
    for (number, (asset, section)) in (1..).zip(&sections) {
        let rows = section.rows(asset).into_iter().map(|row| cells(asset, row));
        tables.push((sheet_name(asset, number), header(asset), rows.collect()));
    }
    let sheets = tables.iter_mut().map(|(name, header, rows)| {
        let (name, header): (&Cow<'_, str>, &Vec<_>) = (name, header);
        Sheet {
            name,
            header: header.iter().map(AsRef::as_ref).collect(),
            rows: std::mem::take(rows),
        }
    });
    write_workbook(&sheets.collect::<Vec<_>>())
        .context("cannot make a workbook of this statement: try a shorter period")
}

fn cover(found: &PeriodStatement, heading: &Record) -> Vec<Vec<Cell<'static>>> {
    let rows = heading.titled_words().into_iter().map(|(title, value)| {
        let date = Date::parse(&value, format_description!("[year]-[month]-[day]"));
        vec![text(title), date.map_or_else(|_| text(value), Cell::Date)]
    });
    let last = [text(say("last entry in the registry")), moment(Some(found.stamp.ledger_time_ms))];
    rows.chain([last.to_vec(), vec![text(say("times are Beijing time"))]]).collect()
}

fn summary(asset: &Asset, section: &Section) -> Vec<Cell<'static>> {
    let changes = || section.entries.iter().map(|(_, _, change)| *change);
    let received = changes().filter(|change| *change > 0).fold(0, i64::saturating_add);
    let given = changes().filter(|change| *change < 0).fold(0, i64::saturating_sub);
    let amounts = [total(&section.opening), received, given, total(&section.closing)];
    let amounts = amounts.map(|amount| number(asset, Some(amount)));
    [text(asset.heading())].into_iter().chain(amounts).collect()
}

fn sheet_name(asset: &Asset, number: usize) -> Cow<'static, str> {
    let is_allowed = |code: &str| {
        let is_plain = |c: char| c.is_ascii_uppercase() || c.is_ascii_digit() || c == '-';
        // Excel reserves the name HISTORY.
        code.len() <= SHEET_NAME_LIMIT && code.chars().all(is_plain) && code != "HISTORY"
    };
    match asset {
        Asset::Instrument(code) if is_allowed(code) => code.clone().into(),
        Asset::Instrument(_) => format!("{} {number}", title("instrument")).into(),
        Asset::MoneyAt(bank) => say!("money at bank {bank}").into(),
        Asset::Other => say("other entries"),
    }
}

fn header(asset: &Asset) -> Vec<Cow<'static, str>> {
    let amounts = match asset {
        Asset::Instrument(_) => {
            vec![say("in (tonnes)"), say("out (tonnes)"), say("balance (tonnes)")]
        }
        Asset::MoneyAt(_) => vec![say("in (yuan)"), say("out (yuan)"), say("balance (yuan)")],
        Asset::Other => Vec::new(),
    };
    ["booked_at_ms", "description"]
        .map(|key| title(key).into())
        .into_iter()
        .chain(amounts)
        .collect()
}

fn cells(asset: &Asset, row: Row) -> Vec<Cell<'static>> {
    let [received, given] = row.in_and_out();
    let amounts = [received, given, Some(row.balance)].map(|amount| number(asset, amount));
    [moment(row.booked_at_ms), text(row.description)].into_iter().chain(amounts).collect()
}

fn text(text: impl Into<Cow<'static, str>>) -> Cell<'static> {
    Cell::Text(text.into())
}

fn number(asset: &Asset, amount: Option<i64>) -> Cell<'static> {
    amount.map_or(text(""), |amount| Cell::Number(asset.digits(amount).into()))
}

/// Returns a cell with a time in Beijing, or an empty cell.
fn moment(unix_ms: Option<i64>) -> Cell<'static> {
    let time =
        unix_ms.and_then(|ms| OffsetDateTime::from_unix_timestamp(ms.div_euclid(1_000)).ok());
    let time = time.and_then(|time| time.checked_to_offset(BEIJING));
    time.map_or(text(""), |time| Cell::Moment(PrimitiveDateTime::new(time.date(), time.time())))
}
