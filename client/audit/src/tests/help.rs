//! A surrender with another holder's tonnes: each step once, by whom it concerns.

use PositionPart::{PendingOut, Registered};

use super::super::*;
use super::compliance::{applied, approved, corrected};
use super::dated_parameters::{assert_listed, expired, frozen};
use crate::tests::fixture::*;

fn asked_of(helper: u64, surrender: u64, instrument: Instrument, tonnes: i64) -> Deed {
    ("firm/1", help_request(surrender, helper, instrument, tonnes), 0)
}

pub(super) fn asked(surrender: u64) -> Deed {
    asked_of(LOADED, surrender, cea(), 200)
}

pub(super) fn given(surrender: u64) -> Deed {
    let what = EventKind::HelpGiven { surrender, account: SELLER };
    ("firm/4", (what, moved(LOADED, Registered, PendingOut, 200)), 0)
}

pub(super) fn accepted(surrender: u64) -> Deed {
    let postings =
        vec![goods(LOADED, PendingOut, -200), goods_pot(cea(), GoodsPot::Surrendered, 200)];
    (PROVINCE, (EventKind::HelpApproved { surrender, account: SELLER }, postings), 0)
}

/// Before the helper has given.
pub(super) fn refused(surrender: u64) -> Deed {
    let (account, helper, reason) = (SELLER, LOADED, "no".to_owned());
    ("firm/4", (EventKind::HelpDeclined { surrender, account, helper, reason }, vec![]), 0)
}

pub(super) fn given_back(surrender: u64) -> Deed {
    by(PROVINCE, posting(refused(surrender), moved(LOADED, PendingOut, Registered, 200)))
}

fn posting((actor, (what, _), later_ms): Deed, postings: Vec<Posting>) -> Deed {
    (actor, (what, postings), later_ms)
}

#[test]
fn help_counts_for_the_firm_once_it_is_given() {
    let rows = [
        (vec![asked(1)], 0, 0),
        (vec![by(OFFICER, asked(1)), given(1)], 0, 200),
        (vec![frozen(SELLER), asked(1), given(1), accepted(1)], 200, 0),
        (vec![asked(1), given(1), frozen(LOADED), accepted(1)], 200, 0),
        (vec![asked(1), given(1), given_back(1)], 0, 0),
        (vec![asked(1), refused(1), asked(2), by("firm/1", refused(2))], 0, 0),
        (vec![asked(1), by(OFFICER, refused(1))], 0, 0),
        (vec![asked(1), officer(applied(2, 2020, cea(), 800)), given(1), accepted(1)], 200, 800),
    ];
    for (deeds, surrendered, pending) in rows {
        assert_listed(&under(7, &deeds), surrendered, pending);
    }
    let moved_away = [asked(1), officer(assigned(SELLER, 31)), given(1), accepted(1)];
    audit(&under(7, &moved_away)).expect("it stays with the province that was asked");
}

#[test]
fn help_that_cannot_be_is_caught() {
    let own = |number, tonnes| officer(applied(number, 2020, cea(), tonnes));
    let other_vintages = |from| officer(set(1, ParameterName::Vintages, "2020", "2019-2019", from));
    let for_buyer =
        ("firm/4", (EventKind::HelpGiven { surrender: 1, account: BUYER }, given(1).1.1), 0);
    let gives = |account, tonnes| posting(given(1), moved(account, Registered, PendingOut, tonnes));
    let as_own = posting(officer(approved(1, cea(), 200)), accepted(1).1.1);
    let (waits, open) =
        ("awaits the other holder's response", "a surrender that awaits this decision");
    let rows = [
        ("a gap", vec![asked(2)], "number of a new surrender"),
        ("asked by the helper", vec![by("firm/4", asked(1))], "actor"),
        ("asked with postings", vec![posting(asked(1), given(1).1.1)], "postings"),
        ("of itself", vec![asked_of(SELLER, 1, cea(), 1)], "another holder"),
        ("of a province", vec![asked_of(POOR, 1, cea(), 1)], "not a province"),
        ("of nobody", vec![asked_of(99, 1, cea(), 1)], "one of the 5 accounts"),
        ("for nothing", vec![asked_of(LOADED, 1, cea(), 0)], "requested quantity is positive"),
        ("for reductions", vec![asked_of(LOADED, 1, code("CCER"), 1)], "an allowance"),
        ("another province", vec![officer(assigned(SELLER, 31)), asked(1)], "province of account"),
        ("another vintage", vec![other_vintages(DAY), asked(1)], "vintage for 2020"),
        ("more than is left", vec![own(1, 801), asked(2)], "at most 1000"),
        ("given unasked", vec![given(1)], waits),
        ("given twice", vec![asked(1), given(1), given(1)], waits),
        ("given after a no", vec![asked(1), refused(1), given(1)], waits),
        ("given by an officer", vec![asked(1), by(OFFICER, given(1))], "expected firm/4"),
        ("given for another", vec![asked(1), for_buyer], "firm whose obligation"),
        ("given less", vec![asked(1), gives(LOADED, 199)], "quantity of surrender 1"),
        ("the firm's tonnes", vec![asked(1), gives(SELLER, 200)], "quantity of surrender 1"),
        ("given though frozen", vec![asked(1), frozen(LOADED), given(1)], "account 4 is frozen"),
        ("no room since", vec![asked(1), own(2, 801), given(1)], "at most 1000"),
        ("unusable since", vec![asked(1), expired(cea()), given(1)], "last usable day"),
        ("given late", vec![other_vintages(DAY + 1), asked(1), next_day(given(1))], "vintage for"),
        ("approved ungiven", vec![asked(1), accepted(1)], open),
        ("approved elsewhere", vec![asked(1), given(1), by("province/31", accepted(1))], "actor"),
        (
            "approved as its own",
            vec![asked(1), given(1), as_own],
            "another holder provides the allowances",
        ),
        (
            "its own as help",
            vec![own(1, 200), accepted(1)],
            "another holder provides the allowances",
        ),
        (
            "approved after a correction",
            vec![asked(1), given(1), officer(corrected(2, 1, 199)), accepted(1)],
            "at most 199",
        ),
        ("refused by a stranger", vec![asked(1), by("firm/2", refused(1))], "actor"),
        (
            "another helper",
            vec![asked_of(BUYER, 1, cea(), 1), refused(1)],
            "account that provides the allowances for surrender",
        ),
        ("declined and kept", vec![asked(1), given(1), by(PROVINCE, refused(1))], waits),
        ("taken back", vec![asked(1), given(1), by("firm/4", given_back(1))], "actor"),
        ("given back ungiven", vec![asked(1), given_back(1)], open),
    ];
    for (case, deeds, what) in rows {
        caught(case, &under(7, &deeds), what);
    }
    for deed in [asked(1), given(1), accepted(1), refused(1)] {
        caught("too early", &under(6, &[deed]), "version 7");
    }
}

#[test]
fn at_most_16_requests_of_a_firm_wait() {
    let and = |more: &[Deed]| under(7, &[&(1..=16).map(asked).collect::<Vec<_>>(), more].concat());
    caught("one more", &and(&[asked(17)]), "at most 16");
    audit(&and(&[given(1), refused(2), asked(17), asked(18)])).expect("two were answered");
}
