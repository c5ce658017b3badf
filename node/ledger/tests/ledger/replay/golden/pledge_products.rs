//! Bytes of the events 219 to 226 and the records 90 to 93, field by field.

use registry_ledger::{Command, calendar};

use crate::compliance::allocate;
use crate::fixture::*;
use crate::holder::pay;
use crate::pledge::CLAIM;
use crate::pledge_products::{
    ACTIVE, BORROWER, DEFAULTED, INSURER, end_undertaking, insured, market, name_insurer,
    remove_insurer, take_over, terms, undertake,
};

/// Compares one of a command's events, from its kind to the end of its postings.
#[track_caller]
fn assert_event(world: &mut World, (actor, command): (&str, Command), index: usize, golden: &str) {
    happened(world);
    ok_as(world, actor, command);
    assert_event_bytes(&world.ledger.take_events()[index].bytes, actor, golden);
}

#[test]
fn undertakings_are_golden() {
    let _rules = pin_rules(1);
    let world = &mut market();
    let (id, now) = (world.ledger.next_event(), world.now.0.cast_unsigned());
    let (number, key) = (unsigned(id), format!("5a 00000006 {id:016x}"));
    let loan = [text("贷款 7"), signed(2_000_000), signed(2_400_000)].concat();
    let (shares, cure) = ([5_000, 9_000, 7_500].map(unsigned).concat(), signed(3 * DAY_MS));
    let stored = format!("66 {CEA_HEX} d00f {loan} {:08x} {shares} {cure}", 20_220_630);
    assert_event(world, (BORROWER, undertake(EMPTY, terms())), 0, &format!("db 06 {stored} 00"));
    let end = calendar::beijing_midnight(terms().maturity).0.cast_unsigned();
    assert_record(world, &key, &format!("{stored} {} 00", unsigned(end)));

    world.ok(allocate(EMPTY, 999));
    assert_record(world, &key, &format!("{stored} {} 1e", unsigned(now)));
    assert_record(world, &format!("5b {now:016x} {id:016x}"), "06");
    let postponed = format!("de {number} 06 {} 00", text("INSUFFICIENT_HOLDING"));
    assert_event(world, (OFFICER, Command::ExpireDue), 0, &postponed);

    let ended = format!("dc {number} 06 66 00");
    assert_event(&mut world.clone(), (PLEDGEE, end_undertaking(EMPTY, id)), 0, &ended);
    world.ok(allocate(EMPTY, 1));
    assert_event(world, (OFFICER, Command::ExpireDue), 0, &format!("dd {number} 06 66 03 00"));
    assert!(!has_record(world, 90) && !has_record(world, 91));
}

#[test]
fn insurers_are_golden() {
    let _rules = pin_rules(1);
    let (world, policy) = (&mut market(), text("P-1"));
    let named = format!("df 01 01 66 05 {policy} 00");
    assert_event(world, (PLEDGOR, name_insurer(ACTIVE, FUND)), 0, &named);
    assert_record(world, &format!("5c {FIRST_HEX}"), "05");
    assert_record(world, &format!("5d 00000005 {FIRST_HEX}"), &format!("{policy} 00"));
    assert_event(world, (PLEDGEE, remove_insurer(ACTIVE)), 0, "e0 01 01 66 05 00");
    assert!(!has_record(world, 92) && !has_record(world, 93));

    let (world, more, less) = (&mut insured(), signed(CLAIM), signed(-CLAIM));
    let paid = format!("e1 02 01 66 05 {more} 02 03 05 66 01 {less} 04 66 07 {more}");
    assert_event(world, (INSURER, take_over(FUND, DEFAULTED, CLAIM)), 0, &paid);
    assert_record(world, "5d 00000005 0000000000000002", &format!("{policy} 01 {more}"));
    let forwarded = "e2 02 01 66 05 0e 02 04 66 07 0d 03 05 66 01 0e";
    assert_event(world, (PLEDGOR, pay(2, 4, 7)), 1, forwarded);
}
