//! The golden bytes of parameters.

use registry_ledger::{Ledger, ParameterName as Name, Scope};

use crate::fixture::*;
use crate::parameters::market;

#[test]
fn a_row_its_event_and_its_answer_are_golden() {
    let _rules = pin_rules(1);
    let mut world = market();
    world.ok(set_for(Name::CcerShare, Scope::Year(year(2025)), "7.50", Some("2022-01-04")));
    // Number 1, name 7, no instrument, the year, "7.5", the date, "notice 4".
    let fields = "01070001e90f03372e35013488c8086e6f746963652034";
    let sealed = world.ledger.take_events().pop().unwrap();
    assert!(hex(&sealed.bytes).contains(&format!("1b{fields}00")), "{}", hex(&sealed.bytes));
    assert_eq!(decoded(&sealed.bytes).to_bytes(), sealed.bytes);
    let records = world.ledger.records();
    let last_of = |kind| records.iter().rev().find(|(key, _)| key[0] == kind).unwrap();
    assert_eq!(hex(&last_of(18).0), "120000000000000001");
    assert!(hex(&last_of(18).1).starts_with(&format!("01{fields}")));
    assert!(hex(&last_of(14).1).contains(&format!("0d{fields}")));
    assert_eq!(Ledger::load(records).unwrap().seal().state_digest, world.state_digest());
}
