//! Restrictions: who decides them, and what each scope forbids.

use registry_core::formats::ClearingHasher;
use registry_proto::registry as wire;

use super::stories::*;
use super::{forged, sound};
use crate::RestrictionScope::{self, All, Cash, Trading, Units};
use crate::tests::fixture::*;
use crate::tests::pledges;
use crate::{Authority, CashPot, EventKind, PositionPart, TradeLine, TransferCause};

const FORBIDDEN: &str = "no restriction that forbids this operation";

/// The number of a restriction that a story begins with; its proposal comes before.
fn first() -> u64 {
    story(8, &[]).len() as u64 + 2
}

fn lifted(account: u64) -> Entry {
    let (restriction, document) = (first(), document());
    officers((EventKind::RestrictionLifted { account, restriction, document }, vec![]))
}

#[track_caller]
fn assert_forbidden_by(scopes: &[RestrictionScope], with: impl Fn(RestrictionScope) -> Vec<Entry>) {
    for scope in [Trading, Units, Cash, All] {
        if scopes.contains(&scope) || (scope == All && !scopes.is_empty()) {
            forged(&with(scope), FORBIDDEN);
        } else {
            sound(&with(scope));
        }
    }
}

#[test]
fn each_scope_forbids_its_deeds() {
    for deed in every_deed() {
        let scopes: &[_] = match deed.kind() {
            "SurrenderApplied" => &[],
            "WithdrawalRequested" | "ClaimPaid" => &[Cash],
            "RepoProposed" => &[Trading, Units, Cash],
            "RepoOpened" => &[Trading, Cash],
            _ => &[Units],
        };
        assert_forbidden_by(scopes, |scope| deed.after(restricted(deed.account, scope)));
    }
    forged(&[restricted(SELLER, Units), cancelled(1, 1).by_two(B, A)], FORBIDDEN);
    assert_forbidden_by(&[Trading, Units], |scope| {
        vec![repo_offered(BUYER), restricted(SELLER, scope), repo_opened()]
    });
}

#[test]
fn tonnes_come_in_and_go_by_a_court_alone() {
    let moved = |from, to| alone(A, (EventKind::HoldingMoved {}, moved(SELLER, from, to, 1)));
    let (giver, receiver, liable) = (SELLER, BUYER, Some(SELLER));
    let published =
        EventKind::Reorganised { reorganisation: 1, giver, receiver, province: None, liable };
    let inherited =
        officers(transfer(TransferCause::Succession, giver, receiver)).and((published, vec![]));
    let rows: [(_, _, &[_]); 5] = [
        (SELLER, moved(PositionPart::Registered, PositionPart::Trading), &[Trading, Units]),
        (SELLER, moved(PositionPart::Trading, PositionPart::Registered), &[]),
        (SELLER, inherited.clone(), &[Units]),
        (BUYER, inherited, &[]),
        (SELLER, officers(transfer(TransferCause::Court, giver, receiver)), &[]),
    ];
    for (account, entry, scopes) in rows {
        assert_forbidden_by(scopes, |scope| vec![restricted(account, scope), entry.clone()]);
    }
}

#[test]
fn trades_are_forbidden_from_the_time_of_the_restriction_on() {
    let trade = traded(SELLER, BUYER);
    let imposed_at_ms = story(8, &[]).last().expect("a life").event.ledger_time_ms + NEXT_DAY_MS;
    for (account, taken) in [(SELLER, streamed as fn(TradeLine) -> Entry), (BUYER, settled)] {
        assert_forbidden_by(&[Trading], |scope| vec![restricted(account, scope), taken(trade)]);
        let at = |traded_at_ms| {
            [
                restricted(account, All).later(NEXT_DAY_MS),
                taken(TradeLine { traded_at_ms, ..trade }),
            ]
        };
        sound(&at(imposed_at_ms - 1));
        forged(&at(imposed_at_ms), FORBIDDEN);
        sound(&[restricted(account, All), lifted(account), taken(trade)]);
    }
}

#[test]
fn no_amendment_brings_a_forbidden_trade_in() {
    let (date, before) = (date(OPEN_DAY), traded(SELLER, BUYER));
    let mut clearing = ClearingHasher::new(&date.to_string()).expect("a date");
    clearing.add(&before.to_wire()).expect("a trade");
    let amended = |after| {
        let mut closes: Vec<_> = sound(&[]).books.last_closes_fen().into_iter().collect();
        closes.iter_mut().filter(|(of, _)| *of == cea()).for_each(|(_, fen)| *fen = 4_306);
        let trades_sha256 = trades_sha256(OPEN_DAY, &[before]);
        let events = [
            EventKind::DayClosed {
                date,
                trades: 1,
                tonnes: 100,
                fen: 430_600,
                trades_sha256,
                closes,
            },
            EventKind::DayCleared { date, clearing_sha256: clearing.clone().finish() },
            EventKind::ClearingDisputed { date, clearing_sha256: [7; 32] },
            EventKind::TradeAmended { date, before, after, reason: String::new() },
        ];
        let disputed = events.map(|what| alone(EXCHANGE, (what, vec![])));
        [&[streamed(before), restricted(BUYER, Trading)][..], &disputed].concat()
    };
    sound(&amended(None));
    sound(&amended(Some(traded(SELLER, POOR))));
    forged(&amended(Some(TradeLine { tonnes: 99, ..before })), FORBIDDEN);
}

