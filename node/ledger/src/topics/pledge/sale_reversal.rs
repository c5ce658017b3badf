//! Restores a pledge when a sale of its collateral is reversed.

use super::check::require_no_stay;
use super::{PledgeEvent, PledgeState, messages, record};
use crate::base::encoding::stored::stored_struct;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, Date, Fen, PledgeId, Quantity, Trade};
use crate::journal::{CashControl, CashPosition, Position, Posting};
use crate::ledger::Ledger;
use crate::topics::cash::{cash_debit_posting, out_of_control_account};
use crate::topics::compliance::{less_of, more_of};
use crate::topics::outflow::Purpose;

const TRADE: &str = "trade_number";

/// The effects of one sale of collateral on its pledge.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct CollateralSale {
    pub(super) pledge: PledgeId,
    /// The part of the price that paid the claim.
    pub(crate) share: Fen,
    /// The insurer that held the claim, and therefore received the share.
    pub(super) insurer: Option<AccountId>,
    /// The unsold collateral that returned to the pledgor, because the sale paid the claim in full.
    pub(super) released: Quantity,
}

stored_struct!(CollateralSale: pledge, share, insurer, released);

impl Ledger {
    pub(crate) fn collateral_sale(&self, date: Date, trade: &Trade) -> Option<CollateralSale> {
        self.pledge.sales.get(&(date, trade.number.0)).copied()
    }

    /// Checks that the pledge can be restored. Returns the posting with which the holder of the
    /// claim gives its share of the price back.
    pub(crate) fn check_sale_reversal(
        &self,
        date: Date,
        sale: CollateralSale,
        trade: &Trade,
    ) -> Result<Posting, Rejection> {
        let (bank, share) = (trade.seller_bank, sale.share);
        let pledge = &*self.known_pledge(sale.pledge)?;
        require_no_stay(pledge)?;
        let is_same_loan =
            (pledge.pledgee, pledge.instrument, pledge.claim.0) == (bank, trade.instrument, 0);
        let was_agreed = self.pledge.agreed_sales.contains_key(&(date, trade.number.0));
        if was_agreed && !is_same_loan {
            let message = messages::loan_changed_since_sale(sale.pledge.0);
            return Err(Rejection::new(Reason::NotReversible, TRADE, message));
        }
        // The higher debt would end the request without the lender's consent.
        if pledge.awaits_early_default() {
            let message = messages::reversal_during_early_default(sale.pledge.0);
            return Err(Rejection::new(Reason::NotReversible, TRADE, message));
        }
        let debt = pledge.debt().0.saturating_add(share.0);
        if was_agreed && self.pledge_ceiling(sale.pledge).is_some_and(|it| it.0 < debt) {
            let message = messages::restored_debt_unsecured(sale.pledge.0);
            return Err(Rejection::new(Reason::NotReversible, TRADE, message));
        }
        if self.claim_holder(sale.pledge) != sale.insurer {
            let message = messages::claim_changed_hands(sale.pledge.0);
            return Err(Rejection::new(Reason::ClaimTakenOver, TRADE, message));
        }
        if sale.released.0 > 0 {
            self.check_registered_for_reversal(trade.seller, trade.instrument, sale.released)?;
        }
        if let Some(insurer) = sale.insurer {
            self.available_cash(Purpose::TradeReversal, insurer, bank, share)?;
            return Ok(cash_debit_posting(insurer, bank, CashPosition::Available, share));
        }
        if self.proceeds(bank) < share {
            let message = messages::proceeds_already_taken(bank.0, self.proceeds(bank), share);
            return Err(Rejection::new(Reason::InsufficientCash, TRADE, message));
        }
        Ok(out_of_control_account(bank, CashControl::Proceeds, share))
    }

    /// Pledges the returned allowances again, and revives the part of the claim that the sale paid.
    pub(crate) fn restore_pledge(&mut self, date: Date, trade: &Trade, sale: CollateralSale) {
        let Some(pledge) = self.pledge_parties(sale.pledge) else {
            return self.report_missing(sale.pledge);
        };
        let quantity = Quantity(trade.quantity.0.saturating_add(sale.released.0));
        self.remove(record::CollateralSale(date, trade.number.0));
        let agreed = self.pledge.agreed_sales.get(&(date, trade.number.0)).copied();
        if agreed.is_some() {
            self.remove(record::AgreedSale(date, trade.number.0));
        }
        // The officers who reverse a trade have not reviewed a claim that the bank lowered since.
        let awaits_officers =
            self.pledge(sale.pledge).is_some_and(|it| self.has_unconfirmed_claim(&it));
        self.change_pledge(sale.pledge, |pledge| {
            pledge.quantity.0 = pledge.quantity.0.saturating_add(quantity.0);
            if let Some(contract_quantity) = agreed {
                return pledge.undo_repayment(sale.share, contract_quantity);
            }
            // The rest of a released claim was paid or given up, so only the share is owed again.
            if pledge.state == PledgeState::Released {
                pledge.claim = pledge.proceeds;
            }
            if !awaits_officers {
                pledge.state = PledgeState::Enforcing;
            }
            pledge.proceeds.0 = pledge.proceeds.0.saturating_sub(sale.share.0);
        });
        let postings = vec![
            less_of(trade.seller, trade.instrument, Position::Registered, quantity),
            more_of(trade.seller, trade.instrument, Position::Pledged, quantity),
        ];
        self.post_and_record(
            PledgeEvent::PledgeRestored { pledge, quantity, amount: sale.share },
            postings,
        );
        self.watch_pledge_now(sale.pledge);
    }
}
