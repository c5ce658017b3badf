//! `instrument`: registers instruments and issues allowances.

use anyhow::Result;
use clap::{Args, Subcommand};
use registry_client::proto::controlled_command::Command;
use registry_client::proto::officer_order::Order as OfficersOrder;
use registry_client::proto::{
    EarlierTotals, Issuance, ListInstrumentsRequest, RegisterInstrumentRequest,
    SetUsableUntilRequest, Volume,
};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::global::Global;
use registry_command_context::instrument_arg::instrument;
use registry_presentation::output::{Page, Record};
use registry_presentation::views::stamp;
use registry_support::date::Day;

use crate::cash::bank::in_yuan;
use crate::controls::officer_order::propose_if_needed;
use crate::controls::{control, correction};
use crate::holder::account;

/// Instruments and issuance.
#[derive(Debug, Subcommand)]
pub enum InstrumentCommand {
    /// Register an instrument, so that it can be issued and traded (registry).
    Register(Register),
    /// Propose to issue new allowances to an account (registry).
    ///
    /// This only creates a proposal. Another registry officer reviews it with `control show` and
    /// executes it with `control approve`.
    Issue(Issue),
    /// Propose to reverse a wrong booking of allowances (registry).
    ///
    /// This reverses an issuance, an allocation, a recall, an approved or entrusted surrender, or the
    /// taking of a lock. For a trade, use `day reverse-trade`.
    ///
    /// The allowances must be in the registered position. Both entries stay on the statement.
    ///
    /// This only creates a proposal. Another registry officer reviews it with `control show` and
    /// executes it with `control approve`.
    Reverse(correction::Reverse),
    /// Set the last day on which an instrument can be surrendered (registry).
    ///
    /// A pledge of the instrument cannot run beyond that day. After that day, the instrument cannot
    /// be carried over, and can be surrendered only for obligations whose deadline has passed
    /// (arrears).
    UsableUntil(UsableUntil),
    /// Propose the trading totals from before this registry's first day (registry).
    ///
    /// The daily report includes them in its cumulative totals since 2021. They replace any totals
    /// entered earlier.
    ///
    /// This only creates a proposal. Another registry officer reviews it with `control show` and
    /// executes it with `control approve`.
    EarlierTotals(Earlier),
    /// List instruments with tonnes issued and last close (registry, exchange, auditor).
    List,
}

#[derive(Debug, Args)]
pub struct Register {
    /// Name of the instrument: CCER, or CEA- followed by the vintage year, such as CEA-2021.
    #[arg(long, value_parser = instrument)]
    instrument: String,
    /// Previous closing price, in yuan per tonne. The first trading day's price limits are computed
    /// from it.
    #[arg(long, allow_hyphen_values = true)]
    reference_price: String,
}

#[derive(Debug, Args)]
pub struct Issue {
    /// Account that receives the allowances, in its registered position.
    #[arg(long)]
    account: AccountArg,
    /// Instrument, such as CEA-2020 or CCER; `query instruments` lists them.
    #[arg(long, value_parser = instrument)]
    instrument: String,
    /// Quantity in whole tonnes of CO2 equivalent.
    #[arg(long, allow_negative_numbers = true)]
    quantity: i64,
    /// Reference of the allocation decision, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

#[derive(Debug, Args)]
pub struct Earlier {
    /// Instrument, such as CEA-2020 or CCER; `query instruments` lists them.
    #[arg(long, value_parser = instrument)]
    instrument: String,
    /// Last day that the historical totals cover, YYYY-MM-DD. It must precede this registry's first
    /// settlement day.
    #[arg(long, value_name = "DATE")]
    through: Day,
    /// Volume of listed trades, in tonnes.
    #[arg(long, requires = "listed_yuan")]
    listed_tonnes: Option<i64>,
    /// Turnover of listed trades, in yuan.
    #[arg(long, requires = "listed_tonnes")]
    listed_yuan: Option<String>,
    /// Volume of block trades, in tonnes.
    #[arg(long, requires = "block_yuan")]
    block_tonnes: Option<i64>,
    /// Turnover of block trades, in yuan.
    #[arg(long, requires = "block_tonnes")]
    block_yuan: Option<String>,
    /// Volume of auctions, in tonnes.
    #[arg(long, requires = "auction_yuan")]
    auction_tonnes: Option<i64>,
    /// Turnover of auctions, in yuan.
    #[arg(long, requires = "auction_tonnes")]
    auction_yuan: Option<String>,
    /// Reference of the exchange's notice, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

impl InstrumentCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Register(register) => register.run(global).await,
            Self::Issue(issue) => issue.run(global).await,
            Self::Reverse(reverse) => reverse.propose(global).await,
            Self::UsableUntil(until) => until.run(global).await,
            Self::EarlierTotals(earlier) => control::propose(global, earlier.command()).await,
            Self::List => list(global).await,
        }
    }
}

