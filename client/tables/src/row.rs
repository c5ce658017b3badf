//! A data row, with every cell normalized to the form that the registry reads.

use std::cell::Cell;
use std::rc::Rc;

use crate::cells::{Mark, Record};
use crate::characters::{key, typed};
use crate::column::{Column, Holds};
use crate::dialect::Dialect;
use crate::fault::{Fault, Problem};
use crate::footer::has_values;
use crate::header::{ABSENT, Header};
use crate::moments::{self, DayCount};
use crate::note::Note;
use crate::numbers::{self, Commas, looks_rounded};
use crate::{units, words};

/// Words that mark a row of totals.
const TOTALS: [&str; 13] = [
    "合计",
    "总计",
    "小计",
    "共计",
    "总和",
    "汇总",
    "合计数",
    "本页合计",
    "total",
    "totals",
    "grandtotal",
    "subtotal",
    "sum",
];

/// Maximum length in bytes of a cell that marks a total, including blanks and punctuation.
const LONGEST_TOTAL: usize = 30;

/// The context that all rows of a table share.
#[derive(Debug)]
pub(crate) struct Head {
    pub(crate) columns: &'static [Column],
    pub(crate) dialect: Option<Rc<Dialect>>,
    pub(crate) header: Header,
    pub(crate) sheet: Option<String>,
    pub(crate) commas: Commas,
    pub(crate) days: Option<DayCount>,
}

/// The normalized cells of a row, by column.
#[derive(Debug, Default)]
pub(crate) struct NormalizedCells {
    text: String,
    ends: Vec<usize>,
    /// The index of the column after the most recently requested column. The next lookup starts
    /// there.
    next: Cell<usize>,
    /// Whether the long identifiers in all rows so far look as if a spreadsheet rounded them.
    pub(crate) rounded: Rounded,
    /// Whether any row so far took a timestamp's date from a separate column.
    pub(crate) has_joined_date: bool,
}

/// Tracks whether all long numeric identifiers so far look rounded.
#[derive(Debug, Default)]
pub(crate) enum Rounded {
    #[default]
    NoneSeen,
    Perhaps(Note),
    No,
}

/// A row of a table.
#[derive(Debug)]
pub struct Row<'a> {
    pub(crate) head: &'a Head,
    pub(crate) record: &'a Record,
    pub(crate) cells: &'a NormalizedCells,
}

impl Row<'_> {
    /// Returns the line on which the row starts, counting from 1. In a workbook, this is the row of
    /// the sheet.
    #[must_use]
    pub fn line(&self) -> u64 {
        self.record.line
    }

    /// Returns a cell's normalized text, or an empty string for an unknown column.
    ///
    /// Depending on the column, this is digits with at most one point, `2021-12-16`,
    /// `2021-12-16T09:30:00.000+08:00`, a month such as `2021-07` or `07`, a word from the column's
    /// list, capital letters and digits, or a name. Text that cannot be normalized is returned as
    /// typed.
    #[must_use]
    pub fn text(&self, column: &str) -> &str {
        let Some(place) = self.place(column) else { return "" };
        let begin = place.checked_sub(1).map_or(0, |before| self.cells.ends[before]);
        &self.cells.text[begin..self.cells.ends[place]]
    }

    /// Returns the column's name in the file's header, or an empty string if the file omits the
    /// column.
    #[must_use]
    pub fn heading(&self, column: &str) -> &str {
        self.place(column).map_or("", |place| self.head.heading(place))
    }

    /// Returns a column's index. Callers mostly request columns in order, so the search starts at
    /// the next column.
    fn place(&self, column: &str) -> Option<usize> {
        let (columns, next) = (self.head.columns, self.cells.next.get());
        let mut places = (next..columns.len()).chain(0..next);
        let place = places.find(|place| columns[*place].name == column)?;
        self.cells.next.set(place + 1);
        Some(place)
    }

    /// Builds the fault for a cell whose value the table does not accept, with advice on correcting
    /// it.
    pub fn refuse(&self, column: &str, remedy: impl Into<String>) -> Fault {
        let remedy = remedy.into();
        self.fault(
            column,
            match self.text(column) {
                "" => Problem::Empty { remedy },
                _ => Problem::Value { remedy },
            },
        )
    }

    /// Builds a fault located at a cell of this row.
    #[must_use]
    pub fn fault(&self, column: &str, problem: Problem) -> Fault {
        let place = self.head.columns.iter().position(|known| known.name == column);
        match place {
            Some(place) => self.head.fault(self.record, place, problem),
            None => Fault::in_line(problem, self.record.line),
        }
    }
}

