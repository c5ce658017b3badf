//! A sale of collateral to which the firm and its lender have agreed. It repays the loan without a
//! default.

use super::check::FIELD;
use super::repayment::remember;
use super::{AgreedSale, Pledge, PledgeState, messages};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{Fen, Quantity, Trade};
use crate::ledger::Ledger;
use crate::topics::outflow::{Outflow, Purpose};

impl Ledger {
    /// Checks a trade against the agreement. Unlike an enforced sale, it obeys the firm's restrictions.
    pub(super) fn check_agreed_sale(
        &self,
        pledge: &Pledge,
        sale: AgreedSale,
        trade: &Trade,
    ) -> Result<(), Rejection> {
        let beyond = || messages::beyond_agreed_sale(sale.quantity.0, sale.lowest_price);
        if trade.quantity > sale.quantity {
            return Err(Rejection::new(Reason::OverDisposal, "trade.quantity_tco2e", beyond()));
        }
        if trade.price < sale.lowest_price {
            return Err(Rejection::new(Reason::PriceLimit, "trade.price_yuan", beyond()));
        }
        if pledge.substitution.is_some() {
            let message = messages::substitution_open(pledge.id.0);
            return Err(Rejection::new(Reason::SubstitutionOpen, FIELD, message));
        }
        // A sale would end the lender's request, so the firm could evade the default with one tonne.
        if pledge.awaits_early_default() {
            let message = messages::early_default_pending(pledge.id.0);
            return Err(Rejection::new(Reason::PledgeNotActive, FIELD, message));
        }
        self.check_outflow(Outflow::new(pledge.pledgor, Purpose::PledgeAcceptance), FIELD)?;
        self.check_outflow(Outflow::new(pledge.pledgor, Purpose::TradeAcceptance), FIELD)
    }
}

impl Pledge {
    /// Lowers the debt by the lender's `share` of an agreed sale, after `sold` has left the collateral.
    pub(super) fn repay_from_sale(&mut self, sold: Quantity, share: Fen) {
        self.set_principal(Fen(self.terms.principal.0.saturating_sub(share.0)));
        self.loan.before_repayment = None;
        remember(&mut self.loan.sale_proceeds, share);
        if self.terms.principal.0 == 0 {
            self.state = PledgeState::Released;
        }
        if let Some((sale, _)) = &mut self.loan.sale {
            sale.quantity.0 = sale.quantity.0.saturating_sub(sold.0);
        }
        self.loan.sale.take_if(|(sale, _)| sale.quantity.0 == 0);
    }

    /// Revives the part of the loan that a reversed agreed sale had repaid.
    pub(super) fn undo_repayment(&mut self, share: Fen, contract_quantity: Quantity) {
        // The rest of a released loan was repaid, so only the share is owed again.
        self.terms.principal = Fen(self.debt().0.saturating_add(share.0));
        self.loan.before_repayment = None;
        if let Some(place) = self.loan.sale_proceeds.iter().rposition(|it| *it == share) {
            self.loan.sale_proceeds.remove(place);
        }
        let restored = Quantity(self.contract_quantity.0.saturating_add(contract_quantity.0));
        self.contract_quantity = restored.min(self.quantity);
        if !self.state.is_open() {
            self.state = PledgeState::Active;
        }
    }
}
