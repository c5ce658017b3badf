//! Every booking of money can be reversed, and the reversal has its follow-up events.

use super::*;
use crate::CashPot::{Deposited, Fees, Proceeds, Reserve, Suspense, Withdrawn};
use crate::tests::account_lifecycle::stories::{defaulted, paid};

fn last_booking(steps: &[Step]) -> u64 {
    steps.iter().rfind(|step| !step.event.postings.is_empty()).expect("a booking").event.number
}

fn reversal_of(reversed: u64, postings: Vec<Posting>) -> Entry {
    officers((EventKind::Reversed { reversed, document: document() }, postings))
}

/// Reverses the last event of a story that has postings.
fn reversal(booked: &[Entry], postings: Vec<Posting>) -> Entry {
    reversal_of(last_booking(&story(16, booked)), postings)
}

fn pots(first: CashPot, second: CashPot, fen: i64) -> Vec<Posting> {
    vec![pot(102, first, fen), pot(102, second, -fen)]
}

fn referenced(what: EventKind, postings: Vec<Posting>) -> Entry {
    let reference = EventKind::PaymentReferenced { bank: 102, reference: "R1".to_owned() };
    alone(OFFICER, (what, postings)).and((reference, vec![]))
}

fn in_suspense() -> Entry {
    referenced(
        EventKind::SuspenseDeposited { reference: document() },
        pots(Deposited, Suspense, -500),
    )
}

fn allocation(fen: i64) -> Vec<Posting> {
    vec![cash(BUYER, 102, fen), pot(102, Suspense, -fen)]
}

fn allocated() -> Entry {
    referenced(EventKind::SuspenseAllocated { document: document() }, allocation(500))
}

fn payment(fen: i64) -> Vec<Posting> {
    vec![pending_out(SELLER, 103, -fen), pot(103, Withdrawn, fen)]
}

fn confirmed() -> Entry {
    alone("bank/103", (EventKind::WithdrawalConfirmed { withdrawal: 1 }, payment(500)))
}

fn reopened(withdrawal: u64) -> Change {
    (EventKind::WithdrawalReopened { withdrawal, account: SELLER, bank: 103 }, vec![])
}

#[test]
fn a_reversed_booking_can_be_made_again() {
    let funded = referenced(
        EventKind::ReserveFunded { document: document() },
        pots(Reserve, Deposited, 500),
    );
    let returned = referenced(
        EventKind::SuspenseReturned { document: document() },
        pots(Suspense, Withdrawn, -500),
    );
    let payout =
        officers((EventKind::PaidOut { document: document() }, pots(Fees, Withdrawn, -500)));
    for (before, booking, opposite) in [
        (vec![], in_suspense(), pots(Suspense, Deposited, -500)),
        (vec![], funded, pots(Reserve, Deposited, -500)),
        (vec![in_suspense()], allocated(), allocation(-500)),
        (vec![in_suspense()], returned, pots(Suspense, Withdrawn, 500)),
        (vec![alone(OFFICER, fee(500))], payout, pots(Fees, Withdrawn, 500)),
    ] {
        let booked = all![before, booking];
        let right = reversal(&booked, opposite.clone());
        sound(&all![booked, right, booking]);
        forged(&all![booked, right, right], "was reversed before");
        forged(
            &all![booked, reversal(&booked, pots(Reserve, Withdrawn, 500))],
            "postings that reverse",
        );
        let early = reversal_of(last_booking(&story(15, &booked)), opposite);
        forged_under(15, &all![booked, early], "a booking that can be reversed");
    }
}

#[test]
fn money_that_left_suspense_returns_first_and_not_from_a_frozen_account() {
    let booked = all![in_suspense(), allocated()];
    let cancelled = reversal(&[in_suspense()], pots(Suspense, Deposited, -500));
    let back = reversal(&booked, allocation(-500));
    sound(&all![booked, back, cancelled]);
    forged(&all![booked, cancelled], "that is in suspense");
    forged(&all![booked, frozen(BUYER), back], "account 2 is frozen");
}

