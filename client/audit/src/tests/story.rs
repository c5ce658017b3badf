//! A market's life as events, to be broken on purpose.

use super::super::*;
use registry_core::formats::{ClearingHasher, TradesHasher};

/// Sells.
pub(super) const SELLER: u64 = 1;
/// Buys, and can pay.
pub(super) const BUYER: u64 = 2;
/// Buys, and cannot pay.
pub(super) const POOR: u64 = 3;
/// The day of this life.
pub(super) const DAY: u32 = 20_211_216;

pub(super) fn date(number: u32) -> Date {
    Date::from_number(number).expect("a date")
}

pub(super) fn cea() -> Instrument {
    Instrument::from_text("CEA-2020").expect("an instrument")
}

/// One event and the trades that it names.
#[derive(Clone, Debug)]
pub(super) struct Step {
    pub(super) event: Event,
    pub(super) trades: Vec<TradeLine>,
}

pub(super) fn goods(account: u64, part: PositionPart, tonnes: i64) -> Posting {
    Posting::Goods { account, instrument: cea(), part, tonnes }
}

pub(super) fn issued(tonnes: i64) -> Posting {
    Posting::GoodsPot { instrument: cea(), pot: GoodsPot::Issued, tonnes }
}

pub(super) fn cash(account: u64, bank: u64, fen: i64) -> Posting {
    Posting::Cash { account, bank, part: CashPart::Available, fen }
}

pub(super) fn pot(bank: u64, pot: CashPot, fen: i64) -> Posting {
    Posting::CashPot { bank, pot, fen }
}

/// 100 t at 43.06 from one bank to another.
pub(super) fn trade(number: u64, buyer: u64) -> TradeLine {
    TradeLine {
        number,
        way: TradeWay::Listed,
        instrument: cea(),
        buyer,
        seller: SELLER,
        buyer_bank: 102,
        seller_bank: 103,
        tonnes: 100,
        price_fen: 4_306,
        traded_at_ms: 1_639_620_000_000,
    }
}

pub(super) fn trades_sha256(trades: &[TradeLine]) -> [u8; 32] {
    let mut hasher = TradesHasher::new(&date(DAY).to_string()).expect("a date");
    trades.iter().for_each(|trade| hasher.add(&trade.to_wire()).expect("a trade"));
    hasher.finish()
}

pub(super) fn clearing_sha256(trades: &[TradeLine]) -> [u8; 32] {
    let mut hasher = ClearingHasher::new(&date(DAY).to_string()).expect("a date");
    trades.iter().for_each(|trade| hasher.add(&trade.to_wire()).expect("a trade"));
    hasher.finish()
}

pub(super) fn deposit(account: u64, fen: i64) -> (EventKind, Vec<Posting>) {
    let lines = vec![cash(account, 102, fen), pot(102, CashPot::Deposited, -fen)];
    (EventKind::Deposited {}, lines)
}

/// A chunk of the stream.
fn accepted(chunk: u64, first: u64, of_stream: &[TradeLine], count: u64) -> EventKind {
    let trades_sha256 = trades_sha256(of_stream);
    EventKind::TradesAccepted { date: date(DAY), chunk, first, count, trades_sha256 }
}

fn closed(stream: &[TradeLine], close_fen: i64) -> EventKind {
    EventKind::DayClosed {
        date: date(DAY),
        trades: stream.len() as u64,
        tonnes: stream.iter().map(|trade| trade.tonnes).sum(),
        fen: stream.iter().filter_map(TradeLine::amount_fen).sum(),
        trades_sha256: trades_sha256(stream),
        closes: vec![(cea(), close_fen)],
    }
}

/// Does everything that officers do alone, and approves.
pub(super) const OFFICER: &str = "registry/officer-1";
/// Makes the proposals.
pub(super) const MAKER: &str = "registry/officer-2";

pub(super) fn proposed(proposal: u64) -> EventKind {
    let expires_at_ms = 1_639_700_000_000;
    EventKind::Proposed { proposal, content_sha256: [5; 32], expires_at_ms }
}

