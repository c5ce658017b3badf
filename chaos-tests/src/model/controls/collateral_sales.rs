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
    /// The contract quantity that an agreed sale removed. `None` for an enforced sale.
    removed: Option<i128>,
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
        removed: Option<i128>,
    ) {
        let (trade, insurer) = (*trade, self.paying_insurer(pledge));
        let sale = CollateralSale { trade, pledge, share, insurer, released, removed };
        self.controls.collateral_sales.push(sale);
    }

    pub(super) fn check_sale_reversible(&self, sale: &CollateralSale) -> Result<(), Refused> {
        let Trade { seller, seller_bank: bank, instrument, .. } = sale.trade;
        let contract = self.contract(sale.pledge)?;
        self.refuse_stay(contract)?;
        let is_repaid = contract.state == PledgeState::Released;
        let debt = sale.share + if is_repaid { 0 } else { contract.terms.principal.0.into() };
        let is_unsecured =
            self.controls.ceilings.get(&sale.pledge).is_some_and(|it| debt > it.0.into());
        if sale.removed.is_some()
            && (is_unsecured
                || contract.loan.pending.iter().any(|it| it.amendment.early_default.is_some())
                || contract.claim > 0
                || contract.pledgee != bank
                || contract.instrument != instrument)
        {
            return refuse(Reason::NotReversible, "trade_number");
        }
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
        contract.tonnes += i128::from(quantity.0) + sale.released;
        if let Some(removed) = sale.removed {
            let is_released = contract.state == PledgeState::Released;
            contract.terms.principal =
                Fen(fits(sale.share) + if is_released { 0 } else { contract.terms.principal.0 });
            contract.agreed_tonnes = contract.tonnes.min(contract.agreed_tonnes + removed);
            contract.state =
                if contract.recognised() { contract.state } else { PledgeState::Active };
            (contract.loan.pending, contract.loan.before_repayment) = (None, None);
            let shares = &mut contract.loan.sale_proceeds;
            let last = (0..shares.len()).rfind(|place| i128::from(shares[*place].0) == sale.share);
            shares.remove(last.expect("the sale was noted"));
            return self.watch(sale.pledge);
        }
        if contract.state == PledgeState::Released {
            contract.claim = contract.brought.iter().sum();
        }
        if !contract.has_doubtful_claim() {
            contract.state = PledgeState::Enforcing;
        }
        contract.brought.push(-sale.share);
        self.note("reversed trade: sale of collateral");
    }
}
