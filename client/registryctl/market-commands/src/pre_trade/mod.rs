//! `pre-trade`: what accounts may sell and spend, and the exchange's reservations for orders.

pub(crate) mod view;

use std::ops::ControlFlow;

use anyhow::Result;
use clap::builder::NonEmptyStringValueParser;
use clap::{Args, Subcommand};
use registry_client::PreTradeBook;
use registry_client::proto::{
    GetPreTradeRequest, ListOrdersRequest, ReleaseReservationsRequest, ReservationReply,
    ReserveRequest, Stamp,
};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::day_arg::DaySelector;
use registry_command_context::global::Global;
use registry_command_context::instrument_arg::instrument;
use registry_command_context::own;
use registry_presentation::output::{Page, Record};
use registry_presentation::views::stamp;

/// Pre-trade data and reservations.
#[derive(Debug, Subcommand)]
pub enum PreTradeCommand {
    /// Show what accounts may sell and spend (exchange, registry, auditor, firm).
    ///
    /// The output includes reservations and the day's price limits. A firm sees only its own account.
    Show(Show),
    /// Reserve allowances or money for an order (exchange).
    ///
    /// The account cannot use the reserved assets otherwise until the day's trades are delivered.
    Reserve(Reserve),
    /// Release reservations before they expire (exchange, registry).
    ///
    /// With --order and without a quantity or an amount, all of that order's reservation is released.
    Release(Release),
    /// List the reservations that have an order id (exchange, registry, auditor, firm).
    Orders(Orders),
}

#[derive(Debug, Args)]
pub struct Show {
    /// Only this account. Default: all accounts that you may see.
    #[arg(long)]
    account: Option<AccountArg>,
}

#[derive(Debug, Args)]
pub struct Orders {
    /// Account that placed the orders. Default for a firm: its own account.
    #[arg(long)]
    account: Option<AccountArg>,
}

/// Either allowances or money.
#[derive(Debug, Args)]
struct Asset {
    /// Instrument of a sale, such as CEA-2020.
    #[arg(long, value_parser = instrument, requires = "quantity", conflicts_with = "bank")]
    instrument: Option<String>,
    /// Quantity in whole tonnes of CO2 equivalent.
    #[arg(long, allow_negative_numbers = true, requires = "instrument")]
    quantity: Option<i64>,
    /// Code of the settlement bank, three digits, as `bank list` shows it.
    #[arg(long, requires = "amount")]
    bank: Option<u32>,
    /// Value of a purchase in yuan, without the trading fee.
    #[arg(long, allow_hyphen_values = true, requires = "bank")]
    amount: Option<String>,
}

#[derive(Debug, Args)]
#[command(group = clap::ArgGroup::new("side").required(true).args(["instrument", "bank"]))]
pub struct Reserve {
    /// Account that placed the order.
    #[arg(long)]
    account: AccountArg,
    /// The exchange's id for the order, under which the reservation can be listed and released.
    #[arg(long, value_parser = NonEmptyStringValueParser::new())]
    order: Option<String>,
    #[command(flatten)]
    asset: Asset,
    /// Settlement day, YYYY-MM-DD.
    #[arg(long, default_value = "latest")]
    date: DaySelector,
}

#[derive(Debug, Args)]
#[command(group = clap::ArgGroup::new("extent").required(true).multiple(true)
    .args(["instrument", "bank", "order", "all", "all_accounts"]))]
pub struct Release {
    /// Account that placed the order.
    #[arg(long, required_unless_present = "all_accounts")]
    account: Option<AccountArg>,
    #[command(flatten)]
    asset: Asset,
    /// Release only the reservation with this order id.
    #[arg(long, value_parser = NonEmptyStringValueParser::new())]
    order: Option<String>,
    /// Release all of the account's reservations.
    #[arg(long, conflicts_with_all = ["instrument", "bank", "order", "all_accounts"])]
    all: bool,
    /// Release every reservation of every account.
    #[arg(long, conflicts_with_all = ["account", "instrument", "bank", "order"])]
    all_accounts: bool,
    /// Settlement day, YYYY-MM-DD.
    #[arg(long, default_value = "latest")]
    date: DaySelector,
}

impl PreTradeCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let reply = match self {
            Self::Show(show) => return show.run(global).await,
            Self::Orders(orders) => return orders.run(global).await,
            Self::Reserve(reserve) => reserve.run(global).await?,
            Self::Release(release) => release.run(global).await?,
        };
        let record = Record::default().with("event", reply.event);
        Ok(Page::default().one(record).stamp(stamp(reply.stamp)))
    }
}

impl Show {
    async fn run(&self, global: &Global) -> Result<Page> {
        let account_id = own::account_or_all(self.account.as_ref(), global).await?;
        if account_id == 0 && self.account.is_none() {
            return show_all(global).await;
        }
        let request = GetPreTradeRequest { account_id, consistency: global.consistency() };
        let reply = global.reads()?.get_pre_trade(request).await;
        let reply = reply?;
        let page = view::page(&reply.market.unwrap_or_default(), reply.account.as_slice());
        Ok(page.stamp(stamp(reply.stamp)))
    }
}

/// Reads the feed until it has a consistent snapshot of all accounts.
async fn show_all(global: &Global) -> Result<Page> {
    let (reads, mut book, mut last_stamp) = (global.reads()?, PreTradeBook::default(), None);
    let watch = reads.watch_pre_trade(String::new(), |reply| {
        book.apply(reply);
        // The node confirmed its state with a quorum when this stream began.
        last_stamp = reply.stamp.map(|it| Stamp { stale: false, stale_ms: 0, ..it });
        if book.is_consistent { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    });
    watch.await?;
    let accounts: Vec<_> = book.accounts.into_values().collect();
    Ok(view::page(&book.market, &accounts).stamp(stamp(last_stamp)))
}

impl Orders {
    async fn run(&self, global: &Global) -> Result<Page> {
        let account_id = own::account(self.account.as_ref(), global).await?;
        let request = ListOrdersRequest { account_id, consistency: global.consistency() };
        let reply = global.reads()?.list_orders(request).await?;
        Ok(Page::default().list("orders", &reply.orders, view::order).stamp(stamp(reply.stamp)))
    }
}

impl Reserve {
    async fn run(&self, global: &Global) -> Result<ReservationReply> {
        let request = ReserveRequest {
            request_id: global.write_id(),
            date: self.date.date(global).await?,
            account_id: self.account.number(global).await?,
            instrument: self.asset.instrument.clone().unwrap_or_default(),
            quantity_tco2e: self.asset.quantity.unwrap_or_default(),
            bank_id: self.asset.bank.unwrap_or_default(),
            amount_yuan: self.asset.amount.clone().unwrap_or_default(),
            order_id: self.order.clone().unwrap_or_default(),
        };
        Ok(global.exchange()?.reserve(request).await?)
    }
}

impl Release {
    async fn run(&self, global: &Global) -> Result<ReservationReply> {
        let account_id = match &self.account {
            Some(account) => account.number(global).await?,
            None => 0,
        };
        let request = ReleaseReservationsRequest {
            request_id: global.write_id(),
            date: self.date.date(global).await?,
            account_id,
            instrument: self.asset.instrument.clone().unwrap_or_default(),
            quantity_tco2e: self.asset.quantity.unwrap_or_default(),
            bank_id: self.asset.bank.unwrap_or_default(),
            amount_yuan: self.asset.amount.clone().unwrap_or_default(),
            order_id: self.order.clone().unwrap_or_default(),
            all: self.all,
            all_accounts: self.all_accounts,
        };
        Ok(global.exchange()?.release_reservations(request).await?)
    }
}
