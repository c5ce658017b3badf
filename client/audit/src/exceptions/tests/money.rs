//! Deposits, bank balances, withdrawals and the reserve.

use super::journal::*;
use crate::exceptions::Kind;
use crate::{CashPot, EventKind as E, FreezeTarget, TradeStatus, TradeWay};

const THURSDAY: u32 = WEDNESDAY + 1;

#[test]
fn only_the_banks_own_agreeing_report_confirms_a_deposit() {
    let cases = [
        (BANK, 500, &[][..]),
        (BANK, 499, &["unconfirmed_deposit 500 fen", "bank_difference -1 fen"]),
        (OFFICER, 500, &["unconfirmed_deposit 500 fen", "balance_by_officer 500 fen"]),
    ];
    for (actor, fen, expected) in cases {
        assert_eq!(Journal::new().deposit(500).balance(actor, WEDNESDAY, fen).listed(), expected);
    }
}

#[test]
fn a_report_confirms_neither_later_deposits_nor_those_of_another_bank() {
    let mut journal = Journal::new();
    journal.deposit(500).balance(BANK, WEDNESDAY, 500).deposit(7);
    journal
        .add("bank/103", E::BalanceReported { bank: 103, as_of: date(WEDNESDAY), balance_fen: 0 });
    assert_eq!(journal.listed(), ["unconfirmed_deposit 7 fen"]);
    assert_eq!(journal.only(Kind::ConfirmedDeposit).fen, Some(500));
}

#[test]
fn yesterdays_balance_is_compared_with_yesterdays_books() {
    let mut journal = Journal::new();
    journal.deposit(500).on(THURSDAY).deposit(70).balance(BANK, WEDNESDAY, 500);
    assert_eq!(journal.listed_on(WEDNESDAY), NOTHING);
    assert_eq!(journal.listed_on(THURSDAY), ["unconfirmed_deposit 70 fen"]);
}

#[test]
fn a_payout_on_the_next_day_does_not_hide_an_invented_deposit() {
    let mut journal = Journal::new();
    let payout = paid(CashPot::Withdrawn, 2, -500);
    journal.deposit(500).on(THURSDAY).post(BANK, E::WithdrawalConfirmed { withdrawal: 1 }, payout);
    journal.balance(BANK, WEDNESDAY, 0);
    assert_eq!(journal.listed(), ["overdue_deposits 500 fen", "bank_difference -500 fen"]);
}

#[test]
fn unconfirmed_deposits_stay_in_later_reports_until_they_are_confirmed() {
    let mut journal = Journal::new();
    journal.deposit(500).deposit(20).on(THURSDAY).deposit(3);
    assert_eq!(journal.listed_on(THURSDAY + 1), ["overdue_deposits 523 fen"]);
    assert_eq!(journal.balance(BANK, THURSDAY, 523).listed_on(THURSDAY + 1), NOTHING);
}

#[test]
fn a_banks_books_count_each_delivered_trade_once() {
    let mut journal = Journal::new();
    let [streamed, single, voided, late, failed] =
        [1, 2, 3, 4, 5].map(|n| trade(n, TradeWay::Block, 1 << n, CLOSE_FEN));
    journal.deposit(100 * CLOSE_FEN).open_day();
    journal.accept(&[streamed]).settle(&[single]).accept(&[voided, late, failed]);
    let (date, reason) = (date(WEDNESDAY), "twice".to_owned());
    journal.add(EXCHANGE, E::TradeAmended { date, before: voided, after: None, reason });
    journal.deliver(CLOSE_FEN, &[4, 5]).retry(4, TradeStatus::HeldForCash);
    journal.retry(4, TradeStatus::Delivered).retry(5, TradeStatus::FailedForCash);
    journal.balance(BANK, WEDNESDAY, (100 - 2 - 4 - 16) * CLOSE_FEN);
    assert_eq!(journal.listed(), ["reversal 64000 fen 8 t", "failed_trade 256000 fen 32 t"]);
}

#[test]
fn a_withdrawal_is_listed_only_while_the_account_is_frozen() {
    let mut journal = Journal::new();
    let (account, document) = (2, String::new);
    let confirm = |journal: &mut Journal, fen: i64| {
        let postings = paid(CashPot::Withdrawn, account, -fen);
        journal.post(BANK, E::WithdrawalConfirmed { withdrawal: 1 }, postings);
    };
    confirm(&mut journal, 1);
    let (target, court) = (FreezeTarget::Account { account }, String::new());
    let frozen =
        E::Frozen { freeze: 1, target, account, court, document: document(), stayed: vec![] };
    confirm(journal.by_two(frozen, vec![]), 20);
    let lifted = E::FreezeLifted { freeze: 1, account, document: document(), stayed: vec![] };
    confirm(journal.by_two(lifted, vec![]), 300);
    assert_eq!(journal.listed(), ["frozen_withdrawal 20 fen", "override"]);
}

