//! Restores the compliance books after the reversal of an allocation, a recall or a surrender.

use registry_proto::registry::{Allocation, AllocationKind};

use super::surrender::Stage;
use super::{Compliance, next};
use crate::auditor::Auditor;
use crate::controls::allowance_bookings::{Record, Restoration};
use crate::finding::{CheckResult, label, same};
use crate::journal::code::{ComplianceStep, Instrument};
use crate::journal::event::{Event, EventKind};

impl Auditor {
    /// Books the `negative` entry for the allocation or recall `reversed`.
    pub(crate) fn reverse_allocation(
        &mut self,
        restored: Restoration,
        (reversed, negative): (u64, u64),
        pending_recall: i64,
    ) -> CheckResult {
        self.check_allocation_reversible(restored, reversed)?;
        next("allocation", &mut self.compliance.allocations, negative)?;
        self.controls.allowances.void_allocations.extend([reversed, negative]);
        let holding = (restored.account, restored.instrument);
        let collected = match restored.record {
            Record::Recall { collected } => collected,
            _ => 0,
        };
        let pending = self.compliance.pending_recall(holding).saturating_add(collected);
        same("quantity that is still to be recalled, in tonnes", pending, pending_recall)?;
        self.compliance.store_pending_recall(holding, pending);
        let recounted = self.recount_pre_allocated(holding);
        self.compliance.pre_allocated.insert(holding, recounted);
        let newest = self
            .allocations_in_force(holding)
            .filter(|row| row.kind() != AllocationKind::Recall)
            .fold(0, |newest, row| row.allocation_id.max(newest));
        self.review_undertakings(holding, newest);
        Ok(())
    }

    /// Counts carried steps towards the limit on pre-allocations, in place of earlier carried steps.
    pub(crate) fn note_carried_steps(&mut self, event: &Event) {
        if let EventKind::EntitlementCarried { account, instrument, .. } = event.what {
            let recounted = self.recount_pre_allocated((account, instrument));
            self.compliance.pre_allocated.insert((account, instrument), recounted);
        }
    }

    fn recount_pre_allocated(&self, holding: (u64, Instrument)) -> i128 {
        let carried = i128::from(self.compliance.entitlements.carried_pre_allocation(holding));
        self.allocations_in_force(holding).fold(carried, |sum, row| match row.kind() {
            AllocationKind::PreAllocation => sum + i128::from(row.quantity_tco2e),
            AllocationKind::Recall => (sum - i128::from(row.quantity_tco2e)).max(0),
            _ => sum,
        })
    }

    fn check_allocation_reversible(&self, restored: Restoration, number: u64) -> CheckResult {
        let is_recall = restored.record != Record::Allocation;
        let fits = (1..=self.compliance.allocations).contains(&number)
            && !self.controls.allowances.void_allocations.contains(&number)
            && self.lists.allocation(number).is_none_or(|row| {
                (row.account_id, row.quantity_tco2e) == (restored.account, restored.tonnes)
                    && row.instrument == restored.instrument.to_string()
                    && (row.kind() == AllocationKind::Recall) == is_recall
            });
        same(label!("whether allocation {number} matches the reversal"), true, fits)?;
        if is_recall {
            return Ok(());
        }
        let what = label!("whether a recall followed allocation {number}");
        self.check_not_recalled(restored, what, |row| row.allocation_id > number)
    }

    /// Checks the recalls that block the reversal of an entrusted surrender without a true-up.
    pub(crate) fn check_entrusted_reversible(
        &self,
        mut restored: Restoration,
        number: u64,
        firm: u64,
    ) -> CheckResult {
        if !matches!(restored.record, Record::EntrustedSurrender { true_up_for: None }) {
            return Ok(());
        }
        restored.account = firm;
        let made_at_ms = self.lists.surrender(number).map(|row| row.decided_at_ms);
        let what = label!("whether a recall followed surrender {number}");
        self.check_not_recalled(restored, what, |row| {
            made_at_ms.is_some_and(|at_ms| row.decided_at_ms >= at_ms)
        })
    }

    fn check_not_recalled(
        &self,
        restored: Restoration,
        what: impl std::fmt::Display,
        follows: impl Fn(&Allocation) -> bool,
    ) -> CheckResult {
        let account = restored.account;
        let is_owed = self.compliance.pending_recall((account, restored.instrument)) > 0;
        same(label!("whether account {account} has a pending recall"), false, is_owed)?;
        let is_blocked = self
            .allocations_in_force((account, restored.instrument))
            .any(|row| row.kind() == AllocationKind::Recall && follows(row));
        same(what, false, is_blocked)
    }

    /// Returns the firm's allocations and recalls of the instrument that are not reversed.
    fn allocations_in_force(
        &self,
        (account, instrument): (u64, Instrument),
    ) -> impl Iterator<Item = &Allocation> {
        let instrument = instrument.to_string();
        self.lists.allocations().filter(move |row| {
            row.account_id == account
                && row.instrument == instrument
                && !self.controls.allowances.void_allocations.contains(&row.allocation_id)
        })
    }
}

impl Compliance {
    /// Makes an approved surrender pending again, or reduces an entrusted surrender to zero.
    pub(crate) fn reverse_surrender(
        &mut self,
        restored: Restoration,
        number: u64,
        (firm, year): (u64, u64),
        is_pending: bool,
    ) -> CheckResult {
        let Restoration { record, account: source, instrument, tonnes, .. } = restored;
        let (place, approved) = self.approved_surrender(number)?;
        let province = self.entrusted_from.get(&number);
        let has_source = match record {
            Record::EntrustedSurrender { true_up_for } => {
                province == Some(&source) && true_up_for.is_none_or(|receiver| receiver == firm)
            }
            _ => province.is_none() && approved.helper.unwrap_or(firm) == source,
        };
        let fits = has_source
            && (approved.account, approved.year, approved.instrument) == (firm, year, instrument)
            && is_pending == (record == Record::Surrender);
        same(label!("whether surrender {number} matches the reversal"), true, fits)?;
        // The quantities differ if an excess was returned.
        same(label!("quantity returned from surrender {number}"), approved.tonnes, tonnes)?;
        let certificate = (firm, year, ComplianceStep::Certificates);
        let what = label!("whether account {firm} has a compliance certificate for {year}");
        same(what, false, self.issued_documents.contains_key(&certificate))?;

        let owed = self.owed_for(&approved)?;
        owed.surrendered[approved.kind()] -= i128::from(tonnes);
        if is_pending {
            owed.pending[approved.kind()] += i128::from(tonnes);
            self.surrenders[place].stage = Stage::Pending;
        } else {
            self.surrenders[place].tonnes = 0;
        }
        Ok(())
    }
}
