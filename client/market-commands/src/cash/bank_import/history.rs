//! Compares the planned bookings with the payments that the registry has already recorded for the
//! bank.
//!
//! The ledger rejects a known bank reference without comparing amounts. If a bank reused a
//! reference, the second payment would be lost silently. This module reads the earlier bookings from
//! the journal to detect that case.

use std::collections::{HashMap, HashSet};
use std::ops::RangeInclusive;

use anyhow::Result;
use registry_bank_statements::continuity::DatedBalance;
use registry_bank_statements::outcome::{Outcome, ReviewReason};
use registry_bank_statements::plan::Item;
use registry_bank_statements::statement::{Entry, REFERENCE_LIMIT_BYTES};
use registry_client::amount::{parse_fen, parse_signed_fen};
use registry_client::proto::event::What;
use registry_client::proto::posting::Line;
use registry_client::proto::{
    CashPot, Consistency, Event, EventFilter, GetReconciliationRequest, Stamp, event_filter,
};
use registry_client::sample::BEIJING;
use registry_client::{ClientError, ReadClient};
use time::macros::format_description;
use time::{Date, Duration, OffsetDateTime};

/// Maximum delay between a bank's payment of a withdrawal and its confirmation. A week covers the
/// longest public holiday.
const CONFIRMATION_DELAY: Duration = Duration::days(7);

/// A payment that the registry has booked.
#[derive(Clone, Copy, Debug)]
struct Booking {
    event: u64,
    date: Date,
    fen: i64,
    /// The credited account. `None` if the money went to suspense or to the reserve.
    account: Option<u64>,
    /// The date in the bank's own books, if the booking stated it.
    bank_date: Option<Date>,
    is_reversed: bool,
}

impl Booking {
    /// Returns the latest date that the payment can have in the bank's books.
    fn latest_date(&self) -> Date {
        self.bank_date.unwrap_or(self.date)
    }
}

/// The part of a bank's history that concerns one import.
pub(super) struct History {
    reads: ReadClient,
    bank: u32,
    last_event: u64,
    /// The bank references that occur in the imported files. Only bookings with these references
    /// are stored in `bookings`.
    references: HashSet<String>,
    /// The bookings under each bank reference, oldest first.
    bookings: HashMap<String, Vec<Booking>>,
    /// The days on which the bank can have made each payout, oldest first, keyed by amount in fen.
    /// Only amounts that occur as debits in the imported files are included.
    payouts: HashMap<i64, Vec<RangeInclusive<Date>>>,
    /// The number and amount of each open withdrawal.
    open_withdrawals: Vec<(u64, i64)>,
    pub(super) reported: Option<DatedBalance>,
    /// The date of the bank's last report, if that report agrees with the registry's books.
    pub(super) agreed: Option<Date>,
    /// The last day that was over when the bank sent its last report.
    last_day_before_report: Option<Date>,
    /// For each statement, whether its balances continue from the bank's last report without a gap.
    pub(super) is_continuous: Vec<bool>,
    /// The settlement account that the bank's latest dated payment named.
    pub(super) bank_account: Option<String>,
    pub(super) stamp: Option<Stamp>,
}

