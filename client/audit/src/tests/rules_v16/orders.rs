//! Named orders, expected proceeds, and their comparison with a node.

use std::sync::Arc;

use registry_proto::registry::{PreTradeAccount, Reservation, SellableAllowances, SpendableMoney};

use super::*;
use crate::tests::node::{LINEARIZABLE, held_after, script};
use crate::tests::pre_trade::{ended, purchase, released, sale};
use crate::tests::scripted::{Script, Scripted};

fn named(order: &str) -> Change {
    (EventKind::OrderNamed { account: SELLER, order: order.to_owned() }, vec![])
}

/// The seller has 17,244 yuan.
fn sellers_purchase(fen: i64) -> Entry {
    alone(
        EXCHANGE,
        (
            EventKind::MoneyReserved { date: date(OPEN_DAY), account: SELLER, bank: 103, fen },
            vec![],
        ),
    )
}

fn expected(fen: i64) -> Change {
    (EventKind::ProceedsExpected { date: date(OPEN_DAY), account: SELLER, bank: 103, fen }, vec![])
}

#[test]
fn an_order_has_one_reservation_until_it_ends() {
    let order = sale(100).and(named("a"));
    sound(&all![order, released(100).and(named("a")), order, ended(false, &[SELLER]), order]);
    forged(&all![order, released(99).and(named("a")), order], "already has a reservation");
    forged(&[sale(100).and(named("a b"))], "order id");
    forged(&[purchase(100).and(named("a"))], NO_CAUSE);
    forged(&[sale(100), alone(EXCHANGE, named("a"))], NO_CAUSE);
    forged(&[order.clone().and(named("b"))], NO_CAUSE);
    forged_under(15, &[order], "version 16");
}

#[test]
fn only_a_named_or_complete_release_reduces_an_order() {
    let orders = all![sale(100).and(named("a")), sale(30), sellers_purchase(5).and(named("b"))];
    sound(&all![orders, released(30)]);
    sound(&all![orders, settled(traded(SELLER, BUYER)), released(100).and(named("a"))]);
    forged(&all![orders, released(31)], "OrderId");
    forged(&all![orders, released(130).and(named("a"))], "released part of order a");
    forged(&all![orders, released(1).and(named("b"))], "released part of order b");
    let money = |fen| {
        (
            EventKind::ReservedMoneyReleased {
                date: date(OPEN_DAY),
                account: SELLER,
                bank: 103,
                fen,
            },
            vec![],
        )
    };
    sound(&all![orders, released(130).and(money(5)), orders]);
    forged(&all![orders, released(130)], "OrderIdOrRelease");
    forged(&all![orders, released(130).and(money(4))], "released part of a reservation");
}

#[test]
fn only_a_fully_reserved_sale_has_expected_proceeds() {
    let (reserved, chunk) = (all![sale(100), purchase(430_600)], streamed(traded(SELLER, BUYER)));
    let announced = chunk.clone().and(expected(428_016));
    sound_with_fee(&all![reserved, announced]);
    forged_with_fee(&all![reserved, chunk], "ProceedsExpected");
    forged_with_fee(&all![reserved, chunk.clone().and(expected(430_600))], "ProceedsExpected");
    forged(&all![reserved, announced], NO_CAUSE);
    let target = crate::FreezeTarget::Money { account: BUYER, bank: 102, fen: 3_700_000 };
    let money_frozen =
        officers((court_order(1, BUYER, target, vec![]), set_aside(BUYER, 102, 3_700_000)));
    for before in [
        all![sale(99), purchase(430_600)],
        all![sale(100), purchase(430_599)],
        all![reserved, frozen(BUYER)],
        all![reserved, money_frozen],
    ] {
        sound_with_fee(&all![before, chunk]);
        forged_with_fee(&all![before, announced], NO_CAUSE);
    }
}

#[test]
fn expected_proceeds_back_orders_until_the_reservations_end() {
    let chunk = streamed(traded(SELLER, BUYER)).and(expected(428_016));
    let sold = all![sale(100), purchase(430_600), chunk, released(100)];
    // 21,395.79 yuan and their fee of 128.37 yuan are 17,244.00 + 4,280.16 yuan.
    let (most, uncovered) = (sellers_purchase(2_139_579), "has for its reservation");
    sound_with_fee(&all![sold, most]);
    forged_with_fee(&all![sold, sellers_purchase(2_139_580)], uncovered);
    forged_with_fee(&all![sold, ended(false, &[SELLER, BUYER]), most], uncovered);
    forged_with_fee(&all![sold, ended(false, &[BUYER])], "next accounts");
}

/// Audits a node at which the seller has reserved 100 t, after `change` has altered its responses.
async fn audit_changed(version: u32, change: fn(&mut Script)) -> Result<(), String> {
    let mut steps = life_under(version);
    if version >= 14 {
        add_entry(&mut steps, EXCHANGE, sale(100).events.remove(0).0, vec![], 0);
    }
    if version >= 16 {
        let last = last_event(&steps);
        let entry = (last.log_index, last.ledger_time_ms, EXCHANGE);
        add_event(&mut steps, entry, named("a").0, vec![]);
    }
    let mut script = Script { known_rules: version, ..script(&held_after(&steps)) };
    let instrument = cea().to_string();
    let reserved = SellableAllowances {
        instrument: instrument.clone(),
        reserved_tco2e: 100,
        ..Default::default()
    };
    script.listed.pre_trade =
        (1..=5).map(|account_id| PreTradeAccount { account_id, ..Default::default() }).collect();
    script.listed.pre_trade[0].allowances.push(reserved);
    script.listed.orders.push((
        SELLER,
        Reservation {
            order_id: "a".to_owned(),
            instrument,
            quantity_tco2e: 100,
            ..Default::default()
        },
    ));
    change(&mut script);
    let node = Scripted(Arc::new(script));
    crate::audit_node(&node, LINEARIZABLE, None, |_, _| {})
        .await
        .map(drop)
        .map_err(|error| error.to_string())
}

#[tokio::test]
async fn a_node_is_asked_only_for_the_reservations_that_its_rules_have() {
    for version in [13, 14, 16] {
        assert_eq!(audit_changed(version, |_| {}).await, Ok(()));
    }
}

#[tokio::test]
async fn a_node_whose_reservations_differ_from_its_journal_is_found() {
    fn money(script: &mut Script) -> &mut SpendableMoney {
        script.listed.pre_trade[1]
            .money
            .push(SpendableMoney { bank_id: 102, ..Default::default() });
        &mut script.listed.pre_trade[1].money[0]
    }
    let cases: [(fn(&mut Script), _); 6] = [
        (|it| it.listed.pre_trade[0].allowances.clear(), "reservations of account 1"),
        (|it| money(it).reserved_yuan = "0.01".to_owned(), "reservations of account 2"),
        (|it| money(it).expected_proceeds_yuan = "0.01".to_owned(), "reservations of account 2"),
        (|it| it.listed.orders.clear(), "orders of account 1"),
        (|it| it.listed.orders[0].1.quantity_tco2e = 99, "orders of account 1"),
        (|it| it.reconciliations[0].uninstructed_yuan = "0.01".to_owned(), "uninstructed"),
    ];
    for (change, what) in cases {
        let finding = audit_changed(16, change).await.expect_err(what);
        assert!(finding.contains(what), "{what}: {finding}");
    }
}
