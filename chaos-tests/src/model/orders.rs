//! Reservations that name an order of the exchange.

use std::collections::BTreeMap;

use registry_ledger::{AccountId, Asset, Date, Ledger, Reason};

use super::compare::{Difference, same};
use super::pre_trade::Reservable;
use super::{Model, Planted, Refused, check_request_id, refuse};

const ORDER: &str = "order_id";

fn order_key(account: AccountId, order: &str) -> Result<(AccountId, String), Refused> {
    check_request_id(order).or_else(|_| refuse(Reason::Malformed, ORDER))?;
    Ok((account, order.to_owned()))
}

impl Model {
    pub(super) fn reserve_order(
        &mut self,
        date: Date,
        account: AccountId,
        order: &str,
        asset: Asset,
    ) -> Result<(), Refused> {
        let key = order_key(account, order)?;
        if self.reserved_orders.contains_key(&key) {
            return refuse(Reason::OrderExists, ORDER);
        }
        if self.reserved_orders.keys().filter(|(of, _)| *of == account).count() >= 10_000 {
            return refuse(Reason::TooManyRequests, ORDER);
        }
        self.reserve(date, account, asset)?;
        self.reserved_orders.insert(key, Reservable::of(asset));
        Ok(())
    }

    pub(super) fn release_order(
        &mut self,
        date: Date,
        account: AccountId,
        order: &str,
        part: Option<Asset>,
    ) -> Result<(), Refused> {
        let key = order_key(account, order)?;
        self.reserving_accounts(date)?;
        let Some(&(what, reserved)) = self.reserved_orders.get(&key) else {
            return refuse(Reason::NotReserved, ORDER);
        };
        let (named, size) = part.map_or(Ok((what, reserved)), |it| self.check_reservable(it))?;
        if named != what || size > reserved {
            return refuse(Reason::NotReserved, ORDER);
        }
        self.reservations.push((account, what, -size));
        self.reserved_orders.insert(key, (what, reserved - size));
        self.reserved_orders.retain(|_, (_, left)| *left > 0);
        Ok(())
    }

    pub(super) fn reserved_without_order(&self, account: AccountId, what: Reservable) -> i128 {
        let all =
            self.reserved_orders.iter().filter(|_| !self.plants(Planted::OrderReleasedWithoutId));
        let own = all.filter(|((of, _), (asset, _))| (*of, *asset) == (account, what));
        self.reserved(account, what) - own.map(|(_, (_, size))| size).sum::<i128>()
    }
}

pub(super) fn compare_orders(model: &Model, ledger: &Ledger) -> Result<(), Difference> {
    let mut found = BTreeMap::new();
    for account in (1..=model.last_account().0).map(AccountId) {
        for it in ledger.orders_of(account) {
            found.insert((account, it.order.clone()), Reservable::of(it.asset));
        }
    }
    same(|| "reservations of orders".to_owned(), &model.reserved_orders, &found)
}
