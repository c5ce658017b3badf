//! Checks trades that settle immediately under strict controls. They must not use assets that
//! undelivered trades need, and an enforcement sale must not be below the minimum price.

use std::collections::BTreeMap;

use registry_wording::text;

use crate::auditor::Auditor;
use crate::finding::{CheckResult, Violation, between, label};
use crate::journal::code::{CashPart, PositionPart};
use crate::journal::event::Event;
use crate::journal::trade::TradeLine;

impl Auditor {
    /// Checks that immediately settled trades leave enough allowances and money for the day's
    /// undelivered trades. Called after the trades are booked.
    ///
    /// An enforcement sale takes pledged allowances, so it does not reduce the seller's `trading`
    /// position.
    pub(crate) fn check_immediate_trades(
        &self,
        event: &Event,
        trades: &[TradeLine],
        is_enforced: bool,
    ) -> CheckResult {
        let Some(day) = self.day.as_ref().filter(|_| self.has_further_controls(event)) else {
            return Ok(());
        };
        let (mut needed_fen, mut needed_tonnes) = (BTreeMap::new(), BTreeMap::new());
        for trade in day.waiting() {
            let tonnes = i128::from(trade.tonnes);
            *needed_fen.entry((trade.buyer, trade.buyer_bank)).or_default() +=
                tonnes * i128::from(trade.price_fen);
            *needed_tonnes.entry((trade.seller, trade.instrument)).or_default() += tonnes;
        }
        for &TradeLine { buyer, buyer_bank, seller, instrument, price_fen, .. } in trades {
            let fen = self.books.fen(buyer, buyer_bank.into(), CashPart::Available);
            check_spared(buyer, needed_fen.get(&(buyer, buyer_bank)), fen)?;
            if is_enforced {
                let close_fen = day.last_closes_fen.get(&instrument).copied().unwrap_or_default();
                let band = self.parameters.block_band_fen(instrument, close_fen, day.date.days());
                between("price of an enforcement sale, in fen", (band.0, i64::MAX), price_fen)?;
            } else {
                let tonnes = self.books.tonnes(seller, instrument, PositionPart::Trading);
                check_spared(seller, needed_tonnes.get(&(seller, instrument)), tonnes)?;
            }
        }
        Ok(())
    }
}

fn check_spared(account: u64, needed: Option<&i128>, left: i64) -> CheckResult {
    let Some(needed) = needed.filter(|needed| **needed > left.into()) else { return Ok(()) };
    let what = label!("balance that account {account} has left for its undelivered trades");
    Err(Violation::new(what, text!("{needed} or more"), left))
}
