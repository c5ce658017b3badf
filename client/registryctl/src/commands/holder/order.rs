//! `--propose`: submits a firm's limit-controlled operation as an order that a second person
//! approves.

use anyhow::{Result, bail};
use clap::Args;
use registry_client::proto::FirmOrder;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::firm_order::Order;

use crate::account_arg::own_account;
use crate::args::Global;
use crate::commands::controls::control;
use crate::exit::Usage;
use crate::output::Page;
use crate::views::order::is_open_to_officers;

/// The flag that selects maker-checker approval instead of acting alone.
#[derive(Debug, Args)]
pub(crate) struct SecondPerson {
    /// Submit this as an order for a second person to approve. The account's limits then do not
    /// apply.
    ///
    /// Another representative of the firm finds the order with `control list`. If a registry
    /// officer proposes a surrender, cancellation or withdrawal, another officer approves it.
    #[arg(long)]
    pub(in crate::commands) propose: bool,
}

impl SecondPerson {
    /// Returns the request id. An order has no id of its own, because the proposal carries it.
    pub(in crate::commands) fn request_id(&self, global: &Global) -> String {
        if self.propose { String::new() } else { global.write_id() }
    }
}

/// Proposes an order for an account.
pub(in crate::commands) async fn propose(
    global: &Global,
    account_id: u64,
    order: Order,
) -> Result<Page> {
    // The node would accept the proposal, but nobody could ever approve it.
    let is_officer = global.holder()?.is_some_and(|holder| holder.role == "registry");
    if is_officer && !is_open_to_officers(&order) {
        bail!(only_of_a_firm());
    }
    let order = FirmOrder { account_id, order: Some(order) };
    Box::pin(control::propose(global, Command::FirmOrder(order))).await
}

/// Proposes an order for the caller's own account, for operations that name only a pledge.
pub(in crate::commands) async fn propose_own(global: &Global, order: Order) -> Result<Page> {
    let account_id = global.holder()?.as_ref().and_then(own_account).ok_or_else(only_of_a_firm)?;
    propose(global, account_id, order).await
}

fn only_of_a_firm() -> Usage {
    Usage(
        "only a representative of the firm can propose this: select a representative's identity \
         with --as"
            .to_owned(),
    )
}
