//! The records that only earlier rules write or need.

use std::collections::BTreeMap;

use super::RepoPayment;
use crate::base::types::{AccountId, Date, InstrumentCode, Quantity};
use crate::claims::{ClaimCheck, Claimant};
use crate::store::tables;

tables! {
    pub(super) ReplayTables in replay;

    /// The payment for a repo leg. `day` counts settlement days from 1, and selects the day whose
    /// payment instructions include this payment.
    RepoPayment(day: u32, number: u32) in repo_payments: BTreeMap<(u32, u32), RepoPayment>;
    /// The withheld part of an entitlement, under version 15 of the rules only.
    Withheld(account: AccountId, instrument: InstrumentCode)
        in withheld: BTreeMap<(AccountId, InstrumentCode), Quantity>;
    /// The due quantity of an entitlement, under version 15 of the rules only.
    FinalAllocation(account: AccountId, instrument: InstrumentCode)
        in final_allocations: BTreeMap<(AccountId, InstrumentCode), Quantity>;
    /// The day on which a version of the rules took effect. Only version 17 has such a record.
    RulesStart(version: u32) in rules_starts: BTreeMap<u32, Date>;
}

impl Claimant for ReplayTables {
    const CLAIMS: &[ClaimCheck] = &[];
}
