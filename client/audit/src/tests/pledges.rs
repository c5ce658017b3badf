//! Pledges and freezes as events: lives that are right, and every rule broken.

mod proofs;

use super::super::*;
use crate::PositionPart::{Frozen, Pledged, Registered, Trading};
use crate::tests::fixture::*;

const FIRM: &str = "firm/1";
/// 2022-07-02 in Beijing: a day past maturity and the time to cure.
const LATE_MS: i64 = 1_656_700_000_000;

/// A life that goes on.
#[derive(Clone)]
struct Story {
    steps: Vec<Step>,
    now_ms: i64,
    log_index: u64,
    proposals: u64,
}

impl Story {
    fn new() -> Self {
        Self::under(1)
    }

    /// With this version of the rules in force.
    fn under(version: u32) -> Self {
        let steps = life_under(version);
        let last = last_event(&steps);
        let (now_ms, log_index) = (last.ledger_time_ms, last.log_index);
        Self { proposals: next_proposal(&steps) - 1, steps, now_ms, log_index }
    }

    fn push(&mut self, actor: &str, what: EventKind, postings: Vec<Posting>, trades: &[TradeLine]) {
        add_event(&mut self.steps, (self.log_index, self.now_ms, actor), what, postings);
        self.steps.last_mut().expect("it was just added").trades = trades.to_vec();
    }

    /// In an entry of its own.
    fn by(mut self, actor: &str, what: EventKind, postings: Vec<Posting>) -> Self {
        self.log_index += 1;
        self.push(actor, what, postings, &[]);
        self
    }

    /// In the entry of the event before.
    fn and(mut self, actor: &str, what: EventKind, postings: Vec<Posting>) -> Self {
        self.push(actor, what, postings, &[]);
        self
    }

    fn proposed(mut self) -> Self {
        self.proposals += 1;
        let expires_at_ms = self.now_ms + HOUR_MS;
        let proposal = self.proposals;
        self.by(
            MAKER,
            EventKind::Proposed { proposal, content_sha256: [5; 32], expires_at_ms },
            vec![],
        )
    }

    fn approved(self) -> Self {
        let approved = EventKind::Approved { proposal: self.proposals, maker: MAKER.to_owned() };
        self.and(OFFICER, approved, vec![])
    }

    /// Under maker-checker.
    fn controlled(self, what: EventKind, postings: Vec<Posting>) -> Self {
        self.proposed().by(OFFICER, what, postings).approved()
    }

    fn at(mut self, now_ms: i64) -> Self {
        self.now_ms = now_ms;
        self
    }

    /// After one trade at this price.
    fn closed_at(mut self, price_fen: i64) -> Self {
        let trade = TradeLine { price_fen, ..trade(31, BUYER) };
        let (date, trades_sha256) = (date(OPEN_DAY), trades_sha256(OPEN_DAY, &[trade]));
        self.log_index += 1;
        let taken = EventKind::TradesAccepted { date, chunk: 1, first: 1, count: 1, trades_sha256 };
        self.push("exchange/sh", taken, vec![], &[trade]);
        let closed = EventKind::DayClosed {
            date,
            trades: 1,
            tonnes: trade.tonnes,
            fen: trade.tonnes * price_fen,
            trades_sha256,
            closes: vec![(cea(), price_fen)],
        };
        self.by("exchange/sh", closed, vec![])
    }

    fn sale(mut self, tonnes: i64, trade: TradeLine) -> Self {
        self.log_index += 1;
        let sold = EventKind::PledgedSold {
            parties: parties(),
            date: date(OPEN_DAY),
            trade: 21,
            tonnes,
            left: 100 - tonnes,
        };
        let way = moved(SELLER, Pledged, Trading, tonnes);
        self.push("exchange/sh", sold, way, &[]);
        let (date, trades_sha256) = (date(OPEN_DAY), trades_sha256(OPEN_DAY, &[trade]));
        let settled = EventKind::TradesSettled { date, first: 1, count: 1, trades_sha256 };
        self.push("exchange/sh", settled, vec![], &[trade]);
        self
    }

    fn paid(self, fen: i64, disposed: bool, rest: i64) -> Self {
        let mut lines = vec![cash(SELLER, 102, -fen), pot(102, CashPot::Proceeds, fen)];
        if rest > 0 {
            lines.extend(moved(SELLER, Pledged, Registered, rest));
        }
        self.and(
            "exchange/sh",
            EventKind::ProceedsPaid { parties: parties(), fen, disposed },
            lines,
        )
    }
}

