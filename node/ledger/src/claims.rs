//! The claims that the topics have on an account.
//!
//! Each topic reports its claims through [`Claimant`], and the ledger does not compile with a topic
//! that lacks it. The code that combines topics, such as a closure or a merger, matches on [`Claim`]
//! without a wildcard arm. It therefore cannot forget a topic or a new kind of claim.

use crate::base::types::AccountId;
use crate::ledger::Ledger;

/// A right or a duty that is attached to an account, apart from its balances. If an account has
/// several claims, a rejection names the first in this order.
///
/// Pledges and open withdrawals are not listed, because their assets stay in the account's balances.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Claim {
    /// The account owes the reserve money or allowances.
    ReserveDebt,
    /// Allowances are still to be recalled from the account.
    PendingRecall,
    /// A court has frozen the account or any part of it.
    Freeze,
    Restriction,
    /// A surrender of the account, or with its help, awaits a decision.
    PendingSurrender,
    /// The account still owes allowances for a compliance year.
    UnmetObligation,
    /// A repo of the account is offered or open.
    Repo,
    /// Offsets are set aside for the account.
    Offsets,
    /// The account is the holder or the clearing house of a lock that holds allowances.
    Lock,
    /// The account has an open undertaking to pledge.
    Undertaking,
    /// A deduction is still to be withheld from the account's allocations.
    Deduction,
    /// The account is an insurer that holds the claim of an open pledge.
    InsuredPledge,
    /// The account is the one from which a province allocates.
    ProvincesOwnAccount,
}

/// A kind of claim, and the function that tells whether an account has it.
pub(crate) type ClaimCheck = (Claim, fn(&Ledger, AccountId) -> bool);

/// A topic's state, which may have claims on accounts.
pub(crate) trait Claimant {
    const CLAIMS: &[ClaimCheck];
}

impl Ledger {
    /// Returns the first claim on an account among the kinds that `is_relevant` selects. The other
    /// kinds are not looked up.
    pub(crate) fn first_claim(
        &self,
        account: AccountId,
        is_relevant: impl Fn(Claim) -> bool,
    ) -> Option<Claim> {
        let checks = Self::CLAIM_CHECKS.iter().copied().flatten();
        let found = checks.filter(|(claim, has)| is_relevant(*claim) && has(self, account));
        found.map(|(claim, _)| *claim).min()
    }

    pub(crate) fn has_claim(&self, account: AccountId, claim: Claim) -> bool {
        self.first_claim(account, |other| other == claim).is_some()
    }
}
