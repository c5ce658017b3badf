//! Detects a file's format and reads it row by row.

use std::io::{Cursor, Read};

use crate::column::Column;
use crate::containers::{START_BYTES, is_workbook};
use crate::export::Margins;
use crate::fault::{Fault, REPORT_LIMIT};
use crate::header::Search;
use crate::lines::Lines;
use crate::note::Note;
use crate::review::Review;
use crate::row::{Head, Row};
use crate::{text_file, workbook};

/// The caller's expectations of a file, and the user's choices.
#[derive(Clone, Copy, Debug, Default)]
pub struct Options {
    /// Whether the user has confirmed the file's [`Doubt`](crate::Doubt)s.
    pub confirmed: bool,
    /// The year of the file's rows. A text that names only other years is a doubt.
    pub year: Option<i32>,
    /// The day of the file's rows. A title that names only other days is a doubt.
    pub day: Option<time::Date>,
    /// Whether faults list missing columns and allowed values in Chinese.
    pub is_chinese: bool,
    /// Whether an unknown column is only noted. This suits only a table that moves no value.
    pub skips_unknown_columns: bool,
}

/// The parsed content of a file.
#[derive(Debug)]
pub struct Table<T> {
    /// The value parsed from each row, in file order.
    pub rows: Vec<T>,
    /// The line number of each row.
    pub lines: Lines,
    /// The sheet that was read, if the file is a workbook.
    pub sheet: Option<String>,
    /// Notes to show to the user.
    pub notes: Vec<Note>,
}

/// The sheet from which a table was read, and the notes for the user about the file.
#[derive(Debug)]
pub(crate) struct Origin {
    pub(crate) head: Head,
    pub(crate) review: Review,
    pub(crate) notes: Vec<Note>,
    pub(crate) margins: Margins,
}

/// The callback that processes each row.
pub(crate) type Take<'t> = &'t mut dyn FnMut(&Row<'_>) -> Result<(), Fault>;

/// Reads a table that moves no value, and so may have further columns. `row` converts each row to
/// the value that is stored.
///
/// # Errors
/// Returns the first error, which comes either from reading the file or from the callback `row`.
pub fn read<T>(
    mut input: impl Read,
    columns: &'static [Column],
    row: impl FnMut(&Row<'_>) -> Result<T, Fault>,
) -> Result<Table<T>, Fault> {
    let options = Options { skips_unknown_columns: true, ..Options::default() };
    let search = Search::new(columns).with(options, 1);
    collect(row, |take| read_any(&mut input, search, take)).map(|(table, _)| table)
}

/// Reads a table like [`read`], but accounts for every column, and goes on after a bad row.
///
/// # Errors
/// Returns up to 50 faults, which [`Fault::all`] lists, or else the unconfirmed doubts.
pub fn read_with<T>(
    mut input: impl Read,
    columns: &'static [Column],
    options: Options,
    row: impl FnMut(&Row<'_>) -> Result<T, Fault>,
) -> Result<Table<T>, Fault> {
    let search = Search::new(columns).with(options, REPORT_LIMIT);
    collect(row, |take| read_any(&mut input, search, take)).map(|(table, _)| table)
}

/// Converts each row that `read` produces with `row`, and stores the results.
pub(crate) fn collect<T>(
    mut row: impl FnMut(&Row<'_>) -> Result<T, Fault>,
    read: impl FnOnce(Take<'_>) -> Result<Origin, Fault>,
) -> Result<(Table<T>, Margins), Fault> {
    let (mut rows, mut lines) = (Vec::new(), Lines::default());
    let mut take = |of: &Row<'_>| {
        rows.push(row(of)?);
        lines.push(of.line());
        Ok(())
    };
    let Origin { head, review, mut notes, margins } = read(&mut take)?;
    notes.extend(review.finish()?);
    Ok((Table { rows, lines, sheet: head.sheet, notes }, margins))
}

pub(crate) fn read_any(
    input: &mut dyn Read,
    search: Search,
    take: Take<'_>,
) -> Result<Origin, Fault> {
    let mut start = Vec::new();
    (&mut *input).take(START_BYTES as u64).read_to_end(&mut start).map_err(Fault::of_file)?;
    let has_sheets = is_workbook(&start);
    let mut whole = Cursor::new(start).chain(input);
    match has_sheets {
        true => workbook::read(&mut whole, search, take),
        false => text_file::read(&mut whole, search, take),
    }
}
