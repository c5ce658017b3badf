//! Restrictions, daily limits and closure of accounts, and the public register of mergers.

use anyhow::Result;
use clap::{Args, ValueEnum};
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    AccountClosure, AccountLimits, AccountRestriction, DailyLimits, ListReorganisationsRequest,
    RestrictionLifting, RestrictionScope,
};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::global::Global;
use registry_presentation::output::Page;
use registry_presentation::views::{next, stamp};

use crate::holder::view;

/// The account that a decision applies to, and the supporting document.
#[derive(Debug, Args)]
struct AccountDecision {
    /// Number of the account, as `account list` shows it.
    #[arg(long)]
    account: AccountArg,
    /// Reference of the decision or of the holder's request, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

#[derive(Debug, Args)]
struct Authority {
    /// Record the restriction as the exchange's decision instead of the registry's. A caller with
    /// the role exchange can omit this flag.
    #[arg(long)]
    by_exchange: bool,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Scope {
    /// Block new trades, new repos, and moves of allowances to the trading position.
    Trading,
    /// Block moves to the trading position, cancellations, surrenders on another firm's behalf,
    /// pledges, repo sales and mergers.
    Units,
    /// Block withdrawals, repo purchases, and payments towards a defaulted pledge.
    Cash,
    /// Block all operations of the scopes `trading`, `units` and `cash`.
    All,
}

#[derive(Debug, Args)]
pub struct Restrict {
    #[command(flatten)]
    decided: AccountDecision,
    /// Operations that the restriction blocks.
    #[arg(long, value_enum)]
    scope: Scope,
    /// Reason for this action, which the registry stores.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    reason: String,
    #[command(flatten)]
    authority: Authority,
}

#[derive(Debug, Args)]
pub struct Lift {
    #[command(flatten)]
    decided: AccountDecision,
    /// Number of the restriction, as `account get` shows it. The exchange cannot run that command,
    /// and must ask the registry for the number.
    #[arg(long)]
    restriction: u64,
    #[command(flatten)]
    authority: Authority,
}

#[derive(Debug, Args)]
pub struct Limits {
    #[command(flatten)]
    decided: AccountDecision,
    /// Daily limit for allowances, in whole tonnes. Operations beyond the limit need a second
    /// person's approval. With 0, every operation that uses allowances and counts towards the limit
    /// needs approval.
    #[arg(long, required_unless_present = "none", allow_negative_numbers = true)]
    tonnes: Option<i64>,
    /// Daily limit for money, in yuan with at most two decimals. Operations beyond the limit need a
    /// second person's approval. With 0, every payment that counts towards the limit needs
    /// approval.
    #[arg(long, required_unless_present = "none", allow_hyphen_values = true)]
    yuan: Option<String>,
    /// Remove the daily limits that were set for this account.
    #[arg(long, conflicts_with_all = ["tonnes", "yuan"])]
    none: bool,
}

#[derive(Debug, Args)]
pub struct Close {
    #[command(flatten)]
    decided: AccountDecision,
    /// Account of the legal successor, if any. Naming it does not transfer any assets.
    #[arg(long, default_value_t, hide_default_value = true)]
    successor: AccountArg,
}

#[derive(Debug, Args)]
pub struct Reorganisations {
    /// Show the next page. Give the number that is printed at the end of the previous page.
    #[arg(long, default_value_t = 0)]
    after: u64,
    /// Entries per page, 1 to 1000.
    #[arg(long, default_value_t = 100)]
    page_size: u32,
}

impl Authority {
    fn is_exchange(&self, global: &Global) -> Result<bool> {
        Ok(self.by_exchange || global.holder()?.is_some_and(|holder| holder.role == "exchange"))
    }
}

impl Restrict {
    pub(super) async fn command(&self, global: &Global) -> Result<Command> {
        let scope = match self.scope {
            Scope::Trading => RestrictionScope::Trading,
            Scope::Units => RestrictionScope::Units,
            Scope::Cash => RestrictionScope::Cash,
            Scope::All => RestrictionScope::All,
        };
        Ok(Command::AccountRestriction(AccountRestriction {
            account_id: self.decided.account.number(global).await?,
            scope: scope.into(),
            reason: self.reason.clone(),
            document: self.decided.document.clone(),
            by_exchange: self.authority.is_exchange(global)?,
        }))
    }
}

impl Lift {
    pub(super) async fn command(&self, global: &Global) -> Result<Command> {
        Ok(Command::RestrictionLifting(RestrictionLifting {
            account_id: self.decided.account.number(global).await?,
            restriction_id: self.restriction,
            document: self.decided.document.clone(),
            by_exchange: self.authority.is_exchange(global)?,
        }))
    }
}

impl Limits {
    pub(super) async fn command(&self, global: &Global) -> Result<Command> {
        let limits = self.tonnes.zip(self.yuan.clone()).filter(|_| !self.none);
        Ok(Command::AccountLimits(AccountLimits {
            account_id: self.decided.account.number(global).await?,
            limits: limits.map(|(daily_tco2e, daily_yuan)| DailyLimits { daily_tco2e, daily_yuan }),
            document: self.decided.document.clone(),
        }))
    }
}

impl Close {
    pub(super) async fn command(&self, global: &Global) -> Result<Command> {
        Ok(Command::AccountClosure(AccountClosure {
            account_id: self.decided.account.number(global).await?,
            successor_account_id: self.successor.number(global).await?,
            document: self.decided.document.clone(),
        }))
    }
}

impl Reorganisations {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let request = ListReorganisationsRequest {
            after_id: self.after,
            page_size: self.page_size,
            consistency: global.consistency(),
        };
        let reply = global.reads()?.list_reorganisations(request).await?;
        Ok(Page::default()
            .list("reorganisations", &reply.reorganisations, view::reorganisation)
            .one(next("next_after_id", reply.next_after_id))
            .stamp(stamp(reply.stamp)))
    }
}
