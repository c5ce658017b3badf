//! Two officers reverse a settled trade after an objection.

use registry_ledger::{Date, Fen, FreePosition, Quantity, Reason, Trade, TradeNumber};

use super::recorded;
use crate::model::compliance::QUANTITY;
use crate::model::day::{Day, Deal, amount};
use crate::model::instructions::Party;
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
        let corrected = self.controls.corrected_trades.iter().filter(|(date, _)| *date == day.date);
        delivered
            .filter(move |deal| counts_all || !self.is_reversed(day.date, deal.trade.number))
            .chain(corrected.map(|(_, deal)| deal))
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
            self.check_correctable(date)?;
        }
        Ok(deal.trade)
    }

    pub(super) fn reverse_trade(
        &mut self,
        date: Date,
        number: TradeNumber,
        document: &str,
    ) -> Outcome {
        check_text(document, 200, "document")?;
        if self.corrected(date, number).is_some() {
            return self.correct_trade(date, number, None, document);
        }
        let trade = self.contested_trade(date, number)?;
        let Trade { buyer, seller, buyer_bank, seller_bank, instrument, .. } = trade;
        let (tonnes, fen) = (i128::from(trade.quantity.0), amount(&trade));
        let loans = self.loans_of(&trade);
        let sale = self.controls.collateral_sales.iter().find(|it| it.trade == trade).copied();
        let from_seller = fen - sale.map_or(0, |it| it.share);
        let from_available = from_seller - loans.locked_fen;
        let parts = self.parts_from_buyer(&trade, tonnes - loans.locked_tonnes)?;
        self.check_open(seller, "account_id")?;
        self.refuse_frozen(seller, "account_id")?;
        if from_available > 0 {
            self.check_available(seller, seller_bank, Fen(fits(from_available)))?;
        }
        sale.iter().try_for_each(|sale| self.check_sale_reversible(sale))?;
        let lender = self.lender(loans)?;

        for (position, part) in parts {
            self.post(buyer, instrument, position, -part);
        }
        self.post(seller, instrument, Position::Trading, tonnes);
        self.positions.post_cash(seller, seller_bank, -from_available);
        self.positions.post_cash(buyer, buyer_bank, fen);
        for (bank, fen) in [(seller_bank, -fen), (buyer_bank, fen)] {
            // Within one bank, the two sides cancel each other.
            self.banks.get_mut(&bank).expect("the bank of a settled trade").interbank.push(fen);
        }
        let mut sides = vec![
            (Party::Account(seller), seller_bank, -from_seller),
            (Party::Account(buyer), buyer_bank, fen),
        ];
        if let Some(sale) = sale {
            sides.push((sale.creditor(), seller_bank, -sale.share));
            self.restore_pledge(&sale);
        }
        if !self.plants(Planted::RefundNotInstructed) {
            self.instruct_sides(&sides);
        }
        self.end_loans(&trade, loans, lender);
        self.mark_reversed(date, &trade);
        self.note(match buyer_bank == seller_bank {
            true => "reversed trade: within a bank",
            false => "reversed trade: between banks",
        });
        recorded()
    }

    /// The tonnes that the buyer gives back from each of its free positions.
    pub(super) fn parts_from_buyer(
        &self,
        trade: &Trade,
        tonnes: i128,
    ) -> Result<[(Position, i128); 3], Refused> {
        let Trade { buyer, instrument, .. } = *trade;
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
        Ok([
            (Position::PendingIn, pending),
            (Position::Trading, trading),
            (Position::Registered, registered),
        ])
    }

    /// Takes a trade out of its day's sums, and credits the fees that were already charged for it.
    fn mark_reversed(&mut self, date: Date, trade: &Trade) {
        let fee = |model: &Self, party| model.fee_of_day(party, &model.days[&date]);
        let before = [trade.buyer, trade.seller].map(|party| (party, fee(self, party)));
        self.controls.reversed_trades.push((date, trade.number));
        for (party, charged) in before {
            if self.fees_paid_through.get(&party) >= Some(&date) {
                self.adjust_fees(party, fee(self, party) - charged);
            }
        }
    }
}
