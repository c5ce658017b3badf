//! The terms of pledges and repos, which only their first event states.

use std::collections::BTreeMap;

use crate::journal::code::{Date, beijing_days};
use crate::journal::event::{Event, EventKind as E};
use crate::repo::RepoTerms;
use crate::state::stored_books::kept;

#[derive(Clone, Debug, Default)]
pub(crate) struct Contracts {
    /// The loan principal of each pledge that is open, or that a reversed sale could restore.
    pub(crate) principals_fen: BTreeMap<u64, i64>,
    repos: BTreeMap<u64, Repo>,
    /// The latest claim under each defaulted pledge.
    pub(crate) claims_fen: BTreeMap<u64, i64>,
}

kept!(Contracts: principals_fen, repos, claims_fen);

/// A repo. It is retained after its return, because carry-over limits are set later.
#[derive(Clone, Copy, Debug)]
struct Repo {
    terms: RepoTerms,
    opened_day: Option<i64>,
    returned_day: Option<i64>,
}

kept!(Repo: terms, opened_day, returned_day);

impl Contracts {
    pub(super) fn record(&mut self, event: &Event) {
        let today = Some(beijing_days(event.ledger_time_ms));
        match &event.what {
            E::PledgeProposed { pledge, terms, .. } => {
                self.principals_fen.insert(*pledge, terms.principal_fen);
            }
            E::PledgeAmended { parties, amendment, .. } => {
                self.principals_fen
                    .extend(amendment.principal_fen.map(|fen| (parties.pledge, fen)));
            }
            E::PledgeDeclined { parties }
            | E::PledgeExpired { parties }
            | E::PledgeReleased { parties, left: 0, .. } => {
                if !self.claims_fen.contains_key(&parties.pledge) {
                    self.principals_fen.remove(&parties.pledge);
                }
            }
            E::ProceedsPaid { parties, fen, .. } => self.repay_by_sale(parties.pledge, *fen),
            E::PledgeRestored { parties, fen, .. } => self.repay_by_sale(parties.pledge, -*fen),
            E::PledgeDefaulted { parties, claim_fen, .. }
            | E::ClaimCorrected { parties, claim_fen, .. } => {
                self.claims_fen.insert(parties.pledge, *claim_fen);
            }
            E::RepoProposed { repo, terms, .. } => {
                self.repos
                    .insert(*repo, Repo { terms: *terms, opened_day: None, returned_day: None });
            }
            E::RepoOpened { repo, .. } => {
                self.repos.entry(*repo).and_modify(|repo| repo.opened_day = today);
            }
            E::RepoReturned { repo, .. } => {
                self.repos.entry(*repo).and_modify(|repo| repo.returned_day = today);
            }
            E::RepoDeclined { repo, .. } | E::RepoExpired { repo, .. } => {
                self.repos.remove(repo);
            }
            _ => {}
        }
    }

    /// Only a sale without a default lowers the principal.
    fn repay_by_sale(&mut self, pledge: u64, fen: i64) {
        if !self.claims_fen.contains_key(&pledge) {
            let principal_fen = self.principals_fen.entry(pledge).or_default();
            *principal_fen = principal_fen.saturating_sub(fen);
        }
    }

    pub(crate) fn repo(&self, number: u64) -> Option<&RepoTerms> {
        self.repos.get(&number).map(|repo| &repo.terms)
    }

    /// Returns the repos under which an account held allowances at the end of a date.
    pub(crate) fn repos_held(
        &self,
        buyer: u64,
        date: Date,
    ) -> impl Iterator<Item = (u64, &RepoTerms)> {
        let day = date.days();
        self.repos
            .iter()
            .filter(move |(_, repo)| {
                repo.terms.buyer == buyer
                    && repo.opened_day.is_some_and(|opened| opened <= day)
                    && repo.returned_day.is_none_or(|returned| returned > day)
            })
            .map(|(number, repo)| (*number, &repo.terms))
    }
}
