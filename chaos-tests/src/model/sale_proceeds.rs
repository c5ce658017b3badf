//! The proceeds of fully reserved sales, which can back the seller's orders on the same day.

use std::collections::BTreeMap;

use registry_ledger::{AccountId, Chunk, Date, DayState, ParameterName, Scope, Trade};

use super::calendar::day_number;
use super::day::amount;
use super::pre_trade::Reservable;
use super::{Model, Planted};

impl Model {
    pub(super) fn counts_sale_proceeds(&self, date: Date) -> bool {
        self.parameter(ParameterName::SaleProceeds, Scope::All, day_number(date)) == "on"
    }

    pub(super) fn proceeds_expected_by(&self, account: AccountId, what: Reservable) -> i128 {
        let all = self.expected_proceeds.iter();
        all.filter(|it| (it.0, Reservable::Money(it.1)) == (account, what)).map(|it| it.2).sum()
    }

    /// The seller's sales and the buyer's purchases of the day, including a new trade.
    pub(super) fn sums_with(&self, trade: &Trade) -> [(AccountId, Reservable, i128); 2] {
        let Trade { seller, buyer, instrument, buyer_bank, .. } = *trade;
        let all = self.summed_trades.iter().chain([trade]);
        let sales = all.clone().filter(|it| (it.seller, it.instrument) == (seller, instrument));
        let purchases = all.filter(|it| (it.buyer, it.buyer_bank) == (buyer, buyer_bank));
        let sold: i128 = sales.map(|it| i128::from(it.quantity.0)).sum();
        [
            (seller, Reservable::Tonnes(instrument), sold),
            (buyer, Reservable::Money(buyer_bank), purchases.map(amount).sum()),
        ]
    }

    pub(super) fn expect_proceeds(&mut self, chunk: &Chunk) {
        if self.days[&chunk.date].state != DayState::Open || !self.counts_sale_proceeds(chunk.date)
        {
            return;
        }
        let mut totals = BTreeMap::<_, i128>::new();
        for trade in &chunk.trades {
            let [seller_is_covered, buyer_is_covered] =
                self.sums_with(trade).map(|(account, what, sum)| {
                    sum <= self.reserved(account, what).min(self.backing(account, what))
                        && !self.is_frozen(account)
                });
            if seller_is_covered
                && (buyer_is_covered || self.plants(Planted::ProceedsOfUnreservedPurchase))
            {
                *totals.entry((trade.seller, trade.seller_bank)).or_default() += amount(trade);
            }
            self.summed_trades.push(*trade);
        }
        for ((seller, bank), total) in totals {
            let fee = self.cost(Reservable::Money(bank), total) - total;
            self.expected_proceeds.push((seller, bank, total - fee));
            self.note("proceeds: expected");
        }
    }
}
