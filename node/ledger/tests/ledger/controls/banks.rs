//! Banks confirm their receipts, and their reports are compared with the books of the same date.

use registry_ledger::{AccountId, BankId, Command, DayState, Fen, OpeningBooks, Reason};

use super::{
    assert_accepted, assert_newly_rejected, assert_rejected, assert_strict_since_13, both_modes,
    both_versions, next_event, reverse_deposit,
};
use crate::cash::{confirm, fund, report, suspense};
use crate::fixture::*;
use crate::opening::{books, load};
use crate::repo;

const NOT_THE_BANK: (Reason, &str) = (Reason::BankMustConfirm, "bank_id");

#[test]
fn only_the_receiving_bank_books_money_and_only_under_its_reference() {
    for booking in [deposit(POOR, 100), suspense(ICBC, Fen(100)), fund(ICBC, Fen(100))] {
        let referenced = payment("P1", booking.clone());
        let worlds = both_modes(market());
        let mut it = assert_newly_rejected(worlds, OFFICER, referenced.clone(), NOT_THE_BANK);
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
    let mut it =
        assert_newly_rejected(both_modes(market()), OFFICER, command.clone(), NOT_THE_BANK);
    assert_rejected(&mut it, "bank/103", command.clone(), NOT_THE_BANK);
    assert_accepted(&mut it, "bank/102", command);
}

#[test]
fn the_books_show_who_reported_last() {
    let _rules = pin_rules(11);
    let reporters = both_versions(market()).map(|mut it| {
        assert_accepted(&mut it, "bank/102", report(ICBC, MONEY));
        it.after([report(ICBC, Fen(1))]).world.ledger.banks().remove(0).reported_by
    });
    assert_eq!(reporters, [None, Some(OFFICER.to_owned())]);
}

/// What the bank reported for a date, less what it had to hold.
pub(super) fn difference(it: &mut Checked, bank: BankId, as_of: &str, balance: i64) -> i64 {
    it.play(Command::ReportBalance { bank, as_of: date(as_of), balance: Fen(balance) });
    it.world.ledger.banks().iter().find(|view| view.id == bank).unwrap().difference().unwrap().0
}

#[test]
fn a_report_is_compared_with_the_books_at_the_end_of_its_date() {
    let _rules = pin_rules(11);
    let differences = both_versions(market()).map(|it| {
        let it = it.later(8 * HOUR_MS - 1).after([deposit(POOR, 1)]);
        let it = it.later(1).after([deposit(POOR, 20), deposit(POOR, 300)]);
        let mut it = it.on("2021-12-20").after([deposit(POOR, 4_000)]);
        [("2021-12-16", 1), ("2021-12-17", 321), ("2021-12-19", 321), ("2021-12-20", 4_321)]
            .map(|(as_of, paid_in)| difference(&mut it, ICBC, as_of, MONEY.0 + paid_in))
    });
    assert_eq!(differences, [[-4_320, -4_000, -4_000, 0], [0; 4]]);
}

#[test]
fn no_kind_of_movement_changes_the_balance_of_an_earlier_date() {
    let world = basic(market());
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
        Some(load(vec![books(20)])),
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
    let _rules = pin_rules(12);
    let without_money = |number| OpeningBooks { cash: Vec::new(), ..books(number) };
    let (import, expected) =
        (load(vec![without_money(20), books(21)]), (Reason::BankMustConfirm, "accounts[1].cash"));
    let it = assert_strict_since_13(market(), OFFICER, import, expected);
    let mut it = it.after([load(vec![without_money(20)])]);
    assert_accepted(&mut it, "bank/102", payment("P1", deposit(AccountId(6), 1_000_005)));
    assert_eq!(available(&it.world, AccountId(6)), 1_000_005);
}
