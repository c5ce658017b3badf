//! Banks confirm their receipts, and their reports are compared with the books of the same date.

use registry_ledger::{AccountId, BankId, Command, DayState, Fen, OpeningBooks, Reason};

use super::{assert_accepted, assert_rejected, assert_rejects, next_event, reverse_deposit};
use crate::cash::{confirm, fund, report, suspense};
use crate::fixture::*;
use crate::opening::{balances, books, load};
use crate::repo;

const NOT_THE_BANK: (Reason, &str) = (Reason::BankMustConfirm, "bank_id");

#[test]
fn only_the_receiving_bank_books_money_and_only_under_its_reference() {
    for booking in [deposit(POOR, 100), suspense(ICBC, Fen(100)), fund(ICBC, Fen(100))] {
        let referenced = payment("P1", booking.clone());

        let mut it = assert_rejects(market(), OFFICER, referenced.clone(), NOT_THE_BANK);
        assert_rejected(&mut it, OFFICER, booking.clone(), NOT_THE_BANK);
        assert_rejected(&mut it, "bank/103", referenced.clone(), NOT_THE_BANK);
        assert_rejected(&mut it, "bank/102", booking, (Reason::FieldMissing, "bank_reference"));
        assert_accepted(&mut it, "bank/102", referenced);
        assert_eq!(it.world.ledger.banks()[0].balance, Fen(MONEY.0 + 100));
    }
}

#[test]
fn only_the_bank_reports_its_balance() {
    let command = report(ICBC, MONEY);
    let mut it = assert_rejects(market(), OFFICER, command.clone(), NOT_THE_BANK);
    assert_rejected(&mut it, "bank/103", command.clone(), NOT_THE_BANK);
    assert_accepted(&mut it, "bank/102", command);
}

#[test]
fn the_books_show_who_reported_last() {
    let mut it = Checked::new(market());
    for reporter in ["bank/102", "bank/102-li"] {
        assert_accepted(&mut it, reporter, report(ICBC, MONEY));
        assert_eq!(it.world.ledger.banks()[0].reported_by.as_deref(), Some(reporter));
    }
}

/// What the bank reported for a date, less what it had to hold.
pub(crate) fn difference(it: &mut Checked, bank: BankId, as_of: &str, balance: i64) -> i64 {
    it.play(Command::ReportBalance { bank, as_of: date(as_of), balance: Fen(balance) });
    it.world.ledger.banks().iter().find(|view| view.id == bank).unwrap().difference().unwrap().0
}

#[test]
fn a_report_is_compared_with_the_books_at_the_end_of_its_date() {
    let it = Checked::new(market()).later(8 * HOUR_MS - 1).after([deposit(POOR, 1)]);
    let it = it.later(1).after([deposit(POOR, 20), deposit(POOR, 300)]);
    let mut it = it.on("2021-12-20").after([deposit(POOR, 4_000)]);
    let differences =
        [("2021-12-16", 1), ("2021-12-17", 321), ("2021-12-19", 321), ("2021-12-20", 4_321)]
            .map(|(as_of, paid_in)| difference(&mut it, ICBC, as_of, MONEY.0 + paid_in));
    assert_eq!(differences, [0; 4]);
}

#[test]
fn no_kind_of_movement_changes_the_balance_of_an_earlier_date() {
    let world = market();
    let event = next_event(&world);
    let offer = repo::propose_for(repo::terms(), 48 * HOUR_MS);
    let world = world.after([deposit(POOR, 7), withdraw(BUYER, ICBC, Fen(5)), offer]);
    let next_day = || Checked::new(world.clone()).on("2021-12-17");
    let movements = [
        Some(confirm(ICBC, 1)),
        Some(suspense(ICBC, Fen(1))),
        Some(fund(ICBC, Fen(1))),
        Some(reverse_deposit(event, POOR, 7)),
        Some(repo::accept(1, BUYER)),
        None,
    ];
    for (row, movement) in movements.into_iter().enumerate() {
        let mut it = match movement {
            Some(command) => next_day().after([command]),
            None => next_day().day("2021-12-17", &[trade(1)], DayState::Final),
        };
        assert_ne!(it.world.ledger.banks()[0].balance, Fen(MONEY.0 + 7), "row {row}");
        assert_eq!(difference(&mut it, ICBC, "2021-12-16", MONEY.0 + 7), 0, "row {row}");
        assert_eq!(difference(&mut it, ABC, "2021-12-16", 0), 0, "row {row}");
    }
}

#[test]
fn an_imported_account_gets_its_money_from_its_bank() {
    let with_money = OpeningBooks { cash: balances(), ..books(21) };
    let (import, expected) =
        (load(vec![books(20), with_money]), (Reason::BankMustConfirm, "accounts[1].cash"));
    let it = assert_rejects(market(), OFFICER, import, expected);
    let mut it = it.after([load(vec![books(20)])]);
    assert_accepted(&mut it, "bank/102", payment("P1", deposit(AccountId(6), 1_000_005)));
    assert_eq!(available(&it.world, AccountId(6)), 1_000_005);
}
