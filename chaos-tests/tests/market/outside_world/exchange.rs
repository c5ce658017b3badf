//! The exchange's own books, which follow from the contracts that the firms have made.

use std::collections::BTreeMap;

use anyhow::Result;
use registry_client::amount::parse_fen;
use registry_client::proto::Trade;

use super::bank::{Amounts, Owner};

/// A sale of allowances, with the money of third parties.
#[derive(Clone, Debug)]
pub(super) struct Deal {
    pub(super) trade: Trade,
    /// The part of the price that the reserve lent to the buyer.
    pub(super) lent_fen: i64,
    /// The part of the price that went to the seller's pledgee.
    pub(super) claimed_fen: i64,
}

impl Deal {
    pub(super) fn plain(trade: Trade) -> Self {
        Self { trade, lent_fen: 0, claimed_fen: 0 }
    }

    pub(super) fn amount_fen(&self) -> Result<i64> {
        Ok(self.trade.quantity_tco2e * parse_fen(&self.trade.price_yuan)?)
    }
}

pub(super) struct Exchange {
    /// Each account's allowances.
    pub(super) tonnes: BTreeMap<u64, i64>,
    /// The payments that the banks have yet to execute.
    pub(super) due: Amounts,
}

impl Exchange {
    pub(super) fn book(&mut self, deal: &Deal) -> Result<()> {
        self.post(deal, 1)
    }

    pub(super) fn reverse(&mut self, deal: &Deal) -> Result<()> {
        self.post(deal, -1)
    }

    fn post(&mut self, deal: &Deal, sign: i64) -> Result<()> {
        let trade = &deal.trade;
        *self.tonnes.entry(trade.buyer_account).or_default() += sign * trade.quantity_tco2e;
        *self.tonnes.entry(trade.seller_account).or_default() -= sign * trade.quantity_tco2e;
        let [buyer, seller] = [trade.buyer_account, trade.seller_account].map(Owner::Firm);
        self.due.transfer(Owner::Reserve(trade.buyer_bank), buyer, sign * deal.lent_fen);
        self.due.transfer(buyer, seller, sign * deal.amount_fen()?);
        self.due.transfer(seller, Owner::Proceeds(trade.seller_bank), sign * deal.claimed_fen);
        Ok(())
    }
}
