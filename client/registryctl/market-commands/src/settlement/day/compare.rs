//! Compares a file of trades with a settlement day.
//!
//! Trades are matched by number, so one missing trade does not make all later trades differ.

use std::collections::{BTreeMap, HashMap};

use registry_client::proto::{Trade, TradeKind, TradeRecord, TradeStatus};

use super::dates::moment;

/// Maximum number of differences that are listed individually.
const MAX_LISTED_DIFFERENCES: usize = 20;
/// Maximum number of differences that `day compare` lists, for each of the two sides.
const MAX_LISTED_ON_REQUEST: usize = 100_000;

/// The subset of a day's trades that a file must contain.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Part {
    /// The trades that the clearing covers: all trades that are not voided, in any order.
    Cleared,
    /// The trades that the manifest covers: those submitted in chunks, in order of acceptance.
    Stream,
    /// All trades that are not voided, in any order, with all their columns.
    Whole,
}

impl Part {
    fn max_listed(self) -> usize {
        if self == Self::Whole { MAX_LISTED_ON_REQUEST } else { MAX_LISTED_DIFFERENCES }
    }
}

/// One difference between the file and the registry's trades of the day.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Difference {
    /// The zero-based row in the file. `None` for a trade that only the registry has.
    pub(super) row: Option<usize>,
    pub(super) trade_number: u64,
    pub(super) kind: Kind,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// The trade's content differs. `column` is the first column that differs.
    Changed { column: &'static str, in_file: String, in_day: String },
    /// The file has this trade, but the registry has no trade with its number on that day.
    OnlyInFile,
    /// The registry accepted this trade, but it was later voided.
    Voided,
    /// The trade was settled immediately, so it does not belong in this file.
    SettledAtOnce,
    /// The registry has this trade, but the file has no trade with its number.
    OnlyInDay { settled_at_once: bool },
}

/// The result of a comparison.
#[derive(Debug, Default)]
pub(super) struct Differences {
    /// The differences to list: the first that occur in the file, followed by the first trades that
    /// the registry has but the file does not.
    pub(super) first: Vec<Difference>,
    pub(super) count: usize,
    /// The indexes of the file's rows whose trade number the registry does not have.
    pub(super) missing: Vec<usize>,
    /// Whether the only difference is that the file omits trades that were settled immediately.
    pub(super) lacks_settled_at_once: bool,
    /// Whether the only difference is that the registry is missing the trades at the end of the
    /// file.
    pub(super) day_has_only_the_beginning: bool,
    /// The indexes of the file's rows in the order in which the registry accepted their trades.
    /// `None` if that is also the file's order.
    pub(super) other_order: Option<Vec<usize>>,
}

/// The comparison result of one row so far.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Row {
    NotMet,
    Same,
    Changed,
    Voided,
    SettledAtOnce,
}

/// Compares a file with a day's trades, which are supplied one at a time.
pub(super) struct Comparison<'f> {
    file: &'f [Trade],
    part: Part,
    by_number: HashMap<u64, usize>,
    rows: Vec<Row>,
    /// The indexes of the file's rows that match one of the registry's trades, in the order in
    /// which the registry accepted those trades.
    order: Vec<usize>,
    /// The first rows whose content differs.
    changed: BTreeMap<usize, Kind>,
    /// The first trades that the registry has but the file does not. `only_in_day_count` counts all
    /// such trades.
    only_in_day: Vec<Difference>,
    only_in_day_count: usize,
    settled_at_once_count: usize,
}

impl<'f> Comparison<'f> {
    pub(super) fn new(file: &'f [Trade], part: Part) -> Self {
        let rows = file.iter().enumerate();
        Self {
            file,
            part,
            by_number: rows.map(|(row, trade)| (trade.trade_number, row)).collect(),
            rows: vec![Row::NotMet; file.len()],
            order: Vec::with_capacity(file.len()),
            changed: BTreeMap::new(),
            only_in_day: Vec::new(),
            only_in_day_count: 0,
            settled_at_once_count: 0,
        }
    }

    /// Compares the registry's next trade with the file. Before the day's delivery, a trade with
    /// the status `Delivered` must have been settled immediately. `Part::Whole` is also compared
    /// afterwards.
    pub(super) fn take(&mut self, record: &TradeRecord) {
        let Some(trade) = &record.trade else { return };
        let row = self.by_number.get(&trade.trade_number).copied();
        let settled_at_once = record.status() == TradeStatus::Delivered && self.part != Part::Whole;
        let is_of_part = self.part != Part::Stream || !settled_at_once;
        match (row, record.status()) {
            (Some(row), TradeStatus::Voided) => self.rows[row] = Row::Voided,
            (None, TradeStatus::Voided) => {}
            (Some(row), _) if !is_of_part => self.rows[row] = Row::SettledAtOnce,
            (None, _) if !is_of_part => {}
            (Some(row), _) => self.met(row, trade),
            (None, _) => self.lacks(trade.trade_number, settled_at_once),
        }
    }

