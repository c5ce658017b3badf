//! Allocations, recalls, surrenders and takings of locks can be reversed.

use registry_ledger::ObligationStatus::{InArrears, Met, Open};
use registry_ledger::{
    AccountId, Command, EntryFilter, LockState, Quantity, Reason, SurrenderState,
};

use super::book;
use crate::compliance::{allocate, approve, correct, decline, recall, record};
use crate::controls::excess::return_excess;
use crate::controls::pending_recalls::pending;
use crate::controls::punctuality::{apply, owing, status};
use crate::controls::{assert_rejected, set_pending_recall};
use crate::fixture::*;
use crate::holder::{ask_help, give_help};
use crate::locks::{accept, offer, release, take};
use crate::served::entrust_of;

pub(crate) const NOT_REVERSIBLE: (Reason, &str) = (Reason::NotReversible, "event");

pub(crate) fn entrust(tonnes: i64) -> Command {
    entrust_of(SELLER, 2020, "CEA-2020", tonnes)
}

/// Firm 1 owes 1,000 t and has 9,700 t registered. Surrender 1 (100 t from firm 2) and surrender 2
/// (300 t) are pending. Firm 3 has locked all its 100 t.
pub(crate) fn stocked() -> World {
    owing()
        .after([
            issue_of(BUYER, cea(), 100),
            ask_help(SELLER, BUYER),
            give_help(BUYER, 1),
            apply(300),
        ])
        .after([issue_of(POOR, cea(), 100), offer(POOR, FUND, 100), accept(FUND)])
}

/// Each booking, with the postings and the events of its reversal.
pub(crate) fn bookings() -> [(Command, &'static str, &'static [u8]); 9] {
    [
        (allocate(BUYER, 70), "4 Registered 70, 2 Registered -70", &[170, 234]),
        (recall(SELLER, cea(), 70), "1 Registered 70, Recalled -70", &[170, 234]),
        (recall(OWN, cea(), 70), "4 Registered 70, Recalled -70", &[170, 234]),
        (approve(hubei(), 1), "2 PendingOut 100, Surrendered -100", &[170, 235]),
        (approve(hubei(), 2), "1 PendingOut 300, Surrendered -300", &[170, 235]),
        (entrust(600), "4 Registered 600, Surrendered -600", &[170, 235]),
        (entrust(670), "4 Registered 670, Surrendered -600, 1 Registered -70", &[170, 235, 234]),
        (take(FUND, 70, BUYER), "3 PendingOut 70, 2 Registered -70", &[170, 236]),
        (take(FUND, 100, FUND), "3 PendingOut 100, 5 Registered -100", &[170, 236]),
    ]
}

#[test]
fn a_reversal_restores_the_books_and_the_booking_can_be_made_again() {
    let books = |world: &World| {
        let ledger = &world.ledger;
        (
            [SELLER, BUYER, POOR, OWN, FUND].map(|of| holding(world, of, cea())),
            [SELLER, BUYER].map(|of| ledger.year_as_of(of, year(2020), date("2021-12-31"))),
            [SELLER, BUYER].map(|of| ledger.surrenders_waiting(of, 9)),
            ledger.obligations_after(year(2020), Some(hubei()), true, AccountId(0), 9),
            ledger.locks_after(None, 0, 1)[0].clone(),
            ledger.instrument_totals(),
            ledger.unpublished_surrenders(cea(), date("2021-12-31")),
        )
    };
    for (booking, postings, expected) in bookings() {
        let mut it = Checked::new(stocked());
        let (before, reversal) = (books(&it.world), book(&mut it, booking.clone()));
        let mut it = it.on("2021-12-17");
        let events = it.recorded(reversal.clone());
        assert_eq!((&*postings_text(&events[0]), &*kinds(&events)), (postings, expected));
        assert_eq!(books(&it.world), before, "{booking:?}");
        assert_eq!(books(&restarted(&mut it.world)), before, "{booking:?}");
        it.play(booking);
        assert_rejected(&mut it, OFFICER, reversal, (Reason::AlreadyReversed, "event"));
        it.check_history();
    }
}

#[test]
fn a_reversal_needs_the_whole_quantity_an_unfrozen_recipient_and_open_accounts() {
    use Reason::{AccountClosed, AccountFrozen, InsufficientHolding};
    let cases = [
        (allocate(BUYER, 70), to_trading(BUYER, Quantity(1)), InsufficientHolding),
        (allocate(BUYER, 70), freeze(BUYER), AccountFrozen),
        (entrust(670), to_trading(SELLER, Quantity(9_701)), InsufficientHolding),
        (entrust(670), freeze(SELLER), AccountFrozen),
        (take(FUND, 100, BUYER), to_trading(BUYER, Quantity(1)), InsufficientHolding),
        (take(FUND, 100, BUYER), freeze(BUYER), AccountFrozen),
        (take(FUND, 100, BUYER), close(POOR, None), AccountClosed),
        (take(FUND, 100, BUYER), close(FUND, None), AccountClosed),
    ];
    for (booking, obstacle, reason) in cases {
        let mut it = Checked::new(stocked());
        let reversal = book(&mut it, booking.clone());
        assert_eq!(it.after([obstacle]).refused(reversal).reason, reason, "{booking:?}");
    }
}

