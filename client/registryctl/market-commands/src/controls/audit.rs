//! `audit`: recomputes the books from the journal and compares them with the registry's state.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use clap::Args;
use registry_audit::{
    AuditCounts, AuditState, Checkpoint, OverAllocation, StateError, audit_file_with_books,
    audit_node_from, kind_name,
};
use registry_client::proto::{GetJournalRequest, GetStatusReply};
use registry_client::{hex, unhex};
use registry_command_context::global::Global;
use registry_command_context::progress::bar;
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_presentation::views::stamp;
use registry_support::errors::{Coded, Usage};
use registry_support::output_file::{Audience, OutputFile};
use registry_support::table_file;

use super::last_audit::LastAudit;

#[derive(Debug, Args)]
pub struct Audit {
    /// Audit this file from `journal export` instead of the running registry. No node is contacted.
    ///
    /// The file must be intact (otherwise the exit code is 1), and its events must pass all checks.
    /// Its root hash must match the root that the node reported at the export. The event checks
    /// also detect a file that was altered together with its hash.
    #[arg(long)]
    file: Option<PathBuf>,
    /// Checkpoint from an earlier `journal show` or audit. The audit checks that the events up to
    /// that checkpoint are unchanged. Default: the checkpoint of your last audit of this registry
    /// on this computer, except with --file.
    ///
    /// Without a checkpoint, an audit cannot detect that all events after some day were replaced by
    /// other events that also balance. With a checkpoint, any later audit detects this
    /// (`ROOT_DIFFERS`).
    #[arg(long, value_name = "EVENTS:ROOT")]
    checkpoint: Option<Checkpoint>,
    /// File that stores the audited books, so that the next audit reads only newer events.
    ///
    /// Every audit still compares the registry's complete state. Protect this file: anyone who can
    /// write to it can make later audits start from false books.
    ///
    /// A --checkpoint must be newer than the saved books, unless an earlier audit with this file
    /// already verified that checkpoint.
    ///
    /// If another release of registryctl wrote the file, the audit reads all events again, and
    /// compares the journal with the saved root.
    #[arg(long, value_name = "FILE", conflicts_with = "file")]
    state: Option<PathBuf>,
}

/// The `raft_state` reported by a node that serves a copy of a data folder.
const COPY_RAFT_STATE: &str = "copy";
const RIGHT: &str = "the books are right";

/// A SHA-256 hash, parsed from 64 hexadecimal digits.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Sha256(pub(crate) [u8; 32]);

pub(crate) fn sha256(text: &str) -> Result<Sha256, String> {
    let bytes = unhex(text).and_then(|bytes| bytes.try_into().ok());
    bytes.map(Sha256).ok_or_else(|| "must be 64 hexadecimal digits".to_owned())
}

impl Audit {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match &self.file {
            Some(path) => self.run_on_file(path),
            None => self.run_on_node(global).await,
        }
    }

    fn run_on_file(&self, path: &Path) -> Result<Page> {
        let (report, books) = audit_file_with_books(table_file::open(path)?, self.checkpoint)?;
        let statement = report.statement;
        let record = counts(&report.counts)
            .with("root_sha256", hex(&statement.root_sha256))
            .with("checkpoint_compared", self.checkpoint.is_some())
            .with("file_sha256", hex(&report.sha256))
            .with("log_index", statement.log_index)
            .with("ledger_time_ms", statement.ledger_time_ms);
        Ok(with_over_allocations(page(&report.counts, record), &books.over_allocations()))
    }

    /// Audits the running registry or, with `--stale-ok`, the local state of one node or copy.
    async fn run_on_node(&self, global: &Global) -> Result<Page> {
        let reads = global.reads()?;
        let (mut before, last_audit) = (self.before()?, LastAudit::of(global)?);
        let remembered = last_audit.read()?;
        let mut default =
            remembered.filter(|_| self.checkpoint.is_none() && before.event_count() == 0);
        if global.stale_ok && default.is_some() {
            // A copy or a lagging node may end before the last audit.
            let request = GetJournalRequest { consistency: global.consistency() };
            let events = reads.get_journal(request).await?.event_count;
            default = default.filter(|it| it.event_count <= events);
        }
        if let Some(checkpoint) = default {
            before = before.expecting(checkpoint)?;
        }
        let known_events = before.event_count();
        let progress = bar("events");
        let audit = audit_node_from(&reads, global.freshness(), before, |done, total| {
            progress.set_length(total - known_events);
            progress.set_position(done - known_events);
        });
        let (report, state) = Box::pin(audit).await.map_err(|error| match default {
            Some(_) => last_audit.explain(error),
            None => error.into(),
        })?;
        progress.finish();
        // Only an audit of the live journal that was compared with the remembered checkpoint may
        // replace that checkpoint.
        let next = state.checkpoint().filter(|_| !global.stale_ok && default == remembered);
        let is_remembered = next.is_none_or(|checkpoint| last_audit.save(checkpoint));
        if let Some(path) = &self.state {
            save_state(&state, path)?;
        }
        let record = counts(&report.counts)
            .with("accounts_compared", report.accounts)
            .with("holdings_compared", report.holdings)
            .with("cash_balances_compared", report.cash_balances)
            .with("banks_compared", report.banks)
            .with("instruments_compared", report.instruments)
            .with("obligations_compared", report.obligations)
            .with("platforms_compared", report.platforms)
            .with("persons_compared", report.persons)
            .with("persons_summed", report.persons_summed)
            .with("vouchers_compared", report.vouchers)
            .with("repos_compared", report.repos)
            .with("pledges_compared", report.pledges)
            .with("freezes_compared", report.freezes)
            .with("withdrawals_compared", report.withdrawals)
            .with("claims_compared", report.claims)
            .with("checkpoint_compared", self.checkpoint.or(default).is_some())
            .with("root_sha256", hex(&report.root_sha256))
            .with("checkpoint", state.checkpoint().map(|at| at.to_string()).unwrap_or_default())
            .with("events_audited_before", known_events);
        let (record, note) = match served_copy_status(global).await? {
            None => (record, None),
            Some(copy) => with_copy_fields(record, &copy, report.stamp.log_index),
        };
        let mut page =
            with_over_allocations(page(&report.counts, record), &state.over_allocations())
                .stamp(stamp(Some(report.stamp)));
        if !is_remembered {
            page = page.with_warning(say!(
                "The checkpoint could not be stored in your state folder. Give it to the next \
                 audit with --checkpoint."
            ));
        }
        Ok(match note {
            None => page,
            Some(note) => page.with_headline(format!("{RIGHT}; {note}")),
        })
    }
}

