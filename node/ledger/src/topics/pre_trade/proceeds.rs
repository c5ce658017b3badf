//! Lets the proceeds of a sale back the seller's later purchases, if the parameter `sale-proceeds`
//! is on.
//!
//! Trades are delivered in their order of acceptance. A sale is therefore sure to be paid before a
//! later purchase if each party's reservation covers all of its trades up to that sale.

use std::collections::BTreeMap;

use super::{PreTradeEvent, record};
use crate::base::types::{AccountId, BankId, Fen, Quantity, Trade};
use crate::entry::Chunk;
use crate::ledger::Ledger;
use crate::topics::cash::fee::fee_on;

impl Ledger {
    /// Counts the proceeds of the fully reserved trades in a chunk that has just been accepted.
    pub(crate) fn expect_proceeds(&mut self, chunk: &Chunk) {
        let date = chunk.date;
        if !self.counts_sale_proceeds(date) || self.day_for_trades(date).is_err() {
            return;
        }
        // No sum can overflow, because the day's total was checked when the chunk was accepted.
        let mut proceeds: BTreeMap<_, i64> = BTreeMap::new();
        for trade in &chunk.trades {
            if self.count_against_reservations(trade) && !self.is_delivery_blocked(trade) {
                let sum = proceeds.entry((trade.seller, trade.seller_bank)).or_default();
                *sum = sum.saturating_add(trade.amount().unwrap_or_default().0);
            }
        }
        for ((account, bank), gross) in proceeds {
            let fee = fee_on(gross.into(), self.trading_fee(date)).unwrap_or_default();
            let amount = Fen(gross.saturating_sub(fee.0));
            let total = self.expected_proceeds(account, bank).0.saturating_add(amount.0);
            self.put(record::ExpectedProceeds(account, bank), Fen(total));
            self.record(
                PreTradeEvent::ProceedsExpected { date, account, bank, amount },
                Vec::new(),
            );
        }
    }

    /// Adds a trade to its parties' totals, and returns whether their reservations cover both totals.
    fn count_against_reservations(&mut self, trade: &Trade) -> bool {
        let Trade { seller, buyer, buyer_bank, instrument, .. } = *trade;
        let sold = self.pre_trade.accepted_sales.get(&(seller, instrument)).map_or(0, |it| it.0);
        let paid = self.pre_trade.accepted_purchases.get(&(buyer, buyer_bank)).map_or(0, |it| it.0);
        let sold = Quantity(sold.saturating_add(trade.quantity.0));
        let paid = Fen(paid.saturating_add(trade.amount().unwrap_or_default().0));
        self.put(record::AcceptedSales(seller, instrument), sold);
        self.put(record::AcceptedPurchases(buyer, buyer_bank), paid);
        // A court's freeze can leave an account with less than it has reserved.
        let tradable = self.holding_of(seller, instrument).trading;
        let expected = self.expected_proceeds(buyer, buyer_bank);
        let money = Fen(self.cash_of(buyer, buyer_bank).available.0.saturating_add(expected.0));
        sold <= self.reserved_quantity(seller, instrument).min(tradable)
            && paid <= self.reserved_amount(buyer, buyer_bank).min(money)
    }

    pub(crate) fn expected_proceeds(&self, account: AccountId, bank: BankId) -> Fen {
        self.pre_trade.expected_proceeds.get(&(account, bank)).copied().unwrap_or_default()
    }

    /// Removes all expected proceeds, and returns the accounts that had some.
    pub(super) fn forget_expected_proceeds(&mut self) -> Vec<AccountId> {
        let keys: Vec<_> = self.pre_trade.expected_proceeds.keys().copied().collect();
        for (account, bank) in &keys {
            self.remove(record::ExpectedProceeds(*account, *bank));
        }
        keys.into_iter().map(|(account, _)| account).collect()
    }

    /// Removes the totals of a day's accepted trades, after their delivery.
    pub(super) fn forget_accepted_totals(&mut self) {
        while let Some(&(account, instrument)) = self.pre_trade.accepted_sales.keys().next() {
            self.remove(record::AcceptedSales(account, instrument));
        }
        while let Some(&(account, bank)) = self.pre_trade.accepted_purchases.keys().next() {
            self.remove(record::AcceptedPurchases(account, bank));
        }
    }
}
