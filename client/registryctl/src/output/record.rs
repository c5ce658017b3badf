//! Named values in the order in which people get them.

use std::borrow::Cow;
use std::cmp::Ordering;

use registry_client::amount::parse_fen;
use serde_json::{Map, Value};

use super::words;
use crate::language;

/// As the protos name fields.
pub(super) type Key = Cow<'static, str>;

/// One value of a record.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Cell {
    pub(super) key: Key,
    pub(super) value: Value,
    /// What people get instead of the value.
    text: Option<String>,
    /// The first to be left out where a list has no room.
    pub(super) wide: bool,
    /// How a price stands to the one that it is compared with.
    pub(super) trend: Option<Ordering>,
    /// Spreadsheets get it behind the details.
    is_last: bool,
}

impl Cell {
    /// What people get to see of it.
    pub(super) fn seen(&self) -> String {
        match &self.text {
            Some(text) => words::plain(&language::say(text)),
            None => words::seen(&self.key, &self.value),
        }
    }

    /// Numbers stand below each other by their last digits.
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
pub(crate) struct Record {
    pub(super) shown: Vec<Cell>,
    /// In JSON only: too long for a line.
    pub(super) details: Vec<(Key, Value)>,
    /// In lines for people only: what programs get as details, shorter.
    pub(super) texts: Vec<String>,
}

impl Record {
    pub(crate) fn with(self, key: impl Into<Key>, value: impl Into<Value>) -> Self {
        self.cell(key.into(), value.into(), None, false)
    }

    /// A value that lists leave out first where they have no room.
    pub(crate) fn with_wide(self, key: &'static str, value: impl Into<Value>) -> Self {
        self.cell(key.into(), value.into(), None, true)
    }

    /// A value for programs, and what people get instead.
    pub(crate) fn with_words(
        self,
        key: impl Into<Key>,
        value: impl Into<Value>,
        words: String,
    ) -> Self {
        self.cell(key.into(), value.into(), Some(words), false)
    }

    /// An enumerated value, by its name on the wire: people read it in their language.
    pub(crate) fn with_state(self, key: &'static str, name: &str, prefix: &str) -> Self {
        let word = name.strip_prefix(prefix).unwrap_or(name);
        let told = language::chosen().field(name).unwrap_or(word).to_owned();
        self.with_words(key, word, told)
    }

    /// A value for programs that says nothing: it is not the caller's to see, or not known.
    pub(crate) fn with_nothing(self, key: impl Into<Key>, value: impl Into<Value>) -> Self {
        self.with_words(key, value, String::new())
    }

    fn cell(mut self, key: Key, value: Value, text: Option<String>, wide: bool) -> Self {
        self.shown.push(Cell { key, value, text, wide, trend: None, is_last: false });
        self
    }

    /// What people get to see of a value.
    pub(crate) fn words(&self, key: &str) -> String {
        self.get(key).map(Cell::seen).unwrap_or_default()
    }

    /// Titles and values as people get to see them.
    pub(crate) fn titled_words(&self) -> Vec<(String, String)> {
        self.shown.iter().map(|cell| (words::title(&cell.key), cell.seen())).collect()
    }

    pub(super) fn get(&self, key: &str) -> Option<&Cell> {
        self.shown.iter().find(|cell| cell.key == key)
    }

    /// The same with all values wide but those of these keys.
    pub(crate) fn narrowed_to(mut self, keys: &[&str]) -> Self {
        for cell in &mut self.shown {
            cell.wide = !keys.contains(&&*cell.key);
        }
        self
    }

    /// The same without the values of these keys, which are not the caller's to see: nobody gets
    /// a nought for them.
    pub(crate) fn hiding(mut self, keys: &[&str]) -> Self {
        for cell in self.shown.iter_mut().filter(|cell| keys.contains(&&*cell.key)) {
            (cell.value, cell.text) = (Value::Null, None);
        }
        self
    }

    /// Says of prices whether they are above or below another one of the record.
    pub(crate) fn compared_with(mut self, base: &str, prices: &[&str]) -> Self {
        let Some(base) = self.get(base).and_then(Cell::price) else { return self };
        for cell in self.shown.iter_mut().filter(|cell| prices.contains(&&*cell.key)) {
            cell.trend = cell.price().map(|price| price.cmp(&base));
        }
        self
    }

    /// A value for programs, which tables leave out.
    pub(crate) fn with_detail(mut self, key: &'static str, value: impl Into<Value>) -> Self {
        self.details.push((key.into(), value.into()));
        self
    }

    /// What a line for people ends with.
    pub(crate) fn with_text(mut self, text: String) -> Self {
        self.texts.push(text);
        self
    }

    /// The sentences of a record that is told.
    #[cfg(test)]
    pub(crate) fn sentences(&self) -> &[String] {
        &self.texts
    }

    pub(crate) fn and(mut self, other: Self) -> Self {
        self.shown.extend(other.shown);
        self.details.extend(other.details);
        self.texts.extend(other.texts);
        self
    }

    /// With values that came after a release: its columns in spreadsheets, which end with the
    /// details, keep their places.
    pub(crate) fn followed_by(self, mut later: Self) -> Self {
        for cell in &mut later.shown {
            cell.is_last = true;
        }
        self.and(later)
    }

    /// In the order of the record, which JSON does not keep.
    pub(super) fn into_pairs(self) -> impl Iterator<Item = (String, Value)> {
        let (last, first): (Vec<Cell>, _) = self.shown.into_iter().partition(|cell| cell.is_last);
        let pairs = |cells: Vec<Cell>| cells.into_iter().map(|cell| (cell.key, cell.value));
        let all = pairs(first).chain(self.details).chain(pairs(last));
        all.map(|(key, value)| (key.into_owned(), value))
    }

    pub(crate) fn into_json(self) -> Map<String, Value> {
        self.into_pairs().collect()
    }
}
