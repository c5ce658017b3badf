//! Tracks each firm's industry sectors. They determine its maximum pre-allocation and the base
//! quantity that it may carry over.

use registry_proto::registry::Account;

use super::{Compliance, InForce};
use crate::finding::{CheckResult, label, same};
use crate::journal::code::{Date, Sector};

impl Compliance {
    pub(crate) fn set_sectors(&mut self, account: u64, sectors: &[Sector]) -> CheckResult {
        let is_list = !sectors.is_empty() && sectors.is_sorted_by(|one, next| one < next);
        same(
            "whether the list of sectors is non-empty, sorted and free of duplicates",
            true,
            is_list,
        )?;
        self.sectors.insert(account, sectors.to_vec());
        Ok(())
    }

    pub(super) fn sectors_or(&self, account: u64, otherwise: Sector) -> Vec<Sector> {
        self.sectors.get(&account).cloned().unwrap_or_else(|| vec![otherwise])
    }

    /// Returns a firm's carry-over limit, without capping it at the firm's holding. Under strict
    /// controls, allowances that the firm holds through repos are subtracted from its net sales.
    pub(super) fn carry_over_limit(
        &self,
        (account, named): (u64, Sector),
        vintage: u64,
        (sold, period): (i128, (Date, Date)),
        in_force: InForce<'_>,
    ) -> i128 {
        let InForce { parameters, repos, today, .. } = in_force;
        let bought =
            if parameters.is_strict(today) { repos.held_by(account, vintage, period) } else { 0 };
        let sectors = self.sectors_or(account, named);
        parameters.carry_over_limit_tonnes(vintage, &sectors, sold - bought, today)
    }

    pub(crate) fn compare_sectors(&self, found: &Account) -> CheckResult {
        let recorded = self.sectors.get(&found.account_id);
        if recorded.is_none() && found.sectors.is_empty() {
            return Ok(());
        }
        let names: Vec<_> = recorded.into_iter().flatten().map(Sector::to_string).collect();
        let what = label!("sectors of account {}", found.account_id);
        same(what, format!("{names:?}"), format!("{:?}", found.sectors))
    }
}
