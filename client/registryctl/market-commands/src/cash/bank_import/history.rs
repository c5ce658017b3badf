//! Compares the planned bookings with the payments that the registry has already recorded for the
//! bank.
//!
//! The ledger rejects a known bank reference without comparing amounts. If a bank reused a
//! reference, the second payment would be lost silently. This module detects that case.

use anyhow::Result;
use registry_bank_statements::continuity::DatedBalance;
use registry_bank_statements::outcome::{Outcome, ReviewReason};
use registry_bank_statements::plan::Item;
use registry_bank_statements::statement::{Entry, REFERENCE_LIMIT_BYTES, Statement};
use registry_client::ReadClient;
use registry_client::amount::{parse_fen, parse_signed_fen};
use registry_client::proto::{Consistency, GetReconciliationRequest, InterbankInstruction, Stamp};
use time::Date;

use super::journal::{Booking, Journal, day, parse_date};

/// The part of a bank's history that concerns one import.
pub(super) struct History {
    pub(super) journal: Journal,
    pub(super) settlement_account: Option<String>,
    /// The number, amount and day of request of each open withdrawal.
    open_withdrawals: Vec<(u64, i64, Date)>,
    pub(super) open_instructions: Vec<InterbankInstruction>,
    pub(super) reported: Option<DatedBalance>,
    /// The bank's last reported balance minus the registry's books for that date.
    difference_fen: Option<i64>,
    /// A date on which the balance agreed with the books, before the statements if possible.
    agreed_before: Option<Date>,
    /// The last day that was over when the bank sent its last report.
    last_day_before_report: Option<Date>,
    pub(super) stamp: Option<Stamp>,
}

