//! `year prepare`: writes a step's workbook with what the registry already knows.

use std::path::PathBuf;

use anyhow::Result;
use clap::Args;
use registry_client::proto::{FirmRow, VerifiedFigures};
use registry_command_context::global::Global;
use registry_command_context::{files, own};
use registry_presentation::language::{self, Language};
use registry_presentation::output::{Page, Record};
use registry_support::output_file;
use registry_tables::{Choices, Column, Holds, Sheet, write_template, write_workbook_with_choices};

use super::columns::REPORT;
use super::lines;
use super::prefill::{self, Entry};
use super::step::Step;
use super::workbook::text;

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
    // `year submit` computes the hashes from the reports.
    let columns: Vec<&Column> = step.columns().iter().filter(|it| it.name != REPORT).collect();
    if entries.is_empty() {
        return Ok(write_template(&columns, is_chinese)?);
    }
    let mut rows = Vec::new();
    for entry in entries {
        let row = firm_row(step, entry);
        for index in 0..lines::count(&row) {
            let cells =
                columns.iter().map(|column| match (&entry.surrender, entry.quantity_tco2e) {
                    (Some(it), _) if column.name == "instrument" => text(it.instrument.clone()),
                    (_, None) if matches!(column.holds, Holds::Tonnes) => text(""),
                    _ => lines::cell(column, &row, index, is_chinese),
                });
            rows.push(cells.collect());
        }
    }
    let header: Vec<String> = columns.iter().map(|column| column.heading(is_chinese)).collect();
    let header = header.iter().map(String::as_str).collect();
    let choices: Vec<_> = columns.iter().filter_map(|it| Choices::of(it, is_chinese)).collect();
    Ok(write_workbook_with_choices(&[Sheet { name: "Sheet1", header, rows }], &choices)?)
}

fn firm_row(step: Step, entry: &Entry) -> FirmRow {
    let installations = entry.emitter.installations.iter().filter(|_| step == Step::Emitters);
    let verified = entry.emitter.verified.iter().filter(|_| step == Step::VerifiedEmissions);
    let verified = verified
        .cloned()
        .map(|it| VerifiedFigures { installation: it.installation, activity: it.activity });
    FirmRow {
        uscc: entry.uscc.clone(),
        name: entry.name.clone(),
        installations: installations.cloned().collect(),
        verified: verified.collect(),
        quantity_tco2e: entry.quantity_tco2e.unwrap_or_default(),
        surrender_id: entry.surrender.as_ref().map_or(0, |it| it.surrender_id),
        ..Default::default()
    }
}
