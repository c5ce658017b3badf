//! Pre-trade figures and reservations. The feed is tested against random markets in
//! `chaos-tests/tests/model/pre_trade_feed.rs`.

mod large_snapshot;
mod orders;
mod outflows;
pub(crate) mod proceeds;
mod reference_exchange;
mod reservations;
mod subscriber;

use registry_ledger::{
    AccountId, Asset, Command, DayState, Fen, PreTradeCommand, Quantity, Reason, ReleaseScope,
};

use crate::fixture::*;

/// The test market , with the test day open.
pub(crate) fn open() -> World {
    at_least(14, market()).day("2021-12-16", &[], DayState::Open)
}

pub(crate) fn tonnes(quantity: i64) -> Asset {
    Asset::TradingAllowances(cea(), Quantity(quantity))
}

pub(crate) fn fen(amount: i64) -> Asset {
    Asset::Money(ICBC, Fen(amount))
}

pub(crate) fn reserve(account: AccountId, asset: Asset) -> Command {
    Command::PreTrade(PreTradeCommand::Reserve { date: today(), account, asset })
}

pub(crate) fn release(scope: ReleaseScope) -> Command {
    Command::PreTrade(PreTradeCommand::Release { date: today(), scope })
}

pub(crate) fn reserve_order(account: AccountId, order: &str, asset: Asset) -> Command {
    let (date, order) = (today(), order.to_owned());
    Command::PreTrade(PreTradeCommand::ReserveOrder { date, account, order, asset })
}

fn release_order(account: AccountId, order: &str, part: Option<Asset>) -> Command {
    let (date, order) = (today(), order.to_owned());
    Command::PreTrade(PreTradeCommand::ReleaseOrder { date, account, order, part })
}

pub(crate) const ROWS: &[Row] = &[
    (Reason::OrderExists, "order_id", || {
        let world = open().after([reserve_order(BUYER, "A", fen(1))]);
        (world, reserve_order(BUYER, "A", fen(1)))
    }),
    (Reason::ReservedForOrders, "amount_yuan", || {
        (open().after([reserve(BUYER, fen(1))]), withdraw(BUYER, ICBC, MONEY))
    }),
    (Reason::NotReserved, "date", || (open(), release(ReleaseScope::AllAccounts))),
];
