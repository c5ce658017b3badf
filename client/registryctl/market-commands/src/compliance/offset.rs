//! The `offset` commands. An offset is a quantity of certified emission reductions (CCER) that the
//! CCER registry has frozen so that a firm can surrender it here.

use anyhow::Result;
use clap::{Args, Subcommand};
use registry_client::proto::{
    ListOffsetInstructionsRequest, ListOffsetsRequest, ReleaseOffsetRequest,
};
use registry_client::{ClientError, RejectedError};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::global::Global;
use registry_command_context::own;
use registry_command_context::paging::{Paging, paged};
use registry_presentation::output::Page;
use registry_presentation::say;
use registry_presentation::views::stamp;

use super::offset_view;

/// Offsets (CCER 抵销).
#[derive(Debug, Subcommand)]
pub enum OffsetCommand {
    /// List offsets and their unused quantity (registry, auditor, province, firm).
    ///
    /// A firm uses an offset with `compliance apply --offset`.
    List(List),
    /// List the instructions for the CCER registry (registry, auditor).
    ///
    /// Each instruction tells the CCER registry to cancel or to unfreeze CCER.
    Instructions(Instructions),
    /// Release the part of an offset that will not be used (registry, firm).
    ///
    /// The CCER registry then unfreezes that quantity for its holder.
    Release(Release),
}

#[derive(Debug, Args)]
pub struct List {
    /// Only offsets of this account. Default: all offsets that you may see.
    #[arg(long)]
    account: Option<AccountArg>,
    /// Code of your own province, such as 42. Only for provincial authorities.
    #[arg(long, default_value_t = 0, hide_default_value = true, requires = "account")]
    province: u32,
    #[command(flatten)]
    paging: Paging,
}

#[derive(Debug, Args)]
pub struct Instructions {
    /// Only instructions that the CCER registry has not yet confirmed or refused.
    #[arg(long)]
    open: bool,
    #[command(flatten)]
    paging: Paging,
}

#[derive(Debug, Args)]
pub struct Release {
    /// Number of the account, as `account list` shows it. Default for a firm: its own account.
    #[arg(long)]
    account: Option<AccountArg>,
    /// Number of the offset, as `offset list` shows it.
    #[arg(long)]
    offset: u64,
    /// Quantity in whole tonnes of CO2 equivalent.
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
            province: own::province_filter(self.province, global)?,
            after_id: self.paging.after,
            page_size: self.paging.page_size,
            consistency: global.consistency(),
        };
        let reply = global.reads()?.list_offsets(request).await?;
        let list = Page::default().list("offsets", &reply.offsets, offset_view::offset);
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
        let reply = global.reads()?.list_offset_instructions(request).await?;
        let list =
            Page::default().list("instructions", &reply.instructions, offset_view::instruction);
        Ok(paged(list, reply.next_after_id, reply.stamp))
    }
}

impl Release {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = ReleaseOffsetRequest {
            request_id: global.write_id(),
            account_id: own::account(self.account.as_ref(), global).await?,
            offset_id: self.offset,
            quantity_tco2e: self.quantity,
        };
        let reply = global.firm()?.release_offset(request).await?;
        let told = "release requested: the firm can use these CCER again once the CCER registry has \
             unfrozen them";
        Ok(Page::default()
            .with_headline(told.to_owned())
            .one(offset_view::instruction(&reply.instruction.unwrap_or_default()))
            .stamp(stamp(reply.stamp)))
    }
}

/// Checks that an offset exists before a surrender application names it.
///
/// A node reads the number 0 as no offset, and would surrender the CCER in the account's holdings.
pub(crate) async fn require(global: &Global, account_id: u64, offset_id: u64) -> Result<()> {
    let after_id = offset_id.saturating_sub(1);
    let request = ListOffsetsRequest { account_id, after_id, page_size: 1, ..Default::default() };
    let reply = global.reads()?.list_offsets(request).await?;
    if reply.offsets.first().is_some_and(|found| found.offset_id == offset_id) {
        return Ok(());
    }
    Err(ClientError::Rejected(Box::new(RejectedError {
        reason: "UNKNOWN_OFFSET".to_owned(),
        field: "offset_id".to_owned(),
        message: say!("account {account_id} has no offset {offset_id}"),
        code: tonic::Code::NotFound,
        metadata: Default::default(),
    }))
    .into())
}
