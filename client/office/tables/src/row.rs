//! A data row, with every cell normalized to the form that the registry reads.

use std::cell::Cell;
use std::rc::Rc;

use registry_wording::text;

use crate::cells::{Mark, Record};
use crate::characters::typed;
use crate::column::{Column, Holds};
use crate::dialect::{Dialect, is_dated_export_row};
use crate::fault::{Fault, Place, Problem, REPORT_LIMIT, shortened};
use crate::footer::{has_label, has_values, is_number};
use crate::header::{ABSENT, Header};
use crate::moments::{self, DayCount};
use crate::note::Note;
use crate::numbers::{self, Commas, looks_rounded};
use crate::scales::{Scale, Scales};
use crate::table::Options;
use crate::{likeness, totals, units, words};

/// Maximum length in bytes of a cell that marks a total, including blanks and punctuation.
const LONGEST_TOTAL: usize = 30;

/// The context that all rows of a table share.
#[derive(Clone, Debug)]
pub(crate) struct Head {
    pub(crate) columns: &'static [Column],
    pub(crate) dialect: Option<Rc<Dialect>>,
    pub(crate) header: Header,
    pub(crate) sheet: Option<String>,
    pub(crate) commas: Commas,
    pub(crate) days: Option<DayCount>,
    pub(crate) options: Options,
    /// The number of faults after which reading stops.
    pub(crate) fault_limit: usize,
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
    /// The conversions in all rows so far, each with its column.
    pub(crate) conversions: Vec<(usize, Rc<Scale>)>,
}

impl NormalizedCells {
    pub(crate) fn get(&self, column: usize) -> &str {
        let begin = column.checked_sub(1).map_or(0, |before| self.ends[before]);
        &self.text[begin..self.ends[column]]
    }

