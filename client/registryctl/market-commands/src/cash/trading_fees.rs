//! `cash charge-trading-fees`: charges the trading fees of one account, or of all accounts that
//! traded.

use std::collections::BTreeMap;

use anyhow::{Error, Result, bail};
use clap::Args;
use registry_client::ClientError;
use registry_client::proto::{ChargeTradingFeesRequest, ListDaysRequest, TradeStatus};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::global::Global;
use registry_command_context::{day_arg, exit};
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_presentation::views::stamp;
use registry_support::date::Day;
use registry_support::errors::{Advice, Alarm, Usage};

use crate::holder::account;

/// Rejections that concern only one account, so that the other accounts can still be charged.
const PER_ACCOUNT_REJECTIONS: [&str; 5] = [
    "INSUFFICIENT_CASH",
    "ACCOUNT_FROZEN",
    "ACCOUNT_CLOSED",
    "OWED_FOR_TRADES",
    "RESERVED_FOR_ORDERS",
];

#[derive(Debug, Args)]
pub struct TradingFees {
    /// Last day whose trades are charged, YYYY-MM-DD. That day must already be finalized (`day
    /// finalize`).
    #[arg(long, value_name = "DATE")]
    through: Day,
    /// Account that pays.
    #[arg(long, requires = "bank", required_unless_present = "traded_since")]
    account: Option<AccountArg>,
    /// Code of the settlement bank, three digits, as `bank list` shows it.
    #[arg(long, requires = "account")]
    bank: Option<u32>,
    /// Charge all accounts that have traded since this day. Each account pays at the bank that it
    /// used for its last trade.
    #[arg(long, value_name = "DATE", conflicts_with = "account")]
    traded_since: Option<Day>,
}

impl TradingFees {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        if let Some(since) = &self.traded_since {
            return self.of_all(global, since).await;
        }
        let account_id = self.account.clone().unwrap_or_default().number(global).await?;
        let request = self.request(global, account_id, self.bank.unwrap_or_default());
        let reply = global.registry()?.charge_trading_fees(request).await?;
        let record = Record::default()
            .with("account_id", account_id)
            .with("fee_yuan", reply.fee_yuan)
            .and(account::view::cash(&reply.balance.unwrap_or_default()));
        Ok(Page::default().one(record).stamp(stamp(reply.stamp)))
    }

    fn request(&self, global: &Global, account_id: u64, bank_id: u32) -> ChargeTradingFeesRequest {
        let (request_id, through_date) = (global.write_id(), self.through.to_string());
        ChargeTradingFeesRequest { request_id, account_id, bank_id, through_date }
    }

    async fn of_all(&self, global: &Global, since: &Day) -> Result<Page> {
        const AGAIN: &str =
            "run the same command again, without --request-id: no day is charged twice";
        if global.request_id.is_some() {
            bail!(Usage(AGAIN.to_owned()));
        }
        day_arg::check_range(since, &self.through)?;
        registry_command_context::interrupt::set_resume_advice(AGAIN.to_owned());
        let registry = global.registry()?;
        let (mut charged, mut unpaid, mut paid_before) = (Vec::new(), Vec::new(), 0_u64);
        for (account_id, bank_id) in traders(global, since, &self.through).await? {
            let line = Record::default().with("account_id", account_id).with("bank_id", bank_id);
            match registry.charge_trading_fees(self.request(global, account_id, bank_id)).await {
                Ok(reply) => charged.push(line.with("fee_yuan", reply.fee_yuan)),
                Err(ClientError::Rejected(why)) if why.reason == "FEES_CHARGED" => paid_before += 1,
                Err(ClientError::Rejected(why))
                    if PER_ACCOUNT_REJECTIONS.contains(&&*why.reason) =>
                {
                    unpaid.push(line.with_words("reason", why.reason, why.message));
                }
                Err(error @ (ClientError::Rejected(_) | ClientError::Denied { .. })) => {
                    return Err(anyhow::Error::from(error));
                }
                Err(error) => return Err(Error::from(error).context(Advice(AGAIN.to_owned()))),
            }
        }
        let left = unpaid.len();
        let page = Page::default()
            .one(Record::default().with("paid_before_count", paid_before))
            .many("charged", charged)
            .many("unpaid", unpaid);
        Ok(match left {
            0 => page,
            _ => page.with_alarm(Alarm {
                text: say!("accounts that could not pay: {left}"),
                exit_code: exit::REJECTED,
                hint: "run the command again when these accounts can pay, or charge an account at \
                     another bank with --account and --bank"
                    .to_owned(),
            }),
        })
    }
}

/// Returns the accounts with a delivered trade in the period, each with the bank of its last trade.
async fn traders(global: &Global, since: &str, through: &str) -> Result<BTreeMap<u64, u32>> {
    let (reads, mut banks, mut before_date) = (global.reads()?, BTreeMap::new(), String::new());
    loop {
        // The latest day comes first.
        let days = reads.list_days(ListDaysRequest { before_date, ..Default::default() }).await?;
        for day in days.days.iter().filter(|day| (since..=through).contains(&&*day.date)) {
            let mut trades = reads.all_trades(&day.date, TradeStatus::Delivered).await?;
            trades.extend(reads.all_trades(&day.date, TradeStatus::ReserveCovered).await?);
            trades.sort_unstable_by_key(|record| record.sequence);
            for trade in trades.iter().rev().filter_map(|record| record.trade.as_ref()) {
                banks.entry(trade.buyer_account).or_insert(trade.buyer_bank);
                banks.entry(trade.seller_account).or_insert(trade.seller_bank);
            }
        }
        before_date = days.next_before_date;
        if before_date.as_str() <= since {
            return Ok(banks);
        }
    }
}
