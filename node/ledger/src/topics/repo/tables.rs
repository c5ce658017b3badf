//! The state of the topic `repo`, and the records that store it.

use super::{RepoId, Repos};
use crate::claims::{Claim, ClaimCheck, Claimant};
use crate::ledger::Ledger;
use crate::store::tables;

tables! {
    pub(super) RepoTables in repo;

    Repo(id: RepoId) in repos: Repos;
}

impl Claimant for RepoTables {
    const CLAIMS: &[ClaimCheck] = &[(Claim::Repo, Ledger::is_bound_by_repo)];
}
