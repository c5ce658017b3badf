//! The golden bytes of repos.

use std::collections::BTreeMap;

use registry_ledger::journal::{EventKind, RepoEvent, Subject};
use registry_ledger::{Ledger, RepoId};

use crate::fixture::*;
use crate::repo::{lived_through, propose, terms};

#[test]
fn events_are_golden_and_name_whom_they_are_about() {
    let _rules = pin_rules(1);
    let mut world = lived_through();
    let events = take_events(&mut world.ledger);
    assert_truncated_events_fail(&events);
    let first_of_kind = BTreeMap::from_iter(bodies_of_kinds(&events, 130..140).into_iter().rev());
    assert_eq!(first_of_kind.into_values().collect::<Vec<_>>(), GOLDEN_EVENTS);
    let opened = events
        .iter()
        .find(|event| matches!(event.what, EventKind::Repo(RepoEvent::RepoOpened { .. })));
    let subjects = [
        Subject::Account(SELLER),
        Subject::Account(BUYER),
        Subject::Instrument(cea()),
        Subject::Bank(ICBC),
        Subject::Bank(ABC),
        Subject::Repo(RepoId(1)),
    ];
    assert_eq!(opened.unwrap().subjects(), subjects);
    let declined = events
        .iter()
        .find(|event| matches!(event.what, EventKind::Repo(RepoEvent::RepoDeclined { .. })));
    let parties = [Subject::Account(SELLER), Subject::Account(BUYER), Subject::Repo(RepoId(3))];
    assert_eq!(declined.unwrap().subjects(), parties);
}

#[test]
fn records_and_receipts_are_golden_and_come_back() {
    let _rules = pin_rules(1);
    let mut world = lived_through();
    assert_eq!(checked_records(&mut world, 40..=40), GOLDEN_RECORDS);
    let mut without_first = world.ledger.records();
    without_first.retain(|(key, _)| key[..] != [40, 0, 0, 0, 0, 0, 0, 0, 1]);
    assert!(Ledger::load(without_first).is_err());

    assert_eq!(stored_receipt(&mut World::market(), propose(terms())), GOLDEN_RECEIPT);
}

const GOLDEN_EVENTS: [&str; 7] = [
    "8201010267664345412d32303230c801c03e88400134661280dccc1480fac1a7b85f00",
    "830101020601014345412d3230323002c70101024345412d3230323002c80103026601ffe9300301670180ea3004660280ea30046702ffe930",
    "84030102026e6f00",
    "850101020601024345412d3230323002c70101014345412d3230323002c801030167019f863203026601a08632046702a086320466029f8632",
    "860201020200",
    "870201020200",
    "8804010200",
];

const GOLDEN_RECORDS: [&str; 5] = [
    "280000000000000001 0101010267664345412d32303230c801c03e88400134661280dccc140380c08aa4b85f80fac1a7b85f0180c08aa4b85f00018080f991b95f",
    "280000000000000002 0102010267664345412d32303230c801c03e88400134661280dccc140480c08aa4b85f80fac1a7b85f0180c08aa4b85f01020180dcc5a6b95f",
    "280000000000000003 0103010267664345412d32303230c801c03e88400134661280dccc140580c08aa4b85f80fac1a7b85f00000180c08aa4b85f",
    "280000000000000004 0104010267664345412d32303230c801c03e88400134661280dccc140680c08aa4b85f80fac1a7b85f00000180fac1a7b85f",
    "280000000000000005 0105010267664345412d32303230c801c03e88400134661280dccc140680c08aa4b85f80fac1a7b85f00000180fac1a7b85f",
];

const GOLDEN_RECEIPT: &str =
    "4601010267664345412d32303230c801c03e88400134661280dccc140180c08aa4b85f80fac1a7b85f000000";
