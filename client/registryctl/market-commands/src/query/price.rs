//! `price`: the price board.

use anyhow::Result;
use clap::{Args, Subcommand};
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    DailyPrice, GetDailyPriceRequest, GetPriceBoardRequest, ListDailyPricesRequest, PreviousClose,
    Stamp,
};
use registry_command_context::day_arg::{self, DaySelector};
use registry_command_context::global::Global;
use registry_command_context::instrument_arg::instrument;
use registry_presentation::output::{Page, Record};
use registry_presentation::views::stamp;
use registry_support::date::Day;

use crate::controls::control;
use crate::settlement::market_view;

/// The price board.
#[derive(Debug, Subcommand)]
pub enum PriceCommand {
    /// Show one day's open, high, low, close, volume and turnover.
    ///
    /// `close fixed` (`settled` in JSON) means that the registry and the exchange agree on the
    /// day's trades, so the close is final. Use `day show` to see whether the trades are delivered.
    Show(Show),
    /// List the prices of several days.
    List(List),
    /// Propose a previous closing price after a trading gap (registry, exchange).
    ///
    /// The settlement day must be open, and must have no trade in the instrument yet. That day's
    /// price limits are computed from the price that you give.
    ///
    /// This only creates a proposal. Another registry officer reviews it with `control show` and
    /// executes it with `control approve`.
    SetPreviousClose(SetPreviousClose),
}

#[derive(Debug, Args)]
pub struct Show {
    /// Instrument, such as CEA-2020 or CCER; `query instruments` lists them.
    #[arg(long, value_parser = instrument)]
    instrument: Option<String>,
    /// Trading day, YYYY-MM-DD.
    #[arg(long, default_value = "latest")]
    date: DaySelector,
}

#[derive(Debug, Args)]
pub struct List {
    /// Instrument, such as CEA-2020 or CCER; `query instruments` lists them.
    #[arg(long, value_parser = instrument)]
    instrument: String,
    /// First day, YYYY-MM-DD. Default: the earliest day.
    #[arg(long, default_value = "")]
    from: Day,
    /// Last day, YYYY-MM-DD. Default: the latest day.
    #[arg(long, default_value = "")]
    to: Day,
    /// Days per page, 1 to 1000.
    #[arg(long, default_value_t = 100)]
    page_size: u32,
}

#[derive(Debug, Args)]
pub struct SetPreviousClose {
    /// Instrument, such as CEA-2020 or CCER; `query instruments` lists them.
    #[arg(long, value_parser = instrument)]
    instrument: String,
    /// Trading day, YYYY-MM-DD.
    #[arg(long)]
    date: Day,
    /// Price to use as the previous closing price, in yuan per tonne.
    #[arg(long, allow_hyphen_values = true)]
    price: String,
    /// Reference of the exchange's notice, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

impl PriceCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Show(show) => show.run(global).await,
            Self::List(list) => list.run(global).await,
            Self::SetPreviousClose(set) => {
                let close = PreviousClose {
                    date: set.date.to_string(),
                    instrument: set.instrument.clone(),
                    price_yuan: set.price.clone(),
                    document: set.document.clone(),
                };
                control::propose(global, Command::PreviousClose(close)).await
            }
        }
    }
}

impl Show {
    async fn run(&self, global: &Global) -> Result<Page> {
        if let (Some(instrument), DaySelector::Named(day)) = (&self.instrument, &self.date) {
            let request = GetDailyPriceRequest {
                instrument: instrument.clone(),
                date: day.to_string(),
                consistency: global.consistency(),
            };
            let reply = global.reads()?.get_daily_price(request).await?;
            return Ok(one(&reply.price.unwrap_or_default(), reply.stamp));
        }
        let request = GetPriceBoardRequest {
            date: match &self.date {
                DaySelector::Latest => String::new(),
                DaySelector::Named(day) => day.to_string(),
            },
            instrument: self.instrument.clone().unwrap_or_default(),
            consistency: global.consistency(),
        };
        let reply = global.reads()?.get_price_board(request).await?;
        Ok(match (&self.instrument, &reply.prices[..]) {
            (Some(_), [price]) => one(price, reply.stamp),
            _ => Page::default()
                .one(Record::default().with("date", reply.date))
                .many("prices", reply.prices.iter().map(market_view::price_of_a_day).collect())
                .stamp(stamp(reply.stamp)),
        })
    }
}

fn one(price: &DailyPrice, at: Option<Stamp>) -> Page {
    let page = Page::default().one(market_view::price(price)).stamp(stamp(at));
    if price.corrected_trade_count == 0 {
        return page;
    }
    page.note(
        "officers have corrected trades of this day, and these figures stay as published"
            .to_owned(),
    )
}

impl List {
    async fn run(&self, global: &Global) -> Result<Page> {
        day_arg::check_range(&self.from, &self.to)?;
        let request = ListDailyPricesRequest {
            instrument: self.instrument.clone(),
            from_date: self.from.to_string(),
            to_date: self.to.to_string(),
            page_size: self.page_size,
            consistency: global.consistency(),
        };
        let reply = global.reads()?.list_daily_prices(request).await?;
        Ok(Page::default()
            .list("prices", &reply.prices, market_view::price)
            .one(Record::default().with("next_from_date", reply.next_from_date))
            .stamp(stamp(reply.stamp)))
    }
}
