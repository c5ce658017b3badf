//! `offset`: certified reductions that another registry has frozen for a firm.

use anyhow::Result;
use clap::{Args, Subcommand};
use registry_client::proto::{
    ListOffsetInstructionsRequest, ListOffsetsRequest, ReleaseOffsetRequest,
};
use registry_client::{ClientError, RejectedError};

use super::paging::{Paging, paged};
use crate::account_arg::AccountArg;
use crate::args::Global;
use crate::output::Page;
use crate::views::{offset, stamp};
use crate::{later, own};

/// Who may list offsets.
const READERS: &[&str] = &["registry", "auditor", "firm", "province", "bridge"];

/// Offsets (CCER 抵销).
#[derive(Debug, Subcommand)]
pub(crate) enum OffsetCommand {
    /// List offsets and what is left of them (registry, auditor, province, firm).
    ///
    /// A firm uses one with `compliance apply --offset`.
    List(List),
    /// List what the registry of CCER is to cancel or release (registry, auditor).
    Instructions(Instructions),
    /// Give back tonnes of an offset that will not be used (registry, firm).
    ///
    /// The registry of CCER releases them to their holder there.
    Release(Release),
}

#[derive(Debug, Args)]
pub(crate) struct List {
    /// Only of this account; left out, all that you may see.
    #[arg(long)]
    account: Option<AccountArg>,
    /// Code of your own province, such as 42; all others leave it out.
    #[arg(long, default_value_t = 0, hide_default_value = true, requires = "account")]
    province: u32,
    #[command(flatten)]
    paging: Paging,
}

#[derive(Debug, Args)]
pub(crate) struct Instructions {
    /// Only those that have no answer yet.
    #[arg(long)]
    open: bool,
    #[command(flatten)]
    paging: Paging,
}

#[derive(Debug, Args)]
pub(crate) struct Release {
    /// Number of the account, as `account list` shows it; a firm finds its own with `whoami`.
    #[arg(long)]
    account: AccountArg,
    /// Number of the offset, as `offset list` shows it.
    #[arg(long)]
    offset: u64,
    /// Whole tonnes of CO2 equivalent.
    #[arg(long, allow_negative_numbers = true)]
    quantity: i64,
}

impl OffsetCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::List(list) => list.run(global).await,
            Self::Instructions(list) => list.run(global).await,
            Self::Release(release) => release.run(global).await,
        }
    }
}

impl List {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = ListOffsetsRequest {
            account_id: own::account_or_all(self.account.as_ref(), global).await?,
            province: self.province,
            after_id: self.paging.after,
            page_size: self.paging.page_size,
            consistency: global.consistency(),
        };
        let reply = global.reads()?.list_offsets(request).await;
        let reply = reply.map_err(later::call_of(global, READERS))?;
        let list = Page::default().list("offsets", &reply.offsets, offset::offset);
        Ok(paged(list, reply.next_after_id, reply.stamp))
    }
}

impl Instructions {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = ListOffsetInstructionsRequest {
            only_open: self.open,
            after_id: self.paging.after,
            page_size: self.paging.page_size,
            consistency: global.consistency(),
        };
        let reply = global.reads()?.list_offset_instructions(request).await;
        let reply = reply.map_err(later::call_of(global, &["registry", "auditor", "bridge"]))?;
        let list = Page::default().list("instructions", &reply.instructions, offset::instruction);
        Ok(paged(list, reply.next_after_id, reply.stamp))
    }
}

impl Release {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = ReleaseOffsetRequest {
            request_id: global.write_id(),
            account_id: self.account.number(global).await?,
            offset_id: self.offset,
            quantity_tco2e: self.quantity,
        };
        let reply = global.firm()?.release_offset(request).await;
        let reply = reply.map_err(later::call_of(global, later::HOLDERS))?;
        let told = "given back: the tonnes are free once the registry of CCER has released them";
        Ok(Page::default()
            .with_headline(told.to_owned())
            .one(offset::instruction(&reply.instruction.unwrap_or_default()))
            .stamp(stamp(reply.stamp)))
    }
}

/// A node of an earlier release does not see the offset in an application, and would take the
/// CCER of the account's holdings. Where the offset exists, no such node is left.
pub(super) async fn require(global: &Global, account_id: u64, offset_id: u64) -> Result<()> {
    let after_id = offset_id.saturating_sub(1);
    let request = ListOffsetsRequest { account_id, after_id, page_size: 1, ..Default::default() };
    let reply = global.reads()?.list_offsets(request).await;
    let reply = reply.map_err(later::call_of(global, READERS))?;
    if reply.offsets.first().is_some_and(|found| found.offset_id == offset_id) {
        return Ok(());
    }
    Err(ClientError::Rejected(Box::new(RejectedError {
        reason: "UNKNOWN_OFFSET".to_owned(),
        field: "offset_id".to_owned(),
        message: format!("offset {offset_id} is not among those of account {account_id}"),
        code: tonic::Code::NotFound,
        metadata: Default::default(),
    }))
    .into())
}
