//! Bytes of the events 192 to 196, 232 and 233, and of the records 75, 76 and 102 to 105.

use registry_ledger::ReleaseScope;

use crate::fixture::*;
use crate::pre_trade::proceeds::{NET_FEN, reserved_for};
use crate::pre_trade::{fen, open, release, reserve, reserve_order, tonnes};

#[test]
fn reservations_are_golden() {
    let _rules = pin_rules(1);
    let world = &mut open();
    assert_events(
        world,
        reserve(SELLER, tonnes(20)),
        &[&format!("c0 {DAY_HEX} 01 {CEA_HEX} 28 00")],
    );
    assert_record(world, &format!("4b 00000001 {CEA_HEX}"), "28");
    assert_events(world, reserve(BUYER, fen(20)), &[&format!("c1 {DAY_HEX} 02 66 28 00")]);
    assert_record(world, "4c 00000002 0066", "28");

    let part = |account, asset| release(ReleaseScope::Part(account, asset));
    assert_events(world, part(SELLER, tonnes(1)), &[&format!("c2 {DAY_HEX} 01 {CEA_HEX} 02 00")]);
    assert_events(world, part(BUYER, fen(1)), &[&format!("c3 {DAY_HEX} 02 66 02 00")]);
    assert_events(
        world,
        release(ReleaseScope::AllAccounts),
        &[&format!("c4 {DAY_HEX} 00 02 01 02 00")],
    );
    assert!(!has_record(world, 75) && !has_record(world, 76));
}

#[test]
fn orders_are_golden() {
    const SHA256_OF_A: &str = "559aead08264d5795d3909718cdd05abd49572e84fe55590eef31a88a08fdffd";
    let world = &mut open();
    assert_events(world, reserve_order(SELLER, "A", tonnes(20)), &["", "e8 01 0141 00"]);
    assert_record(world, &format!("66 00000001 {SHA256_OF_A}"), &format!("0141 01 {CEA_HEX} 28"));
    assert_events(world, reserve_order(BUYER, "A", fen(20)), &["", "e8 02 0141 00"]);
    assert_record(world, &format!("66 00000002 {SHA256_OF_A}"), "0141 02 66 28");
}

#[test]
fn expected_proceeds_are_golden() {
    let (world, net) = (&mut reserved_for(1).world, signed(NET_FEN));
    assert_events(world, submit(1, &[trade(1)]), &["", &format!("e9 {DAY_HEX} 01 67 {net} 00")]);
    assert_record(world, &format!("67 00000001 {CEA_HEX}"), "c801");
    assert_record(world, "68 00000002 0066", &signed(TRADE_FEN));
    assert_record(world, "69 00000001 0067", &net);
}
