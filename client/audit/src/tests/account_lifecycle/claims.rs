//! A default ends by payment, and an enforcement by release.

use super::stories::*;
use super::{forged, sound};
use crate::pledge::Stage;
use crate::tests::fixture::*;
use crate::tests::pledges::{back, parties, release};
use crate::{EventKind, FreezeTarget};

fn released(tonnes: i64, document: &str) -> Change {
    (release(tonnes, 100 - tonnes, document), back(tonnes))
}

fn then(before: Vec<Entry>, entries: &[Entry]) -> Vec<Entry> {
    before.into_iter().chain(entries.iter().cloned()).collect()
}

#[test]
fn the_last_fen_of_a_claim_releases_all_tonnes() {
    let last = paid(50_000, 0).and(released(100, ""));
    for (before, version) in [(defaulted(), 7), (enforced(), 8)] {
        for last in [last.clone(), last.clone().by_two(B, A)] {
            let auditor = sound(&then(before.clone(), &[paid(40_000, 50_000), last]));
            let pledge = auditor.pledges.get(1).expect("it was proposed");
            let is = (pledge.stage, pledge.proceeds_fen, pledge.version);
            assert_eq!(is, (Stage::Released, 90_000, version));
        }
    }
}

#[test]
fn a_payment_that_cannot_be_is_caught() {
    let (target, court, stayed) =
        (FreezeTarget::Pledge { pledge: 1 }, "court".into(), vec![parties()]);
    let stay = EventKind::Frozen {
        freeze: 1,
        target,
        account: SELLER,
        court,
        document: document(),
        stayed,
    };
    let other_postings =
        Entry { events: vec![(paid(1, 89_999).events[0].0.clone(), vec![])], ..paid(1, 0) };
    let rows = [
        (vec![paid(90_001, -1)], "at most the unpaid claim"),
        (vec![paid(0, 90_000)], "at most the unpaid claim"),
        (vec![paid(1, 0)], "unpaid claim after the payment"),
        (vec![other_postings], "postings"),
        (vec![paid(1, 89_999).by(BANK)], "acting party"),
        (vec![frozen(SELLER), paid(1, 89_999)], "account 1 is frozen"),
        (vec![officers((stay, vec![])), paid(1, 89_999)], "court freezes that block"),
        (vec![paid(90_000, 0)], "expected Release"),
        (vec![paid(90_000, 0).and(released(99, ""))], "expected Release"),
        (vec![paid(1, 89_999).and(released(100, ""))], "acting party"),
    ];
    for (entries, what) in rows {
        forged(&then(defaulted(), &entries), what);
    }
    forged(&then(pledged(), &[paid(1, 0)]), "state of pledge 1");
    forged_under(7, &[paid(1, 0)], "version 8");
}

#[test]
fn an_enforced_pledge_is_released_since_the_eighth_version() {
    for entry in [alone(BANK, released(100, "")), officers(released(100, "order"))] {
        let mut entries = then(enforced(), &[entry]);
        sound(&entries);
        entries[0].actor = "firm/1";
        forged_under(7, &entries, "state of pledge 1");
    }
}
