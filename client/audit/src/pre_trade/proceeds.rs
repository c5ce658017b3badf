//! Audits the proceeds of fully reserved sales, which can back the seller's orders on the same day.

use std::collections::BTreeMap;

use super::add;
use crate::auditor::Auditor;
use crate::cash::fees::fee_rounded_half_up;
use crate::controls::awaited::Awaited;
use crate::journal::code::{CashPart, Instrument, PositionPart};
use crate::journal::event::EventKind;
use crate::journal::trade::TradeLine;
use crate::settlement::day::State;
use crate::state::stored_books::kept;

/// The sums of the trades in the chunks that the open day has accepted.
#[derive(Debug, Clone, Default)]
pub(super) struct AcceptedSums {
    sold_tonnes: BTreeMap<(u64, Instrument), i64>,
    bought_fen: BTreeMap<(u64, u64), i64>,
}

kept!(AcceptedSums: sold_tonnes, bought_fen);

impl Auditor {
    /// Adds up a chunk's trades, and returns the events that must announce their expected proceeds.
    pub(crate) fn expect_proceeds(&mut self, trades: &[TradeLine]) -> Vec<Awaited> {
        let open = self.day.as_ref().filter(|day| day.state == State::Open).map(|day| day.date);
        let Some(date) = open.filter(|date| self.parameters.counts_sale_proceeds(*date)) else {
            return Vec::new();
        };
        let (reserved, mut totals_fen) = (&mut self.controls.reservations, BTreeMap::new());
        for trade in trades {
            let fen = trade.tonnes.saturating_mul(trade.price_fen);
            let (sale, purchase) =
                ((trade.seller, trade.instrument), (trade.buyer, trade.buyer_bank.into()));
            let sold = add(&mut reserved.accepted.sold_tonnes, sale, trade.tonnes);
            let bought = add(&mut reserved.accepted.bought_fen, purchase, fen);
            let available_fen = self.books.fen(purchase.0, purchase.1, CashPart::Available);
            let expected_fen = reserved.expected_fen.get(&purchase).copied().unwrap_or_default();
            // A reservation can exceed the balance, for example after a court has frozen a part of
            // it.
            let is_backed = sold <= self.books.tonnes(sale.0, sale.1, PositionPart::Trading)
                && bought <= available_fen.saturating_add(expected_fen);
            if is_backed
                && reserved.tonnes.get(&sale) >= Some(&sold)
                && reserved.fen.get(&purchase) >= Some(&bought)
                && !self.books.is_frozen(trade.seller)
                && !self.books.is_frozen(trade.buyer)
            {
                add(&mut totals_fen, (trade.seller, u64::from(trade.seller_bank)), fen);
            }
        }
        let fee_bp = self.parameters.trading_fee_bp(date);
        let event = |((account, bank), total): (_, i64)| {
            let fee = fee_rounded_half_up(total.into(), fee_bp);
            let fen = total - i64::try_from(fee).unwrap_or(total);
            Awaited::consequence(EventKind::ProceedsExpected { date, account, bank, fen }, fen)
        };
        totals_fen.into_iter().map(event).collect()
    }
}
