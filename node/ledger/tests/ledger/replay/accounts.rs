//! Version 8 changed the rules for accounts. The earlier rejections keep their words, because they
//! are part of the digests.

use registry_ledger::{
    Command, Fen, PledgeCommand, PledgeId, ProposalId, Reason, Restricted, TransferCause,
};

use super::*;
use crate::compliance::cancel;
use crate::fixture::*;
use crate::holder::{at_once, firms_before, pay, transfer};
use crate::pledge::{add, enforcing, release};

fn merger() -> Command {
    transfer(TransferCause::Merger, [SELLER, BUYER], None, None)
}

#[test]
fn refusals_of_earlier_versions_keep_their_words() {
    let _rules = pin_rules(1);
    let (pledge, document) = (PledgeId(1), "order 6".to_owned());
    let by_court = Command::Pledge(PledgeCommand::ReleaseByCourt { pledge, version: 5, document });
    let for_sale_only = "pledge 1 is ENFORCING, this needs ACTIVE or MARGIN_CALL or DEFAULTED";
    for mut world in [enforcing(), at_least(7, enforcing())] {
        assert_eq!(world.refused_as(PLEDGEE, release(5, None)).to_string(), for_sale_only);
        assert_eq!(world.refused(by_court.clone()).to_string(), for_sale_only);
    }

    let mut old = firms_before();
    proposed_by(&mut old, ANNA, merger());
    let open = old.ledger.proposals_after(ProposalId(0)).next().unwrap().id;
    let (pledge, document) = (PledgeId(2), "judgment 12".to_owned());
    for (actor, command, message) in [
        (ANNA, add(3, 1), "firm/1-a is not the party that may do this, which is firm/1"),
        (
            OFFICER,
            Command::Pledge(PledgeCommand::Enforce { pledge, version: 3, document }),
            "pledge 2 has version 4, this was meant for version 3; look at it again",
        ),
        (
            "firm/2",
            Command::WithdrawProposal(open),
            "firm/1-a proposed this; decline it instead of withdrawing it",
        ),
        (
            OFFICER,
            assign(FUND, hubei()),
            "account 5 is an institution's; only emitters and provincial authorities belong to a \
             province",
        ),
    ] {
        assert_eq!(old.refused_as(actor, command).to_string(), message);
    }
}

#[test]
fn a_log_over_the_eighth_version_gives_one_state_wherever_a_node_begins() {
    let _rules = pin_rules(1);
    let mut world = firms_before();
    let of_officers = proposed_by(&mut world, OFFICER, merger());
    let activate = proposed_by(&mut world, OFFICER, activation(8));
    world.ledger.seal();
    let last = world.ledger.proposals_after(ProposalId(0)).last().unwrap().id;
    let take_out = |fen| withdraw(SELLER, ICBC, Fen(fen));
    let ordered = order(SELLER, take_out(500));
    let inherited = transfer(TransferCause::Succession, [SELLER, BUYER], None, Some(BUYER));
    let log = [
        (OFFICER, cancel(SELLER, cea(), 1), None),
        (CHECKER, activate, None),
        (CHECKER, of_officers, Some(Reason::WrongDeciders)),
        (OFFICER, set_limits(SELLER, Some(allowance(0, 100))), None),
        (ANNA, pay(2, 4, 60), None),
        (BO, take_out(41), Some(Reason::SecondPersonNeeded)),
        (ANNA, propose(&ordered), None),
        (BO, Command::Approve(approval(ProposalId(last.0 + 1), ordered)), None),
        (OFFICER, inherited.clone(), None),
        (OFFICER, inherited, None),
        (OFFICER, restrict(BUYER, Restricted::Trading), None),
        (OFFICER, at_once(trade_at_noon(1)), Some(Reason::AccountRestricted)),
        (OFFICER, close(EMPTY, Some(BUYER)), None),
        (OFFICER, deposit(EMPTY, 1), Some(Reason::AccountClosed)),
    ];
    let (entries, expected): (Vec<_>, Vec<_>) = log
        .into_iter()
        .map(|(actor, command, reason)| (world.entry(actor, command), reason))
        .unzip();
    let (live, reasons) = from_every_position(&world.ledger, &entries);
    assert_eq!(reasons, expected);
    live.check_invariants().unwrap();
}
