//! The pledge commands that need two registry officers.

use anyhow::Result;
use clap::Args;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    AmendmentConfirmation, CourtRelease, PledgeActivation, PledgeEnforcement,
};
use registry_command_context::global::Global;
use registry_presentation::output::Page;

use super::PledgeVersion;
use crate::controls::control;

#[derive(Debug, Args)]
pub struct Activate {
    #[command(flatten)]
    seen: PledgeVersion,
    /// Reference under which the pledge is filed in the register of movable-property financing
    /// (动产融资统一登记).
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    filing_reference: String,
}

#[derive(Debug, Args)]
pub struct WithDocument {
    #[command(flatten)]
    seen: PledgeVersion,
    /// Reference of the agreement, the judgment or the court's order, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

impl Activate {
    pub(super) async fn propose(&self, global: &Global) -> Result<Page> {
        let activation = PledgeActivation {
            pledge_id: self.seen.pledge,
            version: self.seen.version,
            filing_reference: self.filing_reference.clone(),
        };
        control::propose(global, Command::PledgeActivation(activation)).await
    }
}

impl WithDocument {
    pub(super) async fn propose_confirmation(&self, global: &Global) -> Result<Page> {
        let PledgeVersion { pledge: pledge_id, version } = self.seen;
        let order = AmendmentConfirmation { pledge_id, version, document: self.document.clone() };
        control::propose(global, Command::AmendmentConfirmation(order)).await
    }

    pub(super) async fn propose_enforcement(&self, global: &Global) -> Result<Page> {
        let PledgeVersion { pledge: pledge_id, version } = self.seen;
        let document = self.document.clone();
        let enforcement = PledgeEnforcement { pledge_id, version, document };
        control::propose(global, Command::PledgeEnforcement(enforcement)).await
    }

    pub(super) async fn propose_release(&self, global: &Global) -> Result<Page> {
        let PledgeVersion { pledge: pledge_id, version } = self.seen;
        let document = self.document.clone();
        let release = CourtRelease { pledge_id, version, document };
        control::propose(global, Command::CourtRelease(release)).await
    }
}