#[test]
fn an_enforced_pledge_is_sold_but_not_to_the_restricted() {
    let trade =
        TradeLine { traded_at_ms: date(OPEN_DAY).midnight_ms() + HOUR_MS, ..pledges::sold(1) };
    let (parties, date) = (pledges::parties(), date(OPEN_DAY));
    let sold = EventKind::PledgedSold { parties, date, trade: 21, tonnes: 1, left: 99 };
    let way = moved(SELLER, PositionPart::Pledged, PositionPart::Trading, 1);
    let proceeds = vec![cash(SELLER, 102, -4_310), pot(102, CashPot::Proceeds, 4_310)];
    let mut sale = settled(trade)
        .and((EventKind::ProceedsPaid { parties, fen: 4_310, disposed: false }, proceeds));
    sale.events.insert(0, (sold, way));
    let with = |account| {
        let mut entries = [enforced(), vec![sale.clone()]].concat();
        entries.insert(1, restricted(account, All));
        entries
    };
    sound(&with(SELLER));
    forged(&with(BUYER), FORBIDDEN);
}

#[test]
fn the_exchange_proposes_its_own_and_an_officer_approves() {
    let of_exchange = || restricted_by(Authority::Exchange, SELLER, All);
    let of_registry = || restricted(SELLER, All);
    let proposed = |entry: Entry| entry.by_two(EXCHANGE, OFFICER);
    sound(&[proposed(of_exchange()), proposed(lifted(SELLER))]);
    sound(&[of_exchange(), lifted(SELLER)]);
    forged(&[proposed(of_registry())], "maker of the operation");
    forged(&[of_registry(), proposed(lifted(SELLER))], "maker of the operation");
    forged(&[of_exchange().by_two(EXCHANGE, "exchange/other")], "checker of the operation");
    forged(&[of_exchange().by_two(A, OFFICER)], "maker of the operation");
    forged(&[of_exchange().by(EXCHANGE)], "expected Approval");
    forged(&[of_registry(), lifted(SELLER).by(OFFICER)], "expected Approval");
    forged_under(7, &[of_registry()], "version 8");
}

#[test]
fn at_most_16_stand_and_each_is_lifted_once() {
    let many = |count| vec![restricted(SELLER, Cash); count];
    judged(&story(8, &[many(16), vec![lifted(SELLER)], many(1)].concat())).expect("16 again");
    forged(&many(17), "at most 16");
    forged(&[many(2), vec![lifted(SELLER), withdrawn(1, 1)]].concat(), FORBIDDEN);
    forged(
        &[many(2), vec![lifted(SELLER), lifted(SELLER)]].concat(),
        "a restriction that is in force",
    );
    forged(&[restricted(SELLER, Cash), lifted(BUYER)], "a restriction that is in force");
    forged(&[restricted(99, Cash)], "one of the 5 accounts");
}

#[test]
fn a_node_shows_the_restrictions_and_limits_that_stand() {
    let entries = [restricted_by(Authority::Exchange, SELLER, Cash), limited(SELLER, Some((5, 7)))];
    let imposed_at_ms = story(8, &[]).last().expect("a life").event.ledger_time_ms;
    let restriction = wire::Restriction {
        restriction_id: first(),
        by_exchange: true,
        scope: wire::RestrictionScope::Cash.into(),
        reason: "licence".to_owned(),
        document: document(),
        imposed_at_ms,
    };
    let limits = |daily_tco2e, yuan: &str| {
        Some(wire::DailyLimits { daily_tco2e, daily_yuan: yuan.to_owned() })
    };
    let auditor = sound(&entries);
    let shown = |account_id, restrictions, limits| {
        let account = wire::Account { account_id, restrictions, limits, ..Default::default() };
        auditor.holders.compare(&account).map_err(|wrong| wrong.what)
    };
    assert_eq!(shown(SELLER, vec![restriction.clone()], limits(5, "0.07")), Ok(()));
    assert_eq!(shown(BUYER, vec![], limits(0, "0.00")), Ok(()), "under second-person");
    assert_eq!(shown(SELLER, vec![], limits(5, "0.07")), Err("restrictions of account 1".into()));
    assert_eq!(shown(SELLER, vec![restriction], None), Err("daily limits of account 1".into()));
    assert_eq!(shown(BUYER, vec![], limits(1, "0.00")), Err("daily limits of account 2".into()));
}
