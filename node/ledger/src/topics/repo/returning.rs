//! A repo's return leg.
//!
//! The ledger attempts it automatically when it falls due. If that fails, it can be retried on
//! request, and the ledger makes a last attempt when the grace period ends.

use super::contract::wrong_state;
use super::{Repo, RepoEvent, RepoId, RepoShortage, RepoState, RepoTerms, messages, record};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, LedgerTime};
use crate::ledger::Ledger;
use crate::receipt::Receipt;

/// Maximum number of due repos that one log entry processes, which bounds the entry's work.
const DUE_REPOS_PER_ENTRY: usize = 1_000;

impl Ledger {
    /// Delivers a repo's return leg on request. `account` is the party that requests it, or `None`
    /// if the exchange or the registry does.
    pub(super) fn return_repo(
        &mut self,
        id: RepoId,
        account: Option<AccountId>,
    ) -> Result<Receipt, Rejection> {
        let repo = match account {
            Some(account) => self.repo_of(id, account)?,
            None => self.known_repo(id)?,
        };
        if repo.state != RepoState::Open {
            return Err(wrong_state(&repo, "OPEN"));
        }
        if self.now() < repo.terms.due_at() {
            let message = messages::return_not_due(id.0, repo.terms.return_date);
            return Err(Rejection::new(Reason::ReturnNotDue, "repo_id", message));
        }
        let returned = self.deliver_return(repo);
        let returned = returned.map_err(|short| self.repo_shortage(&repo, false, short))?;
        Ok(Receipt::Repo(Box::new(returned)))
    }

    /// Delivers the return leg, or returns the shortage and moves nothing.
    fn deliver_return(&mut self, repo: Repo) -> Result<Repo, RepoShortage> {
        let leg = repo.terms.return_leg();
        let moved = self.repo_leg(&leg)?;
        self.post_repo_leg(&leg, &moved);
        let returned = self.close_repo(repo, RepoState::Returned);
        let RepoTerms { seller, buyer, .. } = repo.terms;
        self.record(RepoEvent::RepoReturned { repo: repo.id, seller, buyer }, leg.postings());
        Ok(returned)
    }

    /// Processes the repos that are due: expires offers, attempts return legs, and fails repos
    /// whose grace period has ended.
    pub(crate) fn process_due_repos(&mut self) {
        let now = self.now();
        let due = self.repo.repos.due().iter().take_while(|(at, _)| *at <= now);
        let due: Vec<_> = due.map(|(_, id)| *id).take(DUE_REPOS_PER_ENTRY).collect();
        for id in due {
            let Some(repo) = self.repo.repos.get(id) else { return self.report_missing(id) };
            let RepoTerms { seller, buyer, .. } = repo.terms;
            if repo.state == RepoState::Proposed {
                self.close_repo(repo, RepoState::Expired);
                self.record(RepoEvent::RepoExpired { repo: id, seller, buyer }, Vec::new());
                continue;
            }
            let Err(reason) = self.deliver_return(repo) else { continue };
            let short = Repo { shortage: Some(reason), ..repo };
            if now < repo.terms.deadline() {
                self.put(record::Repo(id), short);
                self.record(
                    RepoEvent::RepoReturnMissed { repo: id, seller, buyer, reason },
                    Vec::new(),
                );
            } else {
                self.close_repo(short, RepoState::Failed);
                self.record(RepoEvent::RepoFailed { repo: id, seller, buyer, reason }, Vec::new());
            }
        }
    }

    /// Returns the next time at which a repo is due for automatic processing.
    pub(crate) fn next_repo_due(&self) -> Option<LedgerTime> {
        self.repo.repos.due().first().map(|(at, _)| *at)
    }
}
