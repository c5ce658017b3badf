//! All repos, including ended ones, and the schedule of their deadlines.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use super::{Repo, RepoId, RepoState, record};
use crate::base::collections::number_index::NumberIndex;
use crate::base::encoding::codec::Problem;
use crate::base::types::{AccountId, LedgerTime, Quantity};
use crate::records::RecordKey;
use crate::store::{Entries, Evictable, Table, evicts_ended_entries};

/// All repos.
#[derive(Clone, Debug, Default)]
pub(crate) struct Repos {
    pub(crate) entries: Entries<Repo>,
    /// Index of repos by their next deadline: the expiry of the offer, the return date, or the end
    /// of the grace period.
    due: BTreeSet<(LedgerTime, RepoId)>,
    /// Index by party and state.
    by_party: NumberIndex<(AccountId, RepoState)>,
    by_state: NumberIndex<RepoState>,
    /// Each buyer's purchases through repos that have ended. A carry-over limit depends on them,
    /// and must not read every evicted repo of a firm.
    ended_purchases: BTreeMap<AccountId, Vec<Purchase>>,
    /// For each seller, the number of its repo offers that buyers have not answered yet.
    proposed: BTreeMap<AccountId, usize>,
}

/// The allowances that a buyer received in the opening leg of a repo.
#[derive(Clone, Copy, Debug)]
pub(super) struct Purchase {
    pub(super) vintage: u16,
    pub(super) quantity: Quantity,
    pub(super) opened_at: LedgerTime,
    /// The time at which the repo ended, or the greatest time if it is still open.
    pub(super) closed_at: LedgerTime,
    pub(super) has_failed: bool,
}

impl Purchase {
    /// Returns `None` if the repo never opened, or if its instrument has no vintage.
    fn of(repo: &Repo) -> Option<Self> {
        Some(Self {
            vintage: repo.terms.instrument.vintage()?,
            quantity: repo.terms.quantity,
            opened_at: repo.opened_at?,
            closed_at: repo.closed_at.unwrap_or(LedgerTime(i64::MAX)),
            has_failed: repo.state == RepoState::Failed,
        })
    }
}

impl Evictable for Repo {
    fn key(number: u64) -> Vec<u8> {
        RecordKey::from(record::Repo(RepoId(number))).to_bytes()
    }

    fn number(&self) -> u64 {
        self.id.0
    }

    fn has_ended(&self) -> bool {
        self.due().is_none()
    }
}

impl Repos {
    /// Returns a repo in any state. An ended repo may have to be read from the disk.
    pub(crate) fn get(&self, id: RepoId) -> Option<Repo> {
        self.entries.get(id.0).map(Cow::into_owned)
    }

    pub(crate) fn due(&self) -> &BTreeSet<(LedgerTime, RepoId)> {
        &self.due
    }

    /// Returns whether the indexes list a repo under its state and both parties.
    pub(super) fn is_indexed(&self, repo: &Repo) -> bool {
        let lists = |party| self.by_party.contains((party, repo.state), repo.id.0);
        let parties = [repo.terms.seller, repo.terms.buyer];
        self.by_state.contains(repo.state, repo.id.0) && parties.into_iter().all(lists)
    }

    /// Iterates over the numbers of the matching repos after `after`, in order.
    pub(super) fn matching(
        &self,
        account: Option<AccountId>,
        state: Option<RepoState>,
        after: u64,
    ) -> Box<dyn Iterator<Item = u64> + '_> {
        let states = RepoState::ALL.into_iter().filter(move |it| state.is_none_or(|of| of == *it));
        match account {
            Some(party) => Box::new(self.by_party.after(states.map(move |it| (party, it)), after)),
            None => Box::new(self.by_state.after(states, after)),
        }
    }

    /// Returns an account's offered and open repos, in ascending order.
    pub(crate) fn waiting(&self, account: AccountId) -> impl Iterator<Item = RepoId> + '_ {
        let keys = [(account, RepoState::Proposed), (account, RepoState::Open)];
        self.by_party.after(keys, 0).map(RepoId)
    }

    /// Iterates over a buyer's purchases through open and ended repos, without reading the disk.
    pub(super) fn purchases(&self, buyer: AccountId) -> impl Iterator<Item = Purchase> {
        let open = self.by_party.starting_at((buyer, RepoState::Open), 0);
        let open = open.filter_map(|number| self.entries.get_open(number));
        let bought = open.filter(move |repo| repo.terms.buyer == buyer).filter_map(Purchase::of);
        bought.chain(self.ended_purchases.get(&buyer).into_iter().flatten().copied())
    }

    pub(crate) fn proposed_by(&self, seller: AccountId) -> usize {
        self.proposed.get(&seller).copied().unwrap_or_default()
    }

    fn unindex(&mut self, before: &Repo) {
        if let Some(due) = before.due() {
            self.due.remove(&(due, before.id));
        }
        self.by_state.remove(before.state, before.id.0);
        for party in [before.terms.seller, before.terms.buyer] {
            self.by_party.remove((party, before.state), before.id.0);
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
        } else if let Some(purchase) = Purchase::of(repo) {
            self.ended_purchases.entry(repo.terms.buyer).or_default().push(purchase);
        }
        self.by_state.insert(repo.state, repo.id.0);
        for party in [repo.terms.seller, repo.terms.buyer] {
            self.by_party.insert((party, repo.state), repo.id.0);
        }
        if repo.state == RepoState::Proposed {
            let more = self.proposed_by(repo.terms.seller).saturating_add(1);
            self.proposed.insert(repo.terms.seller, more);
        }
    }
}

impl Table<record::Repo> for Repos {
    type Value = Repo;

    evicts_ended_entries!(entries, record::Repo, |key| key.0.0);

    fn get(&self, record::Repo(id): record::Repo) -> Option<&Repo> {
        self.entries.get_open(id.0)
    }

    fn fetch(&self, record::Repo(id): record::Repo) -> Option<Cow<'_, Repo>> {
        self.entries.get(id.0)
    }

    /// Adds the repo with the next number, or updates a repo that has not ended.
    fn put(&mut self, _: record::Repo, repo: Repo) {
        if let Some(before) = self.entries.put(repo) {
            self.unindex(&before);
        }
        self.index(&repo);
    }

    fn keys(&self) -> impl Iterator<Item = record::Repo> {
        self.entries.numbers_after(0).map(|number| record::Repo(RepoId(number)))
    }

    fn load(&mut self, key: record::Repo, repo: Repo) -> Result<(), Problem> {
        if repo.id != key.0 {
            return Err(crate::diagnostic!("is repo {}", repo.id.0));
        }
        self.entries.numbers().check_next(repo.id.0, "repo")?;
        self.put(key, repo);
        Ok(())
    }
}
