//! A log that spans an activation gives the same state, no matter at which entry a node restarts.

use registry_ledger::{Command, Entry, ParameterName as Name, ProposalId, Reason, Request};

use super::*;
use crate::compliance::{apply, cancel, carry};
use crate::fixture::*;
use crate::prices::listed;
use crate::vintages::the_day_after;
use crate::{auctions, committed, locks, offsets};

/// The commands of [`the_day_after`] go on over an activation.
fn tail(world: &mut World) -> Vec<Entry> {
    let next = world.ledger.clone();
    let proposal =
        ProposalId(next.proposals_after(ProposalId(0)).last().map_or(0, |open| open.id.0) + 1);
    let commands = [
        (OFFICER, apply(SELLER, 2020, cea(), 10)),
        (OFFICER, propose(&activation(2))),
        (OFFICER, Command::Approve(approval(proposal, activation(2)))),
        (CHECKER, Command::Approve(approval(proposal, activation(2)))),
        (OFFICER, apply(SELLER, 2020, cea(), 10)),
        (OFFICER, carry(SELLER, "CEA-2020", "CEA-2025", 10)),
        (OFFICER, apply(SELLER, 2020, ccer(), 10)),
        (OFFICER, cancel(SELLER, cea(), 10)),
    ];
    let number = |(number, (actor, command)): (usize, (&str, Command))| {
        world.now.0 += 1;
        let mut entry = world.entry(actor, command);
        entry.request = Some(Request::new(format!("t{number}"), [9; 32]));
        entry
    };
    commands.into_iter().enumerate().map(number).collect()
}

#[test]
fn a_log_over_the_activation_gives_one_state_wherever_a_node_begins() {
    let _rules = pin_rules(1);
    let mut world = the_day_after();
    world.ledger.seal();
    let entries = tail(&mut world);
    let (live, reasons) = from_every_position(&world.ledger, &entries);
    assert_eq!(live.rules_version(), 2);
    let expiring = Some(Reason::VintageExpiring);
    let self_approval = Some(Reason::SelfApproval);
    assert_eq!(reasons, [None, None, self_approval, None, expiring, expiring, None, None]);
}

#[test]
fn a_log_over_the_ninth_activation_gives_one_state_wherever_a_node_begins() {
    let _rules = pin_rules(1);
    let mut world = at_least(8, with_provinces()).after([open_day(today())]);
    let proposal = proposal_of(&mut world, &activation(9));
    let commands = [
        submit(1, &[listed(1, 5, 4_301)]),
        Command::Approve(approval(proposal, activation(9))),
        auctions::announce(auctions::notice()),
        submit(2, &[auctions::bid(2), listed(3, 0, 4_302)]),
        committed::take_out(GOODS.0),
        set(Name::CcerBridge, "on"),
        offsets::receive(offsets::item()),
        locks::offer(OWN, FUND, 1),
    ];
    let entries = commands.map(|command| {
        let mut entry = world.entry(CHECKER, command);
        entry.request = Some(Request::new(format!("t{}", entry.log_index), [9; 32]));
        entry
    });
    let (live, reasons) = from_every_position(&world.ledger, &entries);
    live.check_invariants().unwrap();
    let owed = Some(Reason::OwedForTrades);
    assert_eq!(reasons, [None, None, None, None, owed, None, None, None]);
}
