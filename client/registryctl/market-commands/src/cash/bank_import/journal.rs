//! Reads a bank's bookings and payouts from the journal. Only the payments that
//! share a reference or an amount with an imported entry are stored.
//!
//! No booking of an entry is much older than the entry, so an import reads only the events of its own
//! period. The ledger says which references were booked earlier. A list of new credits without
//! balances needs no events at all.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::ops::RangeInclusive;

use anyhow::Result;
use registry_bank_statements::outcome::Booked;
use registry_bank_statements::plan::Item;
use registry_bank_statements::statement::Entry;
use registry_client::amount::parse_signed_fen;
use registry_client::proto::event::What;
use registry_client::proto::posting::Line;
use registry_client::proto::{
    CashPot, Consistency, Event, EventFilter, FindPaymentsRequest, ListEventsRequest,
    ManualPayment, event_filter,
};
use registry_client::{BEIJING, ClientError, ReadClient};
use time::macros::format_description;
use time::{Date, Duration, OffsetDateTime};

use super::UNSHOWN_ACCOUNT;

/// Maximum delay between a bank's payment of a withdrawal and its confirmation. A week covers the
/// longest public holiday.
const CONFIRMATION_DELAY: Duration = Duration::days(7);

/// The node's limit for the references of one search.
const REFERENCES_PER_CALL: usize = 1_000;

/// The amount of a booking whose event was not read. It equals no entry's amount.
const UNREAD_FEN: i64 = i64::MAX;

/// A payment into or out of the market that the registry has booked.
#[derive(Debug)]
pub(super) struct Booking {
    pub(super) event: u64,
    pub(super) date: Date,
    /// Negative for a payout.
    pub(super) fen: i64,
    /// `None` if the money belongs to a control account, such as suspense.
    pub(super) account: Option<u64>,
    pub(super) reference: Option<String>,
    /// The date in the bank's own books, if the booking or its reference stated it.
    pub(super) bank_date: Option<Date>,
    pub(super) is_reversed: bool,
    /// The settlement day and the held trade, if this is a confirmed payment between banks.
    pub(super) instruction: Option<(String, u64)>,
}

impl Booking {
    fn new(event: u64, date: Date, fen: i64) -> Self {
        Self {
            event,
            date,
            fen,
            account: None,
            reference: None,
            bank_date: None,
            is_reversed: false,
            instruction: None,
        }
    }

    pub(super) fn manual(of: &ManualPayment) -> Result<Self> {
        Ok(Self {
            account: Some(of.account_id).filter(|it| *it != 0),
            reference: Some(of.bank_reference.clone()),
            bank_date: parse_date(&of.bank_date).ok(),
            ..Self::new(of.event, day(of.booked_at_ms)?, parse_signed_fen(&of.amount_yuan)?)
        })
    }

    pub(super) fn summary(&self) -> Booked {
        Booked {
            event: self.event,
            date: self.latest_date(),
            fen: Some(self.fen).filter(|fen| *fen != UNREAD_FEN),
            account: self.account,
            reference: self.reference.clone().unwrap_or_default(),
        }
    }

    /// Returns the latest date that the payment can have in the bank's books.
    pub(super) fn latest_date(&self) -> Date {
        self.bank_date.unwrap_or(self.date)
    }

    /// Returns whether the bank can have booked this incoming payment on a date.
    pub(super) fn can_be_of(&self, date: Date) -> bool {
        self.bank_date.map_or(date <= self.date, |stated| stated == date)
    }

    /// Returns the days on which the bank can have made this payout.
    fn payout_days(&self) -> RangeInclusive<Date> {
        self.bank_date.unwrap_or(self.date.saturating_sub(CONFIRMATION_DELAY))..=self.latest_date()
    }
}

/// The part of a bank's journal that concerns one import.
pub(super) struct Journal {
    reads: ReadClient,
    bank: u32,
    /// The events up to this number were skipped.
    skipped: u64,
    last_event: u64,
    /// The bookings by hand under an imported reference that no statement has listed yet.
    pub(super) unmatched: HashSet<u64>,
    /// The imported references, with or without a date, that the ledger would refuse.
    pub(super) used: HashSet<String>,
    pub(super) events_read: u64,
    /// The stored bookings, keyed by event number.
    bookings: BTreeMap<u64, Booking>,
    /// The events that booked each imported reference, oldest first.
    by_reference: HashMap<String, Vec<u64>>,
    /// The events that booked each imported amount without an imported reference, oldest first.
    by_amount: HashMap<i64, Vec<u64>>,
    /// The settlement account that the bank's latest dated payment named.
    pub(super) bank_account: Option<String>,
}

