//! Checks the totals and counts that a table states against its entries.

use std::collections::BTreeMap;

use anyhow::Result;
use registry_client::amount::format_fen;
use registry_presentation::say;
use registry_tables::{Margins, plain_amount};

use super::labels::{self, LabelledValue};
use crate::layout::{Label, Layout};
use crate::statement::{Position, parse_amount};

/// An entry's share in the totals.
pub(super) struct Turnover {
    pub(super) line: u64,
    pub(super) fen: i64,
    /// Whether the amount is on the credit side. A red-ink credit is a negative amount there.
    pub(super) is_credit: bool,
    /// Whether the entry is booked, and in CNY.
    pub(super) is_booked: bool,
}

/// The sums in fen and the counts of some entries.
#[derive(Clone, Copy, Default)]
struct Sums {
    credit_fen: i64,
    debit_fen: i64,
    credits: i64,
    debits: i64,
}

impl Sums {
    fn plus(mut self, entry: &Turnover) -> Self {
        let (fen, count) = match entry.is_credit {
            true => (&mut self.credit_fen, &mut self.credits),
            false => (&mut self.debit_fen, &mut self.debits),
        };
        (*fen, *count) = (*fen + entry.fen, *count + 1);
        self
    }

    /// Returns the values that a figure with this label may have, without their signs.
    fn values(self, label: Label) -> [i64; 2] {
        let value = match label {
            Label::CreditTotal => self.credit_fen,
            Label::DebitTotal => self.debit_fen,
            Label::CreditCount => self.credits,
            Label::DebitCount => self.debits,
            Label::Count => self.credits + self.debits,
            // The total of a single column of amounts may be net or gross.
            Label::TotalRow | Label::BankAccount | Label::Currency => {
                return [self.credit_fen + self.debit_fen, self.credit_fen - self.debit_fen];
            }
        };
        [value; 2]
    }
}

/// A total in fen, or a count.
struct Figure<'m> {
    label: Label,
    heading: &'m str,
    value: i64,
}

/// Checks every figure, and returns the first line of totals in which no figure could be read.
///
/// A figure must match the whole table, all entries above it, or the entries since the previous
/// totals. It may count all rows or only the booked rows, because banks do both.
pub(super) fn check(
    margins: &Margins,
    layout: &Layout,
    entries: &[Turnover],
    file: &Position,
) -> Result<Option<u64>> {
    let figures = figures(margins, layout);
    let add = |[all, booked]: [Sums; 2], entry: &Turnover| {
        [all.plus(entry), if entry.is_booked { booked.plus(entry) } else { booked }]
    };
    let empty = [Sums::default(); 2];
    let (whole, mut above, mut section) = (entries.iter().fold(empty, add), empty, empty);
    let mut rest = entries;
    for (&line, figures) in &figures {
        let (new, later) = rest.split_at(rest.partition_point(|entry| entry.line < line));
        if !new.is_empty() {
            (above, section) = (new.iter().fold(above, add), new.iter().fold(empty, add));
        }
        let scopes = match later.len() == entries.len() {
            true => [whole; 3],
            false => [above, section, whole],
        };
        rest = later;
        for figure in figures {
            let mut values = scopes.as_flattened().iter().flat_map(|of| of.values(figure.label));
            if !values.any(|value| value.abs() == figure.value.abs()) {
                let column = figure.heading.to_owned();
                let position = Position { line: Some(line), column, ..file.clone() };
                return Err(position.refuse(
                    mismatch(figure, scopes[0][0].values(figure.label)[0].abs()),
                    "export the statement again, with all its rows and in the bank's order",
                ));
            }
        }
    }
    let is_checked = |line: u64| figures.contains_key(&line);
    let has_digits = |cell: &String| cell.contains(|c: char| c.is_ascii_digit());
    let mut rows = margins.summaries.iter().filter(|row| row.cells.iter().any(has_digits));
    Ok(rows.find(|row| !is_checked(row.line)).map(|row| row.line))
}

fn is_count(label: Label) -> bool {
    matches!(label, Label::CreditCount | Label::DebitCount | Label::Count)
}

fn mismatch(figure: &Figure<'_>, expected: i64) -> String {
    if is_count(figure.label) {
        let stated = figure.value;
        return say!("the stated number of entries is {stated}, but the table has {expected}");
    }
    let [stated, expected] = [figure.value.abs(), expected].map(format_fen);
    say!("the stated total is {stated} yuan, but the entries add up to {expected} yuan")
}

/// Returns the figures of the titles and the summaries, by line.
fn figures<'m>(margins: &'m Margins, layout: &Layout) -> BTreeMap<u64, Vec<Figure<'m>>> {
    let mut figures: BTreeMap<u64, Vec<Figure<'m>>> = BTreeMap::new();
    let labelled = [&margins.titles, &margins.summaries].map(|rows| labels::find(rows, layout));
    for LabelledValue { label, heading, value, line } in labelled.into_iter().flatten() {
        let is_figure = label.is_total() && label != Label::TotalRow;
        if let Some(value) = number(value, label).filter(|_| is_figure) {
            figures.entry(line).or_default().push(Figure { label, heading, value });
        }
    }
    // A row without labelled figures has its totals in the columns of amounts.
    for row in &margins.summaries {
        let in_columns = margins.places.iter().filter_map(|&(column, place)| {
            let label = match column {
                "credit_yuan" => Label::CreditTotal,
                "debit_yuan" => Label::DebitTotal,
                "amount_yuan" => Label::TotalRow,
                _ => return None,
            };
            let value = number(row.cells.get(place)?, label)?;
            Some(Figure { label, heading: &margins.headings[place], value })
        });
        figures.entry(row.line).or_insert_with(|| in_columns.collect());
    }
    figures.retain(|_, figures| !figures.is_empty());
    figures
}

/// Parses the count, or the amount in fen, with which a text begins.
fn number(text: &str, label: Label) -> Option<i64> {
    let word = text.split_whitespace().next()?.trim_start_matches(['¥', '￥']);
    let plain = plain_amount(word.trim_end_matches(['元', '笔', '条', '，', '；']))?;
    match is_count(label) {
        true => plain.parse::<u32>().ok().map(i64::from),
        false => parse_amount(&plain, Position::default).ok(),
    }
}
