//! Holds the credits that may be booked already, although their references are new.
//!
//! Money that was booked by hand under a wrong reference, or counted as a payment between banks,
//! would put the books above the bank's balance by exactly its amount. Without such a balance,
//! only the amount of a booking by hand can reveal it.

use std::collections::{HashMap, HashSet};

use anyhow::Result;
use registry_bank_statements::continuity::DatedBalance;
use registry_bank_statements::outcome::{Outcome, ReviewReason};
use registry_bank_statements::plan::Item;
use registry_client::ReadClient;
use registry_client::amount::parse_signed_fen;
use registry_client::proto::GetReconciliationRequest;
use time::Date;

use super::history::{History, fits_account};
use super::journal::{Booking, DATE_ERROR};

/// Holds each credit that equals a booking by hand under another reference. An equal imported payment
/// counts only if the books would exceed the closing balance. Also holds a credit, or all credits of
/// one account, if their amount is that excess.
pub(super) async fn hold(
    reads: &ReadClient,
    bank_id: u32,
    items: &mut [Item<'_>],
    closing: Option<DatedBalance>,
    history: &mut History,
) -> Result<()> {
    let mut room = None;
    if let Some(closing) = closing {
        history.journal.catch_up().await?;
        room = room_in_balance(reads, bank_id, items, closing).await?;
    }
    let is_covered = |item: &Item<'_>| {
        item.outcome.is_booking() && room.is_some_and(|room| item.entry.date <= room.date)
    };
    let planned = |items: &[Item<'_>]| -> i64 {
        items.iter().filter(|it| is_covered(it)).map(|it| it.entry.fen).sum()
    };
    let room_fen = room.map_or(0, |room| room.fen);
    let whole_excess_fen = planned(items) - room_fen;

    hold_twins(items, history, whole_excess_fen > 0);

    // A credit that was just held may or may not be a part of the excess.
    let planned_fen = planned(items);
    let excesses = [whole_excess_fen, planned_fen - room_fen];
    let mut by_account = HashMap::<_, i64>::new();
    for item in items.iter().filter(|item| is_covered(item)) {
        *by_account.entry(item.account).or_default() += item.entry.fen;
    }
    for item in items.iter_mut().filter(|item| is_covered(item)) {
        let sums = [item.entry.fen, by_account[&item.account], planned_fen];
        if sums.iter().any(|fen| excesses.contains(fen)) {
            item.outcome = Outcome::Review(ReviewReason::ExceedsBalance);
        }
    }
    Ok(())
}

/// Holds the credits that have the amount, account and date of a booking under another reference.
fn hold_twins(items: &mut [Item<'_>], history: &History, has_excess: bool) {
    // A bank dates an evening's or a weekend's payment on its next working day, and a clerk may give
    // the payer's date. A balance that agreed between the two dates shows two payments.
    let is_near = |booking: &Booking, date: Date| {
        let booked = booking.latest_date();
        let between = booked.min(date)..booked.max(date);
        (date - booked).abs() <= DATE_ERROR
            && history.agreed().is_none_or(|it| !between.contains(&it))
    };
    // A mistyped reference can be that of another entry.
    let disputed = items.iter().filter_map(|item| match item.outcome {
        Outcome::Review(ReviewReason::BookedDifferently { event }) => {
            history.journal.booking(event)
        }
        _ => None,
    });
    let disputed: Vec<&Booking> = disputed.collect();
    // A clerk who sees that a doubtful settlement payment is a deposit must learn of its booking.
    let is_new = |outcome: &Outcome| {
        outcome.is_booking()
            || matches!(outcome, Outcome::Review(ReviewReason::PossiblySettlement { .. }))
    };
    let mut credits: Vec<_> = items
        .iter_mut()
        .filter(|it| it.entry.fen > 0 && (is_new(&it.outcome) || it.outcome == Outcome::Skipped))
        .collect();
    credits.sort_by_key(|it| (is_new(&it.outcome), it.account.is_none()));
    let mut explained = HashSet::new();
    for item in credits {
        let (fen, date) = (item.entry.fen, item.entry.date);
        let disputed = disputed.iter().copied().filter(|it| it.fen == fen);
        let twin = history.journal.with_amount(fen).chain(disputed).find(|it| {
            let is_by_hand = history.journal.is_by_hand(it);
            (it.can_be_of(date) || (is_by_hand && is_near(it, date)))
                && fits_account(it, item)
                && (is_by_hand || (has_excess && item.outcome.is_booking()))
                && !explained.contains(&it.event)
        });
        let Some(twin) = twin else { continue };
        // Of equal credits to one account, it does not matter which one the booking is.
        if item.outcome == Outcome::Skipped
            || (twin.account.is_some() && twin.account == item.account)
        {
            explained.insert(twin.event);
        }
        if is_new(&item.outcome) {
            item.outcome = Outcome::Review(ReviewReason::PossiblyMistyped {
                event: twin.event,
                date: twin.latest_date(),
                account: twin.account,
                reference: twin.reference.clone().unwrap_or_default(),
            });
        }
    }
}

/// Returns how much of the closing balance the books still lack.
async fn room_in_balance(
    reads: &ReadClient,
    bank_id: u32,
    items: &[Item<'_>],
    closing: DatedBalance,
) -> Result<Option<DatedBalance>> {
    let as_of_date = closing.date.to_string();
    let request =
        GetReconciliationRequest { bank_id, as_of_date, page_size: 1, ..Default::default() };
    let reply = reads.get_reconciliation(request).await?;
    let books = reply.banks.first().map_or("", |it| &it.expected_as_reported_yuan);
    // A node of an earlier release ignores the date, and may have no such figure.
    let Ok(books_fen) = parse_signed_fen(books) else { return Ok(None) };
    // A bank charge lowers the bank's balance, but not the books.
    let unexplained = items.iter().filter(|it| matches!(it.outcome, Outcome::Review(_)));
    let debits_fen: i64 = unexplained.map(|it| it.entry.fen.min(0)).sum();
    Ok(Some(DatedBalance { fen: closing.fen - books_fen - debits_fen, ..closing }))
}
