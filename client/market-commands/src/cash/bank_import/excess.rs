//! Holds the credits that may be booked already, although their references are new.
//!
//! Money that was booked by hand under a wrong reference, or counted as a payment between banks,
//! would put the books above the bank's balance by exactly its amount. Without such a balance,
//! only the amount of a booking by hand can reveal it.

use std::collections::HashMap;

use anyhow::Result;
use registry_bank_statements::continuity::DatedBalance;
use registry_bank_statements::outcome::{Outcome, ReviewReason};
use registry_bank_statements::plan::Item;
use registry_client::ReadClient;
use registry_client::amount::parse_signed_fen;
use registry_client::proto::GetReconciliationRequest;

use super::history::fits;
use super::journal::{Booking, Journal};

/// Holds a credit, or all credits of one account, if their amount is the excess that booking every
/// planned credit would cause. Also holds a credit that equals a booking under another reference,
/// unless the closing balance shows that both payments exist.
pub(super) async fn hold(
    reads: &ReadClient,
    bank_id: u32,
    items: &mut [Item<'_>],
    closing: DatedBalance,
    journal: &Journal,
) -> Result<()> {
    let as_of_date = closing.date.to_string();
    let request =
        GetReconciliationRequest { bank_id, as_of_date, page_size: 1, ..Default::default() };
    let reply = reads.get_reconciliation(request).await?;
    let books = reply.banks.first().map_or("", |it| &it.expected_as_reported_yuan);
    // A node of an earlier release ignores the date, and may have no such figure.
    let Ok(books_fen) = parse_signed_fen(books) else { return Ok(()) };
    let is_planned = |item: &Item<'_>| item.outcome.is_booking() && item.entry.date <= closing.date;
    let (mut by_account, mut unexplained_fen) = (HashMap::<_, i64>::new(), 0);
    for item in items.iter() {
        if is_planned(item) {
            *by_account.entry(item.account).or_default() += item.entry.fen;
        } else if matches!(item.outcome, Outcome::Review(_)) && item.entry.fen < 0 {
            // A bank charge lowers the bank's balance, but not the books.
            unexplained_fen += item.entry.fen;
        }
    }
    let planned_fen: i64 = by_account.values().sum();
    let excess_fen = books_fen + planned_fen + unexplained_fen - closing.fen;
    for item in items.iter_mut().filter(|item| is_planned(item)) {
        let twin = journal.with_amount(item.entry.fen).find(|booking| {
            let is_in_doubt = excess_fen > 0 || booking.latest_date() > closing.date;
            is_in_doubt && booking.account == item.account && booking.can_be_of(item.entry.date)
        });
        if let Some(booking) = twin {
            item.outcome = Outcome::Review(ReviewReason::PossiblyBooked { event: booking.event });
        } else if [item.entry.fen, by_account[&item.account], planned_fen].contains(&excess_fen) {
            item.outcome = Outcome::Review(ReviewReason::ExceedsBalance);
        }
    }
    Ok(())
}

/// Holds each credit that no closing balance covers, if a booking by hand under another reference has
/// its amount, account and date.
pub(super) fn hold_unproven(
    items: &mut [Item<'_>],
    closing: Option<DatedBalance>,
    journal: &Journal,
) {
    let is_covered = |item: &Item<'_>| closing.is_some_and(|it| item.entry.date <= it.date);
    for item in items.iter_mut().filter(|item| item.outcome.is_booking() && !is_covered(item)) {
        let is_twin = |it: &&Booking| !it.is_imported && it.instruction.is_none() && fits(it, item);
        if let Some(&Booking { event, .. }) = journal.with_amount(item.entry.fen).find(is_twin) {
            item.outcome = Outcome::Review(ReviewReason::PossiblyBooked { event });
        }
    }
}
