//! The state of the topic `repo`, and the records that store it.

use std::collections::BTreeMap;

use super::{RepoId, RepoPayment, Repos};
use crate::claims::{Claim, ClaimCheck, Claimant};
use crate::ledger::Ledger;
use crate::records::tables;

tables! {
    RepoTables in repo;

    Repo(id: RepoId) in repos: Repos;
    /// The payment for a repo leg. `day` counts settlement days from 1, and selects the day whose
    /// payment instructions include this payment.
    RepoPayment(day: u32, number: u32) in payments: BTreeMap<(u32, u32), RepoPayment>;
}

impl Claimant for RepoTables {
    const CLAIMS: &[ClaimCheck] = &[(Claim::Repo, Ledger::is_bound_by_repo)];
}
