//! The exported journal: audited by itself, and every way to tamper with it.

use std::io::Cursor;

use registry_core::ids::hex;
use sha2::{Digest as _, Sha256};

use super::super::*;
use crate::journal::export::ExportWriter;
use crate::tests::fixture::*;

/// The life as a node exports it after the dispute: with trades as they are now.
fn exported(steps: &[Step], adjust: impl FnOnce(&mut Statement)) -> Vec<u8> {
    let mut tree = Tree::default();
    let mut bytes = Vec::new();
    let mut file = ExportWriter::new(&mut bytes).expect("memory");
    for step in steps {
        let canonical = step.event.to_bytes();
        tree.push(leaf_hash(&canonical));
        file.event(&canonical).expect("memory");
        if let Some(range) = step.event.trades_named() {
            let mut trades = step.trades.clone();
            for trade in trades.iter_mut().filter(|trade| trade.number == 1) {
                trade.price_fen = 4_326;
            }
            file.trades(range, &trades).expect("memory");
        }
    }
    let mut statement = Statement {
        event_count: tree.leaves(),
        root_sha256: tree.root(),
        log_index: 99,
        ledger_time_ms: 7,
    };
    adjust(&mut statement);
    file.finish(&statement).expect("memory");
    bytes
}

fn good() -> Vec<u8> {
    exported(&life(), |_| {})
}

/// With the hash at the end made right again.
fn sealed_again(mut bytes: Vec<u8>) -> Vec<u8> {
    let end = bytes.len() - 37;
    let hash = Sha256::digest(&bytes[..end]);
    bytes[end + 5..].copy_from_slice(&hash);
    bytes
}

#[test]
fn an_exported_journal_adds_up_by_itself() {
    let file = good();
    let report = audit_file(Cursor::new(&file), None).expect("a good file");
    assert_eq!((report.counts.events, report.counts.trades), (45, 6));
    assert_eq!(report.sha256, <[u8; 32]>::from(Sha256::digest(&file[..file.len() - 37])));
    let root = audit(&life()).expect("a good life").root();
    assert_eq!(report.statement.root_sha256, root);
}

#[test]
fn a_journal_goes_on_from_what_was_noted_of_it() {
    let (steps, file) = (life(), good());
    for events in [1, 2, 20, 45] {
        let root_sha256 = audit(&steps[..events]).expect("a good life").root();
        let noted = Checkpoint { event_count: events as u64, root_sha256 };
        audit_file(Cursor::new(&file), Some(noted)).expect("the root that it had");
        assert_eq!(noted.to_string().parse(), Ok(noted));

        let other = Checkpoint { root_sha256: [7; 32], ..noted };
        let error = audit_file(Cursor::new(&file), Some(other)).expect_err("another root");
        let found =
            format!("the journal's first {events} events have the root {}", hex(&root_sha256));
        assert!(
            matches!(&error, AuditError::OtherRoot { found: is, .. } if *is == found),
            "{error}"
        );
    }
    let later = Checkpoint { event_count: 46, root_sha256: [7; 32] };
    let error = audit_file(Cursor::new(&file), Some(later)).expect_err("events are missing");
    assert!(error.to_string().ends_with("the journal has only 45 events"), "{error}");
    for text in ["", "45", "0:00", "45:00", &format!("0:{}", hex(&[7; 32])), &hex(&[7; 32])] {
        assert!(text.parse::<Checkpoint>().is_err(), "{text}");
    }
}

#[test]
fn a_file_that_was_changed_or_cut_off_is_damaged() {
    let file = good();
    for at in 0..file.len() {
        let mut changed = file.clone();
        changed[at] ^= 1;
        let error = audit_file(Cursor::new(changed), None).expect_err("a changed byte");
        assert!(matches!(error, AuditError::Damaged(_)), "byte {at}: {error}");
    }
    for end in [0, 1, 20, 21, 30, file.len() - 38, file.len() - 37, file.len() - 1] {
        let error = audit_file(Cursor::new(&file[..end]), None).expect_err("a shorter file");
        assert!(error.to_string().contains("ends too early"), "{end} bytes: {error}");
    }
    let longer = [&file[..], &[0]].concat();
    let error = audit_file(Cursor::new(longer), None).expect_err("a longer file");
    assert!(error.to_string().contains("follow the last record"), "{error}");
}

#[test]
fn a_file_that_was_forged_with_its_hash_is_caught() {
    let file = good();
    let find = |what: &[u8]| {
        file.windows(what.len()).position(|window| window == what).expect("it is in the file")
    };
    let mut trade_bytes = Vec::new();
    trade(5, BUYER).put(&mut trade_bytes);
    let cases = [
        ("another buyer", find(&trade_bytes) + 24, "trades_sha256 of the chunks"),
        ("another document", find("2021/9".as_bytes()), "the node's root at the export"),
        ("another bank", find(b"ICBC"), "the node's root at the export"),
    ];
    for (case, at, what) in cases {
        let mut forged = file.clone();
        forged[at] ^= 1;
        let error = audit_file(Cursor::new(sealed_again(forged)), None).expect_err(case);
        assert!(matches!(error, AuditError::Broken(_)), "{case}: {error}");
        assert!(error.to_string().contains(what), "{case}: {error}");
    }
}

#[test]
fn a_journal_that_was_shortened_or_misstated_is_caught() {
    let steps = life();
    let shorter = exported(&steps[..30], |statement| statement.event_count = 45);
    let mut lost = steps.clone();
    lost.remove(9);
    let cases = [
        ("the end is missing", shorter, "the node's count at the export"),
        ("an event is missing", exported(&lost, |_| {}), "number of the event"),
        (
            "another root",
            exported(&steps, |s| s.root_sha256[0] ^= 1),
            "the node's root at the export",
        ),
    ];
    for (case, file, what) in cases {
        let error = audit_file(Cursor::new(file), None).expect_err(case);
        assert!(matches!(error, AuditError::Broken(_)), "{case}: {error}");
        assert!(error.to_string().contains(what), "{case}: {error}");
    }
}
