//! What persons who act alone may commit of an account in a day.

use registry_ledger::{Command, DailyTotals, Fen, FreePosition, Quantity, Reason, calendar};

use super::{Deed, after, at_once, deeds, firms, repo_offer};
use crate::cash::reject;
use crate::compliance::{apply, cancel, decline};
use crate::fixture::*;

fn limited(tonnes: i64, fen: i64) -> World {
    after([set_limits(SELLER, Some(allowance(tonnes, fen)))])
}

fn used(world: &World) -> DailyTotals {
    world.ledger.holder(SELLER).map(|it| it.used_on(world.ledger.today())).unwrap_or_default()
}

fn take_out(fen: i64) -> Command {
    withdraw(SELLER, ICBC, Fen(fen))
}

fn surrender(tonnes: i64) -> Command {
    apply(SELLER, 2020, cea(), tonnes)
}

#[test]
fn every_deed_commits_what_the_table_says_and_may_reach_the_limit() {
    for Deed { command, commits, .. } in deeds() {
        let (tonnes, fen) = (commits.quantity.0, commits.amount.0);
        let mut world = limited(tonnes, fen);
        ok_as(&mut world, ANNA, command.clone());
        assert_eq!(used(&world), commits, "{command:?}");

        let mut world = match tonnes {
            0 => limited(i64::MAX, fen - 1),
            _ => limited(tonnes - 1, i64::MAX),
        };
        for actor in [ANNA, "firm/1"] {
            assert_eq!(
                why(&world.refused_as(actor, command.clone())),
                SECOND_PERSON,
                "{command:?}"
            );
        }
    }
}

#[test]
fn a_repo_takes_no_money_by_its_return_price_that_the_limits_keep() {
    let mut world = limited(100, 9_999);
    assert_eq!(why(&world.refused_as(ANNA, repo_offer(SELLER, BUYER))), SECOND_PERSON);
}

#[test]
fn all_who_act_alone_share_the_limits() {
    let mut world = limited(100, 1_000);
    for actor in [ANNA, BO, "firm/1", "firm/1-d"] {
        ok_as(&mut world, actor, surrender(25));
        ok_as(&mut world, actor, take_out(250));
    }
    let mut world = restarted(&mut world);
    for actor in [ANNA, "firm/1-c"] {
        assert_eq!(why(&world.refused_as(actor, surrender(1))), SECOND_PERSON);
        assert_eq!(why(&world.refused_as(actor, take_out(1))), SECOND_PERSON);
    }
    assert_eq!(
        world.refused_as(ANNA, take_out(5)).to_string(),
        "one person may commit 100 t and 10.00 yuan of account 1 in a day, with this it would be \
         100 t and 10.05 yuan; propose it as an order, for a second person to approve"
    );
    ok_as(&mut world, "firm/2", withdraw(BUYER, ICBC, Fen(5_000)));
}

#[test]
fn the_count_begins_anew_at_midnight_in_beijing() {
    let mut world = limited(100, 1_000);
    ok_as(&mut world, ANNA, surrender(100));
    ok_as(&mut world, ANNA, take_out(1_000));
    world.now.0 = calendar::beijing_midnight(monday()).0 + DAY_MS - 1;
    assert_eq!(why(&world.refused_as(ANNA, take_out(1))), SECOND_PERSON);
    world.now.0 += 1;
    ok_as(&mut world, ANNA, take_out(1_000));
    assert_eq!(used(&world), allowance(0, 1_000));
    // A leader whose clock is behind does not bring another day.
    world.now.0 -= 1;
    assert_eq!(why(&world.refused_as(ANNA, take_out(1))), SECOND_PERSON);
}

#[test]
fn what_is_declined_later_stays_counted() {
    let mut world = limited(100, 1_000);
    ok_as(&mut world, ANNA, surrender(100));
    ok_as(&mut world, ANNA, take_out(1_000));
    world.ok(decline(hubei(), 2));
    world.ok(reject(ICBC, 1));
    assert_eq!(used(&world), allowance(100, 1_000));
}

#[test]
fn what_is_refused_neither_counts_nor_makes_room() {
    let mut world = limited(5_000, i64::MAX);
    ok_as(&mut world, ANNA, take_out(1));
    for (command, reason) in [
        (surrender(1_001), Reason::OverSurrender),
        (surrender(-1), Reason::NotPositive),
        (take_out(0), Reason::NotPositive),
        (take_out(i64::MIN), Reason::NotPositive),
        (take_out(i64::MAX), Reason::InsufficientCash),
    ] {
        assert_eq!(world.refused_as(ANNA, command).reason, reason);
    }
    assert_eq!(used(&world), allowance(0, 1));
}

#[test]
fn a_repeated_request_counts_once() {
    let mut world = limited(0, 1_000);
    let mut entry = world.entry(ANNA, take_out(1_000));
    entry.request = Some(registry_ledger::Request::new("once", [1; 32]));
    let first = world.ledger.apply(&entry);
    assert!(first.outcome.is_ok(), "{first:?}");
    assert_eq!(world.ledger.apply(&entry), first);
    assert_eq!(used(&world), allowance(0, 1_000));
}

#[test]
fn deeds_count_until_the_limits_are_taken_away() {
    let mut world = limited(100, 0);
    ok_as(&mut world, ANNA, surrender(100));

    // Other limits keep the count; tonnes beyond them do not stop money.
    world.ok(set_limits(SELLER, Some(allowance(50, 10))));
    assert_eq!(why(&world.refused_as(ANNA, surrender(1))), SECOND_PERSON);
    ok_as(&mut world, ANNA, take_out(10));

    world.ok(set_limits(SELLER, None));
    assert_eq!(world.ledger.holder(SELLER), None);
    world.ok(set_limits(SELLER, Some(allowance(100, 0))));
    ok_as(&mut world, ANNA, surrender(100));
}

#[test]
fn nothing_is_left_to_one_person_unless_the_account_has_limits() {
    let mut world = after([set_limits(SELLER, None)]);
    assert_eq!(world.ledger.limits_of(SELLER), Some(allowance(0, 0)));
    for Deed { command, .. } in deeds() {
        assert_eq!(why(&world.refused_as(ANNA, command)), SECOND_PERSON);
    }
    world.ok(set_limits(SELLER, Some(allowance(0, 1))));
    ok_as(&mut world, ANNA, take_out(1));
}

#[test]
fn no_officer_alone_cancels_whatever_the_limits() {
    for mut world in [firms(), limited(i64::MAX, i64::MAX)] {
        assert_eq!(why(&world.refused_as(OFFICER, cancel(SELLER, cea(), 1))), SECOND_PERSON);
        ok_as(&mut world, ANNA, cancel(SELLER, cea(), 1));
    }
}

#[test]
fn selling_and_moving_within_the_account_are_no_deeds() {
    let mut world = limited(0, 0);
    ok_as(&mut world, ANNA, to_trading(SELLER, Quantity(10)));
    let (from, quantity) = (FreePosition::Trading, Quantity(10));
    ok_as(
        &mut world,
        BO,
        Command::MoveHolding { account: SELLER, instrument: cea(), from, quantity },
    );
    ok_as(&mut world, "exchange/sh", at_once(trade_at_noon(1)));
    assert_eq!(used(&world), allowance(0, 0));
}
