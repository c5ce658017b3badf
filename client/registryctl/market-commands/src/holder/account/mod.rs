//! `account`: holding accounts.

mod find;
mod life;
pub(crate) mod view;

use anyhow::Result;
use clap::builder::NonEmptyStringValueParser;
use clap::{Args, Subcommand, ValueEnum};
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    Account, AccountChange, AccountKind, GetAccountRequest, ListAccountsRequest,
    MoveHoldingRequest, OpenAccountRequest, Position,
};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::global::Global;
use registry_command_context::instrument_arg::instrument;
use registry_command_context::own;
use registry_presentation::output::{Page, Record};
use registry_presentation::views::stamp;

use super::books;
use crate::controls::{control, correction};

/// Holding accounts.
#[derive(Debug, Subcommand)]
pub enum AccountCommand {
    /// Open an account for a company or an institution (registry).
    ///
    /// The response contains the account number, which all other commands use. A new account is
    /// empty. It receives allowances through `instrument issue` and purchases, and money through
    /// `cash deposit`.
    Open(Open),
    /// Import accounts and their opening balances from a file (two registry officers).
    ///
    /// Use this command to migrate accounts from another system. With --checker-identity, it acts
    /// for both the maker and the checker.
    ///
    /// Imported allowances count as issued. The file must have no money, because each bank books it. The banks and
    /// instruments must already be registered. Accounts are opened in the order of the file.
    /// Quantities are whole tonnes, and an empty quantity is 0.
    Load(books::Load),
    /// Propose to change an account holder's name or credit code (registry).
    ///
    /// This command only creates a proposal. Another registry officer reviews it with `control
    /// show` and approves it with `control approve`.
    Change(Change),
    /// Propose to restrict the use of an account (registry, exchange).
    ///
    /// A restricted account (限制使用) can still receive allowances and money, surrender allowances,
    /// and settle trades that it made earlier.
    ///
    /// This command only creates a proposal. Another registry officer reviews it with `control
    /// show` and approves it with `control approve`.
    Restrict(life::Restrict),
    /// Propose to lift a restriction (registry, or the exchange that imposed it).
    ///
    /// This command only creates a proposal. Another registry officer reviews it with `control
    /// show` and approves it with `control approve`.
    Lift(life::Lift),
    /// Propose an account's daily limits for operations by one person (registry).
    ///
    /// All representatives of the account share the limits. The limits cover surrenders (also on
    /// another firm's behalf), cancellations, pledges, repos, withdrawals and payments. An
    /// operation that exceeds the limits needs --propose and a second person's approval.
    ///
    /// This command only creates a proposal. Another registry officer reviews it with `control
    /// show` and approves it with `control approve`.
    Limits(life::Limits),
    /// Propose to close an account that has no assets or obligations (registry).
    ///
    /// A closed account cannot be reopened, and its credit code cannot be used for another account.
    ///
    /// This command only creates a proposal. Another registry officer reviews it with `control
    /// show` and approves it with `control approve`.
    Close(life::Close),
    /// Propose to record an emitter's sectors (registry).
    ///
    /// The sectors determine the firm's pre-allocation limit and its base quantity for carry-overs.
    ///
    /// This command only creates a proposal. Another registry officer reviews it with `control
    /// show` and approves it with `control approve`.
    Sectors(correction::Sectors),
    /// List mergers, divisions and successions (everybody).
    Reorganisations(life::Reorganisations),
    /// Find an account by part of its holder's name or by its credit code.
    ///
    /// The registry and auditors can find all accounts. A bank can find its customers, a province
    /// its firms, and a firm only itself.
    Find(find::Find),
    /// Show an account's holder, holdings and money (registry, auditor, firm).
    ///
    /// Allowances in `registered` and `trading` are available. Allowances in `pending in` were
    /// bought today and become available when the next day opens. Allowances in `pledged`, `frozen`
    /// and `pending out` cannot be used.
    Get(Get),
    /// List accounts with their holders, holdings and money (registry, auditor).
    List(List),
    /// Move allowances between the registered and trading positions (registry, firm).
    ///
    /// Sales on the exchange are delivered from `trading`. Surrenders, cancellations and
    /// carry-overs use `registered`. The move takes effect immediately.
    Move(Move),
}

