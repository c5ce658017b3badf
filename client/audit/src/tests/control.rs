//! Maker-checker: what needs a checker is approved in its own log entry by another officer.

use super::super::*;
use super::{compliance, inclusive};
use crate::tests::fixture::*;

const FIRST: u64 = 5;

/// The life, and then a proposal of somebody.
fn proposed_by(maker: &str, proposal: u64) -> Vec<Step> {
    let mut steps = life();
    let last = last_event(&steps);
    let entry = (last.log_index + 1, last.ledger_time_ms, maker);
    add_event(&mut steps, entry, proposal_of(proposal), vec![]);
    steps
}

/// The proposal of an officer, and then another event.
fn then(actor: &str, what: EventKind) -> Vec<Step> {
    let mut steps = proposed_by(MAKER, FIRST);
    add_entry(&mut steps, actor, what, vec![], 0);
    steps
}

/// An issuance that somebody approves as a proposal of somebody.
fn approval(mut steps: Vec<Step>, actor: &str, what: EventKind, later_ms: i64) -> Vec<Step> {
    let last = last_event(&steps);
    let entry = (last.log_index + 1, last.ledger_time_ms + later_ms, actor);
    let (issued, postings) = issue(SELLER, 1, "letter");
    add_event(&mut steps, entry, issued, postings);
    add_event(&mut steps, entry, what, vec![]);
    steps
}

#[test]
fn a_checker_approves_once_and_in_time() {
    let waiting = || proposed_by(MAKER, FIRST);
    let declined = || EventKind::Declined { proposal: FIRST, reason: "no".to_owned() };
    let of_another = EventKind::Approved { proposal: FIRST, maker: "x".to_owned() };
    let by_firm = EventKind::Approved { proposal: FIRST, maker: "firm/1".to_owned() };
    let twice = approval(
        approval(waiting(), OFFICER, approval_of(FIRST), 0),
        OFFICER,
        approval_of(FIRST),
        0,
    );
    let right = approval(waiting(), OFFICER, approval_of(FIRST), 0);
    audit(&right).expect("two officers");
    let cases = [
        ("a number twice", then(MAKER, proposal_of(FIRST)), "number of a new proposal"),
        ("a number too high", proposed_by(MAKER, FIRST + 1), "number of a new proposal"),
        ("nothing open", approval(waiting(), OFFICER, approval_of(FIRST + 1), 0), "proposal"),
        ("approved twice", twice, "proposal: expected an open proposal"),
        (
            "by its maker",
            approval(waiting(), MAKER, approval_of(FIRST), 0),
            "checker of the operation",
        ),
        (
            "by no officer",
            approval(waiting(), "firm/1", approval_of(FIRST), 0),
            "checker of the operation",
        ),
        (
            "of no officer",
            approval(proposed_by("firm/1", FIRST), OFFICER, by_firm, 0),
            "maker of the operation",
        ),
        ("declined by its maker", then(MAKER, declined()), "checker of the operation"),
        ("of another maker", approval(waiting(), OFFICER, of_another, 0), "maker of proposal 5"),
        (
            "late",
            approval(waiting(), OFFICER, approval_of(FIRST), 100 * HOUR_MS),
            "time of the decision on the proposal",
        ),
        (
            "withdrawn by another",
            then(OFFICER, EventKind::ProposalWithdrawn { proposal: FIRST }),
            "identity that withdraws proposal 5",
        ),
        (
            "expired early",
            then(OFFICER, EventKind::ProposalExpired { proposal: FIRST }),
            "proposal 5 has reached its expiry time",
        ),
        ("nothing approved", then(OFFICER, approval_of(FIRST)), "event before an approval"),
    ];
    all_caught(&cases);
}

#[test]
fn operators_may_approve_what_stands_already() {
    let approved_by = |maker: &str, checker| {
        let mut steps = proposed_by(maker, FIRST);
        let approved = EventKind::Approved { proposal: FIRST, maker: maker.to_owned() };
        add_entry(&mut steps, checker, approved, vec![], 0);
        steps
    };
    let auditor = audit(&approved_by(OPERATORS[0], OPERATORS[1])).expect("nothing changed");
    auditor.check_complete().expect("nothing follows");
    caught("alone", &approved_by(OPERATORS[0], OPERATORS[0]), "checker of the operation");
    caught("an officer's", &approved_by(MAKER, OPERATORS[0]), "event before an approval");
    caught("by an officer", &approved_by(OPERATORS[0], OFFICER), "event before an approval");
}

