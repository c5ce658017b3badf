//! A row states a firm's whole allocation. The difference from the firm's earlier allocations is
//! withheld, allocated or recalled.

use registry_ledger::{
    AccountId, AllocationKind, ComplianceCommand, FileHeader, Giver, InstrumentCode, ProvinceCode,
    Quantity, Reason, SurrenderState,
};

use super::rows::Booked;
use super::vintage_of;
use crate::model::compliance::sum;
use crate::model::positions::fits;
use crate::model::{Model, Planted, Refused, refuse};

impl Model {
    pub(in crate::model) fn deduction_left(&self, firm: AccountId) -> i128 {
        let ordered = self.files.deductions.iter().filter(|it| it.0 == firm).map(|it| it.1);
        let withheld = self.files.withheld.iter().filter(|it| it.0 == firm).map(|it| it.2);
        ordered.sum::<i128>() - withheld.sum::<i128>()
    }

    /// A single allocation withholds nothing, so a remaining deduction forbids it.
    pub(in crate::model) fn check_no_deduction(
        &self,
        province: ProvinceCode,
        firm: AccountId,
    ) -> Result<(), Refused> {
        // Another province is only told that the firm is not its own.
        let is_own = self.firm_province(firm) == Ok(province);
        if is_own
            && self.deduction_left(firm) > 0
            && !self.plants(Planted::AllocationBypassesDeduction)
        {
            return refuse(Reason::DeductionRemains, "account_id");
        }
        Ok(())
    }

    pub(in crate::model) fn final_allocation(
        &self,
        firm: AccountId,
        of: InstrumentCode,
    ) -> Option<i128> {
        let filed = self
            .files
            .final_allocations
            .iter()
            .rfind(|it| (it.0, it.1) == (firm, of))
            .map(|it| it.2);
        filed.or_else(|| self.carried_steps(firm, of)?.due.map(|it| it.0.into()))
    }

    pub(super) fn withheld(&self, firm: AccountId, of: InstrumentCode) -> i128 {
        let here: i128 =
            self.files.withheld.iter().filter(|it| (it.0, it.1) == (firm, of)).map(|it| it.2).sum();
        let carried = self.carried_steps(firm, of).map_or(0, |it| i128::from(it.withheld.0));
        here + carried + self.inherited(firm, of)[1]
    }

    pub(in crate::model) fn still_to_recall(&self, firm: AccountId, of: InstrumentCode) -> i128 {
        self.controls.recalls.get(&(firm, of)).map_or(0, |it| it.0.into())
    }

    /// Returns the tonnes of a vintage that a firm has received and does not have to give back.
    pub(super) fn received(&self, firm: AccountId, of: InstrumentCode) -> i128 {
        let pending = match self.plants(Planted::PendingRecallCountsAsGiven) {
            true => 0,
            false => self.still_to_recall(firm, of),
        };
        (self.net_of_recalls(firm, of) - pending + self.uncounted_recalls(firm, of)).max(0)
    }

    pub(super) fn net_of_recalls(&self, firm: AccountId, of: InstrumentCode) -> i128 {
        let allocations = self.compliance.allocations.iter();
        let (recalls, additions): (Vec<_>, Vec<_>) = allocations
            .filter(|it| (it.account, it.instrument) == (firm, of))
            .partition(|it| it.kind == AllocationKind::Recall);
        let entrusted = self.surrenders().iter().filter(|it| {
            (it.account, it.instrument, it.state) == (firm, of, SurrenderState::Approved)
                && matches!(it.giver, Some(Giver::Province { .. }))
        });
        let carried = self.carried_steps(firm, of).map_or(0, |it| i128::from(it.given.0));
        let more =
            sum(additions.iter().map(|it| &it.quantity)) + sum(entrusted.map(|it| &it.quantity));
        more + carried + self.inherited(firm, of)[0] - sum(recalls.iter().map(|it| &it.quantity))
    }

