//! Carry-over by application into 2025, with the first settlement day as the cut-off.
//! `SELLER` has sold 400 t net by then, and holds 21,100.

use super::*;
use crate::ParameterName::{
    CarryOverCutOff, CarryOverDeadline, CarryOverSalesFrom, CarryOverYears,
};
use crate::PositionPart::{PendingOut, Registered};
use crate::tests::account_lifecycle::stories::{frozen, surrendered};
use crate::tests::compliance;
use crate::{CarryOverLimit, GoodsPot, Instrument, Sector};

fn new() -> Instrument {
    code("CEA-2025")
}

pub(in crate::tests) fn days() -> Vec<Entry> {
    vec![
        row(1, CarryOverSalesFrom, "2025", "2021-12-01"),
        row(2, CarryOverCutOff, "2025", "2021-12-16"),
    ]
}

pub(in crate::tests) fn limit() -> CarryOverLimit {
    CarryOverLimit {
        account: SELLER,
        sector: Sector::Power,
        held_tonnes: 21_100,
        net_sold_tonnes: 400,
        taken_over: false,
        own_deadline: None,
        instrument: new(),
        sold_from: date(20_211_201),
        cut_off: date(DAY),
        limit_tonnes: 10_600,
        document: document(),
    }
}

/// A day after the entry before.
pub(in crate::tests) fn fixed(limit: CarryOverLimit) -> Entry {
    officers((EventKind::CarryOverLimitFixed { limit }, vec![])).later(DAY_MS)
}

fn taken_over(account: u64, tonnes: i64) -> CarryOverLimit {
    CarryOverLimit {
        account,
        taken_over: true,
        held_tonnes: tonnes,
        limit_tonnes: tonnes,
        ..limit()
    }
}

fn ready() -> Vec<Entry> {
    all![days(), fixed(limit())]
}

fn application(
    application: u64,
    account: u64,
    (from, to): (Instrument, Instrument),
    tonnes: i64,
) -> Entry {
    let lines =
        vec![part(account, from, Registered, -tonnes), part(account, from, PendingOut, tonnes)];
    alone(OFFICER, (EventKind::CarryOverApplied { application, account, from, to, tonnes }, lines))
}

pub(in crate::tests) fn applied(number: u64, tonnes: i64) -> Entry {
    application(number, SELLER, (cea(), new()), tonnes).by(A)
}

fn processing(
    number: u64,
    account: u64,
    (from, to): (Instrument, Instrument),
    tonnes: i64,
) -> Change {
    let lines = vec![
        part(account, from, PendingOut, -tonnes),
        goods_pot(from, GoodsPot::CarriedOut, tonnes),
        part(account, to, Registered, tonnes),
        goods_pot(to, GoodsPot::Issued, -tonnes),
    ];
    let document = "CEA".to_owned();
    (EventKind::CarryOverProcessed { application: number, carry_over: number, document }, lines)
}

pub(super) fn processed(number: u64, tonnes: i64) -> Change {
    processing(number, SELLER, (cea(), new()), tonnes)
}

pub(super) fn declined(application: u64, tonnes: i64) -> Entry {
    let lines = moved(SELLER, PendingOut, Registered, tonnes);
    alone(A, (EventKind::CarryOverDeclined { application, reason: document() }, lines))
}

#[test]
fn a_limit_follows_from_the_registrys_own_figures() {
    let steel = CarryOverLimit { sector: Sector::Steel, limit_tonnes: 21_100, ..limit() };
    let also = (EventKind::CarryOverLimitFixed { limit: taken_over(4, 7) }, vec![]);
    sound(&all![ready(), fixed(steel).and(also)]);
    for (limit, what) in [
        (CarryOverLimit { limit_tonnes: 10_601, ..limit() }, "limit of account 1"),
        (
            CarryOverLimit { sector: Sector::Cement, limit_tonnes: 100_600, ..limit() },
            "expected 21100",
        ),
        (CarryOverLimit { net_sold_tonnes: 402, limit_tonnes: 10_603, ..limit() }, "net sales"),
        (CarryOverLimit { held_tonnes: 21_101, ..limit() }, "holding of account 1"),
        (
            CarryOverLimit { cut_off: date(DAY - 1), ..limit() },
            "sales period for carry-over into CEA-2025",
        ),
    ] {
        forged(&all![days(), fixed(limit)], what);
    }
    forged(&all![days(), fixed(limit()).later(0)], "ended and are finalized");
    forged(&all![days(), fixed(limit()).by(OFFICER)], "RestOfOrder");
    forged(&all![days(), fixed(limit()).by_two(A, OFFICER)], "maker of the operation");
    let open = fixed(CarryOverLimit { cut_off: date(OPEN_DAY), ..limit() }).later(2 * DAY_MS);
    forged(
        &all![days(), row(3, CarryOverCutOff, "2025", "2021-12-17"), open],
        "ended and are finalized",
    );
    let known = fixed(CarryOverLimit { sold_from: date(DAY), ..taken_over(SELLER, 7) });
    forged(
        &all![days(), row(3, CarryOverSalesFrom, "2025", "2021-12-16"), known],
        "registry started after",
    );
}

