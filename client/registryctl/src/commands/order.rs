//! `--propose`: a deed of a firm as an order, for a second person to approve.

use anyhow::{Result, bail};
use clap::Args;
use registry_client::proto::FirmOrder;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::firm_order::Order;

use super::control;
use crate::account_arg::own_account;
use crate::args::Global;
use crate::exit::Usage;
use crate::output::Page;
use crate::views::order::is_open_to_officers;

/// Whether one person does a deed, or two.
#[derive(Debug, Args)]
pub(crate) struct SecondPerson {
    /// Only propose it, as an order that a second person approves; it then has no limit.
    ///
    /// Another representative of the firm finds it with `control list`. What an officer of the
    /// registry proposes (a surrender, cancellation or withdrawal), another officer approves.
    #[arg(long)]
    pub(super) propose: bool,
}

impl SecondPerson {
    /// An order has none: the id is its proposal's.
    pub(super) fn request_id(&self, global: &Global) -> String {
        if self.propose { String::new() } else { global.write_id() }
    }
}

/// Proposes an order for an account.
pub(super) async fn propose(global: &Global, account_id: u64, order: Order) -> Result<Page> {
    // The node would take the proposal, and nobody could ever approve it.
    let is_officer = global.holder()?.is_some_and(|holder| holder.role == "registry");
    if is_officer && !is_open_to_officers(&order) {
        bail!(only_of_a_firm());
    }
    let order = FirmOrder { account_id, order: Some(order) };
    Box::pin(control::propose(global, Command::FirmOrder(order))).await
}

/// The same of a deed that names a pledge and no account.
pub(super) async fn propose_own(global: &Global, order: Order) -> Result<Page> {
    let account_id = global.holder()?.as_ref().and_then(own_account).ok_or_else(only_of_a_firm)?;
    propose(global, account_id, order).await
}

fn only_of_a_firm() -> Usage {
    Usage("only a representative of the firm can propose this: call as one with --as".to_owned())
}
