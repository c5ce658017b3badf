//! The one list of an answer that goes into a spreadsheet.

use std::io;

use serde_json::Value;

use super::page::{Many, Page, Section};
use super::record::Record;
use super::row;
use crate::exit::Usage;

/// By this Excel and WPS know that the file is UTF-8.
pub(super) const MARK: char = '\u{feff}';

/// Lists that stand beside the one that was asked for, and only when something is wrong.
const ASIDE: [&str; 2] = ["effects", "node_alarms"];

impl Page {
    /// The only list, the one of this name, or without any list the values as one row.
    fn into_list(self, chosen: Option<&str>) -> Result<Many, Usage> {
        let (mut lists, mut values) = (Vec::new(), Record::default());
        for section in self.sections {
            match section {
                Section::Many(list) => lists.push(list),
                Section::One(record) => values = values.and(record),
                Section::Note(_) | Section::Stamp(_) => {}
            }
        }
        let names: Vec<&str> = lists.iter().map(|list| list.name).collect();
        let names = names.join(", ");
        let is_meant = |list: &Many| match chosen {
            Some(name) => list.name == name,
            None => !ASIDE.contains(&list.name),
        };
        let mut meant = lists.into_iter().filter(is_meant);
        match (meant.next(), meant.next(), chosen) {
            (Some(list), None, _) => Ok(list),
            (Some(_), Some(_), _) => Err(Usage(format!(
                "the answer has several lists, and CSV has room for one: choose with --list from \
                 {names}"
            ))),
            (None, _, Some(name)) if names.is_empty() => {
                Err(Usage(format!("--list {name}: the answer has no list; leave --list out")))
            }
            (None, _, Some(name)) => {
                Err(Usage(format!("--list {name}: the answer has no such list, it has {names}")))
            }
            (None, _, None) => Ok(Many {
                name: "",
                records: vec![values],
                columns: Record::default(),
                is_told: false,
            }),
        }
    }

    /// As spreadsheets get it.
    pub(crate) fn into_sheet(self, chosen: Option<&str>) -> anyhow::Result<String> {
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
        let mut sheet = String::from(MARK);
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

/// The first row.
pub(super) fn header(keys: &[&str]) -> io::Result<String> {
    let titles: Vec<Value> = keys.iter().map(|key| Value::from(*key)).collect();
    row::of(titles.iter().map(|title| ("", title)))
}

/// A file for people: rows of keys and values, under titles in their language.
pub(crate) fn under_titles(titles: &[&str], rows: &[Vec<(&str, Value)>]) -> io::Result<String> {
    let mut sheet = format!("{MARK}{}", header(titles)?);
    for cells in rows {
        sheet.push_str(&row::of(cells.iter().map(|(key, value)| (*key, value)))?);
    }
    Ok(sheet)
}
