//! Reads a bank's bookings, payouts and balance reports from the journal. Only the payments that
//! share a reference or an amount with an imported entry are stored.
//!
//! No booking of an entry is much older than the entry, so an import reads only the events of its own
//! period. The ledger says which references and amounts were booked earlier. A list of new credits
//! without balances needs no events at all, unless an equal amount was recently booked by hand.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ops::RangeInclusive;

use anyhow::Result;
use registry_bank_statements::continuity::DatedBalance;
use registry_bank_statements::plan::Item;
use registry_bank_statements::statement::Entry;
use registry_client::amount::{format_fen, parse_signed_fen};
use registry_client::proto::event::What;
use registry_client::proto::posting::Line;
use registry_client::proto::{
    CashPot, Consistency, Event, EventFilter, FindPaymentsRequest, ListEventsRequest, event_filter,
};
use registry_client::sample::BEIJING;
use registry_client::{ClientError, ReadClient};
use time::macros::format_description;
use time::{Date, Duration, OffsetDateTime};

use super::UNSHOWN_ACCOUNT;

/// Maximum delay between a bank's payment of a withdrawal and its confirmation. A week covers the
/// longest public holiday.
const CONFIRMATION_DELAY: Duration = Duration::days(7);

/// How far the date of a booking or a confirmation by hand may be from the date in the statement.
pub(super) const DATE_ERROR: Duration = Duration::days(3);

