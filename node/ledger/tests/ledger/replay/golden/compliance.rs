//! The golden bytes of compliance.

use std::collections::BTreeMap;

use registry_ledger::Ledger;
use registry_ledger::journal::{ComplianceEvent, EventKind, Subject};

use crate::compliance::{
    allocate, apply, cancel, carry, correct, lived_through, sold_much, transfer,
};
use crate::fixture::*;

#[test]
fn events_are_golden_and_name_whom_they_are_about() {
    let _rules = pin_rules(1);
    let mut world = lived_through();
    let events = take_events(&mut world.ledger);
    let last_of_kind = BTreeMap::from_iter(bodies_of_kinds(&events, 90..120));
    assert_eq!(last_of_kind.into_values().collect::<Vec<_>>(), GOLDEN_EVENTS);
    let about = |wanted: fn(&EventKind) -> bool| {
        events.iter().find(|event| wanted(&event.what)).unwrap().subjects()
    };
    let assigned = about(|what| {
        matches!(what, EventKind::Compliance(ComplianceEvent::ProvinceAssigned { .. }))
    });
    assert_eq!(assigned, [Subject::Account(OWN)]);
    let allocated =
        about(|what| matches!(what, EventKind::Compliance(ComplianceEvent::Allocated { .. })));
    let goods = Subject::Instrument(cea());
    assert_eq!(allocated, [Subject::Account(SELLER), Subject::Account(OWN), goods]);
    let carried =
        about(|what| matches!(what, EventKind::Compliance(ComplianceEvent::CarriedOver { .. })));
    let minted = Subject::Instrument(code("CEA-2025"));
    assert_eq!(carried, [Subject::Account(SELLER), goods, minted]);
    assert_truncated_events_fail(&events);
}

#[test]
fn records_are_golden_and_come_back() {
    let _rules = pin_rules(1);
    let mut world = lived_through();
    let last_of_kind =
        (30..=35).map(|kind| checked_records(&mut world, kind..=kind).pop().unwrap());
    assert_eq!(last_of_kind.collect::<Vec<_>>(), GOLDEN_RECORDS);

    let mut without_first = world.ledger.records();
    without_first.retain(|(key, _)| key != &[31, 0, 0, 0, 0, 0, 0, 0, 1]);
    assert!(Ledger::load(without_first).unwrap_err().problem.contains("follows entry"));
}

#[test]
fn receipts_are_golden() {
    let _rules = pin_rules(1);
    let mut world = sold_much();
    let mut answered = |command| stored_receipt(&mut world, command);
    let found = [
        answered(allocate(SELLER, 10)),
        answered(correct(1, 900)),
        answered(apply(SELLER, 2020, cea(), 600)),
        answered(carry(SELLER, "CEA-2020", "CEA-2025", 10_000)),
        answered(cancel(SELLER, cea(), 7)),
        answered(transfer(SELLER, BUYER, Some((cea(), 500)))),
    ];
    assert_eq!(found, GOLDEN_RECEIPTS);
}

const GOLDEN_EVENTS: [&str; 10] = [
    "5a031f0be98482e78eafe58f91203700",
    "5b032a030be98482e78eafe58f9120370201014345412d323032300109024345412d323032300d0a",
    "5c0101e40fd00f050505050505050505050505050505050505050505050505050505050505050500",
    "5d020101880e06060606060606060606060606060606060606060606060606060606060606060be98482e78eafe58f91203700",
    "5e032ae40f0201014343455200000000014f010143434552000000000650",
    "5f010201014345412d3230323006af09024345412d323032300ab009",
    "60020a77726f6e6720796561720201014343455200000000065901014343455200000000015a",
    "61010134660101346610c8010be98482e78eafe58f9120370401014345412d32303230019f9c01024345412d323032300ca09c0101014345412d3230323501a09c01024345412d32303235019f9c01",
    "620112e7acace4b99de5b18ae5869be8bf90e4bc9a14636172626f6e206e65757472616c206576656e740201014345412d32303230010d024345412d323032300b0e",
    "63010be98482e78eafe58f91203708080808080808080808080808080808080808080808080808080808080808080201014345412d3230323001e70701024345412d3230323001e807",
];

const GOLDEN_RECORDS: [&str; 6] = [
    "1e00000004 012a",
    "1f0000000000000003 01032a014345412d32303230030a0be98482e78eafe58f91203782a4acfdb85f",
    "200000000000000002 0102012ae40f880e060606060606060606060606060606060606060606060606060606060606060601010be98482e78eafe58f91203782a4acfdb85f",
    "210000000000000003 0103012ae40f4343455200000000500182a4acfdb85f0000",
    "220000000000000001 0101014345412d323032300e12e7acace4b99de5b18ae5869be8bf90e4bc9a14636172626f6e206e65757472616c206576656e7482a4acfdb85f",
    "230000000000000001 0101014345412d323032304345412d32303235a09c010134660101346610c8010be98482e78eafe58f91203782a4acfdb85f",
];

const GOLDEN_RECEIPTS: [&str; 6] = [
    "2801032a014345412d3230323001140be98482e78eafe58f91203782a4acfdb85ff4d702b8abe20400000000",
    "280202012ae40f880e060606060606060606060606060606060606060606060606060606060606060601010be98482e78eafe58f91203782a4acfdb85f",
    "280301012ae40f4345412d32303230b0090182a4acfdb85f0000c4ce02b8abe204000000b009",
    "280501014345412d323032304345412d32303235a09c010134660101346610c8010be98482e78eafe58f91203782a4acfdb85fa4b201b8abe204000000b009849d010000000000",
    "280401014345412d323032300e12e7acace4b99de5b18ae5869be8bf90e4bc9a14636172626f6e206e65757472616c206576656e7482a4acfdb85f96b201b8abe204000000b009",
    "28060102014345412d32303230e807",
];
