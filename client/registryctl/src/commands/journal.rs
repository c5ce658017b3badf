//! `journal`: size and root of the tree over all events, all of it in a file, and its public log.

use std::path::PathBuf;

use anyhow::Result;
use clap::{Args, Subcommand};
use registry_client::hex;
use registry_client::journal::export;
use registry_client::proto::GetJournalRequest;

use super::files;
use super::files::output_file::{Audience, OutputFile};
use super::progress::bar;
use super::proof::certificate::OfEvent;
use super::proof::monitor::Monitor;
use super::proof::policy::PolicyCommand;
use super::proof::publish::Publish;
use crate::args::Global;
use crate::output::{Page, Record};
use crate::views::stamp;

/// The journal as a whole.
#[derive(Debug, Subcommand)]
pub(crate) enum JournalCommand {
    /// Show how many events there are, and the hash over all of them (all but operators).
    ///
    /// Keep the `checkpoint` where the registry's people cannot reach it: `audit --checkpoint`
    /// proves later that nothing before it was changed.
    Show,
    /// Write all events and the trades that they name to a file (registry, auditor).
    ///
    /// `audit --file` checks it without the registry.
    Export(Export),
    /// Whose signatures make a checkpoint: draft it, set it, show it.
    #[command(subcommand)]
    Policy(PolicyCommand),
    /// Save the proof that an event is in the journal (registry, auditor).
    ///
    /// Everybody may ask for that of a policy's event, which is signed under the policy before.
    Proof(OfEvent),
    /// Write the log's hashes and checkpoint for a web server (operator, registry).
    ///
    /// Run it every minute in each city. Nothing of an account or an amount is in these files.
    Publish(Publish),
    /// Check that a published log only grows, and is the same everywhere; asks no node.
    ///
    /// Exit code 7 means that two histories were signed, or that the log is not what was signed;
    /// 4 means that a place could not be read or is old.
    Monitor(Monitor),
}

#[derive(Debug, Args)]
pub(crate) struct Export {
    /// File to write; one that is there is replaced once the new one is whole.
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
