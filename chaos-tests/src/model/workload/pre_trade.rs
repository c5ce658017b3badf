//! Reservations for orders, their release, and outflows close to the reserved amounts.

use registry_ledger::{
    AccountId, Command, DayState, Fen, FreePosition, PreTradeCommand, Quantity, ReleaseScope,
};

use super::calls::{last_day, last_day_in};
use super::{Asked, Workload};
use crate::model::Model;
use crate::model::day::amount;
use crate::model::pre_trade::Reservable;

pub(super) fn by_exchange(command: PreTradeCommand) -> Asked {
    ("exchange/sh".to_owned(), Command::PreTrade(command))
}

impl Workload {
    pub(super) fn pre_trade_call(&mut self, model: &Model) -> Option<Asked> {
        match self.rng.below(500) {
            0..8 => self.reservation(model),
            8..11 => self.reserved_trade(model),
            11..17 => self.outflow_near_reservation(model),
            17..22 => self.reservation_release(model),
            22..33 => self.order_call(model),
            33..41 => self.reserved_chunk(model),
            _ => None,
        }
    }

    /// Returns a number that is usually at a limit, just above it, or well below it.
    pub(super) fn around(&mut self, limit: i128) -> Option<i64> {
        let choices = [0, limit / 10, limit / 10, limit / 3, limit, limit, limit + 1];
        i64::try_from(*self.rng.pick(&choices)?).ok()
    }

    pub(super) fn some_reservable(&mut self, model: &Model) -> Option<(AccountId, Reservable)> {
        let what = match self.rng.chance(50) {
            true => Reservable::Tonnes(self.some_instrument(model)?),
            false => Reservable::Money(self.some_bank(model)?),
        };
        Some((self.some_account(model)?, what))
    }

    fn reservation(&mut self, model: &Model) -> Option<Asked> {
        let day = last_day(model).filter(|it| it.state == DayState::Open || self.rng.chance(10))?;
        let has_assets = |(account, what): &_| model.largest_order(*account, *what) > 0;
        let (account, what) =
            (0..4).find_map(|_| self.some_reservable(model).filter(has_assets))?;
        let asset = what.with(self.around(model.largest_order(account, what))?);
        Some(by_exchange(PreTradeCommand::Reserve { date: day.date, account, asset }))
    }

    /// Reserves for both parties, and then settles their trade immediately.
    fn reserved_trade(&mut self, model: &Model) -> Option<Asked> {
        let day = last_day_in(model, &[DayState::Open])?;
        let (date, trade) = (day.date, self.trade(model, &day)?);
        let tonnes = trade.quantity.0.checked_add(self.rng.between(0, 2))?;
        let sale = Reservable::Tonnes(trade.instrument).with(tonnes);
        let purchase = Reservable::Money(trade.buyer_bank).with(amount(&trade).try_into().ok()?);
        self.in_a_row(vec![
            by_exchange(PreTradeCommand::Reserve { date, account: trade.seller, asset: sale }),
            by_exchange(PreTradeCommand::Reserve { date, account: trade.buyer, asset: purchase }),
            ("exchange/sh".to_owned(), Command::SettleTrade { date, trade }),
        ])
    }

    fn outflow_near_reservation(&mut self, model: &Model) -> Option<Asked> {
        let (account, what, _) = *self.rng.pick(&model.reservations)?;
        let size = model.unreserved(account, what) + i128::from(self.rng.chance(80));
        let size = i64::try_from(size.max(1)).ok()?;
        let command = match what {
            Reservable::Tonnes(instrument) => {
                let (from, quantity) = (FreePosition::Trading, Quantity(size));
                Command::MoveHolding { account, instrument, from, quantity }
            }
            Reservable::Money(bank) if self.rng.chance(50) => {
                Command::RequestWithdrawal { account, bank, amount: Fen(size) }
            }
            Reservable::Money(bank) => {
                Command::ChargeFee { account, bank, amount: Fen(size), document: self.document() }
            }
        };
        Some((self.officer(), command))
    }

    fn reservation_release(&mut self, model: &Model) -> Option<Asked> {
        let (account, what) = match self.rng.pick(&model.reservations) {
            Some((account, what, _)) => (*account, *what),
            None if self.rng.chance(10) => self.some_reservable(model)?,
            None => return None,
        };
        let date = if self.rng.chance(95) { last_day(model)?.date } else { self.some_date(model)? };
        let scope = match self.rng.below(10) {
            0 => ReleaseScope::AllAccounts,
            1 => ReleaseScope::Account(self.some_account(model)?),
            2 | 3 => ReleaseScope::Account(account),
            _ => {
                ReleaseScope::Part(account, what.with(self.around(model.reserved(account, what))?))
            }
        };
        let (exchange, command) = by_exchange(PreTradeCommand::Release { date, scope });
        Some((if self.rng.chance(70) { exchange } else { self.officer() }, command))
    }
}