#[test]
fn a_closed_firm_gets_neither_allowances_nor_an_obligation_back() {
    let world = market().after([issue_of(POOR, cea(), 5), issue_of(BUYER, cea(), 100)]);
    let mut it = Checked::new(world.after([
        record(POOR, 2020, 100),
        ask_help(POOR, BUYER),
        give_help(BUYER, 1),
    ]));
    let reversals =
        [recall(POOR, cea(), 5), approve(shanghai(), 1)].map(|booking| book(&mut it, booking));
    it.play(close(POOR, None));
    for reversal in reversals {
        assert_rejected(&mut it, OFFICER, reversal, (Reason::AccountClosed, "account_id"));
    }
}

#[test]
fn a_freeze_does_not_block_a_reversal_that_takes_nothing_from_the_account() {
    let mut it = Checked::new(stocked());
    let reversals = [recall(SELLER, cea(), 70), approve(hubei(), 2), entrust(600)]
        .map(|booking| book(&mut it, booking));
    let held = holding(&it.after([freeze(SELLER)]).after(reversals).world, SELLER, cea());
    assert_eq!((held.registered.0, held.pending_out.0), (9_700, 300));
}

#[test]
fn only_a_later_recall_of_the_same_instrument_must_be_reversed_before_an_allocation() {
    let other = code("CEA-2021");
    for booking in [allocate(SELLER, 70), entrust(670)] {
        let mut it =
            Checked::new(stocked().after([issue_of(SELLER, other, 1), recall(SELLER, cea(), 1)]));
        let [of_allocation, of_recall] =
            [booking, recall(SELLER, cea(), 2)].map(|booking| book(&mut it, booking));
        assert_rejected(&mut it, OFFICER, of_allocation.clone(), NOT_REVERSIBLE);
        let it = it.after([recall(SELLER, other, 1), of_recall, of_allocation]);
        assert_eq!(holding(&it.world, SELLER, cea()).registered, Quantity(9_699));
    }
}

#[test]
fn a_surrender_is_not_reversed_after_an_excess_was_returned_from_it() {
    let cases = [
        (approve(hubei(), 1), 1, 100),
        (approve(hubei(), 2), 2, 1),
        (entrust(600), 3, 1),
        (entrust(600), 3, 600),
        (entrust(670), 3, 1),
    ];
    for (booking, surrender, tonnes) in cases {
        let mut it = Checked::new(stocked());
        let reversal = book(&mut it, booking);
        let mut it = it.after([correct(1, 0), return_excess(surrender, tonnes)]);
        assert_rejected(&mut it, OFFICER, reversal, NOT_REVERSIBLE);
    }
}

#[test]
fn a_reversed_approval_keeps_the_firm_punctual_and_the_province_decides_again() {
    for (decision, expected, registered) in
        [(approve(hubei(), 1), Met, 9_000), (decline(hubei(), 1), Open, 10_000)]
    {
        let mut it = Checked::new(owing().after([apply(1_000)]));
        let reversal = book(&mut it, approve(hubei(), 1));
        let mut it = it.on("2022-03-01").after([reversal]);
        assert_eq!(status(&it, "2022-03-01"), Open);
        it.play(decision);
        assert_eq!(status(&it, "2022-03-02"), expected);
        assert_eq!(holding(&it.world, SELLER, cea()).registered.0, registered);
    }
}

#[test]
fn a_reversed_entrusted_surrender_counts_for_nothing_and_awaits_no_decision() {
    let mut it = Checked::new(owing());
    let reversal = book(&mut it, entrust(1_000));
    it.play(reversal);
    let entry = &it.world.ledger.surrenders_after(EntryFilter::default(), 0, 1)[0];
    assert_eq!((entry.state, entry.quantity), (SurrenderState::Approved, Quantity(0)));
    assert_eq!(status(&it, "2022-03-01"), InArrears);
    assert_eq!(it.refused(approve(hubei(), 1)).reason, Reason::SurrenderClosed);
}

