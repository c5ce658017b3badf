//! Writes the workbooks with a file's results and with the report.

use std::borrow::Cow;
use std::path::Path;

use anyhow::Result;
use clap::ValueEnum as _;
use registry_client::proto::{ComplianceStep, FirmRow};
use registry_command_context::global::Global;
use registry_presentation::language::{self, Language, say};
use registry_presentation::output::{Record, title};
use registry_support::output_file::{self, Audience};
use registry_tables::{Cell, Column, Holds, INFORMATION_ENDINGS, Sheet, write_workbook};

use super::lines;
use super::step::Step;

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

    /// Adds the columns and the installations' lines with which a sheet of results can be submitted
    /// again. The sheet has the columns `keys`, and one line for each of the `firms`.
    pub(super) fn with_submitted<'a>(
        mut self,
        step: ComplianceStep,
        keys: &[&str],
        firms: impl Iterator<Item = &'a FirmRow>,
    ) -> Self {
        let is_chinese = language::chosen() == Language::Zh;
        let step = Step::value_variants().iter().find(|it| ComplianceStep::from(**it) == step);
        let mut columns: Vec<Option<&Column>> = vec![None; keys.len()];
        for column in step.into_iter().flat_map(|it| it.columns()) {
            let is_quantity = matches!(column.holds, Holds::Tonnes);
            let key = if is_quantity { "quantity_tco2e" } else { column.name };
            if let Some(place) = keys.iter().position(|it| *it == key) {
                (columns[place], self.header[place]) = (Some(column), column.heading(is_chinese));
            } else {
                columns.push(Some(column));
                self.header.push(column.heading(is_chinese));
            }
        }
        self = self.with_read_columns(|place| columns[place].is_some());
        for (mut results, firm) in std::mem::take(&mut self.rows).into_iter().zip(firms) {
            for index in 0..lines::count(firm) {
                // Only the firm's first line has its results.
                let mut line = std::mem::take(&mut results);
                for column in columns.iter().skip(line.len()) {
                    line.push(
                        column.map_or_else(
                            || text(""),
                            |it| lines::cell(it, firm, index, is_chinese),
                        ),
                    );
                }
                self.rows.push(line);
            }
        }
        self
    }

    /// Marks a sheet that only explains another sheet, so that an import skips it.
    pub(super) fn for_information(self) -> Self {
        Self { name: [&*self.name, information_ending()].concat().into(), ..self }
    }

    /// Marks the columns that an import does not read, so that they do not stop it.
    pub(super) fn with_read_columns(mut self, is_read: impl Fn(usize) -> bool) -> Self {
        for (_, heading) in self.header.iter_mut().enumerate().filter(|(at, _)| !is_read(*at)) {
            heading.push_str(information_ending());
        }
        self
    }

    /// Creates a sheet with one line for each value of a record.
    pub(super) fn cover(name: Cow<'static, str>, record: &Record) -> Self {
        let values = record.titled_words().into_iter();
        let rows = values.map(|(title, value)| vec![text(title), text(value)]).collect();
        Self { name, header: vec![say("particulars").into(), say("details").into()], rows }
    }
}

fn information_ending() -> &'static str {
    INFORMATION_ENDINGS[usize::from(language::chosen() == Language::Zh)]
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
