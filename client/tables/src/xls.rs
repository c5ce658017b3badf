//! Reads a table from a workbook in the old xls format.
//!
//! calamine returns neither the number formats nor the hidden rows of such a workbook. Only exports
//! are therefore read in this format, and no tables that people prepare.

mod text_size;

use std::io::Cursor;

use calamine::{Data, DataRef, Range, Reader as _, Xls, XlsError, XlsOptions};

use crate::cells::Record;
use crate::export::TextRow;
use crate::fault::{Fault, Problem};
use crate::header::{ROWS_ABOVE, Search};
use crate::moments::DayCount;
use crate::numbers::Commas;
use crate::table::{Origin, Take, read_rows};
use crate::workbook::cell_text;

/// Maximum number of cells, including the empty cells between them. The whole workbook is held in
/// memory.
const CELL_LIMIT: usize = 2_000_000;
/// Maximum number of characters in all cells together. A full statement has about two million.
const TEXT_LIMIT: usize = 50_000_000;
const SIZE_REMEDY: &str = "export fewer rows, or export them as CSV";

/// The only sheet of a workbook that has cells.
struct Sheet {
    name: String,
    cells: Range<Data>,
    days: DayCount,
    next_row: usize,
}

pub(crate) fn read(bytes: &[u8], mut search: Search, take: Take<'_>) -> Result<Origin, Fault> {
    let (mut sheet, mut record) = (Sheet::open(bytes)?, Record::default());
    search.begin(&sheet.name);
    while search.goes_on() && sheet.next(&mut record) {
        if let Some(header) = search.look(&record)? {
            let head = search.head(header, Commas::BetweenThousands, Some(sheet.days));
            return read_rows(&head, |record| Ok(sheet.next(record)), take);
        }
    }
    Err(search.failed())
}

pub(crate) fn first_rows(bytes: &[u8]) -> Result<Vec<TextRow>, Fault> {
    let (mut sheet, mut record) = (Sheet::open(bytes)?, Record::default());
    let rows = std::iter::from_fn(|| sheet.next(&mut record).then(|| TextRow::of(&record)));
    Ok(rows.take(ROWS_ABOVE).collect())
}

impl Sheet {
    fn open(bytes: &[u8]) -> Result<Self, Fault> {
        if text_size::exceeds(bytes, TEXT_LIMIT).map_err(|error| unreadable(XlsError::Io(error)))? {
            let why = format!(
                "the cells of an xls workbook can have at most {TEXT_LIMIT} characters in total"
            );
            return Err(Fault::of_file(Problem::Unusable { why, remedy: SIZE_REMEDY.to_owned() }));
        }
        let mut options = XlsOptions::default();
        options.max_cells = CELL_LIMIT;
        let mut book = Xls::new_with_options(Cursor::new(bytes), options).map_err(unreadable)?;
        let days = DayCount { is_from_1904: book.has_1904_epoch() };
        let mut sheets = book.worksheets();
        sheets.retain(|(_, cells)| !cells.is_empty());
        if sheets.len() > 1 {
            let names: Vec<&str> = sheets.iter().map(|(name, _)| name.as_str()).collect();
            return Err(Fault::of_file(Problem::SeveralSheets(names.join(", "))));
        }
        let (name, cells) = sheets.pop().ok_or_else(|| Fault::of_file(Problem::NoRows))?;
        Ok(Self { name, cells, days, next_row: 0 })
    }

    fn next(&mut self, record: &mut Record) -> bool {
        if self.next_row >= self.cells.height() {
            return false;
        }
        let first_row = self.cells.start().map_or(0, |(row, _)| u64::from(row));
        record.begin(first_row + self.next_row as u64 + 1);
        for cell in &self.cells[self.next_row] {
            match cell {
                Data::Float(number) => record.push(&cell_text(&DataRef::Float(*number))),
                Data::DateTime(moment) => record.push(&cell_text(&DataRef::DateTime(*moment))),
                other => record.push(&other.to_string()),
            }
        }
        self.next_row += 1;
        true
    }
}

fn unreadable(error: XlsError) -> Fault {
    let (why, remedy) = match error {
        XlsError::CellLimitExceeded { .. } => {
            (format!("an xls workbook can have at most {CELL_LIMIT} cells"), SIZE_REMEDY)
        }
        _ => (
            "the file is not a readable xls workbook, or is password-protected".to_owned(),
            "open the file in a spreadsheet, remove any password, and save it as xlsx",
        ),
    };
    Fault::of_file(Problem::Unusable { why, remedy: remedy.to_owned() })
}
