//! Holds the credits that the closing balance shows to be booked already.
//!
//! Money that was booked under another reference, or counted as a payment between banks, would put
//! the books above the bank's balance by its amount.

use std::collections::HashMap;

use anyhow::Result;
use registry_bank_statements::continuity::DatedBalance;
use registry_bank_statements::outcome::{Outcome, ReviewReason};
use registry_bank_statements::plan::Item;
use registry_client::ReadClient;

use super::history::{History, books_on, fits};

/// Holds a credit, or all credits of one account, if their amount is the books' excess over the
/// closing balance. With any excess, also holds each credit that equals an earlier booking.
pub(super) async fn hold(
    reads: &ReadClient,
    bank_id: u32,
    items: &mut [Item<'_>],
    closing: DatedBalance,
    history: &mut History,
) -> Result<()> {
    history.journal.catch_up().await?;
    let Some(room) = room_in_balance(reads, bank_id, items, closing).await? else { return Ok(()) };
    let is_covered = |item: &Item<'_>| item.outcome.is_booking() && item.entry.date <= room.date;
    let planned = |items: &[Item<'_>]| -> i64 {
        items.iter().filter(|it| is_covered(it)).map(|it| it.entry.fen).sum()
    };
    let whole_excess_fen = planned(items) - room.fen;
    for item in items.iter_mut().filter(|item| whole_excess_fen > 0 && is_covered(item)) {
        if history.journal.with_amount(item.entry.fen).any(|booking| fits(booking, item)) {
            item.outcome = Outcome::Review(ReviewReason::ExceedsBalance);
        }
    }

    // A credit that is held may or may not be a part of the excess.
    let held = items
        .iter()
        .filter(|it| matches!(it.outcome, Outcome::Review(ReviewReason::PossiblyBooked { .. })));
    let held_fen: i64 = held.map(|it| it.entry.fen).sum();
    let planned_fen = planned(items);
    let excesses = [whole_excess_fen + held_fen, whole_excess_fen, planned_fen - room.fen];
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

    let excess_fen = planned(items) - room.fen;
    hold_moved(items, is_covered, excess_fen);
    Ok(())
}

/// Without a closing balance, the money that may have moved is all the bank's money.
pub(super) async fn hold_without_balance(
    reads: &ReadClient,
    bank_id: u32,
    items: &mut [Item<'_>],
) -> Result<()> {
    let is_booking = |item: &Item<'_>| item.outcome.is_booking();
    let anonymous = items.iter().filter(|it| is_booking(it) && it.payee.is_empty());
    if let Some(largest) = anonymous.max_by_key(|it| it.entry.fen)
        && let Some(books_fen) = books_on(reads, bank_id, largest.entry.date).await?
    {
        hold_moved(items, is_booking, books_fen);
    }
    Ok(())
}

/// Holds the credits that name no payee, if their sum is within half of `moved_fen`. Money that the
/// bank moves from its previous account names no payee, and is in the books already.
fn hold_moved(items: &mut [Item<'_>], is_planned: impl Fn(&Item<'_>) -> bool, moved_fen: i64) {
    let is_anonymous = |item: &Item<'_>| is_planned(item) && item.payee.is_empty();
    let sum_fen: i64 = items.iter().filter(|it| is_anonymous(it)).map(|it| it.entry.fen).sum();
    if (moved_fen - sum_fen).abs() < moved_fen / 2 {
        for item in items.iter_mut().filter(|item| is_anonymous(item)) {
            item.outcome = Outcome::Review(ReviewReason::ExceedsBalance);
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
    let Some(books_fen) = books_on(reads, bank_id, closing.date).await? else { return Ok(None) };
    // A bank charge lowers the bank's balance, but not the books.
    let unexplained = items.iter().filter(|it| matches!(it.outcome, Outcome::Review(_)));
    let debits_fen: i64 = unexplained.map(|it| it.entry.fen.min(0)).sum();
    Ok(Some(DatedBalance { fen: closing.fen - books_fen - debits_fen, ..closing }))
}
