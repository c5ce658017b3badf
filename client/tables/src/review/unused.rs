//! Reviews the cells of a data row that are not read.

use std::collections::HashSet;

use super::wording::{self, has_any};
use super::{Review, Source, mentions};
use crate::cells::Record;
use crate::characters::{key, typed};
use crate::doubt::Concern;
use crate::fault::{Fault, Problem, shortened};
use crate::header::ABSENT;
use crate::headings::split_unit;
use crate::note::Note;
use crate::row::Head;
use crate::scales::Scales;
use crate::units::{self, Unit, folded};
use crate::words;

/// Harmless texts are remembered, so that each is classified only once. A text is added while its
/// length times the number of texts is below this limit, which leaves room for every firm's name.
const MEMORY_LIMIT: usize = 4 << 20;

/// The meaning of a column that is not read, judged by its heading.
enum Kind {
    Unnamed,
    Units,
    Year,
    Remarks,
    /// Any entry withdraws or corrects its row, as under 是否作废.
    Flag,
    /// A "no" withdraws its row, as under 是否发放.
    Approval,
    /// An amount replaces the amount that is read, as under 调整后配额量.
    Replacement,
    /// The heading resembles those of the columns at these places.
    Similar(Vec<usize>),
    Other,
}

pub(crate) struct UnusedCells {
    /// The place and the kind of each column that may matter.
    columns: Vec<(usize, Kind)>,
    harmless: HashSet<String>,
    harmless_remarks: HashSet<String>,
    /// The cells with which the last row stated units, and the scales that they give.
    last_units: Option<(Vec<String>, Scales)>,
    /// The note about the first cell without a heading.
    pub(crate) unnamed: Option<Note>,
}

impl UnusedCells {
    pub(crate) fn new(head: &Head) -> Self {
        let headings = head.header.headings.iter().enumerate();
        let unused = headings.filter(|(place, _)| !head.header.places.contains(place));
        let columns =
            unused.filter_map(|(place, name)| Some((place, kind(head, place, name)?))).collect();
        Self {
            columns,
            harmless: HashSet::new(),
            harmless_remarks: HashSet::new(),
            last_units: None,
            unnamed: None,
        }
    }

    /// Reviews a row. Returns its scales if the row states units of its own.
    pub(crate) fn review(
        &mut self,
        head: &Head,
        record: &Record,
        review: &mut Review,
    ) -> Result<Option<&Scales>, Fault> {
        let beyond = (head.header.headings.len()..record.width()).map(|at| (at, &Kind::Unnamed));
        let (mut stated, line) = (Vec::new(), Some(record.line));
        for (place, kind) in self.columns.iter().map(|(at, kind)| (*at, kind)).chain(beyond) {
            let cell = record.cell(place).trim();
            let is_known = || self.last_units.iter().flat_map(|of| &of.0).any(|unit| unit == cell);
            let concern = match kind {
                _ if cell.is_empty() => continue,
                Kind::Other if is_plain(cell) || self.harmless.contains(cell) => continue,
                Kind::Units if is_known() || units::is_any(cell) => {
                    stated.push(cell);
                    continue;
                }
                Kind::Unnamed if is_unit(cell) => {
                    stated.push(cell);
                    continue;
                }
                Kind::Remarks | Kind::Unnamed if is_second_amount(head, record, place) => {
                    Some(Concern::Remark)
                }
                _ => concern(head, record, kind, cell),
            };
            if let Some(concern) = concern {
                review.doubt(concern, head.locate(line, Some(place), cell));
                continue;
            }
            if matches!(kind, Kind::Unnamed) && self.unnamed.is_none() {
                self.unnamed = Some(Note::NoHeading { line: record.line, found: shortened(cell) });
            }
            let (source, harmless) = match kind {
                Kind::Remarks | Kind::Unnamed => (Source::Remark, &mut self.harmless_remarks),
                _ => (Source::Cell, &mut self.harmless),
            };
            if (is_plain(cell) && !cell.ends_with('t')) || harmless.contains(cell) {
                continue;
            }
            if review.examine(head, source, cell, head.locate(line, Some(place), cell))? {
                if matches!(kind, Kind::Remarks) && !words::is_none(cell) {
                    review.show(Note::Remark { line: record.line, text: shortened(cell) });
                }
                if harmless.len() * (cell.len() + size_of::<String>()) < MEMORY_LIMIT {
                    harmless.insert(cell.to_owned());
                }
            }
        }
        if stated.is_empty() {
            return Ok(None);
        }
        if self.last_units.as_ref().is_none_or(|(cells, _)| *cells != stated) {
            let scales = scales(head, record, &stated, review)?;
            self.last_units = Some((stated.into_iter().map(str::to_owned).collect(), scales));
        }
        Ok(self.last_units.as_ref().map(|(_, scales)| scales))
    }
}

/// Returns whether a cell is a number, a date or a code, as most cells of a large file are.
fn is_plain(cell: &str) -> bool {
    let is_prose = cell.contains(' ') && cell.contains(|c: char| c.is_ascii_alphabetic());
    cell.is_ascii() && cell.contains(|c: char| c.is_ascii_digit()) && !is_prose
}

