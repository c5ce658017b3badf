//! Tables in xlsx workbooks.

use std::io::{Cursor, Read};

use calamine::{
    DataRef, Reader as _, SheetType, SheetVisible, Xlsx, XlsxCellFormulaMetadataRecord,
    XlsxCellReader, XlsxError, XlsxFormulaMetadata,
};

use crate::cells::Record;
use crate::column::Column;
use crate::fault::{Fault, Problem};
use crate::header::Search;
use crate::moments::{self, DayCount};
use crate::note::Note;
use crate::numbers::{self, Commas};
use crate::row::Head;
use crate::table::{Origin, Take, read_rows};
use crate::unpacked::{self, MAX_FILE_BYTES, MAX_UNPACKED_BYTES};

type Book = Xlsx<Cursor<Vec<u8>>>;
/// A cell with its formula. Without the formula, a cell that was never computed would look empty.
type Cell<'b> = XlsxCellFormulaMetadataRecord<'b>;

/// Reads the table from the first visible sheet that contains its header.
pub(crate) fn read(
    input: &mut dyn Read,
    columns: &'static [Column],
    take: Take<'_>,
) -> Result<Origin, Fault> {
    let mut bytes = Vec::new();
    input.take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes).map_err(Fault::of_file)?;
    if bytes.len() as u64 > MAX_FILE_BYTES {
        return Err(Fault::of_file(Problem::LargeWorkbook));
    }
    unpacked::check(&bytes, MAX_UNPACKED_BYTES)?;
    let mut book: Book = Xlsx::new(Cursor::new(bytes)).map_err(broken)?;
    let days = Some(DayCount { is_from_1904: book.has_1904_epoch() });
    let is_seen = |sheet: &&calamine::Sheet| {
        sheet.typ == SheetType::WorkSheet && sheet.visible == SheetVisible::Visible
    };
    let seen = book.sheets_metadata().iter().filter(is_seen);
    let sheets: Vec<String> = seen.map(|sheet| sheet.name.clone()).collect();
    let mut search = Search::new(columns);
    for sheet in &sheets {
        search.begin(sheet);
        let cells = book.worksheet_cells_reader(sheet).map_err(broken)?;
        let mut rows = Rows { cells: Some(cells), ahead: None };
        let mut record = Record::default();
        while search.goes_on() && rows.next(&mut record)? {
            let Some(header) = search.look(&record)? else { continue };
            let (sheet, commas) = (Some(sheet.clone()), Commas::BetweenThousands);
            let head = Head { columns, header, sheet, commas, days };
            let mut notes = read_rows(&head, |record| rows.next(record), take)?;
            if let Some(sheet) = head.sheet.clone().filter(|_| sheets.len() > 1) {
                notes.insert(0, Note::OneSheet(sheet));
            }
            return Ok(Origin { sheet: head.sheet, notes });
        }
    }
    Err(search.failed())
}

fn broken(error: XlsxError) -> Fault {
    Fault::of_file(match error {
        XlsxError::Password => Problem::OldWorkbook,
        error => Problem::Workbook(error.to_string()),
    })
}

/// Iterates over a sheet's rows that have cells.
struct Rows<'b> {
    /// The cell reader. It is set to `None` after the last cell, because the reader must not be
    /// called past its end.
    cells: Option<XlsxCellReader<'b, Cursor<Vec<u8>>>>,
    /// The first cell of the next row.
    ahead: Option<Cell<'b>>,
}

impl<'b> Rows<'b> {
    fn next_cell(&mut self) -> Result<Option<Cell<'b>>, Fault> {
        let Some(cells) = &mut self.cells else { return Ok(None) };
        let next = cells.next_cell_with_formula_metadata().map_err(broken)?;
        if next.is_none() {
            self.cells = None;
        }
        Ok(next)
    }

    fn next(&mut self, record: &mut Record) -> Result<bool, Fault> {
        let first = match self.ahead.take() {
            Some(cell) => Some(cell),
            None => self.next_cell()?,
        };
        let Some(mut cell) = first else { return Ok(false) };
        let row = cell.pos.0;
        record.begin(u64::from(row) + 1);
        loop {
            let place = cell.pos.1 as usize;
            // The file may omit empty cells.
            while record.width() < place {
                record.push("");
            }
            match (&cell.value, &cell.formula) {
                (DataRef::Empty, Some(formula)) => record.push_formula(shown(formula)),
                (value, _) => record.push(&text(value)),
            }
            match self.next_cell()? {
                Some(next) if next.pos.0 == row => cell = next,
                next => {
                    self.ahead = next;
                    return Ok(true);
                }
            }
        }
    }
}

/// Formats a formula as a spreadsheet shows it. A shared formula is stored only with its first
/// cell, so the other cells get a placeholder.
fn shown(formula: &XlsxFormulaMetadata) -> String {
    match formula {
        XlsxFormulaMetadata::Normal { formula } | XlsxFormulaMetadata::Shared { formula, .. } => {
            format!("={formula}")
        }
        _ => "=…".to_owned(),
    }
}

/// Formats a cell's value as it would appear in a text file.
fn text(value: &DataRef<'_>) -> String {
    match value {
        DataRef::Empty => String::new(),
        DataRef::String(text) | DataRef::DateTimeIso(text) | DataRef::DurationIso(text) => {
            text.clone()
        }
        DataRef::SharedString(text) => (*text).to_owned(),
        DataRef::Int(number) => number.to_string(),
        DataRef::Float(number) => numbers::of_cell(*number),
        DataRef::Bool(is_true) => if *is_true { "TRUE" } else { "FALSE" }.to_owned(),
        DataRef::DateTime(moment) if moment.is_datetime() => moments::of_workbook(*moment),
        DataRef::DateTime(duration) => duration.as_f64().to_string(),
        DataRef::Error(error) => error.to_string(),
    }
}