pub(super) fn parties() -> PledgeParties {
    PledgeParties { pledge: 1, pledgor: SELLER, pledgee: 102 }
}

pub(super) fn taken(tonnes: i64) -> Vec<Posting> {
    moved(SELLER, Registered, Pledged, tonnes)
}

pub(super) fn back(tonnes: i64) -> Vec<Posting> {
    moved(SELLER, Pledged, Registered, tonnes)
}

/// 100 t at 43.10 for a loan of 1,000 yuan at half of it.
pub(super) fn offer(change: impl FnOnce(&mut PledgeTerms)) -> EventKind {
    let mut terms = PledgeTerms {
        contract: "ICBC-2021-77".to_owned(),
        principal_fen: 100_000,
        maturity: date(20_220_630),
        reference_price_fen: 4_310,
        reference_date: date(DAY),
        loan_to_value_bp: 5_000,
        warning_price_fen: 4_000,
        disposal_price_fen: 3_500,
        cure_period_ms: 24 * HOUR_MS,
    };
    change(&mut terms);
    EventKind::PledgeProposed {
        pledge: 1,
        pledgor: SELLER,
        pledgee: 102,
        instrument: cea(),
        tonnes: 100,
        from: FreePart::Registered,
        terms,
        expires_at_ms: Story::new().now_ms + HOUR_MS,
    }
}

fn offered() -> Story {
    Story::new().by(FIRM, offer(|_| {}), taken(100))
}

pub(super) fn accept() -> EventKind {
    EventKind::PledgeAccepted { parties: parties() }
}

fn accepted() -> Story {
    offered().by(BANK, accept(), vec![])
}

pub(super) fn activate() -> EventKind {
    EventKind::PledgeActivated { parties: parties(), filing_reference: "filing".to_owned() }
}

fn active() -> Story {
    accepted().controlled(activate(), vec![])
}

pub(super) fn add(tonnes: i64) -> EventKind {
    EventKind::PledgeAdded { parties: parties(), tonnes }
}

pub(super) fn release(tonnes: i64, left: i64, document: &str) -> EventKind {
    EventKind::PledgeReleased { parties: parties(), tonnes, left, document: document.to_owned() }
}

fn called(price_fen: i64, now_ms: i64) -> EventKind {
    let (date, cure_deadline_ms) = (date(OPEN_DAY), now_ms + 24 * HOUR_MS);
    EventKind::MarginCalled { parties: parties(), price_fen, date, cure_deadline_ms }
}

fn cured(price_fen: i64) -> EventKind {
    EventKind::MarginCured { parties: parties(), price_fen, date: date(OPEN_DAY) }
}

fn margin_call() -> Story {
    let story = active().closed_at(3_900);
    let call = called(3_900, story.now_ms);
    story.and("exchange/sh", call, vec![])
}

pub(super) fn default(claim_fen: i64) -> EventKind {
    EventKind::PledgeDefaulted { parties: parties(), claim_fen, evidence_sha256: [9; 32] }
}

pub(super) fn enforce() -> EventKind {
    EventKind::PledgeEnforcing { parties: parties(), document: "judgment".to_owned() }
}

fn enforcing() -> Story {
    active().at(LATE_MS).by(BANK, default(90_000), vec![]).controlled(enforce(), vec![])
}

/// 21 t at 43.10 are 905.10 yuan: just more than the claim of 900.
pub(super) fn sold(tonnes: i64) -> TradeLine {
    TradeLine { tonnes, price_fen: 4_310, seller_bank: 102, ..trade(21, BUYER) }
}

pub(super) fn other(tonnes: i64) -> OtherTonnes {
    OtherTonnes {
        instrument: cea(),
        tonnes,
        from: FreePart::Trading,
        reference_price_fen: 4_310,
        reference_date: date(DAY),
        warning_price_fen: 4_200,
        disposal_price_fen: 4_000,
        expires_at_ms: Story::new().now_ms + HOUR_MS,
    }
}

fn other_offered(tonnes: i64) -> Story {
    let way = moved(SELLER, Trading, Pledged, tonnes);
    let what = EventKind::SubstitutionOffered { parties: parties(), other: other(tonnes) };
    active().by(FIRM, what, way)
}

fn substituted() -> EventKind {
    EventKind::Substituted { parties: parties(), instrument: cea(), tonnes: 100 }
}

fn other_ended() -> EventKind {
    EventKind::SubstitutionEnded { parties: parties() }
}

