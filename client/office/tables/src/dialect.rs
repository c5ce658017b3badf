//! Describes how another program, such as a bank's, writes a table.

use std::collections::HashSet;

use crate::cells::Record;
use crate::characters::{half_width, is_blank, key, typed};
use crate::column::{Column, Holds};
use crate::row::Head;
use crate::{moments, units};

/// English words that change the scale of an amount.
const SCALES: [&str; 6] = ["cent", "hundred", "thousand", "wan", "million", "billion"];

/// The order of a date's parts, where the date does not begin with its year.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum DateOrder {
    /// Only dates that begin with the year are read.
    #[default]
    YearFirst,
    /// `16/12/2021`.
    DayFirst,
    /// `12/16/2021`.
    MonthFirst,
}

/// The headings, words and date order of an exported table.
#[derive(Clone, Debug, Default)]
pub struct Dialect {
    /// Each column's name with one of its headings. They replace the headings of the [`Column`]s.
    pub headings: Vec<(&'static str, String)>,
    /// The headings of harmless columns. An empty text stands for cells without a heading.
    pub ignored: Vec<String>,
    /// Groups of columns. The header must have at least one column of each group.
    pub required: Vec<Vec<&'static str>>,
    /// Whether a translation may follow a heading, as in `余额[ Balance ]`.
    pub has_translations: bool,
    /// A column's name, a word in the file, and the word that it is read as.
    pub words: Vec<(&'static str, String, &'static str)>,
    /// The order of a date's parts.
    pub date_order: DateOrder,
    /// Labels such as 合计, which mark a row without a date as a summary of other rows.
    pub summary_labels: Vec<String>,
}

impl Dialect {
    /// Returns the normalized forms of the cells that have this heading or label. The unit yuan may
    /// follow it.
    pub fn keys(&self, name: &str) -> impl Iterator<Item = String> + use<> {
        let name = self.key(name);
        let units = std::iter::once(&"").chain(Holds::Yuan.units());
        units.map(move |unit| format!("{name}{}", key(unit))).filter(|key| !key.is_empty())
    }

    /// Returns the normalized form of a heading, without case, blanks, punctuation or translation.
    #[must_use]
    pub fn key(&self, heading: &str) -> String {
        let heading = heading.trim_matches(is_blank);
        let start = heading.find(|c| "[(/\n ".contains(half_width(c)));
        let parts = start.filter(|_| self.has_translations).map(|start| heading.split_at(start));
        match parts {
            Some((own, rest)) if !own.is_ascii() && is_translation(rest) => key(own),
            _ => key(heading),
        }
    }

    /// Rewrites a cell as the registry's own files have it. Returns `None` if nothing changes.
    pub(crate) fn rewrite(&self, column: &Column, cell: &str) -> Option<String> {
        if matches!(column.holds, Holds::Date | Holds::Moment) {
            return self.year_first(&typed(cell));
        }
        let mut words = self.words.iter().filter(|(name, ..)| *name == column.name);
        // Punctuation counts, because the words may be + and -.
        let found = words.find(|(_, word, _)| typed(word).eq_ignore_ascii_case(&typed(cell)));
        found.map(|(.., meaning)| (*meaning).to_owned())
    }

    fn year_first(&self, text: &str) -> Option<String> {
        let is_digits = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
        if text.len() == 14 && is_digits(text) && self.date_order == DateOrder::YearFirst {
            let part = |at: usize| &text[at..at + 2];
            let (year, month, day) = (&text[..4], part(4), part(6));
            return Some(format!("{year}-{month}-{day} {}:{}:{}", part(8), part(10), part(12)));
        }
        let (date, time) = text.split_at(text.find(' ').unwrap_or(text.len()));
        let parts: Vec<&str> = date.splitn(4, ['-', '/', '.']).collect();
        let (day, month, year) = match (self.date_order, &parts[..]) {
            (DateOrder::DayFirst, &[day, month, year])
            | (DateOrder::MonthFirst, &[month, day, year]) => (day, month, year),
            _ => return None,
        };
        (year.len() == 4 && day.len() <= 2 && month.len() <= 2)
            .then(|| format!("{year}-{month:0>2}-{day:0>2}{time}"))
    }
}

/// Returns whether the end of a heading is English words that state no other unit or currency.
fn is_translation(text: &str) -> bool {
    let is_english = |c: char| c.is_ascii_alphabetic() || ".'’&".contains(c);
    let (letters, lower) = (key(text), text.to_lowercase());
    let mut words = lower.split(|c: char| !c.is_ascii_alphabetic());
    letters.len() > 3
        && letters.chars().all(is_english)
        && !units::is_any(text)
        && !lower.rsplit(" in ").next().is_some_and(units::is_any)
        && !words.any(|word| SCALES.contains(&word.trim_end_matches('s')))
}

/// Recognises the rows that summarise other rows. It must see every row, in order.
pub(crate) struct SummaryFinder {
    /// The normalized labels.
    labels: HashSet<String>,
    /// Whether the previous row had only labels, whose figures are then in the next row.
    awaits_figures: bool,
}

impl SummaryFinder {
    pub(crate) fn new(head: &Head) -> Self {
        let dialects = head.dialect.iter();
        let labels =
            dialects.flat_map(|of| of.summary_labels.iter().flat_map(|name| of.keys(name)));
        Self { labels: labels.collect(), awaits_figures: false }
    }

    pub(crate) fn is_summary(&mut self, head: &Head, record: &Record) -> bool {
        let Some(dialect) = head.dialect.as_deref().filter(|_| !record.is_blank()) else {
            return false;
        };
        let awaited = std::mem::take(&mut self.awaits_figures);
        if self.labels.is_empty() || is_dated_export_row(head, record) {
            return false;
        }
        let is_label = |cell: &str| {
            let label = cell.split([':', '：']).next().unwrap_or_default();
            self.labels.contains(&dialect.key(label))
        };
        let labels = record.cells().filter(|cell| is_label(cell)).count();
        self.awaits_figures = labels > 1 && !record.text().contains(|c: char| c.is_ascii_digit());
        labels > 0 || awaited
    }
}

/// Returns whether a row of an export has a date. No text makes such a row a total.
pub(crate) fn is_dated_export_row(head: &Head, record: &Record) -> bool {
    let Some(dialect) = &head.dialect else { return false };
    let columns = head.columns.iter().zip(&head.header.places);
    let mut dates = columns.filter(|(of, _)| matches!(of.holds, Holds::Date | Holds::Moment));
    dates.any(|(column, place)| {
        let cell = record.cell(*place);
        let rewritten = dialect.rewrite(column, cell);
        moments::begins_with_date(rewritten.as_deref().unwrap_or(cell), head.days)
    })
}
