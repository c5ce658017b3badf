//! Reads the rows below a table's header.

use std::collections::VecDeque;

use registry_wording::text;

use crate::cells::Record;
use crate::characters::key;
use crate::column::Holds;
use crate::dialect::SummaryFinder;
use crate::export::{Margins, TextRow};
use crate::fault::{Fault, Problem, REPORT_LIMIT, shortened};
use crate::footer::is_footer;
use crate::header::{ABSENT, Search};
use crate::note::Note;
use crate::review::{Review, Source, UnusedCells};
use crate::row::{Head, NormalizedCells, Rounded, Row};
use crate::scales::Scale;
use crate::table::{Origin, Take};
use crate::totals::{SUMMARY_LIMIT, Totals};
use crate::words;

/// Maximum memory for the rows that are read ahead, to find a unit below the table.
const LOOKAHEAD_BYTES: usize = 4 << 20;

/// The state of reading a table's rows.
struct Body<'h> {
    head: &'h Head,
    review: Review,
    unused: UnusedCells,
    cells: NormalizedCells,
    totals: Totals,
    finder: SummaryFinder,
    summaries: Vec<TextRow>,
    footers: Vec<TextRow>,
    is_in_footer: bool,
    faults: Vec<Fault>,
}

/// Passes each row of values to `take`, and accounts for all other rows.
pub(crate) fn read_rows(
    head: &Head,
    mut next: impl FnMut(&mut Record) -> Result<bool, Fault>,
    take: Take<'_>,
) -> Result<Origin, Fault> {
    let (mut record, mut ahead, mut size) = (Record::default(), VecDeque::new(), 0);
    let mut has_more = next(&mut record);
    while matches!(has_more, Ok(true)) && size < LOOKAHEAD_BYTES {
        if !record.is_blank() {
            size += record.size();
            ahead.push_back(std::mem::take(&mut record));
        }
        has_more = next(&mut record);
    }
    let stacked = ahead.front().map(|lower| Search::extend(head, lower)).transpose()?.flatten();
    if stacked.is_some() {
        ahead.pop_front();
    }
    let mut body = Body::new(stacked.as_ref().unwrap_or(head));
    body.find_units(ahead.make_contiguous(), matches!(has_more, Ok(false)))?;
    let mut goes_on = ahead.into_iter().all(|record| body.read(&record, take));
    while goes_on && matches!(has_more, Ok(true)) {
        goes_on = record.is_blank() || body.read(&record, take);
        has_more = next(&mut record);
    }
    body.faults.extend(has_more.err());
    body.finish()
}

impl<'h> Body<'h> {
    fn new(head: &'h Head) -> Self {
        Self {
            head,
            review: Review::new(head),
            unused: UnusedCells::new(head),
            cells: NormalizedCells::default(),
            totals: Totals::new(head),
            finder: SummaryFinder::new(head),
            summaries: Vec::new(),
            footers: Vec::new(),
            is_in_footer: false,
            faults: Vec::new(),
        }
    }

    /// Applies the units above the table, and those below it if `rows` reach the end of the file.
    fn find_units(&mut self, rows: &[Record], is_whole: bool) -> Result<(), Fault> {
        let head = self.head;
        if let Some(units) = rows.first().filter(|row| head.is_row_of_units(row)) {
            self.apply_row_of_units(units)?;
        }
        self.review.examine_head(head)?;
        let mut footers =
            rows.iter().rev().take_while(|row| is_whole && is_footer(head, row, true));
        footers.try_for_each(|row| self.examine_footer(row))
    }

    fn examine_footer(&mut self, record: &Record) -> Result<(), Fault> {
        let place = self.head.locate(Some(record.line), None, &record.text());
        self.review.examine(self.head, Source::Footer, &record.joined(), place).map(drop)
    }

    fn apply_row_of_units(&mut self, record: &Record) -> Result<(), Fault> {
        let (head, mut scales) = (self.head, self.review.scales.clone());
        for column in head.amount_columns() {
            let cell = record.cell(head.header.places[column]);
            if words::is_none(cell) {
                continue;
            }
            let scale = Scale::parse(cell, &head.columns[column].holds).filter(|scale| {
                (scale.shift == 0 || head.converts())
                    && scales.get(column).is_none_or(|known| known.shift == scale.shift)
            });
            let refuse = || head.fault(record, column, Problem::RowOfUnits);
            scales.own[column] = Some(scale.ok_or_else(refuse)?);
        }
        let rescaled = self.review.rescale(scales);
        rescaled.map_err(|problem| head.in_row(record, problem).finding(&record.text()))
    }

    /// Reads a row that is not blank. Returns whether reading goes on.
    fn read(&mut self, record: &Record, take: Take<'_>) -> bool {
        if let Err(fault) = self.read_any(record, take) {
            self.faults.extend(fault.into_all());
        }
        self.faults.len() < self.head.fault_limit
    }

