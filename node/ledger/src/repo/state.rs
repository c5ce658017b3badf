//! All repos, including ended ones, and the schedule of their deadlines.

use std::collections::{BTreeMap, BTreeSet};

use super::{Repo, RepoId, RepoState};
use crate::collections::segmented::Segmented;
use crate::encoding::codec::Problem;
use crate::records::{Table, record};
use crate::types::{AccountId, LedgerTime};

/// All repos. Repo `n` is at index `n - 1`.
#[derive(Clone, Debug, Default)]
pub(crate) struct Repos {
    all: Segmented<Repo>,
    /// Index of repos by their next deadline: the expiry of the offer, the return date, or the end
    /// of the grace period.
    due: BTreeSet<(LedgerTime, RepoId)>,
    /// Index of offered and open repos, by party.
    waiting: BTreeSet<(AccountId, RepoId)>,
    /// Index of each account's repos, in ascending order.
    of_account: BTreeMap<AccountId, Vec<RepoId>>,
    /// For each seller, the number of its repo offers that buyers have not answered yet.
    proposed: BTreeMap<AccountId, usize>,
}

fn place_of(id: RepoId) -> Option<usize> {
    usize::try_from(id.0.checked_sub(1)?).ok()
}

impl Repos {
    /// Returns the number of repos, which is also the last number assigned.
    pub(crate) fn count(&self) -> u64 {
        u64::try_from(self.all.len()).unwrap_or(u64::MAX)
    }

    pub(crate) fn get(&self, id: RepoId) -> Option<&Repo> {
        self.all.get(place_of(id)?)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &Repo> {
        self.all.iter()
    }

    pub(crate) fn due(&self) -> &BTreeSet<(LedgerTime, RepoId)> {
        &self.due
    }

    pub(crate) fn of_account(&self, account: AccountId) -> &[RepoId] {
        self.of_account.get(&account).map(Vec::as_slice).unwrap_or_default()
    }

    /// Returns an account's offered and open repos, in ascending order.
    pub(crate) fn waiting(&self, account: AccountId) -> impl Iterator<Item = RepoId> + '_ {
        let all = (account, RepoId(0))..=(account, RepoId(u64::MAX));
        self.waiting.range(all).map(|(_, id)| *id)
    }

    pub(crate) fn proposed_by(&self, seller: AccountId) -> usize {
        self.proposed.get(&seller).copied().unwrap_or_default()
    }

    fn unindex(&mut self, before: &Repo) {
        if let Some(due) = before.due() {
            self.due.remove(&(due, before.id));
            for party in [before.terms.seller, before.terms.buyer] {
                self.waiting.remove(&(party, before.id));
            }
        }
        if before.state == RepoState::Proposed {
            let left = self.proposed_by(before.terms.seller).saturating_sub(1);
            match left {
                0 => self.proposed.remove(&before.terms.seller),
                left => self.proposed.insert(before.terms.seller, left),
            };
        }
    }

    fn index(&mut self, repo: &Repo) {
        if let Some(due) = repo.due() {
            self.due.insert((due, repo.id));
            for party in [repo.terms.seller, repo.terms.buyer] {
                self.waiting.insert((party, repo.id));
            }
        }
        if repo.state == RepoState::Proposed {
            let more = self.proposed_by(repo.terms.seller).saturating_add(1);
            self.proposed.insert(repo.terms.seller, more);
        }
    }
}

impl Table<record::Repo> for Repos {
    type Value = Repo;

    fn get(&self, record::Repo(id): record::Repo) -> Option<&Repo> {
        self.get(id)
    }

    /// Adds the repo with the next number, or updates an existing repo.
    fn put(&mut self, record::Repo(id): record::Repo, repo: Repo) {
        match place_of(id).and_then(|place| self.all.get_mut(place)) {
            Some(place) => {
                let before = std::mem::replace(place, repo);
                self.unindex(&before);
            }
            None => {
                for account in [repo.terms.seller, repo.terms.buyer] {
                    self.of_account.entry(account).or_default().push(id);
                }
                self.all.push(repo);
            }
        }
        self.index(&repo);
    }

    fn keys(&self) -> impl Iterator<Item = record::Repo> {
        self.iter().map(|repo| record::Repo(repo.id))
    }

    fn load(&mut self, key: record::Repo, repo: Repo) -> Result<(), Problem> {
        if repo.id != key.0 || self.count().checked_add(1) != Some(key.0.0) {
            return Err(format!("is repo {} and follows {}", repo.id.0, self.count()));
        }
        self.put(key, repo);
        Ok(())
    }
}
