//! A settled trade is reversed once, after an objection, and then no longer counts.

use super::*;
use crate::PositionPart::PendingIn;
use crate::TradeStatus::{FailedForCash, HeldForCash};
use crate::cash::fees::Fees;
use crate::tests::rules_v9::defaults::{late, result};

const AMOUNT_FEN: i64 = 430_600;

fn objection(account: u64) -> Vec<Entry> {
    let date = date(OPEN_DAY);
    vec![
        plain(EventKind::ObjectionRaised { date, account, text: document() }),
        plain(EventKind::ObjectionResolved { date, account, resolution: document() }),
    ]
}

fn reversal_of(trade: u64, (buyer, from): (u64, crate::PositionPart), fen: i64) -> Entry {
    let postings = vec![
        goods(buyer, from, -100),
        goods(SELLER, Trading, 100),
        cash(SELLER, 103, -fen),
        cash(buyer, 102, fen),
        pot(103, CashPot::Interbank, fen),
        pot(102, CashPot::Interbank, -fen),
    ];
    let what = EventKind::TradeReversed { date: date(OPEN_DAY), trade, document: document() };
    officers((what, postings))
}

fn reversal(from: crate::PositionPart) -> Entry {
    reversal_of(21, (BUYER, from), AMOUNT_FEN)
}

#[test]
fn a_trade_is_reversed_before_or_after_its_day_is_final() {
    let issued = all![delivered(traded(SELLER, BUYER), None), finished()[0]];
    sound(&all![issued, objection(SELLER), reversal(PendingIn), finished()[1]]);
    let other_price = reversal_of(21, (BUYER, PendingIn), AMOUNT_FEN - 1);
    forged(&all![issued, objection(SELLER), other_price], "these parties and amounts");
    let later = all![final_day(), objection(BUYER), day_opened(MONDAY), reversal(Trading)];
    let (books, day) = (sound(&later).books, date(OPEN_DAY));
    assert_eq!([SELLER, BUYER].map(|account| books.net_sold(account, 2025, day, day)), [0, 0]);
}

#[test]
fn a_reversal_needs_an_objection_two_officers_and_the_exact_trade() {
    let (objected, right) = (all![final_day(), objection(BUYER)], reversal(PendingIn));
    sound(&all![objected, right]);
    forged(&all![final_day(), right], "has raised an objection");
    forged(&all![objected, right.clone().by(OFFICER)], "Approval");
    forged(&all![objected, right, reversal(Trading)], "reversed before");
    forged(&all![objected, reversal(Trading)], "postings");
    forged(&all![objected, reversal_of(22, (BUYER, PendingIn), AMOUNT_FEN)], "was settled");
    forged(&all![objected, reversal_of(21, (BUYER, PendingIn), 1)], "was settled");
    forged(&all![objected, frozen(BUYER), right], "account 2 is frozen");
    forged(&all![objected, frozen(SELLER), right], "account 1 is frozen");
    forged_under(12, &all![objected, right], "version 13");
}

#[test]
fn a_failed_trade_and_spent_proceeds_cannot_be_reversed() {
    let failed =
        all![delivered(traded(SELLER, POOR), Some(HeldForCash)), late(result(FailedForCash))];
    let wrong = reversal_of(21, (POOR, Registered), AMOUNT_FEN);
    forged(&all![failed, finished(), objection(POOR), wrong], "was settled");
    let all_fen = sound(&final_day()).books.fen(SELLER, 103, CashPart::Available);
    let spent = all![final_day(), objection(BUYER), withdrawn(1, all_fen), reversal(PendingIn)];
    forged(&spent, "0 or more");
}

#[test]
fn a_reversal_spares_the_allowances_that_undelivered_trades_need() {
    let entries = all![final_day(), objection(BUYER), day_opened(MONDAY), reversal(Trading)];
    let steps = story(13, &entries);
    let event = &steps[steps.len() - 2].event;
    let mut auditor = sound(&entries);
    auditor.check_deliverable(event).expect("no trade waits");
    let tonnes = auditor.books.tonnes(BUYER, cea(), Trading) + 1;
    let (trade, mark) = (TradeLine { tonnes, ..traded(BUYER, POOR) }, crate::TradeStatus::Accepted);
    let slot = crate::settlement::day::Slot { trade, mark, immediate: false };
    auditor.day.as_mut().expect("an open day").slots.push(slot);
    assert!(auditor.check_deliverable(event).is_err());
}

#[test]
fn a_reversed_trade_does_not_count_for_fees_that_are_charged_later() {
    let day = sound(&delivered(traded(SELLER, BUYER), None)).day.expect("an open day");
    let (key, fee_bp) = ((BUYER, day.date), 60);
    let (mut before_final, mut after_final) = (Fees::default(), Fees::default());
    before_final.reverse(key, 400_000, fee_bp, false);
    assert_eq!(before_final.unpaid_fen(BUYER, Some(&day), fee_bp), 184);
    before_final.finish(&day, fee_bp);
    after_final.finish(&day, fee_bp);
    after_final.reverse(key, 400_000, fee_bp, true);
    for fees in [before_final, after_final] {
        assert_eq!([BUYER, SELLER].map(|it| fees.unpaid_fen(it, None, 0)), [184, 2_584]);
    }
}
