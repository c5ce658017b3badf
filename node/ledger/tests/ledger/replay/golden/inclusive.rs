//! The golden bytes of inclusive credits.

use registry_ledger::journal::{EventKind, InclusiveEvent, Subject};
use registry_ledger::{Command, Ledger};

use crate::fixture::*;
use crate::inclusive::{NAME, PLATFORM, batch, burn, credited, open, quota, redeem};

/// One of every event.
fn lived_through() -> World {
    let mut world = credited();
    world.ok(burn(1, ICBC, 40, HOUR_MS));
    world.ok(burn(1, ABC, 1_000, HOUR_MS));
    world.ok(redeem(ICBC, 1));
    world.later(HOUR_MS).after([Command::ExpireDue])
}

#[test]
fn events_are_golden_and_name_whom_they_are_about() {
    let _rules = pin_rules(1);
    let mut world = lived_through();
    let events = take_events(&mut world.ledger);
    let found: Vec<_> = bodies_of_kinds(&events, 120..130).into_iter().map(|it| it.1).collect();
    assert_eq!(found, GOLDEN_EVENTS);
    assert_truncated_events_fail(&events);
    for event in events.iter().filter(|event| matches!(event.what, EventKind::Inclusive(_))) {
        assert!(event.postings.is_empty(), "grams are in the event itself");
    }
    let issued = events.iter().find(|event| {
        matches!(event.what, EventKind::Inclusive(InclusiveEvent::VoucherIssued { .. }))
    });
    assert_eq!(issued.unwrap().subjects(), [Subject::Bank(ICBC), Subject::Platform(PLATFORM)]);
}

#[test]
fn records_are_golden_and_come_back() {
    let _rules = pin_rules(1);
    let mut world = lived_through();
    assert_eq!(checked_records(&mut world, 36..=38), GOLDEN_RECORDS);
    let (digest, records) = (world.state_digest(), world.ledger.records());
    for (at, (key, _)) in
        records.iter().enumerate().filter(|(_, (key, _))| (36..=38).contains(&key[0]))
    {
        let mut without = records.clone();
        without.remove(at);
        let last = !records.iter().skip(at + 1).any(|(other, _)| other[0] == key[0]);
        // The last of a kind is missed by the digest and the invariants.
        let gone = Ledger::load(without).map(|ledger| ledger.state_digest() != digest);
        assert!(if last { gone == Ok(true) } else { gone.is_err() }, "without {}", hex(key));
    }
}

#[test]
fn receipts_and_the_hash_of_a_batch_are_golden() {
    let _rules = pin_rules(1);
    let mut world = credited();
    let mut answered = |command| stored_receipt(&mut world, command);
    let found = [
        answered(open(NAME, &[7, 8])),
        answered(quota(NAME, 5)),
        answered(burn(1, ICBC, 40, HOUR_MS)),
    ];
    assert_eq!(found, GOLDEN_RECEIPTS);
    assert_eq!(hex(&batch(1, &[(1, 3_000), (2, 5)]).lines_sha256), GOLDEN_BATCH);
}

const GOLDEN_BATCH: &str = "b5f79941af7699f6926b232a718a02e9a32a91f2cf663b0a0922d1a65107edcb";

const GOLDEN_EVENTS: [&str; 7] = [
    "78010973682d636172626f6ea09c0117e6b2aae78eafe6b094e3809432303236e3809531e58fb700",
    "79010103e76b6ef022fb41dbd97595e87d27b46369e0aa2a60aefd095b8c73abeae663cf00",
    "7a010103ca3e41c0c4964bb363e9f905e807a1e75ef85574f4eba93edfa7e4bf65b19a32f1ae00",
    "7b01010166501080fac1a7b85f00",
    "7b02010167d00f900380fac1a7b85f00",
    "7c016600",
    "7d010200",
];

const GOLDEN_RECORDS: [&str; 6] = [
    "2400000001 0101abababababababababababab00000001a02e",
    "2400000002 0101abababababababababababab000000020a",
    "2400000003 0101abababababababababababab0000000300",
    "2500000001 0101010166500280c08aa4b85f80fac1a7b85f0180c08aa4b85f",
    "2500000002 0102010167d00f0380c08aa4b85f80fac1a7b85f0180fac1a7b85f",
    "260001 010973682d636172626f6ea09c01ca3ea0100301",
];

const GOLDEN_RECEIPTS: [&str; 3] = [
    "3c0402",
    "3d010973682d636172626f6eaa9c01ca3e000501",
    "3e01010166500180c08aa4b85f80fac1a7b85f00",
];
