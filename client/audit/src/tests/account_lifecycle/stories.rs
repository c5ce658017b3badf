//! Entries that several stories share.

use crate::tests::fixture::*;
use crate::tests::{compliance, dated_parameters, pledges, repos};
use crate::{CashPot, EventKind, ParameterName, PositionPart, RepoTerms, TransferCause};

pub(super) fn switched(number: u64, name: ParameterName, value: &str) -> Entry {
    officers(set(number, name, "", value, DAY))
}

pub(in crate::tests) fn frozen(account: u64) -> Entry {
    officers(dated_parameters::frozen(account).1)
}

pub(in crate::tests) fn surrendered(number: u64, tonnes: i64) -> Entry {
    alone(A, compliance::applied(number, 2020, cea(), tonnes))
}

pub(in crate::tests) fn cancelled(number: u64, tonnes: i64) -> Entry {
    alone(A, compliance::cancelled(number, tonnes))
}

pub(in crate::tests) fn repo_offered(buyer: u64) -> Entry {
    let terms = RepoTerms { buyer, ..repos::terms() };
    alone(A, (EventKind::RepoProposed { repo: 1, terms, expires_at_ms: i64::MAX }, vec![]))
}

pub(in crate::tests) fn repo_opened() -> Entry {
    let what = EventKind::RepoOpened { repo: 1, seller: SELLER, buyer: BUYER };
    alone("firm/2-a", (what, repos::opening()))
}

pub(in crate::tests) fn transfer(cause: TransferCause, giver: u64, receiver: u64) -> Change {
    let what = EventKind::Transferred { cause, document: document(), document_sha256: [8; 32] };
    let part = PositionPart::Registered;
    (what, vec![goods(giver, part, -10), goods(receiver, part, 10)])
}

pub(in crate::tests) fn pledge_offered() -> Entry {
    alone(A, (pledges::offer(|_| {}), pledges::taken(100)))
}

pub(in crate::tests) fn pledged() -> Vec<Entry> {
    let accepted = alone(BANK, (pledges::accept(), vec![]));
    vec![pledge_offered(), accepted, officers((pledges::activate(), vec![]))]
}

/// 900 yuan are claimed, and the pledgor has 1,000 at the pledgee.
pub(in crate::tests) fn defaulted() -> Vec<Entry> {
    let default = alone(BANK, (pledges::default(90_000), vec![])).later(200 * 24 * HOUR_MS);
    let deposit = alone(OFFICER, deposit(SELLER, 100_000));
    [pledged(), vec![default, deposit]].concat()
}

pub(super) fn enforced() -> Vec<Entry> {
    [defaulted(), vec![officers((pledges::enforce(), vec![]))]].concat()
}

pub(in crate::tests) fn paid(fen: i64, left_fen: i64) -> Entry {
    let what = EventKind::ClaimPaid { parties: pledges::parties(), fen, left_fen };
    alone(A, (what, vec![cash(SELLER, 102, -fen), pot(102, CashPot::Proceeds, fen)]))
}

/// A deed of one representative, and what it needs before.
pub(super) struct Deed {
    pub(super) before: Vec<Entry>,
    pub(super) entry: Entry,
    pub(super) account: u64,
    /// Tonnes and fen.
    pub(super) commits: (i64, i64),
}

impl Deed {
    /// Its story, with something between what it needs and the deed.
    pub(super) fn after(&self, between: Entry) -> Vec<Entry> {
        [&self.before[..], &[between, self.entry.clone()]].concat()
    }

    pub(super) fn kind(&self) -> &'static str {
        self.entry.events[0].0.name()
    }
}

pub(super) fn every_deed() -> Vec<Deed> {
    use PositionPart::{PendingOut, Pledged, Registered, Trading};
    let set_aside = moved(LOADED, Registered, PendingOut, 200);
    let given = (EventKind::HelpGiven { surrender: 1, account: SELLER }, set_aside);
    let (parties, other) = (pledges::parties(), pledges::other(120));
    let other = EventKind::SubstitutionOffered { parties, other };
    let deed = |before, entry, account, commits| Deed { before, entry, account, commits };
    vec![
        deed(vec![], surrendered(1, 50), SELLER, (50, 0)),
        deed(vec![], cancelled(1, 60), SELLER, (60, 0)),
        deed(vec![], withdrawn(1, 700), SELLER, (0, 700)),
        deed(vec![help_asked(LOADED)], alone("firm/4-a", given), LOADED, (200, 0)),
        deed(vec![], pledge_offered(), SELLER, (100, 0)),
        deed(pledged(), alone(A, (pledges::add(30), pledges::taken(30))), SELLER, (30, 0)),
        deed(pledged(), alone(A, (other, moved(SELLER, Trading, Pledged, 120))), SELLER, (120, 0)),
        deed(defaulted(), paid(500, 89_500), SELLER, (0, 500)),
        deed(vec![], repo_offered(BUYER), SELLER, (10, 1_000)),
        deed(vec![repo_offered(BUYER)], repo_opened(), BUYER, (0, 40_000)),
    ]
}
