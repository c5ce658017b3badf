//! The reserve's loans for single trades, and their repayment when such a trade is reversed.

use registry_ledger::{AccountId, Reason, Trade};

use crate::model::positions::Position;
use crate::model::{Model, Planted, Refused, refuse};

/// The debts and the security that the reversal of one trade ends.
#[derive(Clone, Copy, Debug)]
pub(super) struct Loans {
    pub(super) owed_fen: i128,
    pub(super) owed_tonnes: i128,
    pub(super) locked_tonnes: i128,
    pub(super) locked_fen: i128,
}

impl Model {
    pub(in crate::model) fn note_loans(&mut self, trade: &Trade, tonnes: i128, fen: i128) {
        self.controls.allowance_loans.extend((tonnes > 0).then_some((*trade, tonnes)));
        self.controls.money_loans.extend((fen > 0).then_some((*trade, fen)));
    }

    pub(in crate::model) fn forget_repaid_loans(&mut self) {
        let mut loans = std::mem::take(&mut self.controls.money_loans);
        loans.retain(|(trade, _)| self.claim(trade.buyer, trade.buyer_bank) > 0);
        self.controls.money_loans = loans;
        let mut loans = std::mem::take(&mut self.controls.allowance_loans);
        loans.retain(|(trade, _)| self.debt_in_tonnes(trade.seller, trade.instrument) > 0);
        self.controls.allowance_loans = loans;
    }

    pub(super) fn loans_of(&self, trade: &Trade) -> Loans {
        let book = &self.controls;
        let lent =
            |loans: &[(Trade, i128)]| loans.iter().find(|it| it.0 == *trade).map_or(0, |it| it.1);
        let (fen, tonnes) = (lent(&book.money_loans), lent(&book.allowance_loans));
        let has_collateral = fen > 0 && book.collateral.iter().any(|it| it.trade == *trade);
        let lock = book.proceeds.iter().find(|it| tonnes > 0 && it.trade == *trade);
        Loans {
            owed_fen: fen.min(self.claim(trade.buyer, trade.buyer_bank)),
            owed_tonnes: tonnes.min(self.debt_in_tonnes(trade.seller, trade.instrument).into()),
            locked_tonnes: if has_collateral { trade.quantity.0.into() } else { 0 },
            locked_fen: lock.map_or(0, |it| it.fen),
        }
    }

    /// The account to which the seller returns allowances, if it owes any.
    pub(super) fn lender(&self, loans: Loans) -> Result<Option<AccountId>, Refused> {
        match self.reserve_account().filter(|id| !self.is_closed(*id)) {
            _ if loans.owed_tonnes == 0 => Ok(None),
            None => refuse(Reason::SwitchedOff, ""),
            reserve => Ok(reserve),
        }
    }

    /// Removes a reversed trade's security, and repays its loans with the returned assets.
    pub(super) fn end_loans(&mut self, trade: &Trade, loans: Loans, lender: Option<AccountId>) {
        let Trade { buyer, seller, instrument, .. } = *trade;
        if loans.locked_tonnes > 0 {
            self.post(buyer, instrument, Position::Pledged, -loans.locked_tonnes);
            self.controls.collateral.retain(|it| it.trade != *trade);
            self.note("reversed trade: locked allowances");
        }
        if loans.locked_fen > 0 {
            self.controls.proceeds.retain(|it| it.trade != *trade);
            self.note("reversed trade: locked proceeds");
        }
        if loans.owed_fen > 0 && !self.plants(Planted::ReversalKeepsDebt) {
            self.pay_debt(buyer, trade.buyer_bank, loans.owed_fen);
            self.note("reversed trade: lent money");
        }
        if let Some(lender) = lender {
            self.post(seller, instrument, Position::Trading, -loans.owed_tonnes);
            self.post(lender, instrument, Position::Registered, loans.owed_tonnes);
            self.lent_tonnes.push((seller, instrument, -loans.owed_tonnes));
            self.unlock_repaid_proceeds(seller, instrument);
            self.note("reversed trade: lent allowances");
        }
    }
}