fn frozen(target: FreezeTarget, stayed: Vec<PledgeParties>) -> EventKind {
    court_order(1, SELLER, target, stayed)
}

fn second_freeze(target: FreezeTarget) -> EventKind {
    let (court, document) = ("court".to_owned(), "order 2".to_owned());
    EventKind::Frozen { freeze: 2, target, account: SELLER, court, document, stayed: vec![] }
}

fn tonnes(tonnes: i64) -> FreezeTarget {
    FreezeTarget::Tonnes { account: SELLER, instrument: cea(), tonnes }
}

fn lifted(stayed: Vec<PledgeParties>) -> EventKind {
    EventKind::FreezeLifted { freeze: 1, account: SELLER, document: "order 2".to_owned(), stayed }
}

fn seized(registered: i64, trading: i64) -> Vec<Posting> {
    vec![
        goods(SELLER, Registered, -registered),
        goods(SELLER, Trading, -trading),
        goods(SELLER, Frozen, registered + trading),
    ]
}

fn given_back(registered: i64, trading: i64) -> Vec<Posting> {
    let mut lines = seized(-registered, -trading);
    lines.rotate_right(1);
    lines
}

fn executed(freeze: u64) -> EventKind {
    let (account, document) = (SELLER, "order 3".to_owned());
    EventKind::FreezeExecuted { freeze, account, document, document_sha256: [3; 32] }
}

fn to_buyer(tonnes: i64) -> Vec<Posting> {
    vec![goods(SELLER, Frozen, -tonnes), goods(BUYER, Registered, tonnes)]
}

/// 400 t registered, 600 t trading and a stay over the 100 t that are pledged.
fn stayed() -> Story {
    active().controlled(frozen(tonnes(1_050), vec![parties()]), seized(400, 600))
}

fn account_frozen(story: Story) -> Story {
    story.controlled(frozen(FreezeTarget::Account { account: SELLER }, vec![]), vec![])
}

/// Pledge 1 is active and under a stay, 2 was declined, 3 waits; freeze 2 was
/// lifted. Says when the life began to go on, too.
pub(super) fn encumbered() -> (Vec<Step>, i64) {
    let numbered = |number: u64, mut what: EventKind| {
        match &mut what {
            EventKind::PledgeProposed { pledge, .. } => *pledge = number,
            EventKind::Frozen { freeze, .. } | EventKind::FreezeLifted { freeze, .. } => {
                *freeze = number
            }
            _ => {}
        }
        what
    };
    let second = EventKind::PledgeDeclined { parties: PledgeParties { pledge: 2, ..parties() } };
    let account = FreezeTarget::Account { account: SELLER };
    let story = active()
        .by(FIRM, numbered(2, offer(|_| {})), taken(100))
        .by(FIRM, second, back(100))
        .by(FIRM, numbered(3, offer(|_| {})), taken(100))
        .controlled(frozen(FreezeTarget::Pledge { pledge: 1 }, vec![parties()]), vec![])
        .controlled(numbered(2, frozen(account, vec![])), vec![])
        .controlled(numbered(2, lifted(vec![])), vec![])
        .controlled(numbered(3, frozen(tonnes(350), vec![])), seized(300, 50));
    (story.steps, Story::new().now_ms)
}

fn right(case: &str, story: &Story) -> Auditor {
    let auditor = audit(&story.steps).unwrap_or_else(|finding| panic!("{case}: {finding}"));
    auditor.check_complete().unwrap_or_else(|wrong| panic!("{case}: {wrong:?}"));
    auditor
}

