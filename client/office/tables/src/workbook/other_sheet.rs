//! Checks that a sheet which is not read, such as a cover or instructions, can be left out.

use super::rows::Rows;
use crate::annotation::Annotation;
use crate::cells::Record;
use crate::column::{Column, Holds};
use crate::fault::{Fault, Problem};
use crate::footer::has_label;
use crate::header::{ABSENT, Search};
use crate::likeness::{fits, is_value, is_word_of};
use crate::review::{Review, Source};
use crate::row::Head;
use crate::units;

/// The number of values that make a row look like data, in a table that has this many columns of
/// values. Numbered instructions and lists of choices have fewer values in a row.
const DATA_VALUES: usize = 3;
/// The length from which a value identifies somebody, like a credit code, and so counts twice.
const IDENTIFIER_LENGTH: usize = 18;
/// The number of lines in which the title of a cover sheet is expected.
const TITLE_LINES: u64 = 10;

/// Refuses a sheet that has a row which may belong to the table, or that declares another unit.
pub(super) fn check(
    head: &Head,
    review: &mut Review,
    rows: &mut Rows<'_>,
    is_hidden: bool,
) -> Result<(), Fault> {
    let (search, mut record) =
        (Search::in_dialect(head.columns, head.dialect.clone()), Record::default());
    // The cells below an incomplete header that identify a row or have an amount.
    let mut telling: Vec<usize> = Vec::new();
    let mut boxes = rows.annotations();
    boxes.retain(
        |mark| matches!(mark, Annotation::TextBox(text) if text.lines().any(units::is_declaration)),
    );
    review.examine_marks(head, &boxes)?;
    while rows.next(&mut record)? {
        let text = record.joined();
        let place = || head.locate(Some(record.line), None, &text);
        // On a cover sheet, a statement such as 单位：万元 applies to the whole workbook.
        let is_labelled = |(label, unit)| units::is_heading(label) && units::is_any(unit);
        let filled = || record.cells().filter(|cell| !cell.trim().is_empty());
        if filled().any(units::is_declaration) || filled().zip(filled().skip(1)).any(is_labelled) {
            review.examine(head, Source::Title, &text, place())?;
        } else if record.line <= TITLE_LINES && !is_hidden && text.ends_with('表') {
            review.examine(head, Source::Caption, &text, place())?;
        }
        let named = record.cells().enumerate().filter_map(|(place, cell)| {
            let is_word = || head.columns.iter().any(|column| is_word_of(column, cell));
            Some((place, search.column(cell).filter(|_| !is_word())?))
        });
        let named: Vec<(usize, &Column)> = named.collect();
        let first = record.cells().find(|cell| !cell.trim().is_empty());
        // A row that names a column, or begins like a signature, describes the table.
        let is_description = !named.is_empty() || first.is_some_and(has_label);
        let has_values = || {
            telling.iter().any(|place| weight(&record, *place) > 0) || is_like_data(head, &record)
        };
        if fits(head.columns, &head.header.places, |place| record.cell(place))
            || (!is_description && has_values())
        {
            let problem = if is_hidden { Problem::HiddenSheet } else { Problem::OtherSheet };
            return Err(Fault::in_line(problem, record.line).finding(&record.text()));
        }
        if named.len() >= 2 && !record.cells().any(is_value) {
            let columns = named.iter().filter(|(_, column)| is_telling(column));
            telling = columns.map(|(place, _)| *place).collect();
        }
    }
    Ok(())
}

fn is_telling(column: &Column) -> bool {
    column.holds.is_amount() || (column.needed && matches!(column.holds, Holds::Code | Holds::Id))
}

/// Returns whether a row has as many values as a row of the table, in any order.
fn is_like_data(head: &Head, record: &Record) -> bool {
    let columns = head.columns.iter().zip(&head.header.places).filter(|(column, place)| {
        **place != ABSENT
            && !matches!(column.holds, Holds::Name | Holds::Text | Holds::Word(_) | Holds::Unit(_))
    });
    let least = columns.count().clamp(2, DATA_VALUES);
    let weights = || (0..record.width()).map(|place| weight(record, place));
    weights().filter(|weight| *weight > 0).count() >= 2 && weights().sum::<usize>() >= least
}

/// Returns how many values a cell counts for.
fn weight(record: &Record, place: usize) -> usize {
    let cell = record.cell(place).trim();
    let is_identifier = cell.len() >= IDENTIFIER_LENGTH && cell.chars().all(char::is_alphanumeric);
    match is_value(cell) {
        true => 1 + usize::from(is_identifier),
        false => usize::from(record.formula(place).is_some()),
    }
}