impl Register {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = RegisterInstrumentRequest {
            request_id: global.write_id(),
            instrument: self.instrument.clone(),
            reference_price_yuan: self.reference_price.clone(),
        };
        let reply = global.registry()?.register_instrument(request.clone()).await;
        if let Some(page) =
            propose_if_needed(global, &reply, OfficersOrder::InstrumentRegistration(request))
                .await?
        {
            return Ok(page);
        }
        let reply =
            reply.map_err(|error| in_yuan(error, "--reference-price", &self.reference_price))?;
        Ok(Page::default()
            .one(Record::default().with("instrument", self.instrument.as_str()))
            .stamp(stamp(reply.stamp)))
    }
}

#[derive(Debug, Args)]
pub struct UsableUntil {
    /// Instrument, such as CEA-2020 or CCER; `query instruments` lists them.
    #[arg(long, value_parser = instrument)]
    instrument: String,
    /// Last day on which the instrument can be surrendered, YYYY-MM-DD. Default: no limit.
    #[arg(long, default_value = "", hide_default_value = true)]
    date: Day,
}

impl UsableUntil {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = SetUsableUntilRequest {
            request_id: global.write_id(),
            instrument: self.instrument.clone(),
            usable_until_date: self.date.to_string(),
        };
        let reply = global.registry()?.set_usable_until(request.clone()).await;
        if let Some(page) =
            propose_if_needed(global, &reply, OfficersOrder::LastUsableDay(request)).await?
        {
            return Ok(page);
        }
        let reply = reply?;
        let record = Record::default()
            .with("instrument", self.instrument.as_str())
            .with("usable_until_date", self.date.as_str());
        Ok(Page::default().one(record).stamp(stamp(reply.stamp)))
    }
}

impl Earlier {
    fn command(&self) -> Command {
        let volume = |tonnes: Option<i64>, yuan: &Option<String>| {
            Some(Volume { quantity_tco2e: tonnes?, amount_yuan: yuan.clone()? })
        };
        Command::EarlierTotals(EarlierTotals {
            instrument: self.instrument.clone(),
            through_date: self.through.to_string(),
            listed: volume(self.listed_tonnes, &self.listed_yuan),
            block: volume(self.block_tonnes, &self.block_yuan),
            auction: volume(self.auction_tonnes, &self.auction_yuan),
            document: self.document.clone(),
        })
    }
}

impl Issue {
    async fn run(&self, global: &Global) -> Result<Page> {
        let units = Issuance {
            account_id: self.account.number(global).await?,
            instrument: self.instrument.clone(),
            quantity_tco2e: self.quantity,
            document: self.document.clone(),
        };
        control::propose(global, Command::Issuance(units)).await
    }
}

async fn list(global: &Global) -> Result<Page> {
    let request = ListInstrumentsRequest { consistency: global.consistency() };
    let reply = global.reads()?.list_instruments(request).await?;
    Ok(Page::default()
        .list("instruments", &reply.instruments, account::view::instrument)
        .stamp(stamp(reply.stamp)))
}