#[test]
fn held_is_what_was_there_at_the_cut_off_locked_or_not_and_not_applied_for() {
    let before = all![
        days(),
        locks::offered_to(BUYER),
        surrendered(1, 600),
        surrendered(2, 50).later(DAY_MS)
    ];
    let held = |held_tonnes| all![before, fixed(CarryOverLimit { held_tonnes, ..limit() })];
    sound(&held(20_500));
    forged(&held(20_450), "cut-off, in tonnes: expected 20500");
}

#[test]
fn applications_keep_to_the_limit_and_are_decided_once() {
    let two = all![ready(), applied(1, 10_000), applied(2, 600)];
    let done = all![two, officers(processed(1, 10_000)).and(processed(2, 600))];
    assert_eq!(sound(&done).books.tonnes(SELLER, new(), Registered), 10_600);
    sound(&all![two, declined(2, 600), applied(3, 600)]);
    forged(&all![two, applied(3, 1)], "carries over into CEA-2025");
    forged(&all![done, applied(3, 1)], "carries over into CEA-2025");
    forged(
        &all![two, fixed(taken_over(SELLER, 9_999)), officers(processed(1, 10_000))],
        "0 to 9999",
    );
    forged(&all![days(), applied(1, 1)], "a limit that was set before");
    forged(
        &all![two, declined(1, 10_000), officers(processed(1, 10_000))],
        "a pending carry-over application",
    );
    forged(&all![two, officers(processed(1, 600))], "postings");
    forged(&all![two, declined(1, 600)], "postings");
    forged(&all![two, alone(MAKER, processed(1, 10_000))], "RestOfOrder");
    forged(&all![two, declined(2, 600).by("firm/2")], "firm/1 or an officer");
    forged(&all![ready(), applied(1, 1).by("firm/2")], "firm/1 or an officer");
    forged(&all![ready(), frozen(SELLER), applied(1, 1)], "account 1 is frozen");
    forged(&all![two, frozen(SELLER), officers(processed(1, 10_000))], "account 1 is frozen");
}

#[test]
fn an_application_comes_by_the_deadline_of_all_or_its_own() {
    let until = |day| all![days(), row(3, CarryOverDeadline, "2025", day)];
    sound(&all![until("2021-12-17"), fixed(limit()), applied(1, 1)]);
    forged(&all![until("2021-12-16"), fixed(limit()), applied(1, 1)], "made by its deadline");
    let own = CarryOverLimit { own_deadline: Some(date(OPEN_DAY)), ..limit() };
    sound(&all![until("2021-12-16"), fixed(own), applied(1, 1)]);
}

#[test]
fn only_emitters_that_kept_their_deadlines_carry_over() {
    let of_buyer = application(1, BUYER, (cea(), new()), 1);
    forged(&all![days(), of_buyer], "kind of account 2");
    forged(&all![days(), fixed(taken_over(BUYER, 7))], "kind of account 2");
    let ready = all![days(), row(3, CarryOverYears, "2025", "2020-2020"), fixed(limit())];
    // From 2021-12-17 to the deadline for 2020.
    let last_day = |entry: Entry| entry.later(14 * DAY_MS);
    let then = || applied(1, 1).later(DAY_MS);
    sound(&all![ready, last_day(applied(1, 1))]);
    sound(&all![ready, last_day(surrendered(1, 1_000)), then()]);
    forged(&all![ready, last_day(surrendered(1, 999)), then()], "missed");
    forged(&all![ready, surrendered(1, 1_000).later(15 * DAY_MS), then()], "missed");
    let refused = alone("province/42", compliance::declined(1, 1_000));
    forged(&all![ready, last_day(surrendered(1, 1_000)), refused, then()], "missed");
    let order = officers(compliance::carried(1, 1, 400)).later(15 * DAY_MS);
    forged(&all![ready, order], "missed");
    forged(&all![ready, fixed(limit()).later(15 * DAY_MS)], "missed");
    forged(&all![ready, applied(1, 1), officers(processed(1, 1)).later(15 * DAY_MS)], "missed");
}

#[test]
fn an_order_shares_the_limit_with_applications() {
    let order = |tonnes| officers(compliance::carried(1, tonnes, 400));
    sound(&[order(10_600)]);
    sound(&all![ready(), applied(1, 600), order(10_000)]);
    forged(&all![ready(), applied(1, 601), order(10_000)], "carries over into CEA-2025");
    forged(&all![ready(), order(10_000), applied(1, 601)], "carries over into CEA-2025");
}

#[test]
fn any_holder_turns_2019_into_2020_at_once() {
    let old = code("CEA-2019");
    let issue = vec![part(BUYER, old, Registered, 9), goods_pot(old, GoodsPot::Issued, -9)];
    let note = "version 9: decision 7".to_owned();
    let change = crate::ClusterChange::RulesActivated;
    let ninth = EventKind::ClusterChanged {
        change,
        node_id: 0,
        city: String::new(),
        recovery_epoch: 0,
        note,
    };
    let asked = all![
        alone(OFFICER, registered("CEA-2019")),
        officers((EventKind::Issued { document: document() }, issue)),
        officers((ninth, vec![])),
    ];
    let applied = application(1, BUYER, (old, cea()), 9);
    let at_once = applied.clone().and(processing(1, BUYER, (old, cea()), 9));
    let books = judged(&story(8, &all![asked, at_once])).expect("no limit is needed").books;
    assert_eq!(books.tonnes(BUYER, cea(), Registered), 9);
    forged_under(8, &all![asked, applied], "Conversion");
}
