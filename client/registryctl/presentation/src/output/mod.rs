//! Prints results as tables, JSON or CSV, and notes on standard error.
//!
//! All three formats come from the same record, so they cannot disagree. JSON keys are snake_case.
//! Amounts are strings, and so are quantities in tonnes, which may exceed the integer range of JSON
//! parsers.

pub mod answer;
mod browser;
mod columns;
mod grid;
mod json;
mod lines;
mod look;
mod next;
mod notes;
mod page;
mod record;
mod row;
mod shape;
mod sheet;
mod shell;
mod stdout;
mod tables;
mod words;

pub use answer::answer;
pub use browser::period;
pub use lines::{Lines, stale_end};
pub use look::{Colour, Look};
pub use notes::{ask, begin, may_colour_notes, note, tell, trouble};
pub use page::Page;
pub use record::Record;
pub use shape::check;
pub use sheet::under_titles;
pub use shell::word;
pub use words::{HELD_FOR, is_time_or_period};
pub use words::{grouped, line, lines, moment, title, visible_lines};

/// The output format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Format {
    /// Tables for people to read.
    Table,
    /// JSON for programs: one object, or one object per line for streamed output.
    Json,
    /// CSV for spreadsheets: one list with a header row, and the same columns and values as JSON.
    /// Only for commands that change nothing.
    Csv,
}

/// The user's choices for the output.
#[derive(Clone, Copy, Debug)]
pub struct Options<'a> {
    pub format: Format,
    /// The list to print as CSV, if the result has several.
    pub list: Option<&'a str>,
    pub colour: Colour,
    /// Whether tables show all columns, regardless of the terminal's width.
    pub wide: bool,
}

#[cfg(test)]
mod tests;
