//! Reversed trades, pending recalls and repeated issuances.

use super::journal::*;
use crate::exceptions::{Kind, ReportState};
use crate::{
    CashPart, CashPot, ClusterChange, EventKind as E, ParameterName, PositionPart, Posting,
    TradeStatus, TradeWay,
};

/// Reverses trade 1 of Wednesday, which was for 100 t at the close.
fn reverse(journal: &mut Journal) -> &mut Journal {
    let fen = 100 * CLOSE_FEN;
    let cash = |account, bank, fen| Posting::Cash { account, bank, part: CashPart::Available, fen };
    let interbank = |bank, fen| Posting::CashPot { bank, pot: CashPot::Interbank, fen };
    let postings = vec![
        goods(2, -100),
        goods(1, 100),
        cash(1, 103, -fen),
        cash(2, 102, fen),
        interbank(103, fen),
        interbank(102, -fen),
    ];
    let document = "ruling".to_owned();
    journal.by_two(E::TradeReversed { date: date(WEDNESDAY), trade: 1, document }, postings)
}

fn traded() -> Journal {
    let mut journal = Journal::new();
    journal.set(ParameterName::TradingFee, None, "0.6").open_day();
    let listed = |number, tonnes| trade(number, TradeWay::Listed, tonnes, CLOSE_FEN);
    journal.settle(&[listed(1, 100), listed(2, 10)]);
    journal
}

#[test]
fn a_reversed_trade_is_listed_and_its_money_returns_to_the_buyers_bank() {
    let mut journal = traded();
    reverse(journal.on(WEDNESDAY + 1)).balance(BANK, WEDNESDAY + 1, -10 * CLOSE_FEN);
    assert_eq!(journal.listed(), ["reversal 800000 fen 100 t"]);
    let line = journal.only(Kind::Reversal);
    assert_eq!((line.account, line.bank), (Some(2), Some(102)));
    assert!(line.description.ends_with("bank 103 must pay the refund to bank 102"));
}

#[test]
fn a_reversed_trade_leaves_no_uncharged_fee() {
    let (mut before_final, mut after_final) = (traded(), traded());
    reverse(&mut before_final).finalize();
    reverse(after_final.finalize());
    for mut journal in [before_final, after_final] {
        let closed = E::AccountClosed { account: 2, successor: None, document: "request".into() };
        journal.on(WEDNESDAY + 1).by_two(closed, vec![]);
        assert_eq!(journal.listed(), ["closed_with_fees 480 fen"]);
    }
}

#[test]
fn a_trade_is_reversed_after_the_next_day_has_opened() {
    let mut journal = traded();
    journal.finalize().on(WEDNESDAY + 1).open_day();
    let state = journal.run(WEDNESDAY + 2, ReportState::default()).1;
    assert_eq!(state.history.accounts.days_with_turnover(), 2);
    let closed = E::AccountClosed { account: 2, successor: None, document: "request".into() };
    reverse(&mut journal).on(WEDNESDAY + 2).by_two(closed, vec![]);
    assert_eq!(journal.listed(), ["closed_with_fees 480 fen"]);
}

#[test]
fn a_pending_recall_and_its_end_are_listed() {
    let mut journal = Journal::new();
    for tonnes in [70, 0] {
        let (instrument, document) = (cea(), "decision".to_owned());
        journal.by_two(E::PendingRecallSet { account: 1, instrument, tonnes, document }, vec![]);
    }
    assert_eq!(journal.listed(), ["reversal 70 t", "override 0 t"]);
}

#[test]
fn a_document_stays_in_use_until_all_its_issuances_are_reversed() {
    let mut journal = Journal::new();
    let issued = || E::Issued { document: "plan 7".to_owned() };
    let reversed = journal.by_two(issued(), vec![goods(1, 5)]).event_count() - 1;
    journal.by_two(issued(), vec![goods(1, 6)]);
    journal.by_two(E::Reversed { reversed, document: "ruling".to_owned() }, vec![goods(1, -5)]);
    journal.on(WEDNESDAY + 1).by_two(issued(), vec![goods(1, 7)]);
    assert_eq!(journal.listed(), ["duplicate_issuance 7 t"]);
}

