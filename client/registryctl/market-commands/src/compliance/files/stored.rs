//! `year list`, `year show` and `year discard`, which work on the files that the registry stores.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use clap::Args;
use registry_client::proto::{ComplianceFile, DiscardFileRequest, FileState};
use registry_command_context::duration::Period;
use registry_command_context::global::Global;
use registry_command_context::{exit, files, own};
use registry_presentation::language::say;
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_presentation::views::stamp;
use registry_presentation::words::grouped;
use registry_support::errors::Alarm;

use super::approved::POLL_INTERVAL;
use super::results;
use super::review::{self, Review};

#[derive(Debug, Args)]
pub struct List {
    /// Code of the province, such as 42. Default for a province: its own code.
    #[arg(long)]
    province: Option<u32>,
    /// List only the files of this compliance year.
    #[arg(long)]
    year: Option<u32>,
}

/// Identifies a stored file.
#[derive(Debug, Args)]
pub struct FileRef {
    /// Code of the province, such as 42. Default for a province: its own code.
    #[arg(long)]
    province: Option<u32>,
    /// Number of the file, as `year list` shows it.
    #[arg(long)]
    file: u64,
}

#[derive(Debug, Args)]
pub struct Show {
    #[command(flatten)]
    which: FileRef,
    /// Wait at most this long until the file is approved and applied, such as 10min.
    #[arg(long, value_name = "DURATION")]
    wait: Option<Period>,
    /// Workbook to write, with the result of each row. Its name must end in .xlsx.
    #[arg(long, value_name = "FILE", value_parser = files::workbook_name)]
    pub(super) out: Option<PathBuf>,
}

impl List {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let province = own::province(self.province, global)?;
        let mut files = global.reads()?.all_files(province, global.freshness()).await?;
        let year = |file: &ComplianceFile| file.header.as_ref().map(|it| it.year);
        files.retain(|file| self.year.is_none() || year(file) == self.year);
        Ok(Page::default().list("compliance_files", &files, |file| {
            let record = results::file(file).with("refused_count", file.refused_rows);
            record.narrowed_to(&["file_id", "state", "step", "year", "document", "row_count"])
        }))
    }
}

impl FileRef {
    async fn current(&self, global: &Global) -> Result<ComplianceFile> {
        let province = own::province(self.province, global)?;
        Ok(review::file(&global.reads()?, province, self.file, global.freshness()).await?)
    }

    pub(super) async fn review(&self, global: &Global) -> Result<Review> {
        let (reads, file) = (global.reads()?, self.current(global).await?);
        let review = Review::read(&reads, file, None, global.freshness()).await?;
        review.context("the file's rows cannot be read")
    }

    pub(super) async fn discard(&self, global: &Global) -> Result<Page> {
        let (province, file_id) = (own::province(self.province, global)?, self.file);
        let request = DiscardFileRequest { request_id: global.write_id(), province, file_id };
        let reply = global.registry()?.discard_file(request).await?;
        let headline = say!("file {file_id} is discarded, and can no longer be approved");
        let page = Page::default().with_headline(headline);
        Ok(page.one(Record::default().with("file_id", file_id)).stamp(stamp(reply.stamp)))
    }
}

impl Show {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        if let Some(wait) = self.wait {
            let (started, limit) =
                (Instant::now(), Duration::from_millis(wait.ms().unsigned_abs()));
            while started.elapsed() < limit
                && self.which.current(global).await?.state() != FileState::Applied
            {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        }
        let review = self.which.review(global).await?;
        let (id, state) = (review.file.file_id, review.file.state());
        let source = say("the submitted file");
        let page = results::page(&review, &source, self.out.as_deref(), global)?;
        let page = page.with_headline(match state {
            FileState::Applied => say!("file {id} is applied"),
            FileState::Applying => {
                say!("file {id} is approved, and the registry is applying it")
            }
            FileState::Uploading => {
                say!("file {id} is incomplete; run its `year submit` again to upload the rest")
            }
            _ => {
                say!("file {id} is not approved, and these are the results that it would have now")
            }
        });
        let page = review.shortage().into_iter().fold(page, Page::with_warning);
        Ok(match (state, review.file.refused_rows) {
            (FileState::Applied, refused @ 1..) => page.with_alarm(Alarm {
                text: say!(
                    "the registry refused {} of the rows, and applied the other rows",
                    grouped(refused)
                ),
                exit_code: exit::REJECTED,
                hint: "remove the causes, and submit the file again with the same --document; the \
                     applied rows are not booked again"
                    .to_owned(),
            }),
            (FileState::Applied, _) => page,
            _ if self.wait.is_some() => page.with_alarm(Alarm {
                text: say!("file {id} is not applied yet"),
                exit_code: exit::OTHER,
                hint: "run this command again later".to_owned(),
            }),
            _ => page,
        })
    }
}
