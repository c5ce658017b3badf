//! A default: sources in their order, and no failure of what could be covered.

use super::*;
use crate::ParameterName::{
    BuyerCover, BuyerDeadline, MustCover, ReserveAccount, SellerCover, SellerDeadline,
};
use crate::PositionPart::{Registered, Trading};
use crate::TradeStatus::{
    Delivered, FailedForCash, FailedForFreeze, FailedForGoods, HeldForCash, HeldForGoods,
};
use crate::tests::account_lifecycle::stories::frozen;
use crate::{CashPart, CashPot, Posting};

/// Longer than top-ups take.
const LATE_MS: i64 = 2;
/// What `POOR` lacks for 100 t.
pub(in crate::tests) const LACKS_FEN: i64 = 361_200;

pub(in crate::tests) fn result(mark: TradeStatus) -> Change {
    (EventKind::HeldTradesTried { date: date(OPEN_DAY), results: vec![(21, mark)] }, vec![])
}

pub(in crate::tests) fn late(change: Change) -> Entry {
    alone(OFFICER, change).later(LATE_MS)
}

pub(in crate::tests) fn unpaid() -> Vec<Entry> {
    delivered(traded(SELLER, POOR), Some(HeldForCash))
}

pub(in crate::tests) fn funded(reserve_fen: i64, fees_fen: i64) -> Vec<Entry> {
    let reserve =
        vec![pot(102, CashPot::Deposited, -reserve_fen), pot(102, CashPot::Reserve, reserve_fen)];
    vec![
        alone(OFFICER, (EventKind::ReserveFunded { document: document() }, reserve)),
        alone(OFFICER, fee(fees_fen)),
    ]
}

fn topped_up(fen: i64) -> Change {
    let lines = vec![pot(102, CashPot::Fees, -fen), pot(102, CashPot::Reserve, fen)];
    (EventKind::ReserveToppedUp { date: date(OPEN_DAY), trade: 21 }, lines)
}

pub(in crate::tests) fn lent(fen: i64) -> Change {
    let (date, document) = (date(OPEN_DAY), "default".to_owned());
    let what = EventKind::ReserveUsed { date, trade: 21, claim_fen: fen, document };
    (what, vec![pot(102, CashPot::Reserve, -fen), cash(POOR, 102, fen)])
}

/// `LOADED` sells so much, and has 700 t for trading and 300 registered. `BUYER` keeps 50 t
/// for the reserve.
pub(in crate::tests) fn undelivered(tonnes: i64, buyer: u64) -> Vec<Entry> {
    let kept = vec![goods(BUYER, Registered, 50), issued(-50)];
    all![
        row(1, ReserveAccount, "", "2"),
        officers((EventKind::Issued { document: document() }, kept)),
        alone(OFFICER, deposit(BUYER, 1_000_000)),
        delivered(TradeLine { tonnes, ..traded(LOADED, buyer) }, Some(HeldForGoods)),
    ]
}

pub(in crate::tests) fn covered(own: i64, reserve: i64, owed: i64) -> Entry {
    let what = EventKind::TonnesCovered {
        date: date(OPEN_DAY),
        trade: 21,
        seller: LOADED,
        instrument: cea(),
        owed,
    };
    let lines = vec![
        goods(LOADED, Registered, -own),
        goods(BUYER, Registered, -reserve),
        goods(LOADED, Trading, own + reserve),
    ];
    late((what, lines))
}

#[test]
fn a_held_trade_is_tried_again_after_the_deadline() {
    let paid = all![unpaid(), late(result(HeldForCash)), alone(OFFICER, deposit(POOR, LACKS_FEN))];
    sound(&all![paid, late(result(Delivered)), finished()]);
    forged(&all![paid, late(result(FailedForCash))], "neither party is short");
    forged_under(8, &paid, "failure, because the top-up deadline has passed");
    forged(
        &all![unpaid(), alone(OFFICER, result(FailedForCash))],
        "no failure before the top-up deadline",
    );
    forged(&all![unpaid(), late(result(FailedForGoods))], "or failed for that reason");
}

#[test]
fn a_trade_fails_only_if_nothing_covers_it() {
    let fails = || late(result(FailedForCash));
    sound(&all![unpaid(), funded(LACKS_FEN - 101, 100), fails(), finished()]);
    let enough = all![unpaid(), funded(LACKS_FEN - 100, 100)];
    forged(&all![enough, fails()], "expected covered");
    sound(&all![enough, row(1, BuyerCover, "", "reserve"), fails()]);
    sound(&all![enough, frozen(POOR), late(result(FailedForFreeze))]);
    forged(&all![unpaid(), row(1, MustCover, "", "on"), fails()], "still held");

    let fails = || late(result(FailedForGoods));
    sound(&all![undelivered(1_051, BUYER), fails()]);
    forged(&all![undelivered(1_050, BUYER), fails()], "expected covered");
    sound(&all![undelivered(1_050, BUYER), row(2, SellerCover, "", "registered"), fails()]);
}

