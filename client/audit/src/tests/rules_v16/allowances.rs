//! Reversals of allocations, recalls, surrenders and taken locks.

use registry_proto::registry::{Allocation, LockState, SurrenderState};

use super::controls::recall as claim;
use super::*;
use crate::tests::account_lifecycle::stories::surrendered;
use crate::tests::compliance::{approved, corrected, declined, recalled};
use crate::tests::dated_parameters::assert_listed;
use crate::tests::entrusted::entrusted;
use crate::tests::rules_v9::locks;
use crate::tests::{help, rules_v15 as files};
use crate::{AllocationKind, ComplianceStep, GoodsPot, HolderKind, LockParties};

const FOLLOW_UP: &str = "required follow-up event";
const MISMATCH: &str = "matches the reversal";

/// Reverses the last event of a story that has postings.
pub(super) fn reversal(booked: &[Entry], follow_ups: &[EventKind]) -> Entry {
    let last = story(16, booked).into_iter().rfind(|step| !step.event.postings.is_empty());
    let mut booking = last.expect("a booking").event;
    for posting in &mut booking.postings {
        if let Posting::Goods { tonnes, .. } | Posting::GoodsPot { tonnes, .. } = posting {
            *tonnes = -*tonnes;
        }
    }
    let what = EventKind::Reversed { reversed: booking.number, document: document() };
    let changes = follow_ups.iter().map(|it| (it.clone(), vec![]));
    changes.fold(officers((what, booking.postings)), Entry::and)
}

fn undone(booked: &[Entry], follow_ups: &[EventKind]) -> Vec<Entry> {
    all![booked.to_vec(), reversal(booked, follow_ups)]
}

pub(super) fn negative(allocation: u64, reversed: u64, pending_recall: i64) -> EventKind {
    EventKind::AllocationReversed { allocation, reversed, account: SELLER, pending_recall }
}

fn unsurrendered(surrender: u64, tonnes: i64, is_pending: bool) -> EventKind {
    EventKind::SurrenderReversed { surrender, account: SELLER, year: 2020, tonnes, is_pending }
}

fn relocked(lock: u64, house: u64, left: i64) -> EventKind {
    EventKind::LockRestored { parties: LockParties { lock, holder: SELLER, house }, left }
}

pub(super) fn allocated(allocation: u64, tonnes: i64) -> Entry {
    officers(files::pre_allocated(allocation, tonnes))
}

fn met() -> Vec<Entry> {
    vec![surrendered(1, 1_000), alone(PROVINCE, approved(1, cea(), 1_000))]
}

fn with_true_up() -> Vec<Entry> {
    vec![surrendered(1, 700), officers(entrusted(2, [500, 300], 1).1)]
}

fn taken(tonnes: i64) -> Vec<Entry> {
    vec![locks::offered(), locks::accepted(), locks::taken(LOADED, tonnes, 100 - tonnes)]
}

fn activation() -> Entry {
    let note = "version 16: decision 7";
    officers((cluster_changed(crate::ClusterChange::RulesActivated, 0, "", note), vec![]))
}

/// Appends a compliance file. Its builder numbers the events of a story under version 15.
pub(super) fn filed(
    before: &[Entry],
    step: ComplianceStep,
    tonnes: i64,
    effects: Vec<Change>,
) -> Vec<Entry> {
    let file = files::file(step, files::row(tonnes), effects);
    file.after(&all![activation(), before.to_vec()]).split_off(1)
}

/// Returns each kind of booking with the events that follow its reversal.
fn cases() -> Vec<(Vec<Entry>, Vec<EventKind>)> {
    let helped = [help::asked(1), help::given(1), help::accepted(1)];
    let helped = helped.map(|(actor, change, _)| alone(actor, change));
    vec![
        (vec![allocated(1, 100)], vec![negative(2, 1, 0)]),
        (vec![officers(recalled(1, 40))], vec![negative(2, 1, 0)]),
        (met(), vec![unsurrendered(1, 1_000, true)]),
        (helped.to_vec(), vec![unsurrendered(1, 200, true)]),
        (vec![officers(entrusted(1, [600, 600], 0).1)], vec![unsurrendered(1, 600, false)]),
        (with_true_up(), vec![unsurrendered(2, 300, false), negative(2, 1, 0)]),
        (taken(30), vec![relocked(1, BUYER, 100)]),
        (taken(100), vec![relocked(1, BUYER, 100)]),
    ]
}

#[test]
fn a_booking_is_reversed_once_with_opposite_postings_and_its_follow_up_events() {
    for (booked, follow_ups) in cases() {
        let right = reversal(&booked, &follow_ups);
        sound(&all![booked, right]);
        forged(&all![booked, right, right], "was reversed before");
        forged(&all![booked, right.clone().by(OFFICER)], "Approval");
        let (last, others) = follow_ups.split_last().expect("an event");
        forged(&undone(&booked, others), "Restoration");
        forged(&all![booked, plain(last.clone())], NO_CAUSE);
        let mut reordered = right;
        reordered.events[0].1.reverse();
        forged(&all![booked, reordered], "postings that reverse");
    }
}

