//! Compares the planned bookings with the payments that the registry has already recorded for the
//! bank.
//!
//! The ledger rejects a known bank reference without comparing amounts. If a bank reused a
//! reference, the second payment would be lost silently. This module reads the earlier booking from
//! the journal to detect that case.

use std::collections::{HashMap, HashSet};

use anyhow::Result;
use registry_bank_statements::continuity::DatedBalance;
use registry_bank_statements::outcome::{Outcome, ReviewReason};
use registry_bank_statements::plan::Item;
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
}

/// The part of a bank's history that concerns one import.
pub(super) struct History {
    reads: ReadClient,
    bank: u32,
    last_event: u64,
    /// The bank references that occur in the imported files. Only bookings with these references
    /// are stored in `bookings`.
    references: HashSet<String>,
    bookings: HashMap<String, Booking>,
    /// The days on which the registry recorded a payout, oldest first, keyed by amount in fen. Only
    /// amounts that occur as debits in the imported files are included.
    payouts: HashMap<i64, Vec<Date>>,
    /// The number and amount of each open withdrawal.
    open_withdrawals: Vec<(u64, i64)>,
    pub(super) reported: Option<DatedBalance>,
    pub(super) stamp: Option<Stamp>,
}

impl History {
    pub(super) async fn read(reads: ReadClient, bank: u32, items: &[Item<'_>]) -> Result<Self> {
        let request =
            GetReconciliationRequest { bank_id: bank, page_size: 1, ..Default::default() };
        let reply = reads.get_reconciliation(request).await?;
        let reported = match reply.banks.iter().find(|of| of.bank_id == bank) {
            Some(of) if !of.reported_yuan.is_empty() => {
                let format = format_description!("[year]-[month]-[day]");
                let date = Date::parse(&of.reported_as_of_date, format)?;
                Some(DatedBalance { date, fen: parse_signed_fen(&of.reported_yuan)? })
            }
            _ => None,
        };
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
        // A booking and its bank reference are two consecutive events, so remember the previous
        // event's booking.
        let mut previous = None;
        while let Some(event) = events.next().await? {
            self.last_event = event.event;
            if let (Some(What::PaymentReferenced(payment)), Some(booking)) = (&event.what, previous)
                && self.references.contains(&payment.bank_reference)
            {
                self.bookings.insert(payment.bank_reference.clone(), booking);
            }
            previous = self.booking(&event)?;
            if let Some(days) =
                self.payouts.get_mut(&posted(&event, CashPot::Withdrawn, self.bank)?)
            {
                days.push(day(&event)?);
            }
        }
        Ok(())
    }

    /// Returns the incoming payment that an event booked, or `None` if the event booked no payment.
    fn booking(&self, event: &Event) -> Result<Option<Booking>> {
        let fen = -posted(event, CashPot::Deposited, self.bank)?;
        let account = event.postings.iter().find_map(|posting| match &posting.line {
            Some(Line::Cash(cash)) => Some(cash.account_id),
            _ => None,
        });
        let booking = Booking { event: event.event, date: day(event)?, fen, account };
        Ok((fen > 0).then_some(booking))
    }

    /// Updates the planned outcomes from the registry's records: marks credits that are already
    /// booked, and matches debits with payouts.
    pub(super) fn apply(&mut self, items: &mut [Item<'_>]) {
        for item in items {
            let is_held = item.outcome == Outcome::Review(ReviewReason::PossiblyReversed);
            if item.outcome == Outcome::Debit {
                item.outcome = self.explain_debit(-item.entry.fen, item.entry.date);
            } else if item.outcome.is_booking() || is_held {
                self.mark_if_booked(item);
            }
        }
    }

    /// Returns whether the registry has already booked this credit, and updates the item's outcome
    /// if it has.
    pub(super) fn mark_if_booked(&self, item: &mut Item<'_>) -> bool {
        let booked = |reference: &Option<String>| self.bookings.get(reference.as_ref()?);
        if let Some(booking) = booked(&item.entry.reference) {
            let is_other_account = item.account.zip(booking.account).is_some_and(|(a, b)| a != b);
            if booking.fen != item.entry.fen || booking.date < item.entry.date || is_other_account {
                let event = booking.event;
                item.outcome = Outcome::Review(ReviewReason::BookedDifferently { event });
            } else {
                (item.outcome, item.account) = (Outcome::AlreadyBooked, booking.account);
            }
            return true;
        }
        let related = &item.entry.related_reference;
        let Some(reference) = booked(related).and(related.clone()) else { return false };
        item.outcome = Outcome::Review(ReviewReason::BookedUnderOtherReference { reference });
        true
    }

    /// Finds a payout or an open withdrawal with the same amount as the debit. Each of them is
    /// matched with at most one debit of the import.
    fn explain_debit(&mut self, fen: i64, date: Date) -> Outcome {
        let is_in_time =
            |day: &Date| (Duration::ZERO..=CONFIRMATION_DELAY).contains(&(*day - date));
        if let Some(days) = self.payouts.get_mut(&fen)
            && let Some(index) = days.iter().position(is_in_time)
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

/// The event's day in Beijing.
fn day(event: &Event) -> Result<Date> {
    let moment = OffsetDateTime::from_unix_timestamp(event.ledger_time_ms / 1_000);
    Ok(moment.map_err(|error| ClientError::Protocol(error.to_string()))?.to_offset(BEIJING).date())
}
