//! The `exceptions` command, which reports a day's unusual operations for internal-control staff to
//! review.

use std::path::{Path, PathBuf};

use anyhow::Result;
use clap::Args;
use registry_audit::exceptions::{Report, ReportState, ReportStateError, read_report};
use registry_audit::{AuditError, Date};
use registry_client::proto::Stamp;
use registry_command_context::files;
use registry_command_context::global::Global;
use registry_command_context::progress::bar;
use registry_presentation::output::{Page, Record};
use registry_presentation::views::stamp;
use registry_support::date::Day;
use registry_support::errors::{Coded, Usage};
use registry_support::output_file::{self, Audience};
use registry_support::table_file;
use tokio::sync::Mutex;

use super::exceptions_cache::StateCache;
use super::exceptions_view;

/// The state of this process's latest report. It spares a console without a usable state folder from
/// reading all events every minute. The lock also prevents several browser tabs from reading the
/// journal concurrently.
static LATEST_STATE: Mutex<Option<ReportState>> = Mutex::const_new(None);

/// A report, with the state from which the next report can resume.
struct Computation {
    report: Report,
    state: ReportState,
    /// The number of events that were not read, because a saved state includes them.
    skipped_events: u64,
    position: Stamp,
}

/// List a day's unusual operations for internal review (registry, auditor).
///
/// The report lists unconfirmed deposits, differences between the books and bank balances, payments
/// from the reserve, reversals, overrides, parameter changes, trades and repos priced far from the
/// close, and everything that one person did alone. It is computed from the journal, independently
/// of the ledger.
///
/// The exit code is 0 whether or not the report lists anything. Use `audit` to check that the rules
/// were followed.
#[derive(Debug, Args)]
pub struct Exceptions {
    /// Calendar day in Beijing on which the events were recorded, YYYY-MM-DD.
    #[arg(long, default_value = "today")]
    date: Day,
    /// Write the exceptions to this CSV file instead of showing them.
    #[arg(long, value_name = "FILE", value_parser = files::plain_name)]
    out: Option<PathBuf>,
    /// File that stores the report's data about earlier days, so that the next report need not read
    /// their events again.
    ///
    /// Protect it like the file of `audit --state`. Anybody who can write to it can hide
    /// exceptions.
    #[arg(long, value_name = "FILE")]
    state: Option<PathBuf>,
}

impl Exceptions {
    pub(crate) fn writes_a_file(&self) -> bool {
        self.out.is_some()
    }

    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let date = self.date.replace('-', "").parse().ok().and_then(Date::from_number);
        let date =
            date.ok_or_else(|| Usage("--date needs a day, such as 2026-10-14".to_owned()))?;
        if self.out.is_some() && self.out == self.state {
            return Err(Usage("--out and --state must be different files".to_owned()).into());
        }
        let Computation { report, skipped_events, position, .. } = match &self.state {
            Some(path) => with_state_file(global, date, path).await?,
            None => with_cached_state(global, date).await?,
        };
        let is_over = self.date < "today".parse()?;
        let page = exceptions_view::summary(&self.date, &report, is_over);
        let page = match &self.out {
            None => exceptions_view::with_lines(page, &report),
            Some(path) => {
                let sheet =
                    exceptions_view::with_lines(Page::default(), &report).into_sheet(None)?;
                output_file::replace(path, sheet.as_bytes(), Audience::Owner)?;
                page.one(Record::default().with("file", path.display().to_string()))
            }
        };
        let page = page.one(Record::default().with_detail("resumed_after_event", skipped_events));
        Ok(page.stamp(stamp(Some(position))))
    }
}

async fn with_state_file(global: &Global, date: Date, path: &Path) -> Result<Computation> {
    let saved = match path.exists() {
        true => {
            ReportState::read(table_file::open(path)?).map_err(|error| unusable(error, path))?
        }
        false => ReportState::default(),
    };
    // Save the new state only if the report continued from the saved state. A report of an earlier
    // day must not overwrite a newer state.
    let is_resumed = saved.precedes(date);
    let computed = compute(global, date, saved).await?;
    if is_resumed {
        output_file::replace(path, &computed.state.to_bytes(), Audience::Owner)?;
    }
    Ok(computed)
}

fn unusable(error: ReportStateError, path: &Path) -> anyhow::Error {
    Coded { reason: "FILE", text: format!("{}: {error}", path.display()), hint: "" }.into()
}

async fn with_cached_state(global: &Global, date: Date) -> Result<Computation> {
    let (mut latest, cache) = (LATEST_STATE.lock().await, StateCache::of(global)?);
    let start = cache.before(date).or_else(|| latest.clone()).unwrap_or_default();
    let computed = match compute(global, date, start).await {
        // The journal does not match the cached state, so the registry was restored from a backup.
        // Discard the cache and start from the first event.
        Err(error) if matches!(error.downcast_ref(), Some(AuditError::OtherRoot { .. })) => {
            cache.keep(0);
            compute(global, date, ReportState::default()).await?
        }
        outcome => outcome?,
    };
    if computed.state.event_count() > computed.skipped_events {
        cache.save(&computed.state);
    }
    *latest = Some(computed.state.clone());
    Ok(computed)
}

async fn compute(global: &Global, date: Date, state: ReportState) -> Result<Computation> {
    let skipped_events = if state.precedes(date) { state.event_count() } else { 0 };
    let (reads, progress) = (global.reads()?, bar("events"));
    let report = read_report(&reads, global.freshness(), date, state, |done, total| {
        progress.set_length(total);
        progress.set_position(done);
    });
    let outcome = Box::pin(report).await;
    progress.finish_and_clear();
    let (report, state, position) = outcome?;
    Ok(Computation { report, state, skipped_events, position })
}
