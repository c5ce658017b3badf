//! Finds labelled values, such as `账号：123` or `总笔数,5`, in the rows around a table.

use std::collections::HashMap;

use registry_tables::{Dialect, TextRow};

use crate::layout::{Label, Layout};

/// A label and the text that follows it.
pub(super) struct LabelledValue<'r> {
    pub(super) label: Label,
    /// The label as the file has it.
    pub(super) heading: &'r str,
    pub(super) value: &'r str,
    pub(super) line: u64,
}

/// Returns the labelled values of the rows. A value follows its label after a colon, or is in the
/// next filled cell. If a row has several labels and no digits, its values are in the row below.
pub(super) fn find<'r>(rows: &'r [TextRow], layout: &Layout) -> Vec<LabelledValue<'r>> {
    let dialect = Dialect { has_translations: true, ..Dialect::default() };
    let mut labels = HashMap::new();
    for (label, texts) in &layout.labels {
        labels.extend(texts.iter().flat_map(|text| dialect.keys(text)).map(|key| (key, *label)));
    }
    let label_of = |text: &str| labels.get(&dialect.key(text)).copied();
    let mut found = Vec::new();
    for (index, row) in rows.iter().enumerate() {
        let filled = || row.cells.iter().enumerate().filter(|(_, cell)| !cell.trim().is_empty());
        let has_digits = filled().any(|(_, cell)| cell.contains(|c: char| c.is_ascii_digit()));
        let below = rows.get(index + 1).filter(|_| !has_digits && filled().count() > 1);
        for (place, cell) in filled() {
            let pieces: Vec<&str> = cell.split([':', '：']).map(str::trim).collect();
            for (at, piece) in pieces.iter().enumerate().take((pieces.len() - 1).max(1)) {
                // In `户名：甲公司 账号：123`, the second piece has a value and then a label.
                let last_word = piece.split_whitespace().next_back().filter(|_| at > 0);
                let mut headings = [Some(*piece), last_word].into_iter().flatten();
                let Some((label, heading)) = headings.find_map(|of| Some((label_of(of)?, of)))
                else {
                    continue;
                };
                let (value, line) = match (pieces.get(at + 1).filter(|of| !of.is_empty()), below) {
                    (Some(value), _) => (Some(*value), row.line),
                    (None, Some(below)) => (below.cells.get(place).map(|of| of.trim()), below.line),
                    (None, None) => {
                        let next = filled().find(|(other, _)| *other > place);
                        (next.map(|(_, cell)| cell.trim()), row.line)
                    }
                };
                found.push(LabelledValue { label, heading, value: value.unwrap_or(""), line });
            }
        }
    }
    found
}
