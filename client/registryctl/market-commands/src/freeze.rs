//! `freeze`: court freezes (司法冻结).

use anyhow::{Result, bail};
use clap::{Args, Subcommand};
use registry_client::proto::controlled_command::Command;
use registry_client::proto::freeze_target::Target;
use registry_client::proto::{
    FreezeExecution, FreezeLifting, FreezeOrder, FreezeRenewal, FreezeTarget, FrozenMoney,
    FrozenMoneyPayment, FrozenTonnes, ListFreezesRequest,
};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::global::Global;
use registry_command_context::instrument_arg::instrument;
use registry_command_context::own;
use registry_presentation::output::Page;
use registry_presentation::views::{next, stamp};
use registry_support::date::Day;
use registry_support::errors::Usage;

use crate::compliance::Hashed;
use crate::controls::control;
use crate::pledge;

/// Court freezes. Imposing, executing and lifting one requires two registry officers.
#[derive(Debug, Subcommand)]
pub enum FreezeCommand {
    /// Propose to freeze an account, its allowances or money, or a pledge (registry).
    ///
    /// This only creates a proposal. Another registry officer reviews it with `control show` and
    /// executes it with `control approve`.
    Impose(Impose),
    /// Propose to transfer frozen allowances, as a court orders (registry).
    ///
    /// This only creates a proposal. Another registry officer reviews it with `control show` and
    /// executes it with `control approve`.
    Execute(Execute),
    /// Propose to pay frozen money out of the market, as a court orders (registry).
    ///
    /// This only creates a proposal. Another registry officer reviews it with `control show` and
    /// executes it with `control approve`.
    Pay(Pay),
    /// Propose a new end date for a freeze, keeping its priority (registry).
    ///
    /// This only creates a proposal. Another registry officer reviews it with `control show` and
    /// executes it with `control approve`.
    Renew(Renew),
    /// Propose to lift a freeze (registry).
    ///
    /// This only creates a proposal. Another registry officer reviews it with `control show` and
    /// executes it with `control approve`.
    Lift(Lift),
    /// List the freezes in force (registry, auditor, firm).
    ///
    /// A firm sees only the freezes of its own account.
    List(List),
}

#[derive(Debug, Args)]
pub struct Impose {
    /// Account to freeze. The entire account is frozen unless --instrument or --bank is given.
    #[arg(long)]
    account: Option<AccountArg>,
    /// Freeze only allowances of this instrument, such as CEA-2020; needs --quantity.
    #[arg(long, value_parser = instrument, requires = "quantity")]
    instrument: Option<String>,
    /// Whole tonnes to freeze; needs --instrument.
    #[arg(long, requires = "instrument", allow_negative_numbers = true)]
    quantity: Option<i64>,
    /// Freeze only money at this settlement bank; needs --amount.
    #[arg(long, requires = "amount", conflicts_with_all = ["instrument", "quantity"])]
    bank: Option<u32>,
    /// Yuan to freeze, with at most two decimals; needs --bank.
    #[arg(long, requires = "bank")]
    amount: Option<String>,
    /// If another court has already frozen the allowances or money, wait in line behind that
    /// freeze.
    #[arg(long)]
    queue: bool,
    /// Last day of the freeze, YYYY-MM-DD. Default: until it is lifted.
    #[arg(long)]
    until: Option<Day>,
    /// Freeze an active pledge instead of an account. Its collateral can then be neither released
    /// nor sold.
    #[arg(long, conflicts_with_all = ["account", "instrument", "quantity", "bank", "amount"])]
    pledge: Option<u64>,
    /// Name of the court.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    court: String,
    /// Reference of the court's order, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

#[derive(Debug, Args)]
pub struct Execute {
    /// Number of the freeze, as `freeze list` shows it. It must be a freeze of allowances.
    #[arg(long)]
    freeze: u64,
    /// Account that receives the allowances, in its registered position.
    #[arg(long)]
    to: AccountArg,
    /// Whole tonnes, at most the frozen quantity. The rest stays frozen.
    #[arg(long, allow_negative_numbers = true)]
    quantity: i64,
    /// Reference of the court's order, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
    #[command(flatten)]
    hashed: Hashed,
}

#[derive(Debug, Args)]
pub struct Pay {
    /// Number of the freeze, as `freeze list` shows it.
    #[arg(long)]
    freeze: u64,
    /// Yuan to pay, at most the frozen amount. The rest stays frozen.
    #[arg(long)]
    amount: String,
    /// Payee named in the court's order.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    payee: String,
    /// Reference of the court's order, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
    #[command(flatten)]
    hashed: Hashed,
}

#[derive(Debug, Args)]
pub struct Renew {
    /// Number of the freeze, as `freeze list` shows it.
    #[arg(long)]
    freeze: u64,
    /// New last day of the freeze, YYYY-MM-DD, at most three years ahead.
    #[arg(long)]
    until: Day,
    /// Reference of the court's order, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

#[derive(Debug, Args)]
pub struct Lift {
    /// Number of the freeze, as `freeze list` shows it.
    #[arg(long)]
    freeze: u64,
    /// Reference of the court's order, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

#[derive(Debug, Args)]
pub struct List {
    /// Only freezes of this account. Default for a firm: its own account.
    #[arg(long, default_value_t, hide_default_value = true)]
    account: AccountArg,
    /// Show the next page. Give the number that is printed at the end of the previous page.
    #[arg(long, default_value_t = 0)]
    after: u64,
    /// Freezes per page, 1 to 1000.
    #[arg(long, default_value_t = 100)]
    page_size: u32,
}

impl FreezeCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Impose(impose) => impose.propose(global).await,
            Self::Execute(order) => control::propose(global, order.command(global).await?).await,
            Self::Pay(order) => control::propose(global, order.command()?).await,
            Self::Renew(order) => control::propose(global, order.command()).await,
            Self::Lift(lift) => {
                let (freeze_id, document) = (lift.freeze, lift.document.clone());
                let lifting = FreezeLifting { freeze_id, document };
                control::propose(global, Command::FreezeLifting(lifting)).await
            }
            Self::List(list) => list.run(global).await,
        }
    }
}

