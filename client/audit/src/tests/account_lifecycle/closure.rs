//! An account is closed when it has and owes nothing, and takes nothing afterwards.

use registry_proto::registry as wire;

use super::stories::*;
use super::{forged, sound};
use crate::tests::fixture::*;
use crate::{Event, EventKind, HolderKind, RestrictionScope, TransferCause};

fn closed(account: u64, successor: Option<u64>) -> Entry {
    officers((EventKind::AccountClosed { account, successor, document: document() }, vec![]))
}

fn emitted(tonnes: i64) -> Entry {
    let (account, report_sha256) = (NEW, [5; 32]);
    let what =
        EventKind::EmissionsRecorded { emissions: 2, account, year: 2020, tonnes, report_sha256 };
    alone(OFFICER, (what, vec![]))
}

/// A new firm of Hubei, and what happens to it.
fn new_firm(entries: &[Entry]) -> Vec<Entry> {
    [&[opened(HolderKind::Emitter), assigned_to_hubei(NEW)], entries].concat()
}

#[test]
fn two_officers_close_an_account_for_an_open_successor() {
    sound(&new_firm(&[emitted(0), limited(NEW, Some((1, 1))), closed(NEW, Some(SELLER))]));
    forged(&new_firm(&[closed(NEW, None).by(OFFICER)]), "expected Approval");
    forged(&new_firm(&[closed(NEW, Some(NEW))]), "successor");
    forged(&new_firm(&[closed(NEW, Some(99))]), "one of the 6 accounts");
    forged(
        &new_firm(&[closed(NEW, None), closed(SELLER, Some(NEW))]),
        "an account that is not closed",
    );
    forged_under(7, &new_firm(&[closed(NEW, None)]), "version 8");
}

#[test]
fn every_obstacle_is_named() {
    let rows = [
        (officers(transfer(TransferCause::Court, SELLER, NEW)), "allowances"),
        (alone(OFFICER, deposit(NEW, 1)), "money"),
        (frozen(NEW), "a freeze"),
        (restricted(NEW, RestrictionScope::Cash), "a restriction"),
        (help_asked(NEW), "an undecided surrender"),
        (emitted(1), "an unmet surrender obligation"),
        (repo_offered(NEW), "an unfinished repo"),
        (streamed(traded(SELLER, NEW)), "an undelivered trade"),
    ];
    for (entry, obstacle) in rows {
        forged(&new_firm(&[entry, closed(NEW, None)]), &format!("nothing, found {obstacle}"));
    }
    sound(&[opened(HolderKind::Province), closed(NEW, None)]);
    forged(
        &[opened(HolderKind::Province), assigned_to_hubei(NEW), closed(NEW, None)],
        "a province",
    );
}

#[test]
fn a_debt_to_the_reserve_is_one() {
    let steps = story(8, &new_firm(&[closed(NEW, None)]));
    let closure = &steps[steps.len() - 2].event;
    let (date, document) = (date(OPEN_DAY), document());
    let what = EventKind::ReserveUsed { date, trade: 21, claim_fen: 1, document };
    let lent = Event { what, postings: vec![cash(NEW, 102, 1)], ..closure.clone() };
    let mut auditor = sound(&new_firm(&[]));
    auditor.dues.lend(&lent, &traded(SELLER, NEW), 1).expect("what it lacked");
    let wrong = auditor.close_account(closure).expect_err("it owes");
    assert_eq!(wrong.found, "a debt to the reserve");
}

#[test]
fn a_closed_account_takes_nothing() {
    let text = |text: &str| text.to_owned();
    let renamed = EventKind::AccountChanged {
        account: NEW,
        uscc: text("913301007996550586"),
        name: text("Newer"),
        former_uscc: text("913301007996550586"),
        former_name: text("New"),
        document: document(),
    };
    let entries = [
        alone(OFFICER, deposit(NEW, 1)),
        officers(transfer(TransferCause::Court, SELLER, NEW)),
        streamed(traded(SELLER, NEW)),
        settled(traded(NEW, BUYER)),
        frozen(NEW),
        emitted(1),
        officers((renamed, vec![])),
        assigned_to_hubei(NEW),
        help_asked(NEW),
        repo_offered(NEW),
        restricted(NEW, RestrictionScope::All),
        limited(NEW, None),
        closed(NEW, None),
    ];
    for entry in entries {
        forged(&new_firm(&[closed(NEW, None), entry]), "an account that is not closed, found 6");
    }
    sound(&new_firm(&[closed(NEW, None), settled(traded(SELLER, BUYER))]));
}

#[test]
fn a_node_shows_the_closure() {
    let entries = new_firm(&[closed(NEW, Some(SELLER))]);
    let closed_at_ms = story(8, &entries).last().expect("a life").event.ledger_time_ms;
    let closure =
        wire::Closure { closed_at_ms, successor_account_id: SELLER, document: document() };
    let holders = sound(&entries).holders;
    let open = wire::Account { account_id: NEW, ..Default::default() };
    assert_eq!(holders.compare(&open).expect_err("it is closed").what, "closure of account 6");
    holders.compare(&wire::Account { closure: Some(closure), ..open }).expect("as it was closed");
}
