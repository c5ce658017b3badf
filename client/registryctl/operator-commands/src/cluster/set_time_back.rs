//! `cluster set-time-back`: an officer proposes to set ledger time back to the true time.

use anyhow::Result;
use clap::Args;
use registry_client::proto::TimeSetback;
use registry_client::proto::controlled_command::Command;
use registry_command_context::global::Global;
use registry_command_context::proposals;
use registry_presentation::output::Page;

use crate::offsite::restore::parse_time;

#[derive(Debug, Args)]
pub struct SetTimeBack {
    /// The current time with its UTC offset, such as 2026-12-16T15:00:00+08:00.
    ///
    /// Read it from a clock that does not depend on the nodes' time source, such as a mobile phone.
    #[arg(long, value_name = "TIME", value_parser = parse_time)]
    now: i64,
    /// Reference of the decision, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

impl SetTimeBack {
    pub(super) async fn propose(&self, global: &Global) -> Result<Page> {
        let order = TimeSetback { now_ms: self.now, document: self.document.clone() };
        proposals::cluster::propose(global, Command::TimeSetback(order)).await
    }
}
