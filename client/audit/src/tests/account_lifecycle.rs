//! Stories under version 8 of the rules, log entry by log entry. They begin on 2021-12-16, when
//! Hubei's firm `SELLER` owes 1,000 t for 2020 and the next day is open for trades.

mod claims;
mod closure;
mod deeds;
mod persons;
mod reorganisations;
mod restrictions;
pub(super) mod stories;

use registry_core::formats::TradesHasher;

use super::dated_parameters::under;
use super::money::Change;
use super::story::{MAKER, OFFICER, Step, add_event, audit, date, trade};
use crate::{Auditor, EventKind, TradeLine};

pub(super) const OPEN_DAY: u32 = 20_211_217;
pub(super) const HOUR_MS: i64 = 3_600_000;

/// What one command leaves in the journal.
#[derive(Clone)]
pub(super) struct Entry {
    /// Proposed it in an entry before; the actor approves.
    maker: Option<&'static str>,
    actor: &'static str,
    pub(super) events: Vec<Change>,
    trades: Vec<TradeLine>,
    later_ms: i64,
    /// The hash of the proposal's content.
    content_sha256: [u8; 32],
}

pub(super) fn alone(actor: &'static str, change: Change) -> Entry {
    Entry {
        maker: None,
        actor,
        events: vec![change],
        trades: vec![],
        later_ms: 0,
        content_sha256: [5; 32],
    }
}

pub(super) fn officers(change: Change) -> Entry {
    alone(OFFICER, change).by_two(MAKER, OFFICER)
}

impl Entry {
    pub(super) fn by(self, actor: &'static str) -> Self {
        Self { maker: None, actor, ..self }
    }

    pub(super) fn by_two(self, maker: &'static str, checker: &'static str) -> Self {
        Self { maker: Some(maker), actor: checker, ..self }
    }

    pub(super) fn and(mut self, change: Change) -> Self {
        self.events.push(change);
        self
    }

    pub(super) fn with_content(self, content_sha256: [u8; 32]) -> Self {
        Self { content_sha256, ..self }
    }

    pub(super) fn later(self, later_ms: i64) -> Self {
        Self { later_ms, ..self }
    }
}

pub(super) fn story(version: u32, entries: &[Entry]) -> Vec<Step> {
    let mut steps = under(version, &[]);
    for Entry { maker, actor, events, trades, later_ms, content_sha256 } in entries.iter().cloned()
    {
        let last = &steps.last().expect("a life").event;
        let (log_index, now_ms) = (last.log_index + 2, last.ledger_time_ms + later_ms);
        let made = steps.iter().filter(|step| step.event.what.name() == "Proposed").count();
        let proposal = made as u64 + 1;
        if let Some(maker) = maker {
            let what = EventKind::Proposed { proposal, content_sha256, expires_at_ms: i64::MAX };
            add_event(&mut steps, (log_index - 1, now_ms, maker), what, vec![]);
        }
        let approved = maker.map(|maker| EventKind::Approved { proposal, maker: maker.to_owned() });
        for (what, postings) in events.into_iter().chain(approved.map(|what| (what, vec![]))) {
            add_event(&mut steps, (log_index, now_ms, actor), what, postings);
            let step = steps.last_mut().expect("it was just added");
            if step.event.trades_named().is_some() {
                step.trades.clone_from(&trades);
            }
        }
    }
    steps
}

/// The books, or the finding in words; the journal must not end before an event that is due.
pub(super) fn judged(steps: &[Step]) -> Result<Auditor, String> {
    let auditor = audit(steps).map_err(|finding| finding.to_string())?;
    auditor.check_complete().map_err(|wrong| wrong.at(auditor.event_count(), "").to_string())?;
    Ok(auditor)
}

#[track_caller]
fn sound(entries: &[Entry]) -> Auditor {
    judged(&story(8, entries)).expect("nothing is wrong")
}

#[track_caller]
fn forged(entries: &[Entry], what: &str) {
    forged_under(8, entries, what);
}

#[track_caller]
pub(super) fn forged_under(version: u32, entries: &[Entry], what: &str) {
    let finding = judged(&story(version, entries)).map(|_| ()).expect_err(what);
    assert!(finding.contains(what), "{what}: {finding}");
}

/// Of the open day, at ten.
pub(super) fn traded(seller: u64, buyer: u64) -> TradeLine {
    let traded_at_ms = date(OPEN_DAY).midnight_ms() + 10 * HOUR_MS;
    TradeLine { seller, traded_at_ms, ..trade(21, buyer) }
}

pub(super) fn sha256(trade: &TradeLine) -> [u8; 32] {
    let mut hasher = TradesHasher::new(&date(OPEN_DAY).to_string()).expect("a date");
    hasher.add(&trade.to_wire()).expect("a trade");
    hasher.finish()
}

pub(super) fn streamed(trade: TradeLine) -> Entry {
    let (date, trades_sha256) = (date(OPEN_DAY), sha256(&trade));
    let what = EventKind::TradesAccepted { date, chunk: 1, first: 1, count: 1, trades_sha256 };
    Entry { trades: vec![trade], ..alone("exchange/sh", (what, vec![])) }
}

pub(super) fn settled(trade: TradeLine) -> Entry {
    let (date, trades_sha256) = (date(OPEN_DAY), sha256(&trade));
    let what = EventKind::TradesSettled { date, first: 1, count: 1, trades_sha256 };
    Entry { trades: vec![trade], ..alone("exchange/sh", (what, vec![])) }
}
