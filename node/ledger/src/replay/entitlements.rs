//! Computes entitlements from the records of rules 1 to 15, and stores them when version 16 is
//! activated.

use std::collections::BTreeSet;

use super::record;
use crate::base::types::{AccountId, InstrumentCode, Quantity};
use crate::ledger::Ledger;
use crate::topics::compliance::{Entitlement, EntryFilter, SurrenderState};

impl Ledger {
    pub(crate) fn entitlement_from_entries(
        &self,
        account: AccountId,
        instrument: InstrumentCode,
    ) -> Entitlement {
        let finalized = self.replay.final_allocations.get(&(account, instrument)).copied();
        let mut entitlement = Entitlement { finalized, ..Entitlement::default() };
        entitlement.booked.withheld = self.separate_withheld(account, instrument);
        let own = EntryFilter { account: Some(account), province: None };
        for entry in self.compliance_books().allocations.of_year(account, instrument.vintage_year())
        {
            if entry.instrument == instrument {
                entitlement.count_entry(&entry);
            }
        }
        let counted = (account, instrument, SurrenderState::Approved);
        for entry in self.surrenders_after(own, 0, usize::MAX) {
            if entry.is_entrusted() && (entry.account, entry.instrument, entry.state) == counted {
                entitlement.count_given(entry.quantity);
            }
        }
        entitlement
    }

    /// Returns the withheld quantity of a vintage, which version 15 stored in a separate record.
    pub(crate) fn separate_withheld(
        &self,
        account: AccountId,
        instrument: InstrumentCode,
    ) -> Quantity {
        self.replay.withheld.get(&(account, instrument)).copied().unwrap_or_default()
    }

    pub(crate) fn set_separate_withheld(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
        total: Quantity,
    ) {
        self.put(record::Withheld(account, instrument), total);
    }

    pub(crate) fn set_separate_final_allocation(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
        due: Quantity,
    ) {
        self.put(record::FinalAllocation(account, instrument), due);
    }

    /// Stores every entitlement, and removes the records that it replaces.
    pub(super) fn adopt_entitlements(&mut self) {
        let books = self.compliance_books();
        let mut keys: BTreeSet<_> =
            books.allocations.iter().map(|it| (it.account, it.instrument)).collect();
        let entrusted = books.surrenders.iter().filter(|it| it.is_entrusted());
        keys.extend(entrusted.map(|it| (it.account, it.instrument)));
        keys.extend(self.replay.withheld.keys().copied());
        keys.extend(self.replay.final_allocations.keys().copied());
        for (account, instrument) in keys {
            let entitlement = self.entitlement_from_entries(account, instrument);
            self.put(
                crate::topics::compliance::record::Entitlement(account, instrument),
                entitlement,
            );
            if self.replay.withheld.contains_key(&(account, instrument)) {
                self.remove(record::Withheld(account, instrument));
            }
            if entitlement.finalized.is_some() {
                self.remove(record::FinalAllocation(account, instrument));
            }
        }
        // Earlier rules did not record which holdings were imported, so any holding may be.
        self.note_imported_holdings(AccountId(1), true);
    }
}
