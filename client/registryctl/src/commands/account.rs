//! `account`: holding accounts.

mod find;
mod life;

use anyhow::Result;
use clap::builder::NonEmptyStringValueParser;
use clap::{Args, Subcommand, ValueEnum};
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    Account, AccountChange, AccountKind, GetAccountRequest, ListAccountsRequest,
    MoveHoldingRequest, OpenAccountRequest, Position,
};

use super::{books, control};
use crate::account_arg::AccountArg;
use crate::args::Global;
use crate::commands::correction;
use crate::instrument_arg::instrument;
use crate::output::{Page, Record};
use crate::own;
use crate::views::{self, account, holder, stamp};

/// Holding accounts.
#[derive(Debug, Subcommand)]
pub(crate) enum AccountCommand {
    /// Open the account of a company or an institution (registry).
    ///
    /// The answer has the number that every other command calls the account by. The account is
    /// empty: `instrument issue` and purchases bring tonnes, `cash deposit` brings money.
    Open(Open),
    /// Open many accounts with what each holds, from a file (two registry officers).
    ///
    /// For books that were kept elsewhere before. Commands with --checker-identity act for both
    /// officers at once.
    ///
    /// Allowances count as issued, money as deposited; banks and instruments must be known before.
    /// Accounts are opened in the file's order. Tonnes are whole, and an empty quantity is 0.
    Load(books::Load),
    /// Propose another name or credit code of an account's holder (registry).
    ///
    /// This only proposes it: another officer of the registry looks at it with `control show` and
    /// has it carried out with `control approve`.
    Change(Change),
    /// Propose to keep an account from something (registry, exchange).
    ///
    /// What comes in, surrender and trades made before go on (限制使用).
    ///
    /// This only proposes it: another officer of the registry looks at it with `control show` and
    /// has it carried out with `control approve`.
    Restrict(life::Restrict),
    /// Propose to end a restriction (registry, the exchange its own).
    ///
    /// This only proposes it: another officer of the registry looks at it with `control show` and
    /// has it carried out with `control approve`.
    Lift(life::Lift),
    /// Propose what one person may commit of an account in a day (registry).
    ///
    /// The limits are for all who act alone together. Beyond them a surrender, cancellation, help,
    /// pledge, repo, withdrawal or payment needs --propose and a second person.
    ///
    /// This only proposes it: another officer of the registry looks at it with `control show` and
    /// has it carried out with `control approve`.
    Limits(life::Limits),
    /// Propose to end an account that has and owes nothing (registry).
    ///
    /// It is never opened again, and its credit code gets no other account.
    ///
    /// This only proposes it: another officer of the registry looks at it with `control show` and
    /// has it carried out with `control approve`.
    Close(life::Close),
    /// Propose to record an emitter's sectors (registry).
    ///
    /// The pre-allocation share and the carry-over base depend on them.
    ///
    /// This only proposes it: another officer of the registry looks at it with `control show` and
    /// has it carried out with `control approve`.
    Sectors(correction::Sectors),
    /// List mergers, divisions and successions (everybody).
    Reorganisations(life::Reorganisations),
    /// Find an account by a part of its holder's name, or by a credit code.
    ///
    /// Registry and auditors find all, a bank its customers, a firm itself, a province its firms.
    Find(find::Find),
    /// Show one account: its holder, tonnes and money (registry, auditor, firm).
    ///
    /// Of its tonnes `registered` and `trading` are free. `pending in` was bought today and is free
    /// when the next day opens; `pledged`, `frozen` and `pending out` cannot be used.
    Get(Get),
    /// List accounts with their numbers, holders, tonnes and money (registry, auditor).
    List(List),
    /// Move tonnes between the registered and the trading position (registry, firm).
    ///
    /// Sales on the exchange are delivered from `trading`; surrenders, cancellations and
    /// carry-overs take tonnes from `registered`. The tonnes move at once.
    Move(Move),
}

#[derive(Debug, Args)]
pub(crate) struct Open {
    /// Unified social credit code (统一社会信用代码), 18 characters.
    #[arg(long)]
    uscc: String,
    /// Legal name, as in the business licence.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    name: String,
    /// What the holder is.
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
    /// Person, if `parameter list` admits them; --uscc is a number that the registry gives.
    Person,
}

/// What is not given stays as it is.
#[derive(Debug, Args)]
pub(crate) struct Change {
    /// Number of the account, as `account list` shows it; a firm finds its own with `whoami`.
    #[arg(long)]
    account: AccountArg,
    /// New legal name; left out, the name stays as it is.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long, required_unless_present = "uscc", value_parser = NonEmptyStringValueParser::new())]
    name: Option<String>,
    /// New unified social credit code, 18 characters; left out, it stays as it is.
    #[arg(long, value_parser = NonEmptyStringValueParser::new())]
    uscc: Option<String>,
    /// Reference of the new business licence, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

#[derive(Debug, Args)]
pub(crate) struct Get {
    /// Number of the account, as `account list` shows it; left out, a firm's own.
    #[arg(long)]
    account: Option<AccountArg>,
}

#[derive(Debug, Args)]
pub(crate) struct List {
    /// For the next page: the number that the page before ends with.
    #[arg(long, default_value_t = 0)]
    after: u64,
    /// Accounts per page, 1 to 1000.
    #[arg(long, default_value_t = 100)]
    page_size: u32,
}

#[derive(Debug, Args)]
pub(crate) struct Move {
    /// Number of the account, as `account list` shows it; a firm finds its own with `whoami`.
    #[arg(long)]
    account: AccountArg,
    /// Instrument, such as CEA-2020 or CCER; `query instruments` lists them.
    #[arg(long, value_parser = instrument)]
    instrument: String,
    /// Position that gives the tonnes; the other one receives them.
    #[arg(long, value_enum)]
    from: From,
    /// Whole tonnes of CO2 equivalent.
    #[arg(long, allow_negative_numbers = true)]
    quantity: i64,
}

/// One of the two free positions.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub(crate) enum From {
    /// Free, and not for sale on the exchange (登记可用).
    Registered,
    /// Free, and for sale on the exchange (交易可用).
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
        let page = holdings(Page::default().one(account::account(&found)), &found);
        Ok(holder::with_standing(page, &found).stamp(stamp(reply.stamp)))
    }
}

fn holdings(page: Page, found: &Account) -> Page {
    page.many("holdings", found.holdings.iter().map(account::holding).collect())
        .many("cash", found.cash.iter().map(account::cash).collect())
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
            .list("accounts", &reply.accounts, account::account_line)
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
            account_id: self.account.number(global).await?,
            instrument: self.instrument.clone(),
            from: self.from.to_proto(),
            quantity_tco2e: self.quantity,
        };
        let reply = global.registry()?.move_holding(request).await?;
        let holding = views::account::holding(&reply.holding.unwrap_or_default());
        Ok(Page::default().one(holding).stamp(stamp(reply.stamp)))
    }
}
