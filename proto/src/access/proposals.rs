//! Defines who may propose a command that needs a second person.

use super::Role;
use crate::registry::controlled_command::Command;

/// The party that a proposal concerns.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Party {
    Province(u32),
    /// A firm, identified by its account id.
    Firm(u64),
    Bank(u32),
    Exchange,
}

/// The callers that may propose a command.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Proposers {
    /// Whether two operators propose and approve the command. Otherwise two registry officers do.
    pub is_of_operators: bool,
    /// The participant that may propose it too. A firm or a bank may also approve or decline it.
    pub party: Option<Party>,
    /// The role of such a participant, even if this command names none.
    role: Option<Role>,
}

impl Proposers {
    pub fn of(command: &Command) -> Self {
        let (role, party) = match command {
            Command::CityLeave(_)
            | Command::CityReturn(_)
            | Command::RecoveryRight(_)
            | Command::RecoveryOverride(_) => {
                return Self { is_of_operators: true, ..Self::default() };
            }
            Command::AccountRestriction(it) => {
                (Role::Exchange, it.by_exchange.then_some(Party::Exchange))
            }
            Command::RestrictionLifting(it) => {
                (Role::Exchange, it.by_exchange.then_some(Party::Exchange))
            }
            Command::FirmOrder(it) => (Role::Firm, Some(Party::Firm(it.account_id))),
            Command::Allocation(it) => (Role::Province, Some(Party::Province(it.province))),
            Command::NonTradeTransfer(it) => (Role::Province, Some(Party::Province(it.province))),
            Command::EntrustedSurrender(it) => (Role::Province, Some(Party::Province(it.province))),
            Command::AuthorityAuction(it) => (Role::Province, Some(Party::Province(it.province))),
            Command::PreviousClose(_) => (Role::Exchange, Some(Party::Exchange)),
            Command::FileApproval(it) => (
                Role::Province,
                Some(Party::Province(it.header.as_ref().map_or(0, |header| header.province))),
            ),
            Command::BankOrder(it) => (Role::Bank, Some(Party::Bank(it.bank_id))),
            Command::BankSecondPerson(it) => (Role::Bank, Some(Party::Bank(it.bank_id))),
            _ => return Self::default(),
        };
        Self { is_of_operators: false, party, role: Some(role) }
    }

    /// Returns the roles that may propose commands of this kind.
    pub fn roles(self) -> Vec<Role> {
        let first = if self.is_of_operators { Role::Operator } else { Role::Registry };
        [first].into_iter().chain(self.role).collect()
    }
}
