//! Deeds under maker-checker, and who counts as a firm's representative.

use registry_ledger::{Command, Fen, ProposalId, Quantity, Reason, Restricted};

use super::{Deed, after, deeds, firms, give_help, pay};
use crate::fixture::*;
use crate::pledge::{add, leave_others, offer, offered, other_tonnes, substitute};
use crate::repo;

const NO_PAIR: (Reason, &str) = (Reason::WrongDeciders, "proposal_id");

fn nothing_alone() -> World {
    after([set_limits(SELLER, Some(allowance(0, 0)))])
}

fn withdrawal() -> Command {
    order(SELLER, withdraw(SELLER, ICBC, Fen(5)))
}

#[test]
fn an_order_does_what_the_deed_does_without_a_limit_and_counts_against_none() {
    for Deed { command, .. } in deeds() {
        let mut alone = firms();
        let receipt = ok_as(&mut alone, ANNA, command.clone());
        let mut world = nothing_alone();
        let approval = proposed_by(&mut world, ANNA, order(SELLER, command));
        assert_eq!(ok_as(&mut world, BO, approval.clone()), receipt);
        assert_eq!(world.ledger.account(SELLER), alone.ledger.account(SELLER));
        assert_eq!(world.ledger.holder(SELLER).unwrap().used_on(monday()), allowance(0, 0));
        assert_eq!(world.refused_as(BO, approval).reason, Reason::UnknownProposal);
    }
}

#[test]
fn two_officers_order_a_surrender_a_cancellation_or_a_withdrawal_and_nothing_else() {
    for Deed { command, of_officers, .. } in deeds() {
        let mut world = nothing_alone();
        let approval = proposed_by(&mut world, OFFICER, order(SELLER, command));
        if of_officers {
            ok_as(&mut world, CHECKER, approval);
        } else {
            assert_eq!(why(&world.refused_as(CHECKER, approval)), NO_PAIR);
        }
    }
}

#[test]
fn the_firms_own_certificate_is_one_more_representative() {
    for (maker, checker) in [("firm/1", ANNA), (ANNA, "firm/1")] {
        let mut world = nothing_alone();
        let approval = proposed_by(&mut world, maker, withdrawal());
        assert_eq!(world.refused_as(maker, approval.clone()).reason, Reason::SelfApproval);
        ok_as(&mut world, checker, approval);
    }
}

#[test]
fn nobody_else_makes_a_pair_with_a_representative() {
    let others =
        [OFFICER, "firm/2", "firm/2-1", "firm/11", "firm/11-a", "firm/01", "bank/1", "operator/1"];
    let mut world = nothing_alone();
    for other in others {
        for (maker, checker) in [(ANNA, other), (other, ANNA), (other, "firm/2-b")] {
            let approval = proposed_by(&mut world, maker, withdrawal());
            assert_eq!(why(&world.refused_as(checker, approval)), NO_PAIR, "{maker}, {checker}");
        }
    }
}

#[test]
fn an_order_reaches_no_other_account_and_tells_nothing_of_it() {
    let of_firm_1 = deeds().map(|deed| deed.command);
    let others = [repo::accept(1, BUYER), give_help(BUYER, 1), pay(9, 1, 1)];
    let mut world = after([restrict(SELLER, Restricted::All)]);
    for command in of_firm_1.into_iter().chain(others) {
        let approval = proposed_by(&mut world, "firm/2-a", order(BUYER, command));
        let refused = world.refused_as("firm/2-b", approval);
        assert_eq!(why(&refused), (Reason::NotCounterparty, "account_id"));
        assert_eq!(refused.to_string(), "the order is about nothing of account 2");
    }
}

#[test]
fn an_order_carries_nothing_but_a_deed() {
    let mut world = nothing_alone();
    let no_deeds = [
        issue(SELLER, Quantity(1)),
        to_trading(SELLER, Quantity(1)),
        set_limits(SELLER, None),
        withdrawal(),
    ];
    for command in no_deeds {
        let approval = proposed_by(&mut world, ANNA, order(SELLER, command));
        assert_eq!(why(&world.refused_as(BO, approval)), (Reason::NotCounterparty, "account_id"));
    }
}

#[test]
fn an_order_that_its_rule_refuses_stays_open() {
    let mut world = nothing_alone();
    let too_much = order(SELLER, withdraw(SELLER, ICBC, Fen(10_000_001)));
    let approval = proposed_by(&mut world, ANNA, too_much);
    let refused = world.refused_as(BO, approval.clone());
    assert_eq!(why(&refused), (Reason::InsufficientCash, "amount_yuan"));
    world.ok(deposit(SELLER, 1));
    ok_as(&mut world, BO, approval);
}

#[test]
fn a_representative_does_with_pledges_what_the_firm_may() {
    let mut world = firms();
    ok_as(&mut world, ANNA, substitute(3, other_tonnes(1_000)));
    ok_as(&mut world, BO, leave_others(4));
}

#[test]
fn another_firm_learns_nothing_of_limits_or_restrictions_from_a_pledge() {
    let mut free = firms();
    let mut bound = nothing_alone();
    bound.ok(restrict(SELLER, Restricted::All));
    let commands = [offered(offer()), add(3, 1), substitute(3, other_tonnes(1_000)), pay(2, 4, 1)];
    for command in commands {
        let refused = bound.refused_as("firm/11-a", command.clone());
        assert_eq!(refused.reason, Reason::NotCounterparty);
        assert_eq!(refused, free.refused_as("firm/11-a", command));
    }
}

#[test]
fn another_firm_does_not_learn_who_proposed() {
    let mut world = firms();
    proposed_by(&mut world, ANNA, withdrawal());
    let open = world.ledger.proposals_after(ProposalId(0)).next().unwrap().id;
    for (actor, is_told) in [(BO, true), (OFFICER, true), ("firm/2", false), ("firm/11-a", false)] {
        let refused = world.refused_as(actor, Command::WithdrawProposal(open));
        assert_eq!(why(&refused), (Reason::NotMaker, "proposal_id"));
        assert_eq!(refused.to_string().contains(ANNA), is_told, "{actor}: {refused}");
    }
}

#[test]
fn whatever_is_decided_about_an_account_needs_a_checker() {
    let by = registry_ledger::Authority::Exchange;
    let commands = [
        restrict(SELLER, Restricted::All),
        super::lift(SELLER, 1, by),
        set_limits(SELLER, None),
        close(SELLER, None),
        withdrawal(),
    ];
    assert!(commands.iter().all(Command::needs_checker));
}