impl Impose {
    async fn propose(&self, global: &Global) -> Result<Page> {
        let account = match &self.account {
            Some(account) => Some(account.number(global).await?),
            None => None,
        };
        let target = match (account, self.pledge, &self.instrument, self.quantity) {
            (None, Some(pledge), ..) => Target::PledgeId(pledge),
            (Some(account_id), _, Some(instrument), Some(quantity_tco2e)) => {
                let instrument = instrument.clone();
                Target::Tonnes(FrozenTonnes { account_id, instrument, quantity_tco2e })
            }
            (Some(account_id), ..) => match self.bank.zip(self.amount.clone()) {
                Some((bank_id, amount_yuan)) => {
                    Target::Money(FrozenMoney { account_id, bank_id, amount_yuan })
                }
                None => Target::AccountId(account_id),
            },
            _ => bail!(Usage("specify the target of the freeze: --account or --pledge".to_owned())),
        };
        let order = FreezeOrder {
            target: Some(FreezeTarget { target: Some(target) }),
            court: self.court.clone(),
            document: self.document.clone(),
            expires_on_date: self.until.as_ref().map(Day::to_string).unwrap_or_default(),
            queue: self.queue,
        };
        control::propose(global, Command::FreezeOrder(order)).await
    }
}

impl Execute {
    async fn command(&self, global: &Global) -> Result<Command> {
        Ok(Command::FreezeExecution(FreezeExecution {
            freeze_id: self.freeze,
            to_account_id: self.to.number(global).await?,
            quantity_tco2e: self.quantity,
            document: self.document.clone(),
            document_sha256: self.hashed.bytes()?.into(),
        }))
    }
}

impl Pay {
    fn command(&self) -> Result<Command> {
        Ok(Command::FrozenMoneyPayment(FrozenMoneyPayment {
            freeze_id: self.freeze,
            amount_yuan: self.amount.clone(),
            payee: self.payee.clone(),
            document: self.document.clone(),
            document_sha256: self.hashed.bytes()?.into(),
        }))
    }
}

impl Renew {
    fn command(&self) -> Command {
        Command::FreezeRenewal(FreezeRenewal {
            freeze_id: self.freeze,
            expires_on_date: self.until.to_string(),
            document: self.document.clone(),
        })
    }
}

impl List {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = ListFreezesRequest {
            account_id: own::account_filter(&self.account, global).await?,
            after_freeze_id: self.after,
            page_size: self.page_size,
            consistency: global.consistency(),
        };
        let reply = global.reads()?.list_freezes(request).await?;
        Ok(Page::default()
            .list("freezes", &reply.freezes, pledge::view::freeze)
            .one(next("next_after_freeze_id", reply.next_after_freeze_id))
            .stamp(stamp(reply.stamp)))
    }
}