#[test]
fn an_ended_lock_gets_back_only_the_reversed_taking() {
    let mut it = Checked::new(stocked());
    let reversal = book(&mut it, take(FUND, 30, BUYER));
    let mut it = it.after([take(FUND, 20, BUYER), release(FUND, 50), reversal]);
    let lock = it.world.ledger.locks_after(None, 0, 1).remove(0);
    assert_eq!((lock.state, lock.quantity.0, lock.taken.0), (LockState::Locked, 30, 20));
    assert_eq!(it.refused(close(FUND, None)).reason, Reason::AccountInUse);
    assert_eq!(holding(&it.after([release(FUND, 30)]).world, POOR, cea()).registered, Quantity(80));
}

#[test]
fn only_the_part_of_a_pending_recall_that_a_recall_collected_is_pending_again() {
    let mut it = Checked::new(owing().after([set_pending_recall(SELLER, 400)]));
    // These recalls collect 300 t, 100 t and nothing.
    let [first, second, third] =
        [300, 150, 5].map(|tonnes| book(&mut it, recall(SELLER, cea(), tonnes)));
    for (reversal, expected) in [(third, vec![]), (second, vec![100]), (first, vec![400])] {
        it.play(reversal);
        assert_eq!(pending(&it), expected);
    }
}

#[test]
fn a_reversal_frees_the_document_for_one_more_booking() {
    for booking in [allocate(SELLER, 70), recall(SELLER, cea(), 70)] {
        let (mut it, used) = (Checked::new(owing()), (Reason::DocumentUsed, "document"));
        let reversal = book(&mut it, booking.clone());
        assert_rejected(&mut it, OFFICER, booking.clone(), used);
        it.play(reversal);
        it.outcome(OFFICER, booking.clone()).unwrap();
        assert_rejected(&mut it, OFFICER, booking, used);
    }
}

#[test]
fn reversed_entries_do_not_count_for_the_limit_on_pre_allocations() {
    // The limit is 70% of 1,000 t, of which 100 t are used.
    let world = owing().after([record(SELLER, 2019, 1_000), allocate(SELLER, 100)]);
    for booking in [allocate(SELLER, 600), recall(SELLER, cea(), 250)] {
        let mut it = Checked::new(world.clone());
        let reversal = book(&mut it, booking);
        let mut it = it.after([reversal, allocate(SELLER, 600)]);
        assert_eq!(it.refused(allocate(SELLER, 1)).reason, Reason::PreAllocationLimit);
    }
}

#[test]
fn a_report_about_an_earlier_date_keeps_its_allocations_and_recalls() {
    let mut it = Checked::new(owing());
    let reversals = [recall(SELLER, cea(), 5), allocate(SELLER, 70), entrust(1_030)]
        .map(|booking| book(&mut it, booking));
    let it = it.on("2021-12-20").after(reversals);
    let reports = ["2021-12-19", "2021-12-20"].map(|day| {
        let report = it.world.ledger.year_as_of(SELLER, year(2020), date(day));
        [report.recalled.0, report.pre_allocated.0, report.true_up.0]
    });
    assert_eq!(reports, [[5, 70, 30], [0; 3]]);
}

#[test]
fn a_later_or_pending_recall_blocks_the_reversal_of_an_entrusted_surrender_without_a_surplus() {
    let mut it = Checked::new(owing().after([recall(SELLER, cea(), 1)])).later(1);
    let [of_surrender, of_recall] =
        [entrust(600), recall(SELLER, cea(), 2)].map(|booking| book(&mut it, booking));
    assert_rejected(&mut it, OFFICER, of_surrender.clone(), NOT_REVERSIBLE);
    let mut it = it.after([of_recall, set_pending_recall(SELLER, 5)]);
    assert_rejected(&mut it, OFFICER, of_surrender.clone(), (Reason::RecallPending, "event"));
    it.play(set_pending_recall(SELLER, 0));
    it.play(of_surrender);
}

/// Returns the tonnes that firm 1 had surrendered at the end of a day in December 2021.
fn reported(world: &World, day: u32) -> i128 {
    world.ledger.year_as_of(SELLER, year(2020), date(&format!("2021-12-{day}"))).surrendered.total()
}

#[test]
fn a_report_about_an_earlier_date_keeps_reversed_and_returned_surrenders() {
    let mut it = Checked::new(owing().after([apply(300)])).on("2021-12-20");
    let reversals = [approve(hubei(), 1), entrust(600)].map(|booking| book(&mut it, booking));
    let it = it.on("2021-12-21").after(reversals);
    let it = it.on("2021-12-22").after([approve(hubei(), 1)]);
    let mut it =
        it.on("2021-12-23").after([correct(1, 0), return_excess(1, 40), return_excess(1, 60)]);
    let world = restarted(&mut it.world);
    assert_eq!([19, 20, 21, 22, 23].map(|day| reported(&world, day)), [0, 900, 0, 300, 200]);
}
