//! Reads all user-supplied tables, and writes tables for users.
//!
//! [`read`] accepts text in any common encoding and with any common separator, or a workbook.
//! It finds the header, which may name the [`Column`]s in any order and language. It normalizes
//! every cell, so that `1,200` and `1200.0` both become `1200`. An ambiguous value is refused with
//! its location and a remedy. The caller validates the values, and rejects them with
//! [`Row::refuse`].
//!
//! A stated unit such as 万吨 is converted. Any other part of the file that could change a number, a
//! row or the period is a [`Doubt`], and so is an unknown column with values. Reading then fails,
//! unless the [`Options`] confirm the file.
//!
//! [`read_export`] reads a table that another program wrote, in the [`Dialect`] of that program.
//!
//! [`write_workbook`] writes tables that Excel and WPS display unchanged, and from which [`read`]
//! returns the same values.

#![warn(missing_docs)]

mod annotation;
mod body;
mod cells;
mod characters;
mod choices;
mod column;
mod containers;
mod dialect;
mod doubt;
mod encoding;
mod export;
mod fault;
mod footer;
mod header;
mod headings;
mod likeness;
mod lines;
mod moments;
mod note;
mod numbers;
mod review;
mod row;
mod scales;
mod several;
mod table;
mod template;
mod text_file;
mod totals;
mod units;
mod words;
mod workbook;
mod write;

#[cfg(test)]
mod tests;

pub use choices::Choices;
pub use column::{Column, Holds};
pub use containers::is_workbook;
pub use dialect::{DateOrder, Dialect};
pub use doubt::{Concern, Doubt};
pub use export::{Margins, TextRow, first_rows, plain_amount, read_export};
pub use fault::{Fault, Place, Problem};
pub use lines::Lines;
pub use note::Note;
pub use numbers::looks_rounded;
pub use row::Row;
pub use table::{Options, Table, read, read_with};
pub use template::{write_template, write_template_with_choices};
pub use write::{Cell, INFORMATION_ENDINGS, Sheet, write_workbook, write_workbook_with_choices};
