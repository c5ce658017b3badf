//! Version 13 of the rules. The stories begin like those of version 9.

mod delays;
mod freezes;
mod locked_proceeds;
mod procedure;
mod recalls;
mod trade_reversals;

use super::account_lifecycle::stories::frozen;
use crate::PositionPart::{Registered, Trading};
use crate::tests::fixture::*;
use crate::{Auditor, CashPart, CashPot, EventKind, Posting, Reader, TradeLine, Wire as _};

/// Also asserts that the books survive being saved and read.
#[track_caller]
fn sound(entries: &[Entry]) -> Auditor {
    let saved = |auditor: &Auditor| {
        let mut bytes = Vec::new();
        auditor.put(&mut bytes);
        bytes
    };
    let bytes = saved(&judged(&story(13, entries)).expect("nothing is wrong"));
    let auditor = Reader::new(&bytes).read().expect("books of this release");
    assert!(saved(&auditor) == bytes);
    auditor
}

#[track_caller]
fn forged(entries: &[Entry], what: &str) {
    forged_under(13, entries, what);
}

fn released(account: u64, bank: u64, fen: i64) -> Vec<Posting> {
    vec![pending_out(account, bank, -fen), cash(account, bank, fen)]
}

fn pending_recall(account: u64, tonnes: i64) -> Entry {
    let (instrument, document) = (cea(), document());
    officers((EventKind::PendingRecallSet { account, instrument, tonnes, document }, vec![]))
}
