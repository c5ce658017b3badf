//! Reads all user-supplied tables, and writes tables for users.
//!
//! [`read`] accepts text in any common encoding and with any common separator, or an xlsx workbook.
//! It finds the header, which may name the [`Column`]s in any order and language. It normalizes
//! every cell, so that `1,200` and `1200.0` both become `1200`. An ambiguous value is refused with
//! its location and a remedy. The caller validates the values, and rejects them with
//! [`Row::refuse`].
//!
//! [`read_export`] reads a table that another program wrote, in the [`Dialect`] of that program.
//!
//! [`write_workbook`] writes tables that Excel and WPS display unchanged, and from which [`read`]
//! returns the same values.

#![warn(missing_docs)]

mod cells;
mod characters;
mod column;
mod dialect;
mod encoding;
mod export;
mod fault;
mod footer;
mod header;
mod likeness;
mod lines;
mod moments;
mod note;
mod numbers;
mod row;
mod table;
mod template;
mod text_file;
mod units;
mod unpacked;
mod words;
mod workbook;
mod write;
mod xls;

#[cfg(test)]
mod tests;

pub use column::{Column, Holds};
pub use dialect::{DateOrder, Dialect};
pub use export::{Margins, TextRow, first_rows, plain_amount, read_export};
pub use fault::{Fault, Place, Problem};
pub use lines::Lines;
pub use note::Note;
pub use numbers::looks_rounded;
pub use row::Row;
pub use table::{Table, read};
pub use template::write_template;
pub use write::{Cell, Sheet, write_workbook};
