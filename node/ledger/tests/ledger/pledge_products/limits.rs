//! Daily limits, and the second person that a firm without limits needs.

use registry_ledger::{AccountId, Command, DailyTotals, Quantity, Reason};

use super::{
    DEFAULTED, assert_rejected, insured, market, take_over, taken_over, terms, undertake, waive,
};
use crate::compliance::allocate;
use crate::fixture::*;
use crate::pledge::CLAIM;

/// Each command that commits a firm, with its account and what it counts towards the limits.
fn commitments() -> [(World, AccountId, Command, DailyTotals); 3] {
    [
        (market(), EMPTY, undertake(EMPTY, terms()), allowance(1_000, 0)),
        (insured(), FUND, take_over(FUND, DEFAULTED, CLAIM), allowance(0, CLAIM)),
        // Removing the limits discards what the take-over has counted.
        (
            taken_over().after([set_limits(FUND, None)]),
            FUND,
            waive(FUND, DEFAULTED),
            allowance(0, CLAIM),
        ),
    ]
}

fn used_today(world: &World, account: AccountId) -> DailyTotals {
    world.ledger.holder(account).unwrap().used_on(monday())
}

#[test]
fn one_person_acts_up_to_the_daily_limit() {
    for (world, account, command, counted) in commitments() {
        let [alone, _] = representatives(account);
        let less = allowance((counted.quantity.0 - 1).max(0), (counted.amount.0 - 1).max(0));

        let mut world = world.after([set_limits(account, Some(less))]);
        assert_rejected(&mut world, &alone, command.clone(), SECOND_PERSON);
        world.ok(set_limits(account, Some(counted)));
        ok_as(&mut world, &alone, command.clone());
        assert_eq!(used_today(&world, account), counted);
    }
}

#[test]
fn a_firm_without_limits_needs_two_representatives() {
    for (world, account, command, _) in commitments() {
        let (mut world, [maker, checker]) =
            (world.after([set_limits(account, None)]), representatives(account));
        assert_rejected(&mut world, &maker, command.clone(), SECOND_PERSON);
        for [maker, checker] in [[OFFICER, CHECKER], [&maker, CHECKER], [&maker, "firm/2-a"]] {
            let approval = proposed_by(&mut world, maker, order(account, command.clone()));
            assert_rejected(&mut world, checker, approval, (Reason::WrongDeciders, "proposal_id"));
        }
        let foreign = proposed_by(&mut world, "firm/2-a", order(BUYER, command.clone()));
        assert_rejected(&mut world, "firm/2-b", foreign, (Reason::NotCounterparty, "account_id"));

        let approval = proposed_by(&mut world, &maker, order(account, command));
        ok_as(&mut world, &checker, approval);
    }
}

#[test]
fn an_order_exceeds_the_limits_and_does_not_count_towards_them() {
    for (world, account, command, _) in commitments() {
        let mut world = world.after([set_limits(account, Some(allowance(1, 1)))]);
        let [maker, checker] = representatives(account);
        let approval = proposed_by(&mut world, &maker, order(account, command));
        ok_as(&mut world, &checker, approval);
        assert_eq!(used_today(&world, account), allowance(0, 0));
    }
}

#[test]
fn an_undertaking_counts_when_it_is_made_and_its_offer_does_not_count_again() {
    let mut world = market().after([set_limits(EMPTY, Some(allowance(1_999, 0)))]);
    ok_as(&mut world, "firm/6-a", undertake(EMPTY, terms()));
    assert_rejected(&mut world, "firm/6-b", undertake(EMPTY, terms()), SECOND_PERSON);
    let world = world.after([allocate(EMPTY, 1_000), Command::ExpireDue]);
    assert_eq!(holding(&world, EMPTY, cea()).pledged, Quantity(1_000));
    assert_eq!(used_today(&world, EMPTY), allowance(1_000, 0));
}
