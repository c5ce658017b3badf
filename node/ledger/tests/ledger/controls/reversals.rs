//! Two officers reverse a wrong deposit, fee or issuance. The submodules test the other bookings,
//! and the debts, pledges and fees that a reversal restores.

pub(crate) mod allowances;
pub(crate) mod bookings;
pub(crate) mod collateral;
mod golden;
pub(crate) mod loans;
mod trading_fees;

use registry_ledger::journal::Event;
use registry_ledger::{
    BookingDetails, Command, ControlsCommand, DayState, Fen, Quantity, Reason, Reversible,
};

use super::{assert_rejected, document, next_event, reverse, reverse_deposit};
use crate::cash::{fee, reject};
use crate::fees;
use crate::fixture::*;

/// Applies a mistake. Returns its event's number and what a reversal needs to know of it.
fn mistake(world: &mut World, command: Command) -> (u64, Option<Reversible>) {
    let number = next_event(world);
    world.ok(command);
    let events = take_events(&mut world.ledger.clone());
    (number, Reversible::of(events.iter().find(|it| it.ordinal == number).unwrap()))
}

pub(crate) fn after_mistake(mut world: World, command: Command) -> (Checked, Command) {
    let (event, original) = mistake(&mut world, command);
    (Checked::new(world), reverse(event, original.unwrap()))
}

/// Applies a booking. Returns its reversal, with the details that a node adds .
pub(crate) fn book(it: &mut Checked, booking: Command) -> Command {
    reversal_of(&it.recorded(booking))
}

/// Returns the reversal of the booking with which `events` begin.
pub(crate) fn reversal_of(events: &[Event]) -> Command {
    Command::Controls(ControlsCommand::Reverse {
        event: events[0].ordinal,
        original: Reversible::of(&events[0]).unwrap(),
        details: Box::new(BookingDetails::of(events)),
        document: document(),
    })
}

#[test]
fn a_reversed_deposit_is_booked_again_under_its_reference_and_is_reversed_only_once() {
    let (it, reversal) = after_mistake(market(), payment("P1", deposit(BUYER, 700)));
    let mut it = it.after([reversal.clone()]);
    assert_eq!(it.world.ledger.banks()[0].deposited, MONEY);
    it.play(payment("P1", deposit(POOR, 700)));
    assert_eq!([BUYER, POOR].map(|account| available(&it.world, account)), [MONEY.0, 700]);
    assert_rejected(&mut it, OFFICER, reversal, (Reason::AlreadyReversed, "event"));
    it.check_history();
}

#[test]
fn a_deposit_is_not_reversed_once_a_fen_is_gone_or_the_account_is_frozen() {
    let cases = [
        (withdraw(POOR, ICBC, Fen(1)), (Reason::InsufficientCash, "amount_yuan")),
        (freeze(POOR), (Reason::AccountFrozen, "account_id")),
    ];
    for (obstacle, expected) in cases {
        let (it, reversal) = after_mistake(market(), deposit(POOR, 700));
        assert_rejected(&mut it.after([obstacle]), OFFICER, reversal, expected);
    }
}

#[test]
fn an_accepted_trade_does_not_keep_money_that_was_never_paid_in() {
    let (it, reversal) = after_mistake(market(), deposit(POOR, 430_600));
    let purchase = registry_ledger::Trade { buyer: POOR, ..trade(1) };
    let it = it.day("2021-12-16", &[purchase], DayState::Open).after([reversal]);
    assert_eq!(it.until(DayState::Delivered).world.ledger.last_day().unwrap().held_count, 1);
}

#[test]
fn a_fee_is_refunded_while_the_registry_has_the_money() {
    let traded = fees::traded(DayState::Final);
    for charge in [fee(BUYER, ICBC, Fen(1_077)), fees::charge(BUYER, ICBC, "2021-12-16")] {
        let (it, reversal) = after_mistake(traded.clone(), charge.clone());
        let it = it.after([reversal.clone()]);
        assert_eq!(available(&it.world, BUYER), MONEY.0 - 430_600);
        assert_eq!(it.world.ledger.banks()[0].control_accounts.fees, Fen(0));

        let mut it = after_mistake(traded.clone(), charge).0.after([fees::pay_out(ICBC, false, 1)]);
        assert_rejected(&mut it, OFFICER, reversal, (Reason::InsufficientCash, "amount_yuan"));
    }
}

#[test]
fn a_reversed_issuance_no_longer_counts_as_issued() {
    let before = market().ledger.instruments();
    let (it, reversal) = after_mistake(market(), issue_of(POOR, cea(), 900));
    let it = it.after([reversal]);
    assert_eq!(holding(&it.world, POOR, cea()).registered, Quantity(0));
    assert_eq!(it.world.ledger.instruments(), before);
    it.check_history();
}

#[test]
fn an_issuance_is_reversed_only_from_registered_allowances_of_an_unfrozen_account() {
    let cases = [
        (to_trading(POOR, Quantity(1)), (Reason::InsufficientHolding, "quantity_tco2e")),
        (freeze(POOR), (Reason::AccountFrozen, "account_id")),
    ];
    for (obstacle, expected) in cases {
        let (it, reversal) = after_mistake(market(), issue_of(POOR, cea(), 900));
        assert_rejected(&mut it.after([obstacle]), OFFICER, reversal, expected);
    }
}

#[test]
fn other_events_and_events_that_do_not_exist_are_not_reversible() {
    let mut world = market();
    let (event, _) = mistake(&mut world, deposit(POOR, 5));
    let others = [reverse_deposit(event, POOR, 5), withdraw(BUYER, ICBC, Fen(1)), reject(ICBC, 1)];
    for command in others {
        assert_eq!(mistake(&mut world, command).1, None);
    }
    let future = reverse_deposit(next_event(&world), BUYER, 1);
    assert_rejected(&mut Checked::new(world), OFFICER, future, (Reason::NotReversible, "event"));
}
