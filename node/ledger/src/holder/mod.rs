//! An account's life beside what it holds: restrictions, who may act for it, mergers and
//! divisions, and its end.

mod closure;
mod reorganisation;
mod representatives;
mod restriction;
mod state;

use crate::command::Command;
use crate::entry::Entry;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::rejection::Rejection;
use crate::rules::ACCOUNTS_LIVE;
use crate::types::AccountId;

pub use reorganisation::{Reorganisation, Succession};
pub(crate) use representatives::{firm_of, is_of_another_firm, is_of_firm, is_officer};
pub use restriction::RESTRICTIONS_LIMIT;
pub(crate) use state::Holders;
pub use state::{Allowance, Authority, Closure, Holder, Restricted, Restriction};

/// What maker and checker decide about an account; each needs a checker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HolderCommand {
    /// Keeps the account from something (限制使用).
    Restrict {
        account: AccountId,
        by: Authority,
        scope: Restricted,
        /// 1 to 200 bytes.
        reason: String,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// Ends a restriction.
    Lift {
        account: AccountId,
        restriction: u64,
        /// Who imposed it.
        by: Authority,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// Says how much one person may commit in a day.
    SetLimits {
        account: AccountId,
        /// Neither is negative; `None` leaves it to the parameter `second-person`.
        limits: Option<Allowance>,
        /// Reference of the firm's request, 1 to 200 bytes.
        document: String,
    },
    /// Ends an account that has and owes nothing, for ever.
    Close {
        account: AccountId,
        successor: Option<AccountId>,
        /// Reference of the request, 1 to 200 bytes.
        document: String,
    },
    /// What one person could ask for the account within its limits, without any limit.
    Order { account: AccountId, command: Box<Command> },
}

impl Ledger {
    pub(crate) fn carry_out_holder(
        &mut self,
        entry: &Entry,
        command: &HolderCommand,
    ) -> Result<Receipt, Rejection> {
        self.require_rules(ACCOUNTS_LIVE)?;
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
