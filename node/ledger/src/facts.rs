//! The facts that every command declares: who must take part in it, how much it counts towards a
//! daily limit, and which outflows it causes.
//!
//! Each command enum has a function `facts` without a wildcard arm, so a new command does not compile
//! until its facts are declared.

use crate::base::types::{AccountId, BankId, Fen, Quantity};
use crate::topics::outflow::{Outflow, Purpose};

/// The checks that a command needs before its handler runs.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Facts {
    pub(crate) procedure: Procedure,
    /// The outflows that are checked at the time of the request, each with the field that a
    /// rejection names.
    requested: [Option<(Outflow, &'static str)>; 2],
}

/// The persons who must take part in a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Procedure {
    OnePerson,
    /// One person may submit the command within the account's daily limits. Above the limits, two
    /// representatives must order it.
    Limited(Commitment),
    /// A registry officer needs the approval of a second officer.
    SecondOfficer,
    /// Only this bank may book the incoming money, and it must give its payment reference.
    Receipt(BankId),
    /// Only this bank may report its balance.
    Report(BankId),
    /// The command takes effect only through an approved proposal.
    Checker,
}

/// The allowances and money that a command removes from an account or ties up, without a trade.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Commitment {
    pub(crate) account: AccountId,
    pub(crate) quantity: Quantity,
    pub(crate) amount: Fen,
}

impl Commitment {
    pub(crate) fn new(account: AccountId, quantity: Quantity, amount: Fen) -> Self {
        Self { account, quantity, amount }
    }

    pub(crate) fn tonnes(account: AccountId, quantity: Quantity) -> Self {
        Self::new(account, quantity, Fen(0))
    }

    pub(crate) fn money(account: AccountId, amount: Fen) -> Self {
        Self::new(account, Quantity(0), amount)
    }
}

impl Facts {
    /// One person may submit the command, without a daily limit. `docs/market/one-person.md` must
    /// list the worst loss that this person could cause.
    pub(crate) const ONE_PERSON: Self = Self::of(Procedure::OnePerson);
    pub(crate) const SECOND_OFFICER: Self = Self::of(Procedure::SecondOfficer);
    pub(crate) const CHECKER: Self = Self::of(Procedure::Checker);
    /// The command names a contract that is unknown or belongs to another party. Nothing is checked
    /// beforehand, so that the handler's rejection reveals nothing about that party.
    pub(crate) const OTHER_PARTY: Self = Self::ONE_PERSON;

    pub(crate) const fn of(procedure: Procedure) -> Self {
        Self { procedure, requested: [None; 2] }
    }

    pub(crate) fn limited(commitment: Commitment) -> Self {
        Self::of(Procedure::Limited(commitment))
    }

    /// Adds an outflow that is checked before the handler runs.
    pub(crate) fn requests(self, outflow: Outflow) -> Self {
        self.requests_for("account_id", outflow)
    }

    /// Adds an outflow like `requests`, for a rejection that names another field.
    pub(crate) fn requests_for(mut self, field: &'static str, outflow: Outflow) -> Self {
        let free = self.requested.iter_mut().find(|slot| slot.is_none());
        debug_assert!(free.is_some(), "a command requests at most two outflows");
        if let Some(slot) = free {
            *slot = Some((outflow, field));
        }
        self
    }

    /// Documents that the handler checks outflows with these purposes, when the asset moves.
    pub(crate) fn checked_by_rule(self, purposes: &[Purpose]) -> Self {
        debug_assert!(purposes.iter().all(|it| it.is_checked_only_at_execution()), "{purposes:?}");
        self
    }

    pub(crate) fn requested_outflows(&self) -> impl Iterator<Item = (Outflow, &'static str)> {
        self.requested.iter().flatten().copied()
    }

    /// Returns how much the command counts towards an account's daily limits.
    pub(crate) fn commitment(&self) -> Option<Commitment> {
        let Procedure::Limited(commitment) = self.procedure else { return None };
        Some(commitment)
    }
}