pub(super) fn approved(proposal: u64) -> EventKind {
    EventKind::Approved { proposal, maker: MAKER.to_owned() }
}

fn cleared(trades: &[TradeLine]) -> EventKind {
    EventKind::DayCleared { date: date(DAY), clearing_sha256: clearing_sha256(trades) }
}

/// Trades 1 to 5 by places: 1, 2 are a chunk, 11 was settled at once, 3, 4 and
/// 5 are the second chunk. In a dispute 1 changes its price and 2 is voided; 3
/// and 4 are held, then 3 is paid for and 4 fails; 5 delivers.
fn steps() -> Vec<(EventKind, Vec<Posting>, Vec<TradeLine>)> {
    let day = date(DAY);
    let stream: Vec<TradeLine> =
        [(1, BUYER), (2, BUYER), (3, POOR), (4, POOR), (5, BUYER)].map(|(n, b)| trade(n, b)).into();
    let now = TradeLine { price_fen: 4_326, ..stream[0] };
    let amended = [now, stream[2], stream[3], stream[4]];
    let single = trade(11, BUYER);
    let counted = |stream: &[TradeLine]| [stream, &[single]].concat();
    let text = |text: &str| text.to_owned();
    let open = |account, holder| EventKind::AccountOpened {
        account,
        uscc: format!("91330100799655058{account}"),
        name: format!("Firm {account}"),
        holder,
    };
    let held =
        |number, mark| EventKind::HeldTradesTried { date: day, results: vec![(number, mark)] };
    let loaded = vec![
        goods(4, PositionPart::Registered, 300),
        goods(4, PositionPart::Trading, 700),
        cash(5, 103, 50),
        issued(-1_000),
        pot(103, CashPot::Deposited, -50),
    ];
    let moved = vec![
        goods(SELLER, PositionPart::Registered, -1_000),
        goods(SELLER, PositionPart::Trading, 1_000),
    ];
    let mut steps: Vec<(EventKind, Vec<Posting>, Vec<TradeLine>)> = Vec::new();
    let mut add = |what: EventKind, postings: Vec<Posting>, trades: &[TradeLine]| {
        steps.push((what, postings, trades.to_vec()));
    };
    add(EventKind::Founded { cluster_id: text("test"), layout: text("dual-city") }, vec![], &[]);
    add(EventKind::BankOpened { bank: 102, name: text("ICBC") }, vec![], &[]);
    add(EventKind::BankOpened { bank: 103, name: text("ABC") }, vec![], &[]);
    let (instrument, reference_price_fen) = (cea(), 4_306);
    add(EventKind::InstrumentRegistered { instrument, reference_price_fen }, vec![], &[]);
    add(open(SELLER, HolderKind::Emitter), vec![], &[]);
    add(open(BUYER, HolderKind::Institution), vec![], &[]);
    add(open(POOR, HolderKind::Province), vec![], &[]);
    let accounts_sha256 = super::node::loaded_sha256();
    add(proposed(1), vec![], &[]);
    add(
        EventKind::AccountsLoaded { first: 4, count: 2, accounts_sha256, document: text("D") },
        loaded,
        &[],
    );
    add(approved(1), vec![], &[]);
    let issue = vec![goods(SELLER, PositionPart::Registered, 1_500), issued(-1_500)];
    add(proposed(2), vec![], &[]);
    add(EventKind::Issued { document: text("环办 2021/9") }, issue, &[]);
    add(approved(2), vec![], &[]);
    add(EventKind::HoldingMoved {}, moved, &[]);
    let (what, lines) = deposit(BUYER, 5_000_000);
    add(what, lines, &[]);
    add(EventKind::HolidaysSet { dates: vec![date(20_211_001)] }, vec![], &[]);
    add(EventKind::DayOpened { date: day, topup_window_ms: 1_500 }, vec![], &[]);
    add(accepted(1, 1, &stream[..2], 2), vec![], &stream[..2]);
    let trades_sha256 = trades_sha256(&[single]);
    add(
        EventKind::TradesSettled { date: day, first: 3, count: 1, trades_sha256 },
        vec![],
        &[single],
    );
    add(accepted(2, 4, &stream, 3), vec![], &stream[2..]);
    add(closed(&stream, 4_306), vec![], &[]);
    add(cleared(&counted(&stream)), vec![], &[]);
    add(EventKind::ClearingDisputed { date: day, clearing_sha256: [7; 32] }, vec![], &[]);
    let (before, reason) = (stream[0], text("price"));
    add(EventKind::TradeAmended { date: day, before, after: Some(now), reason }, vec![], &[]);
    let (before, reason) = (stream[1], text("twice"));
    add(EventKind::TradeAmended { date: day, before, after: None, reason }, vec![], &[]);
    add(closed(&amended, 4_310), vec![], &[]);
    add(cleared(&counted(&amended)), vec![], &[]);
    add(EventKind::ClearingConfirmed { date: day }, vec![], &[]);
    add(proposed(3), vec![], &[]);
    add(EventKind::DaySuspended { date: day }, vec![], &[]);
    add(approved(3), vec![], &[]);
    add(proposed(4), vec![], &[]);
    add(EventKind::DayResumed { date: day }, vec![], &[]);
    add(approved(4), vec![], &[]);
    let none = vec![];
    add(EventKind::TradesDelivered { date: day, first: 1, count: 2, held: none }, vec![], &[]);
    let held_now = vec![(4, TradeStatus::HeldForCash), (5, TradeStatus::HeldForCash)];
    add(EventKind::TradesDelivered { date: day, first: 3, count: 4, held: held_now }, vec![], &[]);
    add(held(3, TradeStatus::HeldForCash), vec![], &[]);
    let (what, lines) = deposit(POOR, 500_000);
    add(what, lines, &[]);
    add(held(3, TradeStatus::Delivered), vec![], &[]);
    add(held(4, TradeStatus::FailedForCash), vec![], &[]);
    add(EventKind::StatementsIssued { date: day }, vec![], &[]);
    add(EventKind::ObjectionRaised { date: day, account: BUYER, text: text("no") }, vec![], &[]);
    add(
        EventKind::ObjectionResolved { date: day, account: BUYER, resolution: text("yes") },
        vec![],
        &[],
    );
    add(EventKind::DayFinal { date: day }, vec![], &[]);
    add(EventKind::DayOpened { date: date(20_211_217), topup_window_ms: 1 }, vec![], &[]);
    steps
}

