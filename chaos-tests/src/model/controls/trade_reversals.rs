//! Two officers reverse a settled trade after an objection.

use registry_ledger::{Date, Fen, FreePosition, Quantity, Reason, Trade, TradeNumber};

use super::recorded;
use crate::model::compliance::QUANTITY;
use crate::model::day::{Day, Deal, amount};
use crate::model::positions::{Position, fits};
use crate::model::{Model, Outcome, Planted, Refused, check_text, refuse};

const TRADE: &str = "trade_number";

impl Model {
    pub(in crate::model) fn is_reversed(&self, date: Date, number: TradeNumber) -> bool {
        self.controls.reversed_trades.contains(&(date, number))
    }

    /// A day's trades that were delivered and have not been reversed.
    pub(in crate::model) fn lasting_deals<'a>(
        &'a self,
        day: &'a Day,
    ) -> impl Iterator<Item = &'a Deal> {
        let counts_all = self.plants(Planted::ReversedTradeStillCounts);
        let delivered = day.deals.iter().filter(|deal| deal.was_delivered());
        delivered.filter(move |deal| counts_all || !self.is_reversed(day.date, deal.trade.number))
    }

    fn contested_trade(&self, date: Date, number: TradeNumber) -> Result<Trade, Refused> {
        let Some(day) = self.days.get(&date) else { return refuse(Reason::UnknownDay, "date") };
        let Some(deal) = day.deal(number) else { return refuse(Reason::UnknownTrade, TRADE) };
        if !deal.was_delivered() {
            return refuse(Reason::NotReversible, TRADE);
        }
        if self.is_reversed(date, number) {
            return refuse(Reason::AlreadyReversed, TRADE);
        }
        if !day.objected.iter().any(|by| [deal.trade.buyer, deal.trade.seller].contains(by)) {
            return refuse(Reason::UnknownObjection, TRADE);
        }
        Ok(deal.trade)
    }

    pub(super) fn reverse_trade(
        &mut self,
        date: Date,
        number: TradeNumber,
        document: &str,
    ) -> Outcome {
        self.check_thirteenth_rules()?;
        check_text(document, 200, "document")?;
        let trade = self.contested_trade(date, number)?;
        let Trade { buyer, seller, buyer_bank, seller_bank, instrument, .. } = trade;
        let (tonnes, fen) = (i128::from(trade.quantity.0), amount(&trade));
        self.check_open(buyer, TRADE)?;
        self.refuse_frozen(buyer, TRADE)?;
        let has = |position| self.positions.goods(buyer, instrument, position);
        let pending = tonnes.min(has(Position::PendingIn));
        let trading = (tonnes - pending).min(has(Position::Trading));
        let registered = tonnes - pending - trading;
        self.check_tonnes_stay(buyer, instrument, FreePosition::Trading, Quantity(fits(trading)))?;
        if registered > has(Position::Registered) {
            return refuse(Reason::InsufficientHolding, QUANTITY);
        }
        self.check_available(seller, seller_bank, Fen(fits(fen)))?;

        self.post(buyer, instrument, Position::PendingIn, -pending);
        self.post(buyer, instrument, Position::Trading, -trading);
        self.post(buyer, instrument, Position::Registered, -registered);
        self.post(seller, instrument, Position::Trading, tonnes);
        for (account, bank, fen) in [(seller, seller_bank, -fen), (buyer, buyer_bank, fen)] {
            self.positions.post_cash(account, bank, fen);
            // Within one bank, the two sides cancel each other.
            self.banks.get_mut(&bank).expect("the bank of a settled trade").interbank.push(fen);
            if !self.plants(Planted::RefundNotInstructed) {
                self.repo_sides.push((account, bank, fen));
            }
        }
        self.controls.reversed_trades.push((date, number));
        self.note(match buyer_bank == seller_bank {
            true => "reversed trade: within a bank",
            false => "reversed trade: between banks",
        });
        recorded()
    }
}