#[test]
fn lives_of_pledges_and_freezes_add_up() {
    let declined = EventKind::PledgeDeclined { parties: parties() };
    let expired = EventKind::PledgeExpired { parties: parties() };
    let later = offered().now_ms + HOUR_MS;
    let until = usable_until(20_220_630);
    let stories = [
        ("declined", accepted().by(FIRM, declined.clone(), back(100))),
        ("expired", offered().at(later).by("node/11", expired, back(100))),
        ("added to", active().by(FIRM, add(5), moved(SELLER, Trading, Pledged, 5))),
        (
            "released in parts",
            active().by(BANK, release(40, 60, ""), back(40)).by(BANK, release(60, 0, ""), back(60)),
        ),
        ("released by a court", active().controlled(release(100, 0, "order"), back(100))),
        ("other tonnes taken", other_offered(90).by(BANK, substituted(), back(100))),
        (
            "other tonnes refused",
            other_offered(90).by(BANK, other_ended(), moved(SELLER, Pledged, Trading, 90)),
        ),
        (
            "usable until maturity",
            Story::new().by(OFFICER, until, vec![]).by(FIRM, offer(|_| {}), taken(100)),
        ),
        ("sold", enforcing().sale(21, sold(21)).paid(90_000, true, 79)),
        ("a part sold", enforcing().sale(20, sold(20)).paid(86_200, false, 0)),
        ("stayed and lifted", stayed().controlled(lifted(vec![parties()]), given_back(400, 600))),
        (
            "executed in parts, the rest lifted",
            stayed()
                .controlled(executed(1), to_buyer(300))
                .controlled(executed(1), to_buyer(250))
                .controlled(lifted(vec![parties()]), moved(SELLER, Frozen, Trading, 450)),
        ),
        (
            "executed in full",
            stayed()
                .controlled(executed(1), to_buyer(1_000))
                .controlled(lifted(vec![parties()]), vec![]),
        ),
        (
            "executed out of a frozen account",
            stayed()
                .controlled(second_freeze(FreezeTarget::Account { account: SELLER }), vec![])
                .controlled(executed(1), to_buyer(1)),
        ),
        (
            "an offer that a court ends",
            offered()
                .proposed()
                .by(OFFICER, declined, back(100))
                .and(OFFICER, frozen(tonnes(1_050), vec![]), seized(500, 550))
                .approved(),
        ),
        ("an account", account_frozen(active()).controlled(lifted(vec![]), vec![])),
    ];
    for (case, story) in &stories {
        right(case, story);
    }
    let proceeds = enforcing().sale(21, sold(21)).paid(90_000, true, 79);
    let lines = vec![pot(102, CashPot::Proceeds, -90_000), pot(102, CashPot::Withdrawn, 90_000)];
    let auditor = right("taken", &proceeds.by(BANK, EventKind::ProceedsTaken {}, lines));
    assert_eq!(auditor.books.banks[&102].pot(CashPot::Proceeds), 0);
    assert_eq!(auditor.books.tonnes(SELLER, cea(), Pledged), 0);
}

#[test]
fn margin_is_called_and_cured_exactly_when_the_close_demands_it() {
    // 100 t at 40.00 are the line: 39.00 falls short, and 103 t of it do not.
    right("called", &margin_call());
    right("no call at the line", &active().closed_at(4_000));
    let story = margin_call().by(FIRM, add(3), taken(3));
    right("cured", &story.clone().and(FIRM, cured(3_900), vec![]));
    right("2 t are too few", &margin_call().by(FIRM, add(2), taken(2)));
    let now_ms = active().now_ms;
    let cases = [
        (
            "no call",
            active().closed_at(3_900).by(OFFICER, unrelated_event(), vec![]),
            "required follow-up event",
        ),
        (
            "a call at the line",
            active().closed_at(4_000).and("exchange/sh", called(4_000, now_ms), vec![]),
            "required follow-up event",
        ),
        (
            "no cure",
            story.clone().by(OFFICER, unrelated_event(), vec![]),
            "required follow-up event",
        ),
        (
            "a cure of too few tonnes",
            margin_call().by(FIRM, add(2), taken(2)).and(FIRM, cured(3_900), vec![]),
            "required follow-up event",
        ),
        (
            "another price",
            active().closed_at(3_900).and("exchange/sh", called(3_899, now_ms), vec![]),
            "last close",
        ),
        (
            "another deadline",
            active().closed_at(3_900).and("exchange/sh", called(3_900, now_ms + 1), vec![]),
            "deadline to cure the margin call",
        ),
    ];
    for (case, story, what) in &cases {
        caught(case, &story.steps, what);
    }
    let missing = audit(&active().closed_at(3_900).steps).expect("so far");
    assert!(missing.check_complete().is_err(), "the journal ends before the call");
}

