//! The verdict and the tables of a search report.

use registry_audit::{
    ComingSurrender, Date, EncumbranceReport, Event, EventKind as What, InstrumentEncumbrances,
};

use super::claim::Claim;
use super::encumbrances::page;
use super::paper;
use super::vectors_tests::{event, instrument};

/// Returns a line with these quantities, in the order of their encoding.
fn line(quantities: [i64; 16]) -> InstrumentEncumbrances {
    let [
        held,
        free,
        pledged,
        offered,
        reserve_security,
        frozen,
        stayed,
        queued,
        locked,
        set_aside,
        committed,
        bought_today,
        repo_bought,
        repo_sold,
        undertaken,
        recalled,
    ] = quantities;
    InstrumentEncumbrances {
        held,
        free,
        pledged,
        offered,
        reserve_security,
        frozen,
        stayed,
        queued,
        locked,
        set_aside,
        committed,
        bought_today,
        repo_bought,
        repo_sold,
        undertaken,
        recalled,
    }
}

/// Returns the report of a firm with 1,000 free tonnes and a fulfilled obligation, after a change.
pub(super) fn search(change: impl FnOnce(&mut EncumbranceReport)) -> Event {
    let free = InstrumentEncumbrances { held: 1_000, free: 1_000, ..line([0; 16]) };
    let deadline = Date::from_number(20_211_231).expect("a date");
    let mut report = Box::new(EncumbranceReport {
        account: 3_768,
        uscc: "91310000MA1K00001X".to_owned(),
        name: "沪江电力有限公司".to_owned(),
        issuer: "示例登记机构".to_owned(),
        is_frozen: false,
        is_restricted: false,
        owes_reserve: false,
        instruments: vec![(instrument("CEA-2021"), free)],
        surrenders: vec![ComingSurrender { year: 2020, verified: 900, shortfall: 0, deadline }],
    });
    change(&mut report);
    event(What::EncumbrancesCertified { report })
}

pub(super) fn search_with_every_claim() -> Event {
    search(|it| it.instruments[0].1 = line([1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16]))
}

fn result(change: impl FnOnce(&mut EncumbranceReport)) -> serde_json::Value {
    page(&search(change)).expect("a report").json()["search_result"].clone()
}

#[test]
fn the_verdict_hides_no_claim() {
    for at in 0..16 {
        let mut quantities = [0; 16];
        quantities[at] = 1;
        let expected = match at {
            // The quantities that are held, free or bought today.
            0 | 1 | 11 => "UNENCUMBERED",
            2 => "PLEDGED",
            _ => "OTHER_CLAIMS",
        };
        let found = result(|it| it.instruments.push((instrument("CEA-2022"), line(quantities))));
        assert_eq!(found, expected, "quantity {at}");
    }
    assert_eq!(result(|it| it.is_frozen = true), "OTHER_CLAIMS");
    assert_eq!(result(|it| it.is_restricted = true), "OTHER_CLAIMS");
    assert_eq!(result(|it| it.owes_reserve = true), "OTHER_CLAIMS");
    assert_eq!(result(|it| it.surrenders[0].shortfall = 1), "OTHER_CLAIMS");
}

#[test]
fn json_has_every_quantity_under_the_key_of_the_proto() {
    let json = page(&search_with_every_claim()).expect("a report").json();
    let proto = include_str!("../../../../../proto/registry/v1/encumbrance.proto");
    let keys = proto.lines().filter_map(|it| it.trim().strip_prefix("int64 ")?.split(' ').next());
    let found: Vec<_> = keys.take(16).map(|key| json["instruments"][0][key].clone()).collect();
    assert_eq!(found, (1..=16).map(|tonnes: i64| tonnes.to_string()).collect::<Vec<_>>());
}

#[test]
fn a_recent_purchase_is_shown_with_the_holding_and_not_as_an_encumbrance() {
    let event = search(|it| it.instruments[0].1.bought_today = 30);
    let lists = Claim::of(&event, "log").expect("a report").lists;
    assert_eq!(lists[0].1[0].words("bought_today_tco2e"), "30");
    assert_eq!((lists[1].0, lists[1].1.len()), ("other_encumbrances", 0));
}

#[test]
fn a_report_without_an_issuing_body_has_no_blank_row() {
    let claim = Claim::of(&search(|it| it.issuer.clear()), "log").expect("a report");
    assert!(claim.record.titled_words().iter().all(|(_, words)| !words.is_empty()));
}

#[test]
fn a_printed_report_certifies_who_searched() {
    let claim = || Claim::of(&search(|_| ()), "log").expect("a report");
    assert!(paper::page(claim, "text").expect("a page").contains("兹证明：经 bank/102 查询"));
}
