//! Pledges are found by their filing reference.

use registry_ledger::{Ledger, PledgeCommand, PledgeId, Quantity, SearchText};

use crate::fixture::*;
use crate::pledge::{command, done, offer, offered, release, settled};

/// An active pledge for each reference, and one more that is only offered.
fn filed(references: &[&str]) -> World {
    let mut world = settled();
    for (pledge, reference) in (1..).map(PledgeId).zip(references) {
        world.ok(issue(SELLER, Quantity(1_000)));
        done(&mut world, PLEDGOR, offered(offer()));
        done(&mut world, PLEDGEE, command(PledgeCommand::Accept { pledge, version: 1 }));
        let filing_reference = (*reference).to_owned();
        let activation = PledgeCommand::Activate { pledge, version: 2, filing_reference };
        controlled(&mut world, command(activation)).unwrap();
    }
    done(&mut world, PLEDGOR, offered(offer()));
    world
}

fn found(ledger: &Ledger, typed: &str, after: u64) -> Vec<u64> {
    let reference = SearchText::parse(typed).unwrap();
    ledger.pledges_filed_as(&reference, PledgeId(after)).map(|(id, _)| id.0).collect()
}

#[test]
fn one_filing_covers_several_pledges_however_it_is_typed() {
    let mut world = filed(&["ZD 2021-77", "ZD 2021-7", "ｚｄ２０２１－７７"]);
    done(&mut world, PLEDGEE, release(3, None));
    let restarted = loaded(&world.ledger);
    for ledger in [&world.ledger, &restarted] {
        for typed in ["ZD 2021-77", "zd2021-77", " ＺＤ　2021 - 77 "] {
            assert_eq!(found(ledger, typed, 0), [1, 3], "{typed}");
        }
        assert_eq!(found(ledger, "ZD 2021-77", 1), [3]);
        assert_eq!(found(ledger, "ZD 2021-7", 0), [2], "the whole reference, not its beginning");
        assert!(found(ledger, "ZD 2021-77", u64::MAX).is_empty());
        assert!(found(ledger, "ZD", 0).is_empty());
    }
}

#[test]
fn a_blank_text_is_no_reference() {
    assert_eq!([SearchText::of(""), SearchText::of(" 　")], [None, None]);
}
