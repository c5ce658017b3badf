//! Bytes of the events 238 to 240 and the records 110 and 111, field by field.

use registry_ledger::journal::ProofEvent;
use registry_ledger::{ComingSurrender, EncumbranceReport, InstrumentEncumbrances, Quantity};

use super::{PLEDGE, SEARCHER, consent, consent_for_today, issue_code, search};
use crate::fixture::*;
use crate::pledge::active;

#[test]
fn search_consents_and_verification_codes_are_golden() {
    let (world, key) = (&mut active(), "6e 00000001 0067");
    assert_events(world, consent_for_today(), &[&format!("ee 01 67 01 {DAY_HEX} 00")]);
    assert_record(world, key, &format!("01 {DAY_HEX} 00 00"));
    ok_as(world, SEARCHER, search(SELLER));
    assert_events(world, consent(SELLER, ABC, None), &["ee 01 67 00 00"]);
    let now = signed(world.now.0);
    assert_record(world, key, &format!("00 01 01 {} {now}", text(SEARCHER)));

    ok_as(world, PLEDGEE, issue_code(PLEDGE));
    let event = take_events(&mut world.ledger).pop().unwrap();
    assert_event_bytes(&event.to_bytes(), PLEDGEE, "f0 01 01 66 00");
    let number = u64::from_be_bytes(*event.salt.unwrap().first_chunk().unwrap());
    assert_record(world, &format!("6f {FIRST_HEX}"), &unsigned(number));
}

#[test]
fn a_search_report_is_golden() {
    let line = InstrumentEncumbrances {
        held: Quantity(1),
        free: Quantity(2),
        pledged: Quantity(3),
        offered: Quantity(4),
        reserve_security: Quantity(5),
        frozen: Quantity(6),
        stayed: Quantity(7),
        queued: Quantity(8),
        locked: Quantity(9),
        set_aside: Quantity(10),
        committed: Quantity(11),
        bought_today: Quantity(12),
        repo_bought: Quantity(13),
        repo_sold: Quantity(14),
        undertaken: Quantity(15),
        recalled: Quantity(16),
    };
    let (verified, shortfall) = (Quantity(17), Quantity(18));
    let report = Box::new(EncumbranceReport {
        account: SELLER,
        uscc: "a".to_owned(),
        name: "b".to_owned(),
        issuer: "c".to_owned(),
        is_frozen: true,
        is_restricted: false,
        owes_reserve: false,
        instruments: vec![(cea(), line)],
        surrenders: vec![ComingSurrender {
            year: year(2020),
            verified,
            shortfall,
            deadline: today(),
        }],
    });
    let mut event = take_events(&mut market().after([search(SELLER)]).ledger).pop().unwrap();
    event.what = ProofEvent::EncumbrancesCertified { report }.into();
    let lines = format!("01 {CEA_HEX} 02 04 06 08 0a 0c 0e 10 12 14 16 18 1a 1c 1e 20");
    let golden = format!("ef 01 0161 0162 0163 01 00 00 {lines} 01 e40f 22 24 {DAY_HEX} 00");
    assert_event_bytes(&event.to_bytes(), OFFICER, &golden);
}
