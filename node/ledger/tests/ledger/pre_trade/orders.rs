//! Reservations under the exchange's order ids.

use registry_ledger::{AccountId, Asset, DayState, Fen, Reason, ReleaseScope};

use super::{fen, open, release, release_order, reserve, reserve_order, tonnes};
use crate::fixture::*;

/// Firm 1 has reserved 10 t for order A, 20 t for order B and 5 t without an id. Firm 2 has
/// reserved 7 fen for its own order A.
fn with_orders() -> Checked {
    Checked::new(open()).after([
        reserve_order(SELLER, "A", tonnes(10)),
        reserve_order(SELLER, "B", tonnes(20)),
        reserve(SELLER, tonnes(5)),
        reserve_order(BUYER, "A", fen(7)),
    ])
}

fn orders(it: &Checked, account: AccountId) -> Vec<(&str, Asset)> {
    let mut all: Vec<_> =
        it.world.ledger.orders_of(account).map(|it| (&*it.order, it.asset)).collect();
    all.sort_by_key(|(id, _)| *id);
    all
}

#[test]
fn an_order_is_released_in_parts_and_its_id_is_free_once_nothing_is_left() {
    for rest in [None, Some(tonnes(6))] {
        let mut it = with_orders().after([release_order(SELLER, "A", Some(tonnes(4)))]);
        assert_eq!(orders(&it, SELLER), [("A", tonnes(6)), ("B", tonnes(20))]);
        assert_eq!(kinds(&it.recorded(release_order(SELLER, "A", rest))), [194, 232]);
        assert_eq!(it.world.ledger.reservations_of(SELLER), [tonnes(25)]);
        assert_eq!(
            [SELLER, BUYER].map(|of| orders(&it, of)),
            [[("B", tonnes(20))], [("A", fen(7))]]
        );
        it.after([reserve_order(SELLER, "A", tonnes(1))]).check_history();
    }
}

#[test]
fn a_wrong_order_or_release_is_rejected() {
    let (not_reserved, malformed) =
        ((Reason::NotReserved, "order_id"), (Reason::Malformed, "order_id"));
    let rows = [
        (reserve_order(SELLER, "A", fen(1)), (Reason::OrderExists, "order_id")),
        (reserve_order(SELLER, "", tonnes(1)), malformed),
        (reserve_order(SELLER, "a b", tonnes(1)), malformed),
        (reserve_order(SELLER, &"x".repeat(65), tonnes(1)), malformed),
        (reserve_order(BUYER, "C", fen(MONEY.0 - 6)), (Reason::InsufficientCash, "amount_yuan")),
        (release_order(BUYER, "B", None), not_reserved),
        (release_order(SELLER, "A", Some(tonnes(11))), not_reserved),
        (release_order(SELLER, "A", Some(fen(1))), not_reserved),
        (release_order(BUYER, "A", Some(Asset::Money(ABC, Fen(1)))), not_reserved),
        (release_order(BUYER, "A", Some(fen(-1))), (Reason::NotPositive, "amount_yuan")),
        (release(ReleaseScope::Part(SELLER, tonnes(6))), not_reserved),
    ];
    let mut it = with_orders();
    for (command, expected) in rows {
        assert_eq!(why(&it.refused(command.clone())), expected, "{command:?}");
    }
}

#[test]
fn an_immediate_trade_and_a_release_without_an_id_leave_the_orders_reserved() {
    for command in [settle(trade(1)), release(ReleaseScope::Part(SELLER, tonnes(5)))] {
        let ledger = with_orders().after([command]).world.ledger;
        assert_eq!([SELLER, BUYER].map(|of| ledger.reservations_of(of)), [[tonnes(30)], [fen(7)]]);
    }
}

#[test]
fn orders_end_with_all_reservations_of_their_account() {
    let counts = |it: Checked| [SELLER, BUYER].map(|of| orders(&it, of).len());
    assert_eq!(counts(with_orders().after([release(ReleaseScope::Account(SELLER))])), [0, 1]);
    assert_eq!(counts(with_orders().after([release(ReleaseScope::AllAccounts)])), [0, 0]);
    assert_eq!(counts(with_orders().until(DayState::Confirmed)), [2, 1]);
    assert_eq!(counts(with_orders().until(DayState::Delivered)), [0, 0]);
}

#[test]
fn an_account_has_at_most_ten_thousand_orders() {
    let order = |number: u32| reserve_order(SELLER, &number.to_string(), tonnes(1));
    let mut world = open().after((1..=10_000).map(order));
    assert_eq!(why(&world.refused(order(0))), (Reason::TooManyRequests, "order_id"));
    world.after([
        reserve(SELLER, tonnes(1)),
        reserve_order(BUYER, "0", fen(1)),
        release_order(SELLER, "1", None),
        order(0),
    ]);
}
