//! An immediately settled trade leaves what accepted and held trades need.

use registry_ledger::{DayState, Quantity, Reason, Trade};

use super::{assert_accepted, assert_rejects};
use crate::fixture::*;

fn of(tonnes: i64, trade: Trade) -> registry_ledger::Command {
    settle(Trade { quantity: Quantity(tonnes), ..trade })
}

#[test]
fn an_immediate_purchase_takes_only_money_that_no_accepted_trade_needs() {
    let world = market().after([deposit(POOR, TRADE_FEN + 4_306)]);
    let world = world.day("2021-12-16", &[purchase(1)], DayState::Open);
    let expected = (Reason::OwedForTrades, "amount_yuan");
    let mut it = assert_rejects(world, OFFICER, of(2, purchase(2)), expected);
    assert_accepted(&mut it, OFFICER, of(1, purchase(2)));
    assert_eq!(it.until(DayState::Delivered).world.ledger.last_day().unwrap().held_count, 0);
}

#[test]
fn an_immediate_sale_takes_only_allowances_that_no_accepted_trade_needs() {
    let world = market().after([issue_of(POOR, cea(), 101), to_trading(POOR, Quantity(101))]);
    let world = world.day("2021-12-16", &[sale(1)], DayState::Open);
    let expected = (Reason::OwedForTrades, "quantity_tco2e");
    let mut it = assert_rejects(world, OFFICER, of(2, sale(2)), expected);
    assert_accepted(&mut it, OFFICER, of(1, sale(2)));
    assert_eq!(it.until(DayState::Delivered).world.ledger.last_day().unwrap().held_count, 0);
}
