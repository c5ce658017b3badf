//! `lock`: allowances that are set aside for a clearing house.

pub(crate) mod view;

use anyhow::Result;
use clap::{Args, Subcommand};
use registry_client::ClearingClient;
use registry_client::proto::firm_order::Order;
use registry_client::proto::{
    AcceptLockRequest, ListLocksRequest, LockReply, LockState, OfferLockRequest,
    ReleaseLockRequest, TakeLockRequest, WithdrawLockRequest,
};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::global::Global;
use registry_command_context::paging::{Paging, paged};
use registry_command_context::{confirmation, own};
use registry_presentation::output::Page;
use registry_presentation::say;
use registry_presentation::views::stamp;
use registry_presentation::words::grouped;

use crate::compliance::Tonnes;
use crate::holder::order::{self, SecondPerson};

/// Locks for a clearing house.
#[derive(Debug, Subcommand)]
pub enum LockCommand {
    /// Offer to lock registered allowances for a clearing house (firm).
    ///
    /// Once the clearing house accepts, only the clearing house can release or take them. Registry
    /// officers cannot.
    Offer(Offer),
    /// Withdraw an offer that is not accepted yet (firm, registry).
    Withdraw(LockRef),
    /// Accept a lock offer; only you can then release it (clearing house).
    Accept(LockRef),
    /// Release locked allowances to their holder (clearing house).
    Release(Part),
    /// Transfer locked allowances to your own or another account (clearing house).
    Take(Take),
    /// List locks (registry, auditor, firm, clearing house).
    List(List),
}

#[derive(Debug, Args)]
pub struct Offer {
    /// Number of your own account. Default: the account in your TLS certificate.
    #[arg(long)]
    account: Option<AccountArg>,
    /// Number of the clearing house's account.
    #[arg(long)]
    house: AccountArg,
    #[command(flatten)]
    tonnes: Tonnes,
    /// Reference of the contract or the margin account at the clearing house.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    reference: String,
    #[command(flatten)]
    second: SecondPerson,
}

#[derive(Debug, Args)]
pub struct LockRef {
    /// Number of the lock, as `lock list` shows it.
    #[arg(long)]
    lock: u64,
    /// Number of your own account. Default: the account in your TLS certificate.
    #[arg(long)]
    account: Option<AccountArg>,
}

#[derive(Debug, Args)]
pub struct Part {
    #[command(flatten)]
    which: LockRef,
    /// Quantity in whole tonnes of CO2 equivalent.
    #[arg(long, allow_negative_numbers = true)]
    quantity: i64,
}

#[derive(Debug, Args)]
pub struct Take {
    #[command(flatten)]
    part: Part,
    /// Number of the account that receives the allowances. Default: the clearing house's own
    /// account.
    #[arg(long)]
    to: Option<u64>,
    /// Reference of the delivery, or of the holder's default, that justifies the transfer. It is
    /// kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

#[derive(Debug, Args)]
pub struct List {
    /// Only locks of this account. Default: all locks that you may see.
    #[arg(long)]
    account: Option<AccountArg>,
    #[command(flatten)]
    paging: Paging,
}

impl LockCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let request_id = global.write_id();
        match self {
            Self::Offer(offer) => offer.run(global).await,
            Self::Withdraw(which) => {
                let account_id = which.caller(global).await?;
                let request = WithdrawLockRequest { request_id, account_id, lock_id: which.lock };
                Ok(page(global.firm()?.withdraw_lock(request).await?))
            }
            Self::Accept(which) => {
                let (house_account_id, lock_id) = (which.caller(global).await?, which.lock);
                let request = AcceptLockRequest { request_id, house_account_id, lock_id };
                Ok(page(house(global)?.accept_lock(request).await?))
            }
            Self::Release(part) => {
                let request = ReleaseLockRequest {
                    request_id,
                    house_account_id: part.which.caller(global).await?,
                    lock_id: part.which.lock,
                    quantity_tco2e: part.quantity,
                };
                Ok(page(house(global)?.release_lock(request).await?))
            }
            Self::Take(take) => take.run(global).await,
            Self::List(list) => list.run(global).await,
        }
    }
}

impl LockRef {
    async fn caller(&self, global: &Global) -> Result<u64> {
        own::account(self.account.as_ref(), global).await
    }
}

impl Offer {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = OfferLockRequest {
            request_id: self.second.request_id(global),
            account_id: own::account(self.account.as_ref(), global).await?,
            house_account_id: self.house.number(global).await?,
            instrument: self.tonnes.instrument.clone(),
            quantity_tco2e: self.tonnes.quantity,
            reference: self.reference.clone(),
        };
        if self.second.propose {
            return order::propose(global, request.account_id, Order::Lock(request)).await;
        }
        Ok(page(global.firm()?.offer_lock(request).await?))
    }
}

impl Take {
    async fn run(&self, global: &Global) -> Result<Page> {
        let Part { which, quantity } = &self.part;
        let (house_account_id, lock_id) = (which.caller(global).await?, which.lock);
        if confirmation::is_asked(global) {
            let (tonnes, to) = (grouped(quantity), self.to.unwrap_or(house_account_id));
            let effect =
                say!("{tonnes} t are taken from lock {lock_id} and transferred to account {to}");
            confirmation::ask(global, &[effect], &quantity.to_string())?;
        }
        let request = TakeLockRequest {
            request_id: global.write_id(),
            house_account_id,
            lock_id,
            quantity_tco2e: *quantity,
            to_account_id: self.to.unwrap_or_default(),
            document: self.document.clone(),
        };
        Ok(page(house(global)?.take_lock(request).await?))
    }
}

impl List {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = ListLocksRequest {
            account_id: own::account_or_all(self.account.as_ref(), global).await?,
            after_id: self.paging.after,
            page_size: self.paging.page_size,
            consistency: global.consistency(),
            open_only: false,
        };
        let reply = global.reads()?.list_locks(request).await?;
        let list = Page::default().list("locks", &reply.locks, view::lock);
        Ok(paged(list, reply.next_after_id, reply.stamp))
    }
}

fn house(global: &Global) -> Result<ClearingClient> {
    Ok(ClearingClient::new(global.connector()?))
}

fn page(reply: LockReply) -> Page {
    let step = reply.lock.unwrap_or_default();
    let page = Page::default().one(view::lock(&step)).stamp(stamp(reply.stamp));
    match step.state() {
        LockState::Offered => page.with_headline(view::OFFERED.to_owned()),
        _ => page,
    }
}
