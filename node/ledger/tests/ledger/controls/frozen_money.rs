//! A court freezes an amount of money and has it paid out. A bank learns when a freeze of the whole
//! account holds a withdrawal.

use registry_ledger::history::Source as _;
use registry_ledger::journal::{EventKind, FreezeEvent, Subject};
use registry_ledger::{BankId, Command, Fen, FreezeCommand, FreezeId, FreezeTarget, Reason};

use super::{assert_rejected, cash_at, document};
use crate::cash::fee;
use crate::controls::banks::difference;
use crate::controls::court_queue::{defendant, tonnes};
use crate::controls::freeze_expiry::until;
use crate::fixture::*;
use crate::freeze::{execute, lift};

const TOO_LITTLE: (Reason, &str) = (Reason::InsufficientCash, "amount_yuan");

pub(crate) fn money(fen: i64) -> FreezeTarget {
    FreezeTarget::Money { account: POOR, bank: ICBC, amount: Fen(fen) }
}

fn pay_to(payee: &str, freeze: u64, fen: i64) -> Command {
    let (freeze, amount, payee) = (FreezeId(freeze), Fen(fen), payee.to_owned());
    let (document, document_sha256) = (document(), [4; 32]);
    Command::Freeze(FreezeCommand::Pay { freeze, amount, payee, document, document_sha256 })
}

pub(crate) fn pay(freeze: u64, fen: i64) -> Command {
    pay_to("creditor", freeze, fen)
}

fn frozen() -> Checked {
    Checked::new(defendant()).after([impose(money(700))])
}

#[test]
fn only_the_frozen_amount_cannot_be_spent() {
    let mut it = frozen();
    assert_eq!(cash_at(&it, POOR, ICBC), [300, 700]);
    for spending in [withdraw(POOR, ICBC, Fen(301)), fee(POOR, ICBC, Fen(301))] {
        assert_eq!(why(&it.refused(spending)), TOO_LITTLE);
    }
    let it = it.after([withdraw(POOR, ICBC, Fen(300)), lift(1)]);
    assert_eq!(cash_at(&it, POOR, ICBC), [700, 300]);
}

#[test]
fn a_freeze_names_a_positive_amount_of_a_known_account_and_bank() {
    let of = |account, bank| FreezeTarget::Money { account, bank, amount: Fen(1) };
    let cases = [
        (money(0), (Reason::NotPositive, "amount_yuan")),
        (money(-1), (Reason::NotPositive, "amount_yuan")),
        (of(POOR, ABC), TOO_LITTLE),
        (of(NOBODY, ICBC), (Reason::UnknownAccount, "account_id")),
        (of(POOR, BankId(9)), (Reason::UnknownBank, "bank_id")),
    ];
    let mut it = frozen();
    for (target, expected) in cases {
        assert_rejected(&mut it, OFFICER, impose(target), expected);
    }
}

#[test]
fn paid_money_leaves_the_banks_books_on_its_date_and_the_rest_stays_frozen() {
    let mut it = frozen().on("2021-12-17").after([pay(1, 450)]);
    assert_eq!(cash_at(&it, POOR, ICBC), [300, 250]);
    assert_eq!(difference(&mut it, ICBC, "2021-12-16", MONEY.0 + 1_000), 0);
    assert_eq!(difference(&mut it, ICBC, "2021-12-17", MONEY.0 + 550), 0);
    let it = it.after([lift(1)]);
    assert_eq!(cash_at(&it, POOR, ICBC), [550, 0]);
    it.check_history();
}

#[test]
fn a_payment_takes_only_money_that_its_own_freeze_holds() {
    let mut it = frozen().after([impose(tonnes(5)), withdraw(POOR, ICBC, Fen(300))]);
    let cases = [
        (pay(1, 701), TOO_LITTLE),
        (pay(2, 1), TOO_LITTLE),
        (pay(1, 0), (Reason::NotPositive, "amount_yuan")),
        (pay(3, 1), (Reason::UnknownFreeze, "freeze_id")),
        (pay_to("", 1, 1), (Reason::FieldMissing, "payee")),
        (execute(1, BUYER, 1), (Reason::InsufficientHolding, "freeze_id")),
    ];
    for (command, expected) in cases {
        assert_rejected(&mut it, OFFICER, command, expected);
    }
    assert_rejected(&mut it.after([pay(1, 700)]), OFFICER, pay(1, 1), TOO_LITTLE);
}

/// Firm 3 has the open withdrawals 1 and 3 at two banks. Withdrawal 2 is another firm's.
fn withdrawing() -> World {
    defendant().after([
        Command::Deposit { account: POOR, bank: ABC, amount: Fen(5) },
        withdraw(POOR, ICBC, Fen(10)),
        withdraw(BUYER, ICBC, Fen(10)),
        withdraw(POOR, ABC, Fen(5)),
    ])
}

/// The events of a command that each of the two banks finds in its own history.
fn notices(it: &mut Checked, command: Command) -> [Vec<EventKind>; 2] {
    let before = it.end().event;
    it.play(command);
    [ICBC, ABC].map(|bank| {
        let numbers = it.about(Subject::Bank(bank), before, 9).unwrap();
        numbers.into_iter().map(|number| it.event(number).unwrap().what).collect()
    })
}

#[test]
fn each_bank_learns_of_its_held_withdrawal() {
    let mut it = Checked::new(withdrawing());
    let found = notices(&mut it, freeze(POOR));
    let held = |(withdrawal, bank)| {
        vec![EventKind::Freeze(FreezeEvent::WithdrawalHeld { withdrawal, account: POOR, bank })]
    };

    assert_eq!(found, [(1, ICBC), (3, ABC)].map(held));
}

#[test]
fn a_withdrawal_resumes_only_when_the_last_freeze_of_the_account_ends() {
    let resumed = |(withdrawal, bank)| {
        vec![EventKind::Freeze(FreezeEvent::WithdrawalResumed { withdrawal, account: POOR, bank })]
    };
    for end in [lift(2), Command::ExpireDue] {
        let mut it = Checked::new(withdrawing()).after([freeze(POOR)]);
        let second = until(FreezeTarget::Account { account: POOR }, "2021-12-16");
        for silent in [second, impose(tonnes(1)), lift(1)] {
            assert_eq!(notices(&mut it, silent), [[], []]);
        }
        assert_eq!(notices(&mut it.on("2021-12-17"), end), [(1, ICBC), (3, ABC)].map(resumed));
    }
}
