//! `undertaking`: a firm's promise to offer a bank a pledge of a future allocation.

use anyhow::Result;
use clap::{Args, Subcommand};
use registry_client::proto::bank_order::Order as BankOrder;
use registry_client::proto::firm_order::Order;
use registry_client::proto::{
    EndUndertakingRequest, ListUndertakingsRequest, MakeUndertakingRequest, Undertaking,
    UndertakingTerms,
};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::duration::Period;
use registry_command_context::global::Global;
use registry_command_context::instrument_arg::instrument;
use registry_command_context::own;
use registry_command_context::paging::{Paging, paged};
use registry_presentation::output::{Page, Record};
use registry_presentation::views::stamp;
use registry_support::date::Day;

use super::bank_order::page_or_propose;
use super::products_view::{self, UNDERTAKEN, UNDERTAKING_NOTICE};
use crate::green_finance::{client, with_two_decimals};
use crate::holder::order::{self, SecondPerson};

/// Undertakings to pledge.
#[derive(Debug, Subcommand)]
pub enum UndertakingCommand {
    /// Undertake to offer a bank a pledge when a vintage is allocated to you (firm).
    ///
    /// Nothing is locked now. After the allocation, the registry makes an ordinary offer in your
    /// name, from your registered position and at the vintage's last closing price. The bank then
    /// has 30 days to accept it with `pledge accept`.
    ///
    /// If the offer is rejected, for example because the vintage has no closing price yet, the
    /// registry tries once a day, 30 times in all. `events list` shows each attempt.
    Make(Box<Make>),
    /// End an undertaking that has not become an offer yet (firm, bank).
    ///
    /// Either party can end it alone. This does not release the firm from its contract with the
    /// bank.
    End(End),
    /// List open undertakings (registry, auditor, firm, bank).
    ///
    /// An undertaking that has become an offer is in `pledge list` instead.
    List(List),
}

#[derive(Debug, Args)]
pub struct Make {
    /// Number of your own account. Default: the account in your TLS certificate.
    #[arg(long)]
    account: Option<AccountArg>,
    /// Code of the bank that lends, three digits, as `bank list` shows it.
    #[arg(long)]
    bank: u32,
    /// Vintage that will be allocated, such as CEA-2027. It need not be registered yet.
    #[arg(long, value_parser = instrument)]
    instrument: String,
    /// Quantity in whole tonnes of CO2 equivalent.
    #[arg(long, allow_negative_numbers = true)]
    quantity: i64,
    /// Reference of the loan contract.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    contract: String,
    /// Amount of the loan, in yuan with at most two decimals.
    #[arg(long, allow_hyphen_values = true)]
    principal: String,
    /// Maximum secured amount, in yuan. It must be at least the amount of the loan.
    #[arg(long, value_name = "YUAN", allow_hyphen_values = true)]
    max_secured: String,
    /// Day on which the loan is due, YYYY-MM-DD.
    #[arg(long)]
    maturity: Day,
    /// Maximum loan-to-value ratio, in basis points: 5000 is 50%.
    #[arg(long)]
    loan_to_value_bp: u32,
    /// Warning line (警戒线), in basis points of the closing price at the time of the offer: 8000 is
    /// 80%.
    #[arg(long)]
    warning_bp: u32,
    /// Disposal line (处置线), in basis points of the closing price at the time of the offer. It must
    /// not be above the warning line.
    #[arg(long)]
    disposal_bp: u32,
    /// Cure period: the time that the firm has to add collateral after a margin call, or to repay
    /// after the loan is due, from 1d to 90d.
    #[arg(long, value_name = "DURATION")]
    cure_period: Period,
    #[command(flatten)]
    second: SecondPerson,
}

#[derive(Debug, Args)]
pub struct End {
    /// Number of the account, as `account list` shows it. Default for a firm: its own account.
    #[arg(long)]
    account: Option<AccountArg>,
    /// Number of the undertaking, as `undertaking list` shows it.
    #[arg(long)]
    undertaking: u64,
}

#[derive(Debug, Args)]
pub struct List {
    /// Only undertakings of this account. Default for a firm: its own account.
    #[arg(long)]
    account: Option<AccountArg>,
    /// Only undertakings to this bank. Default for a bank: its own code.
    #[arg(long)]
    bank: Option<u32>,
    #[command(flatten)]
    paging: Paging,
}

impl UndertakingCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let page = match self {
            Self::Make(make) => make.run(global).await?,
            Self::End(end) => end.run(global).await?,
            Self::List(list) => list.run(global).await?,
        };
        Ok(page.with_notice(UNDERTAKING_NOTICE))
    }
}

impl Make {
    async fn run(&self, global: &Global) -> Result<Page> {
        let account_id = own::account(self.account.as_ref(), global).await?;
        let terms = Some(UndertakingTerms {
            bank_id: self.bank,
            instrument: self.instrument.clone(),
            quantity_tco2e: self.quantity,
            contract: self.contract.clone(),
            principal_yuan: with_two_decimals(&self.principal),
            max_secured_yuan: with_two_decimals(&self.max_secured),
            maturity_date: self.maturity.to_string(),
            loan_to_value_bp: self.loan_to_value_bp,
            warning_bp: self.warning_bp,
            disposal_bp: self.disposal_bp,
            cure_period_ms: self.cure_period.ms(),
        });
        let request_id = self.second.request_id(global);
        let request = MakeUndertakingRequest { request_id, account_id, terms: terms.clone() };
        if self.second.propose {
            return order::propose(global, account_id, Order::Undertaking(request)).await;
        }
        let reply = client(global)?.make_undertaking(request).await?;
        let made = Undertaking { undertaking_id: reply.event, account_id, terms };
        Ok(Page::default()
            .with_headline(UNDERTAKEN.to_owned())
            .one(products_view::undertaking(&made))
            .stamp(stamp(reply.stamp)))
    }
}

impl End {
    async fn run(&self, global: &Global) -> Result<Page> {
        let account_id = own::account(self.account.as_ref(), global).await?;
        let undertaking_id = self.undertaking;
        let request =
            EndUndertakingRequest { request_id: global.write_id(), account_id, undertaking_id };
        let reply = client(global)?.end_undertaking(request.clone()).await;
        let headline = "the undertaking has ended: it will not become an offer of a pledge";
        let page = reply.map(|reply| {
            let record = Record::default()
                .with("undertaking_id", undertaking_id)
                .with("account_id", account_id)
                .with("event", reply.event);
            Page::default().with_headline(headline.to_owned()).one(record).stamp(stamp(reply.stamp))
        });
        page_or_propose(global, page, BankOrder::UndertakingEnd(request)).await
    }
}

impl List {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = ListUndertakingsRequest {
            account_id: own::account_or_all(self.account.as_ref(), global).await?,
            bank_id: own::bank_filter(self.bank.unwrap_or_default(), global)?,
            after_account_id: self.paging.after,
            page_size: self.paging.page_size,
            consistency: global.consistency(),
        };
        let reply = global.reads()?.list_undertakings(request).await?;
        let list =
            Page::default().list("undertakings", &reply.undertakings, products_view::undertaking);
        Ok(paged(list, reply.next_after_account_id, reply.stamp))
    }
}
