//! `inclusive load` and `inclusive credit`: open accounts for the individuals in a file, and credit
//! their emission reductions.

use std::cell::Cell;
use std::path::PathBuf;
use std::time::Instant;

use anyhow::{Error, Result, bail};
use clap::Args;
use registry_client::{
    ClientError, INCLUSIVE_LINES_PER_REQUEST, OwnerId, PlatformClient, hex, is_valid_request_id,
};
use registry_command_context::exit::client_error;
use registry_command_context::global::Global;
use registry_command_context::{files, interrupt, notes, progress};
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_support::errors::{Advice, Place, Usage};
use registry_support::table_file::Rows;

use super::file::{self, ReductionRow};
use super::opening::{self, Opened, Opening};
use super::stopped::{REUSED, Step, Stopped};
use super::view;
use crate::dry_run;

#[derive(Debug, Args)]
pub struct Load {
    /// File that lists the individuals: CSV or xlsx.
    ///
    /// Columns: owner_id (the platform's id for the person, 32 hexadecimal digits), quantity_grams.
    #[arg(value_name = "FILE")]
    lines: PathBuf,
    /// Name of your own platform, as `whoami` shows it.
    #[arg(long)]
    platform: String,
    /// Name of this import. Repeating the command with the same name opens no account twice and
    /// credits nothing twice.
    ///
    /// Default: a name derived from the rows, so that the same file is not credited twice by
    /// mistake.
    #[arg(long)]
    run: Option<String>,
    /// Number of the first batch of credits. To resume an interrupted load, use the number in its
    /// error message. Default: the next batch.
    #[arg(long)]
    first_batch: Option<u64>,
    /// Line number at which to start reading the file. Earlier lines are skipped. After a
    /// rejection, the error message gives the number to use.
    #[arg(long, value_name = "LINE", default_value_t = 1, hide_default_value = true)]
    from_line: u64,
    /// Only show how the file is parsed, without sending anything.
    #[arg(long)]
    dry_run: bool,
}

impl Load {
    pub(super) async fn run(&self, global: &Global, open: bool) -> Result<Page> {
        let mut file = files::table(&self.lines, file::read)?;
        file.rows.retain(|saved| saved.line >= self.from_line);
        let run = self.run.clone().unwrap_or_else(|| file::name(&file.rows));
        let longest = format!("inclusive:{run}:credit:{}", u64::MAX);
        if !is_valid_request_id(&longest) {
            bail!(Usage(
                "--run must be a short name made of the characters [A-Za-z0-9._:-]".to_owned()
            ));
        }
        if open {
            check_once(&file)?;
        }
        if self.dry_run {
            return Ok(dry_run_page(&file));
        }
        let platform = global.platform()?;
        let started = Instant::now();
        let (step, opened) = match open {
            true => (Step::CreditOpened, self.open(&platform, &run, &file).await?),
            false => (Step::Credit, Opened::default()),
        };
        file.rows.retain(|saved| saved.grams > 0);
        let mut first = match self.first_batch.or(opened.next_batch) {
            Some(first) => first,
            None => platform.platform(&self.platform).await?.last_batch_number + 1,
        };
        if let Err(error) = self.credit(&platform, &run, first, &file, step).await {
            let has_begun_before =
                client_error(&error).and_then(ClientError::reason) == Some(REUSED);
            if !has_begun_before || self.first_batch.is_some() {
                return Err(error);
            }
            first = self.find_first_batch(&platform, &run, &file.rows).await?.ok_or(error)?;
            self.credit(&platform, &run, first, &file, step).await?;
        }
        let record = Record::default()
            .with("accounts_opened", opened.accounts)
            .with("lines_credited", file.rows.len())
            .with("run", run)
            .with("first_batch", first)
            .with("elapsed_s", format!("{:.1}", started.elapsed().as_secs_f64()));
        // All credits are booked, so a failure to read the totals must not fail the command.
        Ok(Page::default().one(match platform.platform(&self.platform).await {
            Ok(after) => record.and(view::platform(&after)),
            Err(error) => {
                notes::warn(&say!(
                    "all lines are credited, but the platform's totals cannot be read: {error}"
                ));
                record
            }
        }))
    }

