//! Before version 3, a city's return was final, and a city that was out promoted no learners.

use registry_ledger::{
    ClusterCommand, Command, Entry, Reason, Receipt, Rejection, Request, Topology,
};

use super::*;
use crate::cities::{LEAVING, OUT, RETURNING, Stage, at};
use crate::cluster::{add_learner, asked, come_back, decided, leave, promote, recovery, sets};
use crate::fixture::*;

type Told = Result<Receipt, Rejection>;

/// What is answered, and the record afterwards but for the version of the rules.
fn after(world: &World, command: &ClusterCommand) -> (Told, Topology) {
    let mut world = world.clone();
    let by_two = matches!(
        command,
        ClusterCommand::LeaveCity { .. }
            | ClusterCommand::ReturnCity { .. }
            | ClusterCommand::MoveRecoveryRight { .. }
            | ClusterCommand::IssueOverride { .. }
    );
    let ask = if by_two { decided } else { asked };
    let told = ask(&mut world, command.clone());
    (told, Topology { rules_version: 0, ..topology(&world) })
}

fn commands() -> Vec<ClusterCommand> {
    let mut commands = Vec::new();
    for city in ["shanghai", "wuhan", "beijing"] {
        let named = || city.to_owned();
        let document = || "d".to_owned();
        commands.extend([
            leave(city),
            ClusterCommand::LeaveCity { city: named(), document: String::new() },
            come_back(city),
            recovery(2, city, &[11, 22]),
            ClusterCommand::PreferCity { city: Some(named()) },
            ClusterCommand::MoveRecoveryRight { city: named(), document: document() },
            ClusterCommand::IssueOverride {
                city: named(),
                secret_sha256: [1; 32],
                document: document(),
            },
        ]);
    }
    for node_id in [11, 14, 15, 16, 21, 24, 99] {
        for replaces in [None, Some(11), Some(12), Some(21), Some(22), Some(99)] {
            commands.push(promote(node_id, replaces));
        }
        commands.push(ClusterCommand::RetireNode { node_id });
        commands.push(add_learner(node_id, "shanghai"));
        let (peer_address, client_address) = ("a:1".to_owned(), "b:1".to_owned());
        commands.push(ClusterCommand::MoveNode { node_id, peer_address, client_address });
    }
    for voters in [&[&[11, 12, 13][..], &[21, 22, 23]][..], &[&[21, 22, 23]], &[&[21, 22]]] {
        commands.push(ClusterCommand::ConfirmVoters { voters: sets(voters) });
    }
    commands
}

const RECOVERED: Stage = ("recovered", |world| {
    asked(world, recovery(1, "shanghai", &[21, 22])).unwrap();
    asked(world, add_learner(16, "shanghai")).unwrap();
});

const SEATING: Stage = ("seating", |world| drop(asked(world, promote(24, Some(21))).unwrap()));

const WHOLE: Stage = ("whole", |_| {});

const STAGES: [Stage; 6] = [WHOLE, LEAVING, OUT, RETURNING, SEATING, RECOVERED];

#[test]
fn old_and_new_rules_differ_in_a_return_taken_back_and_in_promotions_in_a_city_that_is_out_only() {
    let mut differ = Vec::new();
    for stage in STAGES {
        let [first, second, third] = [1, 2, 3].map(|version| built_under(version, || at(stage)));
        for command in commands() {
            let old = after(&second, &command);
            assert_eq!(after(&first, &command), old, "{}: {command:?}", stage.0);
            let new = after(&third, &command);
            if old != new {
                differ.push((stage.0, command, old.0, new.0));
            }
        }
    }
    let reason = |of: &Told| of.as_ref().err().map(|no| no.reason);
    let mut rows = Vec::new();
    for (stage, command, old, new) in &differ {
        let what = match command {
            ClusterCommand::LeaveCity { city, .. } => format!("leave {city}"),
            ClusterCommand::PromoteToVoter { node_id, .. } => format!("seat {node_id}"),
            other => panic!("{stage}: {other:?}: {old:?}, {new:?}"),
        };
        rows.push((*stage, what, reason(old), reason(new)));
    }
    rows.dedup();
    let (changing, out) = (Some(Reason::VotersChanging), Some(Reason::CityOut));
    let (unknown, full) = (Some(Reason::UnknownNode), Some(Reason::LayoutForbids));
    let expected = [
        ("out", "seat 14", out, full),
        ("out", "seat 14", out, None),
        ("out", "seat 14", out, unknown),
        ("returning", "leave shanghai", changing, None),
        // Refused by both, for another reason.
        ("returning", "seat 11", changing, out),
        ("returning", "seat 16", changing, out),
        ("recovered", "seat 16", out, None),
        ("recovered", "seat 16", out, unknown),
    ];
    assert_eq!(rows, expected.map(|(stage, what, old, new)| (stage, what.to_owned(), old, new)));
}

