//! Entries that several stories share.

use super::{Entry, HOUR_MS, alone, officers};
use crate::tests::compliance::{self, HUBEI};
use crate::tests::money::Change;
use crate::tests::story::{BUYER, DAY, OFFICER, SELLER, cash, cea, goods, pot};
use crate::tests::{dated_parameters, parameters, pledges, repos};
use crate::{
    Authority, CashPart, CashPot, DailyLimits, EventKind, HolderKind, ParameterName, PositionPart,
    Posting, RepoTerms, RestrictionScope, TransferCause,
};

/// Two representatives of `SELLER`.
pub(in crate::tests) const A: &str = "firm/1-a";
pub(in crate::tests) const B: &str = "firm/1-b";
pub(in crate::tests) const BANK: &str = "bank/102";
/// Was loaded with 300 t registered.
pub(in crate::tests) const LOADED: u64 = 4;
/// The next account that is opened.
pub(in crate::tests) const NEW: u64 = 6;

pub(in crate::tests) fn document() -> String {
    "request 7".to_owned()
}

pub(in crate::tests) fn opened(holder: HolderKind) -> Entry {
    let (uscc, name) = ("913301007996550586".to_owned(), "New".to_owned());
    alone(OFFICER, (EventKind::AccountOpened { account: NEW, uscc, name, holder }, vec![]))
}

pub(super) fn assigned(account: u64) -> Entry {
    alone(OFFICER, compliance::assigned(account, HUBEI))
}

pub(super) fn switched(number: u64, name: ParameterName, value: &str) -> Entry {
    officers(parameters::set(number, name, "", value, DAY))
}

pub(in crate::tests) fn frozen(account: u64) -> Entry {
    officers(dated_parameters::frozen(account).1)
}

pub(super) fn restricted_by(by: Authority, account: u64, scope: RestrictionScope) -> Entry {
    let (reason, document) = ("licence".to_owned(), document());
    officers((EventKind::AccountRestricted { account, by, scope, reason, document }, vec![]))
}

pub(in crate::tests) fn restricted(account: u64, scope: RestrictionScope) -> Entry {
    restricted_by(Authority::Registry, account, scope)
}

pub(in crate::tests) fn limited(account: u64, limits: Option<(i64, i64)>) -> Entry {
    let limits = limits.map(|(tonnes, fen)| DailyLimits { tonnes, fen });
    officers((EventKind::LimitsSet { account, limits, document: document() }, vec![]))
}

pub(in crate::tests) fn surrendered(number: u64, tonnes: i64) -> Entry {
    alone(A, compliance::applied(number, 2020, cea(), tonnes))
}

pub(in crate::tests) fn cancelled(number: u64, tonnes: i64) -> Entry {
    alone(A, compliance::cancelled(number, tonnes))
}

pub(in crate::tests) fn withdrawn(withdrawal: u64, fen: i64) -> Entry {
    let waits = Posting::Cash { account: SELLER, bank: 103, part: CashPart::PendingOut, fen };
    alone(A, (EventKind::WithdrawalRequested { withdrawal }, vec![cash(SELLER, 103, -fen), waits]))
}

pub(in crate::tests) fn help_asked(helper: u64) -> Entry {
    let (account, province, instrument) = (SELLER, HUBEI, cea());
    let what = EventKind::HelpAsked {
        surrender: 1,
        account,
        helper,
        province,
        year: 2020,
        instrument,
        tonnes: 200,
    };
    alone(A, (what, vec![]))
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
    let deposit = alone(OFFICER, crate::tests::story::deposit(SELLER, 100_000));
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
    let set_aside = vec![goods(LOADED, Registered, -200), goods(LOADED, PendingOut, 200)];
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
        deed(pledged(), alone(A, (other, pledges::moved(Trading, Pledged, 120))), SELLER, (120, 0)),
        deed(defaulted(), paid(500, 89_500), SELLER, (0, 500)),
        deed(vec![], repo_offered(BUYER), SELLER, (10, 1_000)),
        deed(vec![repo_offered(BUYER)], repo_opened(), BUYER, (0, 40_000)),
    ]
}