#[test]
fn offers_keep_to_the_terms_that_are_possible() {
    type Change = fn(&mut PledgeTerms);
    let cases: [(&str, Change, &str); 10] = [
        ("another price", |t| t.reference_price_fen += 1, "last close"),
        ("another day", |t| t.reference_date = date(20_211_215), "day of the last close"),
        ("too much lent", |t| t.principal_fen = 215_501, "within the agreed loan-to-value ratio"),
        ("nothing lent", |t| t.principal_fen = 0, "principal is positive"),
        ("more than all", |t| t.loan_to_value_bp = 10_001, "loan-to-value ratio is from"),
        ("due today", |t| t.maturity = date(DAY), "maturity date is after today"),
        ("warning above", |t| t.warning_price_fen = 4_311, "in ascending order"),
        ("disposal above", |t| t.disposal_price_fen = 4_001, "in ascending order"),
        ("no disposal line", |t| t.disposal_price_fen = 0, "in ascending order"),
        ("no time to cure", |t| t.cure_period_ms = 0, "cure period is positive"),
    ];
    for (case, change, what) in cases {
        caught(case, &Story::new().by(FIRM, offer(change), taken(100)).steps, what);
    }
    let late = Story::new().now_ms + 12 * 24 * HOUR_MS;
    caught(
        "an old close",
        &Story::new().at(late).by(FIRM, offer(|_| {}), taken(100)).steps,
        "ten days",
    );
    let until = usable_until(20_220_629);
    let spoiled = Story::new().by(OFFICER, until, vec![]).by(FIRM, offer(|_| {}), taken(100));
    caught("an old vintage", &spoiled.steps, "usable until the loan matures");
    // Usable on the day of maturity, and not any more when it is overdue.
    let until = usable_until(20_220_701);
    let overdue = active().by(OFFICER, until, vec![]);
    let overdue = overdue.at(Story::new().now_ms + 220 * 24 * HOUR_MS);
    let other = EventKind::SubstitutionOffered { parties: parties(), other: other(90) };
    let way = moved(SELLER, Trading, Pledged, 90);
    let spoiled = overdue.by(FIRM, other, way);
    caught("an old vintage for an overdue loan", &spoiled.steps, "usable until the loan matures");
    caught("a number twice", &offered().by(FIRM, offer(|_| {}), taken(100)).steps, "new pledge");
    caught("by another", &Story::new().by(BANK, offer(|_| {}), taken(100)).steps, "acting party");
    caught("fewer held", &Story::new().by(FIRM, offer(|_| {}), taken(99)).steps, "postings");
    let elsewhere = moved(SELLER, Trading, Pledged, 100);
    caught("from elsewhere", &Story::new().by(FIRM, offer(|_| {}), elsewhere).steps, "postings");
}

#[test]
fn steps_of_a_pledge_out_of_order_are_caught() {
    const STATE: &str = "state of pledge 1";
    let later = offered().now_ms + HOUR_MS;
    let expired = || EventKind::PledgeExpired { parties: parties() };
    let stranger = PledgeParties { pledgee: 103, ..parties() };
    let lapsed = || offered().at(later);
    let back_to_trading = moved(SELLER, Pledged, Trading, 90);
    let cases = [
        ("active before it is accepted", offered().controlled(activate(), vec![]), STATE),
        ("accepted twice", accepted().by(BANK, accept(), vec![]), STATE),
        ("accepted late", lapsed().by(BANK, accept(), vec![]), "accepted before it expires"),
        ("accepted by another", offered().by("bank/103", accept(), vec![]), "acting party"),
        ("an unknown pledge", Story::new().by(BANK, accept(), vec![]), "pledge"),
        (
            "other parties",
            offered().by("bank/103", EventKind::PledgeAccepted { parties: stranger }, vec![]),
            "parties of pledge 1",
        ),
        (
            "expired early",
            offered().by("node/11", expired(), back(100)),
            "offer has reached its expiry time",
        ),
        ("expired once accepted", accepted().at(later).by("node/11", expired(), back(100)), STATE),
        (
            "declined by nobody",
            offered().by(OFFICER, EventKind::PledgeDeclined { parties: parties() }, back(100)).by(
                OFFICER,
                unrelated_event(),
                vec![],
            ),
            "required follow-up event",
        ),
        ("added before it is active", accepted().by(FIRM, add(5), taken(5)), STATE),
        (
            "released before it is active",
            accepted().by(BANK, release(100, 0, ""), back(100)),
            STATE,
        ),
        (
            "released by the pledgor",
            active().by(FIRM, release(100, 0, ""), back(100)),
            "acting party",
        ),
        (
            "more released",
            active().by(BANK, release(101, -1, ""), back(101)),
            "released quantity is at most",
        ),
        (
            "another rest",
            active().by(BANK, release(40, 61, ""), back(40)),
            "quantity that remains pledged",
        ),
        ("uncovered", active().by(BANK, release(60, 40, ""), back(60)), "still covers the loan"),
        (
            "released again",
            active().by(BANK, release(100, 0, ""), back(100)).by(BANK, release(1, -1, ""), back(1)),
            STATE,
        ),
        ("defaulted early", active().by(BANK, default(1), vec![]), "cure period has ended"),
        (
            "defaulted in the time to cure",
            margin_call().by(BANK, default(1), vec![]),
            "cure period has ended",
        ),
        ("defaulted by another", active().at(LATE_MS).by(FIRM, default(1), vec![]), "acting party"),
        ("enforced without default", active().controlled(enforce(), vec![]), STATE),
        ("sold without enforcement", active().sale(21, sold(21)), STATE),
        ("other tonnes too few", other_offered(40), "still covers the loan"),
        (
            "taken and not offered",
            active().by(BANK, substituted(), back(100)),
            "open offer of substitute collateral",
        ),
        (
            "taken late",
            other_offered(90).at(later).by(BANK, substituted(), back(100)),
            "accepted before it expires",
        ),
        (
            "ended by nobody",
            other_offered(90).by("node/11", other_ended(), back_to_trading).by(
                OFFICER,
                unrelated_event(),
                vec![],
            ),
            "required follow-up event",
        ),
        (
            "released beside other tonnes",
            other_offered(90).by(BANK, release(100, 0, ""), back(100)),
            "no open offer of substitute collateral",
        ),
    ];
    for (case, story, what) in &cases {
        caught(case, &story.steps, what);
    }
}

