//! Golden bytes: stored records and canonical hashes do not change by accident.
//! They stand here as literals; no encoder of the ledger makes them.

use registry_ledger::formats::trade_bytes;
use registry_ledger::{AccountId, BankId, Command, DayState, Entry, Ledger, Trade};

use crate::fixture::*;

#[test]
fn trade_bytes_are_golden() {
    let bytes = hex(&trade_bytes(&trade(258)));
    let expected = [
        "0000000000000102", // trade_number
        "01",               // kind
        "4345412d32303230", // CEA-2020
        "0000000000000002", // buyer_account
        "0000000000000001", // seller_account
        "00000066",         // buyer_bank
        "00000067",         // seller_bank
        "0000000000000064", // quantity
        "00000000000010d2", // price in fen
        "0000017dc0f7b900", // traded_at_ms
    ];
    assert_eq!(bytes, expected.concat());
}

/// A ledger with a record of every kind.
pub(crate) fn every_kind_of_record() -> World {
    let mut world = World::market();
    world.ok(Command::SetHolidays(vec![date("2021-10-01")]));
    world.ok(open_day(today()));
    world.stream(&[trade(1), Trade { seller: AccountId(3), buyer_bank: BankId(103), ..trade(2) }]);
    world.ok(settle(trade(3)));
    world.advance(DayState::Delivered);
    world.now.0 += WINDOW_MS + 1;
    world.ok(fail(&[2]));
    world.ok(Command::IssueStatements(today()));
    world.ok(object(BUYER));
    world.ok(propose(&settle(trade(4))));
    world
}

/// Trades that come in one log entry, alone or between chunks.
fn same_entry(world: &mut World, commands: Vec<Command>) {
    let entry = world.entry("exchange/sh", settle(trade(999)));
    for command in commands {
        world.ledger.apply(&Entry { command, ..entry.clone() }).outcome.unwrap();
    }
}

#[test]
fn immediate_trades_of_one_log_entry_share_a_batch() {
    let mut world = World::open();
    same_entry(&mut world, vec![settle(trade(1)), settle(trade(2))]);
    same_entry(&mut world, vec![settle(trade(3))]);
    same_entry(&mut world, vec![settle(trade(4)), submit(1, &[trade(5)]), settle(trade(6))]);
    world.state_digest();
    let batches: Vec<_> =
        world.ledger.records().into_iter().filter(|(key, _)| key[0] == 9).collect();
    // Place of the first trade; chunk or none; how many trades.
    let found: Vec<_> = batches
        .iter()
        .map(|(key, value)| {
            let count = if value[1] == 0 { &value[2..6] } else { &value[14..18] };
            (key[8], value[1], count[3])
        })
        .collect();
    assert_eq!(found, [(0, 0, 2), (2, 0, 1), (3, 0, 1), (4, 1, 1), (5, 0, 1)]);
    let loaded = loaded(&world.ledger);
    assert_eq!(loaded.records(), world.ledger.records());
}

#[test]
fn digest_after_genesis_is_golden() {
    // SHA-256 of 00000001 (key length), 01 (key) and the genesis record's value.
    let mut world = World::empty();
    let entry = world.entry("operator/1", genesis());
    world.ledger.apply(&entry).outcome.unwrap();
    assert_eq!(world.state_digest().to_string(), GOLDEN_GENESIS_DIGEST);
}

#[test]
fn corrupt_records_are_told() {
    let world = every_kind_of_record();
    let records = world.ledger.records();
    assert!(Ledger::load(records.clone()).is_ok());
    for (at, (key, value)) in records.iter().enumerate() {
        let with = |changed: Vec<u8>| {
            let mut records = records.clone();
            records[at].1 = changed;
            Ledger::load(records)
        };
        let mut longer = value.clone();
        longer.push(0);
        assert!(with(longer).is_err(), "a byte more in {}", hex(key));
        let mut newer = value.clone();
        // A format that no kind has yet.
        newer[0] = 4;
        let told = with(newer).unwrap_err();
        assert_eq!(told.key, hex(key));
        for end in 0..value.len() {
            assert!(with(value[..end].to_vec()).is_err(), "{end} bytes of {}", hex(key));
        }
    }
    for kind in [6, 7] {
        // The only account's, or its balances.
        let mut without = records.clone();
        without.retain(|(key, _)| key[0] != kind);
        assert_eq!(Ledger::load(without).unwrap_err().key, "0700000001");
    }
    let mut twice = records.clone();
    twice.push(records[0].clone());
    assert!(Ledger::load(twice).unwrap_err().problem.contains("twice"));
    assert!(Ledger::load([(vec![99], vec![1])]).is_err());
}

const GOLDEN_GENESIS_DIGEST: &str =
    "309c14dbc5b2d8d2a97d56bf7331d425de70633051bb7ed3c244770940a9999c";
#[test]
fn accounts_that_change_again_and_again_are_not_counted_as_many() {
    let mut world = World::market();

    world.ledger.take_changes();
    for _flush in 0..2 {
        let mut counted = Vec::new();
        for _ in 0..100 {
            // Without a request id, so that no answer is remembered.
            let entry = world.entry(OFFICER, to_registered(SELLER, 1));
            world.ledger.apply(&entry).outcome.unwrap();
            world.ledger.seal();
            counted.push(world.ledger.changed_records());
        }
        let changes = world.ledger.take_changes();
        assert_eq!(counted, [changes.len(); 100]);
        assert_eq!(changes.iter().filter(|(key, _)| key[0] == 7).count(), 1);
    }
}