impl History {
    pub(super) async fn read(
        reads: ReadClient,
        bank: u32,
        items: &[Item<'_>],
        statements: &[Statement],
    ) -> Result<Self> {
        let request =
            GetReconciliationRequest { bank_id: bank, page_size: 1, ..Default::default() };
        let reply = reads.get_reconciliation(request).await?;
        let mut banks = reply.banks.iter();
        let report = banks.find(|of| of.bank_id == bank && !of.reported_yuan.is_empty());
        let (mut reported, mut difference_fen, mut last_day_before_report) = (None, None, None);
        if let Some(report) = report {
            let date = parse_date(&report.reported_as_of_date)?;
            reported = Some(DatedBalance { date, fen: parse_signed_fen(&report.reported_yuan)? });
            difference_fen = parse_signed_fen(&report.difference_yuan).ok();
            last_day_before_report = day(report.reported_at_ms)?.previous_day();
        }
        let mut open_withdrawals = Vec::new();
        for open in reads.all_withdrawals(bank, 0, Consistency::Linearizable).await? {
            let (fen, requested) = (parse_fen(&open.amount_yuan)?, day(open.requested_at_ms)?);
            open_withdrawals.push((open.withdrawal_id, fen, requested));
        }

        let agreed = reported.filter(|_| difference_fen == Some(0)).map(|report| report.date);
        // The report of a repeated import's own period has replaced the report before that period.
        let mut agreed_before = agreed;
        if let Some(first) = statements.first().and_then(|it| it.balances)
            && let Some(eve) = first.from.previous_day()
            && reported.is_some_and(|it| it.date > eve)
            && books_on(&reads, bank, eve).await? == Some(first.opening_fen)
        {
            agreed_before = Some(eve);
        }
        let mut journal = Journal::read(reads, bank, items, agreed_before).await?;
        let registered = reply.banks.iter().find(|it| !it.settlement_account.is_empty());
        // Payments before version 17 of the rules have registered no account.
        if statements.iter().any(|it| it.shown_account().is_some()) && registered.is_none() {
            journal.read_all().await?;
        }
        Ok(Self {
            settlement_account: registered
                .map(|it| it.settlement_account.clone())
                .or(journal.bank_account.take()),
            journal,
            open_withdrawals,
            open_instructions: reply
                .banks
                .iter()
                .flat_map(|it| it.open_instructions.clone())
                .collect(),
            reported,
            difference_fen,
            agreed_before,
            last_day_before_report,
            stamp: reply.stamp,
        })
    }

    /// Returns the date of the bank's last report, if that report agrees with the registry's books.
    pub(super) fn agreed(&self) -> Option<Date> {
        self.reported.filter(|_| self.difference_fen == Some(0)).map(|report| report.date)
    }

    /// Updates the planned outcomes from the registry's records: marks credits that are already
    /// booked, and matches debits with payouts. `is_continuous` says for each statement whether its
    /// balances continue from the bank's last report without a gap.
    pub(super) fn apply(&mut self, items: &mut [Item<'_>], is_continuous: &[bool]) {
        for item in items {
            let is_held = item.outcome == Outcome::Review(ReviewReason::PossiblyReversed);
            if item.outcome == Outcome::Debit {
                item.outcome = self.explain_debit(-item.entry.fen, item.entry.date);
            } else if (item.outcome.is_booking() || is_held)
                && !self.mark_if_booked(item, is_continuous[item.statement])
            {
                self.hold_if_reconciled(item);
            }
        }
    }

    /// Holds a new credit for review if the bank's balance has already agreed with the books on a
    /// date that includes it. Its money must then have been booked in another way.
    fn hold_if_reconciled(&self, item: &mut Item<'_>) {
        let complete = self.agreed().min(self.last_day_before_report);
        if let Some(reported) = self.agreed().filter(|_| Some(item.entry.date) <= complete) {
            item.outcome = Outcome::Review(ReviewReason::PeriodReconciled { reported });
        }
    }

    /// Returns whether the registry may already have booked this credit, and updates the item's
    /// outcome if so. Gives a new payment a dated reference if its own reference is taken.
    pub(super) fn mark_if_booked(&self, item: &mut Item<'_>, is_continuous: bool) -> bool {
        let entry = item.entry;
        let Some(booking) = self.booking_of(entry) else {
            // A clerk has typed this reference for a payment that the bank lists under another one.
            if entry.reference.as_ref().is_some_and(|it| self.journal.used.contains(it)) {
                item.dated_reference = self.dated_reference(entry);
            }
            let is_booked = |of: &String| !self.journal.with_reference(Some(of)).is_empty();
            let Some(reference) = entry.related_reference.clone().filter(is_booked) else {
                return false;
            };
            item.outcome = Outcome::Review(ReviewReason::BookedUnderOtherReference { reference });
            return true;
        };
        // This is another payment if the books agreed with the bank after the earlier payments, and
        // the bank's balance has since risen by this payment.
        let agreed = [self.agreed(), self.agreed_before].into_iter().flatten();
        let agreed = agreed.filter(|agreed| *agreed < entry.date && is_continuous).max();
        let is_before = |booking: &&Booking| Some(booking.latest_date()) <= agreed;
        let earlier = self.journal.with_reference(entry.reference.as_deref());
        if let Some(reference) =
            self.dated_reference(entry).filter(|_| earlier.iter().all(is_before))
        {
            item.dated_reference = Some(reference);
            return false;
        }
        let event = booking.event;
        if booking.is_reversed {
            item.outcome = Outcome::Review(ReviewReason::BookedAndReversed { event });
        } else if !fits(booking, item) {
            // A confirmation is corrected by another confirmation, and has nothing to reverse.
            let day = booking.instruction.as_ref().and_then(|(day, _)| parse_date(day).ok());
            item.outcome = Outcome::Review(
                match day
                    .filter(|_| booking.latest_date() >= entry.date || booking.fen == entry.fen)
                {
                    Some(day) => ReviewReason::PossiblySettlement { day },
                    None => ReviewReason::BookedDifferently {
                        booked: booking.summary(),
                        free_reference: self.dated_reference(entry).unwrap_or_default(),
                    },
                },
            );
        } else if booking.instruction.is_some() {
            (item.outcome, item.account) = (Outcome::Settlement, None);
        } else {
            (item.outcome, item.account) = (Outcome::AlreadyBooked, booking.account);
        }
        true
    }

    /// Returns the reference for a payment whose own reference is used up, such as `0001@2027-01-05`.
    /// If a clerk has typed that for another payment, the `@` is doubled. Returns `None` if the result
    /// would exceed the ledger's limit.
    pub(super) fn dated_reference(&self, entry: &Entry) -> Option<String> {
        let (own, date) = (entry.reference.as_ref()?, entry.date);
        let mut references = ["@", "@@"].map(|sign| format!("{own}{sign}{date}")).into_iter();
        references.find(|it| !self.journal.used.contains(it) && it.len() <= REFERENCE_LIMIT_BYTES)
    }

    /// Returns the booking under an entry's reference, preferably one of the entry's date.
    pub(super) fn booking_of(&self, entry: &Entry) -> Option<&Booking> {
        let earlier = self.journal.with_reference(entry.reference.as_deref());
        let of_same_date = earlier.iter().rfind(|booking| booking.latest_date() == entry.date);
        of_same_date.or(earlier.last()).copied()
    }

    /// Finds a payout or an open withdrawal with the same amount as the debit. Each of them is
    /// matched with at most one debit of the import.
    fn explain_debit(&mut self, fen: i64, date: Date) -> Outcome {
        // A later confirmation may be that of a later debit, and must not hide an open withdrawal.
        let may_be_later = !self
            .open_withdrawals
            .iter()
            .any(|&(_, open, requested)| open == fen && requested <= date);
        if let Some(payout) = self.journal.take_payout(-fen, date, may_be_later) {
            return if payout.instruction.is_some() {
                Outcome::Settlement
            } else {
                Outcome::PaidOut
            };
        }
        Outcome::Review(match self.open_withdrawals.iter().position(|(_, open, _)| *open == fen) {
            Some(index) => {
                let (withdrawal, ..) = self.open_withdrawals.remove(index);
                ReviewReason::UnconfirmedWithdrawal { withdrawal }
            }
            None => ReviewReason::UnexplainedDebit,
        })
    }
}

/// Returns the balance that the bank should report for a date. A node of an earlier release ignores
/// the date, and may have no such figure.
pub(super) async fn books_on(reads: &ReadClient, bank_id: u32, date: Date) -> Result<Option<i64>> {
    let as_of_date = date.to_string();
    let request =
        GetReconciliationRequest { bank_id, as_of_date, page_size: 1, ..Default::default() };
    let reply = reads.get_reconciliation(request).await?;
    Ok(reply.banks.first().and_then(|it| parse_signed_fen(&it.expected_as_reported_yuan).ok()))
}

/// Returns whether a booking's amount, date and account allow it to be this credit.
pub(super) fn fits(booking: &Booking, item: &Item<'_>) -> bool {
    booking.fen == item.entry.fen
        && booking.can_be_of(item.entry.date)
        && fits_account(booking, item)
}

/// Returns whether a booking and a credit have the same account, or one of them has no account.
pub(super) fn fits_account(booking: &Booking, item: &Item<'_>) -> bool {
    item.account.zip(booking.account).is_none_or(|(named, booked)| named == booked)
}
