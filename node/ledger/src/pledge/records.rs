//! The stored form of pledges, and of the last pledge and freeze numbers assigned.

use super::record;
use super::state::{Pledge, PledgeNumbers, PledgeRef, PledgeTerms, Substitution};
use crate::encoding::stored::stored_struct;
use crate::ledger::Ledger;

stored_struct!(PledgeTerms: contract, principal, maturity, reference_price, reference_date,
    loan_to_value_bp, warning_price, disposal_price, cure_period_ms);
stored_struct!(Substitution: instrument, quantity, from, reference_price, reference_date,
    warning_price, disposal_price, expires_at);
stored_struct!(Pledge: id, pledgor, pledgee, instrument, quantity, contract_quantity, from, terms,
    state, version, expires_at, filing_reference, activated_log_index, cure_deadline, stays, claim,
    proceeds, substitution);
stored_struct!(PledgeRef: id, pledgor, pledgee);
stored_struct!(PledgeNumbers: pledges, freezes);

impl Ledger {
    pub(crate) fn last_pledge_number(&self) -> u64 {
        self.pledge.numbers.pledges
    }

    /// Returns the last freeze number, which is stored in one record with the last pledge number.
    pub(crate) fn last_freeze_number(&self) -> u64 {
        self.pledge.numbers.freezes
    }

    pub(crate) fn set_last_freeze_number(&mut self, number: u64) {
        self.change(record::PledgeNumbers(), |last| last.freezes = number);
    }
}