/// The life, every event in a log entry of its own half a second after the last;
/// approvals are in the entry of what they approve.
pub(super) fn life() -> Vec<Step> {
    let numbered = (1_u64..).zip(steps());
    numbered
        .map(|(number, (what, postings, trades))| {
            let approves = u64::from(matches!(what, EventKind::Approved { .. }));
            let ledger_time_ms = 1_639_641_600_000 + 500 * (number - approves).cast_signed();
            let proposes = matches!(what, EventKind::Proposed { .. });
            let actor = if proposes { MAKER } else { OFFICER }.to_owned();
            let log_index = 10 + number - approves;
            let salt = None;
            let event = Event { number, log_index, ledger_time_ms, actor, what, postings, salt };
            Step { event, trades }
        })
        .collect()
}

/// Kinds of events that need a checker.
const CONTROLLED: [&str; 18] = [
    "ParameterSet",
    "SurrenderEntrusted",
    "AccountChanged",
    "AccountsLoaded",
    "Issued",
    "DaySuspended",
    "DayResumed",
    "ReserveUsed",
    "Allocated",
    "EmissionsCorrected",
    "CarriedOver",
    "Transferred",
    "PledgeActivated",
    "PledgeEnforcing",
    "Frozen",
    "FreezeLifted",
    "FreezeExecuted",
    "InclusiveQuotaGranted",
];

