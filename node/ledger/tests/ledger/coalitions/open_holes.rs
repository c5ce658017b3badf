//! Losses that the rules still permit under `strict`. Closing each one is a decision about the
//! market's design. The random runs avoid them or list them by name, and each test here shows one
//! with its numbers. When a rule closes a hole, move its test to `controls/`.

use registry_ledger::{
    AuctionNotice, Command, DayState, Fen, PledgeId, PledgeState, Price, Quantity, Trade,
    TradeKind, TradeNumber, TradeStatus,
};

use crate::auctions::{announce, bid, notice};
use crate::cash::fund;
use crate::controls::set_pending_recall;
use crate::default::overdue;
use crate::fixture::*;
use crate::pledge;

fn auction_at_any_price(day: &str) -> AuctionNotice {
    let quantity = Quantity(1_000);
    AuctionNotice { date: date(day), quantity, lowest: Price(1), highest: None, ..notice() }
}

#[test]
fn failed_trades_of_one_tonne_move_the_close_that_bounds_the_cover() {
    let mut world = strict_13(market().after([fund(ICBC, Fen(1_000_000_000))]));
    for day in ["2021-12-16", "2021-12-17", "2021-12-20", "2021-12-21", "2021-12-22"] {
        let close =
            world.ledger.instruments().iter().find(|it| it.code == cea()).unwrap().last_close;
        let rise = Trade { quantity: Quantity(1), price: Price(close.0 * 11 / 10), ..sale(1) };
        world = world.day(day, &[rise], DayState::Delivered).with_first_trade_failed();
    }
    // Nothing was delivered since the close of 43.06, and the reserve pays 90.00 a tonne.
    let (kind, quantity, price) = (TradeKind::Block, Quantity(100_000), Price(9_000));
    let world = world.day(
        "2021-12-23",
        &[Trade { kind, quantity, price, ..purchase(1) }],
        DayState::Delivered,
    );
    assert_eq!(reserve_debt(&world.with_first_trade_failed()), 900_000_000);
}

#[test]
fn one_delivered_trade_between_friends_triggers_another_firms_margin_call() {
    let wash = Trade { quantity: Quantity(1_000), price: Price(3_900), ..trade(1) };
    let world = strict_13(pledge::active()).day("2021-12-17", &[wash], DayState::Final);
    assert_eq!(world.ledger.pledge(PledgeId(1)).unwrap().state, PledgeState::MarginCall);
}

#[test]
fn one_officer_leaves_a_firm_one_millisecond_to_top_up() {
    let open = Command::OpenDay { date: today(), topup_window_ms: 1 };
    let world =
        strict_13(market()).after([open]).streamed(&[purchase(1)]).until(DayState::Delivered);
    let world = world.later(2).after([fail(&[1])]);
    let status = world.ledger.trade(today(), TradeNumber(1)).unwrap().status;
    assert!(matches!(status, TradeStatus::Failed(_)));
}

#[test]
fn a_debtor_of_the_reserve_passes_its_other_money_to_a_friend() {
    let mut world =
        strict_13(overdue([fund(ICBC, Fen(430_600))], &[purchase(1)])).with_first_trade_failed();
    ok_as(&mut world, "bank/102", payment("P1", deposit(POOR, 1_000_000)));
    let gift = Trade { buyer: POOR, quantity: Quantity(1), price: Price(1_000_000), ..bid(1) };
    let world = world.after([announce(auction_at_any_price("2021-12-17"))]);
    let world = world.day("2021-12-17", &[gift], DayState::Final);
    assert_eq!((available(&world, POOR), reserve_debt(&world)), (0, 430_600));
}

#[test]
fn a_firm_sells_all_its_trading_allowances_although_a_recall_is_pending() {
    let all = Trade { kind: TradeKind::Block, quantity: GOODS, ..trade(1) };
    let world = strict_13(market()).after([set_pending_recall(SELLER, 400_000)]);
    let world = world.day("2021-12-16", &[all], DayState::Final);
    assert_eq!(holding(&world, SELLER, cea()).total(), Some(Quantity(0)));
}
