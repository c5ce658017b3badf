//! Repos: both legs as the contract says, once, and in time.

use super::super::*;
use crate::journal::code::{CashPot, PositionPart};
use crate::tests::fixture::*;

/// What happened, its postings, who did it, and when behind the life, ms.
type Deed = (EventKind, Vec<Posting>, &'static str, i64);

/// 10 t of the buyer's own, back the next day within six hours.
pub(super) fn terms() -> RepoTerms {
    RepoTerms {
        seller: SELLER,
        buyer: BUYER,
        seller_bank: 103,
        buyer_bank: 102,
        instrument: cea(),
        tonnes: 10,
        opening_price_fen: 4_000,
        return_price_fen: 4_100,
        return_date: date(20_211_217),
        grace_ms: DAY_MS / 4,
    }
}

fn leg(giver: (u64, u64), taker: (u64, u64), fen: i64) -> Vec<Posting> {
    let ((giver, giver_bank), (taker, taker_bank)) = (giver, taker);
    vec![
        goods(giver, PositionPart::Trading, -10),
        goods(taker, PositionPart::Trading, 10),
        cash(taker, taker_bank, -fen),
        cash(giver, giver_bank, fen),
        pot(taker_bank, CashPot::Interbank, fen),
        pot(giver_bank, CashPot::Interbank, -fen),
    ]
}

pub(super) fn opening() -> Vec<Posting> {
    leg((SELLER, 103), (BUYER, 102), 40_000)
}

fn returning() -> Vec<Posting> {
    leg((BUYER, 102), (SELLER, 103), 41_000)
}

fn end() -> i64 {
    last_event(&life()).ledger_time_ms
}

/// From the end of the life to the beginning of the return date.
fn due() -> i64 {
    1_639_670_400_000 - end()
}

fn proposed() -> Deed {
    let (terms, expires_at_ms) = (terms(), end() + 1_000);
    (EventKind::RepoProposed { repo: 1, terms, expires_at_ms }, vec![], "firm/1", 0)
}

const PARTIES: (u64, u64) = (SELLER, BUYER);

fn opened() -> Deed {
    let (seller, buyer) = PARTIES;
    (EventKind::RepoOpened { repo: 1, seller, buyer }, opening(), "firm/2", 1)
}

fn returned(at: i64) -> Deed {
    let (seller, buyer) = PARTIES;
    (EventKind::RepoReturned { repo: 1, seller, buyer }, returning(), "firm/2", at)
}

fn missed(reason: Shortage, at: i64) -> Deed {
    let (seller, buyer) = PARTIES;
    (EventKind::RepoReturnMissed { repo: 1, seller, buyer, reason }, vec![], "node/11", at)
}

fn failed(reason: Shortage, at: i64) -> Deed {
    let (seller, buyer) = PARTIES;
    (EventKind::RepoFailed { repo: 1, seller, buyer, reason }, vec![], "node/11", at)
}

fn declined(actor: &'static str) -> Deed {
    let ((seller, buyer), reason) = (PARTIES, "no".to_owned());
    (EventKind::RepoDeclined { repo: 1, seller, buyer, reason }, vec![], actor, 1)
}

fn expired(at: i64) -> Deed {
    let (seller, buyer) = PARTIES;
    (EventKind::RepoExpired { repo: 1, seller, buyer }, vec![], "node/11", at)
}

/// The buyer moves its tonnes out of reach.
fn disposed() -> Deed {
    let (from, to) = (PositionPart::Trading, PositionPart::Registered);
    let all =
        audit(&then(&[proposed(), opened()])).expect("right").books.tonnes(BUYER, cea(), from);
    (EventKind::HoldingMoved {}, moved(BUYER, from, to, all), "firm/2", 2)
}

/// A court freezes the seller.
fn frozen(at: i64) -> Vec<Deed> {
    vec![
        (proposal_of(5), vec![], MAKER, at),
        (account_freeze(SELLER), vec![], OFFICER, at),
        (approval_of(5), vec![], OFFICER, at),
    ]
}

/// The life with these events behind it.
fn then(deeds: &[Deed]) -> Vec<Step> {
    after(life(), deeds)
}

fn after(mut steps: Vec<Step>, deeds: &[Deed]) -> Vec<Step> {
    for (what, postings, actor, at) in deeds.iter().cloned() {
        let last = last_event(&steps);
        let log_index = last.log_index + u64::from(!matches!(what, EventKind::Approved { .. }));
        add_event(&mut steps, (log_index, end() + at, actor), what, postings);
    }
    steps
}

#[test]
fn repos_return_fail_or_never_open() {
    let over = due() + DAY_MS / 4;
    let rows: [&[Deed]; 6] = [
        &[proposed(), opened(), returned(due())],
        &[proposed(), opened(), disposed(), missed(Shortage::Goods, due())],
        &[
            proposed(),
            opened(),
            disposed(),
            missed(Shortage::Goods, due()),
            failed(Shortage::Goods, over),
        ],
        &[proposed(), declined("firm/1")],
        &[proposed(), declined("firm/2")],
        &[proposed(), expired(1_000)],
    ];
    for deeds in rows {
        audit(&then(deeds)).expect("all of it is due");
    }
}

#[test]
fn repos_that_cannot_be_are_caught() {
    let by = |actor, (what, postings, _, at): Deed| (what, postings, actor, at);
    let posting = |postings, (what, _, actor, at): Deed| (what, postings, actor, at);
    let bad_terms = |change: fn(&mut RepoTerms)| {
        let mut terms = terms();
        change(&mut terms);
        (EventKind::RepoProposed { repo: 1, terms, expires_at_ms: end() + 1 }, vec![], "firm/1", 0)
    };
    let half = opening().into_iter().take(4).collect();
    let over = due() + DAY_MS / 4;
    let rows: [(&str, Vec<Deed>, &str); 18] = [
        (
            "of a frozen seller",
            [vec![proposed()], frozen(0), vec![opened()]].concat(),
            "enough allowances and money",
        ),
        (
            "back to a frozen seller",
            [vec![proposed(), opened()], frozen(1), vec![returned(due())]].concat(),
            "enough allowances and money",
        ),
        ("offered by the buyer", vec![by("firm/2", proposed())], "actor"),
        ("with oneself", vec![bad_terms(|t| t.buyer = SELLER)], "seller and buyer differ"),
        ("of nothing", vec![bad_terms(|t| t.tonnes = 0)], "positive"),
        ("in the past", vec![bad_terms(|t| t.return_date = date(20_211_215))], "is in the future"),
        ("a number again", vec![proposed(), proposed()], "number of a new repo"),
        ("opened by the seller", vec![proposed(), by("firm/1", opened())], "actor"),
        ("opened without an offer", vec![opened()], "repo"),
        ("opened twice", vec![proposed(), opened(), opened()], "state of repo 1"),
        (
            "tonnes without a leg between banks",
            vec![proposed(), posting(half, opened())],
            "postings at bank 102",
        ),
        ("another price", vec![proposed(), posting(returning(), opened())], "postings of repo 1"),
        ("back too early", vec![proposed(), opened(), returned(due() - 1)], "due"),
        ("back twice", vec![proposed(), opened(), returned(due()), returned(due())], "state"),
        (
            "missed with all there",
            vec![proposed(), opened(), missed(Shortage::Goods, due())],
            "cannot be returned",
        ),
        (
            "failed within its grace",
            vec![proposed(), opened(), disposed(), failed(Shortage::Goods, over - 1)],
            "grace period of repo 1 has ended",
        ),
        ("declined by a stranger", vec![proposed(), declined("firm/3")], "actor"),
        ("over too early", vec![proposed(), expired(999)], "repo 1 has reached its expiry time"),
    ];
    for (case, deeds, what) in rows {
        caught(case, &then(&deeds), what);
    }
}

#[test]
fn a_repo_does_not_open_after_its_return_fell_due_since_the_fourth_version() {
    let opened_at = |version, offered_at, at| {
        let ((proposed, ..), (opened, postings, buyer, _)) = (proposed(), opened());
        let EventKind::RepoProposed { repo, terms, .. } = proposed else { unreachable!() };
        let expires_at_ms = end() + DAY_MS;
        let offer = EventKind::RepoProposed { repo, terms, expires_at_ms };
        let deeds = [(offer, vec![], "firm/1", offered_at), (opened, postings, buyer, at)];
        after(life_under(version), &deeds)
    };
    audit(&opened_at(3, 0, due())).expect("right before");
    caught("too late", &opened_at(4, 0, due()), "fell due before the offer was accepted");
    audit(&opened_at(4, 0, due() - 1)).expect("in time");
    audit(&opened_at(4, due(), due() + 1)).expect("agreed on when it was due already");
}

#[test]
fn no_repo_is_made_while_they_are_switched_off() {
    use set;
    let under_7 = || life_under(7);
    let switched = |steps, number, value, from| {
        after_changes(steps, &[set(number, ParameterName::Repos, "", value, from)])
    };
    let off = |steps| switched(steps, 1, "off", DAY);
    caught("offered", &after(off(under_7()), &[proposed()]), "switched off");
    let on_offer = after(under_7(), &[proposed()]);
    caught("opened", &after(off(on_offer), &[opened()]), "switched off");
    let open = after(under_7(), &[proposed(), opened()]);
    audit(&after(off(open), &[returned(due())])).expect("an open one is returned");
    let on_again = switched(off(under_7()), 2, "on", DAY);
    audit(&after(on_again, &[proposed(), opened()])).expect("the later entry counts");
    let from_tomorrow = switched(under_7(), 1, "off", DAY + 1);
    audit(&after(from_tomorrow, &[proposed(), opened()])).expect("it has not begun");
}
