//! CSV output, which holds one list of a result.

use std::io;

use registry_support::errors::Usage;
use serde_json::Value;

use super::page::{Many, Page, Section};
use super::record::Record;
use super::row;
use crate::say;

/// The byte order mark, by which Excel and WPS recognise UTF-8.
pub(super) const BYTE_ORDER_MARK: char = '\u{feff}';

/// The names of the extra lists that a result contains only when something is wrong. CSV output
/// prints such a list only if `--list` names it.
const SECONDARY_LISTS: [&str; 4] =
    ["effects", "missing_precautions", "node_alarms", "over_allocations"];

impl Page {
    /// Returns the list named `chosen`, or the only list. A result without lists gives its values
    /// as one row.
    fn into_list(self, chosen: Option<&str>) -> Result<Many, Usage> {
        let (mut lists, mut values) = (Vec::new(), Record::default());
        for section in self.sections {
            match section {
                Section::Many(list) => lists.push(list),
                Section::One(record) => values = values.and(record),
                Section::Note(_) | Section::Headed(..) | Section::Stamp(_) => {}
            }
        }
        let names: Vec<&str> = lists.iter().map(|list| list.name).collect();
        let names = names.join(", ");
        let is_meant = |list: &Many| match chosen {
            Some(name) => list.name == name,
            None => !SECONDARY_LISTS.contains(&list.name),
        };
        let mut meant = lists.into_iter().filter(is_meant);
        match (meant.next(), meant.next(), chosen) {
            (Some(list), None, _) => Ok(list),
            (Some(_), Some(_), _) => Err(Usage(say!(
                "the result has several lists, and CSV can hold only one: choose with --list \
                 from {names}"
            ))),
            (None, _, Some(name)) if names.is_empty() => {
                Err(Usage(say!("--list {name}: the result has no list; remove --list")))
            }
            (None, _, Some(name)) => {
                Err(Usage(say!("--list {name}: the result has no such list, only {names}")))
            }
            (None, _, None) => Ok(Many {
                name: "",
                records: vec![values],
                columns: Record::default(),
                is_told: false,
            }),
        }
    }

    /// Formats the chosen list as CSV.
    pub fn into_sheet(self, chosen: Option<&str>) -> anyhow::Result<String> {
        let Many { records, columns, .. } = self.into_list(chosen)?;
        let rows: Vec<Vec<(String, Value)>> =
            records.into_iter().map(|record| record.into_pairs().collect()).collect();
        let mut keys: Vec<&str> = Vec::new();
        for (key, _) in rows.iter().flatten() {
            if !keys.contains(&&**key) {
                keys.push(key);
            }
        }
        let columns: Vec<(String, Value)> = columns.into_pairs().collect();
        if rows.is_empty() {
            keys.extend(columns.iter().map(|(key, _)| key.as_str()));
        }
        let mut sheet = String::from(BYTE_ORDER_MARK);
        if !keys.is_empty() {
            sheet.push_str(&header(&keys)?);
        }
        for row in &rows {
            let value = |key: &&str| {
                row.iter().rfind(|(of, _)| of == key).map_or(&Value::Null, |(_, of)| of)
            };
            sheet.push_str(&row::of(keys.iter().map(|key| (*key, value(key))))?);
        }
        Ok(sheet)
    }
}

/// Formats the header row.
pub(super) fn header(keys: &[&str]) -> io::Result<String> {
    let titles: Vec<Value> = keys.iter().map(|key| Value::from(*key)).collect();
    row::of(titles.iter().map(|title| ("", title)))
}

/// Formats a CSV file for people to read, with translated titles instead of keys in its header.
pub fn under_titles(titles: &[&str], rows: &[Vec<(&str, Value)>]) -> io::Result<String> {
    let mut sheet = format!("{BYTE_ORDER_MARK}{}", header(titles)?);
    for cells in rows {
        sheet.push_str(&row::of(cells.iter().map(|(key, value)| (*key, value)))?);
    }
    Ok(sheet)
}
