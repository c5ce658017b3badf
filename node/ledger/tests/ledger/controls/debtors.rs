//! A debtor of the reserve cannot give away or encumber what it has.

use registry_ledger::{
    Command, DayState, Fen, PledgeCommand, PledgeId, PledgeOffer, Quantity, Reason, RepoTerms,
    TransferCause,
};

use super::assert_rejects;
use crate::cash::fund;
use crate::compliance::{cancel, record};
use crate::default::overdue;
use crate::fixture::*;
use crate::holder::{ask_help, give_help, pay, transfer};
use crate::{locks, pledge, repo};

const DEBTOR: &str = "firm/3";

/// Firm 3 has allowances, and a purchase that the reserve is about to pay for.
fn before_the_debt() -> World {
    let before = [
        fund(ICBC, Fen(430_600)),
        issue_of(POOR, cea(), 5_000),
        to_trading(POOR, Quantity(100)),
        set_limits(POOR, Some(allowance(1_000_000, 100_000_000))),
        record(SELLER, 2020, 100),
        ask_help(SELLER, POOR),
    ];
    overdue(before, &[purchase(1)])
}

fn in_debt(world: World) -> World {
    world.after([fail(&[1]), deposit(POOR, 1_000_000)]).until(DayState::Final)
}

fn pledge_offer() -> Command {
    pledge::offered(PledgeOffer { pledgor: POOR, ceiling: Some(Fen(2_000_000)), ..pledge::offer() })
}

#[test]
fn a_debt_blocks_offers_gifts_and_repos() {
    let sale = repo::propose_for(RepoTerms { seller: POOR, ..repo::terms() }, HOUR_MS);
    let purchase = repo::propose_for(RepoTerms { buyer: POOR, ..repo::terms() }, HOUR_MS);
    let world = in_debt(before_the_debt().after([purchase, sale.clone()]));
    let world = world.after([set_limits(BUYER, Some(allowance(0, 400_000)))]);
    let division = transfer(TransferCause::Division, [POOR, BUYER], Some(shanghai()), Some(POOR));
    let cases = [
        (DEBTOR, pledge_offer(), "account_id"),
        (DEBTOR, locks::offer(POOR, FUND, 1), "account_id"),
        (DEBTOR, cancel(POOR, cea(), 1), "account_id"),
        (DEBTOR, give_help(POOR, 1), "account_id"),
        (DEBTOR, sale, "account_id"),
        (DEBTOR, repo::accept(1, POOR), "account_id"),
        ("firm/2", repo::accept(2, BUYER), "repo_id"),
        (OFFICER, division, "from_account_id"),
    ];
    for (actor, command, field) in cases {
        assert_rejects(world.clone(), actor, command, (Reason::ReserveOwed, field));
    }
}

#[test]
fn a_debt_blocks_each_step_of_a_pledge_or_lock_that_was_offered_before_it() {
    let mut offered = before_the_debt().after([locks::offer(POOR, FUND, 1)]);
    ok_as(&mut offered, DEBTOR, pledge_offer());
    let mut accepted = offered.clone();
    ok_as(&mut accepted, "bank/102", pledge::accept(1));
    let cases = [
        (offered.clone(), "clearing/5", locks::accept(FUND), "lock_id"),
        (offered, "bank/102", pledge::accept(1), "pledge_id"),
        (accepted, OFFICER, pledge::activate(2, "filing 1"), "pledge_id"),
    ];
    for (world, actor, command, field) in cases {
        assert_rejects(in_debt(world), actor, command, (Reason::ReserveOwed, field));
    }
}

#[test]
fn a_debtor_does_not_pay_a_pledgee_before_the_reserve() {
    let mut world = before_the_debt();
    ok_as(&mut world, DEBTOR, pledge_offer());
    ok_as(&mut world, "bank/102", pledge::accept(1));
    let mut world = pledge::after_maturity(in_debt(world.after([pledge::activate(2, "filing 1")])));
    let (claim, evidence_sha256) = (Fen(1), [9; 32]);
    let default =
        PledgeCommand::Default { pledge: PledgeId(1), version: 3, claim, evidence_sha256 };
    ok_as(&mut world, "bank/102", Command::Pledge(default));
    let expected = (Reason::ReserveOwed, "account_id");
    assert_rejects(world, DEBTOR, pay(1, 4, 1), expected);
}