#[test]
fn a_follow_up_event_states_the_figures_of_its_record() {
    let twice = || vec![allocated(1, 100), allocated(2, 100)];
    for (booked, follow_up, finding) in [
        (twice(), negative(3, 1, 0), FOLLOW_UP),
        (twice(), negative(4, 2, 0), "number of a new allocation"),
        (twice(), negative(3, 2, 1), "still to be recalled"),
        (met(), unsurrendered(1, 999, true), FOLLOW_UP),
        (met(), unsurrendered(1, 1_000, false), MISMATCH),
        (with_true_up(), unsurrendered(2, 300, true), MISMATCH),
        (taken(30), relocked(1, BUYER, 30), "remains in lock 1"),
        (taken(100), relocked(1, LOADED, 100), MISMATCH),
        (vec![locks::offered()], relocked(1, BUYER, 100), "a booking that can be reversed"),
    ] {
        forged(&undone(&booked, &[follow_up]), finding);
    }
}

#[test]
fn a_reversed_allocation_frees_its_document_and_leaves_a_negative_entry() {
    let booked = [strict(), allocated(1, 100)];
    let back = reversal(&booked, &[negative(2, 1, 0)]).later(5);
    let lists = sound(&all![booked.to_vec(), back, allocated(3, 100)]).lists;
    let first = lists.allocation(1).expect("a row").clone();
    let decided_at_ms = first.decided_at_ms + 5;
    let entry = Allocation { allocation_id: 2, quantity_tco2e: -100, decided_at_ms, ..first };
    assert_eq!(lists.allocation(2), Some(&entry));
    forged(&all![booked.to_vec(), frozen(SELLER), back], "account 1 is frozen");
    sound(&all![booked.to_vec(), frozen(POOR), back]);
}

#[test]
fn reversed_entries_do_not_count_for_the_limit_or_block_a_reversal() {
    let share = row(1, ParameterName::PreAllocationShare, "2020", "50");
    let given = all![share, alone(OFFICER, emitted(2, 2019, 200)), allocated(1, 60)];
    let booked = all![given, officers(recalled(2, 90))];
    forged(&all![booked, reversal(&given, &[negative(3, 1, 0)])], "a recall followed");
    let restored = undone(&booked, &[negative(3, 2, 0)]);
    sound(&all![restored, allocated(4, 40)]);
    forged(&all![restored, allocated(4, 41)], "at most 100");
    sound(&all![restored, reversal(&given, &[negative(4, 1, 0)]), allocated(5, 100)]);
}

#[test]
fn only_a_single_recall_under_version_16_becomes_pending_again() {
    let booked = all![claim(SELLER, 30, vec![]), officers(recalled(1, 40))];
    assert!(sound(&undone(&booked, &[negative(2, 1, 30)])).compliance.has_pending_recall(SELLER));
    forged(&undone(&booked, &[negative(2, 1, 40)]), "still to be recalled");

    let reversed = story(15, &booked).len() as u64 - 1;
    let mut back = reversal(&booked, &[negative(2, 1, 0)]);
    back.events[0].0 = EventKind::Reversed { reversed, document: document() };
    sound_under(15, &all![booked, activation(), back]);
    forged_under(15, &all![booked, back], "a booking that can be reversed");

    let (account, instrument, document) = (SELLER, cea(), files::DOCUMENT.into());
    let effects = vec![
        (files::allocated(2, AllocationKind::Recall, SELLER, 40).0, recalled(2, 40).1),
        (EventKind::PendingRecallSet { account, instrument, tonnes: 30, document }, vec![]),
        files::finalized(30),
    ];
    let before = [allocated(1, 100), claim(SELLER, 30, vec![])];
    let by_file = filed(&before, ComplianceStep::FinalAllocation, 30, effects);
    sound(&undone(&by_file, &[negative(3, 2, 30)]));
}

#[test]
fn a_reversed_surrender_awaits_a_new_decision_and_keeps_its_application_time() {
    let back = reversal(&met(), &[unsurrendered(1, 1_000, true)]);
    let pending = all![met(), back.later(60 * DAY_MS)];
    assert_listed(&story(16, &pending), 0, 1_000);
    assert_eq!(sound(&pending).lists.surrender(1), sound(&met()[..1]).lists.surrender(1));
    assert_listed(&story(16, &all![pending, met()[1]]), 1_000, 0);
    assert_listed(&story(16, &all![pending, alone(PROVINCE, declined(1, 1_000))]), 0, 0);
}

