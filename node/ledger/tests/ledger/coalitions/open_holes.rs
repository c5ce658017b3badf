//! Losses that the rules still permit. Closing each one is a decision about the market's design.
//! The random runs avoid them or list them by name, and each test here shows one with its numbers.
//! When a rule closes a hole, move its test to `controls/`.

use registry_ledger::{
    AuctionNotice, DayState, Fen, PledgeId, PledgeState, Price, Quantity, Reason, Trade, TradeKind,
};

use crate::auctions::{announce, bid, notice};
use crate::cash::{confirm, fund, report};
use crate::controls::set_pending_recall;
use crate::default::overdue;
use crate::fixture::*;
use crate::pledge;
use crate::pre_trade::{reserve, tonnes};

fn auction_at_any_price(day: &str) -> AuctionNotice {
    let quantity = Quantity(1_000);
    AuctionNotice { date: date(day), quantity, lowest: Price(1), highest: None, ..notice() }
}

#[test]
fn one_delivered_trade_after_failed_trades_moves_the_price_that_bounds_the_cover() {
    let mut world = market().after([fund(ICBC, Fen(1_000_000_000))]);
    for day in ["2021-12-16", "2021-12-17", "2021-12-20", "2021-12-21", "2021-12-22"] {
        let close =
            world.ledger.instruments().iter().find(|it| it.code == cea()).unwrap().last_close;
        let rise = Trade { quantity: Quantity(1), price: Price(close.0 * 11 / 10), ..sale(1) };
        world = world.day(day, &[rise], DayState::Delivered).with_first_trade_failed();
    }
    // The failed trades have raised the price limits. The price was 43.06, but after one trade
    // between friends at 70.00, the reserve pays 90.00 a tonne.
    let wash = Trade { quantity: Quantity(1_000), price: Price(7_000), ..trade(1) };
    let world = world.day("2021-12-23", &[wash], DayState::Final);
    let (kind, quantity, price) = (TradeKind::Block, Quantity(100_000), Price(9_000));
    let world = world.day(
        "2021-12-24",
        &[Trade { kind, quantity, price, ..purchase(1) }],
        DayState::Delivered,
    );
    assert_eq!(reserve_debt(&world.with_first_trade_failed()), 900_000_000);
}

#[test]
fn one_delivered_trade_between_friends_triggers_another_firms_margin_call() {
    let wash = Trade { quantity: Quantity(1_000), price: Price(3_900), ..trade(1) };
    let world = pledge::active().day("2021-12-17", &[wash], DayState::Final);
    assert_eq!(world.ledger.pledge(PledgeId(1)).unwrap().state, PledgeState::MarginCall);
}

#[test]
fn a_debtor_of_the_reserve_passes_its_other_money_to_a_friend() {
    let mut world = overdue([fund(ICBC, Fen(430_600))], &[purchase(1)]).with_first_trade_failed();
    ok_as(&mut world, "bank/102", payment("P1", deposit(POOR, 1_000_000)));
    let gift = Trade { buyer: POOR, quantity: Quantity(1), price: Price(1_000_000), ..bid(1) };
    let world = world.after([announce(auction_at_any_price("2021-12-17"))]);
    let world = world.day("2021-12-17", &[gift], DayState::Final);
    assert_eq!((available(&world, POOR), reserve_debt(&world)), (0, 430_600));
}

#[test]
fn a_firm_sells_its_reserved_allowances_although_a_recall_is_pending() {
    let all = Trade { kind: TradeKind::Block, quantity: GOODS, ..trade(1) };
    let world = market().after([
        open_day(today()),
        reserve(SELLER, tonnes(GOODS.0)),
        set_pending_recall(SELLER, 400_000),
    ]);
    let world = world.streamed(&[all]).until(DayState::Final);
    assert_eq!(holding(&world, SELLER, cea()).total(), Some(Quantity(0)));
}

#[test]
fn a_seller_withdraws_money_that_its_bank_has_not_received_yet() {
    let withdrawal = order(SELLER, withdraw(SELLER, ABC, Fen(TRADE_FEN)));
    let mut world = market().after([open_day(today()), settle(trade(1)), withdrawal]);
    ok_as(&mut world, "bank/103", confirm(ABC, 1));
    assert_eq!(
        world.refused_as("bank/103", report(ABC, Fen(-TRADE_FEN))).reason,
        Reason::OutOfRange
    );
    ok_as(&mut world, "bank/103", report(ABC, Fen(0)));
    assert_eq!(world.ledger.banks()[1].expected_as_reported, Some(Fen(-TRADE_FEN)));
}
