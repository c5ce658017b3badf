//! The stored form, the invariants and the queries of repos.

use super::{Repo, RepoId, RepoState, RepoTerms};
use crate::base::encoding::codec::{Problem, Reader, Writer};
use crate::base::encoding::stored::{Stored, stored_struct};
use crate::base::types::AccountId;
use crate::invariants::BrokenInvariant;
use crate::ledger::Ledger;
use crate::store::EntryPage;

stored_struct!(
    RepoTerms: seller, buyer, seller_bank, buyer_bank, instrument, quantity, opening_price,
    return_price, return_date, grace_ms
);
stored_struct!(
    Repo: id, terms, state, proposed_at, expires_at, opened_at, shortage, closed_at
);

impl Stored for RepoId {
    fn write(&self, writer: &mut Writer) {
        self.0.write(writer);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Problem> {
        Stored::read(reader).map(Self)
    }
}

impl Ledger {
    /// Checks that the timestamps and indexes of every repo match its state.
    pub(crate) fn check_repos(&self) -> Result<(), BrokenInvariant> {
        let mut due: usize = 0;
        for repo in self.repo.repos.entries.iter() {
            let ended = !matches!(repo.state, RepoState::Proposed | RepoState::Open);
            let opened =
                matches!(repo.state, RepoState::Open | RepoState::Returned | RepoState::Failed);
            let parties = [repo.terms.seller, repo.terms.buyer];
            let waits =
                |account: &AccountId| self.repo.repos.waiting(*account).any(|id| id == repo.id);
            let sound = repo.closed_at.is_some() == ended
                && parties.iter().all(|account| waits(account) == repo.due().is_some())
                && repo.opened_at.is_some() == opened
                && (repo.state != RepoState::Failed || repo.shortage.is_some())
                && repo.terms.seller != repo.terms.buyer
                && repo.terms.opening_amount().is_some_and(|amount| amount.0 > 0)
                && repo.terms.return_amount().is_some_and(|amount| amount.0 > 0)
                && parties.iter().all(|account| self.balances_at(*account).is_some())
                && self.repo.repos.is_indexed(&repo)
                && repo.due().is_none_or(|at| self.repo.repos.due().contains(&(at, repo.id)));
            if !sound {
                return Err(BrokenInvariant(format!("repo {} is {repo:?}", repo.id.0)));
            }
            due = due.saturating_add(repo.due().is_some().into());
        }
        if due == self.repo.repos.due().len() {
            return Ok(());
        }
        let listed = self.repo.repos.due().len();
        Err(BrokenInvariant(format!("{due} repos wait, {listed} are listed as due")))
    }

    /// Returns up to `limit` of an account's offered or open repos, in order.
    #[must_use]
    pub fn repos_waiting(&self, account: AccountId, limit: usize) -> Vec<Repo> {
        let found = self.repo.repos.waiting(account).filter_map(|id| self.repo.repos.get(id));
        found.take(limit).collect()
    }

    /// Makes a page of up to `limit` repos with numbers greater than `after`, optionally filtered
    /// by account and state. It does not read the disk.
    #[must_use]
    pub fn repo_page(
        &self,
        account: Option<AccountId>,
        state: Option<RepoState>,
        after: u64,
        limit: usize,
    ) -> EntryPage<Repo> {
        self.repo.repos.entries.page(self.repo.repos.matching(account, state, after).take(limit))
    }

    /// Makes a page like [`Ledger::repo_page`], and reads it.
    ///
    /// # Panics
    /// Panics if an evicted repo cannot be read back intact.
    #[must_use]
    pub fn repos_after(
        &self,
        account: Option<AccountId>,
        state: Option<RepoState>,
        after: u64,
        limit: usize,
    ) -> Vec<Repo> {
        self.repo_page(account, state, after, limit).read_or_panic()
    }
}
