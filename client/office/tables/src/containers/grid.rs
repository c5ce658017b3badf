//! A sheet in memory, in the same form for every container.

use std::collections::BTreeMap;
use std::ops::{Range, RangeInclusive};

use calamine::{ExcelDateTime, ExcelDateTimeType};

use super::budget::{Budget, CELL_COST, ITEM_COST, PART_COST};
use super::style::{Style, Time};
use crate::fault::{Fault, Problem};
use crate::{moments, numbers};

/// The number of columns that a sheet can have.
pub(crate) const MAX_COLUMNS: u32 = 16_384;
/// The number of times that a remark is charged, because it is copied while it is examined.
const COPIES: usize = 4;

/// A cell's row and column, both counted from 0.
pub(crate) type Position = (u32, u32);

/// A range of cells that a spreadsheet shows as one cell.
#[derive(Debug)]
pub(crate) struct Merge {
    pub(crate) first: Position,
    pub(crate) last: Position,
}

/// The reliability of a cell's text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Value,
    /// The stored result of a formula. [`Grid::finish`] decides whether it can be trusted.
    Result,
    /// A result that may be a placeholder, followed by its formula, as in `0=A1*2`.
    /// [`Grid::finish`] keeps one of the two.
    ZeroResult,
    /// The stored result of a formula, which may be out of date.
    Doubtful,
    /// A formula without a result. The text is the formula.
    NoResult,
}

/// A cell that is not empty.
#[derive(Debug)]
pub(crate) struct Cell {
    pub(crate) at: Position,
    pub(crate) kind: Kind,
    pub(crate) style: Style,
    text: Range<u32>,
}

/// A sheet. After [`Grid::finish`], its cells, merged ranges and hidden rows are sorted.
#[derive(Debug, Default)]
pub(crate) struct Grid {
    pub(crate) name: String,
    pub(crate) is_hidden: bool,
    pub(crate) is_from_1904: bool,
    /// Whether the file says that the stored results of formulas may be out of date.
    pub(super) is_stale: bool,
    pub(crate) cells: Vec<Cell>,
    pub(crate) merges: Vec<Merge>,
    pub(crate) hidden_rows: Vec<u32>,
    pub(crate) hidden_columns: Vec<RangeInclusive<u32>>,
    pub(crate) comments: BTreeMap<Position, String>,
    /// The texts outside the cells: text boxes, and print headers and footers.
    pub(crate) margins: Vec<String>,
    /// The text of all cells, concatenated.
    text: String,
}

impl Grid {
    pub(super) fn new(name: String, budget: &Budget) -> Result<Self, Fault> {
        budget.spend(PART_COST + ITEM_COST * name.len())?;
        Ok(Self { name, ..Self::default() })
    }

    pub(crate) fn text(&self, cell: &Cell) -> &str {
        &self.text[cell.text.start as usize..cell.text.end as usize]
    }

    /// Stores a cell, unless it is empty.
    pub(super) fn put(
        &mut self,
        at: Position,
        (kind, text): (Kind, &str),
        style: Style,
        budget: &Budget,
    ) -> Result<(), Fault> {
        if text.is_empty() {
            return Ok(());
        }
        if at.1 >= MAX_COLUMNS {
            return Err(too_wide(at.0));
        }
        budget.spend(CELL_COST + text.len() + ITEM_COST * usize::from(style.is_struck))?;
        // Doubling the capacity could take twice the budget.
        if self.cells.len() == self.cells.capacity() {
            self.cells.reserve_exact(self.cells.len() / 4 + 64);
        }
        if self.text.len() + text.len() > self.text.capacity() {
            self.text.reserve_exact(self.text.len() / 4 + text.len());
        }
        let offset = |text: &str| u32::try_from(text.len()).expect("the budget is below 4 GiB");
        let start = offset(&self.text);
        self.text.push_str(text);
        self.cells.push(Cell { at, kind, style, text: start..offset(&self.text) });
        Ok(())
    }

    /// Stores a formula's result. `is_dirty` means that this formula is marked for recalculation.
    ///
    /// Libraries that do not compute formulas store no result, 0 or an empty text. A template that
    /// a program has filled in keeps the zeros and empty texts of its blank state.
    pub(super) fn put_formula(
        &mut self,
        at: Position,
        (formula, result, is_dirty): (&str, Option<&str>, bool),
        style: Style,
        budget: &Budget,
    ) -> Result<(), Fault> {
        // A shared formula is stored only with its first cell.
        let formula = if formula.is_empty() { "…" } else { formula.trim_start_matches('=') };
        let is_zero = |result: &str| result.chars().all(|c| "0.,:- ".contains(c));
        let (kind, text) = match result {
            Some(result) if !is_zero(result) => (Kind::Result, result.to_owned()),
            Some(result) if !is_dirty => (Kind::ZeroResult, format!("{result}={formula}")),
            _ => (Kind::NoResult, format!("={formula}")),
        };
        self.put(at, (kind, &text), style, budget)
    }

