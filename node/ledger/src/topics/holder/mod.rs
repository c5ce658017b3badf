//! The account lifecycle: restrictions, representatives and their limits, mergers and divisions,
//! and closure.

pub(crate) mod account;
mod closure;
pub(crate) mod code_index;
pub(crate) mod consent;
mod events;
pub(crate) mod messages;
pub(crate) mod opening;
mod records;
mod reorganisation;
mod representatives;
mod restriction;
pub(crate) mod search;
pub(crate) mod staff;
mod state;
mod tables;

pub use self::events::HolderEvent;
pub(crate) use self::tables::{HolderTables, record};
use crate::base::correction::Correction;
use crate::base::rejection::Rejection;
use crate::base::types::AccountId;
use crate::command::Command;
use crate::entry::Entry;
use crate::facts::Facts;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
pub use reorganisation::{Reorganisation, Succession};
pub(crate) use representatives::{firm_of, is_of_another_firm, is_of_firm, is_officer};
pub use restriction::RESTRICTIONS_LIMIT;
pub(crate) use staff::{bank_of, institution};
pub(crate) use state::Holders;
pub use state::{Authority, Closure, DailyTotals, Holder, Restricted, Restriction};

/// A command that restricts or closes an account, sets its daily limits, or executes an operation
/// for it on the order of two people. Every such command needs a checker.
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
    /// Sets how many tonnes and how much money one person may commit from the account per day,
    /// without a checker's approval.
    SetLimits {
        account: AccountId,
        /// The limits, which must not be negative. `None` removes the account's own limits, and the
        /// parameter `second-person` then decides whether a checker is needed.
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
    /// Executes an operation such as a withdrawal or a pledge with a checker's approval. The
    /// account's daily limits, which bind a person acting alone, do not apply.
    Order { account: AccountId, command: Box<Command> },
}

impl HolderCommand {
    pub(crate) fn facts(&self) -> Facts {
        match self {
            // The ordered command is checked when it is executed.
            Self::Order { .. } => Facts::CHECKER,
            Self::Restrict { .. }
            | Self::Lift { .. }
            | Self::SetLimits { .. }
            | Self::Close { .. } => Facts::CHECKER,
        }
    }

    pub(crate) fn correction(&self) -> Correction {
        match self {
            Self::Order { command, .. } => command.correction(),
            Self::Restrict { .. }
            | Self::Lift { .. }
            | Self::SetLimits { .. }
            | Self::Close { .. } => Correction::MovesNoValue,
        }
    }
}

impl Ledger {
    pub(crate) fn execute_holder_command(
        &mut self,
        entry: &Entry,
        command: &HolderCommand,
    ) -> Result<Receipt, Rejection> {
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
