//! Writes a portfolio as an xlsx workbook, with a sheet of totals and a sheet of loans.

use anyhow::Result;
use registry_presentation::language::say;
use registry_presentation::output::{Record, title};
use registry_tables::{Cell, Sheet, write_workbook};
use serde_json::Value;
use time::Date;
use time::macros::format_description;

use super::loan::Loan;
use super::{Report, view};
use crate::pledge::view::NOTICE;

/// Encodes a portfolio in the user's language.
pub(super) fn encode(report: &Report) -> Result<Vec<u8>> {
    let at = report.stamp.unwrap_or_default();
    let totals = view::totals(report)?
        .with("log_index", at.log_index)
        .with("ledger_time_ms", at.ledger_time_ms);
    let facts =
        totals.shown_keys().map(|key| vec![Cell::Text(title(key).into()), cell(&totals, key)]);
    let notes = report.warnings.iter().copied().chain([NOTICE]);
    let summary = facts.chain(notes.map(|note| vec![Cell::Text(say(note))])).collect();
    let titles: Vec<String> = view::row(&Loan::default()).shown_keys().map(title).collect();
    let cells = |loan: &Loan| -> Vec<Cell<'static>> {
        let row = view::row(loan);
        row.shown_keys().map(|key| cell(&row, key)).collect()
    };
    let (summary_name, loans_name) = (say("portfolio totals"), title("loans"));
    let (particulars, details) = (say("particulars"), say("details"));
    let sheets = [
        Sheet { name: &summary_name, header: vec![&*particulars, &*details], rows: summary },
        Sheet {
            name: &loans_name,
            header: titles.iter().map(String::as_str).collect(),
            rows: report.loans.iter().map(cells).collect(),
        },
    ];
    Ok(write_workbook(&sheets)?)
}

/// Chooses a text's cell type by its column, so that a contract named `007` or `=1+1` stays text.
pub(super) fn cell(record: &Record, key: &str) -> Cell<'static> {
    let text = || Cell::Text(record.words(key).into());
    match record.value(key) {
        Some(Value::Number(number)) if !key.ends_with("_ms") => {
            Cell::Number(number.to_string().into())
        }
        Some(Value::String(digits)) if key.ends_with("_yuan") || key.ends_with("_percent") => {
            Cell::Number(digits.clone().into())
        }
        Some(Value::String(date)) if key.ends_with("_date") => {
            Date::parse(date, format_description!("[year]-[month]-[day]"))
                .map_or_else(|_| text(), Cell::Date)
        }
        _ => text(),
    }
}
