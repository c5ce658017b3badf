//! The `--propose` flag, which submits a firm's operation for a second person's approval instead of
//! executing it.
//!
//! It applies to the operations that count towards an account's daily limits, such as surrenders,
//! pledges and withdrawals.

use anyhow::{Result, bail};
use clap::Args;
use registry_client::proto::FirmOrder;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::firm_order::Order;
use registry_command_context::account_arg::own_account;
use registry_command_context::global::Global;
use registry_presentation::output::Page;
use registry_support::errors::Usage;

use super::order_view::is_open_to_officers;
use crate::controls::control;

/// The flag that selects maker-checker approval instead of acting alone.
#[derive(Debug, Args)]
pub(crate) struct SecondPerson {
    /// Submit this operation for a second person to approve. It then does not count towards the
    /// account's daily limits.
    ///
    /// Another representative of the firm finds the proposal with `control list`. If a registry
    /// officer proposes a surrender, cancellation or withdrawal, another officer approves it.
    #[arg(long)]
    pub(crate) propose: bool,
}

impl SecondPerson {
    /// Returns the id for the operation's request. With `--propose` it is empty, because the
    /// enclosing proposal has the request id.
    pub(crate) fn request_id(&self, global: &Global) -> String {
        if self.propose { String::new() } else { global.write_id() }
    }
}

/// Proposes an order for an account.
pub(crate) async fn propose(global: &Global, account_id: u64, order: Order) -> Result<Page> {
    // A registry officer may propose only some kinds of order for a firm. Reject the other kinds
    // here, because the node would accept the proposal but nobody could approve it.
    let is_officer = global.holder()?.is_some_and(|holder| holder.role == "registry");
    if is_officer && !is_open_to_officers(&order) {
        bail!(only_of_a_firm());
    }
    let order = FirmOrder { account_id, order: Some(order) };
    Box::pin(control::propose(global, Command::FirmOrder(order))).await
}

/// Proposes an order for the account in the caller's TLS certificate. It is used by commands that
/// take a pledge number but no account.
pub(crate) async fn propose_own(global: &Global, order: Order) -> Result<Page> {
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
