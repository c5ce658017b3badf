//! Records: named values in display order.

use std::borrow::Cow;
use std::cmp::Ordering;

use registry_client::amount::parse_fen;
use registry_support::text;
use serde_json::{Map, Value};

use super::words;
use crate::language;

/// A field's name in snake case, as in the `.proto` files.
pub(super) type Key = Cow<'static, str>;

/// One value of a record.
#[derive(Clone, Debug, PartialEq)]
pub struct Cell {
    pub key: Key,
    pub value: Value,
    /// The text that tables show instead of the value.
    text: Option<String>,
    /// Whether the column is among the first to be dropped when a list is too wide.
    pub wide: bool,
    /// For a price: whether it is above or below its reference price, which decides its colour.
    pub(super) trend: Option<Ordering>,
    /// Whether this cell is written in the last columns of a CSV row, even after the CSV-only
    /// values. `followed_by` sets it.
    is_last: bool,
}

impl Cell {
    /// Returns the cell's text for tables.
    pub fn seen(&self) -> String {
        match &self.text {
            Some(text) => text::plain(&language::say(text)),
            None => words::seen(&self.key, &self.value),
        }
    }

    /// Returns whether the cell is a number, which is right-aligned.
    pub(super) fn is_number(&self) -> bool {
        let is_figure = |text| words::is_figure(&self.key) && words::is_number(text);
        self.value.is_number() || self.value.as_str().is_some_and(is_figure)
    }

    fn price(&self) -> Option<i64> {
        parse_fen(self.value.as_str()?).ok()
    }
}

/// Named values.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Record {
    pub shown: Vec<Cell>,
    /// Values that appear only in JSON and CSV.
    pub details: Vec<(Key, Value)>,
    /// Sentences that table output prints for this record. Tables omit `details`, and these
    /// sentences replace them.
    pub texts: Vec<String>,
}

impl Record {
    pub fn with(self, key: impl Into<Key>, value: impl Into<Value>) -> Self {
        self.cell(key.into(), value.into(), None, false)
    }

    /// Adds a value that is among the first to be dropped when a list is too wide.
    pub fn with_wide(self, key: &'static str, value: impl Into<Value>) -> Self {
        self.cell(key.into(), value.into(), None, true)
    }

    /// Adds a value for JSON and CSV, with different text for tables.
    pub fn with_words(self, key: impl Into<Key>, value: impl Into<Value>, words: String) -> Self {
        self.cell(key.into(), value.into(), Some(words), false)
    }

    /// Adds an enum value by its wire name. Tables show it in the user's language.
    pub fn with_state(self, key: &'static str, name: &str, prefix: &str) -> Self {
        let word = name.strip_prefix(prefix).unwrap_or(name);
        let told = language::chosen().field(name).unwrap_or(word).to_owned();
        self.with_words(key, word, told)
    }

    /// Adds a value that is itself the name of a field, such as an event's kind. Chinese tables show
    /// that field's title.
    pub fn with_field_name(self, key: &'static str, name: &str) -> Self {
        self.with_words(key, name, language::chosen().field(name).unwrap_or(name).to_owned())
    }

    /// Adds a value that tables leave blank, because it is unknown or hidden from the caller.
    pub fn with_nothing(self, key: impl Into<Key>, value: impl Into<Value>) -> Self {
        self.with_words(key, value, String::new())
    }

    fn cell(mut self, key: Key, value: Value, text: Option<String>, wide: bool) -> Self {
        self.shown.push(Cell { key, value, text, wide, trend: None, is_last: false });
        self
    }

    /// Returns the text that tables show for a key.
    pub fn words(&self, key: &str) -> String {
        self.get(key).map(Cell::seen).unwrap_or_default()
    }

    /// Returns the titles and values as tables show them.
    pub fn titled_words(&self) -> Vec<(String, String)> {
        self.shown.iter().map(|cell| (words::title(&cell.key), cell.seen())).collect()
    }

    /// Returns the keys of the values that tables show, in the order of `titled_words`.
    pub fn shown_keys(&self) -> impl Iterator<Item = &str> {
        self.shown.iter().map(|cell| &*cell.key)
    }

    pub fn get(&self, key: &str) -> Option<&Cell> {
        self.shown.iter().find(|cell| cell.key == key)
    }

    /// Marks all values except `keys` as the first to be dropped when a list is too wide.
    pub fn narrowed_to(mut self, keys: &[&str]) -> Self {
        for cell in &mut self.shown {
            cell.wide = !keys.contains(&&*cell.key);
        }
        self
    }

    /// Sets the values of `keys` to null, because the caller may not see them. A zero would be
    /// misleading.
    pub fn hiding(mut self, keys: &[&str]) -> Self {
        for cell in self.shown.iter_mut().filter(|cell| keys.contains(&&*cell.key)) {
            (cell.value, cell.text) = (Value::Null, None);
        }
        self
    }

    /// Leaves the value of `key` blank in tables. JSON and CSV keep the value.
    pub fn blanking(mut self, key: &str) -> Self {
        for cell in self.shown.iter_mut().filter(|cell| &*cell.key == key) {
            cell.text = Some(String::new());
        }
        self
    }

    /// Compares each price whose key is in `prices` with the price under the key `base`, so that
    /// tables can colour it as a rise or a fall.
    pub fn compared_with(mut self, base: &str, prices: &[&str]) -> Self {
        let Some(base) = self.get(base).and_then(Cell::price) else { return self };
        for cell in self.shown.iter_mut().filter(|cell| prices.contains(&&*cell.key)) {
            cell.trend = cell.price().map(|price| price.cmp(&base));
        }
        self
    }

    /// Adds a value that appears only in JSON and CSV.
    pub fn with_detail(mut self, key: impl Into<Key>, value: impl Into<Value>) -> Self {
        self.details.push((key.into(), value.into()));
        self
    }

    /// Adds a sentence for table output. Streaming output prints the sentence after the record's
    /// values. A list that was added with `Page::told` prints it instead of a table row.
    pub fn with_text(mut self, text: String) -> Self {
        self.texts.push(text);
        self
    }

    /// Returns the record's sentences.
    pub fn sentences(&self) -> &[String] {
        &self.texts
    }

    pub fn and(mut self, other: Self) -> Self {
        self.shown.extend(other.shown);
        self.details.extend(other.details);
        self.texts.extend(other.texts);
        self
    }

    /// Appends the values in `later`, which were added to this output in a newer release. They
    /// become the last CSV columns, so that the older columns keep their positions.
    pub fn followed_by(self, mut later: Self) -> Self {
        for cell in &mut later.shown {
            cell.is_last = true;
        }
        self.and(later)
    }

    /// Returns the keys and values in column order, which JSON does not preserve.
    pub(super) fn into_pairs(self) -> impl Iterator<Item = (String, Value)> {
        let (last, first): (Vec<Cell>, _) = self.shown.into_iter().partition(|cell| cell.is_last);
        let pairs = |cells: Vec<Cell>| cells.into_iter().map(|cell| (cell.key, cell.value));
        let all = pairs(first).chain(self.details).chain(pairs(last));
        all.map(|(key, value)| (key.into_owned(), value))
    }

    pub fn into_json(self) -> Map<String, Value> {
        self.into_pairs().collect()
    }
}
