//! `query`: account overviews, statements, historical balances and holdings.

pub(crate) mod events;
pub(super) mod feed;
pub(crate) mod journal;
pub(crate) mod price;
pub(crate) mod publication_view;
pub(crate) mod publish;
mod request;
mod statement;
pub(crate) mod statement_view;
mod statements;
pub(crate) mod trade_story;
pub mod view;

use anyhow::Result;
use clap::{Args, Subcommand};
use registry_client::proto::moment::At;
use registry_client::proto::{
    GetBalancesAtRequest, GetOverviewRequest, GetTradeHistoryRequest, ListCandlesRequest,
    ListHoldersRequest, ListInstrumentTotalsRequest, Moment,
};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::day_arg::{self, DaySelector};
use registry_command_context::global::Global;
use registry_command_context::instrument_arg::instrument;
use registry_command_context::own;
use registry_presentation::output::{Page, Record};
use registry_presentation::views::stamp;
use registry_presentation::words::BEIJING_TIME;
use registry_support::date::Day;

use self::statement::Statement;
use self::view::Visibility;

/// Read-only queries about accounts, trades and instruments.
#[derive(Debug, Subcommand)]
pub enum QueryCommand {
    /// Show the current overview of an account (registry, auditor, firm, bank).
    ///
    /// It includes the holdings and their value, money, held trades, pledges and pending actions.
    Overview(Account),
    /// Show an account's statement for a period (registry, auditor, firm, bank).
    ///
    /// For each instrument and each bank, it lists the opening balance, every change with a running
    /// balance, and the closing balance. The command checks that they add up. Specify both ends of
    /// the period in the same way. An omitted end is unbounded.
    Statement(Statement),
    /// Write every account's statement for a month, as one workbook each (registry, auditor).
    Statements(statements::Statements),
    /// Show an account's balances at an earlier time (registry, auditor, firm, bank).
    Balances(Balances),
    /// Show the history of a trade (registry, exchange, auditor, buyer, seller).
    Trade(Trade),
    /// List the holders of an instrument and their holdings (registry, auditor).
    Holders(Holders),
    /// List each instrument's total quantities and last close (everybody).
    Instruments,
    /// List each settled day's open, high, low and closing prices (everybody).
    Candles(Candles),
    /// Show whether one of your own writes was applied, without sending it again (everybody).
    Request(request::Request),
}

#[derive(Debug, Default, Args)]
pub struct Account {
    /// Number of the account, as `account list` shows it. Default for a firm: its own account.
    #[arg(long)]
    account: Option<AccountArg>,
    /// Only the account's money and pledges at this bank. Default for a bank: its own code.
    #[arg(long, default_value_t = 0, hide_default_value = true)]
    bank: u32,
}

#[derive(Debug, Args)]
pub struct Balances {
    #[command(flatten)]
    of: Account,
    #[command(flatten)]
    at: Position,
}

/// A point in the ledger's history, given in exactly one of four ways.
#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
pub(crate) struct Position {
    /// Show the balances immediately after the event with this number.
    #[arg(long)]
    event: Option<u64>,
    /// Show the balances immediately after the log entry with this index.
    #[arg(long)]
    log_index: Option<u64>,
    /// Show the balances at the end of this settlement day, YYYY-MM-DD.
    #[arg(long)]
    day: Option<Day>,
    /// Show the balances at the end of this date in Beijing time, YYYY-MM-DD.
    #[arg(long)]
    date: Option<Day>,
}

#[derive(Debug, Args)]
pub struct Trade {
    /// Settlement day, YYYY-MM-DD.
    #[arg(long, default_value = "latest")]
    date: DaySelector,
    /// Number of the trade at the exchange.
    #[arg(long)]
    trade: u64,
    /// Number of your own account, which must be the trade's buyer or seller. Default for a firm:
    /// its own account.
    #[arg(long, default_value_t, hide_default_value = true)]
    account: AccountArg,
}

#[derive(Debug, Args)]
pub struct Holders {
    /// Instrument, such as CEA-2020 or CCER; `query instruments` lists them.
    #[arg(long, value_parser = instrument)]
    instrument: String,
    /// Show the next page. Give the number that is printed at the end of the previous page.
    #[arg(long, default_value_t = 0)]
    after: u64,
    /// Holders per page, 1 to 1000.
    #[arg(long, default_value_t = 100)]
    page_size: u32,
}

#[derive(Debug, Args)]
pub struct Candles {
    /// Instrument, such as CEA-2020 or CCER; `query instruments` lists them.
    #[arg(long, value_parser = instrument)]
    instrument: String,
    /// First day, YYYY-MM-DD. Default: the earliest day.
    #[arg(long, default_value = "")]
    from: Day,
    /// Last day, YYYY-MM-DD. Default: the latest day.
    #[arg(long, default_value = "")]
    to: Day,
}

