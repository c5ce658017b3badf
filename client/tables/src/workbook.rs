//! Finds the sheet of an xlsx workbook that contains a table, and reads it.

mod formats;
mod layout;
mod other_sheet;
mod rows;
#[cfg(test)]
mod tests;

use std::io::{Cursor, Read};
use std::rc::Rc;

use calamine::{Reader as _, SheetType, SheetVisible, Style, Xlsx, XlsxError};

pub(crate) use self::formats::Misleading;
use self::layout::Parts;
use self::rows::Rows;
pub(crate) use self::rows::text as cell_text;
use crate::cells::Record;
use crate::export::TextRow;
use crate::fault::{Fault, Problem};
use crate::footer::is_footer;
use crate::header::{ROWS_ABOVE, Search};
use crate::moments::DayCount;
use crate::note::Note;
use crate::numbers::Commas;
use crate::row::Head;
use crate::table::{Origin, Take, read_rows};
use crate::unpacked::{self, MAX_FILE_BYTES, MAX_UNPACKED_BYTES};

/// The built-in number formats that show the currency of the user's own computer.
const LOCAL_CURRENCY_FORMATS: [u32; 6] = [5, 6, 7, 8, 42, 44];
/// The number of sheets whose first rows are used to choose a dialect.
const FIRST_SHEETS: usize = 10;

/// An open workbook.
struct Book<'f> {
    values: Xlsx<Cursor<&'f [u8]>>,
    parts: Parts<'f>,
}

/// Reads the table from the only visible sheet that has rows below its header. Refuses the workbook
/// if any other sheet may have rows of the table.
pub(crate) fn read(
    input: &mut dyn Read,
    mut search: Search,
    take: Take<'_>,
) -> Result<Origin, Fault> {
    let mut bytes = Vec::new();
    input.take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes).map_err(Fault::of_file)?;
    if bytes.len() as u64 > MAX_FILE_BYTES {
        return Err(Fault::of_file(Problem::LargeWorkbook));
    }
    let mut book = Book::open(&bytes)?;
    let all = book.values.sheets_metadata().iter().filter(|s| s.typ == SheetType::WorkSheet);
    let all: Vec<(String, bool)> =
        all.map(|sheet| (sheet.name.clone(), sheet.visible != SheetVisible::Visible)).collect();
    let mut visible = Vec::new();
    for (sheet, is_hidden) in &all {
        if !is_hidden {
            visible.push(sheet.clone());
        } else if book.has_table(sheet, &search)? {
            return Err(Fault::of_file(Problem::HiddenSheet).in_sheet(Some(sheet)));
        }
    }
    for sheet in book.candidates(visible, &search)? {
        let Some((head, mut rows)) = book.find_header(&sheet, &mut search)? else { continue };
        let mut origin = read_rows(&head, |record| rows.next(record), take)?;
        origin.notes.extend(rows.notes(&head.header));
        drop(rows);
        for (other, is_hidden) in all.iter().filter(|(other, _)| *other != sheet) {
            other_sheet::check(&head, &mut book.rows(other)?, *is_hidden)
                .map_err(|fault| fault.in_sheet(Some(other)))?;
        }
        if all.len() > 1 {
            origin.notes.insert(0, Note::OneSheet(sheet));
        }
        return Ok(origin);
    }
    Err(search.failed())
}

/// Returns the first rows of the first sheets.
pub(crate) fn first_rows(bytes: &[u8]) -> Result<Vec<TextRow>, Fault> {
    let (mut book, mut record, mut found) = (Book::open(bytes)?, Record::default(), Vec::new());
    let sheets = book.values.sheets_metadata().iter().filter(|s| s.typ == SheetType::WorkSheet);
    let sheets: Vec<String> = sheets.take(FIRST_SHEETS).map(|sheet| sheet.name.clone()).collect();
    for sheet in sheets {
        let (mut rows, end) = (book.rows(&sheet)?, found.len() + ROWS_ABOVE);
        while found.len() < end && rows.next(&mut record)? {
            found.push(TextRow::of(&record));
        }
    }
    Ok(found)
}

impl<'f> Book<'f> {
    fn open(bytes: &'f [u8]) -> Result<Self, Fault> {
        unpacked::check(bytes, MAX_UNPACKED_BYTES)?;
        let values = Xlsx::new(Cursor::new(bytes)).map_err(broken)?;
        Ok(Self { values, parts: Parts::open(bytes)? })
    }

    /// Returns the sheet that has rows of the table, or all sheets if no sheet has such rows.
    fn candidates(&mut self, sheets: Vec<String>, search: &Search) -> Result<Vec<String>, Fault> {
        if sheets.len() < 2 {
            return Ok(sheets);
        }
        let mut filled = Vec::new();
        for sheet in &sheets {
            if self.has_table(sheet, search)? {
                filled.push(sheet.clone());
            }
        }
        match filled.len() {
            0 => Ok(sheets),
            1 => Ok(filled),
            _ => Err(Fault::of_file(Problem::SeveralSheets(filled.join(", ")))),
        }
    }

    fn has_table(&mut self, sheet: &str, search: &Search) -> Result<bool, Fault> {
        let mut search = search.restarted();
        let (head, mut rows) = match self.find_header(sheet, &mut search) {
            Ok(Some(found)) => found,
            Ok(None) => return Ok(false),
            Err(fault) => {
                return match &fault.problem {
                    Problem::Unit
                    | Problem::Currency
                    | Problem::HeadingUnit
                    | Problem::AboveHeader => Ok(true),
                    Problem::SameMeaning { .. } => Ok(search.has_all_columns),
                    _ => Err(fault),
                };
            }
        };
        let (mut record, mut is_in_footer) = (Record::default(), false);
        while rows.next(&mut record)? {
            if record.is_blank() || head.is_row_of_units(&record) {
                continue;
            }
            is_in_footer = is_footer(&head, &record, is_in_footer);
            if !is_in_footer {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn rows(&mut self, sheet: &str) -> Result<Rows<'_, 'f>, Fault> {
        let cells = self.values.worksheet_cells_reader(sheet).map_err(broken)?;
        let formats: Vec<_> = cells.styles().iter().map(misleading_format).collect();
        let layout = self.parts.layout(sheet, &formats)?;
        Ok(Rows::new(cells, layout, self.parts.awaits_computing))
    }

    /// Searches a sheet for the header. Returns it together with the rows below it.
    fn find_header(
        &mut self,
        sheet: &str,
        search: &mut Search,
    ) -> Result<Option<(Head, Rows<'_, 'f>)>, Fault> {
        let days = Some(DayCount { is_from_1904: self.values.has_1904_epoch() });
        let mut rows = self.rows(sheet)?;
        let mut record = Record::default();
        search.begin(sheet);
        while search.goes_on() && rows.next(&mut record)? {
            let Some(header) = search.look(&record)? else { continue };
            rows.begin_values();
            return Ok(Some((search.head(header, Commas::BetweenThousands, days), rows)));
        }
        Ok(None)
    }
}

fn misleading_format(style: &Style) -> Option<Rc<Misleading>> {
    let format = style.number_format.as_ref()?;
    if format.format_id.is_some_and(|id| LOCAL_CURRENCY_FORMATS.contains(&id)) {
        return None;
    }
    Misleading::find(&format.format_code).map(Rc::new)
}

fn broken(error: XlsxError) -> Fault {
    Fault::of_file(match error {
        XlsxError::Password => Problem::OldWorkbook,
        error => Problem::Workbook(error.to_string()),
    })
}