impl Head {
    /// Normalizes the row's cells into `cells`, each according to its column's type.
    pub(crate) fn spell(&self, record: &Record, cells: &mut NormalizedCells) -> Result<(), Fault> {
        cells.text.clear();
        cells.ends.clear();
        for unit in self.header.units.iter().map(|place| record.cell(*place)) {
            if let Some(problem) = units::refused(unit, self.columns) {
                return Err(self.in_row(record, problem).finding(unit));
            }
        }
        if let Some(fault) = self.no_values(record) {
            return Err(fault);
        }
        let mut lacking = None;
        for (place, column) in self.columns.iter().enumerate() {
            let (begin, of_row) = (cells.text.len(), self.header.places[place]);
            let joined = self.join_date(record, &column.holds, of_row)?;
            cells.has_joined_date |= joined.is_some();
            let cell = joined.as_deref().unwrap_or_else(|| record.cell(of_row));
            let rewritten = self.dialect.as_ref().and_then(|of| of.rewrite(column, cell));
            let cell = rewritten.as_deref().unwrap_or(cell);
            let spelled = check_marks(record, of_row, &column.holds)
                .and_then(|()| self.normalize_cell(&column.holds, cell, &mut cells.text));
            // If this is a row of totals, report that fact instead of an error about its empty or
            // non-numeric cells.
            if let Err(problem) = spelled {
                return Err(self
                    .total(record, true)
                    .unwrap_or_else(|| self.fault(record, place, problem)));
            }
            let is_needed = column.needed && of_row != ABSENT;
            if is_needed && cells.text.len() == begin && lacking.is_none() {
                lacking = Some(place);
            }
            if matches!(column.holds, Holds::Id) {
                self.watch(record, place, &cells.text[begin..], &mut cells.rounded);
            }
            cells.ends.push(cells.text.len());
        }
        if let Some(total) = self.total(record, lacking.is_some()) {
            return Err(total);
        }
        match lacking {
            Some(place) => {
                let remedy = "fill in the cell, or remove the row".to_owned();
                Err(self.fault(record, place, Problem::Empty { remedy }))
            }
            None => Ok(()),
        }
    }

    /// Returns the whole timestamp if a cell has only its time and another column has its date.
    fn join_date(
        &self,
        record: &Record,
        holds: &Holds,
        place: usize,
    ) -> Result<Option<String>, Fault> {
        let (Holds::Moment, Some(of_date)) = (holds, self.header.date) else { return Ok(None) };
        if !moments::is_time(record.cell(place)) {
            return Ok(None);
        }
        let (cell, mut date) = (record.cell(of_date), String::new());
        let checked = check_marks(record, of_date, &Holds::Date)
            .and_then(|()| self.normalize_cell(&Holds::Date, cell, &mut date));
        let joined = format!("{date} {}", typed(record.cell(place)));
        let problem = match checked {
            Ok(()) if moments::is_timestamp(&joined) => return Ok(Some(joined)),
            Ok(()) => {
                Problem::Value { remedy: "write the year first, as in 2021-07-21".to_owned() }
            }
            Err(problem) => problem,
        };
        let fault = self.in_row(record, problem).in_column(None, &self.header.headings[of_date]);
        Err(fault.finding(record.formula(of_date).unwrap_or(cell)))
    }

    fn normalize_cell(&self, holds: &Holds, cell: &str, to: &mut String) -> Result<(), Problem> {
        if words::is_not_computed(cell) {
            return Err(Problem::NotComputed);
        }
        match holds {
            Holds::Name => words::name(cell, to),
            Holds::Word(words) | Holds::Unit(words) => {
                words::word(cell, words, to);
                Ok(())
            }
            Holds::Code => words::code(cell, to),
            Holds::Id | Holds::Tonnes | Holds::Grams => numbers::whole(cell, self.commas, to),
            Holds::Yuan => numbers::yuan(cell, self.commas, to),
            Holds::Figure(_) => numbers::figure(cell, self.commas, to).map_err(of_figure),
            Holds::Month => moments::month(cell, self.days, to),
            Holds::Date => moments::date(cell, self.days, to),
            Holds::Moment => moments::moment_of_cell(cell, self.days, to),
        }
    }

    /// Returns a fault if this row is not data, but a Markdown fence, a remark about another unit, or
    /// a row of units that the columns do not accept.
    pub(crate) fn no_values(&self, record: &Record) -> Option<Fault> {
        let filled = || record.cells().map(str::trim).filter(|cell| !cell.is_empty());
        if self.is_row_of_units(record) {
            if let Some(multiple) = filled().find(|cell| units::is_multiple(cell)) {
                return Some(self.in_row(record, Problem::Unit).finding(multiple));
            }
            let (column, _) = self.amounts(record).find(|(column, cell)| {
                !key(cell).is_empty() && !units::is_unit_of(&self.columns[*column].holds, cell)
            })?;
            return Some(self.fault(record, column, Problem::RowOfUnits));
        }
        let only = filled().next().filter(|_| filled().nth(1).is_none())?;
        let problem = match only.starts_with("```") || only.starts_with("~~~") {
            true => Problem::Fence,
            false => units::refused_in_remark(only, self.columns)?,
        };
        (!has_values(self, record)).then(|| self.in_row(record, problem).finding(only))
    }