#[derive(Debug, Args)]
pub struct Open {
    /// Unified social credit code (统一社会信用代码), 18 characters.
    #[arg(long)]
    uscc: String,
    /// Legal name, as in the business licence.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    name: String,
    /// Type of account holder.
    #[arg(long, value_enum, default_value_t = Kind::Emitter)]
    kind: Kind,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Kind {
    /// Company that must surrender allowances (重点排放单位).
    Emitter,
    /// Any other institution that owns allowances.
    Institution,
    /// Province that allocates allowances to its firms.
    Province,
    /// Individual, allowed only if the parameter `persons` is on. For --uscc, give the number that
    /// the registry assigns.
    Person,
}

/// Arguments of `account change`. Omitted values stay unchanged.
#[derive(Debug, Args)]
pub struct Change {
    /// Number of the account, as `account list` shows it.
    #[arg(long)]
    account: AccountArg,
    /// New legal name. Default: unchanged.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long, required_unless_present = "uscc", value_parser = NonEmptyStringValueParser::new())]
    name: Option<String>,
    /// New unified social credit code, 18 characters. Default: unchanged.
    #[arg(long, value_parser = NonEmptyStringValueParser::new())]
    uscc: Option<String>,
    /// Reference of the new business licence, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

#[derive(Debug, Args)]
pub struct Get {
    /// Number of the account, as `account list` shows it. Default for a firm: its own account.
    #[arg(long)]
    account: Option<AccountArg>,
}

#[derive(Debug, Args)]
pub struct List {
    /// Show the next page. Give the number that is printed at the end of the previous page.
    #[arg(long, default_value_t = 0)]
    after: u64,
    /// Accounts per page, 1 to 1000.
    #[arg(long, default_value_t = 100)]
    page_size: u32,
}

#[derive(Debug, Args)]
pub struct Move {
    /// Number of the account, as `account list` shows it. Default for a firm: its own account.
    #[arg(long)]
    account: Option<AccountArg>,
    /// Instrument, such as CEA-2020 or CCER; `query instruments` lists them.
    #[arg(long, value_parser = instrument)]
    instrument: String,
    /// Position to move the allowances from. They move from `registered` to `trading`, or the
    /// reverse.
    #[arg(long, value_enum)]
    from: From,
    /// Quantity in whole tonnes of CO2 equivalent.
    #[arg(long, allow_negative_numbers = true)]
    quantity: i64,
}

/// One of the two positions whose allowances are available for use.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub(crate) enum From {
    /// Allowances that are available, but cannot be sold on the exchange (登记可用).
    Registered,
    /// Allowances that are available, and can be sold on the exchange (交易可用).
    Trading,
}

impl AccountCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Open(open) => open.run(global).await,
            Self::Load(load) => load.run(global).await,
            Self::Change(change) => change.run(global).await,
            Self::Restrict(order) => control::propose(global, order.command(global).await?).await,
            Self::Lift(order) => control::propose(global, order.command(global).await?).await,
            Self::Limits(order) => control::propose(global, order.command(global).await?).await,
            Self::Close(order) => control::propose(global, order.command(global).await?).await,
            Self::Sectors(order) => order.propose(global).await,
            Self::Reorganisations(list) => list.run(global).await,
            Self::Find(find) => find.run(global).await,
            Self::Get(get) => get.run(global).await,
            Self::List(list) => list.run(global).await,
            Self::Move(moving) => moving.run(global).await,
        }
    }
}

impl Open {
    async fn run(&self, global: &Global) -> Result<Page> {
        let kind = match self.kind {
            Kind::Emitter => AccountKind::Emitter,
            Kind::Institution => AccountKind::Institution,
            Kind::Province => AccountKind::Province,
            Kind::Person => AccountKind::Person,
        };
        let request = OpenAccountRequest {
            request_id: global.write_id(),
            uscc: self.uscc.clone(),
            name: self.name.clone(),
            kind: kind.into(),
        };
        let reply = global.registry()?.open_account(request).await?;
        let record = Record::default().with("account_id", reply.account_id);
        Ok(Page::default().one(record).stamp(stamp(reply.stamp)))
    }
}

impl Change {
    async fn run(&self, global: &Global) -> Result<Page> {
        let change = AccountChange {
            account_id: self.account.number(global).await?,
            name: self.name.clone().unwrap_or_default(),
            uscc: self.uscc.clone().unwrap_or_default(),
            document: self.document.clone(),
        };
        control::propose(global, Command::AccountChange(change)).await
    }
}

impl Get {
    async fn run(&self, global: &Global) -> Result<Page> {
        let account_id = own::account(self.account.as_ref(), global).await?;
        let request = GetAccountRequest { account_id, consistency: global.consistency() };
        let reply = global.reads()?.get_account(request).await?;
        let found = reply.account.unwrap_or_default();
        let page = holdings(Page::default().one(view::account(&found)), &found);
        Ok(super::view::with_standing(page, &found).stamp(stamp(reply.stamp)))
    }
}

fn holdings(page: Page, found: &Account) -> Page {
    page.many("holdings", found.holdings.iter().map(view::holding).collect())
        .many("cash", found.cash.iter().map(view::cash).collect())
}

impl List {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = ListAccountsRequest {
            after_account_id: self.after,
            page_size: self.page_size,
            consistency: global.consistency(),
        };
        let reply = global.reads()?.list_accounts(request).await?;
        let next = Record::default().with("next_after_account_id", reply.next_after_account_id);
        Ok(Page::default()
            .list("accounts", &reply.accounts, view::account_line)
            .one(next)
            .stamp(stamp(reply.stamp)))
    }
}

impl From {
    pub(crate) fn to_proto(self) -> i32 {
        match self {
            Self::Registered => Position::Registered,
            Self::Trading => Position::Trading,
        }
        .into()
    }
}

impl Move {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = MoveHoldingRequest {
            request_id: global.write_id(),
            account_id: own::account(self.account.as_ref(), global).await?,
            instrument: self.instrument.clone(),
            from: self.from.to_proto(),
            quantity_tco2e: self.quantity,
        };
        let reply = global.registry()?.move_holding(request).await?;
        let holding = view::holding(&reply.holding.unwrap_or_default());
        Ok(Page::default().one(holding).stamp(stamp(reply.stamp)))
    }
}
