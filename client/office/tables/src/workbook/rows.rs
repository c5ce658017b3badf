//! Turns a sheet's cells into rows, as a spreadsheet shows them.

use std::collections::BTreeMap;

use super::colours;
use crate::annotation::Annotation;
use crate::cells::{Mark, Record};
use crate::characters::is_blank;
use crate::containers::grid::{Cell, Grid, Kind, MAX_COLUMNS, Merge, too_wide};
use crate::fault::Fault;
use crate::header::Header;
use crate::note::Note;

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
pub(super) struct Rows<'g> {
    grid: &'g Grid,
    /// The cells below the current row.
    cells: &'g [Cell],
    /// The cells below the header.
    values: &'g [Cell],
    /// The merged ranges that begin below the current row.
    later_merges: &'g [Merge],
    /// The merged ranges that reach the current row, each with the content of its first cell.
    merges: Vec<(&'g Merge, Content)>,
    /// The hidden rows so far that are not blank: their number, and the line of the first.
    hidden: Option<(u64, u64)>,
    /// For each column, the first line with a formula whose stored result may be out of date.
    doubtful: BTreeMap<usize, u64>,
}

impl<'g> Rows<'g> {
    pub(super) fn new(grid: &'g Grid) -> Self {
        let (cells, later_merges) = (&grid.cells, &grid.merges);
        let (merges, doubtful) = (Vec::new(), BTreeMap::new());
        Self { grid, cells, values: cells, later_merges, merges, hidden: None, doubtful }
    }

    /// Returns the marks and texts that the sheet shows beside its values.
    pub(super) fn annotations(&self) -> Vec<Annotation> {
        let grid = self.grid;
        let struck = grid
            .cells
            .iter()
            .filter(|cell| cell.style.is_struck && !grid.text(cell).chars().all(is_blank));
        let struck = struck.map(|Cell { at, .. }| Annotation::Struck {
            line: u64::from(at.0) + 1,
            place: at.1 as usize,
        });
        let comments = grid.comments.iter().map(|(at, text)| Annotation::Comment {
            line: u64::from(at.0) + 1,
            place: at.1 as usize,
            text: text.clone(),
        });
        struck
            .chain(comments)
            .chain(grid.margins.iter().cloned().map(Annotation::TextBox))
            .collect()
    }

    /// Forgets the rows up to the header, so that a merged heading is not repeated as a value.
    pub(super) fn begin_values(&mut self) {
        self.merges.clear();
        self.doubtful.clear();
        (self.hidden, self.values) = (None, self.cells);
    }

    fn is_hidden_column(&self, place: usize) -> bool {
        let mut ranges = self.grid.hidden_columns.iter();
        u32::try_from(place).is_ok_and(|place| ranges.any(|range| range.contains(&place)))
    }

    /// Returns notes about values that were read, but that a spreadsheet may not show.
    pub(super) fn notes(&self, header: &Header) -> Vec<Note> {
        let mut notes = Vec::new();
        notes.extend(self.hidden.map(|(count, line)| Note::HiddenRows { count, line }));
        let hidden = header.places.iter().filter(|place| self.is_hidden_column(**place));
        let hidden: Vec<&str> = hidden.map(|place| header.headings[*place].as_str()).collect();
        if !hidden.is_empty() {
            notes.push(Note::HiddenColumns(hidden.join(", ")));
        }
        let doubtful = header.places.iter().filter_map(|place| self.doubtful.get(place));
        notes.extend(doubtful.min().map(|line| Note::StoredResults { line: *line }));
        notes.extend(colours::note(self.values, &header.places));
        notes
    }

    pub(super) fn next(&mut self, record: &mut Record) -> Result<bool, Fault> {
        let Some(cells) = self.cells.chunk_by(|a, b| a.at.0 == b.at.0).next() else {
            return Ok(false);
        };
        self.cells = &self.cells[cells.len()..];
        let (row, mut contents) = (cells[0].at.0, Vec::new());
        for cell in cells {
            *slot(&mut contents, cell.at.1) = self.content(cell);
        }
        self.merge(row, &mut contents)?;
        record.begin(u64::from(row) + 1);
        for Content { text, marks } in contents {
            record.push_marked(&text, marks);
        }
        if !record.is_blank() && self.grid.hidden_rows.binary_search(&row).is_ok() {
            self.hidden.get_or_insert((0, record.line)).0 += 1;
        }
        Ok(true)
    }

    fn content(&mut self, cell: &Cell) -> Content {
        let text = self.grid.text(cell).to_owned();
        match cell.kind {
            Kind::NoResult | Kind::ZeroResult => {
                return Content { text: String::new(), marks: vec![Mark::NoResult(text)] };
            }
            Kind::Doubtful | Kind::Result => {
                self.doubtful.entry(cell.at.1 as usize).or_insert(u64::from(cell.at.0) + 1);
            }
            Kind::Value => {}
        }
        let format = cell.style.format.as_ref().and_then(|format| format.misleading.clone());
        // Zero is the same amount in every unit.
        let format = format.filter(|_| text != "0" && !text.chars().all(is_blank));
        Content { text, marks: format.map(Mark::Format).into_iter().collect() }
    }

    /// Replaces the cells that merged ranges cover. A row without content of its own stays blank.
    fn merge(&mut self, row: u32, contents: &mut Vec<Content>) -> Result<(), Fault> {
        let count = self.later_merges.partition_point(|merge| merge.first.0 <= row);
        for merge in self.later_merges.split_off(..count).unwrap_or_default() {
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

/// Returns a column's cell, and adds the empty cells that the file omits before it.
fn slot(contents: &mut Vec<Content>, column: u32) -> &mut Content {
    let column = column as usize;
    contents.resize_with(contents.len().max(column + 1), Content::default);
    &mut contents[column]
}