#[test]
fn events_from_the_future_are_reported_on_the_day_of_the_setback() {
    let (mut journal, future) = (traded(), WEDNESDAY + 10);
    reverse(journal.on(future));
    let setback = E::TimeSetBack { from_ms: date(future).midnight_ms(), document: "d".into() };
    journal.on(WEDNESDAY + 1).by_two(setback, Vec::new());
    assert_eq!(journal.listed(), ["reversal 800000 fen 100 t", "override"]);
    assert_eq!(journal.listed_on(future), NOTHING);
}

#[test]
fn interbank_amounts_count_once_they_are_instructed() {
    let (mut journal, fen) = (Journal::new(), 100 * CLOSE_FEN);
    let (change, note) = (ClusterChange::RulesActivated, "version 16: decision".to_owned());
    let activation =
        E::ClusterChanged { change, node_id: 0, city: String::new(), recovery_epoch: 0, note };
    let listed = |number| trade(number, TradeWay::Listed, 100, CLOSE_FEN);
    journal.on(WEDNESDAY - 1).by_two(activation, vec![]).on(WEDNESDAY).open_day();
    journal.settle(&[listed(1)]).balance(BANK, WEDNESDAY, 0);
    journal.accept(&[listed(2), listed(3)]).deliver(CLOSE_FEN, &[3]).balance(
        BANK,
        WEDNESDAY,
        -2 * fen,
    );
    journal.retry(3, TradeStatus::Delivered);
    reverse(&mut journal).balance(BANK, WEDNESDAY, -3 * fen);
    assert_eq!(journal.listed(), ["reversal 800000 fen 100 t"]);

    let thursday = WEDNESDAY + 1;
    journal.on(thursday).open_day().add(EXCHANGE, E::ClearingConfirmed { date: date(thursday) });
    journal.balance(BANK, WEDNESDAY, -3 * fen).balance(BANK, thursday, -3 * fen);
    assert_eq!(journal.listed(), ["bank_difference -800000 fen"]);
}

#[test]
fn a_reversal_ends_its_security_and_its_approval_covers_the_follow_up_events() {
    let (mut journal, date, account) = (Journal::new(), date(WEDNESDAY), 2);
    journal.open_day().accept(&[trade(1, TradeWay::Listed, 1, CLOSE_FEN)]).deliver(CLOSE_FEN, &[1]);
    // The buyer already owed 7 fen without security.
    let loan = E::ReserveUsed { date, trade: 1, claim_fen: CLOSE_FEN + 7, document: "d".into() };
    journal.by_two(loan, paid(CashPot::Reserve, account, CLOSE_FEN));
    journal.add(CHECKER, E::CoverSecured { date, trade: 1, account, bank: 102, repay_by: date });
    assert!(journal.only(Kind::ReserveDebt).description.contains("has given security"));

    let cash = |account, fen| Posting::Cash { account, bank: 102, part: CashPart::Available, fen };
    let pledged =
        Posting::Goods { account, instrument: cea(), part: PositionPart::Pledged, tonnes: -1 };
    let postings = vec![pledged, goods(1, 1), cash(1, -CLOSE_FEN), cash(account, CLOSE_FEN)];
    journal.on(WEDNESDAY + 1).post(
        CHECKER,
        E::TradeReversed { date, trade: 1, document: "d".into() },
        postings,
    );
    journal
        .post(
            CHECKER,
            E::ReserveRepaid { claim_fen: 7 },
            paid(CashPot::Reserve, account, -CLOSE_FEN),
        )
        .in_same_entry();
    journal.add(CHECKER, E::TradingFeesAdjusted { account, fen: -1 }).in_same_entry().approve();
    assert_eq!(journal.listed().len(), 2, "{:?}", journal.listed());
    assert_eq!(journal.only(Kind::Reversal).checker.as_deref(), Some(CHECKER));
    assert!(journal.only(Kind::ReserveDebt).description.contains("has given no security"));
}

#[test]
fn a_closure_lists_refunded_fees_but_not_the_offers_that_it_declines() {
    let mut journal = Journal::new();
    journal.by_two(E::TradingFeesAdjusted { account: 2, fen: 480 }, vec![]);
    journal.add(
        CHECKER,
        E::RepoDeclined { repo: 1, seller: 1, buyer: 2, reason: "ACCOUNT_CLOSED".into() },
    );
    let closed = E::AccountClosed { account: 2, successor: None, document: "request".into() };
    journal.add(CHECKER, closed).in_same_entry().approve();
    assert_eq!(journal.listed(), ["closed_with_fees 480 fen"]);
}