    /// Returns whether a row has no values, but a unit in a column of amounts.
    pub(crate) fn is_row_of_units(&self, record: &Record) -> bool {
        // Fast path: an amount that starts with a digit is a value, as in most rows.
        let is_text = |cell: &str| cell.starts_with(|c: char| !c.is_ascii_digit());
        self.amounts(record).any(|(_, cell)| is_text(cell) && units::is_any(cell))
            && !has_values(self, record)
    }

    /// Returns the index and the cell of each column of amounts.
    fn amounts<'r>(&self, record: &'r Record) -> impl Iterator<Item = (usize, &'r str)> {
        let places = self.header.places.iter().enumerate();
        let places = places.filter(|(column, _)| self.columns[*column].holds.is_amount());
        places.map(|(column, place)| (column, record.cell(*place)))
    }

    /// Returns a fault if this row is a total of other rows.
    ///
    /// The first non-empty cell must be a word such as 合计. If that cell is in a name column, it
    /// could be a real name, so the row must also be incomplete. In a row that is incomplete,
    /// or that merged cells complete, the word may be in any cell.
    fn total(&self, record: &Record, is_lacking: bool) -> Option<Fault> {
        if is_lacking || record.has_repeated_cells() {
            let is_total = |cell: &&str| {
                let word = key(cell.split(['(', '（', ':', '：']).next().unwrap_or_default());
                TOTALS.contains(&&*word) || word.ends_with("合计") || word.ends_with("小计")
            };
            if let Some(word) = record.cells().find(is_total) {
                return Some(self.in_row(record, Problem::Total).finding(word));
            }
        }
        // Fast path: most rows start with a digit or a long code, and so cannot be a total.
        let first = record.cell(0);
        if first.len() > LONGEST_TOTAL || first.starts_with(|c: char| c.is_ascii_digit()) {
            return None;
        }
        let mut cells = record.cells().enumerate();
        let (place, first) = cells.find(|(_, cell)| !cell.trim().is_empty())?;
        if first.len() > LONGEST_TOTAL || !TOTALS.contains(&&*key(first)) {
            return None;
        }
        let column = self.header.places.iter().position(|of_column| *of_column == place);
        let is_name = column.is_none_or(|column| matches!(self.columns[column].holds, Holds::Name));
        (!is_name).then(|| self.in_row(record, Problem::Total).finding(first))
    }

    /// Checks whether a long identifier looks as if a spreadsheet rounded it, and updates
    /// `rounded`.
    fn watch(&self, record: &Record, place: usize, number: &str, rounded: &mut Rounded) {
        if number.len() <= 15 || matches!(rounded, Rounded::No) {
            return;
        }
        if !looks_rounded(number) {
            *rounded = Rounded::No;
        } else if matches!(rounded, Rounded::NoneSeen) {
            let heading = self.heading(place).to_owned();
            let found = number.to_owned();
            *rounded = Rounded::Perhaps(Note::MayBeRounded { heading, found, line: record.line });
        }
    }

    fn heading(&self, column: usize) -> &str {
        let place = self.header.places.get(column);
        place.and_then(|place| self.header.headings.get(*place)).map_or("", String::as_str)
    }

    /// Builds a fault located at a column's cell.
    pub(crate) fn fault(&self, record: &Record, column: usize, problem: Problem) -> Fault {
        let place = self.header.places.get(column).copied().unwrap_or(ABSENT);
        let name = self.columns.get(column).map(|column| column.name);
        let fault = self.in_row(record, problem).in_column(name, self.heading(column));
        match fault.problem {
            Problem::Empty { .. } | Problem::Merged => fault,
            _ => fault.finding(record.formula(place).unwrap_or_else(|| record.cell(place))),
        }
    }

    pub(crate) fn in_row(&self, record: &Record, problem: Problem) -> Fault {
        Fault::in_line(problem, record.line).in_sheet(self.sheet.as_ref())
    }
}

/// Replaces the advice to write two decimals, which would make a person round a measured value.
fn of_figure(problem: Problem) -> Problem {
    let Problem::PointOrThousands = problem else { return problem };
    let remedy = "remove the point if it separates thousands, or else add a zero, as in 23.0760";
    Problem::Unusable { why: problem.to_string(), remedy: remedy.to_owned() }
}

/// Refuses a workbook's cell whose text may not be the value that a person sees in it.
fn check_marks(record: &Record, place: usize, holds: &Holds) -> Result<(), Problem> {
    record.marks(place).try_for_each(|mark| match mark {
        Mark::NoResult(_) => Err(Problem::NoResult),
        Mark::Format(format) if format.applies_to(holds) => {
            Err(Problem::NumberFormat(format.code.clone()))
        }
        // An amount that is merged over several rows may be their total, or apply to each of them.
        Mark::MergedDown if holds.is_amount() => Err(Problem::Merged),
        Mark::MergedAcross => Err(Problem::Merged),
        Mark::Format(_) | Mark::MergedDown => Ok(()),
    })
}