/// The node's limit for the references, and for the amounts, of one search.
const REFERENCES_PER_CALL: usize = 1_000;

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
    /// Whether its event shows that it was booked from a statement.
    is_imported: bool,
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
            is_imported: false,
            instruction: None,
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
    /// For each imported amount, an event after which it was not booked by hand.
    last_by_hand: HashMap<i64, u64>,
    pub(super) events_read: u64,
    /// The stored bookings, keyed by event number.
    bookings: BTreeMap<u64, Booking>,
    /// The events that booked each imported reference, oldest first.
    by_reference: HashMap<String, Vec<u64>>,
    /// The events that booked each imported amount without an imported reference, oldest first.
    by_amount: HashMap<i64, Vec<u64>>,
    /// The bank's balance reports with their event numbers, oldest first.
    pub(super) reports: Vec<(u64, DatedBalance)>,
    /// Whether any payment of this bank was booked with the bank's date.
    pub(super) has_bank_dates: bool,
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
        let credits = entries().map(|entry| entry.fen).filter(|fen| *fen > 0).collect();
        let Found { booked, last_reversed_event, last_by_hand } =
            find_bookings(&reads, bank, wanted, credits).await?;
        let last_equal_event = last_by_hand.values().copied().max().unwrap_or_default();
        let oldest = entries().map(|entry| entry.date).min().unwrap_or(Date::MAX);
        // A reference that is used again is judged by the bookings since the books last agreed.
        let is_reused = booked.iter().any(|booking| booking.date < oldest);
        let mut from = agreed.filter(|_| is_reused).map_or(oldest, |agreed| agreed.min(oldest));
        // An equal amount may have been booked by hand some days before the bank's date.
        let early = oldest
            .saturating_sub(DATE_ERROR)
            .max(agreed.filter(|it| *it < oldest).and_then(Date::next_day).unwrap_or(Date::MIN));
        if last_equal_event > 0
            && !is_next_before(&reads, bank, last_equal_event - 1, early).await?
        {
            from = from.min(early);
        }
        let skipped = last_old_event(|after| is_next_before(&reads, bank, after, from)).await?;
        let mut journal = Self {
            reads,
            bank,
            skipped,
            last_event: skipped,
            last_by_hand,
            events_read: 0,
            bookings: BTreeMap::new(),
            by_reference: references
                .iter()
                .map(|reference| (unpadded(reference).to_owned(), Vec::new()))
                .collect(),
            by_amount: entries().map(|entry| (entry.fen, Vec::new())).collect(),
            reports: Vec::new(),
            has_bank_dates: false,
            bank_account: None,
        };
        let last_doubtful_event = last_reversed_event.max(last_equal_event);
        if booked.is_empty() && last_doubtful_event <= skipped && entries().all(|it| it.fen > 0) {
            return Ok(journal);
        }
        booked.into_iter().filter(|it| it.event <= skipped).for_each(|it| journal.store(Some(it)));
        journal.catch_up().await?;
        // Only the earlier events can say whether this bank usually dates its bookings.
        let is_late = |it: &Booking| it.fen > 0 && it.bank_date.is_none() && it.date > oldest;
        if !journal.has_bank_dates && journal.bookings.values().any(is_late) {
            journal.read_all().await?;
        }
        Ok(journal)
    }

    /// Reads the events that were skipped, and the events since the previous call.
    pub(super) async fn read_all(&mut self) -> Result<()> {
        if self.skipped > 0 {
            (self.skipped, self.last_event) = (0, 0);
            self.bookings.clear();
            self.reports.clear();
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
                    self.has_bank_dates = true;
                    booking.is_imported = !payment.bank_account.is_empty();
                    if booking.is_imported && payment.bank_account != UNSHOWN_ACCOUNT {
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

    /// Records a reversal or a report, or returns the payment that the event booked.
    fn record(&mut self, event: &Event) -> Result<Option<Booking>> {
        match &event.what {
            Some(What::Reversed(reversal)) => {
                self.bookings.entry(reversal.reversed_event).and_modify(|of| of.is_reversed = true);
            }
            Some(What::BalanceReported(report)) => {
                let date = parse_date(&report.as_of_date)?;
                let fen = parse_signed_fen(&report.balance_yuan)?;
                self.reports.push((event.event, DatedBalance { date, fen }));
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
            (reference, booking.bank_date) = (Some(undated), booking.bank_date.or(Some(date)));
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

    pub(super) fn booking(&self, event: u64) -> Option<&Booking> {
        self.bookings.get(&event)
    }

    /// Returns whether a clerk may have typed the reference of a booking with an imported amount.
    pub(super) fn is_by_hand(&self, booking: &Booking) -> bool {
        Some(&booking.event) <= self.last_by_hand.get(&booking.fen)
            && !booking.is_imported
            && booking.instruction.is_none()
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
    (-3..=3).filter_map(dated).collect()
}

/// The ledger's knowledge of an import's references and amounts.
#[derive(Default)]
struct Found {
    /// The bookings under the references, oldest first. Their amounts are unknown, and equal no
    /// entry's amount.
    booked: Vec<Booking>,
    last_reversed_event: u64,
    last_by_hand: HashMap<i64, u64>,
}

async fn find_bookings(
    reads: &ReadClient,
    bank_id: u32,
    references: Vec<String>,
    credits: BTreeSet<i64>,
) -> Result<Found> {
    let (mut bookings, mut found) = (BTreeMap::new(), Found::default());
    let (mut references, mut credits) = (references.into_iter(), credits.into_iter());
    while references.len() + credits.len() > 0 {
        let amounts: Vec<i64> = credits.by_ref().take(REFERENCES_PER_CALL).collect();
        let request = FindPaymentsRequest {
            bank_id,
            bank_references: references.by_ref().take(REFERENCES_PER_CALL).collect(),
            amounts_yuan: amounts.iter().copied().map(format_fen).collect(),
            ..Default::default()
        };
        let reply = reads.find_payments(request).await?;
        found.last_reversed_event = reply.last_reversed_event;
        found.last_by_hand.extend(amounts.into_iter().zip(reply.last_equal_events));
        for payment in reply.payments {
            let booking = Booking::new(payment.event, day(payment.booked_at_ms)?, i64::MAX);
            bookings.insert(
                payment.event,
                Booking { reference: Some(payment.bank_reference), ..booking },
            );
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
