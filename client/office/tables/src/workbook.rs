//! Finds the sheet of a workbook that contains a table, and reads it.

mod colours;
mod formats;
mod other_sheet;
mod rows;
#[cfg(test)]
mod tests;

use std::collections::HashSet;
use std::io::Read;

pub(crate) use self::formats::Misleading;
use self::rows::Rows;
use crate::body::read_rows;
use crate::cells::Record;
use crate::choices::LIST_SHEET;
use crate::containers;
use crate::containers::budget::{Budget, MAX_FILE_BYTES};
use crate::containers::grid::Grid;
use crate::export::TextRow;
use crate::fault::{Fault, Problem};
use crate::footer::is_footer;
use crate::header::{ROWS_ABOVE, Search};
use crate::headings::is_for_information;
use crate::moments::DayCount;
use crate::note::Note;
use crate::numbers::Commas;
use crate::row::Head;
use crate::table::{Origin, Take};

/// The number of sheets whose first rows are used to choose a dialect.
const FIRST_SHEETS: usize = 10;

/// An open workbook.
struct Book {
    sheets: Vec<Grid>,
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
    let book = Book::open(&bytes)?;
    drop(bytes);
    let all: Vec<(String, bool)> =
        book.sheets.iter().map(|sheet| (sheet.name.clone(), sheet.is_hidden)).collect();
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
        let Origin { head, review, notes, .. } = &mut origin;
        notes.extend(rows.notes(&head.header));
        review.examine_marks(head, &rows.annotations())?;
        let mut head = head.clone();
        for (other, is_hidden) in all.iter().filter(|(other, _)| *other != sheet) {
            if is_for_information(other) {
                continue;
            }
            head.sheet = Some(other.clone());
            other_sheet::check(&head, review, &mut book.rows(other)?, *is_hidden)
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
    let (book, mut record, mut found) = (Book::open(bytes)?, Record::default(), Vec::new());
    for sheet in book.sheets.iter().take(FIRST_SHEETS) {
        let (mut rows, end) = (Rows::new(sheet), found.len() + ROWS_ABOVE);
        while found.len() < end && rows.next(&mut record)? {
            found.push(TextRow::of(&record));
        }
    }
    Ok(found)
}

impl Book {
    fn open(bytes: &[u8]) -> Result<Self, Fault> {
        let mut sheets = containers::load(bytes, &Budget::default())?;
        sheets.retain(|sheet| {
            let is_list = sheet.is_hidden && sheet.name == LIST_SHEET;
            !(is_list && sheet.cells.iter().all(|cell| cell.at.1 == 0))
        });
        let mut names = HashSet::new();
        if let Some(sheet) = sheets.iter().find(|sheet| !names.insert(&sheet.name)) {
            return Err(Fault::of_file(Problem::SeveralSheets(sheet.name.clone())));
        }
        Ok(Self { sheets })
    }

    /// Returns the sheet that has rows of the table, or all sheets if no sheet has such rows.
    fn candidates(&self, sheets: Vec<String>, search: &Search) -> Result<Vec<String>, Fault> {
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

    fn has_table(&self, sheet: &str, search: &Search) -> Result<bool, Fault> {
        let mut search = search.restarted();
        let (head, mut rows) = match self.find_header(sheet, &mut search) {
            Ok(Some(found)) => found,
            Ok(None) => return Ok(false),
            Err(fault) => {
                return match &fault.problem {
                    Problem::HeadingUnit | Problem::AboveHeader => Ok(true),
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

    fn rows(&self, name: &str) -> Result<Rows<'_>, Fault> {
        let sheet = self.sheets.iter().find(|sheet| sheet.name == name);
        sheet.map(Rows::new).ok_or_else(|| Fault::of_file(Problem::NoRows))
    }

    /// Searches a sheet for the header. Returns it together with the rows below it.
    fn find_header(
        &self,
        sheet: &str,
        search: &mut Search,
    ) -> Result<Option<(Head, Rows<'_>)>, Fault> {
        let days = Some(DayCount { is_from_1904: self.sheets.iter().any(|it| it.is_from_1904) });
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
