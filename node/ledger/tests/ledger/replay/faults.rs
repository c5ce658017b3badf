//! Before version 12, a command continued when it found an impossible state.

use registry_ledger::{Command, Fen, Message};

use super::*;
use crate::cash;
use crate::faults::{offer_without_its_tonnes, without_its_reservation};
use crate::fixture::*;

#[test]
fn a_withdrawal_without_its_money_is_confirmed_as_before_under_version_11() {
    let _rules = pin_rules(11);
    let mut world = without_its_reservation(World::market(), |world| {
        world.ok(withdraw(BUYER, ICBC, Fen(100)));
    });
    world.ok(cash::confirm(ICBC, 1));
    assert_eq!(world.ledger.corruption(), None);
    assert_eq!(
        world.ledger.inconsistency().map(Message::to_string).as_deref(),
        Some("account 2 would have a negative balance at bank 102")
    );
}

#[test]
fn a_fault_in_the_middle_of_a_change_only_raised_the_alarm() {
    let world = built_under(11, offer_without_its_tonnes);
    let ledger = world.later(2 * DAY_MS).after([Command::ExpireDue]).ledger;
    assert_eq!(ledger.inconsistency().and_then(Message::id), Some("faults.collateral_missing"));
    assert_eq!(ledger.corruption(), None);
}