impl History {
    pub(super) async fn read(reads: ReadClient, bank: u32, items: &[Item<'_>]) -> Result<Self> {
        let request =
            GetReconciliationRequest { bank_id: bank, page_size: 1, ..Default::default() };
        let reply = reads.get_reconciliation(request).await?;
        let mut banks = reply.banks.iter();
        let report = banks.find(|of| of.bank_id == bank && !of.reported_yuan.is_empty());
        let (mut reported, mut agreed, mut last_day_before_report) = (None, None, None);
        if let Some(report) = report {
            let date = parse_date(&report.reported_as_of_date)?;
            reported = Some(DatedBalance { date, fen: parse_signed_fen(&report.reported_yuan)? });
            agreed = Some(date).filter(|_| parse_signed_fen(&report.difference_yuan) == Ok(0));
            last_day_before_report = day(report.reported_at_ms)?.previous_day();
        }
        let mut open_withdrawals = Vec::new();
        for open in reads.all_withdrawals(bank, 0, Consistency::Linearizable).await? {
            open_withdrawals.push((open.withdrawal_id, parse_fen(&open.amount_yuan)?));
        }
        let entries = || items.iter().map(|item| item.entry);
        let references = entries().flat_map(|of| of.reference.iter().chain(&of.related_reference));
        let mut history = Self {
            reads,
            bank,
            last_event: 0,
            references: references.cloned().collect(),
            bookings: HashMap::new(),
            payouts: entries().filter(|of| of.fen < 0).map(|of| (-of.fen, Vec::new())).collect(),
            open_withdrawals,
            reported,
            agreed,
            last_day_before_report,
            is_continuous: Vec::new(),
            bank_account: None,
            stamp: reply.stamp,
        };
        history.catch_up().await?;
        Ok(history)
    }

    /// Reads the bank's events since the previous call.
    pub(super) async fn catch_up(&mut self) -> Result<()> {
        let filter = EventFilter { about: Some(event_filter::About::BankId(self.bank)) };
        let mut events =
            self.reads.all_events(self.last_event, Some(filter), Consistency::Linearizable);
        // A booking, its bank reference and its date are consecutive events, so remember what the
        // previous event added.
        let (mut previous, mut referenced) = (None, None);
        while let Some(event) = events.next().await? {
            self.last_event = event.event;
            referenced = self.record(&event, previous, referenced)?;
            previous = self.booking(&event)?;
            if let Some(days) =
                self.payouts.get_mut(&posted(&event, CashPot::Withdrawn, self.bank)?)
            {
                let recorded = day(event.ledger_time_ms)?;
                days.push(recorded.saturating_sub(CONFIRMATION_DELAY)..=recorded);
            }
        }
        Ok(())
    }

    /// Records an event's effect on the known bookings. `previous` is the booking of the previous
    /// event, and `referenced` is the result of this function for that event.
    ///
    /// Returns the bank reference that the event gave to a booking.
    fn record(
        &mut self,
        event: &Event,
        previous: Option<Booking>,
        referenced: Option<String>,
    ) -> Result<Option<String>> {
        match &event.what {
            Some(What::PaymentReferenced(payment)) => {
                let reference = self.own_reference(&payment.bank_reference);
                let Some((reference, booking)) = reference.zip(previous) else { return Ok(None) };
                self.bookings.entry(reference.clone()).or_default().push(booking);
                return Ok(Some(reference));
            }
            Some(What::PaymentDated(payment)) => {
                let date = parse_date(&payment.bank_date)?;
                let payouts = self.payouts.get_mut(&-parse_signed_fen(&payment.amount_yuan)?);
                if let Some(days) = payouts.and_then(|all| all.last_mut()) {
                    *days = date..=date;
                }
                let bookings = referenced.and_then(|reference| self.bookings.get_mut(&reference));
                if let Some(booking) = bookings.and_then(|all| all.last_mut()) {
                    booking.bank_date = Some(date);
                }
                if !payment.bank_account.is_empty() {
                    self.bank_account = Some(payment.bank_account.clone());
                }
            }
            Some(What::Reversed(reversal)) => {
                for booking in self.bookings.values_mut().flatten() {
                    booking.is_reversed |= booking.event == reversal.reversed_event;
                }
            }
            _ => {}
        }
        Ok(None)
    }

    /// Returns the reference of this import that a booked reference stands for, with or without the
    /// date that [`dated_reference`] appends.
    fn own_reference(&self, booked: &str) -> Option<String> {
        let undated = booked.rsplit_once('@').filter(|(_, date)| parse_date(date).is_ok());
        let undated = undated.and_then(|(reference, _)| self.references.get(reference));
        self.references.get(booked).or(undated).cloned()
    }

    /// Returns the incoming payment that an event booked, or `None` if the event booked no payment.
    fn booking(&self, event: &Event) -> Result<Option<Booking>> {
        let fen = -posted(event, CashPot::Deposited, self.bank)?;
        let account = event.postings.iter().find_map(|posting| match &posting.line {
            Some(Line::Cash(cash)) => Some(cash.account_id),
            _ => None,
        });
        let (date, event) = (day(event.ledger_time_ms)?, event.event);
        let booking = Booking { event, date, fen, account, bank_date: None, is_reversed: false };
        Ok((fen > 0).then_some(booking))
    }

    /// Updates the planned outcomes from the registry's records: marks credits that are already
    /// booked, and matches debits with payouts.
    pub(super) fn apply(&mut self, items: &mut [Item<'_>]) {
        for item in items {
            let is_held = item.outcome == Outcome::Review(ReviewReason::PossiblyReversed);
            if item.outcome == Outcome::Debit {
                item.outcome = self.explain_debit(-item.entry.fen, item.entry.date);
            } else if (item.outcome.is_booking() || is_held) && !self.mark_if_booked(item) {
                self.hold_if_reconciled(item);
            }
        }
    }

    /// Holds a new credit for review if the bank's balance has already agreed with the books on a
    /// date that includes it. Its money must then have been booked in another way.
    fn hold_if_reconciled(&self, item: &mut Item<'_>) {
        let complete = self.agreed.min(self.last_day_before_report);
        if let Some(reported) = self.agreed.filter(|_| Some(item.entry.date) <= complete) {
            item.outcome = Outcome::Review(ReviewReason::PeriodReconciled { reported });
        }
    }

    /// Returns whether the registry may already have booked this credit, and updates the item's
    /// outcome if so. Gives a new payment a dated reference if its own reference is taken.
    pub(super) fn mark_if_booked(&self, item: &mut Item<'_>) -> bool {
        let entry = item.entry;
        let booked = |reference: &Option<String>| self.bookings.get(reference.as_ref()?);
        let Some(earlier) = booked(&entry.reference) else {
            let related = &entry.related_reference;
            let Some(reference) = booked(related).and(related.clone()) else { return false };
            item.outcome = Outcome::Review(ReviewReason::BookedUnderOtherReference { reference });
            return true;
        };
        // This is another payment if the books agreed with the bank after the earlier payments, and
        // the bank's balance has since risen by this payment.
        let is_continuous = self.is_continuous.get(item.statement) == Some(&true);
        let agreed = self.agreed.filter(|agreed| *agreed < entry.date && is_continuous);
        let is_before = |booking: &Booking| Some(booking.latest_date()) <= agreed;
        if let Some(reference) = dated_reference(entry).filter(|_| earlier.iter().all(is_before)) {
            item.dated_reference = Some(reference);
            return false;
        }
        let of_same_date = earlier.iter().rfind(|booking| booking.latest_date() == entry.date);
        let Some(booking) = of_same_date.or(earlier.last()) else { return false };
        let is_other_date =
            booking.bank_date.map_or(booking.date < entry.date, |date| date != entry.date);
        let is_other_account = item.account.zip(booking.account).is_some_and(|(a, b)| a != b);
        let event = booking.event;
        if booking.is_reversed {
            item.outcome = Outcome::Review(ReviewReason::BookedAndReversed { event });
        } else if booking.fen != entry.fen || is_other_date || is_other_account {
            item.outcome = Outcome::Review(ReviewReason::BookedDifferently { event });
        } else {
            (item.outcome, item.account) = (Outcome::AlreadyBooked, booking.account);
        }
        true
    }

    /// Finds a payout or an open withdrawal with the same amount as the debit. Each of them is
    /// matched with at most one debit of the import.
    fn explain_debit(&mut self, fen: i64, date: Date) -> Outcome {
        if let Some(days) = self.payouts.get_mut(&fen)
            && let Some(index) = days.iter().position(|days| days.contains(&date))
        {
            days.remove(index);
            return Outcome::PaidOut;
        }
        Outcome::Review(match self.open_withdrawals.iter().position(|(_, open)| *open == fen) {
            Some(index) => {
                let (withdrawal, _) = self.open_withdrawals.remove(index);
                ReviewReason::UnconfirmedWithdrawal { withdrawal }
            }
            None => ReviewReason::UnexplainedDebit,
        })
    }
}

/// The sum that an event posted to one of a bank's control accounts.
fn posted(event: &Event, account: CashPot, bank: u32) -> Result<i64> {
    let mut fen = 0;
    for posting in &event.postings {
        if let Some(Line::CashPot(line)) = &posting.line
            && (line.pot(), line.bank_id) == (account, bank)
        {
            fen += parse_signed_fen(&line.amount_yuan)?;
        }
    }
    Ok(fen)
}

/// Returns the reference for a payment whose own reference the bank has used on an earlier day, such
/// as `0001@2027-01-05`. Returns `None` if that would exceed the ledger's limit.
fn dated_reference(entry: &Entry) -> Option<String> {
    let reference = format!("{}@{}", entry.reference.as_ref()?, entry.date);
    (reference.len() <= REFERENCE_LIMIT_BYTES).then_some(reference)
}

pub(super) fn parse_date(text: &str) -> Result<Date> {
    Ok(Date::parse(text, format_description!("[year]-[month]-[day]"))?)
}

/// Returns the day in Beijing of a ledger time.
fn day(time_ms: i64) -> Result<Date> {
    let moment = OffsetDateTime::from_unix_timestamp(time_ms / 1_000);
    Ok(moment.map_err(|error| ClientError::Protocol(error.to_string()))?.to_offset(BEIJING).date())
}