#[test]
fn a_reversed_confirmation_reopens_its_withdrawal() {
    let booked = all![withdrawn(1, 500), confirmed()];
    let back = || reversal(&booked, payment(-500));
    sound(&all![booked, back().and(reopened(1)), confirmed()]);
    forged(&all![booked, back()], "Reopening");
    forged(&all![booked, back().and(reopened(2))], "Reopening");
    forged(&all![booked, alone(OFFICER, reopened(1))], NO_CAUSE);

    let held = (EventKind::WithdrawalHeld { withdrawal: 1, account: SELLER, bank: 103 }, vec![]);
    let (before, next_day) = (all![booked, frozen(SELLER)], back().and(reopened(1)).later(DAY_MS));
    forged(&all![before, next_day], "WithdrawalHeld");
    forged(&all![before, next_day.clone().and(held.clone())], "PaymentDated");
    sound(&all![before, next_day.and(held).and(dated(103, DAY, 500))]);
}

#[test]
fn a_reversal_has_the_date_of_its_booking_for_a_year() {
    let paid_in = alone(OFFICER, deposit(BUYER, 500));
    let booked = all![paid_in.clone().and(dated(102, DAY - 1, 500))];
    let back = |days| reversal(&booked, deposit(BUYER, -500).1).later(days * DAY_MS);
    sound(&all![booked, paid_in, back(365).and(dated(102, DAY - 1, -500))]);
    sound(&all![booked, back(366)]);
    sound(&all![paid_in, back(0)]);
    forged(&all![booked, back(0)], "PaymentDated");
    forged(&all![booked, back(1).and(dated(102, DAY, -500))], "PaymentDated");
    forged(&all![paid_in, back(0).and(dated(102, DAY - 1, -500))], "Approval");
}

#[test]
fn returned_proceeds_are_not_backdated() {
    let taken = alone(BANK, (EventKind::ProceedsTaken {}, pots(Proceeds, Withdrawn, -500)));
    let booked = all![defaulted(), paid(500, 89_500), taken];
    let back = reversal(&booked, pots(Proceeds, Withdrawn, 500)).later(DAY_MS);
    sound(&all![booked, back]);
    forged(&all![booked, back.and(dated(102, 20_220_704, 500))], "Approval");
}

#[test]
fn a_reversal_that_was_proposed_under_earlier_rules_may_lack_its_date() {
    let mut steps = story(15, &[alone(OFFICER, deposit(BUYER, 500))]);
    let (reversed, proposal) = (last_booking(&steps), next_proposal(&steps));
    add_entry(&mut steps, MAKER, proposal_of(proposal), vec![], 0);
    let mut steps = activated(steps, 16);
    let last = last_event(&steps);
    let entry = (last.log_index + 1, last.ledger_time_ms + NEXT_DAY_MS, OFFICER);
    let what = EventKind::Reversed { reversed, document: document() };
    add_event(&mut steps, entry, what, deposit(BUYER, -500).1);
    add_event(&mut steps, entry, approval_of(proposal), vec![]);
    judged(&steps).expect("the node prepared the approval under version 15");
}

#[test]
fn refunded_trading_fees_are_owed_again() {
    let booked = all![final_day(), charged(2_584)];
    let back = || reversal_of(last_booking(&with_fee(&booked)), fee(-2_584).1);
    let refunded = all![booked, back().and(adjusted(BUYER, 2_584))];
    assert_eq!(sound_with_fee(&refunded).fees.unpaid_fen(BUYER, None, 0), 2_584);
    sound_with_fee(&all![refunded, charged(2_584)]);
    forged_with_fee(&all![refunded, charged(0)], "expected 2584");
    forged_with_fee(&all![refunded, charged(2_584), charged(0)], "fees for days after");
    forged_with_fee(&all![booked, back()], "TradingFeesAdjusted");
    forged_with_fee(&all![booked, back().and(adjusted(BUYER, 2_583))], "TradingFeesAdjusted");
    forged(&[alone(OFFICER, adjusted(BUYER, -1))], NO_CAUSE);
}
