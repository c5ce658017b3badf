//! Audits the parts of reservations that belong to named orders.

use std::collections::BTreeMap;

use super::add;
use crate::finding::{CheckResult, Violation, between, label, same};
use crate::journal::code::Instrument;
use crate::state::stored_books::kept;

const MAX_ORDERS_PER_ACCOUNT: usize = 10_000;
const MAX_ID_BYTES: usize = 64;

/// A reserved asset: either an instrument and the bank 0, or no instrument and a bank.
pub(super) type Asset = (Option<Instrument>, u64);

/// An account's orders by id, each with its reserved tonnes or fen.
type AccountOrders = BTreeMap<String, (Asset, i64)>;

#[derive(Debug, Clone, Default)]
pub(super) struct Orders {
    pub(super) by_account: BTreeMap<u64, AccountOrders>,
    /// The sum of the orders in each reservation.
    totals: BTreeMap<(u64, Asset), i64>,
    /// The latest change of a reservation, which the next event may assign to an order.
    last_change: (Asset, i64),
    /// The orders that the latest change ended, because it released the whole reservation.
    just_ended: AccountOrders,
}

kept!(Orders: by_account, totals; without last_change, just_ended);

impl Orders {
    pub(super) fn total(&self, account: u64, asset: Asset) -> i64 {
        self.totals.get(&(account, asset)).copied().unwrap_or_default()
    }

    /// Records that a reservation has changed by `change`, and that `left` is reserved now.
    pub(super) fn note_change(&mut self, account: u64, asset: Asset, change: i64, left: i64) {
        self.last_change = (asset, change);
        self.just_ended.clear();
        if left == 0 && self.totals.remove(&(account, asset)).is_some() {
            let own = self.by_account.entry(account).or_default();
            self.just_ended = own.extract_if(.., |_, (of, _)| *of == asset).collect();
        }
    }

    /// Assigns the latest change of a reservation to an order.
    pub(super) fn name(&mut self, account: u64, id: &str) -> CheckResult {
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"._:-".contains(&byte);
        if !(1..=MAX_ID_BYTES).contains(&id.len()) || !id.bytes().all(is_allowed) {
            return Err(Violation::new("order id", "the form of a request id", format!("{id:?}")));
        }
        let ((asset, change), own) =
            (self.last_change, self.by_account.entry(account).or_default());
        let before = own.remove(id).or_else(|| self.just_ended.remove(id));
        let reserved = before.filter(|(of, _)| *of == asset).map_or(0, |(_, amount)| amount);
        if change > 0 {
            same(label!("whether order {id} already has a reservation"), false, before.is_some())?;
        } else {
            between(label!("released part of order {id}"), (1, reserved), -change)?;
        }
        if reserved + change > 0 {
            own.insert(id.to_owned(), (asset, reserved + change));
        }
        add(&mut self.totals, (account, asset), change);
        between(
            label!("number of orders of account {account}"),
            (0, MAX_ORDERS_PER_ACCOUNT),
            own.len(),
        )
    }

    pub(super) fn retain_accounts(&mut self, remains: impl Fn(&u64) -> bool) {
        self.by_account.retain(|account, _| remains(account));
        self.totals.retain(|(account, _), _| remains(account));
    }
}
