//! Trades that two officers rebook or add after their day was finalized.

use std::collections::BTreeMap;

use registry_ledger::{Date, DayState, Fen, Reason, Trade, TradeKind, TradeNumber, TradeStatus};

use super::recorded;
use crate::model::calendar::day_number;
use crate::model::day::{Deal, amount};
use crate::model::instructions::Party;
use crate::model::positions::{Position, fits};
use crate::model::restrictions::Sale;
use crate::model::stream::Before;
use crate::model::{Model, Outcome, Refused, check_text, refuse};

const TRADE: &str = "trade_number";

impl Model {
    pub(super) fn corrected(&self, date: Date, number: TradeNumber) -> Option<usize> {
        let all = &self.controls.corrected_trades;
        all.iter().position(|(of, deal)| (*of, deal.trade.number) == (date, number))
    }

    pub(super) fn check_correctable(&self, date: Date) -> Result<(), Refused> {
        match self.days.keys().any(|later| day_number(*later) > day_number(date) + 366) {
            true => refuse(Reason::NotReversible, "date"),
            false => Ok(()),
        }
    }

    pub(super) fn correct_trade(
        &mut self,
        date: Date,
        number: TradeNumber,
        after: Option<Trade>,
        document: &str,
    ) -> Outcome {
        check_text(document, 200, "document")?;
        let day = self.day_in(date, &[DayState::Final])?;
        self.check_correctable(date)?;
        let before = self.lasting_deals(day).map(|it| it.trade).find(|it| it.number == number);
        let place = self.corrected(date, number);
        if let Some(original) = before.filter(|_| place.is_none()) {
            let loans = self.loans_of(&original);
            let is_collateral =
                self.controls.collateral_sales.iter().any(|it| it.trade == original);
            if loans.owed_fen > 0 || loans.owed_tonnes > 0 || is_collateral {
                return refuse(Reason::NotReversible, TRADE);
            }
        }
        if before == after {
            return refuse(Reason::TradeDuplicate, "trade.trade_number");
        }
        if let Some(trade) = &after {
            let mut others = Before::of(day, Some(number));
            others.known.remove(&number);
            others
                .auctioned
                .retain(|it| !self.controls.reversed_trades.contains(&(date, it.number)));
            let added = self.controls.corrected_trades.iter().filter(|(of, _)| *of == date);
            let is_other = |it: &Trade| it.kind == TradeKind::Auction && it.number != number;
            others.auctioned.extend(added.map(|(_, deal)| deal.trade).filter(is_other));
            self.check_trade(day, &others, trade, Sale::Voluntary, "trade")?;
        }
        let changes = before.map(|it| (it, -1)).into_iter().chain(after.map(|it| (it, 1)));
        let fees = |model: &Self, party| model.fee_of_day(party, &model.days[&date]);
        let parties = before.iter().chain(&after).flat_map(|it| [it.buyer, it.seller]);
        let earlier_fees: BTreeMap<_, _> = parties.map(|it| (it, fees(self, it))).collect();
        self.move_difference(&changes.collect::<Vec<_>>())?;

        match place {
            Some(place) => drop(self.controls.corrected_trades.remove(place)),
            None => self.controls.reversed_trades.extend(before.map(|_| (date, number))),
        }
        let deal = |trade| (date, Deal { trade, status: TradeStatus::Delivered, immediate: true });
        self.controls.corrected_trades.extend(after.map(deal));
        for (party, earlier) in earlier_fees {
            if self.fees_paid_through.get(&party) >= Some(&date) {
                self.adjust_fees(party, fees(self, party) - earlier);
            }
        }
        recorded()
    }

    fn move_difference(&mut self, changes: &[(Trade, i128)]) -> Result<(), Refused> {
        let (mut goods, mut money) = (BTreeMap::new(), BTreeMap::new());
        for &(trade, sign) in changes {
            let sides =
                [(trade.buyer, trade.buyer_bank, sign), (trade.seller, trade.seller_bank, -sign)];
            for (account, bank, buys) in sides {
                self.check_open(account, TRADE)?;
                self.refuse_frozen(account, TRADE)?;
                *goods.entry((account, trade.instrument)).or_insert(0) +=
                    buys * i128::from(trade.quantity.0);
                *money.entry((account, bank)).or_insert(0) -= buys * amount(&trade);
            }
        }
        let mut moves = Vec::new();
        for ((buyer, instrument), tonnes) in goods {
            if tonnes < 0 {
                let parts =
                    self.parts_from_buyer(&Trade { buyer, instrument, ..changes[0].0 }, -tonnes)?;
                moves.extend(parts.map(|(position, part)| (buyer, instrument, position, -part)));
            } else {
                moves.push((buyer, instrument, Position::Trading, tonnes));
            }
        }
        money.retain(|_, fen| *fen != 0);
        for (&(account, bank), fen) in money.iter().filter(|(_, fen)| **fen < 0) {
            self.check_available(account, bank, Fen(fits(-fen)))?;
        }

        for (account, instrument, position, tonnes) in moves.into_iter().filter(|it| it.3 != 0) {
            self.post(account, instrument, position, tonnes);
        }
        let mut sides = Vec::new();
        for ((account, bank), fen) in money {
            self.positions.post_cash(account, bank, fen);
            self.banks.get_mut(&bank).expect("the bank of a trade").interbank.push(fen);
            sides.push((Party::Account(account), bank, fen));
        }
        self.instruct_sides(&sides);
        Ok(())
    }
}