/// Lives that end with an event that needs a checker and its approval. Pledges
/// and freezes have tests of their own.
fn controlled() -> Vec<(&'static str, Vec<Step>)> {
    let until = |nth, kind| {
        let mut steps = life();
        steps.truncate(place_of(&steps, kind, nth) + 2);
        steps
    };
    let mut lives = vec![
        ("a book loading", until(0, "AccountsLoaded")),
        ("an issuance", until(0, "Issued")),
        ("a suspension", until(0, "DaySuspended")),
        ("a resumption", until(0, "DayResumed")),
        ("the reserve", reserve_used()),
        ("a quota", inclusive::first_quota()),
    ];
    lives.extend(compliance::controlled());
    lives
}

/// Trade 3 delivers with the reserve of its buyer's bank.
fn reserve_used() -> Vec<Step> {
    let mut steps = life();
    steps.truncate(place_of(&steps, "HeldTradesTried", 0) + 1);
    let funded = vec![pot(102, CashPot::Reserve, 500_000), pot(102, CashPot::Deposited, -500_000)];
    let document = || "letter".to_owned();
    add_entry(&mut steps, OFFICER, EventKind::ReserveFunded { document: document() }, funded, 0);
    let lent = vec![pot(102, CashPot::Reserve, -430_600), cash(POOR, 102, 430_600)];
    let (date, document) = (date(DAY), document());
    let used = EventKind::ReserveUsed { date, trade: 3, claim_fen: 430_600, document };
    add_entry(&mut steps, OFFICER, used, lent, 0);
    steps
}

#[test]
fn what_needs_a_checker_is_approved_in_its_own_entry() {
    for (case, steps) in controlled() {
        audit(&steps).unwrap_or_else(|finding| panic!("{case}: {finding}"));
        let (approval, so_far) = steps.split_last().expect("a life");
        let unfinished = audit(so_far).expect("so far");
        assert!(unfinished.check_complete().is_err(), "{case}");

        let mut alone = so_far.to_vec();
        let last = alone.last().expect("a life").event.clone();
        let entry = (last.log_index, last.ledger_time_ms, OFFICER);
        add_event(&mut alone, entry, unrelated_event(), vec![]);
        caught(case, &alone, "required follow-up event: expected Approval");

        let mut later = steps.clone();
        later.last_mut().expect("a life").event.log_index += 1;
        caught(case, &later, "log index of the required follow-up event");

        let mut by_another = steps.clone();
        by_another.last_mut().expect("a life").event.actor = "registry/officer-3".to_owned();
        caught(case, &by_another, "actor of the required follow-up event");

        let mut by_maker = steps.clone();
        for step in by_maker.iter_mut().rev().take(2) {
            step.event.actor = MAKER.to_owned();
        }
        assert_eq!(approval.event.what.name(), "Approved", "{case}");
        caught(case, &by_maker, "checker of the operation");
    }
}

#[test]
fn a_province_may_propose_what_it_allocates_and_nothing_else() {
    let by_province = |case: &str, maker: &str| {
        let mut steps = compliance::controlled().into_iter().find(|(of, _)| *of == case);
        let (_, steps) = steps.as_mut().expect("a case of compliance");
        let count = steps.len();
        steps[count - 3].event.actor = maker.to_owned();
        let last = &mut steps[count - 1].event;
        let EventKind::Approved { proposal, .. } = last.what else { panic!("{case} is approved") };
        last.what = EventKind::Approved { proposal, maker: maker.to_owned() };
        steps.clone()
    };
    audit(&by_province("an allocation", "province/42")).expect("its own tonnes");
    caught("another's", &by_province("an allocation", "province/31"), "maker of the operation");
    caught("a recall", &by_province("a recall", "province/42"), "maker of the operation");
    caught("a transfer", &by_province("a transfer", "province/42"), "maker of the operation");
}
