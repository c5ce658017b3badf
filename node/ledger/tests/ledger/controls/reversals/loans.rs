//! The reversal of a covered trade repays the reserve's loan, and frees its security.

use registry_ledger::{
    Command, DayState, Fen, ParameterName as Name, Price, Quantity, Reason, Trade,
};

use crate::cash::{fund, repay};
use crate::controls::cover::{short_buyer, take_security};
use crate::controls::locked_proceeds::{short_seller, take_proceeds};
use crate::controls::trade_reversals::{reversal, reverse_trade};
use crate::controls::{assert_accepted, cash_at};
use crate::default::{give_back, overdue, tonnes};
use crate::fixture::*;

/// The last postings of a refund from bank 103 to bank 102.
const INTERBANK: &str = "103 Interbank 430600, 102 Interbank -430600";

/// The reserve covers held trades, and firm 3 objects to its statement.
pub(crate) fn covered(it: Checked, numbers: &[u64]) -> Checked {
    it.after([fail(numbers)]).until(DayState::Final).after([object(POOR), resolve(POOR)])
}

fn two_secured_loans(trade: fn(u64) -> Trade) -> Checked {
    let reserves = tonnes(0, 1_000).into_iter().chain([fund(ICBC, Fen(2 * TRADE_FEN))]);
    covered(Checked::new(overdue(reserves, &[trade(1), trade(2)])), &[1, 2])
}

fn owed_tonnes(it: &Checked) -> i64 {
    it.world.ledger.tonnes_owed_by(POOR).map(|(_, tonnes)| tonnes.0).sum()
}

#[test]
fn the_refund_repays_the_buyers_loan() {
    let mut it = covered(Checked::new(short_buyer(600)), &[1]).after([reversal()]);
    assert_eq!([available(&it.world, POOR), reserve_debt(&it.world)], [600, 0]);
    it.play(withdraw(POOR, ICBC, Fen(1)));
}

#[test]
fn a_buyer_returns_the_allowances_from_its_security() {
    let mut it = covered(Checked::new(short_buyer(600)), &[1]);
    let events = it.recorded(reversal());
    assert_eq!(kinds(&events), [187, 69]);
    let money = "1@103 Available -430600, 3@102 Available 430600";
    assert_eq!(
        postings_text(&events[0]),
        format!("3 Pledged -100, 1 Trading 100, {money}, {INTERBANK}")
    );
    assert_eq!(it.world.ledger.security(POOR, ICBC), None);
    assert_eq!(it.world.ledger.banks(), short_buyer(600).ledger.banks());
    it.check_history();
}

#[test]
fn a_seller_refunds_its_locked_proceeds_and_returns_the_lent_allowances() {
    let mut it = covered(Checked::new(short_seller(30)), &[1]);
    let events = it.recorded(reversal());
    assert_eq!(kinds(&events), [187, 75]);
    let goods = "2 PendingIn -100, 3 Trading 30, 3 Registered 70";
    let money = "3@103 Available -129180, 3@103 PendingOut -301420, 2@102 Available 430600";
    assert_eq!(postings_text(&events[0]), format!("{goods}, {money}, {INTERBANK}"));
    assert_eq!((owed_tonnes(&it), holding(&it.world, FUND, cea()).registered.0), (0, 1_000));
    it.check_history();
}

#[test]
fn both_loans_of_one_trade_are_repaid() {
    let reserves = tonnes(0, 1_000).into_iter().chain([fund(ICBC, Fen(TRADE_FEN))]);
    let world = overdue(reserves, &[Trade { buyer: SELLER, ..sale(1) }]);

    let mut it = covered(Checked::new(world), &[1]);
    assert_eq!(kinds(&it.recorded(reversal())), [187, 69, 75]);
    assert_eq!(
        (reserve_debt(&it.world), owed_tonnes(&it), cash_at(&it, POOR, ABC)),
        (0, 0, [0, 0])
    );
    assert!(!has_record(&it.world, 95));
}

#[test]
fn the_loan_and_the_security_of_another_trade_remain() {
    let it = two_secured_loans(purchase).after([reversal()]);
    assert_eq!(
        (reserve_debt(&it.world), holding(&it.world, POOR, cea()).pledged.0),
        (TRADE_FEN, 100)
    );
    let it = two_secured_loans(sale).after([reversal()]);
    assert_eq!((owed_tonnes(&it), cash_at(&it, POOR, ABC)), (100, [0, TRADE_FEN]));
}