#[test]
fn a_reversed_entrusted_surrender_is_neither_surrendered_nor_allocated() {
    let entries = undone(&with_true_up(), &[unsurrendered(2, 300, false), negative(2, 1, 0)]);
    assert_listed(&story(16, &entries), 0, 700);
    let effects = vec![files::pre_allocated(3, 100)];
    let lists = sound(&filed(&entries, ComplianceStep::PreAllocation, 100, effects)).lists;
    let listed = lists.surrender(2).expect("a row");
    assert_eq!((listed.state(), listed.quantity_tco2e), (SurrenderState::Approved, 0));
}

#[test]
fn a_returned_excess_or_a_certificate_makes_a_surrender_final() {
    let back = reversal(&met(), &[unsurrendered(1, 1_000, true)]);
    let what = EventKind::ExcessReturned { surrender: 1, account: SELLER, document: document() };
    let returned = officers((what, retired(SELLER, GoodsPot::Surrendered, -1)));
    // The second surrender refills the control account, which would otherwise be overdrawn.
    let second = all![surrendered(2, 1), alone(PROVINCE, approved(2, cea(), 1))];
    let excess = all![officers(corrected(2, 1, 999)), returned, officers(corrected(3, 2, 1_000))];
    forged(&all![met(), excess, second, back], "quantity returned from surrender 1");

    let certificate = EventKind::ComplianceCertificateIssued {
        account: SELLER,
        year: 2020,
        obligation: 1_000,
        in_time: 1_000,
        document: files::DOCUMENT.into(),
    };
    let certified = filed(&met(), ComplianceStep::Certificates, 1_000, vec![(certificate, vec![])]);
    forged(&all![certified, back], "has a compliance certificate");
}

#[test]
fn an_ended_lock_is_accepted_again_unless_its_clearing_house_is_closed() {
    let restored = undone(&taken(100), &[relocked(1, BUYER, 100)]);
    let lists = sound(&all![restored, locks::taken(BUYER, 10, 90)]).lists;
    let lock = lists.lock(1).expect("a row");
    assert_eq!((lock.state(), lock.quantity_tco2e, lock.taken_tco2e), (LockState::Locked, 90, 10));

    let parties = LockParties { lock: 1, holder: SELLER, house: NEW };
    let mut taking = locks::taken(LOADED, 100, 0).by("clearing/6");
    taking.events[0].0 = EventKind::LockTaken { parties, left: 0, document: document() };
    let accepted = plain(EventKind::LockAccepted { parties }).by("clearing/6");
    let ended = all![opened(HolderKind::Institution), locks::offer_of(parties), accepted, taking];
    forged(&undone(&all![ended, closed(NEW)], &[relocked(1, NEW, 100)]), "that is not closed");
}

#[test]
fn a_later_or_pending_recall_blocks_the_reversal_of_an_entrusted_surrender() {
    let booked = all![officers(recalled(1, 5)), officers(entrusted(1, [600, 600], 0).1).later(5)];
    let back = reversal(&booked, &[unsurrendered(1, 600, false)]);
    sound(&all![booked, back]);
    forged(&all![booked, officers(recalled(2, 40)), back], "a recall followed surrender 1");
    forged(&all![booked, claim(SELLER, 30, vec![]), back], "has a pending recall");
}

#[test]
fn no_certificate_states_a_surrender_of_zero_tonnes() {
    let booked = [officers(entrusted(1, [600, 600], 0).1)];
    let emptied = undone(&booked, &[unsurrendered(1, 600, false)]);
    let (uscc, name) = (format!("91330100799655058{SELLER}"), format!("Firm {SELLER}"));
    let of_surrender = EventKind::SurrenderCertified {
        account: SELLER,
        uscc: uscc.clone(),
        name: name.clone(),
        surrender: 1,
        year: 2020,
        instrument: cea(),
        tonnes: 0,
        approved_at_ms: sound(&emptied).lists.surrender(1).expect("a row").decided_at_ms,
    };
    forged(&all![emptied, plain(of_surrender)], "surrender has a quantity");

    let of_year = |surrendered| {
        let (uscc, name) = (uscc.clone(), name.clone());
        plain(EventKind::ComplianceCertified {
            account: SELLER,
            uscc,
            name,
            year: 2020,
            verified: 0,
            surrendered,
            in_time: 0,
        })
    };
    let exempt = all![emptied, officers(corrected(2, 1, 0))];
    sound(&all![exempt, of_year(vec![])]);
    forged(&all![exempt, of_year(vec![(cea(), 0)])], "surrenders stated");
}

#[test]
fn an_undertaking_is_not_due_once_every_allocation_after_it_is_reversed() {
    let made = all![allocated(1, 100), files::undertakings::made()];
    let (undertaking, reason) = (last_event(&story(16, &made)).number, "PRICE_STALE".into());
    let attempt = EventKind::UndertakingPostponed { undertaking, account: SELLER, reason };
    let attempt = plain(attempt).by("node/11");
    let once = all![made, allocated(2, 5)];
    sound(&all![undone(&all![once, allocated(3, 6)], &[negative(4, 3, 0)]), attempt]);
    forged(&all![undone(&once, &[negative(3, 2, 0)]), attempt], "allocated after the undertaking");
}
