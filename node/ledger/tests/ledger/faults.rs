//! States that the rules exclude, planted by replacing records.

use registry_ledger::{Command, Fen, FreezeTarget, Ledger, Message, Quantity, Reason};

use crate::fixture::*;
use crate::{cash, compliance, freeze, locks, pledge};

const BALANCES_RECORD: u8 = 7;

/// Applies `reserve`, and then puts the accounts' balances back to what they were before it.
pub(crate) fn without_its_reservation(mut world: World, reserve: impl FnOnce(&mut World)) -> World {
    let mut records = world.ledger.records();
    records.retain(|(key, _)| key[0] == BALANCES_RECORD);
    reserve(&mut world);
    world.ledger.seal();
    records.extend(world.ledger.records().into_iter().filter(|(key, _)| key[0] != BALANCES_RECORD));
    world.ledger = Ledger::load(records).unwrap();
    world
}

pub(crate) fn offer_without_its_tonnes() -> World {
    without_its_reservation(pledge::settled(), |world| {
        pledge::done(world, PLEDGOR, pledge::offered(pledge::offer()));
    })
}

#[test]
fn a_command_that_finds_its_reservation_missing_is_rejected_and_raises_the_alarm() {
    let after = |world, command| without_its_reservation(world, |world| drop(world.ok(command)));
    let withdrawal = || after(World::market(), withdraw(BUYER, ICBC, Fen(100)));
    let owing =
        with_provinces().after([issue_of(SELLER, cea(), 9), compliance::record(SELLER, 2020, 9)]);
    let surrender = || after(owing.clone(), compliance::apply(SELLER, 2020, cea(), 9));
    let frozen = without_its_reservation(World::market(), |world| {
        let target =
            FreezeTarget::Tonnes { account: SELLER, instrument: cea(), quantity: Quantity(9) };
        controlled(world, impose(target)).unwrap();
    });
    let lock = after(locks::holder(), locks::offer(POOR, FUND, 9));
    for (mut world, actor, command, claim) in [
        (withdrawal(), OFFICER, cash::confirm(ICBC, 1), "withdrawal 1"),
        (withdrawal(), OFFICER, cash::reject(ICBC, 1), "withdrawal 1"),
        (surrender(), OFFICER, compliance::approve(hubei(), 1), "surrender 1"),
        (surrender(), OFFICER, compliance::decline(hubei(), 1), "surrender 1"),
        (offer_without_its_tonnes(), PLEDGEE, pledge::accept(1), "pledge 1"),
        (frozen, OFFICER, freeze::lift(1), "freeze 1"),
        (lock, OFFICER, locks::take_back(POOR), "lock 1"),
    ] {
        let (before, events) = (world.state_digest(), world.ledger.take_events().len());
        assert_eq!((world.ledger.inconsistency(), events), (None, 0), "{claim}");
        let rejection = world.apply_as(actor, command).outcome.unwrap_err();
        assert_eq!(rejection.reason, Reason::InconsistentState, "{claim}: {rejection}");
        assert_eq!(world.state_digest(), before, "{claim}");
        assert!(world.ledger.inconsistency().unwrap().to_string().contains(claim), "{claim}");
        assert_eq!(world.ledger.corruption(), None, "{claim}");
    }
}

#[test]
fn a_fault_in_the_middle_of_a_change_marks_the_ledger_as_corrupt() {
    let ledger = offer_without_its_tonnes().later(2 * DAY_MS).after([Command::ExpireDue]).ledger;
    assert_eq!(ledger.corruption().and_then(Message::id), Some("faults.collateral_missing"));
    assert_eq!(ledger.inconsistency(), None);
}