#[test]
fn at_most_the_current_debt_is_repaid_and_the_remaining_security_is_then_released() {
    let mut it = two_secured_loans(purchase);
    assert_accepted(&mut it, "bank/102", payment("P1", deposit(POOR, TRADE_FEN + 5)));
    it.play(repay(POOR, ICBC, Fen(TRADE_FEN + 5)));
    assert_eq!(kinds(&it.recorded(reversal())), [187, 69, 173]);
    assert_eq!(available(&it.world, POOR), 5);
    assert_eq!(kinds(&it.recorded(reverse_trade("2021-12-16", 2))), [187]);

    let mut it = two_secured_loans(sale).after([issue_of(POOR, cea(), 105), give_back(POOR, 105)]);
    assert_eq!(kinds(&it.recorded(reversal())), [187, 75, 189]);
    assert_eq!(holding(&it.world, POOR, cea()).trading, Quantity(5));
    assert_eq!(kinds(&it.recorded(reverse_trade("2021-12-16", 2))), [187]);
}

#[test]
fn a_repaid_loan_is_not_confused_with_a_later_debt() {
    let cases: [(World, [Command; 2], Trade); 2] = [
        (
            short_buyer(0),
            [deposit(POOR, TRADE_FEN), repay(POOR, ICBC, Fen(TRADE_FEN))],
            purchase(1),
        ),
        (short_seller(0), [issue_of(POOR, cea(), 100), give_back(POOR, 100)], sale(1)),
    ];
    for (world, repayment, later) in cases {
        let it = covered(Checked::new(world), &[1]).after(repayment);
        let mut it = it.day("2021-12-17", &[later], DayState::Delivered).with_first_trade_failed();
        assert_eq!(kinds(&it.recorded(reversal())), [187]);
        assert_eq!(reserve_debt(&it.world) + owed_tonnes(&it) * 4_306, TRADE_FEN);
    }
}

#[test]
fn a_loan_is_unsecured_after_a_seizure() {
    let seized = |world, price, seizure| {
        let traded = Trade { quantity: Quantity(1_000), price: Price(price), ..trade(1) };
        let it = covered(Checked::new(world), &[1]);
        it.day("2021-12-17", &[traded], DayState::Final).on("2021-12-22").after([seizure])
    };
    // The seized 100 t paid 4,000 yuan of the debt, so the buyer keeps that much of the refund.
    let mut it = seized(short_buyer(0), 4_000, take_security());
    assert_eq!(it.refused(reversal()).reason, Reason::InsufficientHolding);
    let it = it.after([issue_of(POOR, cea(), 100), reversal()]);
    assert_eq!((available(&it.world, POOR), reserve_debt(&it.world)), (400_000, 0));

    // The seized 4,277 yuan paid for 91 t, which the seller keeps.
    let mut it = seized(short_seller(0), 4_700, take_proceeds(ABC));
    assert_eq!(it.refused(reversal()).reason, Reason::InsufficientCash);
    let top_up = Command::Deposit { account: POOR, bank: ABC, amount: Fen(427_700) };
    assert_accepted(&mut it, "bank/103", payment("P1", top_up));
    it.play(reversal());
    assert_eq!((holding(&it.world, POOR, cea()).trading.0, owed_tonnes(&it)), (91, 0));
}

#[test]
fn the_repayment_is_not_blocked_by_the_buyers_accepted_trades() {
    let it = covered(Checked::new(short_buyer(0)), &[1]);
    let it = it.day("2021-12-17", &[purchase(1)], DayState::Open).after([reversal()]);
    assert_eq!((available(&it.world, POOR), reserve_debt(&it.world)), (0, 0));
}

#[test]
fn a_frozen_seller_or_a_missing_reserve_account_prevents_the_reversal() {
    for (obstacle, reason) in [
        (freeze(POOR), Reason::AccountFrozen),
        (set(Name::ReserveAccount, "0"), Reason::SwitchedOff),
    ] {
        assert_eq!(two_secured_loans(sale).after([obstacle]).refused(reversal()).reason, reason);
    }
}
