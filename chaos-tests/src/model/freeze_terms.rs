//! The terms that a freeze can have: an amount of money, a position in a queue, and a last day.

use registry_ledger::{AccountId, BankId, Date, Fen, FreezeId, FreezeTarget, LedgerTime, Reason};

use super::calendar::{DAY_MS, beijing_day, beijing_midnight_ms, day_number};
use super::freezes::Order;
use super::positions::Position;
use super::registration::check_positive;
use super::{Model, Outcome, Planted, Refused, check_text, refuse};

const AMOUNT: &str = "amount_yuan";

/// Whether two targets name the same allowances or the same money, in any quantity.
fn is_same_asset(one: FreezeTarget, other: FreezeTarget) -> bool {
    let asset = |target| match target {
        FreezeTarget::Tonnes { account, instrument, .. } => Some((account, Some(instrument), None)),
        FreezeTarget::Money { account, bank, .. } => Some((account, None, Some(bank))),
        FreezeTarget::Account { .. } | FreezeTarget::Pledge { .. } => None,
    };
    asset(one).is_some() && asset(one) == asset(other)
}

impl Model {
    /// The tonnes or fen of a target's asset that the freezes in force hold.
    pub(super) fn held_by_freezes(&self, target: FreezeTarget) -> i128 {
        let same = self.standing().into_iter().filter(|it| is_same_asset(it.target, target));
        same.map(Order::held).sum()
    }

    /// The frozen money of the accounts and banks that `is_wanted` selects.
    pub(super) fn frozen_money(&self, is_wanted: impl Fn(AccountId, BankId) -> bool) -> i128 {
        let money = |order: &Order| match order.target {
            FreezeTarget::Money { account, bank, .. } if is_wanted(account, bank) => order.money,
            _ => 0,
        };
        self.standing().into_iter().map(money).sum()
    }

    /// Gives the tonnes or fen that a freeze has released to the freezes that queue for them.
    pub(super) fn pass_to_queue(&mut self, target: FreezeTarget, mut released: i128) {
        let queue = self.standing().into_iter().filter(|it| is_same_asset(it.target, target));
        let mut queue: Vec<Order> = queue.cloned().collect();
        if self.plants(Planted::NewestFreezeServedFirst) {
            queue.reverse();
        }
        for mut order in queue {
            let share = order.missing.min(released);
            if share == 0 {
                continue;
            }
            released -= share;
            order.missing -= share;
            self.take_free(&mut order, share);
            self.note(match target {
                FreezeTarget::Money { .. } => "queue: money advances",
                _ => "queue: allowances advance",
            });
            let index = order.id.0 as usize - 1;
            self.orders[index] = order;
        }
    }

    /// Moves free tonnes or fen of the order's asset into the order.
    pub(super) fn take_free(&mut self, order: &mut Order, count: i128) {
        match order.target {
            FreezeTarget::Tonnes { account, instrument, .. } => {
                let has = |position| self.positions.goods(account, instrument, position);
                let registered = match self.plants(Planted::TradingFrozenFirst) {
                    true => count - count.min(has(Position::Trading)),
                    false => count.min(has(Position::Registered)),
                };
                let trading = count - registered;
                for (from, tonnes) in
                    [(Position::Registered, registered), (Position::Trading, trading)]
                {
                    self.shift(account, instrument, tonnes, (from, Position::Frozen));
                }
                order.registered += registered;
                order.trading += trading;
            }
            FreezeTarget::Money { account, bank, .. } => {
                self.positions.post_cash(account, bank, -count);
                order.money += count;
            }
            FreezeTarget::Account { .. } | FreezeTarget::Pledge { .. } => {}
        }
    }

    pub(super) fn pay_frozen_money(
        &mut self,
        id: FreezeId,
        amount: Fen,
        payee: &str,
        document: &str,
    ) -> Outcome {
        let order = self.order_in_force(id)?;
        check_positive(amount.0, AMOUNT)?;
        let fen = i128::from(amount.0);
        let bank = match order.target {
            FreezeTarget::Money { bank, .. } if fen <= order.money => bank,
            _ => return refuse(Reason::InsufficientCash, AMOUNT),
        };
        check_text(payee, 200, "payee")?;
        check_text(document, 200, "document")?;
        self.orders[id.0 as usize - 1].money -= fen;
        self.pay_out(bank, fen);
        Ok(order.receipt())
    }

    pub(super) fn check_last_day(&self, last_day: Date) -> Result<(), Refused> {
        match day_number(last_day) - beijing_day(self.now) {
            0..=1_096 => Ok(()),
            _ => refuse(Reason::OutOfRange, "expires_on_date"),
        }
    }

    pub(super) fn renew(&mut self, id: FreezeId, last_day: Date, document: &str) -> Outcome {
        let order = self.order_in_force(id)?;
        self.check_last_day(last_day)?;
        check_text(document, 200, "document")?;
        self.orders[id.0 as usize - 1].last_day = Some(last_day);
        Ok(order.receipt())
    }

    /// The midnight at which the next freeze expires.
    pub(super) fn next_freeze_end(&self) -> Option<LedgerTime> {
        let first = self.standing().into_iter().filter_map(|order| order.last_day).min()?;
        Some(LedgerTime(beijing_midnight_ms(first) + DAY_MS))
    }

    pub(super) fn expire_freezes(&mut self) {
        let today = beijing_day(self.now) + i64::from(self.plants(Planted::FreezeExpiresEarly));
        let dated = self.standing().into_iter().filter_map(|it| Some((it.last_day?, it.id)));
        let mut expired: Vec<_> = dated.filter(|(last, _)| day_number(*last) < today).collect();
        expired.sort_unstable();
        for (_, id) in expired {
            self.end_order(id);
            self.note("freeze: expired");
        }
    }
}
