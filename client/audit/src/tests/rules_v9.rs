//! Stories under version 9 of the rules, which begin as those of version 8 do. `SELLER` has
//! 20,500 t registered and 600 t for trading, `BUYER` 37,062 yuan, and Hubei's `POOR` 694.

mod auctions;
pub(super) mod carry_over;
mod days;
pub(super) mod defaults;
mod earlier_state;
mod lists;
pub(super) mod locks;
mod offsets;
mod outflows;
mod refusals;

use registry_core::formats::ClearingHasher;

use super::account_lifecycle::{
    Entry, OPEN_DAY, alone, forged_under, judged, officers, sha256, story, streamed,
};
use super::compliance::code;
use super::parameters;
use super::story::{DAY, OFFICER, cea, date};
use crate::{Auditor, EventKind, ParameterName, TradeLine, TradeStatus, TradeWay};

const EXCHANGE: &str = "exchange/sh";
pub(super) const DAY_MS: i64 = 86_400_000;

/// Entries and lists of them, one behind the other.
macro_rules! all {
    ($($part:expr),* $(,)?) => {
        [$($crate::tests::rules_v9::Part::entries(&$part)),*].concat()
    };
}
pub(super) use all;

pub(super) trait Part {
    fn entries(&self) -> Vec<Entry>;
}

impl Part for Entry {
    fn entries(&self) -> Vec<Entry> {
        vec![self.clone()]
    }
}

impl Part for Vec<Entry> {
    fn entries(&self) -> Vec<Entry> {
        self.clone()
    }
}

#[track_caller]
fn sound(entries: &[Entry]) -> Auditor {
    judged(&story(9, entries)).expect("nothing is wrong")
}

#[track_caller]
fn forged(entries: &[Entry], what: &str) {
    forged_under(9, entries, what);
}

/// An officer's event without postings.
pub(super) fn plain(what: EventKind) -> Entry {
    alone(OFFICER, (what, vec![]))
}

/// From today on; `scope` is a year, or empty.
pub(super) fn row(number: u64, name: ParameterName, scope: &str, value: &str) -> Entry {
    officers(parameters::set(number, name, scope, value, DAY))
}

/// The open day, from its only trade until it is cleared.
fn cleared(trade: TradeLine) -> Vec<Entry> {
    let date = date(OPEN_DAY);
    let close_fen = if trade.way == TradeWay::Listed { trade.price_fen } else { 4_310 };
    let closed = EventKind::DayClosed {
        date,
        trades: 1,
        tonnes: trade.tonnes,
        fen: trade.tonnes * trade.price_fen,
        trades_sha256: sha256(&trade),
        closes: vec![(code("CCER"), 4_306), (cea(), close_fen), (code("CEA-2025"), 4_306)],
    };
    let mut hasher = ClearingHasher::new(&date.to_string()).expect("a date");
    hasher.add(&trade.to_wire()).expect("a trade");
    let cleared = EventKind::DayCleared { date, clearing_sha256: hasher.finish() };
    vec![streamed(trade), plain(closed), plain(cleared)]
}

fn disputed() -> Entry {
    plain(EventKind::ClearingDisputed { date: date(OPEN_DAY), clearing_sha256: [7; 32] })
}

/// The same until the trade was tried.
pub(super) fn delivered(trade: TradeLine, held: Option<TradeStatus>) -> Vec<Entry> {
    let (date, held) = (date(OPEN_DAY), held.map(|mark| (1, mark)).into_iter().collect());
    all![
        cleared(trade),
        plain(EventKind::ClearingConfirmed { date }),
        plain(EventKind::TradesDelivered { date, first: 1, count: 1, held }),
    ]
}

pub(super) fn finished() -> Vec<Entry> {
    let date = date(OPEN_DAY);
    vec![plain(EventKind::StatementsIssued { date }), plain(EventKind::DayFinal { date })]
}

pub(super) fn day_opened(number: u32) -> Entry {
    plain(EventKind::DayOpened { date: date(number), topup_window_ms: 1 })
}

pub(super) fn closed(account: u64) -> Entry {
    let document = "request".to_owned();
    officers((EventKind::AccountClosed { account, successor: None, document }, vec![]))
}
