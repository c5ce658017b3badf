//! A firm's entitlement to a vintage: how much is due, given, withheld and recalled.
//!
//! Every rule reads these figures through `Ledger::entitlement`. They are one stored record.

mod carried;
mod imported;
mod inheritance;

use super::{Allocation, AllocationKind, ComplianceYear, ProvinceCode, QUANTITY, messages, record};
use crate::base::encoding::stored::stored_struct;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, AccountKind, InstrumentCode, Quantity};
use crate::ledger::Ledger;
use crate::replay::OldRule;
pub use carried::CarriedSteps;
pub(crate) use imported::ImportedHolding;

/// The part of an entitlement that has one origin.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct EntitlementPart {
    /// Allowances that were credited to the firm or surrendered on its behalf.
    pub given: Quantity,
    /// Allowances that were withheld for deductions.
    pub withheld: Quantity,
}

/// A firm's allocation of one vintage.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Entitlement {
    /// The part that this registry booked on the firm's account.
    pub booked: EntitlementPart,
    /// The part that the previous system booked.
    pub carried: EntitlementPart,
    /// The part that came from predecessors, minus the part that passed to successors.
    pub inherited: EntitlementPart,
    pub recalled: Quantity,
    /// The final allocation according to the latest compliance file.
    pub finalized: Option<Quantity>,
    /// The final allocation according to the previous system.
    pub carried_due: Option<Quantity>,
    /// Imported allowances that may be an allocation, because nobody has stated their origin.
    pub unexplained: Quantity,
    /// Whether `unexplained` was estimated when version 16 was activated, and may have been bought.
    pub is_estimated: bool,
    /// The completed and pending recalls that exceeded the allocation when the firm was next given
    /// allowances. They concern other holdings, so no later allocation makes up for them.
    pub uncounted_recalls: Quantity,
}

stored_struct!(EntitlementPart: given, withheld);
stored_struct!(
    Entitlement: booked, carried, inherited, recalled, finalized, carried_due, unexplained,
    is_estimated, uncounted_recalls
);

impl Entitlement {
    /// Returns the final allocation before deductions, once it is known.
    #[must_use]
    pub fn due(&self) -> Option<Quantity> {
        self.finalized.or(self.carried_due)
    }

    /// Returns the given allowances of all origins.
    #[must_use]
    pub fn given(&self) -> Quantity {
        sum(sum(self.booked.given, self.carried.given), self.inherited.given)
    }

    /// Returns the withheld allowances of all origins.
    #[must_use]
    pub fn withheld(&self) -> Quantity {
        sum(sum(self.booked.withheld, self.carried.withheld), self.inherited.withheld)
    }

    /// Returns the given allowances minus completed recalls.
    #[must_use]
    pub fn received(&self) -> Quantity {
        difference(self.given(), self.recalled)
    }

    pub(crate) fn count_given(&mut self, quantity: Quantity) {
        self.booked.given = sum(self.booked.given, quantity);
    }

    /// Counts an allocation, a recall, or the negative entry that reverses either.
    pub(crate) fn count_entry(&mut self, entry: &Allocation) {
        match entry.kind {
            AllocationKind::PreAllocation | AllocationKind::TrueUp => {
                self.count_given(entry.quantity);
            }
            AllocationKind::Recall => self.recalled = sum(self.recalled, entry.quantity),
        }
    }
}

impl Ledger {
    /// Returns a firm's entitlement to a vintage.
    #[must_use]
    pub fn entitlement(&self, account: AccountId, instrument: InstrumentCode) -> Entitlement {
        if self.replays(OldRule::EntitlementsAreComputed) {
            return self.entitlement_from_entries(account, instrument);
        }
        let stored = self.compliance.entitlements.get(&(account, instrument)).copied();
        stored.unwrap_or_else(|| self.initial_entitlement(account, instrument))
    }

    /// Returns a year's vintage, and an open or closed account's entitlement to it.
    ///
    /// # Errors
    /// Rejects an unknown account, and an account that does not belong to the province `asked_by`.
    pub fn entitlement_for_year(
        &self,
        account: AccountId,
        year: ComplianceYear,
        asked_by: Option<ProvinceCode>,
    ) -> Result<(InstrumentCode, Entitlement), Rejection> {
        if let Some(asking) = asked_by.filter(|it| self.province_of(account) != Some(*it)) {
            self.check_own_firm(asking, account)?;
        }
        if !self.is_closed(account) {
            self.known_account(account, "account_id")?;
        }
        Ok((year.vintage(), self.entitlement(account, year.vintage())))
    }

