//! Builds the response that each audience may see.
//!
//! `encode` converts a record completely, for the callers that may see all of it. Every other
//! caller gets a view from this module. A view names each field that it shows, and never removes
//! fields from a complete response. A new field is therefore private until a view names it.

pub(super) mod account;
pub(super) mod event;
pub(super) mod pledge;
pub(super) mod trade;

use registry_ledger::{AccountId, BankId};

use crate::security::{Caller, Scope};

/// The reader of an account's trades, balances and events.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Audience {
    /// A caller that may see every party's data in this call, such as an officer or an auditor.
    Registry,
    /// The holder of this account.
    Firm(AccountId),
    /// A bank, which sees the money at that bank and the pledges to it.
    Bank(BankId),
}

impl Audience {
    /// Returns the audience of a caller that has been authorised for this account.
    pub(super) fn of_account(caller: &Caller, account: AccountId) -> Self {
        if caller.scope == Scope::All { Self::Registry } else { Self::Firm(account) }
    }

    /// Returns the bank to whose business the view is limited.
    pub(super) fn bank(self) -> Option<BankId> {
        match self {
            Self::Bank(bank) => Some(bank),
            Self::Registry | Self::Firm(_) => None,
        }
    }
}
