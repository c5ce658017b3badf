//! Sales of collateral, and the pledges that their reversals restore.

use registry_ledger::{AccountId, Fen, PledgeId, PledgeState, Quantity, Reason, Trade};

use crate::model::instructions::Party;
use crate::model::positions::{Position, fits};
use crate::model::{Model, Planted, Refused, refuse};

#[derive(Clone, Copy, Debug)]
pub(in crate::model) struct CollateralSale {
    pub(in crate::model) trade: Trade,
    pledge: PledgeId,
    /// The part of the trade's amount that paid the claim.
    pub(super) share: i128,
    /// The insurer that received the share instead of the bank.
    insurer: Option<AccountId>,
    /// The unsold collateral that the sale released.
    released: i128,
}

impl CollateralSale {
    pub(super) fn creditor(&self) -> Party {
        self.insurer.map_or(Party::Proceeds, Party::Account)
    }
}

impl Model {
    pub(in crate::model) fn note_collateral_sale(
        &mut self,
        pledge: PledgeId,
        trade: &Trade,
        share: i128,
        released: i128,
    ) {
        let (trade, insurer) = (*trade, self.paying_insurer(pledge));
        let sale = CollateralSale { trade, pledge, share, insurer, released };
        self.controls.collateral_sales.push(sale);
    }

    pub(super) fn check_sale_reversible(&self, sale: &CollateralSale) -> Result<(), Refused> {
        let Trade { seller, seller_bank: bank, instrument, .. } = sale.trade;
        self.refuse_stay(self.contract(sale.pledge)?)?;
        if self.paying_insurer(sale.pledge) != sale.insurer {
            return refuse(Reason::ClaimTakenOver, "trade_number");
        }
        if sale.released > 0 {
            self.check_registered(seller, instrument, Quantity(fits(sale.released)))?;
        }
        if let Some(insurer) = sale.insurer {
            self.check_available(insurer, bank, Fen(fits(sale.share)))?;
        } else if self.proceeds(bank) < sale.share {
            return refuse(Reason::InsufficientCash, "trade_number");
        }
        Ok(())
    }

    /// Takes the share from the creditor, and pledges the sold and the released allowances again.
    pub(super) fn restore_pledge(&mut self, sale: &CollateralSale) {
        let Trade { seller, seller_bank: bank, instrument, quantity, .. } = sale.trade;
        match sale.insurer {
            Some(insurer) => self.positions.post_cash(insurer, bank, -sale.share),
            None => self.pledges.proceeds.push((bank, -sale.share)),
        }
        if self.plants(Planted::ReversedSaleFreesCollateral) {
            return;
        }
        self.shift(seller, instrument, quantity.0.into(), (Position::Trading, Position::Pledged));
        self.shift(seller, instrument, sale.released, (Position::Registered, Position::Pledged));
        let contract = self.change(sale.pledge);
        if contract.state == PledgeState::Released {
            contract.claim = contract.brought.iter().sum();
        }
        contract.state = PledgeState::Enforcing;
        contract.tonnes += i128::from(quantity.0) + sale.released;
        contract.brought.push(-sale.share);
        self.note("reversed trade: sale of collateral");
    }
}
