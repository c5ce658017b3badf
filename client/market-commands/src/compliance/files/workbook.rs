//! Writes the workbooks with a file's results and with the report.

use std::borrow::Cow;
use std::path::Path;

use anyhow::Result;
use registry_command_context::global::Global;
use registry_presentation::language::{self, say};
use registry_presentation::output::{Record, title};
use registry_support::output_file::{self, Audience};
use registry_tables::{Cell, Sheet, write_workbook};

/// A sheet whose name and headings are in the user's language.
pub(super) struct Tab {
    name: Cow<'static, str>,
    header: Vec<String>,
    rows: Vec<Vec<Cell<'static>>>,
}

impl Tab {
    /// Creates a sheet whose headings are the titles of `keys`.
    pub(super) fn new(
        name: Cow<'static, str>,
        keys: &[&str],
        rows: Vec<Vec<Cell<'static>>>,
    ) -> Self {
        Self { name, header: keys.iter().map(|key| title(key)).collect(), rows }
    }

    /// Creates a sheet with one line for each value of a record.
    pub(super) fn cover(name: Cow<'static, str>, record: &Record) -> Self {
        let values = record.titled_words().into_iter();
        let rows = values.map(|(title, value)| vec![text(title), text(value)]).collect();
        Self { name, header: vec![say("particulars").into(), say("details").into()], rows }
    }
}

pub(super) fn text(text: impl Into<Cow<'static, str>>) -> Cell<'static> {
    Cell::Text(text.into())
}

pub(super) fn number(number: impl Into<i128>) -> Cell<'static> {
    Cell::Number(number.into().to_string().into())
}

/// Builds the sheets in the language of files, and writes them. An existing file is replaced.
pub(super) fn write(path: &Path, global: &Global, tabs: impl FnOnce() -> Vec<Tab>) -> Result<()> {
    let mut tabs = language::reading(language::of_files(global.lang), tabs);
    let sheets = tabs.iter_mut().map(|Tab { name, header, rows }| Sheet {
        name,
        header: header.iter().map(String::as_str).collect(),
        rows: std::mem::take(rows),
    });
    output_file::replace(path, &write_workbook(&sheets.collect::<Vec<_>>())?, Audience::Owner)
}
