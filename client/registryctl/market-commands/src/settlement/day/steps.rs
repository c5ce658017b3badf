//! The simple steps of a settlement day, and the queries of its state.

use anyhow::Result;
use clap::Args;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::moment::At;
use registry_client::proto::officer_order::Order as OfficersOrder;
use registry_client::proto::{
    DayRequest, GetBalancesAtRequest, GetDayRequest, GetStatementRequest, Moment, OpenDayRequest,
    Resumption, SetHolidaysRequest, Suspension,
};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::day_arg::DaySelector;
use registry_command_context::duration::{self, Period};
use registry_command_context::global::Global;
use registry_command_context::lists::item;
use registry_command_context::proposals::display;
use registry_command_context::{own, preview};
use registry_presentation::output::{Page, Record};
use registry_presentation::views::stamp;
use registry_support::date::Day;

use super::{Date, QueryDate, view};
use crate::controls::control;
use crate::controls::officer_order::propose_if_needed;
use crate::holder::account;
use crate::settlement::calendar::skipped_days;

#[derive(Debug, Args)]
pub struct Open {
    /// Trading day to open, YYYY-MM-DD, no later than today in Beijing.
    #[arg(long)]
    date: Day,
    /// Time after the delivery during which the parties to held trades can top up, such as 30min or
    /// 4h. Default: 2 hours. Maximum: 7 days.
    #[arg(long, value_name = "DURATION", value_parser = duration::positive, conflicts_with = "topup_window_ms")]
    topup_window: Option<Period>,
    /// The value of --topup-window as a number of milliseconds.
    #[arg(long, default_value_t = 0, allow_negative_numbers = true)]
    topup_window_ms: i64,
}

#[derive(Debug, Args)]
pub struct Statement {
    /// Settlement day, YYYY-MM-DD.
    #[arg(long, default_value = "latest")]
    date: DaySelector,
    /// Number of the account, as `account list` shows it. Default for a firm: its own account.
    #[arg(long)]
    account: Option<AccountArg>,
}

#[derive(Debug, Args)]
pub struct Holidays {
    /// All days without trading, YYYY-MM-DD, comma separated. This list replaces the previous list.
    ///
    /// Weekends need not be listed. With `--dates ""`, only weekends are closed.
    #[arg(long, value_delimiter = ',', value_parser = item::<Day>, required = true)]
    dates: Vec<Day>,
}

impl Open {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let request = OpenDayRequest {
            request_id: global.write_id(),
            date: self.date.to_string(),
            topup_window_ms: duration::TOPUP_WINDOW.ms(self.topup_window, self.topup_window_ms),
        };
        if preview::is_wanted(global) {
            let warning = skipped_days(&global.reads()?, &self.date).await;
            return preview::end_with(display::listing(Page::default(), Vec::from_iter(warning)));
        }
        let reply = global.registry()?.open_day(request.clone()).await;
        if let Some(page) =
            propose_if_needed(global, &reply, OfficersOrder::DayOpening(request)).await?
        {
            return Ok(page);
        }
        let reply = reply?;
        let warning = skipped_days(&global.reads()?, &self.date).await;
        Ok(warning.into_iter().fold(view::day_page(&reply), Page::with_warning))
    }
}

impl Statement {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let request = GetStatementRequest {
            date: self.date.date(global).await?,
            account_id: own::account(self.account.as_ref(), global).await?,
            consistency: global.consistency(),
            ..Default::default()
        };
        let end_of_day = GetBalancesAtRequest {
            account_id: request.account_id,
            at: Some(Moment { at: Some(At::SettlementDay(request.date.clone())) }),
            consistency: request.consistency,
            ..Default::default()
        };
        let reads = global.reads()?;
        let reply = reads.get_statement(request).await?;
        let closing = reads.get_balances_at(end_of_day).await?.balances.unwrap_or_default();
        let totals = Record::default()
            .with("date", reply.date)
            .with("account_id", reply.account_id)
            .with("bought_yuan", reply.bought_yuan)
            .with("sold_yuan", reply.sold_yuan)
            .with("fee_yuan", reply.fee_yuan)
            .with("net_yuan", reply.net_yuan);
        Ok(Page::default()
            .one(totals)
            .list("lines", &reply.lines, view::statement_line)
            .list("corrections", &reply.corrections, view::correction)
            .list("closing_holdings", &closing.holdings, account::view::holding)
            .list("closing_cash", &closing.cash, account::view::cash)
            .stamp(stamp(reply.stamp)))
    }
}

impl Holidays {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let dates: Vec<String> =
            self.dates.iter().filter(|date| !date.is_empty()).map(String::from).collect();
        let count = dates.len();
        let request = SetHolidaysRequest { request_id: global.write_id(), dates };
        let reply = global.registry()?.set_holidays(request.clone()).await;
        if let Some(page) =
            propose_if_needed(global, &reply, OfficersOrder::Holidays(request)).await?
        {
            return Ok(page);
        }
        let reply = reply?;
        Ok(Page::default().one(Record::default().with("holidays", count)).stamp(stamp(reply.stamp)))
    }
}

pub(super) async fn show(global: &Global, asked: &QueryDate) -> Result<Page> {
    let request = read(global, asked.date.date(global).await?);
    Ok(view::day_page(&global.reads()?.get_day(request).await?))
}

pub(super) async fn clear(global: &Global, date: &Date) -> Result<Page> {
    Ok(view::clearing_page(&global.registry()?.clear_day(write(global, date)).await?))
}

pub(super) async fn clearing(global: &Global, asked: &QueryDate) -> Result<Page> {
    let request = read(global, asked.date.cleared(global).await?);
    Ok(view::clearing_page(&global.reads()?.get_clearing(request).await?))
}

pub(super) async fn statements(global: &Global, date: &Date) -> Result<Page> {
    Ok(view::day_page(&global.registry()?.issue_statements(write(global, date)).await?))
}

pub(super) async fn finalize(global: &Global, date: &Date) -> Result<Page> {
    Ok(view::day_page(&global.registry()?.finalize_day(write(global, date)).await?))
}

pub(super) async fn suspend(global: &Global, date: &Date) -> Result<Page> {
    control::propose(global, Command::Suspension(Suspension { date: date.date.to_string() })).await
}

pub(super) async fn resume(global: &Global, date: &Date) -> Result<Page> {
    control::propose(global, Command::Resumption(Resumption { date: date.date.to_string() })).await
}

fn read(global: &Global, date: String) -> GetDayRequest {
    GetDayRequest { date, consistency: global.consistency() }
}

fn write(global: &Global, date: &Date) -> DayRequest {
    DayRequest { request_id: global.write_id(), date: date.date.to_string() }
}
