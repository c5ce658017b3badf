//! Stories under version 9 of the rules, which begin as those of version 8 do. `SELLER` has
//! 20,500 t registered and 600 t for trading, `BUYER` 37,062 yuan, and Hubei's `POOR` 694.

mod auctions;
pub(super) mod carry_over;
mod days;
pub(super) mod defaults;
mod lists;
pub(super) mod locks;
mod offsets;
mod outflows;
mod refusals;

use crate::tests::fixture::*;
use crate::{Auditor, EventKind, ParameterName, TradeLine, TradeStatus, TradeWay};

#[track_caller]
fn sound(entries: &[Entry]) -> Auditor {
    sound_under(9, entries)
}

#[track_caller]
fn forged(entries: &[Entry], what: &str) {
    forged_under(9, entries, what);
}

fn disputed() -> Entry {
    plain(EventKind::ClearingDisputed { date: date(OPEN_DAY), clearing_sha256: [7; 32] })
}