#[test]
fn what_needs_a_checker_is_approved_in_its_own_entry() {
    let order = || frozen(FreezeTarget::Account { account: SELLER }, vec![]);
    let defaulted = active().at(LATE_MS).by(BANK, default(90_000), vec![]);
    let alone = [
        ("activation", accepted().proposed().by(OFFICER, activate(), vec![])),
        ("enforcement", defaulted.proposed().by(OFFICER, enforce(), vec![])),
        ("a court's release", active().proposed().by(OFFICER, release(100, 0, "o"), back(100))),
        ("a freeze", active().proposed().by(OFFICER, order(), vec![])),
        (
            "the end of a freeze",
            account_frozen(active()).proposed().by(OFFICER, lifted(vec![]), vec![]),
        ),
        ("an execution", stayed().proposed().by(OFFICER, executed(1), to_buyer(5))),
    ];
    for (case, story) in &alone {
        right(case, &story.clone().approved());
        caught(
            case,
            &story.clone().and(OFFICER, unrelated_event(), vec![]).steps,
            "required follow-up event",
        );
        let approved = EventKind::Approved { proposal: story.proposals, maker: MAKER.to_owned() };
        let later = story.clone().by(OFFICER, approved, vec![]);
        caught(case, &later.steps, "log index of the required follow-up event");
        let unfinished = audit(&story.steps).expect("so far");
        assert!(unfinished.check_complete().is_err(), "{case}");
    }
}

#[test]
fn what_a_sale_brings_goes_to_the_pledgee_as_far_as_its_claim() {
    let wrong_bank = TradeLine { seller_bank: 103, ..sold(21) };
    let wrong_number = TradeLine { number: 22, ..sold(21) };
    let taken = vec![pot(102, CashPot::Proceeds, -1), pot(102, CashPot::Withdrawn, 1)];
    let cases = [
        (
            "too much",
            enforcing().sale(21, sold(21)).paid(90_001, true, 79),
            "proceeds due to the pledgee",
        ),
        (
            "too little",
            enforcing().sale(21, sold(21)).paid(89_999, true, 79),
            "proceeds due to the pledgee",
        ),
        (
            "not ended",
            enforcing().sale(21, sold(21)).paid(90_000, false, 0),
            "enforcement of the pledge is complete",
        ),
        ("the rest kept", enforcing().sale(21, sold(21)).paid(90_000, true, 0), "postings"),
        (
            "ended early",
            enforcing().sale(20, sold(20)).paid(86_200, true, 80),
            "enforcement of the pledge is complete",
        ),
        ("more sold than needed", enforcing().sale(22, sold(22)), "no larger than needed"),
        ("paid elsewhere", enforcing().sale(21, wrong_bank), "bank that receives the proceeds"),
        ("another trade", enforcing().sale(21, wrong_number), "required follow-up event"),
        (
            "fewer sold than taken",
            enforcing().sale(21, sold(20)),
            "quantity of the enforcement sale",
        ),
        (
            "more sold than taken",
            enforcing().sale(20, sold(21)),
            "quantity of the enforcement sale",
        ),
        ("paid without a sale", enforcing().paid(1, false, 0), "proceeds"),
        (
            "not paid",
            enforcing().sale(21, sold(21)).by(OFFICER, unrelated_event(), vec![]),
            "required follow-up event",
        ),
        (
            "taken before it is there",
            active().by(BANK, EventKind::ProceedsTaken {}, taken),
            "proceeds",
        ),
    ];
    for (case, story, what) in &cases {
        caught(case, &story.steps, what);
    }
}

