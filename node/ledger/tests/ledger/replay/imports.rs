//! Under the basic controls, an import of accounts could bring money.

use registry_ledger::{BankId, Command, Fen, OpeningBooks, Reason};

use crate::fixture::*;
use crate::opening::{books, second};

fn has_money(cash: &[(BankId, Fen)]) -> (World, Command) {
    second(OpeningBooks { cash: cash.to_vec(), ..books(5) })
}

const FEN_LEFT: Fen = Fen(i64::MAX - MONEY.0 - 1_000_005);

#[test]
fn the_money_of_an_import_was_checked() {
    let _rules = pin_rules(16);
    let rows: [Row; 7] = [
        (Reason::UnknownBank, "accounts[1].cash[1].bank_id", || {
            has_money(&[(ICBC, Fen(1)), (BankId(104), Fen(1))])
        }),
        (Reason::Malformed, "accounts[1].cash[1].bank_id", || {
            has_money(&[(ICBC, Fen(1)), (ICBC, Fen(2))])
        }),
        (Reason::NotPositive, "accounts[1].cash[0].amount_yuan", || has_money(&[(ABC, Fen(0))])),
        (Reason::NotPositive, "accounts[1].cash[0].amount_yuan", || {
            has_money(&[(ABC, Fen(i64::MIN))])
        }),
        // One bank's money, all banks', and with what was deposited before.
        (Reason::OutOfRange, "accounts[1].cash[0].amount_yuan", || {
            has_money(&[(ICBC, Fen(i64::MAX - 999_999))])
        }),
        (Reason::OutOfRange, "accounts", || {
            has_money(&[(ICBC, Fen(i64::MAX / 2)), (ABC, Fen(i64::MAX / 2))])
        }),
        (Reason::OutOfRange, "accounts", || has_money(&[(ABC, Fen(FEN_LEFT.0 + 1))])),
    ];
    for (reason, field, set_up) in rows {
        let (mut world, command) = set_up();
        assert_eq!(why(&world.refused(command)), (reason, field));
    }
    let (world, just_fits) = has_money(&[(ABC, FEN_LEFT)]);
    world.after([just_fits]).ledger.check_invariants().unwrap();
}
