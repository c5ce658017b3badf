//! `year`: each step of a compliance year as one file with one approval, and the yearly report.

mod approved;
mod changes;
pub(crate) mod checker;
pub(crate) mod classes;
mod columns;
mod content;
mod documents;
mod lines;
mod prefill;
mod prepare;
mod proposal;
pub(crate) mod read;
mod report;
mod results;
mod review;
pub(crate) mod step;
mod stored;
pub(crate) mod submit;
mod upload;
pub(crate) mod verification_reports;
mod workbook;

use anyhow::Result;
use clap::Subcommand;
use registry_command_context::global::Global;
use registry_command_context::task::Task;
use registry_presentation::output::Page;

#[derive(Debug, Subcommand)]
pub enum YearCommand {
    /// Write a step's workbook, filled with what the registry already knows.
    ///
    /// The workbook lists the province's firms with their quantities. Emissions that are not
    /// verified yet are the sums of the firms' own declarations.
    Prepare(prepare::Prepare),
    /// Upload one step's file, check it, and propose it (province, registry).
    ///
    /// The registry recomputes each row, and the command lists refusals and differences by line. It
    /// proposes nothing while a row would be refused, or while the province holds too few
    /// allowances. A registry officer reviews the proposal with `control show` and approves it with
    /// `control approve`.
    ///
    /// If you run the command again, it continues an interrupted upload or reports the file's state.
    /// It never applies a file twice.
    Submit(submit::Submit),
    /// List a province's files, oldest first.
    List(stored::List),
    /// Show a file's state and the results of its rows.
    Show(stored::Show),
    /// Remove a file that has not been approved (province, registry).
    Discard(stored::FileRef),
    /// Save the signed notices or certificates of all firms in an applied file.
    Documents(documents::Documents),
    /// Report holdings, allocation, surrender and arrears by sector and province.
    ///
    /// A firm in several sectors is counted once, under that combination of sectors. A report for
    /// an earlier date lists each firm under its name, province and sectors on that date.
    Report(report::Report),
}

impl YearCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Prepare(command) => command.run(global).await,
            Self::Submit(command) => Box::pin(command.run(global)).await,
            Self::List(command) => command.run(global).await,
            Self::Show(command) => command.run(global).await,
            Self::Discard(file) => file.discard(global).await,
            Self::Documents(command) => command.run(global).await,
            Self::Report(command) => command.run(global).await,
        }
    }

    pub(crate) fn task(&self) -> Task {
        match self {
            Self::Submit(submit) if !submit.dry_run => Task::File,
            Self::Discard(_) => Task::Write,
            _ => Task::Read,
        }
    }

    pub(crate) fn writes_a_file(&self) -> bool {
        match self {
            Self::Prepare(_) | Self::Documents(_) => true,
            Self::Show(show) => show.out.is_some(),
            Self::Report(report) => report.out.is_some(),
            Self::Submit(_) | Self::List(_) | Self::Discard(_) => false,
        }
    }
}
