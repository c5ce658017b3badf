//! `bank set-account`: registers the account in which a bank holds the market's money.

use anyhow::Result;
use clap::Args;
use registry_client::proto::SetSettlementAccountRequest;
use registry_command_context::global::Global;
use registry_command_context::own;
use registry_presentation::output::{Page, Record};
use registry_presentation::views::stamp;

#[derive(Debug, Args)]
pub struct SetAccount {
    /// Three-digit code of the bank. Default for a bank: its own code.
    #[arg(long)]
    bank: Option<u32>,
    /// Number of the settlement account, as the bank's statements show it.
    #[arg(long)]
    bank_account: String,
}

impl SetAccount {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let (bank_id, bank_account) = (own::bank(self.bank, global)?, self.bank_account.clone());
        let record =
            Record::default().with("bank_id", bank_id).with("bank_account", bank_account.as_str());
        let request =
            SetSettlementAccountRequest { request_id: global.write_id(), bank_id, bank_account };
        let reply = global.bank()?.set_settlement_account(request).await?;
        Ok(Page::default().one(record).stamp(stamp(reply.stamp)))
    }
}
