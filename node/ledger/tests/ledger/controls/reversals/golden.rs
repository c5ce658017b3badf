//! Bytes of the events 229 to 231 and 234 to 236, and of the records 95, 96, 100 and 106 to 109.

use registry_ledger::{DayState, Fen};

use super::allowances::{entrust, stocked};
use super::{book, collateral};
use crate::cash::confirm;
use crate::compliance::{approve, recall};
use crate::controls::cover::short_buyer;
use crate::controls::locked_proceeds::short_seller;
use crate::controls::set_pending_recall;
use crate::controls::trade_reversals::reversal;
use crate::fixture::*;
use crate::{fees, locks, pledge};

#[test]
fn a_reopened_withdrawal_is_golden() {
    let mut it = Checked::new(market()).after([withdraw(BUYER, ICBC, Fen(5))]);
    let reversal = book(&mut it, confirm(ICBC, 1));
    assert_events(&mut it.world, reversal, &["", "e5 01 02 66 00"]);
    let reopening = it.world.ledger.next_event() - 1;
    assert_record(&mut it.world, &format!("6d {FIRST_HEX}"), &format!("{reopening:02x}"));
    assert!(!has_record(&it.world.after([confirm(ICBC, 1)]), 109));
}

#[test]
fn a_fee_adjustment_is_golden() {
    let charge = fees::charge(BUYER, ICBC, "2021-12-16");
    let world = &mut fees::traded(DayState::Final).after([charge, object(BUYER)]);
    assert_events(world, reversal(), &["", &format!("e6 02 {} 00", signed(-1_077))]);
    assert_record(world, "60 00000002", &signed(-1_077));
}

#[test]
fn loans_are_golden() {
    let key = format!("5f 00000003 {DAY_HEX} {FIRST_HEX}");
    assert_record(&mut short_buyer(TRADE_FEN - 20).after([fail(&[1])]), &key, "66 00 28 01");
    let secured = &mut short_seller(80).after([fail(&[1])]);
    assert_record(secured, &key, &format!("67 01 {CEA_HEX} 28 01"));
}

#[test]
fn a_sale_of_collateral_and_its_reversal_are_golden() {
    let world = &mut collateral::sold(pledge::enforcing(), 488);
    let (key, share) = (format!("64 {:08x} {FIRST_HEX}", 20_221_012), signed(pledge::CLAIM));
    assert_record(world, &key, &format!("01 {share} 00 {}", signed(512)));
    let postings = format!("02 01 01 {CEA_HEX} 01 cf0f 01 01 {CEA_HEX} 04 d00f");
    assert_events(
        world,
        collateral::reversal(),
        &["", &format!("e7 01 01 66 d00f {share} {postings}")],
    );
    assert!(!has_record(world, 100));
}

#[test]
fn a_reversed_recall_is_golden() {
    let mut it = Checked::new(stocked()).after([set_pending_recall(SELLER, 20)]);
    let reversal = book(&mut it, recall(SELLER, cea(), 5));
    let world = &mut it.world.later(HOUR_MS);
    assert_record(world, &format!("6b {FIRST_HEX}"), "0a");
    assert_events(world, reversal, &["", "ea 02 01 01 28 00"]);
    assert_record(world, &format!("6a {FIRST_HEX}"), "02");
    let entry =
        format!("02 2a 01 {CEA_HEX} 03 09 {} {}", text(&province_document()), signed(world.now.0));
    assert_record(world, "1f 0000000000000002", &entry);
    assert!(!has_record(world, 107));
}

#[test]
fn reversed_surrenders_and_a_restored_lock_are_golden() {
    let cases: [(_, &[&str]); 4] = [
        (approve(hubei(), 1), &["", "eb 01 01 e40f c801 01 00"]),
        (approve(hubei(), 2), &["", "eb 02 01 e40f d804 01 00"]),
        (entrust(670), &["", "eb 03 01 e40f b009 00 00", "ea 02 01 01 00 00"]),
        (locks::take(FUND, 70, BUYER), &["", "ec 01 03 05 c801 00"]),
    ];
    for (booking, golden) in cases {
        let mut it = Checked::new(stocked());
        let reversal = book(&mut it, booking);
        assert_events(&mut it.world, reversal, golden);
    }
}

#[test]
fn the_reduction_of_a_surrender_is_golden() {
    let mut it = Checked::new(stocked());
    let reversal = book(&mut it, approve(hubei(), 1));
    let approved_at = signed(it.world.now.0);
    let mut it = it.later(HOUR_MS);
    let key = format!("6c {FIRST_HEX} {:016x}", it.recorded(reversal)[0].ordinal);
    let value = format!("c801 {approved_at} {} c801", signed(it.world.now.0));
    assert_record(&mut it.world, &key, &value);
}
