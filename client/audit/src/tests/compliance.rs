//! Yearly compliance: every tonne in its place, nothing surrendered twice or by
//! too much, and carry-overs within their limit.

use super::super::*;
use super::money::then;
use crate::tests::fixture::*;

pub(super) fn allocated(allocation: u64, province: u8, tonnes: i64) -> Change {
    let postings = handed_over(POOR, BUYER, tonnes);
    let allocated = AllocationKind::PreAllocation;
    (
        EventKind::Allocated { allocation, province, allocated, document: province_document() },
        postings,
    )
}

pub(super) fn recalled(allocation: u64, tonnes: i64) -> Change {
    let postings = retired(SELLER, GoodsPot::Recalled, tonnes);
    let (province, allocated) = (HUBEI, AllocationKind::Recall);
    (
        EventKind::Allocated { allocation, province, allocated, document: province_document() },
        postings,
    )
}

pub(super) fn corrected(emissions: u64, corrects: u64, tonnes: i64) -> Change {
    let (account, report_sha256, document) = (SELLER, [6; 32], province_document());
    let what = EventKind::EmissionsCorrected {
        emissions,
        corrects,
        account,
        tonnes,
        report_sha256,
        document,
    };
    (what, vec![])
}

pub(super) fn applied(surrender: u64, year: u64, of: Instrument, tonnes: i64) -> Change {
    let postings = vec![
        part(SELLER, of, PositionPart::Registered, -tonnes),
        part(SELLER, of, PositionPart::PendingOut, tonnes),
    ];
    (EventKind::SurrenderApplied { surrender, province: HUBEI, year }, postings)
}

pub(super) fn approved(surrender: u64, of: Instrument, tonnes: i64) -> Change {
    let postings = vec![
        part(SELLER, of, PositionPart::PendingOut, -tonnes),
        goods_pot(of, GoodsPot::Surrendered, tonnes),
    ];
    (EventKind::SurrenderApproved { surrender }, postings)
}

pub(super) fn declined(surrender: u64, tonnes: i64) -> Change {
    let postings = moved(SELLER, PositionPart::PendingOut, PositionPart::Registered, tonnes);
    (EventKind::SurrenderDeclined { surrender, reason: "year".to_owned() }, postings)
}

pub(super) fn carried(carry_over: u64, tonnes: i64, net_sold: i64) -> Change {
    let new = code("CEA-2025");
    let postings = vec![
        goods(SELLER, PositionPart::Registered, -tonnes),
        goods_pot(cea(), GoodsPot::CarriedOut, tonnes),
        part(SELLER, new, PositionPart::Registered, tonnes),
        goods_pot(new, GoodsPot::Issued, -tonnes),
    ];
    let (sold_from, sold_to, document) = (date(20_211_201), date(20_211_216), province_document());
    (EventKind::CarriedOver { carry_over, sold_from, sold_to, net_sold, document }, postings)
}

pub(super) fn cancelled(cancellation: u64, tonnes: i64) -> Change {
    let postings = retired(SELLER, GoodsPot::Cancelled, tonnes);
    let (beneficiary, reason) = ("games".to_owned(), "neutral".to_owned());
    (EventKind::UnitsCancelled { cancellation, beneficiary, reason }, postings)
}

fn transferred(postings: Vec<Posting>) -> Change {
    let (cause, document_sha256) = (TransferCause::Merger, [8; 32]);
    (EventKind::Transferred { cause, document: province_document(), document_sha256 }, postings)
}

/// Lives that end with what needs a checker and its approval.
pub(super) fn controlled() -> Vec<(&'static str, Vec<Step>)> {
    let one = handed_over(SELLER, BUYER, 1);
    vec![
        ("an allocation", prepared_then(&[allocated(1, HUBEI, 100)])),
        ("a recall", prepared_then(&[recalled(1, 40)])),
        ("a correction", prepared_then(&[emitted(1, 2020, 1_000), corrected(2, 1, 900)])),
        ("a carry-over", prepared_then(&[carried(1, 1, 400)])),
        ("a transfer", prepared_then(&[transferred(one)])),
    ]
}

fn prepared_then(more: &[Change]) -> Vec<Step> {
    then(&[prepared(), more.to_vec()].concat())
}

#[test]
fn tonnes_go_where_they_belong() {
    let ccer = code("CCER");
    let steps = prepared_then(&[
        allocated(1, HUBEI, 100),
        recalled(2, 40),
        emitted(1, 2020, 1_000),
        corrected(2, 1, 900),
        applied(1, 2020, cea(), 600),
        approved(1, cea(), 600),
        applied(2, 2020, cea(), 300),
        declined(2, 300),
        applied(3, 2020, ccer, 45),
        approved(3, ccer, 45),
        // Four trades of 100 t: 10,000 t and 600 t.
        carried(1, 10_600, 400),
        cancelled(1, 7),
        transferred(vec![
            goods(SELLER, PositionPart::Registered, -9),
            goods(BUYER, PositionPart::Registered, 9),
            part(SELLER, ccer, PositionPart::Registered, -1),
            part(BUYER, ccer, PositionPart::Registered, 1),
        ]),
    ]);
    let auditor = audit(&steps).expect("all of it is right");
    let books = &auditor.books.instruments[&cea()];
    let pots =
        [GoodsPot::Surrendered, GoodsPot::Cancelled, GoodsPot::CarriedOut, GoodsPot::Recalled];
    assert_eq!(pots.map(|of| books.pot(of)), [600, 7, 10_600, 40]);
    let held = auditor.books.tonnes(SELLER, cea(), PositionPart::Registered);
    assert_eq!(held, 500 + 20_000 - 40 - 600 - 10_600 - 7 - 9);
    assert_eq!(auditor.books.tonnes(SELLER, cea(), PositionPart::PendingOut), 0);
}

