//! The bytes of events and records, which certificates in other people's hands depend on.

use std::collections::BTreeMap;

use registry_ledger::{
    CertificateSubject, Fen, Ledger, Movement, Quantity, SigningRole, StatementFigures,
};

use crate::fixture::*;
use crate::pledge::release;
use crate::proofs::policies::hand_over;
use crate::proofs::signatures::{send, signed};
use crate::proofs::{
    KEY, certify, complied, demand, of_cancellation, of_pledge, of_surrender, of_year, pledged,
    register, revoke, set_policy,
};

fn lived_through() -> [World; 2] {
    let mut first = pledged().after([of_pledge(1), register(PLEDGEE, KEY)]);
    send(&mut first, (PLEDGEE, "a"), signed(KEY, Some("test")), release(3, None)).unwrap();
    let next = event_of(first.ok(set_policy("ets/b")));
    let demanded = demand(SigningRole::Bank, Some("2022-01-04"));
    let first = first.after([hand_over(next, "signed\n"), revoke(KEY), demanded]);

    let [opening, added, taken, closing] = [1, 5, 2, 4];
    let figures = Box::new(StatementFigures {
        from: today(),
        to: today(),
        after_event: 3,
        through_event: 9,
        entries: 2,
        goods: vec![(
            cea(),
            Movement {
                opening: Quantity(opening),
                added: Quantity(added),
                taken: Quantity(taken),
                closing: Quantity(closing),
            },
        )],
        cash: vec![(ICBC, Movement { closing: Fen(7), added: Fen(7), ..Movement::default() })],
    });
    let statement = certify(CertificateSubject::Statement { account: SELLER, figures });
    let all = [of_year(2020), of_cancellation(SELLER, 1), of_surrender(SELLER, 1), statement];
    [first, complied().after(all)]
}

#[test]
fn events_and_records_are_golden_and_come_back() {
    let _rules = pin_rules(1);
    let mut found = BTreeMap::new();
    for mut world in lived_through() {
        for sealed in world.ledger.take_events() {
            let kind = event_body(&decoded(&sealed.bytes))[0];
            if (150..=160).contains(&kind) {
                found.entry(format!("event {kind}")).or_insert_with(|| hex(&sealed.bytes));
            }
        }
        let (digest, records) = (world.state_digest(), world.ledger.records());
        assert_eq!(Ledger::load(records.clone()).unwrap().state_digest(), digest);
        for (key, value) in records.iter().filter(|(key, _)| (52..=55).contains(&key[0])) {
            found.entry(format!("record {}", hex(key))).or_insert_with(|| hex(value));
        }
    }
    let found: String = found.iter().flat_map(|(what, bytes)| [what, " ", bytes, "\n"]).collect();
    assert_eq!(found, include_str!("proofs.txt"));
}