    /// Returns the part of a firm's allocation that it has kept or that was withheld.
    #[must_use]
    pub fn allocated_so_far(&self, account: AccountId, instrument: InstrumentCode) -> Quantity {
        let withheld = self.entitlement(account, instrument).withheld();
        sum(self.kept_allocation(account, instrument), withheld)
    }

    /// Returns the received allowances that a firm does not have to give back.
    pub(super) fn kept_allocation(
        &self,
        account: AccountId,
        instrument: InstrumentCode,
    ) -> Quantity {
        let entitlement = self.entitlement(account, instrument);
        let received = sum(entitlement.received(), entitlement.uncounted_recalls);
        // Officers can recall allowances that a firm bought. That does not increase its allocation.
        difference(received, self.pending_recall(account, instrument)).max(Quantity(0))
    }

    /// Stops counting the recalls beyond a firm's allocation, before it is given more. Otherwise they
    /// would hide a part of the new allowances, and a repeated file would pay that part again.
    pub(super) fn exclude_excess_recalls(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
    ) {
        let pending = self.pending_recall(account, instrument);
        self.change_entitlement(account, instrument, |it| {
            it.uncounted_recalls = it.uncounted_recalls.max(difference(pending, it.received()));
        });
        self.limit_uncounted_recalls(account, instrument);
    }

    /// Lowers the uncounted recalls to the recalls that are still in force.
    pub(super) fn limit_uncounted_recalls(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
    ) {
        let Some(stored) = self.compliance.entitlements.get(&(account, instrument)) else { return };
        let in_force = sum(stored.recalled, self.pending_recall(account, instrument));
        if stored.uncounted_recalls > in_force {
            self.change_entitlement(account, instrument, |it| it.uncounted_recalls = in_force);
        }
    }

    /// Returns the quantity of a vintage that was withheld for the account's own deductions.
    pub(super) fn booked_withheld(
        &self,
        account: AccountId,
        instrument: InstrumentCode,
    ) -> Quantity {
        if self.replays(OldRule::EntitlementsAreComputed) {
            return self.separate_withheld(account, instrument);
        }
        let stored = self.compliance.entitlements.get(&(account, instrument));
        stored.map(|it| it.booked.withheld).unwrap_or_default()
    }

    /// Checks that a firm's final allocation leaves room for `quantity` more allowances.
    pub(super) fn check_entitled(
        &self,
        account: AccountId,
        instrument: InstrumentCode,
        kind: AllocationKind,
        quantity: Quantity,
    ) -> Result<(), Rejection> {
        let stored = self.compliance.entitlements.get(&(account, instrument));
        let Some(due) = stored.and_then(Entitlement::due) else { return Ok(()) };
        let rest = difference(due, self.allocated_so_far(account, instrument));
        let message = if kind == AllocationKind::PreAllocation {
            messages::final_allocation_exists(account.0, instrument)
        } else if quantity > rest {
            messages::entitlement_exceeded(account.0, due.0, instrument, rest.0.max(0))
        } else {
            return Ok(());
        };
        Err(Rejection::new(Reason::AlreadyAllocated, QUANTITY, message))
    }

    pub(super) fn count_withheld(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
    ) {
        let total = sum(self.booked_withheld(account, instrument), quantity);
        if self.replays(OldRule::EntitlementsAreComputed) {
            return self.set_separate_withheld(account, instrument, total);
        }
        self.change_entitlement(account, instrument, |it| it.booked.withheld = total);
    }

    /// Records a file's final allocation. Its approval also accepts an unexplained holding.
    pub(super) fn set_final_allocation(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
        due: Quantity,
    ) {
        if self.replays(OldRule::EntitlementsAreComputed) {
            return self.set_separate_final_allocation(account, instrument, due);
        }
        self.change_entitlement(account, instrument, |it| {
            (it.finalized, it.unexplained) = (Some(due), Quantity(0));
        });
    }

    pub(super) fn change_entitlement(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
        change: impl FnOnce(&mut Entitlement),
    ) {
        if !self.replays(OldRule::EntitlementsAreComputed) {
            let mut entitlement = self.entitlement(account, instrument);
            change(&mut entitlement);
            self.put(record::Entitlement(account, instrument), entitlement);
        }
    }

    fn is_emitter_account(&self, account: AccountId) -> bool {
        self.account_at(account).is_some_and(|it| it.kind == AccountKind::Emitter)
    }
}

fn sum(quantity: Quantity, more: Quantity) -> Quantity {
    Quantity(quantity.0.saturating_add(more.0))
}

fn difference(quantity: Quantity, less: Quantity) -> Quantity {
    Quantity(quantity.0.saturating_sub(less.0))
}