#[test]
fn freezes_take_what_is_free_first_and_give_it_back() {
    let of_pledge =
        |account| court_order(1, account, FreezeTarget::Pledge { pledge: 1 }, vec![parties()]);
    right("a pledge", &active().controlled(of_pledge(SELLER), vec![]));
    let some = moved(SELLER, Trading, Frozen, 50);
    let to_trading = moved(SELLER, Registered, Trading, 1);
    let asked = set_aside(BUYER, 102, 1);
    let all = || frozen(tonnes(1_050), vec![parties()]);
    let cases = [
        (
            "an offer, not recognised",
            accepted().controlled(of_pledge(SELLER), vec![]),
            "frozen pledge is active",
        ),
        ("of another", active().controlled(of_pledge(BUYER), vec![]), "account of the freeze"),
        ("trading first", active().controlled(frozen(tonnes(50), vec![]), some), "postings"),
        ("less than there is", active().controlled(all(), seized(400, 599)), "postings"),
        (
            "no stay",
            active().controlled(frozen(tonnes(1_050), vec![]), seized(400, 600)),
            "pledges that the freeze blocks",
        ),
        (
            "out of reach",
            active().controlled(frozen(tonnes(1_101), vec![parties()]), seized(400, 600)),
            "enough allowances for the freeze",
        ),
        (
            "an offer left open",
            offered().controlled(frozen(tonnes(1_050), vec![]), seized(400, 600)),
            "which must end before the freeze",
        ),
        ("released", stayed().by(BANK, release(100, 0, ""), back(100)), "court freezes that block"),
        (
            "released by a court",
            stayed().controlled(release(100, 0, "order"), back(100)),
            "court freezes that block",
        ),
        (
            "enforced",
            stayed().at(LATE_MS).by(BANK, default(1), vec![]).controlled(enforce(), vec![]),
            "court freezes that block",
        ),
        (
            "sold",
            enforcing().controlled(of_pledge(SELLER), vec![]).sale(21, sold(21)),
            "court freezes that block",
        ),
        (
            "more given back",
            stayed().controlled(lifted(vec![parties()]), given_back(401, 599)),
            "postings",
        ),
        (
            "a stay left",
            stayed().controlled(lifted(vec![]), given_back(400, 600)),
            "pledges that the freeze blocked",
        ),
        ("lifted and not imposed", active().controlled(lifted(vec![]), vec![]), "freeze"),
        (
            "lifted twice",
            account_frozen(active())
                .controlled(lifted(vec![]), vec![])
                .controlled(lifted(vec![]), vec![]),
            "freeze",
        ),
        (
            "moved though frozen",
            account_frozen(active()).by(FIRM, EventKind::HoldingMoved {}, to_trading),
            "account 1 is frozen",
        ),
        (
            "withdrawn though frozen",
            Story::new().controlled(account_freeze(BUYER), vec![]).by(
                "firm/2",
                EventKind::WithdrawalRequested { withdrawal: 1 },
                asked,
            ),
            "account 2 is frozen",
        ),
        ("accepted though frozen", account_frozen(offered()).by(BANK, accept(), vec![]), "frozen"),
        ("added though frozen", account_frozen(active()).by(FIRM, add(5), taken(5)), "frozen"),
        (
            "activated though frozen",
            account_frozen(accepted()).controlled(activate(), vec![]),
            "frozen",
        ),
        (
            "sold though frozen",
            account_frozen(enforcing()).sale(21, sold(21)),
            "enough allowances and money",
        ),
    ];
    for (case, story, what) in &cases {
        caught(case, &story.steps, what);
    }
}

