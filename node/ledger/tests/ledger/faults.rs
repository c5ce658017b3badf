//! States that the rules exclude, planted by replacing records.

use registry_ledger::{
    Command, FINANCIAL_CONTROLS, Fen, FreezeTarget, Ledger, Message, PROOFS, Quantity, Reason,
};

use crate::fixture::*;
use crate::{cash, compliance, freeze, locks, pledge};

const BALANCES_RECORD: u8 = 7;

/// Applies `reserve`, and then puts the accounts' balances back to what they were before it.
fn without_its_reservation(mut world: World, reserve: impl FnOnce(&mut World)) -> World {
    let mut records = world.ledger.records();
    records.retain(|(key, _)| key[0] == BALANCES_RECORD);
    reserve(&mut world);
    world.ledger.seal();
    records.extend(world.ledger.records().into_iter().filter(|(key, _)| key[0] != BALANCES_RECORD));
    world.ledger = Ledger::load(records).unwrap();
    world
}

fn offer_without_its_tonnes(version: u32) -> World {
    without_its_reservation(exactly(version, pledge::settled()), |world| {
        pledge::done(world, PLEDGOR, pledge::offered(pledge::offer()));
    })
}

#[test]
fn a_command_that_finds_its_reservation_missing_is_rejected_and_raises_the_alarm() {
    let after = |world, command| {
        without_its_reservation(at_least(FINANCIAL_CONTROLS, world), |world| {
            drop(world.ok(command))
        })
    };
    let withdrawal = || after(World::market(), withdraw(BUYER, ICBC, Fen(100)));
    let owing =
        with_provinces().after([issue_of(SELLER, cea(), 9), compliance::record(SELLER, 2020, 9)]);
    let surrender = || after(owing.clone(), compliance::apply(SELLER, 2020, cea(), 9));
    let frozen = without_its_reservation(at_least(FINANCIAL_CONTROLS, World::market()), |world| {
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
        (offer_without_its_tonnes(starting_rules()), PLEDGEE, pledge::accept(1), "pledge 1"),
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
fn a_fault_in_the_middle_of_a_change_marks_the_ledger_as_corrupt_from_version_12() {
    let _rules = pin_rules(11);
    let expired = |version| {
        let mut world = offer_without_its_tonnes(version);
        world.now.0 += 2 * DAY_MS;
        world.ok(Command::ExpireDue);
        world.ledger
    };
    let fault = Some("faults.collateral_missing");
    let id = |fault: Option<&Message>| fault.and_then(Message::id);
    let (now, before) = (expired(FINANCIAL_CONTROLS), expired(PROOFS));
    assert_eq!((id(now.corruption()), id(now.inconsistency())), (fault, None));
    assert_eq!((id(before.corruption()), id(before.inconsistency())), (None, fault));
}

#[test]
fn a_withdrawal_without_its_money_is_confirmed_as_before_under_version_11() {
    let _rules = pin_rules(11);
    let mut world = without_its_reservation(exactly(PROOFS, World::market()), |world| {
        world.ok(withdraw(BUYER, ICBC, Fen(100)));
    });
    world.ok(cash::confirm(ICBC, 1));
    assert_eq!(world.ledger.corruption(), None);
    assert_eq!(
        world.ledger.inconsistency().map(Message::to_string).as_deref(),
        Some("account 2 would have a negative balance at bank 102")
    );
}
