use std::collections::{BTreeMap, BTreeSet};

use registry_proto::registry::controlled_command::Command as Controlled;
use registry_proto::registry::{
    ControlledCommand, DepositRequest, MoveHoldingRequest, Position, ProposeRequest,
    SubmitTradesRequest, Suspension, Trade, TradeChunk,
};
use registry_proto::storage::LogBatch;
use registry_proto::storage::log_command::Command;

use super::*;

type Members = BTreeMap<String, BTreeSet<u32>>;

/// What the first release knew of everything that a log entry can have: a message or enum
/// a line, with the numbers of its fields or values.
const FIRST_RELEASE: &str = include_str!("first_release.txt");

/// The messages and enums that only later commands have, as they were when these came: the
/// version of the rules before the same line. A field that comes later still needs its own row.
const LATER_MESSAGES: &str = include_str!("later.txt");

fn known(line: &str) -> (String, BTreeSet<u32>) {
    let (name, numbers) = line.split_once(": ").expect("a name and its numbers");
    let numbers = numbers.split(' ').map(|number| number.parse().expect("a number"));
    (name.to_owned(), numbers.collect())
}

fn first_release() -> Members {
    FIRST_RELEASE.lines().map(known).collect()
}

/// What came with later commands; a command of an older version leads to none of it.
fn of_later_commands() -> Members {
    let lines = LATER_MESSAGES.lines().map(|line| {
        let (since, line) = line.split_once(' ').expect("a version and what it knew");
        let (since, (name, numbers)) = (since.parse().expect("a version"), known(line));
        assert!(!reached_before(since).contains(&name), "{name} is not only in later commands");
        (name, numbers)
    });
    lines.collect()
}

/// Whatever an entry can have before a version of the rules is in force.
fn reached_before(version: u32) -> BTreeSet<String> {
    let (mut reached, mut next) = (BTreeSet::new(), vec![SCHEMA.batch]);
    while let Some(place) = next.pop() {
        let kind = &SCHEMA.kinds[place];
        if reached.insert(kind.name.clone()) {
            let members = kind.members.iter().flatten().filter(|member| member.since < version);
            next.extend(members.filter_map(|member| member.inside));
        }
    }
    reached
}

fn of_today() -> Members {
    let numbers = |kind: &Kind| {
        let numbers = (0..).zip(&kind.members).filter(|(_, member)| member.is_some());
        numbers.map(|(number, _)| number).collect()
    };
    SCHEMA.kinds.iter().map(|kind| (kind.name.clone(), numbers(kind))).collect()
}

/// Whoever adds a command, a field or a value to what the log may hold learns it here.
#[test]
fn the_table_has_everything_that_came_after_the_first_release() {
    let (mut first, today) = (first_release(), of_today());
    first.extend(of_later_commands());
    let in_table = |of: &str, number: &u32| {
        let rows = LATER.iter().filter(|later| later.of == of);
        let in_row = rows.flat_map(|later| later.numbers).filter(|of| *of == number).count();
        let mut operations = operations_of(of).iter();
        let is_later = operations.any(|row| row.tag == *number && row.since > FIRST_RULES);
        in_row + usize::from(is_later)
    };
    for (name, numbers) in &today {
        for number in numbers {
            let is_old = first.get(name).is_some_and(|numbers| numbers.contains(number));
            assert_eq!(
                usize::from(is_old) + in_table(name, number),
                1,
                "number {number} of {name} can be in a log entry. If it is new, members that do \
                 not know it would decide without it. A command says `since N` in its row of \
                 operations/table.rs, where N is the version of the rules under which the ledger \
                 heeds it (ledger/src/rules.rs); a field gets a row in `LATER` of \
                 operations/since.rs, `Later {{ of: \"{name}\", numbers: &[{number}], since: N }}`; \
                 a message that only a new command has gets a line in operations/since/later.txt"
            );
        }
    }
    let rows = LATER.iter().flat_map(|later| later.numbers.iter().map(|of| (later.of, *of)));
    let old = first.iter().flat_map(|(name, all)| all.iter().map(|of| (name.as_str(), *of)));
    for (name, number) in rows.chain(old) {
        let is_there = today.get(name).is_some_and(|numbers| numbers.contains(&number));
        assert!(is_there, "number {number} of {name} is gone, but logs have it");
    }
}

/// A schema in which something old came with version 7.
fn schema(of: &'static str, numbers: &'static [u32]) -> Schema {
    Schema::read(&[Later { of, numbers, since: 7 }])
}

