//! Bytes of the events 192 to 196 and the records 75 and 76, field by field.

use registry_ledger::ReleaseScope;

use super::{fen, open, release, reserve, tonnes};
use crate::fixture::*;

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
