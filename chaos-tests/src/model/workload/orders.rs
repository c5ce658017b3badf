//! Reservations with order ids, and orders that the proceeds of reserved sales back.

use registry_ledger::{
    AccountId, Asset, Chunk, Command, Date, DayState, ParameterName, PreTradeCommand,
};

use super::calls::last_day;
use super::parameters::switch;
use super::pre_trade::by_exchange;
use super::{Asked, Workload};
use crate::model::Model;
use crate::model::day::amount;
use crate::model::pre_trade::Reservable;

impl Workload {
    pub(super) fn order_call(&mut self, model: &Model) -> Option<Asked> {
        let day = last_day(model)?;
        let is_open = day.state == DayState::Open;
        match self.rng.below(10) {
            0..3 => self.order_release(model, day.date),
            3..7 if !model.counts_sale_proceeds(day.date) => {
                Some((self.officer(), switch(ParameterName::SaleProceeds, "on")))
            }

            _ if is_open || self.rng.chance(5) => {
                let (account, what) = match self.rng.pick(&model.expected_proceeds) {
                    Some((account, bank, _)) => (*account, Reservable::Money(*bank)),
                    None => self.some_reservable(model)?,
                };
                let asset = what.with(self.around(model.largest_order(account, what))?);
                Some(self.order_reservation(day.date, account, asset))
            }
            _ => None,
        }
    }

    /// Chooses among few ids, so that an id is often in use. A few ids are invalid.
    fn order_id(&mut self) -> String {
        match self.rng.below(60) {
            0 => String::new(),
            1 => "order 1".to_owned(),
            2 => "7".repeat(65),
            roll => format!("order-{}", roll % 5),
        }
    }

    fn order_reservation(&mut self, date: Date, account: AccountId, asset: Asset) -> Asked {
        by_exchange(PreTradeCommand::ReserveOrder { date, account, order: self.order_id(), asset })
    }

    /// Reserves for both parties of a trade, sometimes one unit too little, and submits the trade.
    /// The seller then reserves most of its proceeds, or all of them without regard to the fee.
    pub(super) fn reserved_chunk(&mut self, model: &Model) -> Option<Asked> {
        let day = last_day(model).filter(|day| day.state == DayState::Open)?;
        let (date, trade) = (day.date, self.trade(model, day)?);
        let mut calls = Vec::new();
        for (account, what, sum) in model.sums_with(&trade) {
            let missing = sum - model.reserved(account, what);
            let size = i64::try_from(missing).ok()? - i64::from(self.rng.chance(15));
            if size > 0 {
                calls.push(self.order_reservation(date, account, what.with(size)));
            }
        }
        let chunk = Chunk { date, number: day.chunks.len() as u32 + 1, trades: vec![trade] };
        calls.push(("exchange/sh".to_owned(), Command::SubmitTrades(chunk)));
        let money = Reservable::Money(trade.seller_bank);
        let proceeds = amount(&trade) * self.rng.pick(&[8, 10])? / 10;
        let size = i64::try_from(model.largest_order(trade.seller, money) + proceeds).ok()?;
        calls.push(self.order_reservation(date, trade.seller, money.with(size)));
        self.in_a_row(calls)
    }

    fn order_release(&mut self, model: &Model, date: Date) -> Option<Asked> {
        let orders = Vec::from_iter(&model.reserved_orders);
        let ((account, order), (what, size)) = *self.rng.pick(&orders)?;
        let order = if self.rng.chance(90) { order.clone() } else { self.order_id() };
        let part = match self.rng.below(10) {
            0..4 => None,
            4 => Some(self.some_reservable(model)?.1.with(1)),
            _ => Some(what.with(self.around(*size)?)),
        };
        Some(by_exchange(PreTradeCommand::ReleaseOrder { date, account: *account, order, part }))
    }
}
