//! Turns a sheet's cells into rows, as a spreadsheet shows them.

use std::collections::BTreeMap;
use std::io::Cursor;

use calamine::{DataRef, XlsxCellFormulaMetadataRecord, XlsxCellReader, XlsxFormulaMetadata};

use super::broken;
use super::layout::{Layout, Merge};
use crate::cells::{Mark, Record};
use crate::characters::is_blank;
use crate::fault::{Fault, Problem};
use crate::header::Header;
use crate::note::Note;
use crate::{moments, numbers};

/// A cell with its formula. Without the formula, a cell that was never computed would look empty.
type Cell<'b> = XlsxCellFormulaMetadataRecord<'b>;
type Cells<'b, 'f> = XlsxCellReader<'b, Cursor<&'f [u8]>>;

/// The number of columns that a sheet can have.
const MAX_COLUMNS: u32 = 16_384;

/// The content of one cell.
#[derive(Clone, Debug, Default)]
struct Content {
    text: String,
    marks: Vec<Mark>,
}

impl Content {
    fn is_empty(&self) -> bool {
        let is_formula = |mark: &Mark| matches!(mark, Mark::NoResult(_));
        self.text.chars().all(is_blank) && !self.marks.iter().any(is_formula)
    }
}

/// Iterates over a sheet's rows that have cells.
pub(super) struct Rows<'b, 'f> {
    /// The cell reader. It is set to `None` after the last cell, because the reader must not be
    /// called past its end.
    cells: Option<Cells<'b, 'f>>,
    /// The first cell of the next row.
    ahead: Option<Cell<'b>>,
    layout: Layout,
    awaits_computing: bool,
    /// The merged ranges that reach the current row, each with the content of its first cell.
    merges: Vec<(Merge, Content)>,
    /// The hidden rows so far that are not blank: their number, and the line of the first.
    hidden: Option<(u64, u64)>,
    /// For each column, the first line with a formula whose stored result may be out of date.
    doubtful: BTreeMap<usize, u64>,
}

impl<'b, 'f> Rows<'b, 'f> {
    pub(super) fn new(cells: Cells<'b, 'f>, layout: Layout, awaits_computing: bool) -> Self {
        let (cells, merges, doubtful) = (Some(cells), Vec::new(), BTreeMap::new());
        Self { cells, ahead: None, layout, awaits_computing, merges, hidden: None, doubtful }
    }

    /// Forgets the rows up to the header, so that a merged heading is not repeated as a value.
    pub(super) fn begin_values(&mut self) {
        self.merges.clear();
        self.doubtful.clear();
        self.hidden = None;
    }

    /// Returns notes about values that were read, but that a spreadsheet may not show.
    pub(super) fn notes(&self, header: &Header) -> Vec<Note> {
        let mut notes = Vec::new();
        notes.extend(self.hidden.map(|(count, line)| Note::HiddenRows { count, line }));
        let is_hidden = |place: &&usize| {
            let mut ranges = self.layout.hidden_columns.iter();
            u32::try_from(**place).is_ok_and(|place| ranges.any(|range| range.contains(&place)))
        };
        let hidden = header.places.iter().filter(is_hidden);
        let hidden: Vec<&str> = hidden.map(|place| header.headings[*place].as_str()).collect();
        if !hidden.is_empty() {
            notes.push(Note::HiddenColumns(hidden.join(", ")));
        }
        let doubtful = header.places.iter().filter_map(|place| self.doubtful.get(place));
        notes.extend(doubtful.min().map(|line| Note::StoredResults { line: *line }));
        notes
    }

