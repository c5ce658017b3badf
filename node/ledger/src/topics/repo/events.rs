//! The events of the topic `repo`, and the subjects under which they are indexed.

use super::{RepoId, RepoShortage, RepoTerms};
use crate::base::types::{AccountId, LedgerTime};
use crate::journal::{Subject, topic_events};

topic_events! {
    RepoEvent;

    /// A seller offered a repo.
    RepoProposed = 130 {
        repo: RepoId,
        /// The terms of the repo contract.
        terms: RepoTerms,
        /// The time from which the buyer cannot accept.
        expires_at: LedgerTime,
    }
    /// The buyer accepted a repo offer, and the opening leg was delivered.
    RepoOpened = 131 {
        repo: RepoId,
        seller: AccountId,
        buyer: AccountId,
    }
    /// A party declined the repo before it opened.
    RepoDeclined = 132 {
        repo: RepoId,
        seller: AccountId,
        buyer: AccountId,
        reason: String,
    }
    /// A repo's return leg was delivered.
    RepoReturned = 133 {
        repo: RepoId,
        seller: AccountId,
        buyer: AccountId,
    }
    /// A repo's return leg fell due and could not be delivered. It can still settle during the
    /// grace period.
    RepoReturnMissed = 134 {
        repo: RepoId,
        seller: AccountId,
        buyer: AccountId,
        /// The shortage that prevented delivery.
        reason: RepoShortage,
    }
    /// A repo failed, because its return leg could not be delivered by the end of the grace
    /// period.
    RepoFailed = 135 {
        repo: RepoId,
        seller: AccountId,
        buyer: AccountId,
        /// The shortage that prevented delivery.
        reason: RepoShortage,
    }
    /// A repo offer expired, because the buyer did not respond in time.
    RepoExpired = 136 {
        repo: RepoId,
        seller: AccountId,
        buyer: AccountId,
    }
}

impl RepoEvent {
    pub(crate) fn subjects(&self) -> Vec<Subject> {
        match *self {
            Self::RepoProposed { repo, ref terms, .. } => vec![
                Subject::Account(terms.seller),
                Subject::Account(terms.buyer),
                Subject::Instrument(terms.instrument),
                Subject::Repo(repo),
            ],
            Self::RepoOpened { repo, seller, buyer }
            | Self::RepoDeclined { repo, seller, buyer, .. }
            | Self::RepoReturned { repo, seller, buyer }
            | Self::RepoReturnMissed { repo, seller, buyer, .. }
            | Self::RepoFailed { repo, seller, buyer, .. }
            | Self::RepoExpired { repo, seller, buyer } => {
                vec![Subject::Account(seller), Subject::Account(buyer), Subject::Repo(repo)]
            }
        }
    }
}
