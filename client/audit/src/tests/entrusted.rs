//! A surrender from the province's account.

use PositionPart::Registered;

use super::super::*;
use super::compliance::{allocated, applied, declined};
use super::dated_parameters::{assert_listed, expired, frozen};
use crate::tests::fixture::*;

/// Out of an account, for `SELLER`.
fn of(
    (giver, instrument): (u64, Instrument),
    surrender: u64,
    [withheld, tonnes]: [i64; 2],
    allocation: u64,
) -> Deed {
    let mut postings = vec![
        part(giver, instrument, Registered, -withheld),
        goods_pot(instrument, GoodsPot::Surrendered, tonnes),
    ];
    if withheld != tonnes {
        postings.push(part(SELLER, instrument, Registered, withheld - tonnes));
    }
    let (account, province, year, document) = (SELLER, HUBEI, 2020, "decision".to_owned());
    let what = EventKind::SurrenderEntrusted {
        surrender,
        account,
        province,
        year,
        instrument,
        tonnes,
        allocation,
        document,
    };
    officer((what, postings))
}

pub(super) fn entrusted(
    surrender: u64,
    withheld_and_surrendered: [i64; 2],
    allocation: u64,
) -> Deed {
    of((POOR, cea()), surrender, withheld_and_surrendered, allocation)
}

fn own(tonnes: i64) -> Deed {
    officer(applied(1, 2020, cea(), tonnes))
}

#[test]
fn what_is_open_is_surrendered_and_the_rest_is_a_true_up() {
    assert_listed(&under(7, &[frozen(SELLER), entrusted(1, [600, 600], 0)]), 600, 0);
    let with_rest = [own(700), entrusted(2, [500, 300], 1), officer(allocated(2, HUBEI, 1))];
    assert_listed(&under(7, &with_rest), 300, 700);
}

#[test]
fn an_entrusted_surrender_that_cannot_be_is_caught() {
    let plain = || entrusted(1, [10, 10], 0);
    let mut rest_elsewhere = entrusted(2, [500, 300], 1);
    rest_elsewhere.1.1[2] = goods(BUYER, Registered, 200);
    let mut says_more = entrusted(1, [11, 11], 0);
    says_more.1.1 = plain().1.1;
    let much = "surrenders for account 1";
    let rows = [
        ("a gap", vec![entrusted(2, [10, 10], 0)], "number of a new surrender"),
        ("more than is open", vec![own(700), entrusted(2, [301, 301], 0)], much),
        ("a rest while it owes", vec![entrusted(1, [500, 300], 1)], much),
        ("nothing is open", vec![own(1_000), entrusted(2, [5, 0], 1)], "postings"),
        ("the rest for another", vec![own(700), rest_elsewhere], "postings"),
        ("other tonnes than it says", vec![says_more], "postings"),
        ("a rest without a number", vec![own(700), entrusted(2, [500, 300], 0)], "new allocation"),
        (
            "a number without a rest",
            vec![entrusted(1, [10, 10], 1)],
            "leaves no allowances to allocate",
        ),
        (
            "from a holder",
            vec![of((BUYER, cea()), 1, [10, 10], 0)],
            "kind of the allocating account",
        ),
        ("from another province", vec![officer(assigned(POOR, 31)), plain()], "of account 3"),
        ("for a stranger", vec![officer(assigned(SELLER, 31)), plain()], "of account 1"),
        ("from a frozen account", vec![frozen(POOR), plain()], "account 3 is frozen"),
        ("reductions", vec![of((POOR, code("CCER")), 1, [1, 1], 0)], "an allowance"),
        ("another vintage", vec![of((POOR, code("CEA-2025")), 1, [1, 1], 0)], "vintage for"),
        ("unusable", vec![expired(cea()), plain()], "last usable day"),
        (
            "declined afterwards",
            vec![plain(), officer(declined(1, 10))],
            "a surrender that awaits this decision",
        ),
    ];
    for (case, deeds, what) in rows {
        caught(case, &under(7, &deeds), what);
    }
    caught("too early", &under(6, &[plain()]), "version 7");
}

#[test]
fn its_province_or_an_officer_proposes_it_and_an_officer_approves() {
    let story = || under(7, &[entrusted(1, [10, 10], 0)]);
    let decided_by = |first: &str, second: &str| -> Vec<Step> {
        let mut steps = story();
        let [.., proposal, done, approval] = &mut steps[..] else { unreachable!() };
        proposal.event.actor = first.to_owned();
        (done.event.actor, approval.event.actor) = (second.to_owned(), second.to_owned());
        let EventKind::Approved { maker, .. } = &mut approval.event.what else { unreachable!() };
        *maker = first.to_owned();
        steps
    };
    audit(&decided_by("province/42", "registry/1")).expect("its own account");
    caught("another province", &decided_by("province/31", "registry/1"), "maker of the operation");
    caught("no officer", &decided_by("registry/1", "province/42"), "checker of the operation");
    let mut alone = story();
    alone.pop();
    caught("without a checker", &after(alone, &[expired(cea())]), "Approval");
}