fn refused(schema: &Schema, command: Command) -> Option<String> {
    let command =
        LogCommand { actor: "registry/1".to_owned(), command: Some(command), ..Default::default() };
    let bytes = command.encode_to_vec();
    let checked = |in_force| schema.check(schema.command, &bytes, Some(in_force));
    assert_eq!(checked(7), Ok(()), "its version is in force");
    match checked(6) {
        Err(UnsupportedContent::Later { name, since: 7 }) => Some(name),
        Ok(()) => None,
        other => panic!("{other:?}"),
    }
}

#[test]
fn what_a_later_version_brings_waits_for_it() {
    let deposit = DepositRequest { bank_id: 102, ..Default::default() };
    let without = DepositRequest { account_id: 1, ..Default::default() };
    let of_field = schema("registry.v1.DepositRequest", &[3, 4]);
    assert_eq!(refused(&of_field, Command::Deposit(deposit.clone())).as_deref(), Some("bank_id"));
    assert_eq!(refused(&of_field, Command::Deposit(without)), None);
    let of_command = schema("storage.v1.LogCommand", &[14]);
    assert_eq!(refused(&of_command, Command::Deposit(deposit)).as_deref(), Some("deposit"));
    let moved = |from: Position| MoveHoldingRequest { from: from.into(), ..Default::default() };
    let of_value = schema("registry.v1.Position", &[2]);
    let trading = Command::MoveHolding(moved(Position::Trading));
    assert_eq!(refused(&of_value, trading).as_deref(), Some("POSITION_TRADING"));
    assert_eq!(refused(&of_value, Command::MoveHolding(moved(Position::Registered))), None);
}

#[test]
fn a_representative_waits_for_version_8() {
    let by = |actor: &str, in_force| {
        let command = Some(Command::MoveHolding(MoveHoldingRequest::default()));
        super::check_in_force(
            &LogCommand { actor: actor.to_owned(), command, ..Default::default() },
            in_force,
        )
        .is_ok()
    };
    assert_eq!([by("firm/17-a", 7), by("firm/17-a", 8)], [false, true]);
    assert!(by("firm/17", 1) && by("registry/officer-1", 1));
}

/// Messages as bytes within others.
#[test]
fn contents_and_chunks_are_looked_through() {
    let content = ControlledCommand {
        command: Some(Controlled::Suspension(Suspension { date: "2021-12-16".to_owned() })),
    };
    let propose = ProposeRequest { content: content.encode_to_vec().into(), ..Default::default() };
    let of_content = schema("registry.v1.ControlledCommand", &[3]);
    assert_eq!(refused(&of_content, Command::Propose(propose)).as_deref(), Some("suspension"));
    let trades = vec![Trade { price_yuan: "43.16".to_owned(), ..Default::default() }];
    let chunk = TradeChunk { trades, ..Default::default() }.encode_to_vec();
    let submit = |chunk: Vec<u8>| {
        Command::SubmitTrades(SubmitTradesRequest { chunk: chunk.into(), ..Default::default() })
    };
    let of_trade = schema("registry.v1.Trade", &[9]);
    assert_eq!(refused(&of_trade, submit(chunk.clone())).as_deref(), Some("price_yuan"));

    // What nobody knows in a chunk is passed over, and what is known is seen behind it.
    let unknown = [0x98, 0x06, 0x01];
    let chunk = [&unknown[..], &chunk].concat();
    assert_eq!(refused(&of_trade, submit(chunk.clone())).as_deref(), Some("price_yuan"));
    let command = LogCommand { command: Some(submit(chunk)), ..Default::default() };
    let batch = LogBatch { commands: vec![command], ..Default::default() };
    assert_eq!(check_known(&batch.encode_to_vec()), Ok(()));
}

/// Commands and fields of a program that there is not yet.
#[test]
fn what_this_program_does_not_know_is_named() {
    let command = |bytes: &[u8]| {
        let length = u8::try_from(bytes.len()).expect("a short command");
        check_known(&[&[0x08, 0x01, 0x1a, length][..], bytes].concat())
    };
    let unknown = |number, of: &str| Err(UnsupportedContent::Unknown { number, of: of.to_owned() });
    // Field 14 is a deposit, its field 3 the bank.
    assert_eq!(command(&[0x72, 0x02, 0x18, 0x66]), Ok(()));
    assert_eq!(command(&[0x72, 0x02, 0x78, 0x66]), unknown(15, "registry.v1.DepositRequest"));
    assert_eq!(command(&[0xc2, 0x3e, 0x00]), unknown(1_000, "storage.v1.LogCommand"));
    assert_eq!(check_known(&[0x78, 0x01]), unknown(15, "storage.v1.LogBatch"));
}
