//! Parses and checks the TOML file of a layout.

use std::collections::{BTreeMap, HashSet};

use anyhow::Result;
use registry_presentation::say;
use registry_tables::{DateOrder, Dialect};
use serde::Deserialize;

use super::{Label, Layout, Meaning, MissingReference};
use crate::statement::{Position, normalise};
use crate::table::COLUMNS;

const CORRECT_THE_LAYOUT: &str =
    "correct the layout file. `bank layout general --out FILE` writes an example";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Description {
    based_on: Option<String>,
    #[serde(default)]
    identified_by: Vec<String>,
    missing_reference: Option<MissingReference>,
    date_format: Option<DateFormat>,
    #[serde(default)]
    ignored: Vec<String>,
    #[serde(default)]
    columns: BTreeMap<String, Vec<String>>,
    #[serde(default)]
    words: BTreeMap<Meaning, Vec<String>>,
    #[serde(default)]
    labels: BTreeMap<Label, Vec<String>>,
}

#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum DateFormat {
    YearMonthDay,
    DayMonthYear,
    MonthDayYear,
}

/// A layout's file, in which errors are located.
struct Source<'s> {
    name: &'s str,
    text: &'s str,
}

impl Source<'_> {
    fn at(&self, offset: Option<usize>) -> Position {
        let mut position = Position { file: self.name.into(), ..Position::default() };
        if let Some(before) = offset.and_then(|offset| self.text.get(..offset)) {
            let column = before.chars().rev().take_while(|c| *c != '\n').count() + 1;
            position.line = Some(before.matches('\n').count() as u64 + 1);
            position.column = column.to_string();
        }
        position
    }

    /// Returns the position at which a key or a value last occurs.
    fn find(&self, word: &str) -> Position {
        self.at(self.text.rfind(&format!("\"{word}\"")).or_else(|| self.text.rfind(word)))
    }
}

pub(super) fn parse(name: &str, text: &str) -> Result<Layout> {
    let source = Source { name, text };
    let description: Description = toml_edit::de::from_str(text).map_err(|error| {
        let detail = error.message().trim().replace('\n', ", ");
        let position = source.at(error.span().map(|span| span.start));
        position.refuse(say!("the layout is not valid ({detail})"), CORRECT_THE_LAYOUT)
    })?;
    let mut layout = match &description.based_on {
        None => Layout::default(),
        Some(base) => Layout::built_in(base).ok_or_else(|| {
            let cause = say!("there is no built-in layout named {base}");
            source.find(base).refuse(cause, CORRECT_THE_LAYOUT)
        })?,
    };
    let headings = description.columns.values().chain([&description.ignored]);
    check_one_meaning(headings, &source, heading_key)?;
    check_one_meaning(description.labels.values(), &source, heading_key)?;
    let mut columns = BTreeMap::new();
    for (name, headings) in description.columns {
        let Some(column) = COLUMNS.iter().find(|column| column.name == name) else {
            let words = COLUMNS.iter().map(|column| column.name).collect::<Vec<_>>().join(", ");
            let cause = say!("a statement has no column named {name}");
            return Err(source.find(&name).refuse(cause, &say!("replace it with one of {words}")));
        };
        columns.insert(column.name, headings);
    }
    let ignored: HashSet<String> = description.ignored.iter().map(|it| heading_key(it)).collect();
    for headings in layout.columns.values_mut() {
        headings.retain(|heading| !ignored.contains(&heading_key(heading)));
    }
    layout.ignored.extend(description.ignored);
    replace(&mut layout.columns, columns);
    replace(&mut layout.labels, description.labels);
    layout.words.extend(description.words);
    for column in COLUMNS {
        let words = layout.words.iter().filter(|(of, _)| of.column_and_word().0 == column.name);
        check_one_meaning(words.map(|(_, words)| words), &source, normalise)?;
    }
    layout.date_order = match description.date_format {
        None => layout.date_order,
        Some(DateFormat::YearMonthDay) => DateOrder::YearFirst,
        Some(DateFormat::DayMonthYear) => DateOrder::DayFirst,
        Some(DateFormat::MonthDayYear) => DateOrder::MonthFirst,
    };
    layout.missing_reference = description.missing_reference.unwrap_or(layout.missing_reference);
    Ok(Layout { name: name.to_owned(), identified_by: description.identified_by, ..layout })
}

/// Returns the form in which headings and labels are compared.
fn heading_key(heading: &str) -> String {
    Dialect { has_translations: true, ..Dialect::default() }.key(heading)
}

/// Replaces the lists of the base layout. A text in a new list loses its meaning in the base.
fn replace<K: Ord>(base: &mut BTreeMap<K, Vec<String>>, own: BTreeMap<K, Vec<String>>) {
    let taken: HashSet<String> = own.values().flatten().map(|text| heading_key(text)).collect();
    for texts in base.values_mut() {
        texts.retain(|text| !taken.contains(&heading_key(text)));
    }
    base.extend(own);
}

/// Refuses a text that is in two of the lists. `key` returns the form in which texts are compared.
fn check_one_meaning<'l>(
    lists: impl Iterator<Item = &'l Vec<String>>,
    source: &Source<'_>,
    key: fn(&str) -> String,
) -> Result<()> {
    let mut earlier = HashSet::new();
    for list in lists {
        if let Some(text) = list.iter().find(|text| earlier.contains(&key(text))) {
            let cause = say!("the layout gives {text:?} two meanings");
            return Err(source.find(text).refuse(cause, CORRECT_THE_LAYOUT));
        }
        earlier.extend(list.iter().map(|text| key(text)));
    }
    Ok(())
}
