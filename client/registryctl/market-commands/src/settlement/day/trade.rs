//! Lists, amends and immediately settles individual trades.

use std::path::PathBuf;

use anyhow::Result;
use clap::{Args, ValueEnum};
use registry_client::proto::{
    AmendTradeRequest, ListTradesRequest, SettleTradeRequest, TradeStatus,
};
use registry_command_context::day_arg::DaySelector;
use registry_command_context::global::Global;
use registry_command_context::{confirmation, files};
use registry_presentation::output::{Page, Record};
use registry_presentation::views::stamp;
use registry_support::date::Day;

use super::view;
use crate::controls::effect;
use crate::dry_run;

#[derive(Debug, Args)]
pub struct List {
    /// Settlement day, YYYY-MM-DD.
    #[arg(long, default_value = "latest")]
    date: DaySelector,
    /// List only the trades with this status.
    #[arg(long, value_enum)]
    status: Option<Status>,
    /// Show the next page. Give the number that is printed at the end of the previous page.
    #[arg(long, default_value_t = 0)]
    after: u64,
    /// Trades per page, 1 to 1000.
    #[arg(long, default_value_t = 100)]
    page_size: u32,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Status {
    /// Accepted, but not delivered yet.
    Accepted,
    /// Allowances and money have been transferred.
    Delivered,
    /// Short of allowances or money, and waiting for a top-up.
    Held,
    /// Ended without delivery after the top-up window.
    Failed,
    /// Voided before the delivery.
    Voided,
    /// Delivered with money from the risk reserve.
    ReserveCovered,
}

#[derive(Debug, Args)]
pub struct Amend {
    /// Settlement day, YYYY-MM-DD.
    #[arg(long)]
    date: Day,
    /// Number of the trade, as `day trades` shows it.
    #[arg(long)]
    trade: u64,
    /// CSV file with the replacement trade, in the same format as for `day submit`.
    #[arg(long, conflicts_with = "void", required_unless_present = "void")]
    replacement: Option<PathBuf>,
    /// Void the trade, which removes it from the day.
    #[arg(long)]
    void: bool,
    /// Reason for the amendment, which is recorded permanently.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    reason: String,
}

#[derive(Debug, Args)]
pub struct Settle {
    /// Settlement day, YYYY-MM-DD.
    #[arg(long)]
    date: Day,
    /// CSV file with exactly one trade, in the same format as for `day submit`.
    #[arg(long)]
    trade: PathBuf,
    /// Only show how the file is parsed; nothing is sent.
    #[arg(long)]
    dry_run: bool,
}

impl List {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let status = self.status.map_or(TradeStatus::Unspecified, |status| match status {
            Status::Accepted => TradeStatus::Accepted,
            Status::Delivered => TradeStatus::Delivered,
            Status::Held => TradeStatus::Held,
            Status::Failed => TradeStatus::Failed,
            Status::Voided => TradeStatus::Voided,
            Status::ReserveCovered => TradeStatus::ReserveCovered,
        });
        let date = self.date.date(global).await?;
        let request = ListTradesRequest {
            date: date.clone(),
            status: status.into(),
            after_sequence: self.after,
            page_size: self.page_size,
            consistency: global.consistency(),
        };
        let reply = global.reads()?.list_trades(request).await?;
        let next = Record::default().with("next_after_sequence", reply.next_after_sequence);
        Ok(Page::default()
            .one(Record::default().with("date", date))
            .list("trades", &reply.trades, view::trade_record)
            .list("corrections", &reply.corrections, view::correction)
            .one(next)
            .stamp(stamp(reply.stamp)))
    }
}

impl Amend {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let replacement = self
            .replacement
            .as_deref()
            .map(|file| files::single_trade(file, &self.date))
            .transpose()?;
        if let Some(file) = &self.replacement {
            dry_run::end_with_trade(global, file, &self.date)?;
        }
        // Only voiding needs confirmation: a replaced trade can be replaced again, but a voided
        // trade cannot be restored.
        if replacement.is_none() && confirmation::is_asked(global) {
            let effects = effect::voided(global, &self.date, self.trade).await?;
            confirmation::ask(global, &effects, &self.trade.to_string())?;
        }
        let request = AmendTradeRequest {
            request_id: global.write_id(),
            date: self.date.to_string(),
            trade_number: self.trade,
            replacement,
            reason: self.reason.clone(),
        };
        Ok(view::day_page(&global.exchange()?.amend_trade(request).await?))
    }
}

impl Settle {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        if self.dry_run {
            return crate::dry_run::trades(
                &files::wire_trade_table(&self.trade, &self.date)?,
                &self.date,
            );
        }
        let request = SettleTradeRequest {
            request_id: global.write_id(),
            date: self.date.to_string(),
            trade: Some(files::single_trade(&self.trade, &self.date)?),
        };
        dry_run::end_with_trade(global, &self.trade, &self.date)?;
        let reply = global.exchange()?.settle_trade(request).await?;
        Ok(Page::default()
            .one(view::result(&reply.result.unwrap_or_default()))
            .stamp(stamp(reply.stamp)))
    }
}
