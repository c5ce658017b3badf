//! Answers for people, programs and spreadsheets, and what is told beside them.
//!
//! One record feeds all three, so that they cannot disagree. JSON keys are
//! snake_case and amounts are strings; so are tonnes, which may exceed what
//! JSON readers take for an integer.

mod answer;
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

pub(crate) use answer::answer;
pub(crate) use lines::{Lines, stale_end};
pub(crate) use look::{Colour, Look};
pub(crate) use notes::{ask, begin, may_colour_notes, note, tell, trouble};
pub(crate) use page::Page;
pub(crate) use record::Record;
pub(crate) use shape::check;
pub(crate) use sheet::under_titles;
pub(crate) use shell::word;
#[cfg(test)]
pub(crate) use words::{HELD_FOR, is_told_in_words};
pub(crate) use words::{grouped, line, lines, moment, plain, title, visible_lines};

/// How to print.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Format {
    /// For people.
    Table,
    /// For programs: one object; of a feed one a line.
    Json,
    /// For spreadsheets: one list with a header, its columns and values as in JSON. Only for
    /// commands that change nothing.
    Csv,
}

#[cfg(test)]
mod tests;