    /// Decides which results of formulas are values. A mark for recalculation may follow the cells.
    fn judge_results(&mut self, is_stale: bool) {
        self.cells.retain_mut(|Cell { kind, text, .. }| {
            if *kind == Kind::ZeroResult {
                let result = self.text[text.start as usize..].bytes().take_while(|c| *c != b'=');
                let formula = result.fold(text.start, |offset, _| offset + 1);
                (*kind, *text) = match is_stale {
                    true => (Kind::NoResult, formula..text.end),
                    false => (Kind::Value, text.start..formula),
                };
            } else if *kind == Kind::Result {
                *kind = if is_stale { Kind::Doubtful } else { Kind::Value };
            }
            text.start < text.end
        });
    }

    /// Formats a stored number as it would appear in a text file.
    pub(super) fn spell(&self, number: f64, style: &Style) -> String {
        match style.format.as_ref().and_then(|format| format.time) {
            None => numbers::of_cell(number),
            Some(_) if (0.0..1.0).contains(&number) => moments::time_of_workbook(number),
            Some(Time::Duration) => number.to_string(),
            Some(Time::Moment) => {
                let kind = ExcelDateTimeType::DateTime;
                moments::of_workbook(ExcelDateTime::new(number, kind, self.is_from_1904))
            }
        }
    }

    pub(super) fn comment(
        &mut self,
        at: Position,
        text: &str,
        budget: &Budget,
    ) -> Result<(), Fault> {
        budget.spend(COPIES * (ITEM_COST + text.len()))?;
        if !text.trim().is_empty() {
            self.comments.entry(at).or_default().push_str(text.trim());
        }
        Ok(())
    }

    pub(super) fn margin(&mut self, text: &str, budget: &Budget) -> Result<(), Fault> {
        budget.spend(COPIES * (ITEM_COST + text.len()))?;
        if !text.trim().is_empty() {
            self.margins.push(text.trim().to_owned());
        }
        Ok(())
    }

    pub(super) fn print_header(&mut self, code: &str, budget: &Budget) -> Result<(), Fault> {
        let text = printed(code);
        let words = text.to_lowercase().replace("page", "").replace("of", "");
        let is_page_number = words.chars().all(|c| "第页共".contains(c) || !c.is_alphanumeric());
        if is_page_number { Ok(()) } else { self.margin(&text, budget) }
    }

    /// Sorts the sheet, and charges the cells that gaps and merged ranges will add to its rows.
    pub(super) fn finish(mut self, is_stale: bool, budget: &Budget) -> Result<Self, Fault> {
        self.judge_results(is_stale);
        self.cells.sort_unstable_by_key(|cell| (cell.at, cell.text.start));
        self.merges.retain(|merge| merge.first.0 <= merge.last.0 && merge.first.1 <= merge.last.1);
        self.merges.sort_unstable_by_key(|merge| merge.first);
        self.hidden_rows.sort_unstable();
        let rows = self.cells.chunk_by(|a, b| a.at.0 == b.at.0);
        let mut ends: Vec<Position> = rows.filter_map(|row| Some(row.last()?.at)).collect();
        for Merge { first, last } in &self.merges {
            let after = self.cells.partition_point(|cell| cell.at <= *first);
            let cell = self.cells[..after].last().filter(|cell| cell.at == *first);
            let width = (last.1 - first.1) as usize + 1;
            let top = ends.partition_point(|end| end.0 < first.0);
            for end in ends[top..].iter_mut().take_while(|end| end.0 <= last.0) {
                budget.spend(CELL_COST * width + cell.map_or(0, |cell| cell.text.len()))?;
                end.1 = end.1.max(last.1);
            }
        }
        let area: usize = ends.iter().map(|end| end.1 as usize + 1).sum();
        budget.spend(CELL_COST * area.saturating_sub(self.cells.len()))?;
        Ok(self)
    }
}

pub(crate) fn too_wide(row: u32) -> Fault {
    let cause = "this row's cells or merged ranges are wider than a sheet".to_owned();
    Fault::in_line(Problem::Workbook(cause), u64::from(row) + 1)
}

/// Removes the codes for positions, fonts and page numbers from a print header.
fn printed(header: &str) -> String {
    let (mut text, mut chars) = (String::new(), header.chars().peekable());
    while let Some(c) = chars.next() {
        if c != '&' {
            text.push(c);
            continue;
        }
        match chars.next() {
            Some('&') => text.push('&'),
            Some('"') => _ = chars.find(|c| *c == '"'),
            Some('K') => _ = chars.nth(5),
            Some('0'..='9') => _ = chars.next_if(char::is_ascii_digit),
            Some('L' | 'C' | 'R') => text.push(' '),
            _ => {}
        }
    }
    text
}
