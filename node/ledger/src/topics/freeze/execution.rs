//! Court-ordered transfer of frozen allowances (扣划). It is atomic, so the holder cannot use the
//! allowances between the freeze and the transfer.

use super::state::{Freeze, FreezeTarget};
use super::{FreezeEvent, messages, record};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, FreezeId, InstrumentCode, Quantity};
use crate::base::validation::text;
use crate::journal::Position;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::topics::holder::account::positive_quantity;
use crate::topics::outflow::{Outflow, Purpose};

impl Ledger {
    /// Moves frozen allowances to another account's `registered` position.
    ///
    /// Allowances that were frozen out of `registered` are moved first, then those that were frozen
    /// out of `trading`. The remainder stays frozen, and any pledges that the freeze blocks stay
    /// blocked.
    pub(super) fn execute_freeze(
        &mut self,
        id: FreezeId,
        to: AccountId,
        quantity: Quantity,
        document: &str,
        document_sha256: &[u8; 32],
    ) -> Result<Receipt, Rejection> {
        let freeze = self.active_freeze(id)?;
        let account = freeze.account;
        // The receiver may itself be frozen, because a freeze does not block inflows.
        let takes = self.known_balances(to, "to_account_id")?;
        if to == account {
            let message = messages::self_transfer(to.0);
            return Err(Rejection::new(Reason::SelfTransfer, "to_account_id", message));
        }
        positive_quantity(quantity, "quantity_tco2e")?;
        let instrument = freeze.held_instrument()?;
        let (registered, trading) = freeze.less(quantity)?;
        let gives = self.known_balances(account, "freeze_id")?.holding(instrument);
        self.check_outflow(Outflow::new(account, Purpose::CourtOrder), "freeze_id")?;
        let takes = takes.holding(instrument);
        text::check_line(document, "document")?;

        self.change(record::Freeze(id), |freeze| {
            (freeze.registered, freeze.trading) = (registered, trading);
        });
        let less = [(Position::Frozen, Quantity(quantity.0.saturating_neg()))];
        let mut postings = self.post_positions(account, instrument, gives, less);
        let more = [(Position::Registered, quantity)];
        postings.extend(self.post_positions(to, instrument, takes, more));
        let (document, document_sha256) = (document.to_owned(), *document_sha256);
        self.record(
            FreezeEvent::FreezeExecuted { freeze: id, account, document, document_sha256 },
            postings,
        );
        self.freeze_receipt(id, account)
    }
}

impl Freeze {
    /// Returns the frozen instrument, and rejects a freeze whose target is not a quantity of
    /// allowances.
    fn held_instrument(&self) -> Result<InstrumentCode, Rejection> {
        let of = match self.target {
            FreezeTarget::Tonnes { instrument, .. } => return Ok(instrument),
            FreezeTarget::Account { .. } => messages::an_account(),
            FreezeTarget::Pledge { .. } => messages::a_pledge(),
            FreezeTarget::Money { .. } => messages::money(),
        };
        let message = messages::holds_no_allowances(self.id.0, of);
        Err(Rejection::new(Reason::InsufficientHolding, "freeze_id", message))
    }

    /// Returns the allowances that stay frozen after `quantity` is transferred. The result has two
    /// parts, by the position that the allowances were frozen from: `registered`, then `trading`.
    fn less(&self, quantity: Quantity) -> Result<(Quantity, Quantity), Rejection> {
        let from_registered = quantity.min(self.registered);
        let left = |of: Quantity, taken| of.checked_sub(taken).filter(|left| left.0 >= 0);
        let registered = left(self.registered, from_registered);
        let from_trading = quantity.checked_sub(from_registered);
        let trading = from_trading.and_then(|taken| left(self.trading, taken));
        registered.zip(trading).ok_or_else(|| {
            let (id, held) = (self.id.0, self.frozen().0);
            let message = messages::quantity_exceeded(id, held, quantity.0);
            Rejection::new(Reason::InsufficientHolding, "quantity_tco2e", message)
        })
    }
}