#[test]
fn what_cannot_be_is_caught() {
    let ccer = code("CCER");
    let due = || vec![emitted(1, 2020, 1_000)];
    let asked = || [due(), vec![applied(1, 2020, cea(), 600)]].concat();
    let and = |before: Vec<Change>, last: Change| [before, vec![last]].concat();
    let given = asked();
    let wrong_window = {
        let (what, postings) = carried(1, 1, 400);
        let EventKind::CarriedOver { carry_over, sold_from, net_sold, document, .. } = what else {
            unreachable!()
        };
        let sold_to = date(20_211_217);
        (EventKind::CarriedOver { carry_over, sold_from, sold_to, net_sold, document }, postings)
    };
    let from_a_firm = handed_over(SELLER, BUYER, 1);
    let rows: [(&str, Vec<Change>, &str); 22] = [
        (
            "a firm's tonnes",
            vec![(allocated(1, HUBEI, 1).0, from_a_firm)],
            "kind of the allocating account",
        ),
        ("a number again", vec![allocated(1, HUBEI, 1), allocated(1, HUBEI, 1)], "new allocation"),
        ("of another province", vec![allocated(1, 31, 1)], "province of account"),
        ("recalled to nowhere", vec![(recalled(1, 1).0, allocated(1, HUBEI, 1).1)], "postings"),
        ("emissions twice", and(due(), emitted(2, 2020, 5)), "emissions of account"),
        ("less than nothing emitted", vec![emitted(1, 2020, -1)], "verified emissions"),
        (
            "corrected twice",
            [due(), vec![corrected(2, 1, 9), corrected(3, 1, 8)]].concat(),
            "emissions record that is corrected",
        ),
        ("asked and nothing owed", vec![applied(1, 2020, cea(), 1)], "emissions of account"),
        (
            "another era",
            vec![emitted(1, 2025, 9), applied(1, 2025, cea(), 1)],
            "can be surrendered for",
        ),
        ("more than is owed", and(due(), applied(1, 2020, cea(), 1_001)), "surrenders"),
        ("more than is left", and(asked(), applied(2, 2020, cea(), 401)), "surrenders"),
        ("too many reductions", and(due(), applied(1, 2020, ccer, 51)), "uses as an offset"),
        ("approved and not asked", and(due(), approved(1, cea(), 600)), "surrender"),
        (
            "approved twice",
            [given.clone(), vec![approved(1, cea(), 600), approved(1, cea(), 600)]].concat(),
            "surrender",
        ),
        ("less than was asked", and(asked(), approved(1, cea(), 599)), "of surrender 1"),
        (
            "declined after it was final",
            [given, vec![approved(1, cea(), 600), declined(1, 600)]].concat(),
            "surrender",
        ),
        (
            "approved after a correction",
            [asked(), vec![corrected(2, 1, 599), approved(1, cea(), 600)]].concat(),
            "surrenders",
        ),
        ("sold something else", vec![carried(1, 1, 399)], "net sales"),
        ("over the limit", vec![carried(1, 10_600, 400), carried(2, 1, 400)], "at most 10600"),
        ("a day that is not final", vec![wrong_window], "days whose sales count"),
        ("cancelled and kept", vec![(cancelled(1, 1).0, recalled(1, 1).1)], "postings"),
        (
            "transferred from two",
            vec![transferred(vec![
                goods(SELLER, PositionPart::Registered, -1),
                goods(BUYER, PositionPart::Registered, 1),
                goods(BUYER, PositionPart::Registered, -1),
                goods(SELLER, PositionPart::Registered, 1),
            ])],
            "postings",
        ),
    ];
    for (case, more, what) in rows {
        caught(case, &prepared_then(&more), what);
    }
}

#[test]
fn a_node_that_lists_something_else_is_caught() {
    use registry_proto::registry::Obligation;
    let steps = prepared_then(&[
        emitted(1, 2020, 1_000),
        applied(1, 2020, cea(), 600),
        approved(1, cea(), 600),
        applied(2, 2020, cea(), 300),
    ]);
    let auditor = audit(&steps).expect("all of it is right");
    let line = Obligation {
        account_id: SELLER,
        province: 42,
        year: 2020,
        emissions_id: 1,
        obligation_tco2e: 1_000,
        surrendered_allowances_tco2e: 600,
        pending_allowances_tco2e: 300,
        ..Default::default()
    };
    let compare = |found: &[Obligation]| auditor.compliance.compare(2020, 0, found, true);
    compare(std::slice::from_ref(&line)).expect("the same");
    let wrong: [(&str, Vec<Obligation>); 5] = [
        ("one missing", vec![]),
        ("one too many", vec![line.clone(), Obligation { account_id: BUYER, ..line.clone() }]),
        ("another account", vec![Obligation { account_id: BUYER, ..line.clone() }]),
        ("less owed", vec![Obligation { obligation_tco2e: 999, ..line.clone() }]),
        (
            "pending as given",
            vec![Obligation {
                surrendered_allowances_tco2e: 900,
                pending_allowances_tco2e: 0,
                ..line.clone()
            }],
        ),
    ];
    for (case, found) in wrong {
        assert!(compare(&found).is_err(), "{case}");
    }
}