impl QueryCommand {
    pub async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Overview(account) => account.overview(global).await,
            Self::Statement(statement) => statement.run(global).await,
            Self::Statements(statements) => Box::pin(statements.run(global)).await,
            Self::Balances(balances) => balances.run(global).await,
            Self::Trade(trade) => trade.run(global).await,
            Self::Holders(holders) => holders.run(global).await,
            Self::Request(request) => request.run(global).await,
            Self::Instruments => instruments(global).await,
            Self::Candles(candles) => candles.run(global).await,
        }
    }
}

impl Account {
    async fn overview(&self, global: &Global) -> Result<Page> {
        let request = GetOverviewRequest {
            account_id: own::account(self.account.as_ref(), global).await?,
            bank_id: own::bank_filter(self.bank, global)?,
            consistency: global.consistency(),
        };
        let sees = self.sees(global)?;
        Ok(view::overview(&global.reads()?.get_overview(request).await?, sees))
    }

    /// Returns the parts of an account that the node shows to this caller.
    fn sees(&self, global: &Global) -> Result<Visibility> {
        // If the TLS certificate has no role, let the node reject the request.
        let role = global.own_identity()?.holder().map(|holder| holder.role);
        Ok(Visibility::of(&role.unwrap_or_default(), own::bank_filter(self.bank, global)?))
    }
}

fn moment(
    date: Option<&Day>,
    day: Option<&Day>,
    event: Option<u64>,
    log_index: Option<u64>,
) -> Option<Moment> {
    let at = (date.map(|date| At::Date(date.to_string())))
        .or_else(|| day.map(|day| At::SettlementDay(day.to_string())))
        .or_else(|| event.map(At::Event))
        .or_else(|| log_index.map(At::LogIndex))?;
    Some(Moment { at: Some(at) })
}

impl Balances {
    async fn run(&self, global: &Global) -> Result<Page> {
        let Position { event, log_index, day, date } = &self.at;
        let request = GetBalancesAtRequest {
            account_id: own::account(self.of.account.as_ref(), global).await?,
            bank_id: own::bank_filter(self.of.bank, global)?,
            at: moment(date.as_ref(), day.as_ref(), *event, *log_index),
            consistency: global.consistency(),
        };
        let sees = self.of.sees(global)?;
        Ok(view::balances_at(&global.reads()?.get_balances_at(request).await?, sees))
    }
}

impl Trade {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = GetTradeHistoryRequest {
            date: self.date.date(global).await?,
            trade_number: self.trade,
            account_id: own::account_filter(&self.account, global).await?,
            consistency: global.consistency(),
        };
        let reply = global.reads()?.get_trade_history(request).await?;
        let mut page = Page::default()
            .one(Record::default().with("date", reply.date).with("trade_number", self.trade))
            .told("steps", trade_story::steps(&reply.steps));
        if let Some(step) = &reply.reversal {
            page = page.told("reversal", vec![trade_story::reversal(step)]);
        }
        Ok(page.note(BEIJING_TIME.to_owned()).stamp(stamp(reply.stamp)))
    }
}

impl Holders {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = ListHoldersRequest {
            instrument: self.instrument.clone(),
            after_account_id: self.after,
            page_size: self.page_size,
            consistency: global.consistency(),
        };
        let reply = global.reads()?.list_holders(request).await?;
        Ok(Page::default()
            .list("holders", &reply.holders, view::holder)
            .one(
                Record::default()
                    .with("held_tco2e", reply.held_tco2e.to_string())
                    .with("next_after_account_id", reply.next_after_account_id),
            )
            .stamp(stamp(reply.stamp)))
    }
}

async fn instruments(global: &Global) -> Result<Page> {
    let request = ListInstrumentTotalsRequest { consistency: global.consistency() };
    let reply = global.reads()?.list_instrument_totals(request).await?;
    Ok(Page::default().list("instruments", &reply.totals, view::totals).stamp(stamp(reply.stamp)))
}

impl Candles {
    async fn run(&self, global: &Global) -> Result<Page> {
        day_arg::check_range(&self.from, &self.to)?;
        let request = ListCandlesRequest {
            instrument: self.instrument.clone(),
            from_date: self.from.to_string(),
            to_date: self.to.to_string(),
            consistency: global.consistency(),
            ..Default::default()
        };
        let (at, candles) = global.reads()?.all_candles(request).await?;
        Ok(Page::default()
            .one(Record::default().with("instrument", self.instrument.as_str()))
            .list("candles", &candles, view::candle)
            .stamp(stamp(Some(at))))
    }
}
