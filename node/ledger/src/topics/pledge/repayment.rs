//! Repayments that the lender records alone: the checks against recording one twice, and the
//! correction of a wrong amount.

use super::{Amendment, EarlierLoan, Pledge, messages};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::Fen;
use crate::topics::cash::{minus, positive_amount};
use crate::topics::holder::search::SearchText;

/// The most documents, and the most sales, that a pledge remembers. That is over seven years of
/// weekly repayments.
const HISTORY_LIMIT: usize = 400;

pub(super) fn remember<T>(history: &mut Vec<T>, entry: T) {
    history.push(entry);
    history.drain(..history.len().saturating_sub(HISTORY_LIMIT));
}

impl Amendment {
    /// Returns the new debt, if the amendment changes nothing else.
    fn only_debt(&self) -> Option<Fen> {
        let others = Self { principal: None, document: String::new(), ..self.clone() };
        self.principal.filter(|_| others == Self::default())
    }
}

impl Pledge {
    /// Returns the debt that remains after a repayment. Rejects the proceeds of one agreed sale or of
    /// consecutive sales, because the lender receives them in such sums, and they are already deducted.
    pub(super) fn debt_after(&self, amount: Fen) -> Result<Fen, Rejection> {
        positive_amount(amount).map_err(|it| it.inside("repayment"))?;
        let refuse =
            |message| Err(Rejection::new(Reason::OutOfRange, "repayment.amount_yuan", message));
        let shares = &self.loan.sale_proceeds;
        let mut sums = (0..shares.len()).flat_map(|first| {
            shares.iter().skip(first).scan(Fen(0), |sum, share| {
                sum.0 = sum.0.saturating_add(share.0);
                Some(*sum)
            })
        });
        if sums.any(|sum| sum == amount) {
            return refuse(messages::repaid_by_sale(amount));
        }
        if amount >= self.terms.principal {
            return refuse(messages::repayment_out_of_range(self.terms.principal));
        }
        minus(self.terms.principal, amount)
    }

    /// Returns whether an amendment only lowers the debt, which needs nobody but the lender.
    pub(super) fn is_repaid_by(&self, amendment: &Amendment) -> bool {
        amendment.only_debt().is_some_and(|it| it < self.terms.principal)
    }

    /// Rejects a document that has already changed the debt. Case, spaces and character width are
    /// ignored.
    pub(super) fn require_new_document(&self, document: &str) -> Result<(), Rejection> {
        let typed = SearchText::of(document);
        if self.loan.debt_documents.iter().any(|it| SearchText::of(it) == typed) {
            let message = messages::debt_document_used(self.id.0, self.terms.principal);
            return Err(Rejection::new(Reason::DocumentUsed, "document", message));
        }
        Ok(())
    }

    /// Returns the loan before the latest repayment, if an amendment only takes some or all of that
    /// repayment back. The collateral that secured the earlier debt must still be pledged.
    pub(super) fn corrected_by(&self, amendment: &Amendment) -> Option<EarlierLoan> {
        let (debt, earlier) = (amendment.only_debt()?, self.loan.before_repayment?);
        let has_collateral =
            self.instrument == earlier.instrument && self.quantity >= earlier.quantity;
        (has_collateral && self.terms.principal < debt && debt <= earlier.principal)
            .then_some(earlier)
    }

    /// Applies an amendment's debt. A correction starts from the figures before the wrong repayment,
    /// because the rounded contract quantity cannot be scaled back.
    pub(super) fn amend_debt(&mut self, amendment: &Amendment) {
        let Some(debt) = amendment.principal else { return };
        let (corrected, is_repayment) =
            (self.corrected_by(amendment), self.is_repaid_by(amendment));
        if let Some(earlier) = corrected {
            (self.terms.principal, self.contract_quantity) =
                (earlier.principal, earlier.contract_quantity);
        }
        let Self { contract_quantity, instrument, quantity, .. } = *self;
        let before = EarlierLoan {
            principal: self.terms.principal,
            contract_quantity,
            instrument,
            quantity,
        };
        self.set_principal(debt);
        self.loan.before_repayment = (is_repayment || corrected.is_some()).then_some(before);
        remember(&mut self.loan.debt_documents, amendment.document.clone());
    }
}
