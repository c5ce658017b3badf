//! Repos (碳回购): a sale of allowances, with an agreement to buy them back on a fixed date.
//!
//! The sale is the opening leg, and the repurchase is the return leg. In between, the buyer owns
//! the allowances and may sell them. Nothing is locked.

mod contract;
mod events;
mod legs;
pub(crate) mod messages;
mod records;
mod returning;
mod state;
mod tables;
mod types;

pub use self::events::RepoEvent;
pub(crate) use self::tables::{RepoTables, record};
use crate::base::calendar::{DAY_MS, beijing_day_end, beijing_midnight};
use crate::base::correction::Correction;
use crate::base::rejection::Rejection;
use crate::base::types::{AccountId, Date, Fen};
use crate::facts::{Commitment, Facts};
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;
use crate::topics::outflow::{Outflow, Purpose};
pub(crate) use state::Repos;
pub use types::{Repo, RepoId, RepoShortage, RepoState, RepoTerms};

/// Maximum number of one seller's repo offers that buyers have not answered yet.
pub const REPOS_PROPOSED_LIMIT: usize = 100;
/// Maximum time that the buyer has to accept: 30 days.
pub const REPO_LIFE_LIMIT_MS: i64 = 30 * DAY_MS;
/// Maximum grace period of the return leg: 30 days.
pub const REPO_GRACE_LIMIT_MS: i64 = 30 * DAY_MS;
/// Maximum number of days from the proposal to the return date.
pub const REPO_TENOR_LIMIT_DAYS: i64 = 366;

/// A command about repos, from a party, the exchange or the registry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RepoCommand {
    /// The seller offers a repo.
    Propose {
        /// The terms of the contract.
        terms: Box<RepoTerms>,
        /// Time during which the buyer may accept, in milliseconds, from 1 ms to 30 days.
        time_to_live_ms: i64,
    },
    /// The buyer accepts, and the opening leg is delivered immediately.
    Accept {
        repo: RepoId,
        /// The accepting account, which must be the buyer.
        account: AccountId,
    },
    /// The buyer declines the offer, or the seller withdraws it.
    Decline {
        repo: RepoId,
        /// The declining account, which must be a party.
        account: AccountId,
        /// The reason, 1 to 200 bytes.
        reason: String,
    },
    /// Delivers the return leg, once it is due.
    Return {
        repo: RepoId,
        /// The requesting party, or `None` for the exchange and the registry.
        account: Option<AccountId>,
    },
}

impl RepoCommand {
    pub(crate) fn facts(&self, ledger: &Ledger) -> Facts {
        match self {
            Self::Propose { terms, .. } => {
                // The repo's interest counts against the account's daily limit on money. Otherwise
                // a repo could drain the account, because the return leg settles automatically and
                // its price has no upper bound.
                let more = terms.return_price.0.saturating_sub(terms.opening_price.0).max(0);
                let interest = Fen(more.saturating_mul(terms.quantity.0));
                let purpose = match terms.has_interest() {
                    true => Purpose::RepoOfferWithInterest,
                    false => Purpose::RepoOffer,
                };
                Facts::limited(Commitment::new(terms.seller, terms.quantity, interest)).requests(
                    Outflow::new(terms.seller, purpose)
                        .of_trading(terms.instrument, terms.quantity),
                )
            }
            Self::Accept { repo, account } => {
                let repo = ledger.repo.repos.get(*repo).filter(|repo| repo.terms.buyer == *account);
                let Some(repo) = repo else { return Facts::OTHER_PARTY };
                let facts = repo.terms.opening_amount().map_or(Facts::OTHER_PARTY, |amount| {
                    Facts::limited(Commitment::money(*account, amount))
                });
                if repo.state != RepoState::Proposed {
                    // The repo is no longer on offer. Check only the buyer, so that the rejection
                    // reveals nothing about the seller.
                    return facts.requests(Outflow::new(*account, Purpose::RepoPurchase));
                }
                let [sale, purchase] = repo.terms.opening_outflows();
                facts.requests_for("repo_id", sale).requests(purchase)
            }
            Self::Return { .. } => Facts::ONE_PERSON.checked_by_rule(&[Purpose::RepoReturn]),
            Self::Decline { .. } => Facts::ONE_PERSON,
        }
    }

    pub(crate) fn correction(&self) -> Correction {
        match self {
            Self::Propose { .. } | Self::Decline { .. } => Correction::MovesNoValue,
            Self::Accept { .. } => {
                Correction::Final("Both parties agreed on the repo, and its return leg undoes it.")
            }
            Self::Return { .. } => Correction::PAYS_DEBT,
        }
    }
}

impl Ledger {
    /// Returns the tonnes that an account had bought through repos and not yet returned at the end
    /// of the day `to`. Only vintages earlier than `vintage` count.
    ///
    /// A failed repo counts only if it opened on or after the day `from`.
    pub(crate) fn bought_by_repo(
        &self,
        account: AccountId,
        vintage: u16,
        from: Date,
        to: Date,
    ) -> i128 {
        if self.replays(OldRule::ReposCountForCarryOver) {
            return 0;
        }
        let (begin, end) = (beijing_midnight(from), beijing_day_end(to));
        let bought = self.repo.repos.purchases(account).filter(|it| {
            let is_kept = it.has_failed && it.opened_at >= begin;
            it.vintage < vintage && it.opened_at < end && (is_kept || it.closed_at >= end)
        });
        bought.fold(0, |sum, it| sum.saturating_add(it.quantity.0.into()))
    }

    /// Iterates over the terms of an account's repos whose return leg is still to come.
    pub(crate) fn open_repo_terms(&self, account: AccountId) -> impl Iterator<Item = RepoTerms> {
        let open = self.repo.repos.matching(Some(account), Some(RepoState::Open), 0);
        open.filter_map(|number| Some(self.repo.repos.get(RepoId(number))?.terms))
    }

    pub(crate) fn execute_repo_command(
        &mut self,
        command: &RepoCommand,
    ) -> Result<Receipt, Rejection> {
        match command {
            RepoCommand::Propose { terms, time_to_live_ms } => {
                self.propose_repo(terms, *time_to_live_ms)
            }
            RepoCommand::Accept { repo, account } => self.accept_repo(*repo, *account),
            RepoCommand::Decline { repo, account, reason } => {
                self.decline_repo(*repo, *account, reason)
            }
            RepoCommand::Return { repo, account } => self.return_repo(*repo, *account),
        }
    }
}
