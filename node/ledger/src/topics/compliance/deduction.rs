//! Deductions (核减): allowances that a province withholds from a firm's next allocations.
//!
//! A deduction comes off the pre-allocation first, and the rest off the true-up. What is left stays
//! on record for later years. Withheld allowances stay in the province's account.

use super::{ComplianceEvent, ProvinceCode, QUANTITY, messages, record};
use crate::base::encoding::stored::stored_struct;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, InstrumentCode, Quantity};
use crate::base::validation::text::comparable;
use crate::ledger::Ledger;

/// Maximum number of deduction orders for one firm.
const DEDUCTIONS_LIMIT: usize = 200;

/// An order to withhold allowances from a firm's next allocations.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Deduction {
    /// Negative if the order cancels a part of earlier orders.
    pub quantity: Quantity,
    pub reason: String,
    pub document: String,
}

stored_struct!(Deduction: quantity, reason, document);

impl Ledger {
    /// Iterates over a firm's deduction orders with the numbers of their events, oldest first.
    pub fn deductions_of(&self, account: AccountId) -> impl Iterator<Item = (u64, &Deduction)> {
        self.compliance
            .deductions
            .range((account, 0)..=(account, u64::MAX))
            .map(|((_, id), it)| (*id, it))
    }

    /// Returns what is still to be withheld from a firm's allocations.
    #[must_use]
    pub fn deduction_remaining(&self, account: AccountId) -> Quantity {
        let ordered =
            self.deductions_of(account).map(|(_, it)| it.quantity.0).fold(0, i64::saturating_add);
        let withheld =
            self.all_instruments().keys().map(|code| self.booked_withheld(account, *code).0);
        Quantity(withheld.fold(ordered, i64::saturating_sub))
    }

    /// Validates an order. Returns `false` if exactly this order is recorded already.
    pub(super) fn check_deduction(
        &self,
        account: AccountId,
        order: &Deduction,
    ) -> Result<bool, Rejection> {
        let document = comparable(&order.document);
        match self.deductions_of(account).find(|(_, it)| comparable(&it.document) == document) {
            Some((_, earlier)) if earlier.quantity == order.quantity => return Ok(false),
            Some((event, earlier)) => {
                let message = messages::deduction_document_used(event, earlier.quantity.0);
                return Err(Rejection::new(Reason::DocumentUsed, "document", message));
            }
            None => {}
        }
        let remaining = self.deduction_remaining(account).0;
        if remaining.saturating_add(order.quantity.0) < 0 {
            let message = messages::deduction_short(remaining);
            return Err(Rejection::new(Reason::OutOfRange, QUANTITY, message));
        }
        if self.deductions_of(account).count() >= DEDUCTIONS_LIMIT {
            let message = messages::too_many_deductions(DEDUCTIONS_LIMIT);
            return Err(Rejection::new(Reason::TooLong, QUANTITY, message));
        }
        Ok(true)
    }

    pub(super) fn order_deduction(&mut self, account: AccountId, order: Deduction) {
        self.put(record::Deduction(account, self.next_event()), order.clone());
        let Deduction { quantity, reason, document } = order;
        self.record(
            ComplianceEvent::DeductionOrdered { account, quantity, reason, document },
            Vec::new(),
        );
    }

    /// Withholds `quantity` from an allocation. A negative quantity goes back on record.
    pub(super) fn withhold(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
    ) {
        self.count_withheld(account, instrument, quantity);
        let remaining = self.deduction_remaining(account);
        self.record(
            ComplianceEvent::DeductionWithheld { account, instrument, quantity, remaining },
            Vec::new(),
        );
    }

    /// Rejects a single allocation that would bypass a firm's deductions.
    pub(super) fn require_no_deduction(
        &self,
        province: ProvinceCode,
        account: AccountId,
    ) -> Result<(), Rejection> {
        let Quantity(remaining @ 1..) = self.deduction_remaining(account) else { return Ok(()) };
        // Another province must not learn of the deduction.
        self.check_own_firm(province, account)?;
        let message = messages::deduction_remains(remaining, account.0);
        Err(Rejection::new(Reason::DeductionRemains, "account_id", message))
    }
}
