//! The stored form of pledges, and of the last pledge and freeze numbers assigned.

use super::state::{Pledge, PledgeNumbers, PledgeRef, PledgeTerms, Substitution};
use super::{Loan, record};
use crate::base::encoding::codec::{Problem, Reader, Writer};
use crate::base::encoding::stored::{Stored, stored_struct};
use crate::ledger::Ledger;

stored_struct!(PledgeTerms: contract, principal, maturity, reference_price, reference_date,
    loan_to_value_bp, warning_price, disposal_price, cure_period_ms);
stored_struct!(Substitution: instrument, quantity, from, reference_price, reference_date,
    warning_price, disposal_price, expires_at);
stored_struct!(PledgeRef: id, pledgor, pledgee);
stored_struct!(PledgeNumbers: pledges, freezes);

macro_rules! stored_pledge {
    ($($field:ident),+) => {
        /// A default `loan` is not written, so the records before version 17 keep their bytes.
        impl Stored for Pledge {
            fn write(&self, writer: &mut Writer) {
                $(self.$field.write(writer);)+
                if self.loan != Loan::default() {
                    self.loan.write(writer);
                }
            }

            fn read(reader: &mut Reader<'_>) -> Result<Self, Problem> {
                $(let $field = Stored::read(reader)?;)+
                let loan = (!reader.is_empty()).then(|| Loan::read(reader)).transpose()?;
                if loan == Some(Loan::default()) {
                    return Err("has an empty loan".to_owned());
                }
                Ok(Self { $($field,)+ loan: loan.unwrap_or_default() })
            }
        }
    };
}

stored_pledge!(
    id,
    pledgor,
    pledgee,
    instrument,
    quantity,
    contract_quantity,
    from,
    terms,
    state,
    version,
    expires_at,
    filing_reference,
    activated_log_index,
    cure_deadline,
    stays,
    claim,
    proceeds,
    substitution
);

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
