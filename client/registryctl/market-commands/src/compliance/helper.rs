//! Commands for surrendering with another holder's allowances. A firm asks that holder (the
//! helper), who provides the allowances or declines.

use anyhow::Result;
use clap::Args;
use registry_client::proto::firm_order::Order;
use registry_client::proto::{AskHelpRequest, DeclineHelpRequest, GiveHelpRequest, Surrender};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::global::Global;
use registry_command_context::{confirmation, own};
use registry_presentation::output::Page;
use registry_presentation::say;

use super::Tonnes;
use super::surrender::surrender_page;
use crate::controls::effect;
use crate::holder::order::{self, SecondPerson};

#[derive(Debug, Args)]
pub struct AskHelp {
    /// Account of the firm that has the obligation. Default for a firm: its own account.
    #[arg(long)]
    account: Option<AccountArg>,
    /// Number of the account that is asked to provide the allowances. That account's holder can
    /// look up the number with `whoami`.
    #[arg(long)]
    helper: AccountArg,
    /// Year of the emissions that the surrender covers, such as 2024.
    #[arg(long)]
    year: u32,
    #[command(flatten)]
    tonnes: Tonnes,
}

#[derive(Debug, Args)]
pub struct GiveHelp {
    /// Your own account, which provides the allowances. Default: the account in your TLS
    /// certificate.
    #[arg(long)]
    account: Option<AccountArg>,
    /// Number of the request for help, as `compliance surrenders` shows it.
    #[arg(long)]
    surrender: u64,
    #[command(flatten)]
    second: SecondPerson,
}

#[derive(Debug, Args)]
pub struct DeclineHelp {
    /// Number of the account, as `account list` shows it. Default for a firm: its own account.
    ///
    /// The firm that was asked for help declines the request, and the firm that asked withdraws it.
    #[arg(long)]
    account: Option<AccountArg>,
    /// Number of the request for help, as `compliance surrenders` shows it.
    #[arg(long)]
    surrender: u64,
    /// Reason for this action, which the registry stores.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    reason: String,
}

impl AskHelp {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let request = AskHelpRequest {
            request_id: global.write_id(),
            account_id: own::account(self.account.as_ref(), global).await?,
            helper_account_id: self.helper.number(global).await?,
            year: self.year,
            instrument: self.tonnes.instrument.clone(),
            quantity_tco2e: self.tonnes.quantity,
        };
        let reply = global.firm()?.ask_help(request).await?;
        let Surrender { surrender_id: id, helper_account_id: helper, .. } =
            reply.surrender.clone().unwrap_or_default();
        Ok(surrender_page(&reply).with_headline(say!(
            "help requested: nothing counts towards the obligation until the holder of account \
             {helper} provides the allowances with `compliance give-help --account {helper} \
             --surrender {id}`"
        )))
    }
}

impl GiveHelp {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let (account_id, id) = (own::account(self.account.as_ref(), global).await?, self.surrender);
        let request_id = self.second.request_id(global);
        let request = GiveHelpRequest { request_id, account_id, surrender_id: id };
        if self.second.propose {
            return order::propose(global, account_id, Order::Help(request)).await;
        }
        if confirmation::is_asked(global)
            && let Some((effects, quantity)) = effect::helped(global, account_id, id).await?
        {
            confirmation::ask(global, &effects, &quantity.to_string())?;
        }
        let reply = global.firm()?.give_help(request).await?;
        let province = reply.surrender.as_ref().map_or(0, |given| given.province);
        Ok(surrender_page(&reply).with_headline(say!(
            "help given: the allowances are set aside until province {province} decides with \
             `compliance approve --province {province} --surrender {id}`"
        )))
    }
}

impl DeclineHelp {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let request = DeclineHelpRequest {
            request_id: global.write_id(),
            account_id: own::account(self.account.as_ref(), global).await?,
            surrender_id: self.surrender,
            reason: self.reason.clone(),
        };
        let reply = global.firm()?.decline_help(request).await?;
        let account = reply.surrender.as_ref().map_or(0, |declined| declined.account_id);
        Ok(surrender_page(&reply).with_headline(say!(
            "the request for help is declined, and no allowances have moved; account {account} \
             must surrender its shortfall itself, or ask for help again"
        )))
    }
}
