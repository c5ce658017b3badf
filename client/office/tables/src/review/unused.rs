//! Accounts for the columns that the table does not define.
//!
//! Such a column is understood, or the user has declared it harmless, or its first value stops the
//! import. The words of a heading never make a column harmless.

use std::collections::BTreeMap;

use super::Review;
use crate::cells::Record;
use crate::characters::{key, typed};
use crate::column::Holds;
use crate::doubt::Concern;
use crate::fault::{Fault, Place, Problem};
use crate::headings::{is_for_information, split_unit};
use crate::row::Head;
use crate::scales::Scales;
use crate::units::{self, Unit, folded};
use crate::{moments, words};

/// The number of an unknown column's different values that its doubt quotes.
const QUOTED_VALUES: usize = 6;
/// Headings of a column that states each row's year.
const YEAR_HEADINGS: &[&str] =
    &["年度", "年份", "配额年度", "履约年度", "所属年度", "排放年度", "year", "vintage"];

/// The meaning of a column that the table does not define.
#[derive(Clone, Copy)]
enum Kind {
    Unnamed,
    Units,
    Year(i32),
    RowNumbers,
    /// The dates for a separate column of times.
    Dates,
    Unknown,
}

pub(crate) struct UnusedCells {
    /// The place and the kind of each column that is not declared harmless.
    columns: Vec<(usize, Kind)>,
    /// The quoted values of each unknown column, by the column's place.
    quoted: BTreeMap<usize, Vec<String>>,
    /// The cells with which the last row stated units, and the scales that they give.
    last_units: Option<(Vec<String>, Scales)>,
    /// The first value that is not understood in each column, by the column's place.
    pub(crate) unknown: BTreeMap<usize, Place>,
}

impl UnusedCells {
    pub(crate) fn new(head: &Head) -> Self {
        let headings = head.header.headings.iter().enumerate();
        let unused = headings.filter(|(place, _)| !head.header.places.contains(place));
        let columns =
            unused.filter_map(|(place, name)| Some((place, kind(head, place, name)?))).collect();
        Self { columns, quoted: BTreeMap::new(), last_units: None, unknown: BTreeMap::new() }
    }

    /// Returns a row's scales if the row states units of its own.
    pub(crate) fn scales(
        &mut self,
        head: &Head,
        record: &Record,
        review: &mut Review,
    ) -> Result<Option<&Scales>, Fault> {
        let is_known = |cell| self.last_units.iter().flat_map(|of| &of.0).any(|unit| unit == cell);
        let units = cells(&self.columns, head, record).filter(|(_, kind, cell)| match kind {
            Kind::Units => is_known(*cell) || units::is_any(cell),
            Kind::Unnamed => is_unit(cell),
            _ => false,
        });
        let stated: Vec<&str> = units.map(|(.., cell)| cell).collect();
        if stated.is_empty() {
            return Ok(None);
        }
        if self.last_units.as_ref().is_none_or(|(cells, _)| *cells != stated) {
            let scales = scales(head, record, &stated, review)?;
            self.last_units = Some((stated.into_iter().map(str::to_owned).collect(), scales));
        }
        Ok(self.last_units.as_ref().map(|(_, scales)| scales))
    }

    /// Records the cells of a row of values that are not understood.
    pub(crate) fn review(
        &mut self,
        head: &Head,
        record: &Record,
        review: &mut Review,
    ) -> Result<(), Fault> {
        for (place, kind, cell) in cells(&self.columns, head, record) {
            let located = || head.locate(Some(record.line), Some(place), cell);
            match kind {
                _ if words::is_none(cell) && !words::is_not_computed(cell) => continue,
                Kind::Units if units::is_any(cell) => continue,
                Kind::Unnamed if is_unit(cell) || is_declared(head, "") => continue,
                Kind::RowNumbers if cell.bytes().all(|byte| byte.is_ascii_digit()) => continue,
                Kind::Dates if has_bare_time(head, record) => continue,
                Kind::Year(year) => {
                    if !typed(cell).contains(&year.to_string()) {
                        review.doubt(Concern::Period, located());
                    }
                    continue;
                }
                _ => {}
            }
            let first = self.unknown.entry(place).or_insert_with(located);
            // The caller refuses an export with an unknown column, which cannot be confirmed.
            if head.dialect.is_some() || head.options.skips_unknown_columns {
                continue;
            }
            // The person who confirms a column of 正常 must also see the one 作废 far down in it.
            let quoted = self.quoted.entry(place).or_default();
            if quoted.len() <= QUOTED_VALUES && !quoted.iter().any(|it| it == cell) {
                quoted.push(cell.to_owned());
                match quoted.len() {
                    1 => review.doubt(Concern::Column, first.clone()),
                    ..=QUOTED_VALUES => review.quote_further(first, cell),
                    _ => review.quote_further(first, "…"),
                }
            }
        }
        Ok(())
    }
}

/// Returns a row's filled cells in these columns and beyond the header. A formula without a result
/// counts as filled.
fn cells<'r>(
    columns: &[(usize, Kind)],
    head: &Head,
    record: &'r Record,
) -> impl Iterator<Item = (usize, Kind, &'r str)> {
    let beyond = (head.header.headings.len()..record.width()).map(|place| (place, Kind::Unnamed));
    columns.iter().copied().chain(beyond).filter_map(|(place, kind)| {
        let cell = record.formula(place).unwrap_or_else(|| record.cell(place).trim());
        (!cell.is_empty()).then_some((place, kind, cell))
    })
}

/// Returns whether a cell without a heading is a unit, as opposed to a letter or to 1000吨.
fn is_unit(cell: &str) -> bool {
    let is_quantity = cell.starts_with(char::is_numeric) && !folded(cell).contains('^');
    cell.len() > 1 && !is_quantity && units::is_any(cell)
}

/// Returns whether a row's timestamp has no date of its own.
fn has_bare_time(head: &Head, record: &Record) -> bool {
    head.columns.iter().zip(&head.header.places).any(|(column, place)| {
        matches!(column.holds, Holds::Moment) && moments::is_time(record.cell(*place))
    })
}

/// Returns whether the user has declared the column with this heading harmless.
fn is_declared(head: &Head, heading: &str) -> bool {
    match &head.dialect {
        Some(dialect) => dialect.ignored.iter().any(|it| dialect.key(it) == dialect.key(heading)),
        None => is_for_information(heading),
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

/// Returns `None` for a column that is declared harmless, or is a part of a total that is read.
fn kind(head: &Head, place: usize, heading: &str) -> Option<Kind> {
    // The parts of a total column have the total's name after their own.
    let is_part = head.amount_columns().any(|column| {
        let (total, _) = split_unit(head.heading(column));
        !head.header.groups.is_empty() && split_unit(heading).0.ends_with(&format!(" {total}"))
    });
    // After 回收量, for example, a column of units may belong to that unused quantity.
    let follows_unused = place.checked_sub(1).is_some_and(|left| {
        let (name, _) = split_unit(&head.header.headings[left]);
        !head.header.places.contains(&left) && name.trim_end().ends_with('量')
    });
    let name = key(heading);
    Some(match head.options.year {
        _ if name.is_empty() => Kind::Unnamed,
        _ if is_part || is_declared(head, heading) => return None,
        _ if units::is_heading(heading) && !follows_unused => Kind::Units,
        _ if head.header.date == Some(place) => Kind::Dates,
        _ if heading.rsplit(' ').next() == Some("序号") => Kind::RowNumbers,
        Some(year) if YEAR_HEADINGS.contains(&&*name) => Kind::Year(year),
        _ => Kind::Unknown,
    })
}