    /// Finds the first batch number of an earlier, unfinished run of this load, if there was one.
    ///
    /// It resends the load's first batch with each possible number. For example, if the platform's
    /// last batch is 7 and the file has 4 batches, an unfinished run began with 7, 6 or 5.
    ///
    /// Call it only when the first batch's request id is known to be used already. The probes then
    /// cannot credit anything: the original number gets the stored response, and every other number
    /// is rejected.
    async fn find_first_batch(
        &self,
        platform: &PlatformClient,
        run: &str,
        lines: &[ReductionRow],
    ) -> Result<Option<u64>, ClientError> {
        let flags = self.flags(run, None);
        interrupt::set_resume_advice(say!("submit the file again with {flags}"));
        let batches = lines.len().div_ceil(INCLUSIVE_LINES_PER_REQUEST);
        let first_lines = lines.iter().take(INCLUSIVE_LINES_PER_REQUEST);
        let credits: Vec<_> = first_lines.map(|line| (line.owner, line.grams)).collect();
        let last = platform.platform(&self.platform).await?.last_batch_number;
        for candidate in (1..=last).rev().take(batches.saturating_sub(1)) {
            match platform.credit_all(&self.platform, run, candidate, &credits, |_| {}).await {
                Ok(()) => return Ok(Some(candidate)),
                Err(error) if error.is_rejected_with(REUSED) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(None)
    }

    async fn open(
        &self,
        platform: &PlatformClient,
        run: &str,
        file: &Rows<ReductionRow>,
    ) -> Result<Opened> {
        let Rows { rows: lines, file, .. } = file;
        let bar = progress::bar("accounts");
        bar.set_length(lines.len() as u64);
        let done = Cell::new(0);
        let opening = Opening {
            client: platform,
            platform: &self.platform,
            run,
            first_batch: self.first_batch,
        };
        let opened = opening.run(lines, |open| {
            bar.set_position(open as u64);
            done.set(open);
        });
        let stopped = |error| {
            let flags = self.flags(run, self.first_batch);
            let again = say!("submit the file again with {flags}");
            self.stopped(file, lines, done.get(), Step::Open).explain(error, again)
        };
        let opened = opened.await.map_err(stopped)?;
        bar.finish();
        Ok(opened)
    }

    async fn credit(
        &self,
        platform: &PlatformClient,
        run: &str,
        first: u64,
        file: &Rows<ReductionRow>,
        step: Step,
    ) -> Result<()> {
        let Rows { rows: lines, file, .. } = file;
        let credits: Vec<(OwnerId, i64)> =
            lines.iter().map(|line| (line.owner, line.grams)).collect();
        let flags = self.flags(run, Some(first));
        let again = match step {
            // Advise `inclusive credit` instead of another `inclusive load`, because the accounts
            // are already open. A corrected file may also list different people.
            Step::CreditOpened => say!("submit the file to `inclusive credit` with {flags}"),
            Step::Open | Step::Credit => say!("submit the file again with {flags}"),
        };
        interrupt::set_resume_advice(again.clone());
        let bar = progress::bar("credits");
        bar.set_length(lines.len() as u64);
        let done = Cell::new(0);
        let credited = platform.credit_all(&self.platform, run, first, &credits, |credited| {
            bar.set_position(credited as u64);
            done.set(credited);
        });
        let stopped = |error: ClientError| {
            if error.reason() == Some(REUSED) {
                return Error::new(error).context(Advice(say!(
                    "the load named {run} was already credited, wholly or in part: check its \
                     progress (`inclusive platforms` shows the last batch); to finish an \
                     interrupted load, give the --first-batch from its error message; use \
                     another --run only for lines that should be credited a second time"
                )));
            }
            self.stopped(file, lines, done.get(), step).explain(error, again)
        };
        credited.await.map_err(stopped)?;
        bar.finish();
        Ok(())
    }

    fn stopped<'a>(
        &self,
        file: &'a str,
        lines: &'a [ReductionRow],
        done: usize,
        step: Step,
    ) -> Stopped<'a> {
        Stopped { file, from_line: self.from_line, lines, done, step }
    }