    fn read_any(&mut self, record: &Record, take: Take<'_>) -> Result<(), Fault> {
        let (head, line) = (self.head, record.line);
        if self.finder.is_summary(head, record) {
            let row = self.margin_row(record)?;
            self.summaries.push(row);
            return self.examine_footer(record);
        }
        head.fence(record).map_or(Ok(()), Err)?;
        let is_units = head.is_row_of_units(record);
        self.is_in_footer = !is_units && is_footer(head, record, self.is_in_footer);
        if self.is_in_footer {
            self.review.show(Note::Footer { line, text: shortened(&record.text()) });
            if head.dialect.is_some() {
                let row = self.margin_row(record)?;
                self.footers.push(row);
            }
            return self.examine_footer(record);
        }
        if is_units {
            self.review.show(Note::RowOfUnits { line, text: shortened(&record.text()) });
            return self.apply_row_of_units(record);
        }
        if is_header(head, record) || (!self.review.is_settled && numbers_columns(head, record)) {
            return Ok(());
        }
        self.review.is_settled = true;
        let scales = self.unused.scales(head, record, &mut self.review)?;
        let scales = scales.unwrap_or(&self.review.scales);
        match head.spell(record, scales, &mut self.cells) {
            Ok(()) => {
                self.unused.review(head, record, &mut self.review)?;
                self.totals.add(&self.cells);
                take(&Row { head, record, cells: &self.cells })
            }
            // The caller checks the totals of an export, which its dialect must therefore name.
            Err(fault) if matches!(fault.problem, Problem::Total) && head.dialect.is_none() => {
                self.totals.state(head, record, scales).ok_or(fault)?;
                self.review.show(Note::Total { line });
                let place = head.locate(Some(line), None, &record.text());
                self.review.examine(head, Source::Total, &record.joined(), place).map(drop)
            }
            Err(fault) => Err(fault),
        }
    }

    /// Copies a row for the [`Margins`], unless they are full.
    fn margin_row(&self, record: &Record) -> Result<TextRow, Fault> {
        if self.summaries.len() + self.footers.len() == SUMMARY_LIMIT {
            let why = text!("a table can have at most {SUMMARY_LIMIT} rows of totals");
            let problem = Problem::Unusable { why, remedy: "export fewer rows".to_owned() };
            return Err(self.head.in_row(record, problem).finding(&record.text()));
        }
        Ok(TextRow::of(record))
    }

    fn finish(mut self) -> Result<Origin, Fault> {
        let (head, header) = (self.head, &self.head.header);
        // A bad row is missing from the sums.
        if self.faults.is_empty() {
            self.faults.extend(self.totals.check(head).take(REPORT_LIMIT));
        }
        self.faults.truncate(head.fault_limit);
        Fault::gather(self.faults)?;
        let conversions = self.cells.conversions.iter().map(|(column, scale)| {
            let heading = head.heading(*column).replace(['\r', '\n'], "");
            let (from, to) = (scale.from.clone(), scale.to.to_owned());
            match self.totals.sum(*column) {
                Some(total) => Note::Converted { heading, from, to, total },
                None => Note::ConvertedRate { heading, from, to },
            }
        });
        let mut notes: Vec<Note> = conversions.collect();
        let date = header.date.filter(|_| self.cells.has_joined_date);
        let date = date.map(|place| &header.headings[place]);
        let left_out = header.left_out.iter().filter(|heading| Some(*heading) != date);
        let left_out: Vec<&str> = left_out.map(String::as_str).collect();
        if !left_out.is_empty() {
            notes.push(Note::LeftOut(left_out.join(", ")));
        }
        if let Rounded::Perhaps(note) = self.cells.rounded {
            notes.push(note);
        }
        let places = head.columns.iter().zip(&header.places).filter(|(_, at)| **at != ABSENT);
        let places = places.map(|(column, place)| (column.name, *place)).collect();
        let (titles, headings) = (header.titles.clone(), header.headings.clone());
        let (summaries, footers) = (self.summaries, self.footers);
        let unknown = self.unused.unknown.into_values().collect();
        let margins = Margins { titles, summaries, footers, unknown, headings, places };
        Ok(Origin { head: head.clone(), notes, margins, review: self.review })
    }
}

/// Returns whether a row only numbers the columns, as 甲, 乙, 1, 2 does in a statistical form. One of
/// the characters must be in a column of codes, because 甲 could also be a name.
fn numbers_columns(head: &Head, record: &Record) -> bool {
    let is_label = |cell: &str| ["栏次", "甲", "乙", "丙", "丁", "戊"].contains(&cell);
    let numbers = record.cells().filter(|cell| !cell.is_empty() && !is_label(cell));
    let mut columns = head.columns.iter().zip(&head.header.places);
    columns.any(|(column, at)| matches!(column.holds, Holds::Code) && is_label(record.cell(*at)))
        && numbers.zip(1_u32..).all(|(cell, number)| key(cell) == number.to_string())
}

/// Returns whether a row repeats the header, as on each page of a printed table.
fn is_header(head: &Head, record: &Record) -> bool {
    let mut headings = head.header.headings.iter().enumerate();
    headings.all(|(place, heading)| record.cell(place).trim() == heading)
        && key(&record.text()) == key(&head.header.headings.concat())
}
