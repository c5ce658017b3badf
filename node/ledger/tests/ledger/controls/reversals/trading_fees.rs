//! Reversals adjust an account's next charge of trading fees. At 0.25 %, a day's fee is 1,077 fen
//! for one trade and 2,153 fen for two trades.

use registry_ledger::journal::{CashEvent, EventKind};
use registry_ledger::{
    AccountId, Command, DayState, Fen, ParameterName as Name, Quantity, Reason, Trade,
};

use super::{after_mistake, book};
use crate::cash::fee;
use crate::compliance::cancel;
use crate::controls::trade_reversals::{objected_to, reversal, reverse_trade};
use crate::fees::{charge, charged, traded};
use crate::fixture::*;

fn adjusted(account: AccountId, fen: i64) -> EventKind {
    EventKind::Cash(CashEvent::TradingFeesAdjusted { account, amount: Fen(fen) })
}

fn charge_buyer(through: &str) -> Command {
    charge(BUYER, ICBC, through)
}

fn two_trades() -> World {
    objected_to(market().after([set(Name::TradingFee, "0.25")]), &[trade(1), trade(2)])
}

#[test]
fn a_reversed_charge_is_owed_again_and_keeps_the_last_charged_day() {
    let mut it = Checked::new(traded(DayState::Final).day("2021-12-17", &[], DayState::Final));
    let refund = book(&mut it, charge_buyer("2021-12-17"));
    assert_eq!(it.events_of(refund)[1..], [adjusted(BUYER, 1_077)]);
    let (account, through, fee) = (BUYER, date("2021-12-17"), Fen(1_077));
    let again = EventKind::Cash(CashEvent::TradingFeesCharged { account, through, fee });
    assert_eq!(it.events_of(charge_buyer("2021-12-16")), [again]);
    assert_eq!(it.refused(charge_buyer("2021-12-17")).reason, Reason::FeesCharged);
}

#[test]
fn a_charge_that_is_reversed_without_details_stays_charged() {
    let (mut it, refund) = after_mistake(traded(DayState::Final), charge_buyer("2021-12-16"));
    assert_eq!(kinds(&it.recorded(refund)), [170]);
    assert_eq!(it.refused(charge_buyer("2021-12-16")).reason, Reason::FeesCharged);
}

#[test]
fn the_credits_for_reversed_trades_add_up_to_the_rounded_fee_that_was_charged() {
    let mut it = Checked::new(two_trades()).after([charge_buyer("2021-12-16")]);
    assert_eq!(it.events_of(reversal())[1..], [adjusted(BUYER, -1_076)]);
    assert_eq!(charged(&mut it, charge(SELLER, ABC, "2021-12-16")), 1_077);
    it.play(Command::Deposit { account: SELLER, bank: ABC, amount: Fen(1_077) });
    let events = it.events_of(reverse_trade("2021-12-16", 2));
    assert_eq!(events[1..], [adjusted(BUYER, -1_077), adjusted(SELLER, -1_077)]);
}

#[test]
fn a_credit_reduces_later_charges_until_it_is_used_up() {
    let it = Checked::new(two_trades());
    let half = Trade { quantity: Quantity(50), ..trade(1) };
    let it = it.after([charge_buyer("2021-12-16")]).day("2021-12-17", &[half], DayState::Final);
    let mut it = it.day("2021-12-20", &[trade(1)], DayState::Final);
    assert!(it.lean.evicted_day(today()).is_some());
    it.play(reversal());
    assert_eq!(it.refused(charge_buyer("2021-12-16")).reason, Reason::FeesCharged);
    let fees = ["2021-12-17", "2021-12-20"].map(|day| charged(&mut it, charge_buyer(day)));
    assert_eq!(fees, [0, 538 + 1_077 - 1_076]);
}

#[test]
fn only_a_positive_adjustment_prevents_a_closure() {
    for is_refund in [true, false] {
        let stock = [issue_of(FUND, cea(), 100), to_trading(FUND, Quantity(100))];
        let world =
            market().after(stock).after([set(Name::TradingFee, "0.25"), deposit(FUND, 1_077)]);
        let sale = Trade { seller: FUND, seller_bank: ICBC, ..trade(1) };
        let mut it = Checked::new(objected_to(world, &[sale]));
        let refund = book(&mut it, charge(FUND, ICBC, "2021-12-16"));
        let mut emptied = match is_refund {
            true => it.after([refund, fee(FUND, ICBC, Fen(TRADE_FEN + 1_077))]),
            false => it.after([
                reversal(),
                to_registered(FUND, 100),
                order(FUND, cancel(FUND, cea(), 100)),
            ]),
        };
        let outcome = emptied.outcome(OFFICER, close(FUND, None));
        assert_eq!(
            outcome.err().map(|it| it.to_string().contains("fees")),
            is_refund.then_some(true)
        );
    }
}
