//! Streaming output, with one record per line.

use std::mem::replace;
use std::ops::ControlFlow;

use anyhow::Result;
use registry_client::proto::Stamp;
use registry_support::text;
use serde_json::{Value, json};

use super::next::Next;
use super::record::{Cell, Record};
use super::{Format, grid, notes, row, sheet, stdout, words};
use crate::say;

/// Prints the records of a stream.
pub struct Lines {
    format: Format,
    /// A sample record that defines the columns. Its values are ignored.
    columns: Record,
    is_begun: bool,
}

impl Lines {
    pub fn new(format: Format, columns: Record) -> Self {
        Self { format, columns, is_begun: false }
    }

    /// Prints one record. Returns `Break` when the reader has closed the output.
    pub fn print(&mut self, record: Record) -> Result<ControlFlow<()>> {
        let line = match self.format {
            Format::Json => super::json::line(record),
            Format::Table => for_people(&record, notes::room_of_answers()),
            Format::Csv => {
                let cells: Vec<(String, Value)> = record.into_pairs().collect();
                row::of(cells.iter().map(|(key, value)| (&**key, value)))?
            }
        };
        Ok(stdout::write(&(self.heading()? + &line))?)
    }

    /// Returns the CSV header on the first call, and an empty string on later calls.
    fn heading(&mut self) -> Result<String> {
        if replace(&mut self.is_begun, true) {
            return Ok(String::new());
        }
        Ok(match self.format {
            Format::Json => String::new(),
            Format::Table => {
                let title =
                    |cell: &Cell| match (words::title(&cell.key), words::is_moment(&cell.key)) {
                        (title, true) => say!("{title} (Beijing)"),
                        (title, false) => title,
                    };
                let titles: Vec<String> = self.columns.shown.iter().map(title).collect();
                titles.join("  ") + "\n"
            }
            Format::Csv => {
                let cells: Vec<(String, Value)> = self.columns.clone().into_pairs().collect();
                let keys: Vec<&str> = cells.iter().map(|(key, _)| key.as_str()).collect();
                format!("{}{}", sheet::BYTE_ORDER_MARK, sheet::header(&keys)?)
            }
        })
    }

    /// Ends a page of the event list. If more events exist, `goes_on` is the number of the event
    /// after which the next page starts.
    pub fn end(&mut self, goes_on: Option<u64>) -> Result<()> {
        if self.format == Format::Csv {
            // An empty list still has its header.
            stdout::write(&self.heading()?).map(drop)?;
        }
        let Some(next) = goes_on.map(Next::after) else { return Ok(()) };
        match self.format {
            Format::Table => stdout::write(&format!("{}\n", next.told())).map(drop)?,
            Format::Csv => notes::tell(&next.told()),
            Format::Json => notes::tell(&json!({ "next": next.argument() }).to_string()),
        }
        Ok(())
    }
}

/// Formats a record as text. A long line wraps with an indent.
pub(super) fn for_people(record: &Record, room: usize) -> String {
    let shown = record.shown.iter().map(Cell::seen);
    let texts = record.texts.iter().map(|text| text::plain(text));
    let parts: Vec<String> = shown.chain(texts).filter(|part| !part.is_empty()).collect();
    grid::paragraph(&parts.join("  "), 0, room) + "\n"
}

/// Returns the note for standard error that follows a list read from one node's possibly stale
/// state.
pub fn stale_end(stamp: &Stamp, format: Format) -> String {
    let (node, log_index, age_ms) = (stamp.served_by_node, stamp.log_index, stamp.stale_ms);
    match (format, age_ms) {
        (Format::Json, _) => {
            json!({ "served_by_node": node, "log_index": log_index, "stale_ms": age_ms })
                .to_string()
        }
        (_, ..0) => say!(
            "this is the local state of node {node} up to log index {log_index}; it may be out \
             of date, and the node cannot tell by how much"
        ),
        (_, ms) => say!(
            "this is the local state of node {node} up to log index {log_index}; changes of the \
             last {ms} ms may be missing"
        ),
    }
}