#[test]
fn a_court_takes_no_more_than_its_freeze_holds() {
    let two = || {
        let ten = moved(SELLER, Registered, Frozen, 10);
        let five = moved(SELLER, Registered, Frozen, 5);
        active()
            .controlled(frozen(tonnes(10), vec![]), ten)
            .controlled(second_freeze(tonnes(5)), five)
    };
    right("of two", &two().controlled(executed(1), to_buyer(10)));
    let to = |account, part, tonnes: i64| {
        vec![goods(SELLER, Frozen, -tonnes), goods(account, part, tonnes)]
    };
    let of_another = EventKind::FreezeExecuted {
        freeze: 1,
        account: BUYER,
        document: "order 3".to_owned(),
        document_sha256: [3; 32],
    };
    let without_document = EventKind::FreezeExecuted {
        freeze: 1,
        account: SELLER,
        document: " ".to_owned(),
        document_sha256: [3; 32],
    };
    let taken_back = || vec![goods(BUYER, Registered, -1), goods(SELLER, Frozen, 1)];
    let registered = Registered;
    let cases = [
        (
            "more than it holds",
            two().controlled(executed(1), to_buyer(11)),
            "than the freeze holds",
        ),
        (
            "the same tonnes twice",
            two().controlled(executed(1), to_buyer(10)).controlled(executed(1), to_buyer(1)),
            "than the freeze holds",
        ),
        ("no freeze", two().controlled(executed(3), to_buyer(1)), "freeze"),
        (
            "lifted before",
            stayed()
                .controlled(lifted(vec![parties()]), given_back(400, 600))
                .controlled(executed(1), to_buyer(1)),
            "freeze",
        ),
        (
            "of an account",
            account_frozen(active()).controlled(executed(1), to_buyer(1)),
            "target of the freeze",
        ),
        (
            "of another",
            two().controlled(of_another, to_buyer(1)),
            "account whose frozen allowances",
        ),
        (
            "to the holder",
            two().controlled(executed(1), to(SELLER, registered, 1)),
            "receiver differs",
        ),
        ("to nobody", two().controlled(executed(1), to(99, registered, 1)), "account"),
        ("into trading", two().controlled(executed(1), to(BUYER, Trading, 1)), "postings"),
        ("nothing", two().controlled(executed(1), vec![]), "postings"),
        ("backwards", two().controlled(executed(1), taken_back()), "receiver differs"),
        (
            "less than nothing",
            two().controlled(executed(1), to_buyer(-1)),
            "the court transfers is positive",
        ),
        (
            "without a document",
            two().controlled(without_document, to_buyer(1)),
            "document is missing",
        ),
        (
            "lifted with what was taken",
            stayed()
                .controlled(executed(1), to_buyer(300))
                .controlled(lifted(vec![parties()]), given_back(400, 600)),
            "postings",
        ),
        (
            "trading taken first",
            stayed()
                .controlled(executed(1), to_buyer(300))
                .controlled(lifted(vec![parties()]), given_back(400, 300)),
            "postings",
        ),
    ];
    for (case, story, what) in &cases {
        caught(case, &story.steps, what);
    }
}

#[test]
fn a_trade_is_held_for_what_stands_in_its_way() {
    let short = |story: &Story, tonnes| {
        let auditor = right("a story", story);
        auditor.books.short_leg(&TradeLine { price_fen: 1, ..sold(tonnes) })
    };
    assert_eq!(short(&active(), 600), None);
    assert_eq!(short(&active(), 700), Some(TradeStatus::HeldForPledge));
    assert_eq!(short(&active(), 701), Some(TradeStatus::HeldForGoods));
    assert_eq!(short(&stayed(), 100), Some(TradeStatus::HeldForPledge));
    assert_eq!(short(&stayed(), 1_000), Some(TradeStatus::HeldForFreeze));
    assert_eq!(short(&stayed(), 1_001), Some(TradeStatus::HeldForGoods));
    assert_eq!(short(&account_frozen(active()), 1), Some(TradeStatus::HeldForFreeze));
}

/// Offered for three days; the loan is due on the next one.
fn offered_for_short_loan(version: u32) -> Story {
    let mut offer = offer(|terms| terms.maturity = date(OPEN_DAY));
    let EventKind::PledgeProposed { expires_at_ms, .. } = &mut offer else { unreachable!() };
    *expires_at_ms += 71 * HOUR_MS;
    Story::under(version).by(FIRM, offer, taken(100))
}

#[test]
fn no_pledge_begins_after_its_loans_maturity_since_the_fourth_version() {
    let overdue = date(20_211_218).midnight_ms();
    let begins: [fn(u32, i64) -> Story; 2] = [
        |version, at_ms| offered_for_short_loan(version).at(at_ms).by(BANK, accept(), vec![]),
        |version, at_ms| {
            let accepted = offered_for_short_loan(version).by(BANK, accept(), vec![]);
            accepted.at(at_ms).controlled(activate(), vec![])
        },
    ];
    for begun in begins {
        audit(&begun(3, overdue).steps).expect("right before");
        caught("too late", &begun(4, overdue).steps, "by the loan's maturity date");
        audit(&begun(4, overdue - 1).steps).expect("on the day of maturity");
    }
}
