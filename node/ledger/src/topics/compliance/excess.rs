//! Returns surrendered allowances to their holder when a correction of the verified emissions shows
//! that too many were surrendered.

use super::{ComplianceEvent, QUANTITY, Surrender, SurrenderState, messages, minus, more_of, plus};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::Quantity;
use crate::base::validation::text;
use crate::journal::{GoodsControl, Position};
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::topics::holder::account::positive_quantity;

impl Ledger {
    /// Returns `quantity` allowances of an approved surrender to their holder. The surrender keeps
    /// its number, and its quantity is reduced, possibly to zero.
    pub(crate) fn return_excess(
        &mut self,
        number: u64,
        quantity: Quantity,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        const FIELD: &str = "surrender_id";
        let is_returnable =
            |it: &Surrender| it.state == SurrenderState::Approved && it.offset().is_none();
        let Some(surrender) = self.compliance.books.surrenders.get(number).filter(is_returnable)
        else {
            let message = messages::unknown_approved_surrender(number);
            return Err(Rejection::new(Reason::NotSurrendered, FIELD, message));
        };
        let (holder, instrument) = (surrender.holder(), surrender.instrument);
        self.known_balances(holder, FIELD)?;
        positive_quantity(quantity, QUANTITY)?;
        text::check_line(document, "document")?;
        let obligation = self.obligation(surrender.account, surrender.year, None)?;
        let most = obligation.excess().min(surrender.quantity);
        if quantity > most {
            let message = messages::return_exceeds_excess(most.0, number, quantity.0);
            return Err(Rejection::new(Reason::OutOfRange, QUANTITY, message));
        }
        let reduced =
            Surrender { quantity: minus(surrender.quantity, quantity)?, ..surrender.clone() };
        if self.would_become_late(&obligation, &reduced) {
            let message = messages::return_affects_punctuality(number);
            return Err(Rejection::new(Reason::DeadlineMissed, FIELD, message));
        }
        // The total in circulation must not overflow.
        plus(self.known_instrument(instrument, FIELD)?.held, quantity)?;

        let account = reduced.account;
        self.reduce_surrender(reduced, quantity);
        let postings = vec![
            more_of(holder, instrument, Position::Registered, quantity),
            self.return_to_circulation(instrument, GoodsControl::Surrendered, quantity),
        ];
        let document = document.to_owned();
        let what = ComplianceEvent::ExcessReturned { surrender: number, account, document };
        Ok(self.record_decision(what, postings))
    }
}