/// Returns whether a bare number is probably the correction of an amount to its left, because the
/// two differ by at most a factor of 2. Only a year's files count, since a trade's remark is often
/// the number of an order.
fn is_second_amount(head: &Head, record: &Record, place: usize) -> bool {
    let number = |place: usize| record.cell(place).trim().replace(',', "").parse::<f64>().ok();
    let Some(other) = head.options.year.and_then(|_| number(place)) else { return false };
    let places = head.amount_columns().map(|column| head.header.places[column]);
    let amounts: Vec<f64> = places.filter(|at| *at < place).filter_map(number).collect();
    !amounts.contains(&other) && amounts.iter().any(|it| (it / 2.0..=it * 2.0).contains(&other))
}

/// Returns whether a cell without a heading is a unit, as opposed to a letter or to 1000吨.
fn is_unit(cell: &str) -> bool {
    let is_quantity = cell.starts_with(char::is_numeric) && !folded(cell).contains('^');
    cell.len() > 1 && !is_quantity && units::is_any(cell)
}

/// Returns the doubt that a cell raises because of its heading.
fn concern(head: &Head, record: &Record, kind: &Kind, cell: &str) -> Option<Concern> {
    let is_empty = |place: &usize| words::is_none(record.cell(*place));
    let is_entry = || cell.contains(['√', '✓', '✔']) || !words::is_denial(cell);
    match kind {
        Kind::Units => mentions::looks_like_unit(&folded(cell)).then_some(Concern::Unit),
        Kind::Year => {
            let is_other = !typed(cell).contains(&head.options.year?.to_string());
            (is_other && !words::is_none(cell)).then_some(Concern::Period)
        }
        Kind::Flag if is_entry() => Some(Concern::Column),
        Kind::Approval if !is_entry() => Some(Concern::Column),
        Kind::Replacement if is_entry() || cell.starts_with('0') => {
            let mut read = head.amount_columns().map(|at| record.cell(head.header.places[at]));
            read.all(|amount| amount.trim() != cell).then_some(Concern::Column)
        }
        Kind::Similar(places) if places.iter().any(is_empty) && is_entry() => Some(Concern::Column),
        _ => None,
    }
}

/// Adds the units that a row states to the units of the table.
fn scales(
    head: &Head,
    record: &Record,
    cells: &[&str],
    review: &mut Review,
) -> Result<Scales, Fault> {
    let mut scales = review.scales.clone();
    for cell in cells {
        let is_understood = match Unit::parse(cell) {
            Some(unit) => scales.declare(head, unit, cell, ""),
            None if head.has_money() => Err(Problem::Currency),
            None => Ok(true),
        };
        if !is_understood.map_err(|problem| head.in_row(record, problem).finding(cell))? {
            review.doubt(Concern::Unit, head.locate(Some(record.line), None, cell));
        }
    }
    Ok(scales)
}

/// Returns `None` for a column that is harmless whatever its cells contain.
fn kind(head: &Head, place: usize, heading: &str) -> Option<Kind> {
    let text = folded(heading);
    let columns = head.columns.iter().zip(&head.header.places);
    let columns = columns.filter(|(column, _)| !wording::describes(&text, column));
    let similar = columns.filter(|(column, place)| {
        (!column.needed && wording::resembles(&text, column))
            || (**place == ABSENT && wording::shares_subject(&text, column))
    });
    let similar: Vec<usize> = similar.map(|(_, place)| *place).collect();
    // The parts of a total column have the total's name after their own.
    let is_part = head.amount_columns().any(|column| {
        let (total, _) = split_unit(head.heading(column));
        !head.header.groups.is_empty() && heading.contains(&format!(" {total}"))
    });
    // After 回收量, for example, a column of units may belong to that unused quantity.
    let follows_unused = place.checked_sub(1).is_some_and(|left| {
        !head.header.places.contains(&left) && head.header.headings[left].ends_with('量')
    });
    let flags = [wording::WITHDRAWALS, &["豁免", "是否关停"]];
    let is_encumbered = text.starts_with("其中") && has_any(&text, &["冻结", "质押"]);
    let question = text.split_once("是否").map(|(_, rest)| split_unit(rest).0);
    let is_actual = wording::PAYMENTS.iter().any(|it| text.starts_with(it));
    Some(match key(heading).as_str() {
        "" => Kind::Unnamed,
        "单位" | "计量单位" if follows_unused => Kind::Remarks,
        _ if units::is_heading(heading) => Kind::Units,
        // An export's layout chooses its columns, and payers write what they like in the others.
        _ if head.dialect.is_some() => {
            has_any(&text, &["状态", "status"]).then_some(Kind::Other)?
        }
        name if wording::YEARS.contains(&name) => Kind::Year,
        _ if is_encumbered || flags.iter().any(|words| has_any(&text, words)) => Kind::Flag,
        _ if question.is_some_and(|word| wording::APPROVALS.contains(&word)) => Kind::Approval,
        _ if has_any(&text, wording::REPLACEMENTS) || (is_actual && similar.is_empty()) => {
            Kind::Replacement
        }
        _ if has_any(&text, wording::REMARKS) => Kind::Remarks,
        _ if has_any(&text, wording::IDENTITIES) => return None,
        _ if !similar.is_empty() && !is_part => Kind::Similar(similar),
        _ => Kind::Other,
    })
}
