//! Detects a file's format and reads it row by row.

use std::io::{Cursor, Read};

use crate::cells::Record;
use crate::column::Column;
use crate::dialect::SummaryFinder;
use crate::export::{Margins, TextRow};
use crate::fault::{Fault, Problem, shortened};
use crate::footer::is_footer;
use crate::header::{ABSENT, Search};
use crate::lines::Lines;
use crate::note::Note;
use crate::row::{Head, NormalizedCells, Rounded, Row};
use crate::{text_file, units, workbook};

/// The magic bytes of a zip file, and therefore of an xlsx workbook.
pub(crate) const ZIP: &[u8] = b"PK\x03\x04";
/// The magic bytes of an xls workbook or a password-protected xlsx workbook.
pub(crate) const COMPOUND: &[u8] = b"\xd0\xcf\x11\xe0";
/// Maximum number of rows of totals in an export.
const SUMMARY_LIMIT: usize = 20_000;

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
#[derive(Debug, Default)]
pub(crate) struct Origin {
    pub(crate) sheet: Option<String>,
    pub(crate) notes: Vec<Note>,
    pub(crate) margins: Margins,
}

/// The callback that processes each row.
pub(crate) type Take<'t> = &'t mut dyn FnMut(&Row<'_>) -> Result<(), Fault>;

/// Reads a table that has these columns. `row` converts each row to the value that is stored.
///
/// # Errors
/// Returns the first error, which comes either from reading the file or from the callback `row`.
pub fn read<T>(
    mut input: impl Read,
    columns: &'static [Column],
    row: impl FnMut(&Row<'_>) -> Result<T, Fault>,
) -> Result<Table<T>, Fault> {
    collect(row, |take| read_any(&mut input, columns, take)).map(|(table, _)| table)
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
    let Origin { sheet, notes, margins } = read(&mut take)?;
    Ok((Table { rows, lines, sheet, notes }, margins))
}

fn read_any(
    input: &mut dyn Read,
    columns: &'static [Column],
    take: Take<'_>,
) -> Result<Origin, Fault> {
    let mut start = Vec::new();
    (&mut *input).take(ZIP.len() as u64).read_to_end(&mut start).map_err(Fault::of_file)?;
    let kind = start.clone();
    let mut whole = Cursor::new(start).chain(input);
    match kind.as_slice() {
        ZIP => workbook::read(&mut whole, Search::new(columns), take),
        COMPOUND => Err(Fault::of_file(Problem::OldWorkbook)),
        _ => text_file::read(&mut whole, Search::new(columns), take),
    }
}

/// Passes each non-blank row below the header to `take`, except signatures, remarks, units and
/// the summaries of an export.
pub(crate) fn read_rows(
    head: &Head,
    mut next: impl FnMut(&mut Record) -> Result<bool, Fault>,
    take: Take<'_>,
) -> Result<Origin, Fault> {
    let (mut record, mut cells) = (Record::default(), NormalizedCells::default());
    let (mut notes, mut is_in_footer) = (Vec::new(), false);
    let (mut unnamed, mut finder, mut summaries) = (None, SummaryFinder::new(head), Vec::new());
    while next(&mut record)? {
        if record.is_blank() {
            continue;
        }
        if finder.is_summary(head, &record) {
            check_summary(head, &record, summaries.len())?;
            summaries.push(TextRow::of(&record));
            continue;
        }
        is_in_footer = is_footer(head, &record, is_in_footer);
        if is_in_footer {
            notes.push(footer_note(head, &record)?);
        } else if head.is_row_of_units(&record) {
            head.no_values(&record).map_or(Ok(()), Err)?;
            notes.push(Note::RowOfUnits { line: record.line, text: shortened(&record.text()) });
        } else {
            head.spell(&record, &mut cells)?;
            check_unnamed(head, &record, &mut unnamed)?;
            take(&Row { head, record: &record, cells: &cells })?;
        }
    }
    let date = head.header.date.filter(|_| cells.has_joined_date);
    let date = date.map(|place| &head.header.headings[place]);
    let left_out = head.header.left_out.iter().filter(|heading| Some(*heading) != date);
    let left_out: Vec<&str> = left_out.map(String::as_str).collect();
    if !left_out.is_empty() {
        notes.push(Note::LeftOut(left_out.join(", ")));
    }
    notes.extend(unnamed);
    if let Rounded::Perhaps(note) = cells.rounded {
        notes.push(note);
    }
    let places = head.columns.iter().zip(&head.header.places).filter(|(_, at)| **at != ABSENT);
    let places = places.map(|(column, place)| (column.name, *place)).collect();
    let (titles, headings) = (head.header.titles.clone(), head.header.headings.clone());
    let margins = Margins { titles, summaries, headings, places };
    Ok(Origin { sheet: head.sheet.clone(), notes, margins })
}

/// Refuses a summary that mentions another unit, or that follows too many `earlier` summaries.
fn check_summary(head: &Head, record: &Record, earlier: usize) -> Result<(), Fault> {
    let text = record.text();
    let too_many = (earlier == SUMMARY_LIMIT).then(|| Problem::Unusable {
        why: format!("a table can have at most {SUMMARY_LIMIT} rows of totals"),
        remedy: "export fewer rows".to_owned(),
    });
    let problem = too_many.or_else(|| units::refused_in_remark(&text, head.columns));
    problem.map_or(Ok(()), |problem| Err(head.in_row(record, problem).finding(&text)))
}

/// Notes the first cell that has no heading. Refuses a unit in such a cell, as in `85,万吨`.
fn check_unnamed(head: &Head, record: &Record, note: &mut Option<Note>) -> Result<(), Fault> {
    let is_unnamed = |place: &usize| head.header.headings.get(*place).is_none_or(String::is_empty);
    let cells = (0..record.width()).filter(is_unnamed).map(|place| record.cell(place).trim());
    for cell in cells.filter(|cell| !cell.is_empty()) {
        let is_text = !cell.starts_with(|c: char| c.is_ascii_digit());
        if let Some(problem) = is_text.then(|| units::refused(cell, head.columns)).flatten() {
            return Err(head.in_row(record, problem).finding(cell));
        }
        note.get_or_insert_with(|| Note::NoHeading { line: record.line, found: shortened(cell) });
    }
    Ok(())
}

/// Returns the note for a signature or a remark. A remark that mentions another unit is refused,
/// because it may change the meaning of every number above it.
fn footer_note(head: &Head, record: &Record) -> Result<Note, Fault> {
    if let Some(fault) = head.no_values(record) {
        return Err(fault);
    }
    let text = record.text();
    match units::refused_in_remark(&text, head.columns) {
        Some(problem) => Err(head.in_row(record, problem).finding(&text)),
        None => Ok(Note::Footer { line: record.line, text: shortened(&text) }),
    }
}
