//! Reservations under the exchange's own order ids.
//!
//! An order's reservation is a part of its account's total. Only a release that names the order
//! reduces it, because a trade does not say which order it fills.

use super::{Asset, PreTradeEvent, messages, record};
use crate::base::collections::sha256::Sha256;
use crate::base::encoding::codec::{Problem, Reader, Writer};
use crate::base::encoding::stored::{Stored, stored_struct};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, Date};
use crate::ledger::Ledger;
use crate::requests::is_request_id;

/// Maximum number of one account's orders that have a reservation at the same time.
pub const ORDERS_PER_ACCOUNT_LIMIT: usize = 10_000;
const ORDER: &str = "order_id";

/// The allowances or the money that are still reserved for one order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OrderReservation {
    pub order: String,
    pub asset: Asset,
}

stored_struct!(OrderReservation: order, asset);

impl Stored for Asset {
    fn write(&self, writer: &mut Writer) {
        match *self {
            Self::TradingAllowances(instrument, quantity) => {
                writer.u8(1);
                (instrument, quantity).write(writer);
            }
            Self::Money(bank, amount) => {
                writer.u8(2);
                (bank, amount).write(writer);
            }
        }
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Problem> {
        match reader.u8()? {
            1 => Ok(Self::TradingAllowances(Stored::read(reader)?, Stored::read(reader)?)),
            2 => Ok(Self::Money(Stored::read(reader)?, Stored::read(reader)?)),
            other => Err(crate::diagnostic!("unknown asset {other}")),
        }
    }
}

impl Ledger {
    pub(super) fn reserve_order(
        &mut self,
        date: Date,
        account: AccountId,
        order: &str,
        asset: Asset,
    ) -> Result<(), Rejection> {
        let key = self.order_key(order)?;
        if self.pre_trade.orders.contains_key(&(account, key)) {
            return Err(Rejection::new(
                Reason::OrderExists,
                ORDER,
                messages::order_exists(account.0, order),
            ));
        }
        if self.orders_of(account).count() >= ORDERS_PER_ACCOUNT_LIMIT {
            let message = messages::too_many_orders(account.0, ORDERS_PER_ACCOUNT_LIMIT);
            return Err(Rejection::new(Reason::TooManyRequests, ORDER, message));
        }

        self.reserve(date, account, asset)?;
        self.store_order(record::Order(account, key), order, asset);
        Ok(())
    }

    pub(super) fn release_order(
        &mut self,
        date: Date,
        account: AccountId,
        order: &str,
        part: Option<Asset>,
    ) -> Result<(), Rejection> {
        let key = self.order_key(order)?;
        self.require_reservations_on(date)?;
        let Some(reserved) = self.pre_trade.orders.get(&(account, key)).map(|it| it.asset) else {
            return Err(Rejection::new(
                Reason::NotReserved,
                ORDER,
                messages::unknown_order(account.0, order),
            ));
        };
        let released = part.unwrap_or(reserved);
        self.check_asset(released)?;
        let rest = reserved.size().saturating_sub(released.size());
        if rest < 0 || !released.is_same_kind(reserved) {
            let message = match (reserved, released) {
                (Asset::TradingAllowances(code, tonnes), _) => {
                    messages::order_has_allowances(order, tonnes.0, code)
                }
                (Asset::Money(bank, _), Asset::Money(given, _)) if bank != given => {
                    messages::order_at_other_bank(order, bank.0, given.0)
                }
                (Asset::Money(bank, amount), _) => messages::order_has_money(order, amount, bank.0),
            };
            return Err(Rejection::new(Reason::NotReserved, ORDER, message));
        }

        self.release(date, account, released);
        self.store_order(record::Order(account, key), order, reserved.with_size(rest));
        Ok(())
    }

    fn order_key(&self, order: &str) -> Result<[u8; 32], Rejection> {
        if !is_request_id(order) {
            return Err(Rejection::new(Reason::Malformed, ORDER, messages::invalid_order_id()));
        }
        Ok(Sha256::digest(order))
    }

    fn store_order(&mut self, key: record::Order, order: &str, asset: Asset) {
        match asset.size() {
            0 => self.remove(key),
            _ => self.put(key, OrderReservation { order: order.to_owned(), asset }),
        }
        self.record(
            PreTradeEvent::OrderNamed { account: key.0, order: order.to_owned() },
            Vec::new(),
        );
    }

    /// Iterates over an account's orders that have a reservation, in no particular order.
    pub fn orders_of(&self, account: AccountId) -> impl Iterator<Item = &OrderReservation> {
        self.pre_trade
            .orders
            .range((account, [0; 32])..=(account, [u8::MAX; 32]))
            .map(|(_, order)| order)
    }

    /// Returns how many tonnes or fen of an asset's kind are reserved without an order id.
    pub(super) fn reserved_without_order(&self, account: AccountId, kind: Asset) -> i64 {
        let total = match kind {
            Asset::TradingAllowances(instrument, _) => {
                self.reserved_quantity(account, instrument).0
            }
            Asset::Money(bank, _) => self.reserved_amount(account, bank).0,
        };
        let orders = self.orders_of(account).filter(|it| it.asset.is_same_kind(kind));
        orders.fold(total, |rest, it| rest.saturating_sub(it.asset.size()))
    }

    pub(super) fn forget_orders(&mut self, account: AccountId) {
        let keys = self.orders_of(account).map(|it| Sha256::digest(&it.order));
        for key in keys.collect::<Vec<_>>() {
            self.remove(record::Order(account, key));
        }
    }
}