    fn record_conversion(&mut self, column: usize, scale: Rc<Scale>) {
        let is_new = scale.shift != 0 && !self.conversions.contains(&(column, Rc::clone(&scale)));
        if is_new && self.conversions.len() < REPORT_LIMIT {
            self.conversions.push((column, scale));
        }
    }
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
        self.place(column).map_or("", |place| self.cells.get(place))
    }

    /// Returns the text of a cell that grants something, such as the reason for an exemption. A
    /// word for "none" is returned as an empty string, and so is a name such as 否 or 不豁免.
    #[must_use]
    pub fn stated(&self, column: &str) -> &str {
        let Some(place) = self.place(column) else { return "" };
        let (text, holds) = (self.cells.get(place), &self.head.columns[place].holds);
        let is_denied =
            matches!(holds, Holds::Name) && (words::is_denial(text) || words::is_placeholder(text));
        if is_denied || words::is_none(text) { "" } else { text }
    }

    /// Builds the fault for a word that its column does not have. It lists the allowed values.
    #[must_use]
    pub fn refuse_word(&self, column: &str) -> Fault {
        let words = match self.place(column).map(|place| &self.head.columns[place].holds) {
            Some(Holds::Word(words) | Holds::Unit(words)) => *words,
            _ => &[],
        };
        let is_shown = |name: &&&str| self.head.options.is_chinese && !name.is_ascii();
        let names = words.iter().map(|(word, also)| *also.iter().find(is_shown).unwrap_or(word));
        let values = names.collect::<Vec<_>>().join(", ");
        self.refuse(column, text!("write one of these values: {values}"))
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
    pub(crate) fn spell(
        &self,
        record: &Record,
        scales: &Scales,
        cells: &mut NormalizedCells,
    ) -> Result<(), Fault> {
        cells.text.clear();
        cells.ends.clear();
        let mut faults = Vec::new();
        for (place, column) in self.columns.iter().enumerate() {
            let (begin, of_row) = (cells.text.len(), self.header.places[place]);
            let joined = self.join_date(record, &column.holds, of_row)?;
            cells.has_joined_date |= joined.is_some();
            let cell = joined.as_deref().unwrap_or_else(|| record.cell(of_row));
            let rewritten = self.dialect.as_ref().and_then(|of| of.rewrite(column, cell));
            let cell = rewritten.as_deref().unwrap_or(cell);
            match self.read_cell(record, place, cell, scales, &mut cells.text) {
                Ok(Some(scale)) => cells.record_conversion(place, scale),
                Ok(None) if column.needed && of_row != ABSENT && cells.text.len() == begin => {
                    let remedy = "fill in the cell, or remove the row".to_owned();
                    faults.push(self.fault(record, place, Problem::Empty { remedy }));
                }
                Ok(None) => {}
                Err(problem) => faults.push(self.fault(record, place, problem)),
            }
            if matches!(column.holds, Holds::Id) {
                self.watch(record, place, &cells.text[begin..], &mut cells.rounded);
            }
            cells.ends.push(cells.text.len());
        }
        // The empty or non-numeric cells of a row of totals are not faults.
        let whole =
            self.total(record, !faults.is_empty()).or_else(|| self.caption(record, &faults));
        whole.map_or_else(|| Fault::gather(faults), Err)
    }

    /// Returns one fault for a row that is a single merged text, instead of a fault for each cell.
    fn caption(&self, record: &Record, faults: &[Fault]) -> Option<Fault> {
        faults.iter().find(|fault| matches!(fault.problem, Problem::Merged))?;
        let mut texts = record.cells().filter(|cell| !cell.is_empty());
        let text = texts.next().filter(|_| !has_values(self, record))?;
        let problem = Problem::Unusable {
            why: "this row has a text instead of values".to_owned(),
            remedy: "delete this row, and any rows below it that must not be imported".to_owned(),
        };
        texts.all(|cell| cell == text).then(|| self.in_row(record, problem).finding(text))
    }

    /// Appends a cell's normalized text. Returns the scale if the cell's amount was converted.
    #[inline]
    pub(crate) fn read_cell(
        &self,
        record: &Record,
        column: usize,
        cell: &str,
        scales: &Scales,
        to: &mut String,
    ) -> Result<Option<Rc<Scale>>, Problem> {
        let definition = &self.columns[column];
        let holds = &definition.holds;
        if !matches!(holds, Holds::Text) {
            check_marks(record, self.header.places[column], holds)?;
        }
        if holds.is_amount()
            && let Some(scale) = self.convert(record, column, scales, to).map_err(of_figure)?
        {
            return Ok(Some(scale));
        }
        if definition.needed || !self.says_none(definition, cell) {
            self.normalize_cell(holds, cell, to)?;
        }
        Ok(None)
    }

    /// Returns whether an optional cell is read as empty. This excludes whole amounts, because an
    /// empty amount can mean "as much as possible".
    fn says_none(&self, column: &Column, cell: &str) -> bool {
        matches!(column.holds, Holds::Name | Holds::Code | Holds::Word(_) | Holds::Figure(_))
            && self.dialect.is_none()
            && words::is_none(cell)
            && !words::is_not_computed(cell)
            && !likeness::is_word_of(column, cell)
    }

    /// Returns whether units are converted. A bank's export in 万元 is not exact to the fen.
    pub(crate) fn converts(&self) -> bool {
        self.dialect.is_none()
    }

    pub(crate) fn has_money(&self) -> bool {
        self.columns.iter().any(|column| matches!(column.holds, Holds::Yuan))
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
        match holds {
            Holds::Text => words::name(&cell.replace(char::is_control, " "), to),
            _ if words::is_not_computed(cell) => Err(Problem::NotComputed),
            // The rows may have been sorted since, so the cell above need not be the intended one.
            Holds::Name if self.dialect.is_none() && words::is_ditto(cell) => Err(Problem::Value {
                remedy: "write the value itself instead of referring to another cell".to_owned(),
            }),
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

    /// Returns a fault if this row is a Markdown fence.
    pub(crate) fn fence(&self, record: &Record) -> Option<Fault> {
        let first = record.cell(0).trim_start();
        let is_fence =
            (first.starts_with("```") || first.starts_with("~~~")) && !has_values(self, record);
        is_fence.then(|| self.in_row(record, Problem::Fence).finding(first))
    }

    /// Returns whether a row has no values, but a unit in a column of amounts. A row that begins
    /// with a label such as 单位： is a remark on the whole table instead.
    pub(crate) fn is_row_of_units(&self, record: &Record) -> bool {
        let is_labelled = |cell: &str| cell.contains([':', '：']) && has_label(cell);
        let mut amounts = self.amount_columns().map(|at| record.cell(self.header.places[at]));
        !has_values(self, record)
            && amounts.any(units::is_any)
            && !record.cells().find(|cell| !cell.is_empty()).is_some_and(is_labelled)
    }

    /// Returns the index of each column of amounts that the file has.
    pub(crate) fn amount_columns(&self) -> impl Iterator<Item = usize> {
        let is_read =
            |at: &usize| self.columns[*at].holds.is_amount() && self.header.places[*at] != ABSENT;
        (0..self.columns.len()).filter(is_read)
    }

    /// Returns a fault if this row is a total of other rows.
    ///
    /// The first non-empty cell must be a word such as 合计. If that cell is in a name column, it
    /// could be a real name, so the row must also be incomplete or count its firms, as 3家 does. In a row that is incomplete,
    /// or that merged cells complete, the word may be in any cell.
    fn total(&self, record: &Record, is_lacking: bool) -> Option<Fault> {
        if is_dated_export_row(self, record) {
            return None;
        }
        let is_anywhere = is_lacking || record.has_repeated_cells();
        let label =
            is_anywhere.then(|| record.cells().find(|cell| totals::is_label(cell))).flatten();
        // No installation, month or item is called 小计, so such a row is a total even if complete.
        let label = label.or_else(|| {
            let is_possible = self.dialect.is_none() && record.contains('计');
            let cells =
                is_possible.then_some(&self.header.places)?.iter().map(|at| record.cell(*at));
            cells
                .filter(|cell| !cell.is_ascii())
                .find(|cell| totals::is_word(cell) || cell.ends_with("小计"))
        });
        if let Some(label) = label {
            return Some(self.in_row(record, Problem::Total).finding(label));
        }
        // Fast path: most rows start with a digit or a long code, and so cannot be a total.
        let first = record.cell(0);
        if first.len() > LONGEST_TOTAL || first.starts_with(|c: char| c.is_ascii_digit()) {
            return None;
        }
        let mut cells = record.cells().enumerate();
        let (place, first) = cells.find(|(_, cell)| !cell.trim().is_empty())?;
        if first.len() > LONGEST_TOTAL || !totals::is_label(first) {
            return None;
        }
        let column = self.header.places.iter().position(|of_column| *of_column == place);
        let is_name = column
            .is_none_or(|column| matches!(self.columns[column].holds, Holds::Name | Holds::Text));
        let is_count =
            |cell: &str| cell.trim_start_matches('共').strip_suffix('家').is_some_and(is_number);
        (!is_name || record.cells().any(is_count))
            .then(|| self.in_row(record, Problem::Total).finding(first))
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

    /// Returns the location of a text in this sheet. `place` is the index of its cell.
    pub(crate) fn locate(&self, line: Option<u64>, place: Option<usize>, text: &str) -> Place {
        let heading =
            place.and_then(|at| self.header.headings.get(at)).cloned().unwrap_or_default();
        let found = (!text.is_empty()).then(|| shortened(text));
        Place { sheet: self.sheet.clone(), line, heading, found, ..Place::default() }
    }

    pub(crate) fn heading(&self, column: usize) -> &str {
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
        // An amount that is merged over several rows may be their total, or apply to each of them.
        Mark::MergedDown if holds.is_amount() => Err(Problem::Merged),
        Mark::MergedAcross => Err(Problem::Merged),
        Mark::Format(_) | Mark::MergedDown => Ok(()),
    })
}
