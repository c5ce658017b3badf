//! The `journal` commands, which show the journal's size and Merkle root, export its events, and
//! publish its hashes.

use std::path::PathBuf;

use anyhow::Result;
use clap::{Args, Subcommand};
use registry_audit::export;
use registry_client::hex;
use registry_client::proto::GetJournalRequest;
use registry_command_context::files;
use registry_command_context::global::Global;
use registry_command_context::progress::bar;
use registry_presentation::output::{Page, Record};
use registry_presentation::views::stamp;
use registry_support::output_file::{Audience, OutputFile};

use crate::proof::certificate::OfEvent;
use crate::proof::monitor::Monitor;
use crate::proof::policy::PolicyCommand;
use crate::proof::publish::Publish;

/// The journal as a whole.
#[derive(Debug, Subcommand)]
pub enum JournalCommand {
    /// Show the number of events and the journal's root hash (all but operators).
    ///
    /// Store the `checkpoint` where registry staff cannot access it. With it, `audit --checkpoint`
    /// can later prove that no earlier event was changed.
    Show,
    /// Export all events and their trades to a file (registry, auditor).
    ///
    /// `audit --file` checks the file offline.
    Export(Export),
    /// Manage the policy, which lists the keys that must sign log checkpoints.
    #[command(subcommand)]
    Policy(PolicyCommand),
    /// Save an inclusion proof for an event of the journal (registry, auditor).
    ///
    /// If the event changes the policy (the file of verification keys), any user may request its
    /// proof. That proof is signed with the keys of the previous policy.
    Proof(OfEvent),
    /// Write the log's hashes and checkpoint for a web server (operator, registry).
    ///
    /// Run it every minute in each city. The files contain no accounts or amounts.
    Publish(Publish),
    /// Check that a published log is append-only and the same on every site.
    ///
    /// The command connects to no node. Exit code 7 means that two different histories were signed,
    /// or that the log does not match its signatures. Exit code 4 means that a site could not be
    /// read or is out of date.
    Monitor(Monitor),
}

#[derive(Debug, Args)]
pub struct Export {
    /// File to write. An existing file is replaced only once the new file is complete.
    #[arg(long, value_name = "FILE", value_parser = files::plain_name)]
    out: PathBuf,
}

impl JournalCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Show => show(global).await,
            Self::Export(export) => export.run(global).await,
            Self::Policy(policy) => policy.run(global).await,
            Self::Proof(proof) => proof.run(global).await,
            Self::Publish(publish) => publish.run(global).await,
            Self::Monitor(monitor) => monitor.run().await,
        }
    }
}

async fn show(global: &Global) -> Result<Page> {
    let request = GetJournalRequest { consistency: global.consistency() };
    let reply = global.reads()?.get_journal(request).await?;
    let record = Record::default()
        .with("event_count", reply.event_count)
        .with("root_sha256", hex(&reply.root_sha256))
        .with("checkpoint", format!("{}:{}", reply.event_count, hex(&reply.root_sha256)));
    Ok(Page::default().one(record).stamp(stamp(reply.stamp)))
}

impl Export {
    async fn run(&self, global: &Global) -> Result<Page> {
        let reads = global.reads()?;
        let progress = bar("events");
        let mut file = OutputFile::create(&self.out, Audience::Owner)?;
        let report = Box::pin(export(&reads, global.freshness(), &mut file, |done, total| {
            progress.set_length(total);
            progress.set_position(done);
        }))
        .await?;
        progress.finish();
        file.finish()?;
        let record = Record::default()
            .with("file", self.out.display().to_string())
            .with("event_count", report.statement.event_count)
            .with("trade_count", report.trades)
            .with("bytes", report.bytes)
            .with("root_sha256", hex(&report.statement.root_sha256))
            .with("checkpoint", report.statement.checkpoint().to_string())
            .with("file_sha256", hex(&report.sha256))
            .with("log_index", report.statement.log_index)
            .with("ledger_time_ms", report.statement.ledger_time_ms);
        Ok(Page::default().one(record))
    }
}