    /// Returns the flags with which this load can be resumed.
    fn flags(&self, run: &str, first_batch: Option<u64>) -> String {
        let mut flags = say!("--run {run}");
        if let Some(first) = first_batch {
            flags += &say!(" --first-batch {first}");
        }
        if self.from_line > 1 {
            flags += &say!(" --from-line {}", self.from_line);
        }
        flags
    }
}

/// Rejects a file that lists a person twice. The registry would reject it too, but only after it
/// had opened other accounts of the file.
fn check_once(file: &Rows<ReductionRow>) -> Result<()> {
    let Some((saved, above)) = file::twice(&file.rows) else { return Ok(()) };
    let message = say!("the person already appears in line {above}");
    let place = say!("line {} of {}, person {}", saved.line, file.file, hex(&saved.owner));
    Err(Error::new(opening::exists("owner_ids".to_owned(), message))
        .context(Advice(
            "nothing was sent: put each person's total into one line, and submit the file again"
                .to_owned(),
        ))
        .context(Place(place)))
}

/// Returns the dry-run page, which shows how the file was parsed.
fn dry_run_page(file: &Rows<ReductionRow>) -> Page {
    let grams: i128 = file.rows.iter().map(|saved| i128::from(saved.grams)).sum();
    let credited = file.rows.iter().filter(|saved| saved.grams > 0).count();
    let totals = Record::default()
        .with("lines", file.rows.len())
        .with("lines_credited", credited)
        .with("quantity_grams", grams.to_string());
    let first = file.rows.iter().take(dry_run::FIRST_ROWS).map(|saved| {
        Record::default()
            .with("line", saved.line)
            .with("owner_id", hex(&saved.owner))
            .with("quantity_grams", saved.grams.to_string())
    });
    dry_run::page(&file.file, &file.notes, totals, first.collect())
}

#[cfg(test)]
mod tests {
    use clap::Parser;
    use registry_command_context::exit;

    use super::*;

    #[derive(Parser)]
    struct Line {
        #[command(flatten)]
        load: Load,
    }

    fn load(flags: &str) -> Load {
        let words = ["load", "p.csv", "--platform", "sh-carbon"].into_iter();
        Line::try_parse_from(words.chain(flags.split_whitespace())).expect("flags").load
    }

    #[test]
    fn a_load_goes_on_with_all_its_flags() {
        assert_eq!(load("").flags("a", None), "--run a");
        let flags = load("--from-line 8194").flags("b", Some(3));
        assert_eq!(flags, "--run b --first-batch 3 --from-line 8194");
        let lines = [ReductionRow { line: 8_194, owner: [7; 16], grams: 5 }];
        let stopped = load("--from-line 8194").stopped("p.csv", &lines, 0, Step::Credit);
        assert_eq!(stopped.from_line, 8_194);
    }

    #[test]
    fn a_person_twice_is_found_before_anything_is_sent() {
        let saved = |line, person| ReductionRow { line, owner: [person; 16], grams: 5 };
        let file = |rows| Rows::below_a_header(rows, "p.csv");
        assert!(check_once(&file(vec![saved(2, 1), saved(3, 2)])).is_ok());
        let error = check_once(&file(vec![saved(2, 1), saved(3, 2), saved(4, 1)]));
        let error = error.expect_err("a person twice");
        let place = error.downcast_ref::<Place>().expect("a place");
        assert!(place.0.starts_with("line 4 of p.csv, person 0101"), "{place}");
        assert!(format!("{error:#}").contains("already appears in line 2"), "{error:#}");
        assert_eq!(exit::code(&error), exit::REJECTED);
    }
}