#[test]
fn a_draw_on_the_reserve_is_a_debt_on_every_day_until_it_is_repaid() {
    let mut journal = Journal::new();
    journal.open_day().accept(&[trade(1, TradeWay::Block, 10, 9_000)]).deliver(CLOSE_FEN, &[1]);
    let (date, document) = (date(WEDNESDAY), "default".to_owned());
    let used = E::ReserveUsed { date, trade: 1, claim_fen: 90_000, document };
    journal.post(OFFICER, used, paid(CashPot::Reserve, 2, 90_000));
    assert!(journal.only(Kind::ReserveDraw).description.contains("worth 800.00 yuan"));
    journal.on(THURSDAY + 1);
    journal.post("firm/2", E::ReserveRepaid { claim_fen: 0 }, paid(CashPot::Reserve, 2, -90_000));
    let debt = "reserve_debt 90000 fen";
    assert_eq!(journal.listed_on(WEDNESDAY), ["reserve_draw 90000 fen 10 t", debt]);
    assert_eq!(journal.listed_on(THURSDAY), [debt]);
    assert_eq!(journal.listed(), NOTHING);
}

#[test]
fn a_cover_separates_the_sellers_allowances_from_those_of_the_reserve() {
    let covered = E::TonnesCovered {
        date: date(WEDNESDAY),
        trade: 1,
        seller: 1,
        instrument: cea(),
        owed: 30,
    };
    let postings = vec![goods(1, -70), goods(1, 70), goods(9, -30), goods(1, 30)];
    let listed = Journal::new().post(OFFICER, covered, postings).listed();
    assert_eq!(listed, ["default_cover 70 t", "reserve_draw 30 t", "reserve_debt 30 t"]);
}

#[test]
fn a_secured_debt_names_its_date_until_the_security_is_taken() {
    let mut journal = Journal::new();
    journal.set(crate::ParameterName::Controls, None, "strict").on(THURSDAY);
    journal.open_day().accept(&[trade(1, TradeWay::Block, 10, 9_000)]).deliver(CLOSE_FEN, &[1]);
    let (repay_by, date, document) = (date(THURSDAY + 5), date(THURSDAY), "default".to_owned());
    let (account, bank) = (2, 102);
    let used = E::ReserveUsed { date, trade: 1, claim_fen: 90_000, document: document.clone() };
    journal.post(CHECKER, used, paid(CashPot::Reserve, account, 90_000));
    let secured = E::CoverSecured { date, trade: 1, account, bank, repay_by };
    journal.add(CHECKER, secured).in_same_entry().approve();
    let draw = journal.only(Kind::ReserveDraw);
    assert!(draw.description.contains("that secure the debt are worth 800.00 yuan"));
    assert_eq!(draw.checker.as_deref(), Some(CHECKER));
    assert!(journal.only(Kind::ReserveDebt).description.ends_with("by 2026-10-20"));

    let taken = E::SecurityTaken { account, bank, claim_fen: 10_000, document };
    journal.on(THURSDAY + 6).by_two(taken, vec![goods(account, -10), goods(9, 10)]);
    assert_eq!(journal.listed(), ["security_taken 10000 fen 10 t", "reserve_debt 10000 fen"]);
    assert!(journal.only(Kind::ReserveDebt).description.ends_with("no security"));
}

#[test]
fn a_reversal_is_listed_with_its_document_and_frees_the_document_of_an_issuance() {
    let mut journal = Journal::new();
    let issued = || E::Issued { document: "plan 7".to_owned() };
    let reversed = journal.by_two(issued(), vec![goods(1, 5)]).event_count() - 1;
    let reversal = E::Reversed { reversed, document: "ruling 9".to_owned() };
    journal.by_two(reversal, vec![goods(1, -5)]).by_two(issued(), vec![goods(1, 4)]);
    assert_eq!(journal.only(Kind::Reversal).document, "ruling 9");
    assert_eq!(journal.listed().len(), 1);
}

#[test]
fn locked_proceeds_secure_a_debt_of_allowances_until_they_are_taken() {
    let (account, bank, instrument, repay_by) = (1, 102, cea(), date(WEDNESDAY + 5));
    let (date, trade) = (date(WEDNESDAY), 1);
    let mut journal = Journal::new();
    let covered = E::TonnesCovered { date, trade, seller: account, instrument, owed: 30 };
    journal.post(OFFICER, covered, vec![goods(9, -30), goods(account, 30)]);
    assert!(journal.only(Kind::ReserveDebt).description.ends_with("no security"));
    journal.add(OFFICER, E::ProceedsLocked { date, trade, account, bank, instrument, repay_by });
    assert_eq!(journal.listed(), ["reserve_draw 30 t", "reserve_debt 30 t"]);
    assert!(journal.only(Kind::ReserveDebt).description.ends_with("by 2026-10-19"));

    let document = "decision".to_owned();
    let taken = E::LockedProceedsTaken { account, bank, instrument, owed: 2, document };
    journal.on(WEDNESDAY + 6).by_two(taken, paid(CashPot::Reserve, account, -224_000));
    assert_eq!(journal.listed(), ["security_taken 224000 fen 2 t", "reserve_debt 2 t"]);
    assert!(journal.only(Kind::ReserveDebt).description.ends_with("no security"));
}
