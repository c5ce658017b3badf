//! `auction`: the notices of one-way auctions.

use anyhow::Result;
use clap::{Args, Subcommand, ValueEnum};
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    AnnounceAuctionRequest, AuctionNotice, AuctionSide, AuthorityAuction, ListAuctionsRequest,
};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::global::Global;
use registry_presentation::output::Page;
use registry_presentation::views::stamp;
use registry_support::date::Day;

use super::market_view;
use crate::compliance::Tonnes;
use crate::controls::control;
use crate::parameters::typed;
use crate::parameters::view::Form;

/// One-way auctions (单向竞价).
#[derive(Debug, Subcommand)]
pub enum AuctionCommand {
    /// Register an auction notice before its trades (exchange, province).
    ///
    /// The auction's trades are submitted with the day's other trades, with the kind `auction`. A
    /// notice with the same reference, day and account replaces an earlier notice that has no
    /// trades yet.
    Announce(Announce),
    /// List a day's auction notices and volumes (registry, exchange, auditor).
    List(List),
}

#[derive(Debug, Args)]
pub struct Announce {
    /// Trading day, YYYY-MM-DD.
    #[arg(long)]
    date: Day,
    /// Number of the applicant's account. The applicant is the party that requested the auction.
    #[arg(long)]
    account: AccountArg,
    /// Whether the auction's applicant sells or buys.
    #[arg(long, value_enum)]
    side: Side,
    #[command(flatten)]
    tonnes: Tonnes,
    /// Lowest permitted price, in yuan per tonne.
    #[arg(long, allow_hyphen_values = true)]
    lowest_price: String,
    /// Highest permitted price, in yuan per tonne. Default: no limit.
    #[arg(long, allow_hyphen_values = true)]
    highest_price: Option<String>,
    /// Hours of the auction in Beijing time, such as 10:00-11:00. Default: the whole day.
    #[arg(long)]
    hours: Option<String>,
    /// Reference of the published notice.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    reference: String,
    /// Code of the province that sells from its own account, such as 42.
    ///
    /// The notice is then a proposal, which a registry officer must approve. If the account's
    /// trading position has too few allowances, the missing quantity is moved into that position
    /// automatically.
    #[arg(long)]
    province: Option<u32>,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Side {
    /// The applicant sells to the bidders.
    Sell,
    /// The applicant buys from the bidders.
    Buy,
}

#[derive(Debug, Args)]
pub struct List {
    /// Trading day, YYYY-MM-DD.
    #[arg(long)]
    date: Day,
}

impl AuctionCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Announce(announce) => announce.run(global).await,
            Self::List(list) => list.run(global).await,
        }
    }
}

impl Announce {
    async fn run(&self, global: &Global) -> Result<Page> {
        let side = match self.side {
            Side::Sell => AuctionSide::Sell,
            Side::Buy => AuctionSide::Buy,
        };
        let notice = Some(AuctionNotice {
            reference: self.reference.clone(),
            date: self.date.to_string(),
            instrument: self.tonnes.instrument.clone(),
            side: side.into(),
            account_id: self.account.number(global).await?,
            quantity_tco2e: self.tonnes.quantity,
            lowest_price_yuan: self.lowest_price.clone(),
            highest_price_yuan: self.highest_price.clone().unwrap_or_default(),
            hours: typed::value(Form::Hours, self.hours.as_deref().unwrap_or_default(), 0),
        });
        if let Some(province) = self.province {
            let order = AuthorityAuction { province, notice };
            return control::propose(global, Command::AuthorityAuction(order)).await;
        }
        let request = AnnounceAuctionRequest { request_id: global.write_id(), notice };
        let reply = global.exchange()?.announce_auction(request).await?;
        let auction = market_view::auction(&reply.auction.unwrap_or_default());
        Ok(Page::default().one(auction).stamp(stamp(reply.stamp)))
    }
}

impl List {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request =
            ListAuctionsRequest { date: self.date.to_string(), consistency: global.consistency() };
        let reply = global.reads()?.list_auctions(request).await?;
        let page = Page::default().list("auctions", &reply.auctions, market_view::auction);
        Ok(page.stamp(stamp(reply.stamp)))
    }
}
