//! Old rules and new ones side by side: they differ where the change says and
//! nowhere else, and a log over the activation gives one state.
//!
//! The comparisons pin version 1, and their fixtures activate the two versions that they compare.

mod accounts;
mod cities;
mod fewer_records;
mod market;
mod messages;
mod money;
mod outflows;
mod rules_v9;
mod salt;

use registry_ledger::{
    Command, Entry, InstrumentCode, Ledger, ProposalId, Reason, Receipt, Rejection, Request,
    calendar,
};

use crate::compliance::{allocate, apply, approve, cancel, carry, recall, sold, transfer};
use crate::fixture::*;

fn usable_until(instrument: InstrumentCode, until: Option<&str>) -> Command {
    Command::SetUsableUntil { instrument, usable_until: until.map(date) }
}

/// The day after a trading day that was 2020's last usable one, with a surrender
/// that was applied for in time.
fn the_day_after() -> World {
    sold().after([apply(SELLER, 2020, cea(), 100), usable_until(cea(), Some("2021-12-16"))])
}

/// Everything but the proposals, the version of the rules and the journal.
fn records(world: &World) -> Vec<(Vec<u8>, Vec<u8>)> {
    let mut records = world.market_records();
    records.retain(|(key, _)| ![16, 17, 50].contains(&key[0]));
    records
}

#[test]
fn old_and_new_rules_differ_in_surrenders_and_carry_overs_after_the_last_day_only() {
    let _rules = pin_rules(1);
    let [old, new] = before_and_under(2, the_day_after());
    let binds_now = [
        (apply(SELLER, 2020, cea(), 10), "instrument"),
        (carry(SELLER, "CEA-2020", "CEA-2025", 10), "from_instrument"),
    ];
    for (command, field) in binds_now {
        old.clone().ok(command.clone());
        let refused = new.clone().refused(command.clone());
        assert_eq!(why(&refused), (Reason::VintageExpiring, field), "{command:?}: {refused}");
    }
    let everything_else = [
        apply(SELLER, 2020, ccer(), 10),
        approve(hubei(), 1),
        cancel(SELLER, cea(), 10),
        transfer(SELLER, BUYER, Some((cea(), 10))),
        allocate(BUYER, 10),
        recall(SELLER, cea(), 10),
        usable_until(cea(), None),
        // Refused for another reason by both, the same.
        apply(SELLER, 2026, cea(), 10),
        apply(SELLER, 2020, cea(), i64::MAX),
        carry(SELLER, "CEA-2025", "CEA-2020", 10),
    ];
    for command in everything_else {
        let (mut one, mut other) = (old.clone(), new.clone());
        let outcomes = [&mut one, &mut other].map(|world| {
            world.now = new.now;
            world.apply_as(OFFICER, command.clone()).outcome
        });
        assert_eq!(outcomes[0], outcomes[1], "{command:?}");
        assert_eq!(records(&one), records(&other), "{command:?}");
    }
}

#[test]
fn under_the_new_rules_the_last_day_is_the_whole_day_in_beijing() {
    let mut world = the_day_after();
    world.ok(usable_until(cea(), Some("2021-12-20")));
    let midnight = calendar::beijing_midnight(date("2021-12-20")).0;
    world.now.0 = midnight + 24 * HOUR_MS - 1;
    world.ok(apply(SELLER, 2020, cea(), 10));
    world.ok(carry(SELLER, "CEA-2020", "CEA-2025", 10));
    world.now.0 += 1;
    for command in [apply(SELLER, 2020, cea(), 10), carry(SELLER, "CEA-2020", "CEA-2025", 10)] {
        assert_eq!(world.refused(command).reason, Reason::VintageExpiring);
    }
    // A day that is not fixed any more binds nobody.
    world.ok(usable_until(cea(), None));
    world.ok(apply(SELLER, 2020, cea(), 10));
}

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

/// Applies the entries as a node does that begins at any of their positions: the same
/// answers and the same state. That, and why each was refused.
fn from_every_position(ledger: &Ledger, entries: &[Entry]) -> (Ledger, Vec<Option<Reason>>) {
    let mut live = ledger.clone();
    let mut positions = vec![live.clone()];
    let mut outcomes: Vec<Result<Receipt, Rejection>> = Vec::new();
    for entry in entries {
        outcomes.push(live.apply(entry).outcome);
        live.seal();
        positions.push(live.clone());
    }
    let digests = live.recompute_digests();
    for (begins_at, position) in positions.iter().enumerate() {
        let mut again = loaded(position);
        for (entry, outcome) in entries.iter().zip(&outcomes).skip(begins_at) {
            assert_eq!(again.apply(entry).outcome, *outcome, "from {begins_at}: {entry:?}");
            again.seal();
        }
        assert_eq!(again.recompute_digests(), digests, "from {begins_at}");
        assert_eq!(again.rules_version(), live.rules_version(), "from {begins_at}");
    }
    let reasons = outcomes.iter().map(|outcome| outcome.as_ref().err().map(|no| no.reason));
    (live, reasons.collect())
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