#[test]
fn a_party_has_its_time() {
    // A row begins after the last day that was opened, so these are entered the day before.
    let judge = |name, entries: &[Entry]| {
        let mut steps =
            story(9, &all![officers(set(1, name, "", "1", 20_211_218)), entries.to_vec()]);
        let row = place_of(&steps, "ParameterSet", 0);
        let EventKind::ParameterSet { valid_from, .. } = &mut steps[row].event.what else {
            unreachable!()
        };
        *valid_from = date(OPEN_DAY);
        let opened = place_of(&steps, "DayOpened", 1);
        let mut day = steps.remove(opened);
        let approval = &steps[row].event;
        (day.event.log_index, day.event.ledger_time_ms) =
            (approval.log_index, approval.ledger_time_ms);
        day.event.salt = approval.salt;
        steps.insert(row + 1, day);
        (1..).zip(&mut steps).for_each(|(number, step)| step.event.number = number);
        judged(&steps).map(drop)
    };
    let unsent = delivered(TradeLine { tonnes: 1_001, ..traded(LOADED, POOR) }, Some(HeldForGoods));
    for (name, held, mark) in
        [(BuyerDeadline, unpaid(), FailedForCash), (SellerDeadline, unsent, FailedForGoods)]
    {
        let after = |ms| judge(name, &all![held, late(result(mark)).later(ms)]);
        after(60_001).expect("its minute is over");
        assert!(after(60_000).expect_err("too early").contains("still held"));
    }
}

#[test]
fn money_comes_from_its_sources_in_order() {
    let held = || late(result(HeldForCash));
    let short = all![unpaid(), funded(LACKS_FEN - 100, 500)];
    let auditor = sound(&all![short, held().and(topped_up(100)).and(lent(LACKS_FEN)), finished()]);
    assert!(auditor.dues.owes_reserve(POOR));
    forged(&all![short, held().and(topped_up(500)).and(lent(LACKS_FEN))], "moved into the reserve");
    forged(&all![short, held().and(topped_up(100))], "Lending");
    forged(
        &all![short, late(topped_up(100)).and(lent(LACKS_FEN))],
        "because its buyer is short of money",
    );

    let rich = all![unpaid(), funded(LACKS_FEN, 500)];
    sound(&all![rich, held().and(lent(LACKS_FEN))]);
    sound(&all![rich, officers(lent(LACKS_FEN))]);
    forged(&all![rich, late(lent(LACKS_FEN))], "Approval");
    forged(&all![rich, held().later(0).and(lent(LACKS_FEN))], "no cover yet");
    forged(
        &all![rich, row(1, BuyerCover, "", "none"), held().and(lent(LACKS_FEN))],
        "the trade must fail",
    );
    let fees_first = all![rich, row(1, BuyerCover, "", "fees,reserve")];
    sound(&all![fees_first, held().and(topped_up(500)).and(lent(LACKS_FEN))]);
    forged(&all![fees_first, held().and(lent(LACKS_FEN))], "must first be moved into the reserve");
}

#[test]
fn tonnes_come_from_their_sources_in_order() {
    let held = undelivered(1_020, BUYER);
    let delivers = |entry: Entry| entry.and(result(Delivered));
    sound(&all![held, delivers(covered(300, 20, 20)), finished()]);
    forged(&all![held, delivers(covered(270, 50, 50))], "postings");
    sound(&all![
        held,
        row(2, SellerCover, "", "reserve,registered"),
        delivers(covered(270, 50, 50))
    ]);
    forged(&all![held, delivers(covered(300, 20, 0))], "owes the reserve");
    forged(&all![held, delivers(covered(300, 20, 20)).later(0)], "no cover yet");
    forged(&all![held, covered(300, 20, 20)], "Covered");
}

#[test]
fn nothing_is_drawn_unless_all_of_it_can_be() {
    let (held, lacks_fen) = (undelivered(800, POOR), 800 * 4_306 - 69_400);
    let tonnes = || covered(100, 0, 0).and(result(HeldForCash));
    sound(&all![held, funded(lacks_fen, 1), tonnes().and(lent(lacks_fen)), finished()]);
    forged(&all![held, funded(lacks_fen, 1), tonnes()], "Lending");
    forged(&all![held, tonnes()], "the trade must fail");
    sound(&all![held, late(result(FailedForCash))]);
}

#[test]
fn who_owes_the_reserve_tonnes_withdraws_nothing_until_they_are_back() {
    let more = (
        EventKind::Issued { document: document() },
        vec![goods(LOADED, Registered, 30), issued(-30)],
    );
    let owes = all![
        undelivered(1_020, BUYER),
        covered(300, 20, 20).and(result(Delivered)),
        officers(more)
    ];
    let returned = |to, tonnes: i64, owed| {
        let lines = handed_over(LOADED, to, tonnes);
        alone(
            "firm/4",
            (EventKind::TonnesReturned { account: LOADED, instrument: cea(), owed }, lines),
        )
    };
    let waits = Posting::Cash { account: LOADED, bank: 103, part: CashPart::PendingOut, fen: 1 };
    let withdrawn = alone(
        "firm/4",
        (EventKind::WithdrawalRequested { withdrawal: 1 }, vec![cash(LOADED, 103, -1), waits]),
    );
    sound(&all![owes, returned(BUYER, 5, 15), returned(BUYER, 15, 0).by(OFFICER), withdrawn]);
    forged(&all![owes, returned(BUYER, 19, 1), withdrawn], "withdrawing account owes the reserve");
    forged(&all![owes, returned(BUYER, 21, -1)], "still owes");
    forged(&all![owes, returned(BUYER, 5, 0)], "postings");
    forged(&all![owes, returned(SELLER, 20, 0)], "postings");
    forged(&all![owes, returned(BUYER, 20, 0).by("firm/2")], "firm/4 or an officer");
    forged(&all![owes, frozen(LOADED), returned(BUYER, 20, 0)], "account 4 is frozen");
}
