//! Adds up the columns of amounts, and checks a file's own totals against its rows.

use crate::cells::Record;
use crate::characters::key;
use crate::fault::{Fault, Problem};
use crate::footer::has_values;
use crate::numbers;
use crate::row::{Head, NormalizedCells};
use crate::scales::Scales;

/// The number of decimals of a sum.
const DECIMALS: u32 = 12;
/// Maximum number of rows of totals, and of rows at which a subtotal may begin.
pub(crate) const SUMMARY_LIMIT: usize = 20_000;
/// The number of neighbouring totals or rows that are tried as the other end of a total's range.
const REACH: usize = 200;
/// Words that mark a row or a column of totals.
const WORDS: [&str; 14] = [
    "合计",
    "总计",
    "小计",
    "共计",
    "总和",
    "汇总",
    "合计数",
    "本页合计",
    "全厂合计",
    "total",
    "totals",
    "grandtotal",
    "subtotal",
    "sum",
];

pub(crate) fn is_word(cell: &str) -> bool {
    WORDS.contains(&&*key(cell))
}

/// Also accepts a label that says what is added up, such as 湖北省合计（2家）.
pub(crate) fn is_label(cell: &str) -> bool {
    let word = key(cell.split(['(', '（', ':', '：']).next().unwrap_or_default());
    is_word(&word) || ["合计", "小计", "总计"].iter().any(|ending| word.ends_with(ending))
}

/// A row of totals.
struct Total {
    /// Each stated figure, with its column and its cell's text.
    figures: Vec<(usize, i128, String)>,
    line: u64,
    /// The sums of all rows above it.
    sums: Vec<i128>,
    /// For a subtotal, the number of rows above it. Its group may begin at any of them.
    rows: Option<usize>,
}

pub(crate) struct Totals {
    /// The columns whose amounts can be added up, unlike prices and shares.
    columns: Vec<usize>,
    sums: Vec<i128>,
    /// The sums before each of the first rows.
    history: Vec<Vec<i128>>,
    stated: Vec<Total>,
}

impl Totals {
    pub(crate) fn new(head: &Head) -> Self {
        let columns = head.amount_columns().filter(|at| head.columns[*at].is_additive()).collect();
        Self { columns, sums: vec![0; head.columns.len()], history: Vec::new(), stated: Vec::new() }
    }

    pub(crate) fn add(&mut self, cells: &NormalizedCells) {
        if self.history.len() < SUMMARY_LIMIT {
            self.history.push(self.sums.clone());
        }
        for column in &self.columns {
            let amount = fixed(cells.get(*column)).unwrap_or(0);
            self.sums[*column] = self.sums[*column].saturating_add(amount);
        }
    }

    /// Returns the sum of a column, unless its amounts cannot be added up.
    pub(crate) fn sum(&self, column: usize) -> Option<String> {
        self.columns.contains(&column).then(|| text(self.sums[column]))
    }

    /// Records a row of totals. Returns `None` if the row cannot be checked.
    pub(crate) fn state(&mut self, head: &Head, record: &Record, scales: &Scales) -> Option<()> {
        let mut figures = Vec::new();
        for column in &self.columns {
            let (cell, mut amount) = (record.cell(head.header.places[*column]), String::new());
            if cell.contains(char::is_numeric) {
                head.read_cell(record, *column, cell, scales, &mut amount).ok()?;
                figures.push((*column, fixed(&amount)?, cell.to_owned()));
            }
        }
        let is_formula = |place: &usize| record.formula(*place).is_some();
        let may_be_data = has_values(head, record) && !head.header.places.iter().any(is_formula);
        // Directly below the header, a 合计 without figures is the heading of a column.
        if (figures.is_empty() && (may_be_data || self.history.is_empty()))
            || self.stated.len() == SUMMARY_LIMIT
        {
            return None;
        }
        let label = key(&record.text());
        let is_part = record.has_repeated_cells()
            || ["小计", "全厂", "subtotal"].iter().any(|word| label.contains(word));
        let rows = is_part.then_some(self.history.len());
        self.stated.push(Total { figures, line: record.line, sums: self.sums.clone(), rows });
        Some(())
    }

    /// Returns a fault for each total that is not the sum of the rows above it or below it, up to
    /// another total or to the end of the table.
    pub(crate) fn check<'t>(&'t self, head: &'t Head) -> impl Iterator<Item = Fault> + 't {
        let start = vec![0; self.sums.len()];
        self.stated.iter().enumerate().filter_map(move |(index, total)| {
            let mismatch = |from: &[i128], to: &[i128]| {
                let sum = |column: usize| to[column].saturating_sub(from[column]);
                let wrong =
                    total.figures.iter().find(|(column, stated, _)| sum(*column) != *stated);
                wrong.map(|(column, _, cell)| (*column, cell, sum(*column)))
            };
            let earlier = self.stated[..index].iter().rev().take(REACH).map(|other| &other.sums);
            let later = self.stated[index + 1..].iter().take(REACH).map(|other| &other.sums);
            let rows = self.history[..total.rows.unwrap_or(0)].iter().rev().take(REACH);
            let above = earlier.chain([&start]).chain(rows).map(|from| (from, &total.sums));
            let below = later.chain([&self.sums]).map(|to| (&total.sums, to));
            // A range without amounts would confirm a stale total of 0 below any table.
            let is_telling = |(from, to): &(_, _)| from != to || total.rows.is_some();
            let mut ranges = above.chain(below).filter(is_telling).chain([(&start, &self.sums)]);
            let (column, cell, sum) = ranges.next().and_then(|(from, to)| mismatch(from, to))?;
            ranges.all(|(from, to)| mismatch(from, to).is_some()).then(|| {
                let place = head.locate(Some(total.line), Some(head.header.places[column]), cell);
                Fault { problem: Problem::WrongTotal { sum: text(sum) }, place: Box::new(place) }
            })
        })
    }
}

/// Parses a normalized amount into a whole number with `DECIMALS` implied decimals.
fn fixed(amount: &str) -> Option<i128> {
    const ONE: i128 = 10_i128.pow(DECIMALS);
    match amount.parse::<i64>() {
        Ok(whole) => Some(i128::from(whole) * ONE),
        Err(_) => numbers::shifted(amount, DECIMALS as i32)?.split('.').next()?.parse().ok(),
    }
}

fn text(sum: i128) -> String {
    numbers::shifted(&sum.to_string(), -(DECIMALS as i32)).unwrap_or_default()
}
