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
use crate::{Auditor, CashPart, CashPot, EventKind, Posting, TradeLine, Wire as _};

#[track_caller]
fn sound(entries: &[Entry]) -> Auditor {
    sound_under(13, entries)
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
