//! Chooses which columns of a list fit the terminal, and their widths.

use std::cmp::Ordering;

use super::grid::{self, GAP, Placed};
use super::look::Look;
use super::record::{Key, Record};
use super::words::{is_moment, short, title};

/// The minimum width to which text is wrapped.
const LEAST_TEXT: usize = 12;
/// The minimum width to which a Chinese title is wrapped.
const LEAST_TITLE: usize = 8;

/// A column with a cell for every record.
struct Column {
    title: String,
    cells: Vec<String>,
    trends: Vec<Option<Ordering>>,
    is_number: bool,
    is_moment: bool,
    is_wide: bool,
}

impl Column {
    fn of(key: &Key, records: &[Record]) -> Self {
        let found: Vec<_> = records.iter().map(|record| record.get(key)).collect();
        let known = || found.iter().flatten();
        Self {
            title: title(key),
            cells: found
                .iter()
                .map(|cell| cell.map(|of| short(of.seen())).unwrap_or_default())
                .collect(),
            trends: found.iter().map(|cell| cell.and_then(|of| of.trend)).collect(),
            is_number: known().all(|cell| cell.is_number() || cell.seen().is_empty()),
            is_moment: is_moment(key),
            is_wide: known().all(|cell| cell.wide),
        }
    }

    /// Returns whether any cell has content. An empty column would only widen the table.
    fn has_content(&self) -> bool {
        self.cells.iter().any(|cell| !cell.is_empty())
    }

    fn widest(&self, of: impl Fn(&str) -> usize) -> usize {
        self.cells.iter().map(|cell| of(cell)).max().unwrap_or(0)
    }

    /// Returns the column's minimum width.
    fn least(&self) -> usize {
        let cells = match self.is_moment {
            // Keep a date and its time on one line.
            true => self.content(),
            false => self.widest(grid::longest_piece).max(self.content().min(LEAST_TEXT)),
        };
        // A Chinese title can break anywhere, but is unreadable with one character per line.
        let least = if self.title.is_ascii() { 0 } else { LEAST_TITLE };
        let title = grid::longest_piece(&self.title).max(grid::width(&self.title).min(least));
        cells.max(title)
    }

    /// Returns the width at which every cell fits on one line.
    fn content(&self) -> usize {
        self.widest(grid::width)
    }

    /// Returns the width at which every cell and the title fit on one line.
    fn whole(&self) -> usize {
        self.content().max(grid::width(&self.title))
    }
}

fn total(widths: impl Iterator<Item = usize>) -> usize {
    widths.map(|width| width + GAP).sum::<usize>().saturating_sub(GAP)
}

/// Removes columns until the rest fit, least important first. Returns the number removed.
fn leave_out(columns: &mut Vec<Column>, room: usize) -> usize {
    let before = columns.len();
    while columns.len() > 1 && total(columns.iter().map(Column::least)) > room {
        let wide = columns.iter().rposition(|column| column.is_wide);
        columns.remove(wide.unwrap_or(columns.len() - 1));
    }
    before - columns.len()
}

/// Returns the column widths. Spare terminal width is shared equally among the columns, first until
/// their cells fit on one line, and then until their titles do.
fn widths(columns: &[Column], room: usize) -> Vec<usize> {
    let mut widths: Vec<usize> = columns.iter().map(Column::least).collect();
    let mut spare = room.saturating_sub(total(widths.iter().copied()));
    for wanted in [Column::content, Column::whole] {
        let wanted: Vec<usize> = columns.iter().map(wanted).collect();
        loop {
            let before = spare;
            for (width, wanted) in widths.iter_mut().zip(&wanted) {
                if *width < *wanted && spare > 0 {
                    *width += 1;
                    spare -= 1;
                }
            }
            if spare == before {
                break;
            }
        }
    }
    widths
}

/// A list rendered as a text table.
pub(super) struct Table {
    pub text: String,
    /// The number of columns that were omitted because the terminal is too narrow.
    pub left_out: usize,
    pub(super) has_moments: bool,
}

pub(super) fn table(records: &[Record], look: Look) -> Table {
    let mut keys: Vec<&Key> = Vec::new();
    for cell in records.iter().flat_map(|record| &record.shown) {
        if !keys.contains(&&cell.key) {
            keys.push(&cell.key);
        }
    }
    let mut columns: Vec<Column> = keys.into_iter().map(|key| Column::of(key, records)).collect();
    columns.retain(Column::has_content);
    let left_out = leave_out(&mut columns, look.room);
    let widths = widths(&columns, look.room);
    let placed = |text: fn(&Column, usize) -> String, at: usize| -> Vec<Placed> {
        let cells = columns.iter().zip(&widths);
        let place = |(column, width): (&Column, &usize)| Placed {
            text: text(column, at),
            width: *width,
            is_number: column.is_number,
        };
        cells.map(place).collect()
    };
    let mut told =
        grid::row(&placed(|column, _| column.title.clone(), 0), |_, text| text.to_owned());
    told.push_str(&"─".repeat(total(widths.iter().copied())));
    told.push('\n');
    for (at, _) in records.iter().enumerate() {
        let cells = placed(|column, at| column.cells[at].clone(), at);
        told.push_str(&grid::row(&cells, |of, text| look.price(text, columns[of].trends[at])));
    }
    let has_moments = columns.iter().any(|column| column.is_moment);
    Table { text: told, left_out, has_moments }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn look(room: usize) -> Look {
        Look { room, coloured: false }
    }

    fn trade(number: u64) -> Record {
        Record::default()
            .with("trade_number", number)
            .with_wide("buyer_bank", 102)
            .with_wide("traded_at_ms", 1_639_618_200_000_i64)
            .with("quantity_tco2e", "1200")
            .with("holder", "浙江示例电力有限公司 Example Power Company of Zhejiang")
    }

    #[test]
    fn a_list_fits_and_the_least_important_columns_go_first() {
        let trades = [trade(7), trade(1_234_567)];
        for room in [30, 50, 60, 80, 100, 200] {
            let Table { text: told, left_out, .. } = table(&trades, look(room));
            assert!(told.lines().all(|line| grid::width(line) <= room), "{room}: {told}");
            assert!(told.contains("1,200") && told.contains("1234567"), "{told}");
            assert_eq!(told.contains("102"), left_out < 2, "{left_out}: {told}");
        }
        let all = table(&trades, look(usize::MAX));
        assert_eq!((all.text.lines().count(), all.left_out), (4, 0), "{}", all.text);
        assert!(all.has_moments && !table(&trades, look(30)).has_moments);
        assert!(table(&trades, look(60)).text.contains("2021-12-16 09:30:00"));
    }

    #[test]
    fn records_need_not_have_the_same_values() {
        let days = [Record::default().with("date", "a"), Record::default().with("reason", "b")];
        let told = table(&days, look(80)).text;
        assert_eq!(told.lines().count(), 4, "{told}");
    }

    #[test]
    fn only_prices_are_coloured_and_red_is_up() {
        let day = |close: &str| {
            let prices =
                Record::default().with("previous_close_yuan", "43.00").with("close_yuan", close);
            prices.compared_with("previous_close_yuan", &["close_yuan"])
        };
        let told =
            table(&[day("44.00"), day("42.00"), day("43.00")], Look { room: 80, coloured: true })
                .text;
        assert!(
            told.contains("\x1b[31m44.00\x1b[0m") && told.contains("\x1b[32m42.00"),
            "{told:?}"
        );
        assert_eq!(told.matches("\x1b[0m").count(), 2, "{told:?}");
    }
}
