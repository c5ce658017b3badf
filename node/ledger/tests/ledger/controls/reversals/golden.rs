//! Bytes of the events 229 to 231 and the records 95, 96 and 100, field by field.

use registry_ledger::{DayState, Fen};

use super::{book, collateral};
use crate::cash::confirm;
use crate::controls::cover::short_buyer;
use crate::controls::locked_proceeds::short_seller;
use crate::controls::trade_reversals::reversal;
use crate::fixture::*;
use crate::{fees, pledge};

#[test]
fn a_reopened_withdrawal_is_golden() {
    let mut it = Checked::new(market()).after([withdraw(BUYER, ICBC, Fen(5))]);
    let reversal = book(&mut it, confirm(ICBC, 1));
    assert_events(&mut it.world, reversal, &["", "e5 01 02 66 00"]);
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
    assert_record(&mut short_buyer(TRADE_FEN - 20).after([fail(&[1])]), &key, "66 00 28 00");
    let secured = &mut strict(short_seller(80)).after([fail(&[1])]);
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
