//! The reserve's credit is bounded and secured, and a top-up window can be shortened.

use super::*;
use crate::ParameterName::{CoverLimit, ReserveAccount};
use crate::PositionPart::{PendingIn, Pledged, Registered};
use crate::TradeLine;
use crate::TradeStatus::{FailedForCash, HeldForCash};
use crate::tests::rules_v9::defaults::{LACKS_FEN, funded, late, lent, result, unpaid};

/// `POOR` cannot pay for 100 t, and the reserve has enough.
fn held() -> Vec<Entry> {
    all![funded(1_000_000, 1), strict(), unpaid()]
}

fn secured(tonnes: i64, repay_by: u32) -> Change {
    let (date, repay_by) = (date(OPEN_DAY), date(repay_by));
    let what = EventKind::CoverSecured { date, trade: 21, account: POOR, bank: 102, repay_by };
    (what, moved(POOR, PendingIn, Pledged, tonnes))
}

fn cover(fen: i64) -> Entry {
    late(result(HeldForCash)).and(lent(fen))
}

pub(super) fn covered() -> Vec<Entry> {
    all![held(), cover(LACKS_FEN).and(secured(100, REPAY_BY))]
}

#[test]
fn the_allowances_of_a_covered_trade_are_locked() {
    sound(&all![covered(), finished()]);
    sound(&all![held(), officers(lent(LACKS_FEN)).and(secured(100, REPAY_BY))]);
    forged(&all![held(), cover(LACKS_FEN)], "Security");
    forged(&all![held(), cover(LACKS_FEN).and(secured(99, REPAY_BY))], "postings");
    forged(&all![held(), cover(LACKS_FEN).and(secured(100, REPAY_BY + 1))], "last day to repay");
    let basic = all![funded(1_000_000, 1), unpaid()];
    forged(
        &all![basic, cover(LACKS_FEN).and(secured(100, REPAY_BY))],
        "a payment by the reserve directly before",
    );
}

#[test]
fn a_trade_beyond_the_limit_or_the_band_fails_instead() {
    let (lends, fails) =
        (cover(LACKS_FEN).and(secured(100, REPAY_BY)), late(result(FailedForCash)));
    let limited = |yuan| all![held(), row(2, CoverLimit, "", yuan)];
    sound(&all![limited("3612"), lends]);
    forged(&all![limited("3612"), fails], "expected covered");
    forged(&all![limited("3611"), lends], "the trade must fail");
    let ordered = officers(lent(LACKS_FEN)).and(secured(100, REPAY_BY));
    forged(&all![limited("3611"), ordered], "within the credit and price limits");
    sound(&all![limited("3611"), fails]);

    let terms = sound(&held()).credit_terms(date(DAY).days()).expect("the controls are strict");
    let priced = |price_fen| TradeLine { price_fen, ..traded(SELLER, POOR) };
    // The previous close is 43.10. Money is lent up to the band, and tonnes down to it.
    assert!(terms.allow(&priced(5_603), 0, 1) && !terms.allow(&priced(5_604), 0, 1));
    assert!(terms.allow(&priced(3_017), 1, 0) && !terms.allow(&priced(3_016), 1, 0));
}

#[test]
fn the_last_repayment_releases_the_security() {
    let repaid = |fen: i64| {
        let lines = vec![cash(POOR, 102, -fen), pot(102, CashPot::Reserve, fen)];
        alone(OFFICER, (EventKind::ReserveRepaid { claim_fen: LACKS_FEN - fen }, lines))
    };
    let released = |tonnes: i64| {
        let lines = moved(POOR, Pledged, PendingIn, tonnes);
        (EventKind::SecurityReleased { account: POOR, bank: 102 }, lines)
    };
    let able = all![covered(), received(POOR, LACKS_FEN, "R1")];
    sound(&all![able, repaid(LACKS_FEN).and(released(100))]);
    forged(&all![able, repaid(LACKS_FEN)], "SecurityRelease");
    forged(&all![able, repaid(LACKS_FEN).and(released(99))], "postings");
    forged(&all![able, repaid(LACKS_FEN - 1).and(released(100))], "a repayment directly before");
}

#[test]
fn an_overdue_debt_takes_the_fewest_tonnes_that_pay_it() {
    let taken = |tonnes: i64, claim_fen, days: i64| {
        let what =
            EventKind::SecurityTaken { account: POOR, bank: 102, claim_fen, document: document() };
        let lines = vec![
            goods(POOR, Pledged, -tonnes),
            goods(BUYER, Registered, tonnes),
            goods(POOR, Pledged, tonnes - 100),
            goods(POOR, PendingIn, 100 - tonnes),
        ];
        officers((what, lines)).later(days * DAY_MS)
    };
    // 3,612.00 yuan are 83.9 t at 43.06.
    let owing = all![covered(), row(2, ReserveAccount, "", "2")];
    assert!(!sound(&all![owing, taken(84, 0, 6)]).dues.owes_reserve(POOR));
    forged(&all![owing, taken(85, 0, 6)], "postings");
    forged(&all![owing, taken(84, 1, 6)], "expected 0");
    forged(&all![owing, taken(84, 0, 5)], "time to repay the reserve is over");
    forged(&all![owing, taken(84, 0, 6).by(OFFICER)], "Approval");
}

#[test]
fn a_debtor_of_the_reserve_gives_nothing_away() {
    let lines = vec![goods(POOR, Registered, -1), goods_pot(cea(), crate::GoodsPot::Cancelled, 1)];
    let (beneficiary, reason) = ("games".to_owned(), "neutral".to_owned());
    let what = EventKind::UnitsCancelled { cancellation: 1, beneficiary, reason };
    forged(&all![covered(), officers((what, lines))], "account 3 owes the reserve");
}

#[test]
fn a_shortened_window_leaves_its_parties_half_an_hour() {
    let steps = story(12, &unpaid());
    let now_ms = steps.last().expect("an event").event.ledger_time_ms;
    let judge = |left_ms: i64, parties: &[u64], later_ms| {
        let (date, deadline_ms, parties) = (date(OPEN_DAY), now_ms + left_ms, parties.to_vec());
        let what = EventKind::TopupsShortened { date, deadline_ms, parties, document: document() };
        let fails = late(result(FailedForCash)).later(later_ms);
        let mut steps = story(12, &all![unpaid(), officers((what, vec![])), fails]);
        let opened = place_of(&steps, "DayOpened", 1);
        steps[opened].event.what = EventKind::DayOpened { date, topup_window_ms: DAY_MS };
        judged(&steps).map(drop)
    };
    let (half_hour, both) = (HOUR_MS / 2, [SELLER, POOR]);
    judge(half_hour, &both, half_hour + 1).expect("the shorter window is over");
    let finding =
        |left_ms, parties, later_ms| judge(left_ms, parties, later_ms).expect_err("wrong");
    assert!(finding(half_hour, &both, half_hour).contains("no failure before the top-up deadline"));
    assert!(finding(half_hour - 1, &both, DAY_MS).contains("end of the top-up window"));
    assert!(finding(DAY_MS, &both, DAY_MS).contains("end of the top-up window"));
    assert!(finding(half_hour, &[POOR], DAY_MS).contains("parties of the held trades"));
}
