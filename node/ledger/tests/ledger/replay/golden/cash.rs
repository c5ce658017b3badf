//! The golden bytes of money.

use registry_ledger::journal::{CashEvent, EventKind, Subject};
use registry_ledger::{Fen, Ledger};

use crate::cash::{PRICE, allocate, cover, fund, held, lived_through, repay, report, suspense};
use crate::fixture::*;

#[test]
fn events_are_golden_and_name_whom_they_are_about() {
    let _rules = pin_rules(1);
    let mut world = lived_through();
    let events = take_events(&mut world.ledger);
    let found: Vec<_> = bodies_of_kinds(&events, 60..75).into_iter().map(|it| it.1).collect();
    assert_eq!(found, GOLDEN_EVENTS);
    let about = |wanted: fn(&EventKind) -> bool| {
        events.iter().find(|event| wanted(&event.what)).unwrap().subjects()
    };
    let used = about(|what| matches!(what, EventKind::Cash(CashEvent::ReserveUsed { .. })));
    assert_eq!(used, [Subject::Account(POOR), Subject::Bank(ICBC), Subject::Day(today())]);
    let reported = about(|what| matches!(what, EventKind::Cash(CashEvent::BalanceReported { .. })));
    assert_eq!(reported, [Subject::Bank(ICBC)]);
    let refused =
        about(|what| matches!(what, EventKind::Cash(CashEvent::WithdrawalRejected { .. })));
    assert_eq!(refused, [Subject::Account(BUYER), Subject::Bank(ICBC)]);
    assert_truncated_events_fail(&events);
}

#[test]
fn records_are_golden_and_come_back() {
    let _rules = pin_rules(1);
    let mut world = lived_through();
    assert_eq!(checked_records(&mut world, 25..=27), GOLDEN_RECORDS);
    // Trade 1 covered, trade 2 held for goods, trade 3 delivered.
    let statuses = world.ledger.records().into_iter().find(|(key, _)| key[0] == 10);
    assert_eq!(statuses.map(|(_, value)| value), Some(vec![1, 8, 3, 2]));
    let mut without_bank = world.ledger.records();
    without_bank.retain(|(key, _)| key[0] != 5);
    assert!(Ledger::load(without_bank).unwrap_err().problem.contains("bank"));
}

#[test]
fn receipts_are_golden() {
    let _rules = pin_rules(1);
    let mut world = held();
    let mut answered = |command| stored_receipt(&mut world, command);
    let found = [
        answered(withdraw(BUYER, ICBC, Fen(500))),
        answered(fund(ICBC, PRICE)),
        answered(cover(1)),
        answered(suspense(ICBC, Fen(900))),
        answered(allocate(ICBC, POOR, Fen(900))),
        answered(repay(POOR, ICBC, Fen(900))),
        answered(report(ICBC, Fen(5))),
    ];
    assert_eq!(found, GOLDEN_RECEIPTS);
}

const GOLDEN_EVENTS: [&str; 13] = [
    "3c010203026601e70703026602e807",
    "3c020203026601d70403026602d804",
    "3c0302030266018f03030266029003",
    "3d010203026602e707046606e807",
    "3e020ce8b4a6e58fb7e69c89e8afaf0203026602d70403026601d804",
    "3f08746172696666203302030266010d0466030e",
    "40106e6f206163636f756e74206e616d6564020466058c010466018b01",
    "41086c6574746572203702046605630303660164",
    "42086c65747465722038020466051d0466061e",
    "43066275646765740204660480a0b787e905046601ff9fb787e905",
    "440134661001acc7340a6465636973696f6e203102046604abc73403036601acc734",
    "45b4c63402030366017704660478",
    "46660134661080a0b787e90500",
];

const GOLDEN_RECORDS: [&str; 3] = [
    "190066 010eccd98287e9050a860803010134661080a0b787e90580c08aa4b85f",
    "1a0000000000000003 010266900380c08aa4b85f",
    "1b000000030066 01b4c634",
];

const GOLDEN_RECEIPTS: [&str; 7] = [
    "19010266e80780c08aa4b85f000000174870540400000000000001f4",
    "1a660090c8340000",
    "1c0190c83490c834",
    "1a660000880e00",
    "04006600000000000003840000000000000000",
    "1b660000000000000000000000000000000088ba34",
    "1d66f8e58287e905013466100a80c08aa4b85f",
];