    fn next_cell(&mut self) -> Result<Option<Cell<'b>>, Fault> {
        let Some(cells) = &mut self.cells else { return Ok(None) };
        let next = cells.next_cell_with_formula_metadata().map_err(broken)?;
        if next.is_none() {
            self.cells = None;
        }
        Ok(next)
    }

    pub(super) fn next(&mut self, record: &mut Record) -> Result<bool, Fault> {
        if self.ahead.is_none() {
            self.ahead = self.next_cell()?;
        }
        let Some(row) = self.ahead.as_ref().map(|cell| cell.pos.0) else { return Ok(false) };
        let mut contents = Vec::new();
        while let Some(cell) = self.ahead.take_if(|cell| cell.pos.0 == row) {
            if cell.pos.1 >= MAX_COLUMNS {
                return Err(too_wide(row));
            }
            *slot(&mut contents, cell.pos.1) = self.content(&cell);
            self.ahead = self.next_cell()?;
        }
        self.merge(row, &mut contents)?;
        record.begin(u64::from(row) + 1);
        for Content { text, marks } in contents {
            record.push_marked(&text, marks);
        }
        if !record.is_blank() && self.layout.hidden_rows.binary_search(&row).is_ok() {
            self.hidden.get_or_insert((0, record.line)).0 += 1;
        }
        Ok(true)
    }

    fn content(&mut self, cell: &Cell<'_>) -> Content {
        let mut content = Content { text: text(&cell.value), marks: Vec::new() };
        let is_zero = content.text == "0";
        if let Some((_, format)) = self.layout.formats.pop_front_if(|(at, _)| *at == cell.pos) {
            // Zero is the same amount in every unit.
            content.marks.extend((!is_zero && !content.is_empty()).then_some(Mark::Format(format)));
        }
        let Some(formula) = &cell.formula else { return content };
        // Libraries that do not compute formulas store either no result or the placeholder 0.
        if matches!(cell.value, DataRef::Empty) || (self.awaits_computing && is_zero) {
            return Content { text: String::new(), marks: vec![Mark::NoResult(shown(formula))] };
        }
        if self.awaits_computing {
            self.doubtful.entry(cell.pos.1 as usize).or_insert(u64::from(cell.pos.0) + 1);
        }
        content
    }

    /// Replaces the cells that merged ranges cover. A row without content of its own stays blank.
    fn merge(&mut self, row: u32, contents: &mut Vec<Content>) -> Result<(), Fault> {
        while let Some(merge) = self.layout.merges.pop_front_if(|merge| merge.first.0 <= row) {
            let first = contents.get(merge.first.1 as usize).filter(|_| merge.first.0 == row);
            self.merges.push((merge, first.cloned().unwrap_or_default()));
        }
        self.merges.retain(|(merge, _)| merge.last.0 >= row);
        // Ranges may not overlap. If thousands did, each row would take gigabytes of memory.
        let width = |merge: &Merge| u64::from(merge.last.1.saturating_sub(merge.first.1)) + 1;
        if self.merges.iter().map(|(merge, _)| width(merge)).sum::<u64>() > MAX_COLUMNS.into() {
            return Err(too_wide(row));
        }
        let covered = |merge: &Merge| {
            let (first, last) = (merge.first, merge.last.1.min(MAX_COLUMNS));
            (first.1..=last).filter(move |column| (row, *column) != first)
        };
        // A covered cell may still store an old value, which no spreadsheet shows.
        for column in self.merges.iter().flat_map(|(merge, _)| covered(merge)) {
            *slot(contents, column) = Content::default();
        }
        if self.merges.is_empty() || contents.iter().all(Content::is_empty) {
            return Ok(());
        }
        for (merge, first) in self.merges.iter().filter(|(_, first)| !first.is_empty()) {
            for column in covered(merge) {
                let content = slot(contents, column);
                if column == merge.first.1 {
                    content.clone_from(first);
                    content.marks.push(Mark::MergedDown);
                } else {
                    content.marks.push(Mark::MergedAcross);
                }
            }
        }
        Ok(())
    }
}

fn too_wide(row: u32) -> Fault {
    let cause = "this row's cells or merged ranges are wider than a sheet".to_owned();
    Fault::in_line(Problem::Workbook(cause), u64::from(row) + 1)
}

/// Returns a column's cell, and adds the empty cells that the file omits before it.
fn slot(contents: &mut Vec<Content>, column: u32) -> &mut Content {
    let column = column as usize;
    contents.resize_with(contents.len().max(column + 1), Content::default);
    &mut contents[column]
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
pub(crate) fn text(value: &DataRef<'_>) -> String {
    match value {
        DataRef::Empty => String::new(),
        DataRef::String(text) | DataRef::DateTimeIso(text) | DataRef::DurationIso(text) => {
            text.clone()
        }
        DataRef::SharedString(text) => (*text).to_owned(),
        DataRef::Int(number) => number.to_string(),
        DataRef::Float(number) => numbers::of_cell(*number),
        DataRef::Bool(is_true) => if *is_true { "TRUE" } else { "FALSE" }.to_owned(),
        DataRef::DateTime(time) if (0.0..1.0).contains(&time.as_f64()) => {
            moments::time_of_workbook(time.as_f64())
        }
        DataRef::DateTime(moment) if moment.is_datetime() => moments::of_workbook(*moment),
        DataRef::DateTime(duration) => duration.as_f64().to_string(),
        DataRef::Error(error) => error.to_string(),
    }
}
