//! `year prepare`: writes a step's workbook with what the registry already knows.

use std::path::PathBuf;

use anyhow::Result;
use clap::Args;
use registry_client::proto::Installation;
use registry_command_context::global::Global;
use registry_command_context::{files, own};
use registry_presentation::language::{self, Language};
use registry_presentation::output::{Page, Record};
use registry_support::output_file;
use registry_tables::{Cell, Column, Holds, Sheet, write_template, write_workbook};

use super::classes;
use super::columns::{INSTALLATION, NAME, SURRENDER, USCC};
use super::prefill::{self, Entry};
use super::step::Step;
use super::workbook::{number, text};

#[derive(Debug, Args)]
pub struct Prepare {
    /// The step of the compliance year.
    step: Step,
    /// The compliance year, such as 2025. It is also the vintage that is allocated.
    #[arg(long)]
    year: u32,
    /// Code of the province, such as 42. Default for a province: its own code.
    #[arg(long)]
    province: Option<u32>,
    /// New workbook to write. Its name must end in .xlsx.
    #[arg(long, value_name = "FILE", value_parser = files::workbook_name)]
    out: PathBuf,
}

impl Prepare {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        output_file::must_be_new(&self.out)?;
        let province = own::province(self.province, global)?;
        let entries = prefill::entries(&global.reads()?, self.step, province, self.year).await?;
        let is_chinese = language::of_files(global.lang) == Language::Zh;
        let book = workbook(self.step, &entries, is_chinese)?;
        output_file::create_new(&self.out, &book, output_file::Audience::Owner)?;
        let record = Record::default()
            .with("file", self.out.display().to_string())
            .with("row_count", entries.len());
        let headline = "check and complete the workbook, and then submit it with `year submit`";
        Ok(Page::default().with_headline(headline.to_owned()).one(record))
    }
}

pub(super) fn workbook(step: Step, entries: &[Entry], is_chinese: bool) -> Result<Vec<u8>> {
    let columns: Vec<&Column> = step.columns().iter().collect();
    if entries.is_empty() {
        return Ok(write_template(&columns, is_chinese)?);
    }
    let mut rows = Vec::new();
    for entry in entries {
        let installations = entry.emitter.installations.iter().filter(|it| match step {
            Step::VerifiedEmissions => !it.retired,
            _ => step == Step::Emitters,
        });
        let mut lines: Vec<Option<&Installation>> = installations.map(Some).collect();
        lines.resize(lines.len().max(1), None);
        for installation in lines {
            let cells = columns.iter().map(|it| cell(it, entry, installation, is_chinese));
            rows.push(cells.map(|cell| cell.unwrap_or_else(|| text(""))).collect());
        }
    }
    let header: Vec<String> = columns.iter().map(|column| column.heading(is_chinese)).collect();
    let header = header.iter().map(String::as_str).collect();
    Ok(write_workbook(&[Sheet { name: "Sheet1", header, rows }])?)
}

/// Returns a column's value, or `None` if the person must fill it in.
fn cell(
    column: &Column,
    entry: &Entry,
    installation: Option<&Installation>,
    is_chinese: bool,
) -> Option<Cell<'static>> {
    let word = |english: &str| {
        let Holds::Word(words) = column.holds else { return None };
        let (word, also) = words.iter().find(|(word, _)| *word == english)?;
        Some(text(*also.iter().find(|it| is_chinese && !it.is_ascii()).unwrap_or(word)))
    };
    match column.name {
        USCC => Some(text(entry.uscc.clone())),
        NAME => Some(text(entry.name.clone())),
        INSTALLATION => Some(text(installation?.name.clone())),
        "class" => word(&classes::name(installation?.class())),
        "capacity" => Some(Cell::Number(installation?.capacity.clone().into())),
        "retired" => word(if installation?.retired { "yes" } else { "no" }),
        SURRENDER => Some(number(entry.surrender.as_ref()?.surrender_id)),
        "instrument" => Some(text(entry.surrender.as_ref()?.instrument.clone())),
        "decision" => word("approve"),
        _ if matches!(column.holds, Holds::Tonnes) => entry.quantity_tco2e.map(number),
        _ => None,
    }
}