    /// A firm's allocation of a vintage so far.
    pub(in crate::model) fn given(&self, firm: AccountId, of: InstrumentCode) -> i128 {
        match self.plants(Planted::WithheldIsAllocatedLater) {
            true => self.received(firm, of),
            false => self.received(firm, of) + self.withheld(firm, of),
        }
    }

    pub(super) fn pre_allocate(
        &mut self,
        header: &FileHeader,
        firm: AccountId,
        total: i128,
    ) -> Result<Booked, Refused> {
        let of = vintage_of(header.year);
        let more = total - self.given(firm, of);
        self.check_instrument(of, "")?;
        if more < 0 || self.final_allocation(firm, of).is_some() {
            return refuse(Reason::AlreadyAllocated, "");
        }
        let limit = self.may_pre_allocate(firm, of);
        if more > 0 && limit.is_some_and(|may| more + self.withheld(firm, of) > may) {
            return refuse(Reason::PreAllocationLimit, "");
        }
        self.add_to_allocation(header, firm, AllocationKind::PreAllocation, more)
    }

    pub(super) fn finalize(
        &mut self,
        header: &FileHeader,
        firm: AccountId,
        total: i128,
    ) -> Result<Booked, Refused> {
        let of = vintage_of(header.year);
        self.owed(firm, header.year)?;
        self.check_instrument(of, "")?;
        let is_new = self.final_allocation(firm, of) != Some(total);
        self.files.final_allocations.push((firm, of, total));
        let outcome = match total - self.given(firm, of) {
            more @ 0.. => self.add_to_allocation(header, firm, AllocationKind::TrueUp, more),
            less => self.take_back(header, firm, -less),
        };
        if !outcome.as_ref().is_ok_and(|it| it.changes || is_new) {
            self.files.final_allocations.pop();
        }
        let mut booked = outcome?;
        booked.changes |= is_new;
        Ok(booked)
    }

    fn add_to_allocation(
        &mut self,
        header: &FileHeader,
        account: AccountId,
        kind: AllocationKind,
        more: i128,
    ) -> Result<Booked, Refused> {
        let is_spared = kind == AllocationKind::TrueUp && self.plants(Planted::TrueUpNotDeducted);
        let withheld = if is_spared { 0 } else { more.min(self.deduction_left(account)) };
        let (instrument, allocated) = (vintage_of(header.year), more - withheld);
        if allocated > 0 {
            let FileHeader { province, document, .. } = header.clone();
            let quantity = Quantity(fits(allocated));
            self.allocate(&ComplianceCommand::Allocate {
                province,
                account,
                instrument,
                kind,
                quantity,
                document,
            })?;
        }
        if withheld > 0 {
            self.files.withheld.push((account, instrument, withheld));
            self.note("row: withheld");
        }
        Ok(Booked { changes: more > 0, allocated, withheld, ..Booked::default() })
    }

    /// Recalls the received tonnes. The rest of the excess was withheld, and goes back on record.
    fn take_back(
        &mut self,
        header: &FileHeader,
        firm: AccountId,
        excess: i128,
    ) -> Result<Booked, Refused> {
        let of = vintage_of(header.year);
        let (owed, earlier) = (excess.min(self.received(firm, of)), self.still_to_recall(firm, of));
        let recalled = owed.min(self.recallable(firm, of));
        if recalled > 0 {
            self.recall(firm, of, Quantity(fits(recalled)), &header.document)?;
            self.note("row: recalled");
        }
        let pending = if self.plants(Planted::ShortRecallForgiven) { 0 } else { owed - recalled };
        if earlier + pending != self.still_to_recall(firm, of) {
            self.record_pending_recall(firm, of, Quantity(fits(earlier + pending)));
        }
        if pending > 0 {
            self.note("row: recall pending");
        }
        if excess > owed {
            self.files.withheld.push((firm, of, owed - excess));
            self.note("row: deduction back on record");
        }
        Ok(Booked { changes: true, allocated: 0, withheld: owed - excess, recalled, pending })
    }
}