impl Journal {
    /// Reads the events that concern `items`. `agreed` is the last date on which the bank's balance
    /// agreed with the books.
    pub(super) async fn read(
        reads: ReadClient,
        bank: u32,
        items: &[Item<'_>],
        agreed: Option<Date>,
    ) -> Result<Self> {
        let entries = || items.iter().map(|item| item.entry);
        let references: Vec<String> = entries()
            .flat_map(|of| of.reference.iter().chain(&of.related_reference))
            .cloned()
            .collect();
        let wanted =
            references.iter().cloned().chain(entries().flat_map(nearby_dated_references)).collect();
        let Found { booked, last_reversed_event, unmatched, used } =
            find_bookings(&reads, bank, wanted).await?;
        let oldest = entries().map(|entry| entry.date).min().unwrap_or(Date::MAX);
        // A reference that is used again is judged by the bookings since the books last agreed.
        let is_reused = booked.iter().any(|booking| booking.date < oldest);
        let from = agreed.filter(|_| is_reused).map_or(oldest, |agreed| agreed.min(oldest));
        let skipped = last_old_event(|after| is_next_before(&reads, bank, after, from)).await?;
        let mut journal = Self {
            reads,
            bank,
            skipped,
            last_event: skipped,
            unmatched,
            used,
            events_read: 0,
            bookings: BTreeMap::new(),
            by_reference: references
                .iter()
                .map(|reference| (unpadded(reference).to_owned(), Vec::new()))
                .collect(),
            by_amount: entries().map(|entry| (entry.fen, Vec::new())).collect(),
            bank_account: None,
        };
        if booked.is_empty() && last_reversed_event <= skipped && entries().all(|it| it.fen > 0) {
            return Ok(journal);
        }
        booked.into_iter().filter(|it| it.event <= skipped).for_each(|it| journal.store(Some(it)));
        journal.catch_up().await?;
        Ok(journal)
    }

    /// Reads the events that were skipped, and the events since the previous call.
    pub(super) async fn read_all(&mut self) -> Result<()> {
        if self.skipped > 0 {
            (self.skipped, self.last_event) = (0, 0);
            self.bookings.clear();
            self.by_reference.values_mut().chain(self.by_amount.values_mut()).for_each(Vec::clear);
        }
        self.catch_up().await
    }

    /// Reads the bank's events since the previous call.
    pub(super) async fn catch_up(&mut self) -> Result<()> {
        let filter = Some(about(self.bank));
        let mut events = self.reads.all_events(self.last_event, filter, Consistency::Linearizable);
        // A reference and a date follow their booking as separate events. They can also follow an
        // allocation or a reversal, and must then change no earlier booking.
        let mut current: Option<Booking> = None;
        while let Some(event) = events.next().await? {
            self.last_event = event.event;
            self.events_read += 1;
            match (&event.what, &mut current) {
                (Some(What::PaymentReferenced(payment)), Some(booking)) => {
                    booking.reference = Some(payment.bank_reference.clone());
                }
                (Some(What::PaymentDated(payment)), Some(booking)) => {
                    booking.bank_date = Some(parse_date(&payment.bank_date)?);
                    if !["", UNSHOWN_ACCOUNT].contains(&payment.bank_account.as_str()) {
                        self.bank_account = Some(payment.bank_account.clone());
                    }
                }
                _ => {
                    self.store(current);
                    current = self.record(&event)?;
                }
            }
        }
        self.store(current);
        Ok(())
    }

    /// Records a reversal, or returns the payment that the event booked.
    fn record(&mut self, event: &Event) -> Result<Option<Booking>> {
        match &event.what {
            Some(What::Reversed(reversal)) => {
                self.bookings.entry(reversal.reversed_event).and_modify(|of| of.is_reversed = true);
            }
            // The statement's reference and date replace those of the booking.
            Some(What::PaymentMatched(entry)) => {
                let (booking, fen) = (entry.booking_event, parse_signed_fen(&entry.amount_yuan)?);
                let booked = unpadded(&entry.booked_reference);
                let undated = booked.rsplit_once('@').map_or(booked, |(undated, _)| undated);
                let lists = [self.by_reference.get_mut(undated), self.by_amount.get_mut(&fen)];
                lists.into_iter().flatten().for_each(|events| events.retain(|it| *it != booking));
                return Ok(Some(Booking {
                    account: Some(entry.account_id).filter(|it| *it != 0),
                    reference: Some(entry.bank_reference.clone()),
                    bank_date: Some(parse_date(&entry.bank_date)?),
                    ..Booking::new(booking, day(event.ledger_time_ms)?, fen)
                }));
            }
            Some(What::InstructionConfirmed(paid)) => {
                let instruction = Some((paid.date.clone(), paid.trade_number));
                // A confirmation replaces the earlier confirmation of its instruction.
                for events in self.by_reference.values_mut().chain(self.by_amount.values_mut()) {
                    events.retain(|event| self.bookings[event].instruction != instruction);
                }
                let (date, fen) =
                    (day(event.ledger_time_ms)?, parse_signed_fen(&paid.amount_yuan)?);
                return Ok(Some(Booking {
                    reference: Some(paid.bank_reference.clone()),
                    bank_date: Some(parse_date(&paid.bank_date)?),
                    instruction,
                    ..Booking::new(event.event, date, fen)
                }));
            }
            _ => return booking(event, self.bank),
        }
        Ok(None)
    }

    fn store(&mut self, booking: Option<Booking>) {
        let Some(mut booking) = booking else { return };
        // A return from suspense carries the reference of the credit that it returns.
        let mut reference = booking.reference.as_deref().filter(|_| booking.fen > 0).map(unpadded);
        let unknown = reference.filter(|whole| !self.by_reference.contains_key(*whole));
        if let Some((undated, date)) = unknown.and_then(|whole| whole.rsplit_once('@'))
            && let Ok(date) = parse_date(date)
        {
            (reference, booking.bank_date) =
                (Some(undated.trim_end_matches('@')), booking.bank_date.or(Some(date)));
        }
        if let Some(events) = reference.and_then(|of| self.by_reference.get_mut(of)) {
            // The ledger accepts a reference again only after a reversal, so this is a correction.
            events.retain(|event| self.bookings[event].reference != booking.reference);
            events.push(booking.event);
        } else if let Some(events) = self.by_amount.get_mut(&booking.fen) {
            events.push(booking.event);
        } else {
            return;
        }
        self.bookings.insert(booking.event, booking);
    }

    /// Returns the bookings under a reference, with or without an appended date, oldest first.
    pub(super) fn with_reference(&self, reference: Option<&str>) -> Vec<&Booking> {
        let events = reference.and_then(|reference| self.by_reference.get(unpadded(reference)));
        events.into_iter().flatten().map(|event| &self.bookings[event]).collect()
    }

    /// Returns the bookings of an amount that are not reversed and have no imported reference.
    pub(super) fn with_amount(&self, fen: i64) -> impl Iterator<Item = &Booking> {
        let events = self.by_amount.get(&fen).into_iter().flatten();
        events.map(|event| &self.bookings[event]).filter(|booking| !booking.is_reversed)
    }

    /// Returns the payout that explains a debit. Each payout explains only one debit. `may_be_later`
    /// admits a payout that was confirmed on a later day without a date.
    pub(super) fn take_payout(
        &mut self,
        fen: i64,
        date: Date,
        may_be_later: bool,
    ) -> Option<&Booking> {
        let events = self.by_amount.get_mut(&fen)?;
        let fits = |payout: &Booking| {
            !payout.is_reversed
                && payout.payout_days().contains(&date)
                && (may_be_later || payout.latest_date() == date)
        };
        let index = events.iter().position(|event| fits(&self.bookings[event]))?;
        self.bookings.get(&events.remove(index))
    }
}

/// Returns the references under which a clerk may have booked an entry, also with a slightly wrong date.
fn nearby_dated_references(entry: &Entry) -> Vec<String> {
    let dated = |days| {
        Some(format!(
            "{}@{}",
            entry.reference.as_ref()?,
            entry.date.checked_add(Duration::days(days))?
        ))
    };
    let doubled = entry.reference.iter().map(|own| format!("{own}@@{}", entry.date));
    (-3..=3).filter_map(dated).chain(doubled).collect()
}

/// The ledger's knowledge of an import's references.
#[derive(Default)]
struct Found {
    /// The bookings under the references, oldest first.
    booked: Vec<Booking>,
    last_reversed_event: u64,
    unmatched: HashSet<u64>,
    used: HashSet<String>,
}

async fn find_bookings(reads: &ReadClient, bank_id: u32, references: Vec<String>) -> Result<Found> {
    let (mut bookings, mut found) = (BTreeMap::new(), Found::default());
    for references in references.chunks(REFERENCES_PER_CALL) {
        let bank_references = references.to_vec();
        let request = FindPaymentsRequest { bank_id, bank_references, ..Default::default() };
        let reply = reads.find_payments(request).await?;
        found.last_reversed_event = reply.last_reversed_event;
        for payment in reply.payments {
            found.used.insert(payment.bank_reference.clone());
            let booking = match &payment.manual {
                Some(manual) if manual.matched_reference.is_empty() => {
                    found.unmatched.insert(payment.event);
                    Booking::manual(manual)?
                }
                Some(manual)
                    if unpadded(&manual.bank_reference) == unpadded(&payment.bank_reference) =>
                {
                    continue;
                }
                _ => Booking {
                    reference: Some(payment.bank_reference),
                    ..Booking::new(payment.event, day(payment.booked_at_ms)?, UNREAD_FEN)
                },
            };
            bookings.insert(payment.event, booking);
        }
    }
    Ok(Found { booked: bookings.into_values().collect(), ..found })
}

/// Returns a reference without the leading zeros that people and spreadsheets drop.
fn unpadded(reference: &str) -> &str {
    reference.trim_start_matches('0')
}

fn about(bank: u32) -> EventFilter {
    EventFilter { about: Some(event_filter::About::BankId(bank)) }
}

/// Returns whether the bank's first event after the number `after` was recorded before `date`.
async fn is_next_before(reads: &ReadClient, bank: u32, after: u64, date: Date) -> Result<bool> {
    let filter = Some(about(bank));
    let request =
        ListEventsRequest { after_event: after, page_size: 1, filter, ..Default::default() };
    match reads.list_events(request).await {
        Ok(reply) => {
            reply.events.first().map_or(Ok(false), |it| Ok(day(it.ledger_time_ms)? < date))
        }
        Err(error) if error.is_rejected_with("POSITION_AHEAD") => Ok(false),
        Err(error) => Err(error.into()),
    }
}

/// Returns an event number up to which all events are old, and after which one event at most is old.
/// `is_old` says whether the first event after a number exists and is old.
async fn last_old_event<F: Future<Output = Result<bool>>>(
    is_old: impl Fn(u64) -> F,
) -> Result<u64> {
    if !is_old(0).await? {
        return Ok(0);
    }
    let (mut old, mut recent) = (0, 4_096);
    while is_old(recent).await? {
        (old, recent) = (recent, recent * 16);
    }
    while recent - old > 1 {
        let middle = old.midpoint(recent);
        if is_old(middle).await? { old = middle } else { recent = middle }
    }
    Ok(old)
}

/// Returns the payment that an event booked, or `None` if no money entered or left the market.
fn booking(event: &Event, bank: u32) -> Result<Option<Booking>> {
    let fen = -posted(event, CashPot::Deposited, bank)? - posted(event, CashPot::Withdrawn, bank)?;
    let account = event.postings.iter().find_map(|posting| match &posting.line {
        Some(Line::Cash(cash)) => Some(cash.account_id),
        _ => None,
    });
    let booking = Booking { account, ..Booking::new(event.event, day(event.ledger_time_ms)?, fen) };
    Ok((fen != 0).then_some(booking))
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

pub(super) fn parse_date(text: &str) -> Result<Date> {
    Ok(Date::parse(text, format_description!("[year]-[month]-[day]"))?)
}

/// Returns the day in Beijing of a ledger time.
pub(super) fn day(time_ms: i64) -> Result<Date> {
    let moment = OffsetDateTime::from_unix_timestamp(time_ms / 1_000);
    Ok(moment.map_err(|error| ClientError::Protocol(error.to_string()))?.to_offset(BEIJING).date())
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    #[tokio::test]
    async fn the_search_skips_no_recent_event_and_needs_few_calls() {
        for old_events in [0, 1, 2, 4_096, 4_097, 100_000, 50_000_000] {
            let calls = Cell::new(0);
            let is_old = |after| {
                calls.set(calls.get() + 1);
                std::future::ready(Ok(after < old_events))
            };
            let skipped = last_old_event(is_old).await.expect("no call fails");
            assert_eq!(skipped, old_events.max(1) - 1);
            assert!(calls.get() <= 35, "{} calls for {old_events} events", calls.get());
        }
    }
}
