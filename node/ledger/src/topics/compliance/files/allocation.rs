//! Pre-allocation and final allocation. A row states a firm's whole allocation, and the ledger books
//! the difference from what the firm was given before.

use super::{ComplianceStep, FileHeader, FirmRow, RowResult};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, Quantity};
use crate::ledger::Ledger;
use crate::topics::compliance::{
    AllocationKind, ComplianceEvent, ComplianceYear, QUANTITY, messages, minus, plus,
};
use crate::topics::emissions::{AllocationPlan, sector_emissions};
use crate::topics::outflow::{Outflow, Purpose};

impl Ledger {
    pub(super) fn check_pre_allocation_row(
        &self,
        header: &FileHeader,
        row: &FirmRow,
        account: AccountId,
    ) -> Result<RowResult, Rejection> {
        let vintage = header.year.vintage();
        let refuse = |message| Err(Rejection::new(Reason::AlreadyAllocated, QUANTITY, message));
        if self.has_final_allocation(account, vintage) {
            return refuse(messages::final_allocation_exists(account.0, vintage));
        }
        self.known_instrument(vintage, "year")?;
        let given = self.allocated_so_far(account, vintage);
        if row.quantity < given {
            return refuse(messages::already_allocated(account.0, given.0, vintage));
        }
        let more = minus(row.quantity, given)?;
        if more.0 > 0 {
            // The limit applies before deductions.
            self.check_pre_allocation(
                account,
                vintage,
                plus(more, self.entitlement(account, vintage).withheld())?,
            )?;
        }
        let result = self.check_addition(header, account, AllocationKind::PreAllocation, more)?;
        Ok(RowResult { recomputed: self.planned_pre_allocation(account, header.year), ..result })
    }

    pub(super) fn check_final_allocation(
        &self,
        header: &FileHeader,
        row: &FirmRow,
        account: AccountId,
        plan: &AllocationPlan,
    ) -> Result<RowResult, Rejection> {
        let vintage = header.year.vintage();
        self.owed_line(account, header.year)?;
        self.known_instrument(vintage, "year")?;
        let given = self.allocated_so_far(account, vintage);
        let kept = self.kept_allocation(account, vintage);
        let mut result = match row.quantity >= given {
            true => self.check_addition(
                header,
                account,
                AllocationKind::TrueUp,
                minus(row.quantity, given)?,
            )?,
            false => self.check_reduction(header, account, minus(given, row.quantity)?, kept)?,
        };
        let earlier = self.entitlement(account, vintage);
        result.changes |= earlier.due() != Some(row.quantity);
        // A row that pays the previous system's final allocation replaces no figure.
        let replaced = earlier.finalized.or(earlier.carried_due.filter(|due| *due != row.quantity));
        result.corrects = result.changes && replaced.is_some();
        let verified = self.verified_figures(account, header.year);
        if !verified.is_empty() {
            match plan.allocation(&verified) {
                Ok(planned) => result.recomputed = Some(planned),
                Err(missing) => result.missing_factors = missing,
            }
        }
        Ok(result)
    }

    /// Divides a further allocation into what is withheld for deductions and what the firm receives.
    fn check_addition(
        &self,
        header: &FileHeader,
        account: AccountId,
        kind: AllocationKind,
        more: Quantity,
    ) -> Result<RowResult, Rejection> {
        let (vintage, remaining) = (header.year.vintage(), self.deduction_remaining(account));
        let withheld = remaining.min(more);
        let allocated = minus(more, withheld)?;
        if allocated.0 > 0 {
            let own = self.own_account(header.province)?;
            self.check_outflow(Outflow::new(own, Purpose::Allocation), "province")?;
            self.registered(own, vintage, allocated)?;
            self.check_new_allocation(account, vintage, kind, &header.document)?;
        }
        let deduction_remaining = minus(remaining, withheld)?;
        Ok(RowResult {
            allocated,
            withheld,
            deduction_remaining,
            ..RowResult::of(account, more.0 > 0)
        })
    }

    /// Divides an excess into a recall, a pending recall, and deductions that go back on record. A
    /// firm never gives back more than the `kept` allowances that it really received.
    fn check_reduction(
        &self,
        header: &FileHeader,
        account: AccountId,
        excess: Quantity,
        kept: Quantity,
    ) -> Result<RowResult, Rejection> {
        let (vintage, owed) = (header.year.vintage(), excess.min(kept));
        let recalled = owed.min(self.recallable(account, vintage));
        if recalled.0 > 0 {
            self.check_new_allocation(account, vintage, AllocationKind::Recall, &header.document)?;
        }
        let withheld = minus(owed, excess)?;
        Ok(RowResult {
            recalled,
            recall_pending: minus(owed, recalled)?,
            withheld,
            deduction_remaining: minus(self.deduction_remaining(account), withheld)?,
            ..RowResult::of(account, true)
        })
    }

    /// Returns each sector's share of the firm's latest verified emissions before `year`.
    #[must_use]
    pub fn planned_pre_allocation(
        &self,
        account: AccountId,
        year: ComplianceYear,
    ) -> Option<Quantity> {
        let latest = self.obligations_of(account).into_iter().rfind(|it| it.year < year)?;
        let share = |sectors: &[_], tonnes: Quantity| {
            self.pre_allocation_share(year, sectors).of(tonnes.0.into())
        };
        let planned = match self.verified_figures(account, latest.year).as_slice() {
            [] => share(self.sectors_of(account), latest.verified),
            figures => {
                sector_emissions(figures).map(|(sector, tonnes)| share(&[sector], tonnes)).sum()
            }
        };
        i64::try_from(planned).ok().map(Quantity)
    }

    pub(super) fn apply_allocation(
        &mut self,
        header: &FileHeader,
        row: &FirmRow,
        account: AccountId,
        result: &RowResult,
    ) -> Result<(), Rejection> {
        let (instrument, document) = (header.year.vintage(), &header.document);
        let is_final = header.step == ComplianceStep::FinalAllocation;
        let pending = plus(self.pending_recall(account, instrument), result.recall_pending)?;
        if result.recalled.0 > 0 {
            self.recall(account, instrument, result.recalled, document)?;
        }
        if is_final {
            // The true-up below is checked against this figure.
            self.set_final_allocation(account, instrument, row.quantity);
        }
        if result.allocated.0 > 0 {
            let kind =
                if is_final { AllocationKind::TrueUp } else { AllocationKind::PreAllocation };
            self.allocate(header.province, account, instrument, kind, result.allocated, document)?;
        }
        // The recall above also counted towards an earlier pending recall, which is still owed.
        if pending != self.pending_recall(account, instrument) {
            self.set_pending_recall(account, instrument, pending, document)?;
        }
        if result.withheld.0 != 0 {
            self.withhold(account, instrument, result.withheld);
        }
        if is_final {
            let (quantity, document) = (row.quantity, document.clone());
            self.record(
                ComplianceEvent::AllocationFinalized { account, instrument, quantity, document },
                Vec::new(),
            );
        }
        Ok(())
    }
}