/// Goes on with an entry `later_ms` after the last one; what needs a checker
/// is proposed before and approved with it.
pub(super) fn go_on(
    steps: &mut Vec<Step>,
    actor: &str,
    what: EventKind,
    postings: Vec<Posting>,
    later_ms: i64,
) {
    let last = &steps.last().expect("a life").event;
    let (mut log_index, now_ms) = (last.log_index + 1, last.ledger_time_ms);
    let proposals = steps.iter().filter(|step| step.event.what.name() == "Proposed").count();
    let proposal = proposals as u64 + 1;
    let controlled = CONTROLLED.contains(&what.name());
    if controlled {
        add_event(steps, (log_index, now_ms, MAKER), proposed(proposal), vec![]);
        log_index += 1;
    }
    let entry = (log_index, now_ms + later_ms, actor);
    add_event(steps, entry, what, postings);
    if controlled {
        add_event(steps, entry, approved(proposal), vec![]);
    }
}

/// Adds an event of an entry: its log index, ledger time and actor.
pub(super) fn add_event(
    steps: &mut Vec<Step>,
    (log_index, ledger_time_ms, actor): (u64, i64, &str),
    what: EventKind,
    postings: Vec<Posting>,
) {
    let (number, actor, salt) = (steps.len() as u64 + 1, actor.to_owned(), salt(steps, &what));
    let event = Event { number, log_index, ledger_time_ms, actor, what, postings, salt };
    steps.push(Step { event, trades: vec![] });
}

/// Of the next event: there is one since version 5 of the rules.
pub(super) fn salt(steps: &[Step], next: &EventKind) -> Option<[u8; 16]> {
    let all = steps.iter().map(|step| &step.event.what).chain([next]);
    let activated = all.filter(|what| {
        matches!(what, EventKind::ClusterChanged { change: ClusterChange::RulesActivated, .. })
    });
    (activated.count() >= 4).then_some([steps.len() as u8; 16])
}

/// What an auditor says of these events, who leaves the books to another one wherever a
/// log entry ends.
pub(super) fn audit(steps: &[Step]) -> Result<Auditor, Finding> {
    let mut auditor = Auditor::default();
    for (place, step) in steps.iter().enumerate() {
        let bytes = step.event.to_bytes();
        let event = auditor.read(&bytes)?;
        assert!(event == step.event, "read as it was written");
        auditor.take(&bytes, &event, &step.trades)?;
        if entry_ends(steps, place) && auditor.check_complete().is_ok() {
            auditor = kept(&auditor);
        }
    }
    Ok(auditor)
}

/// Whether the event at a place is the last of its log entry.
pub(super) fn entry_ends(steps: &[Step], place: usize) -> bool {
    let next = steps.get(place + 1);
    next.is_some_and(|next| next.event.log_index > steps[place].event.log_index)
}

/// What a later audit goes on from.
fn kept(auditor: &Auditor) -> Auditor {
    let mut bytes = Vec::new();
    auditor.put(&mut bytes);
    let mut from = Reader::new(&bytes);
    let auditor = from.read().expect("it was just written");
    from.finish().expect("all of it is read");
    auditor
}

/// Place of the `nth` event of a kind, from 0.
pub(super) fn place_of(steps: &[Step], kind: &str, nth: usize) -> usize {
    let of_kind = steps.iter().enumerate().filter(|(_, step)| step.event.what.name() == kind);
    of_kind.map(|(place, _)| place).nth(nth).unwrap_or_else(|| panic!("{kind} {nth}"))
}

/// The life with one event changed.
pub(super) fn changed(kind: &str, nth: usize, change: impl FnOnce(&mut Step)) -> Vec<Step> {
    let mut steps = life();
    let place = place_of(&steps, kind, nth);
    change(&mut steps[place]);
    steps
}

/// The life up to an event, which is another one.
pub(super) fn instead(kind: &str, nth: usize, what: EventKind) -> Vec<Step> {
    let mut steps = life();
    steps.truncate(place_of(&steps, kind, nth) + 1);
    let last = steps.last_mut().expect("an event");
    (last.event.what, last.event.postings, last.trades) = (what, vec![], vec![]);
    steps
}

/// That the audit stops with this at the event that is broken last.
pub(super) fn caught(case: &str, steps: &[Step], what: &str) {
    match audit(steps) {
        Ok(_) => panic!("{case}: was not caught"),
        Err(finding) => assert!(finding.to_string().contains(what), "{case}: {finding}"),
    }
}
