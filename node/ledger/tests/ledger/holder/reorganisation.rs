//! Merger, division and succession: who decides, who answers for what is owed, what is published.

use registry_ledger::TransferCause::{Court, Division, Merger, Succession as Inherited};
use registry_ledger::journal::{ComplianceEvent, EventKind, HolderEvent};
use registry_ledger::{Command, Quantity, Reason, Reorganisation, Succession};

use super::{after, ask_help, firms, give_help, transfer};
use crate::compliance::{apply, approve, record};
use crate::fixture::*;

const HUBEI: &str = "province/42";
const LIABLE: &str = "liable_account_id";

fn merger() -> Command {
    transfer(Merger, [SELLER, BUYER], Some(hubei()), Some(BUYER))
}

fn published(world: &World, after: u64) -> Vec<Reorganisation> {
    world.ledger.reorganisations_after(after).cloned().collect()
}

#[test]
fn the_firms_province_proposes_a_merger_or_division_and_nobody_in_its_place() {
    for cause in [Merger, Division] {
        let mut world = firms();
        let named = |province| transfer(cause, [SELLER, POOR], province, Some(SELLER));
        for (maker, province, field) in [
            (OFFICER, Some(hubei()), "proposal_id"),
            (OFFICER, None, "province"),
            ("province/31", Some(hubei()), "proposal_id"),
            // The receiver's.
            ("province/31", Some(shanghai()), "province"),
            (HUBEI, None, "province"),
        ] {
            let approval = proposed_by(&mut world, maker, named(province));
            let refused = world.refused_as(CHECKER, approval);
            assert_eq!(why(&refused), (Reason::WrongDeciders, field), "{maker}, {province:?}");
        }
        let approval = proposed_by(&mut world, HUBEI, named(Some(hubei())));
        ok_as(&mut world, CHECKER, approval);
    }
}

#[test]
fn a_province_decides_nothing_for_a_firm_that_has_left_it_since() {
    let mut world = firms();
    let approval = proposed_by(&mut world, HUBEI, merger());
    world.ok(assign(SELLER, shanghai()));
    assert_eq!(why(&world.refused_as(CHECKER, approval)), (Reason::WrongDeciders, "province"));
}

#[test]
fn officers_decide_every_other_transfer_and_no_province_is_named() {
    let unassigned = registry_ledger::AccountId(7);
    let ten = |account| issue(account, Quantity(10));
    let mut world = after([open_account(7), ten(unassigned), ten(FUND)]);
    for (cause, from, liable) in [
        (Inherited, SELLER, Some(SELLER)),
        (Court, SELLER, None),
        (Merger, FUND, None),
        (Merger, unassigned, None),
        (Division, OWN, None),
    ] {
        let named = |province| transfer(cause, [from, BUYER], province, liable);
        let approval = proposed_by(&mut world, HUBEI, named(Some(hubei())));
        assert_eq!(why(&world.refused_as(CHECKER, approval)), (Reason::OtherProvince, "province"));
        let approval = proposed_by(&mut world, OFFICER, named(None));
        ok_as(&mut world, CHECKER, approval);
    }
}

#[test]
fn giver_or_receiver_is_liable_while_an_obligation_is_not_met() {
    let named = |liable| transfer(Inherited, [SELLER, BUYER], None, liable);
    // What waits for the province is still owed.
    let mut world = after([apply(SELLER, 2020, cea(), 1_000)]);
    assert_eq!(why(&world.refused(named(None))), (Reason::FieldMissing, LIABLE));
    assert_eq!(why(&world.refused(named(Some(POOR)))), (Reason::OutOfRange, LIABLE));
    let by_court = transfer(Court, [SELLER, BUYER], None, Some(BUYER));
    assert_eq!(why(&world.refused(by_court)), (Reason::OutOfRange, LIABLE));
    world.ok(named(Some(SELLER)));
    world.ok(named(Some(BUYER)));

    world.ok(approve(hubei(), 2));
    world.ok(named(None));
    world.ok(record(SELLER, 2021, 1));
    assert!(world.refused(named(None)).to_string().contains("for 2021"));
}

#[test]
fn the_obligation_stays_with_the_giver_until_the_receiver_meets_it_by_help() {
    let mut world = after([
        record(EMPTY, 2020, 100),
        issue(EMPTY, Quantity(10)),
        transfer(Merger, [EMPTY, SELLER], Some(hubei()), Some(SELLER)),
    ]);
    let owed = |account| world.ledger.obligation(account, year(2020), None).unwrap().shortfall().0;
    assert_eq!((owed(EMPTY), owed(SELLER)), (100, 1_000));
    assert_eq!(world.refused(close(EMPTY, Some(SELLER))).reason, Reason::AccountInUse);
    for command in [ask_help(EMPTY, SELLER), give_help(SELLER, 2), approve(hubei(), 2)] {
        world.ok(command);
    }
    world.ok(close(EMPTY, Some(SELLER)));
}

#[test]
fn all_but_a_courts_transfer_is_published_behind_its_event() {
    let mut world = firms();
    happened(&mut world);
    world.ok(transfer(Court, [SELLER, BUYER], None, None));
    assert!(matches!(
        happened(&mut world)[..],
        [EventKind::Compliance(ComplianceEvent::Transferred { .. })]
    ));
    assert_eq!(published(&world, 0), []);

    world.ok(merger());
    let (from, to, province, liable) = (SELLER, BUYER, Some(hubei()), Some(BUYER));
    let events = happened(&mut world);
    assert!(matches!(events[0], EventKind::Compliance(ComplianceEvent::Transferred { .. })));
    assert_eq!(
        events[1..],
        [EventKind::Holder(HolderEvent::Reorganised {
            reorganisation: 1,
            from,
            to,
            province,
            liable
        })]
    );
    let first = Reorganisation {
        number: 1,
        cause: Merger,
        from,
        to,
        succession: Succession { province, liable },
        document: "deed 5".to_owned(),
        registered_at: world.now,
    };

    let mut world = restarted(&mut world);
    world.ok(transfer(Inherited, [BUYER, EMPTY], None, None));
    let second = Reorganisation {
        number: 2,
        cause: Inherited,
        from: BUYER,
        to: EMPTY,
        succession: Succession::default(),
        ..first.clone()
    };
    assert_eq!(published(&world, 0), [first, second.clone()]);
    assert_eq!(published(&world, 1), [second]);
    assert_eq!(published(&world, u64::MAX), []);
}