impl Audit {
    /// Returns the state from which the audit resumes. Without a state file, the audit starts at
    /// the first event.
    fn before(&self) -> Result<AuditState> {
        let kept = self.state.as_deref().filter(|path| path.exists());
        let state = match kept {
            Some(path) => {
                AuditState::read(table_file::open(path)?).map_err(|e| refused(e, path))?
            }
            None => AuditState::default(),
        };
        match self.checkpoint {
            Some(given) => {
                let path = kept.unwrap_or(Path::new(""));
                state.expecting(given).map_err(|error| refused(error, path))
            }
            None => Ok(state),
        }
    }
}

fn refused(error: StateError, path: &Path) -> anyhow::Error {
    let text = format!("{}: {error}", path.display());
    match error {
        StateError::Behind { .. } => Usage(text).into(),
        StateError::Unfit(_) => Coded { reason: "FILE", text, hint: "" }.into(),
        StateError::File(_) | StateError::OtherRoot { .. } => {
            anyhow::Error::from(error).context(path.display().to_string())
        }
    }
}

/// Saves the audit state atomically, so the file always holds the complete old or new state.
fn save_state(state: &AuditState, path: &Path) -> Result<()> {
    let written = OutputFile::create(path, Audience::Owner).and_then(|mut file| {
        state.write(&mut file)?;
        file.finish()
    });
    written.with_context(|| say!("the books are right; cannot write {}", path.display()))
}

/// Returns the endpoint's status if it serves a copy of a data folder, and `None` for a node of a
/// cluster.
async fn served_copy_status(global: &Global) -> Result<Option<GetStatusReply>> {
    if !global.stale_ok {
        return Ok(None);
    }
    let endpoints = global.endpoints()?;
    let Some(endpoint) = endpoints.first() else { return Ok(None) };
    let status = global.operator()?.status(endpoint, 0).await?;
    Ok((status.raft_state == COPY_RAFT_STATE).then_some(status))
}

/// Adds the copy's log indexes to `record`. Also returns a note if the copy has unapplied log
/// entries, which the audit did not cover.
fn with_copy_fields(
    record: Record,
    copy: &GetStatusReply,
    log_index: u64,
) -> (Record, Option<String>) {
    let last = copy.last_log_index;
    let record = record.with("copy_log_index", log_index).with("copy_last_log_index", last);
    let left_out = (last > log_index).then(|| {
        say!(
            "the copy of the data folder has not applied log entries {} to {last}, so they were \
             not audited",
            log_index + 1
        )
    });
    (record, left_out)
}

fn page(counts: &AuditCounts, record: Record) -> Page {
    let kinds = counts.kinds.iter();
    let kinds = kinds.map(|(kind, events)| {
        Record::default().with_field_name("kind", &kind_name(kind)).with("events", *events)
    });
    Page::default().with_headline(RIGHT.to_owned()).one(record).many("kinds", kinds.collect())
}

/// Lists the firms that were given more than is due. The books are consistent nevertheless, so the
/// exit code stays 0.
fn with_over_allocations(page: Page, firms: &[OverAllocation]) -> Page {
    if firms.is_empty() {
        return page;
    }
    let records = firms.iter().map(|firm| {
        Record::default()
            .with("account_id", firm.account)
            .with("instrument", firm.instrument.to_string())
            .with("final_allocation_tco2e", firm.due_tonnes.to_string())
            .with("over_allocated_tco2e", firm.excess_tonnes.to_string())
            .with("unexplained_tco2e", firm.unexplained_tonnes.to_string())
    });
    page.many("over_allocations", records.collect()).with_warning(say!(
        "The listed firms were given more than their final allocation. Explain each unexplained \
         opening balance, and recall the remaining excess."
    ))
}

fn counts(counts: &AuditCounts) -> Record {
    Record::default()
        .with("events", counts.events)
        .with("postings", counts.postings)
        .with("trades", counts.trades)
        .with("trades_delivered", counts.delivered)
        .with("days", counts.days)
        .with("final_days", counts.final_days)
}
