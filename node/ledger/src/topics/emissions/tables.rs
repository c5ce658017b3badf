//! The state of the topic `emissions`, and the records that store it.

use std::collections::BTreeMap;

use super::{Declaration, Factor, Installation, InstallationActivity, Measure};
use crate::base::types::{AccountId, BankId, Date};
use crate::claims::{ClaimCheck, Claimant};
use crate::store::by_account_and_bank::ByAccountAndBank;
use crate::store::{Archive, tables};

tables! {
    pub(super) EmissionsTables in emissions;

    Installations(account: AccountId) in installations: BTreeMap<AccountId, Vec<Installation>>;
    /// The verified figures of a firm's installations.
    VerifiedFigures(account: AccountId, year: u32)
        in verified_figures: Archive<record::VerifiedFigures, Vec<InstallationActivity>>;
    Declaration(account: AccountId, year: u32, number: u32)
        in declarations: Archive<record::Declaration, Declaration>;
    /// A factor that officers set, keyed by the event that set it.
    Factor(event: u64) in factors: BTreeMap<u64, Factor>;
    /// The last day on which a bank may get certificates of a firm's intensity.
    IntensityConsent(account: AccountId, bank: BankId)
        in intensity_consents: ByAccountAndBank<Date>;
    Measure(account: AccountId, id: u64) in measures: BTreeMap<(AccountId, u64), Measure>;
}

impl Claimant for EmissionsTables {
    const CLAIMS: &[ClaimCheck] = &[];
}
