//! Reads a table that another program exported, together with its titles and totals.

use std::rc::Rc;

use crate::cells::Record;
use crate::column::Column;
use crate::containers::is_workbook;
use crate::dialect::Dialect;
use crate::fault::{Fault, Place, REPORT_LIMIT};
use crate::header::Search;
use crate::numbers::{self, Commas};
use crate::row::Row;
use crate::table::{Options, Table, collect, read_any};
use crate::{text_file, workbook};

/// Maximum number of cells that are kept of a row outside the table.
const CELL_LIMIT: usize = 256;

/// A row whose cells are not interpreted.
#[derive(Clone, Debug)]
pub struct TextRow {
    /// The line, starting at 1.
    pub line: u64,
    /// The cells as the file has them.
    pub cells: Vec<String>,
}

impl TextRow {
    pub(crate) fn of(record: &Record) -> Self {
        let cells = record.cells().take(CELL_LIMIT).map(str::to_owned).collect();
        Self { line: record.line, cells }
    }
}

/// The rows of an export that are not rows of its table.
#[derive(Debug, Default)]
pub struct Margins {
    /// The rows above the header.
    pub titles: Vec<TextRow>,
    /// The rows below the header that have one of the dialect's summary labels, or their figures.
    pub summaries: Vec<TextRow>,
    /// The signatures and remarks below the header.
    pub footers: Vec<TextRow>,
    /// The first value of each column that the dialect neither reads nor ignores.
    pub unknown: Vec<Place>,
    /// The header's cells.
    pub headings: Vec<String>,
    /// The name of each column that the file has, with the index of its cell.
    pub places: Vec<(&'static str, usize)>,
}

/// Reads a table like [`read_with`](crate::read_with), but in a dialect. The caller must
/// refuse the file if it has [`Margins::unknown`] columns.
///
/// # Errors
/// Returns up to 50 faults, which [`Fault::all`] lists, or else the unconfirmed doubts.
pub fn read_export<T>(
    mut bytes: &[u8],
    columns: &'static [Column],
    dialect: &Dialect,
    options: Options,
    row: impl FnMut(&Row<'_>) -> Result<T, Fault>,
) -> Result<(Table<T>, Margins), Fault> {
    let search = Search::in_dialect(columns, Some(Rc::new(dialect.clone())));
    collect(row, |take| read_any(&mut bytes, search.with(options, REPORT_LIMIT), take))
}

/// Returns the rows that may be a file's header, so that the caller can choose a dialect. A line of
/// a text file is returned once for each separator. A damaged file gives fewer rows, or no rows.
#[must_use]
pub fn first_rows(mut bytes: &[u8]) -> Vec<TextRow> {
    match is_workbook(bytes) {
        true => workbook::first_rows(bytes).unwrap_or_default(),
        false => text_file::first_rows(&mut bytes),
    }
}

/// Normalizes an amount in a [`TextRow`], so that `1,200.50` becomes `1200.50`. Returns `None` if
/// the amount is ambiguous. Text that is not a number is returned unchanged.
#[must_use]
pub fn plain_amount(cell: &str) -> Option<String> {
    let mut amount = String::new();
    numbers::yuan(cell, Commas::BetweenThousands, &mut amount).ok().map(|()| amount)
}
