//! Commands for surrendering allowances. Normally a firm applies and its province decides. A
//! province can also have the registry surrender a firm's withheld allocation.

use anyhow::Result;
use clap::Args;
use registry_client::ProvinceClient;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::firm_order::Order;
use registry_client::proto::{
    ApplySurrenderRequest, ApproveSurrenderRequest, DeclineSurrenderRequest, EntrustedSurrender,
    SurrenderReply, SurrenderState,
};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::global::Global;
use registry_command_context::instrument_arg::instrument;
use registry_command_context::{confirmation, own};
use registry_presentation::output::Page;
use registry_presentation::views::stamp;

use super::{Tonnes, offset, view};
use crate::controls::effect;
use crate::holder::account;
use crate::holder::order::{self, SecondPerson};

#[derive(Debug, Args)]
pub struct Apply {
    /// Number of the account, as `account list` shows it. Default for a firm: its own account.
    #[arg(long)]
    account: Option<AccountArg>,
    /// Year of the emissions that the surrender covers, such as 2024.
    #[arg(long)]
    year: u32,
    /// Instrument, such as CEA-2020 or CCER; `query instruments` lists them.
    #[arg(long, value_parser = instrument, required_unless_present = "offset")]
    instrument: Option<String>,
    /// Number of an offset, as `offset list` shows it. The offset's CCER are surrendered, and the
    /// account's holdings are not used.
    #[arg(long)]
    offset: Option<u64>,
    /// Quantity in whole tonnes of CO2 equivalent.
    #[arg(long, allow_negative_numbers = true)]
    quantity: i64,
    #[command(flatten)]
    second: SecondPerson,
}

#[derive(Debug, Args)]
pub struct Decision {
    /// Code of your own province, as `whoami` shows it.
    #[arg(long)]
    province: u32,
    /// Number of the application, as `compliance surrenders` shows it.
    #[arg(long)]
    surrender: u64,
}

#[derive(Debug, Args)]
pub struct Decline {
    #[command(flatten)]
    decision: Decision,
    /// Reason for this action, which the registry stores.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    reason: String,
}

#[derive(Debug, Args)]
pub struct Entrust {
    /// Province whose account provides the allowances, such as 42 for Hubei.
    #[arg(long)]
    province: u32,
    /// Account of the firm that has the obligation.
    #[arg(long)]
    account: AccountArg,
    /// Year of the emissions that the surrender covers, such as 2024.
    #[arg(long)]
    year: u32,
    #[command(flatten)]
    withheld: Tonnes,
    /// Reference of the decision, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

impl Apply {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let request = ApplySurrenderRequest {
            request_id: self.second.request_id(global),
            account_id: own::account(self.account.as_ref(), global).await?,
            year: self.year,
            instrument: self.instrument.as_deref().unwrap_or("CCER").to_owned(),
            quantity_tco2e: self.quantity,
            offset_id: self.offset.unwrap_or_default(),
        };
        if let Some(offset_id) = self.offset {
            offset::require(global, request.account_id, offset_id).await?;
        }
        if self.second.propose {
            return order::propose(global, request.account_id, Order::Surrender(request)).await;
        }
        let reply = global.registry()?.apply_surrender(request).await?;
        Ok(surrender_page(&reply).with_headline(view::APPLIED.to_owned()))
    }
}

impl Decision {
    pub(crate) async fn approve(&self, global: &Global) -> Result<Page> {
        if confirmation::is_asked(global) {
            let effects = effect::surrendered(global, self.province, self.surrender).await?;
            confirmation::ask(global, &effects, &self.surrender.to_string())?;
        }
        let request = ApproveSurrenderRequest {
            request_id: global.write_id(),
            province: self.province,
            surrender_id: self.surrender,
        };
        let province = ProvinceClient::new(global.connector()?);
        let reply = province.approve_surrender(request).await?;
        let page = surrender_page(&reply);
        Ok(match reply.surrender.unwrap_or_default().state() {
            SurrenderState::Confirming => page.with_headline(view::CONFIRMING.to_owned()),
            _ => page,
        })
    }
}

impl Decline {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let request = DeclineSurrenderRequest {
            request_id: global.write_id(),
            province: self.decision.province,
            surrender_id: self.decision.surrender,
            reason: self.reason.clone(),
        };
        let province = ProvinceClient::new(global.connector()?);
        Ok(surrender_page(&province.decline_surrender(request).await?))
    }
}

pub(crate) fn surrender_page(reply: &SurrenderReply) -> Page {
    let surrender = view::surrender(&reply.surrender.clone().unwrap_or_default());
    let holding = account::view::holding(&reply.holding.clone().unwrap_or_default());
    Page::default().one(surrender).many("holding", vec![holding]).stamp(stamp(reply.stamp))
}

impl Entrust {
    pub(crate) async fn command(&self, global: &Global) -> Result<Command> {
        Ok(Command::EntrustedSurrender(EntrustedSurrender {
            province: self.province,
            account_id: self.account.number(global).await?,
            year: self.year,
            instrument: self.withheld.instrument.clone(),
            quantity_tco2e: self.withheld.quantity,
            document: self.document.clone(),
        }))
    }
}
