use std::collections::BTreeSet;

use registry_proto::registry::controlled_command::Command as Controlled;
use registry_proto::registry::{
    ControlledCommand, MoveHoldingRequest, NonTradeTransfer, ProposeRequest,
    ReleaseReservationsRequest, SubmitTradesRequest,
};
use registry_proto::storage::LogBatch;
use registry_proto::storage::log_command::Command;

use super::*;

fn logged(command: Command) -> LogCommand {
    LogCommand { actor: "registry/1".to_owned(), command: Some(command), ..Default::default() }
}

/// Describes the messages and enums that a log entry can contain, in the format of `RELEASED`.
fn describe(is_listed: fn(&Field) -> bool) -> String {
    let (mut reached, mut lines) = (BTreeSet::new(), BTreeSet::new());
    let mut next = vec!["storage.v1.LogBatch"];
    while let Some(of) = next.pop() {
        if !reached.insert(of) {
            continue;
        }
        let mut numbers = BTreeSet::new();
        for (number, field) in SCHEMA[of].iter().filter(|(_, field)| is_listed(field)) {
            numbers.insert(number);
            if let Content::Message(inner) | Content::Enum(inner) = &field.content {
                next.push(inner);
            }
        }
        let numbers: Vec<String> = numbers.iter().map(ToString::to_string).collect();
        if !numbers.is_empty() {
            lines.insert((of, numbers.join(" ")));
        }
    }
    lines.iter().map(|(of, numbers)| format!("{of}: {numbers}\n")).collect()
}

/// After a release, `WRITE_RELEASED=1` records that release's schema.
#[test]
fn every_field_of_the_last_release_still_exists() {
    if std::env::var_os("WRITE_RELEASED").is_some() {
        std::fs::write("src/operations/schema/released.txt", describe(|_| true)).expect("writable");
        return;
    }
    assert_eq!(describe(|field| field.is_released), RELEASED);
}

#[test]
fn a_field_that_the_last_release_lacks_is_found_in_a_request_and_in_a_proposal() {
    let new_field = |command| check_released(&logged(command)).err().map(|it| it.name);
    for (all, expected) in [(false, None), (true, Some("all"))] {
        let release = ReleaseReservationsRequest { account_id: 1, all, ..Default::default() };
        assert_eq!(new_field(Command::ReleaseReservations(release)), expected);

        let transfer = Controlled::NonTradeTransfer(NonTradeTransfer { all, ..Default::default() });
        let content = ControlledCommand { command: Some(transfer) }.encode_to_vec().into();
        let proposal = ProposeRequest { content, ..Default::default() };
        assert_eq!(new_field(Command::Propose(proposal)), expected);
    }
}

#[test]
fn a_field_or_an_enum_value_of_a_later_release_is_found() {
    let unknown = |batch: &[u8]| check_known(batch).err().map(|it| (it.number, it.of));
    let in_command = |bytes: &[u8]| {
        let length = u8::try_from(bytes.len()).expect("a short command");
        unknown(&[&[0x08, 0x01, 0x1a, length][..], bytes].concat())
    };
    // Field 14 is a deposit, and its field 3 is the bank.
    assert_eq!(in_command(&[0x72, 0x02, 0x18, 0x66]), None);
    assert_eq!(in_command(&[0x72, 0x02, 0x78, 0x66]), Some((15, "registry.v1.DepositRequest")));
    assert_eq!(in_command(&[0xc2, 0x3e, 0x00]), Some((1_000, COMMAND)));
    assert_eq!(unknown(&[0x78, 0x01]), Some((15, "storage.v1.LogBatch")));

    let moved = Command::MoveHolding(MoveHoldingRequest { from: 99, ..Default::default() });
    assert_eq!(in_command(&logged(moved).encode_to_vec()), Some((99, "registry.v1.Position")));
}

#[test]
fn an_unknown_field_in_a_chunk_is_ignored() {
    let request =
        SubmitTradesRequest { chunk: vec![0x98, 0x06, 0x01].into(), ..Default::default() };
    let commands = vec![logged(Command::SubmitTrades(request))];
    assert_eq!(check_known(&LogBatch { commands, ..Default::default() }.encode_to_vec()), Ok(()));
}