    fn met(&mut self, row: usize, trade: &Trade) {
        self.order.push(row);
        self.rows[row] = Row::Same;
        if let Some(changed) = changed(self.part, &self.file[row], trade) {
            self.rows[row] = Row::Changed;
            self.changed.insert(row, changed);
            if self.changed.len() > self.part.max_listed() {
                self.changed.pop_last();
            }
        }
    }

    fn lacks(&mut self, trade_number: u64, settled_at_once: bool) {
        self.only_in_day_count += 1;
        self.settled_at_once_count += usize::from(settled_at_once);
        if self.only_in_day.len() < self.part.max_listed() {
            let kind = Kind::OnlyInDay { settled_at_once };
            self.only_in_day.push(Difference { row: None, trade_number, kind });
        }
    }

    /// Returns the differences, after all of the day's trades have been supplied.
    pub(super) fn finish(mut self) -> Differences {
        let others = self.rows.iter().enumerate().filter(|(_, found)| **found != Row::Same);
        let of_file = others.clone().filter_map(|(row, found)| self.difference(row, *found));
        let first: Vec<Difference> = of_file.take(self.part.max_listed()).collect();
        let in_file = others.count();
        let missing =
            Vec::from_iter((0..self.rows.len()).filter(|row| self.rows[*row] == Row::NotMet));
        let known = self.rows.len() - in_file;
        let count = in_file + self.only_in_day_count;
        let is_other_order = self.part == Part::Stream && !self.order.is_sorted();
        Differences {
            first: first.into_iter().chain(self.only_in_day).collect(),
            count,
            lacks_settled_at_once: count > 0 && self.settled_at_once_count == count,
            day_has_only_the_beginning: count > 0
                && missing.len() == count
                && self.rows[..known].iter().all(|found| *found == Row::Same),
            other_order: is_other_order.then(|| std::mem::take(&mut self.order)),
            missing,
        }
    }

    fn difference(&self, row: usize, found: Row) -> Option<Difference> {
        let kind = match found {
            Row::Same => return None,
            // Only the listed number of changed rows are retained.
            Row::Changed => self.changed.get(&row)?.clone(),
            Row::NotMet => Kind::OnlyInFile,
            Row::Voided => Kind::Voided,
            Row::SettledAtOnce => Kind::SettledAtOnce,
        };
        Some(Difference { row: Some(row), trade_number: self.file[row].trade_number, kind })
    }
}

/// Returns the first column in which two versions of a trade differ. Only the columns that `part`
/// covers are compared.
fn changed(part: Part, file: &Trade, day: &Trade) -> Option<Kind> {
    if file == day {
        return None;
    }
    let numbers =
        |column, in_file: u64, in_day: u64| (column, in_file.to_string(), in_day.to_string());
    let cleared = [
        ("instrument", file.instrument.clone(), day.instrument.clone()),
        numbers("buyer_account", file.buyer_account, day.buyer_account),
        numbers("seller_account", file.seller_account, day.seller_account),
        numbers("buyer_bank", file.buyer_bank.into(), day.buyer_bank.into()),
        numbers("seller_bank", file.seller_bank.into(), day.seller_bank.into()),
        ("quantity_tco2e", file.quantity_tco2e.to_string(), day.quantity_tco2e.to_string()),
        ("price_yuan", file.price_yuan.clone(), day.price_yuan.clone()),
    ];
    let others = [
        ("kind", kind(file), kind(day)),
        ("traded_at", moment(file.traded_at_ms), moment(day.traded_at_ms)),
    ];
    let others = others.into_iter().filter(|_| part != Part::Cleared);
    let mut columns = cleared.into_iter().chain(others);
    let (column, in_file, in_day) = columns.find(|(_, in_file, in_day)| in_file != in_day)?;
    Some(Kind::Changed { column, in_file, in_day })
}

/// Returns the trade's kind as it is written in files.
fn kind(trade: &Trade) -> String {
    match trade.kind() {
        TradeKind::Listed => "listed",
        TradeKind::Block => "block",
        TradeKind::Auction => "auction",
        TradeKind::Unspecified => "",
    }
    .to_owned()
}

#[cfg(test)]
#[path = "compare_tests.rs"]
mod tests;
