//! Voluntary cancellation, which is permanent and public.

use super::{
    Cancellation, ComplianceEvent, ComplianceReceipt, into_control_account, less_of, minus, record,
};
use crate::base::rejection::Rejection;
use crate::base::types::{AccountId, InstrumentCode, Quantity};
use crate::base::validation::text;
use crate::journal::{GoodsControl, Position};
use crate::ledger::Ledger;
use crate::receipt::{Holding, Receipt};
use crate::topics::cluster::Series;
use crate::topics::outflow::{Outflow, Purpose};

impl Ledger {
    pub(super) fn cancel(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
        beneficiary: &str,
        reason: &str,
    ) -> Result<Receipt, Rejection> {
        let holding = self.registered(account, instrument, quantity)?;
        self.check_outflow(Outflow::new(account, Purpose::Cancellation), "account_id")?;
        text::check_line(beneficiary, "beneficiary")?;
        text::check_line(reason, "reason")?;
        let after = Holding { registered: minus(holding.registered, quantity)?, ..holding };

        let cancellation = Cancellation {
            number: self.next_number(Series::Cancellation),
            account,
            instrument,
            quantity,
            beneficiary: beneficiary.to_owned(),
            reason: reason.to_owned(),
            cancelled_at: self.now(),
        };
        self.set_holding(account, instrument, after);
        self.retire(instrument, quantity);
        let number = cancellation.number;
        self.put(record::Cancellation(number), cancellation.clone());
        let postings = vec![
            less_of(account, instrument, Position::Registered, quantity),
            into_control_account(instrument, GoodsControl::Cancelled, quantity),
        ];
        let (beneficiary, reason) = (beneficiary.to_owned(), reason.to_owned());
        let what = ComplianceEvent::UnitsCancelled { cancellation: number, beneficiary, reason };
        self.record(what, postings);
        Ok(ComplianceReceipt::Cancelled { cancellation, holding: after }.into())
    }
}