/// Answers are remembered: they are the same for ever.
#[test]
fn what_the_old_rules_refuse_they_refuse_word_for_word() {
    let rows = [
        (
            RETURNING,
            leave("shanghai"),
            (Reason::VotersChanging, ""),
            "the voters are changing from [{21, 22, 23}] to [{11, 12, 13}, {21, 22, 23}]; wait \
             until the change is confirmed",
        ),
        (
            RETURNING,
            promote(16, Some(11)),
            (Reason::VotersChanging, ""),
            "the voters are changing from [{21, 22, 23}] to [{11, 12, 13}, {21, 22, 23}]; wait \
             until the change is confirmed",
        ),
        (
            OUT,
            promote(14, Some(11)),
            (Reason::CityOut, "node_id"),
            "shanghai is out; its nodes get their votes when it returns",
        ),
        (
            OUT,
            leave("shanghai"),
            (Reason::CityOut, "city"),
            "shanghai is out already; bring it back first",
        ),
    ];
    for (stage, command, (reason, field), message) in rows {
        for version in [1, 2] {
            let (told, _) = after(&built_under(version, || at(stage)), &command);
            let told = told.map_err(|it| (it.reason, it.field.clone(), it.to_string()));
            assert_eq!(told, Err((reason, field.into(), message.into())), "version {version}");
        }
    }
}

/// A return waits for nodes that are dead; over the activation it is taken back.
#[test]
fn a_log_over_the_third_activation_gives_one_state_wherever_a_node_begins() {
    let mut world = built_under(2, || at(RETURNING));
    let mut entries: Vec<Entry> = Vec::new();
    let mut proposals = world.clone();
    let add = |world: &mut World, entries: &mut Vec<Entry>, actor: &str, command: Command| {
        world.now.0 += 1;
        let mut entry = world.entry(actor, command);
        let id = format!("t{}", entries.len());
        entry.request = Some(Request::new(id, [9; 32]));
        entries.push(entry);
    };
    let mut by_two = |world: &mut World, entries: &mut Vec<Entry>, command: Command| {
        let Receipt::Proposed { proposal, .. } = proposals.ok(propose(&command)) else { panic!() };
        add(world, entries, OFFICER, propose(&command));
        add(world, entries, CHECKER, Command::Approve(approval(proposal, command)));
    };
    let alone = |command: ClusterCommand| Command::Cluster(command);
    let wuhan = sets(&[&[21, 22, 23]]);
    by_two(&mut world, &mut entries, alone(leave("shanghai")));
    add(&mut world, &mut entries, OFFICER, alone(promote(16, Some(12))));
    by_two(&mut world, &mut entries, activation(3));
    add(&mut world, &mut entries, OFFICER, alone(promote(16, Some(12))));
    by_two(&mut world, &mut entries, alone(leave("shanghai")));
    let confirms = alone(ClusterCommand::ConfirmVoters { voters: wuhan });
    add(&mut world, &mut entries, OFFICER, confirms);
    add(&mut world, &mut entries, OFFICER, alone(promote(16, Some(12))));
    by_two(&mut world, &mut entries, alone(come_back("shanghai")));
    let (live, reasons) = from_every_position(&world.ledger, &entries);
    let (changing, out) = (Some(Reason::VotersChanging), Some(Reason::CityOut));
    assert_eq!(
        reasons,
        [
            None, changing, // leave: waits to be approved again
            changing, // seat
            None, None, // the activation
            out,  // seat, while shanghai is on its way back
            None, None, // leave
            None, // confirmed
            None, // seat
            None, None, // return
        ]
    );
    assert_eq!(live.rules_version(), 3);
    let voters = live.topology().unwrap().voters();
    assert_eq!(voters, sets(&[&[11, 13, 16], &[21, 22, 23]]));
}
