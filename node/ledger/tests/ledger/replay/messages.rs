//! Version 16 stores a message's id and arguments, and earlier versions store its frozen sentence.

use registry_ledger::{AccountId, Argument, Entry, Quantity, Rejection, Request};

use crate::fixture::*;

/// Returns a world under the given version, and a request in it that is refused.
fn with_refused_request(version: u32) -> (World, Entry, Rejection) {
    let _rules = pin_rules(version);
    let mut world = World::market();
    let mut entry = world.entry(OFFICER, issue(AccountId(999), Quantity(1)));
    entry.request = Some(Request::new("refused", [7; 32]));
    let rejection = world.ledger.apply(&entry).outcome.unwrap_err();
    (world, entry, rejection)
}

#[test]
fn a_rejection_has_an_id_and_arguments_only_from_version_16() {
    let (_, _, frozen) = with_refused_request(15);
    assert_eq!((frozen.message.id(), &*frozen.to_string()), (None, "no account 999"));

    let (_, _, declared) = with_refused_request(16);
    assert_eq!(declared.message.id(), Some("holder.unknown_account"));
    assert!(declared.message.arguments().eq([("account", &Argument::Integer(999))]));
}

#[test]
fn a_retry_gets_the_same_message_after_a_restart_and_after_the_activation() {
    for version in [15, 16] {
        let (mut world, entry, first) = with_refused_request(version);
        if version == 15 {
            let _rules = pin_rules(15);
            activate_next_rules(&mut world);
        }
        let retry = Entry { request: entry.request, ..world.entry(&entry.actor, entry.command) };
        assert_eq!(loaded(&world.ledger).apply(&retry).outcome, Err(first), "version {version}");
    }
}

#[test]
fn version_16_stores_no_sentence() {
    for (version, is_stored) in [(15, true), (16, false)] {
        let (world, _, rejection) = with_refused_request(version);
        let sentence = rejection.to_string().into_bytes();
        let mut values = world.ledger.records().into_iter().map(|(_, value)| value);
        let found = values.any(|value| value.windows(sentence.len()).any(|it| it == sentence));
        assert_eq!(found, is_stored, "version {version}");
    }
}
