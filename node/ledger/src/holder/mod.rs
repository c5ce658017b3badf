//! The account lifecycle: restrictions, representatives and their limits, mergers and divisions,
//! and closure.

pub(crate) mod account;
mod closure;
pub(crate) mod code_index;
pub(crate) mod consent;
pub(crate) mod opening;
mod reorganisation;
mod representatives;
mod restriction;
pub(crate) mod search;
mod state;

use crate::command::Command;
use crate::entry::Entry;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::rejection::Rejection;
use crate::rules::ACCOUNT_LIFECYCLE;
use crate::types::AccountId;

pub use reorganisation::{Reorganisation, Succession};
pub(crate) use representatives::{firm_of, is_of_another_firm, is_of_firm, is_officer};
pub use restriction::RESTRICTIONS_LIMIT;
pub(crate) use state::Holders;
pub use state::{Authority, Closure, DailyTotals, Holder, Restricted, Restriction};

/// A command about an account. Each one needs a checker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HolderCommand {
    /// Imposes a restriction on the account (限制使用).
    Restrict {
        account: AccountId,
        by: Authority,
        scope: Restricted,
        /// The reason, 1 to 200 bytes.
        reason: String,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// Lifts a restriction.
    Lift {
        account: AccountId,
        restriction: u64,
        /// The body that imposed the restriction.
        by: Authority,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// Sets the daily totals that may be committed without a checker.
    SetLimits {
        account: AccountId,
        /// The limits, which must not be negative. With `None`, the parameter `second-person`
        /// decides.
        limits: Option<DailyTotals>,
        /// Reference of the firm's request, 1 to 200 bytes.
        document: String,
    },
    /// Permanently closes an account that holds and owes nothing.
    Close {
        account: AccountId,
        successor: Option<AccountId>,
        /// Reference of the request, 1 to 200 bytes.
        document: String,
    },
    /// Executes a limit-controlled operation through maker-checker, so that the account's daily
    /// limits do not apply.
    Order { account: AccountId, command: Box<Command> },
}

impl Ledger {
    pub(crate) fn execute_holder_command(
        &mut self,
        entry: &Entry,
        command: &HolderCommand,
    ) -> Result<Receipt, Rejection> {
        self.require_rules(ACCOUNT_LIFECYCLE)?;
        match command {
            HolderCommand::Restrict { account, by, scope, reason, document } => {
                self.restrict(*account, *by, *scope, reason, document)
            }
            HolderCommand::Lift { account, restriction, by, document } => {
                self.lift_restriction(*account, *restriction, *by, document)
            }
            HolderCommand::SetLimits { account, limits, document } => {
                self.set_limits(*account, *limits, document)
            }
            HolderCommand::Close { account, successor, document } => {
                self.close_account(*account, *successor, document)
            }
            HolderCommand::Order { account, command } => {
                self.carry_out_order(entry, *account, command)
            }
        }
    }
}
