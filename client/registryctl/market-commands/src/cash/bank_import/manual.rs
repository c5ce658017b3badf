//! Matches the statements' credits with the payments that were booked by hand.
//!
//! The ledger lists such a payment as unmatched until a statement has shown it. A clerk may have
//! mistyped its reference, so an equal credit with a new reference waits for a person.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::str::FromStr;

use anyhow::{Result, bail};
use futures::{StreamExt as _, TryStreamExt as _};
use registry_bank_statements::outcome::{Outcome, ReviewReason};
use registry_bank_statements::plan::Item;
use registry_bank_statements::statement::{Entry, normalise};
use registry_client::amount::format_fen;
use registry_client::proto::{FindPaymentsRequest, MatchPaymentRequest};
use registry_client::{BankClient, ReadClient};
use registry_presentation::say;
use registry_support::errors::Usage;
use time::Date;

use super::history::{History, fits_account};
use super::journal::Booking;

/// The node's limit for the amounts of one search.
const AMOUNTS_PER_CALL: usize = 100;
/// A match books no money, so several can have an unknown outcome at once.
const CONCURRENT_MATCHES: usize = 16;

/// A value of `--match`: the entry with this reference is the payment that this event booked.
#[derive(Clone, Debug)]
pub(super) struct Match {
    reference: String,
    event: u64,
}

impl FromStr for Match {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let parsed = text.rsplit_once('=').and_then(|(reference, event)| {
            Some(Self { reference: normalise(reference), event: event.trim().parse().ok()? })
        });
        parsed.ok_or_else(|| {
            say!("write the entry's bank reference and the event's number, such as B20211216001=57")
        })
    }
}

impl Match {
    fn names(&self, item: &Item<'_>) -> bool {
        let reference = Some(self.reference.as_str());
        item.entry.fen > 0
            && item.outcome != Outcome::Duplicate
            && [item.entry.reference.as_deref(), item.reference()].contains(&reference)
    }
}

/// Returns the request that matches an entry with a booking. `reference` is `None` if the booking
/// has the entry's reference.
fn request(
    bank_id: u32,
    entry: &Entry,
    booking: &Booking,
    reference: Option<String>,
) -> MatchPaymentRequest {
    let booked_reference = booking.reference.clone().unwrap_or_default();
    MatchPaymentRequest {
        request_id: String::new(),
        bank_id,
        bank_reference: reference.unwrap_or_else(|| booked_reference.clone()),
        booked_reference,
        amount_yuan: format_fen(entry.fen),
        bank_date: entry.date.to_string(),
    }
}

/// The unmatched payments that have the amount of an unexplained credit, by that amount.
pub(super) struct Unmatched(HashMap<i64, Vec<Booking>>);

impl Unmatched {
    /// Matches the payments that the statements list under their own references, and reads the
    /// remaining payments. Only the bank itself has a `client` that can record a match.
    pub(super) async fn read(
        reads: &ReadClient,
        client: Option<&BankClient>,
        bank_id: u32,
        items: &[Item<'_>],
        history: &History,
    ) -> Result<Self> {
        let booked = items.iter().filter(|item| item.outcome == Outcome::AlreadyBooked);
        let listed: Vec<_> = booked
            .filter_map(|item| Some((item, history.booking_of(item.entry)?)))
            .filter(|(_, booking)| history.journal.unmatched.contains(&booking.event))
            .collect();
        if let Some(client) = client {
            let requests: Vec<_> = listed
                .iter()
                .map(|(item, booking)| request(bank_id, item.entry, booking, None))
                .collect();
            let send = async |request| match client.match_payment(request).await {
                // Another import has just matched the payment.
                Err(error) if !error.is_rejected_with("UNKNOWN_PAYMENT") => Err(error),
                _ => Ok(()),
            };
            let calls = futures::stream::iter(requests).map(send);
            calls.buffer_unordered(CONCURRENT_MATCHES).try_collect::<()>().await?;
        }

        let listed: HashSet<u64> = listed.iter().map(|(_, booking)| booking.event).collect();
        let credits =
            items.iter().filter(|it| it.entry.fen > 0 && it.outcome != Outcome::AlreadyBooked);
        let amounts: BTreeSet<i64> = credits.map(|item| item.entry.fen).collect();
        let amounts: Vec<String> = amounts.into_iter().map(format_fen).collect();
        let mut by_amount = HashMap::<_, Vec<_>>::new();
        for amounts in amounts.chunks(AMOUNTS_PER_CALL) {
            let amounts_yuan = amounts.to_vec();
            let request = FindPaymentsRequest { bank_id, amounts_yuan, ..Default::default() };
            for payment in reads.find_payments(request).await?.unmatched {
                let booking = Booking::manual(&payment)?;
                if !listed.contains(&booking.event) {
                    by_amount.entry(booking.fen).or_default().push(booking);
                }
            }
        }
        Ok(Self(by_amount))
    }

    /// Returns the request for a match that the clerk has asked for, or `None` if it is recorded.
    pub(super) fn request(
        &self,
        bank_id: u32,
        items: &[Item<'_>],
        history: &History,
        of: &Match,
    ) -> Result<Option<MatchPaymentRequest>> {
        let Match { reference, event } = of;
        let Some(item) = items.iter().find(|item| of.names(item)) else {
            bail!(Usage(say!("--match names the bank reference {reference}, which no credit has")));
        };
        let is_own = history.booking_of(item.entry).is_some_and(|it| it.event == *event);
        if is_own && item.outcome == Outcome::AlreadyBooked {
            return Ok(None);
        }
        let mut equal = self.0.get(&item.entry.fen).into_iter().flatten();
        let Some(booking) =
            equal.find(|it| it.event == *event && fits_account(it, item) && can_be_matched(item))
        else {
            bail!(Usage(say!(
                "entry {reference} cannot be matched with event {event}. The event must be an \
                 unmatched booking by hand with the entry's amount and account. Officers reverse a \
                 booking with a wrong amount or account"
            )));
        };
        let listed = match &item.outcome {
            _ if is_own => None,
            Outcome::Review(ReviewReason::BookedDifferently { free_reference, .. }) => {
                Some(free_reference.clone())
            }
            _ => item.reference().map(str::to_owned),
        };
        Ok(Some(request(bank_id, item.entry, booking, listed)))
    }

    /// Returns an unmatched payment that may be this credit. `agreed` is the last date on which the
    /// bank's balance agreed with the books.
    pub(super) fn twin(&self, item: &Item<'_>, agreed: Option<Date>) -> Option<&Booking> {
        let date = item.entry.date;
        let may_be_it = |it: &&Booking| {
            // A balance that agreed between the two dates shows two payments.
            agreed.is_none_or(|agreed| !(it.latest_date()..date).contains(&agreed))
                // Another firm's later payment is normally in a later statement.
                && (fits_account(it, item) || it.latest_date() <= date)
        };
        let equal = self.0.get(&item.entry.fen)?.iter().filter(may_be_it);
        equal.min_by_key(|it| (!fits_account(it, item), (it.latest_date() - date).abs()))
    }

    /// Holds each new credit that an unmatched payment may be.
    pub(super) fn hold(&self, items: &mut [Item<'_>], agreed: Option<Date>) {
        for item in items {
            let Some(twin) = self.twin(item, agreed).filter(|_| can_be_matched(item)) else {
                continue;
            };
            let is_used =
                matches!(item.outcome, Outcome::Review(ReviewReason::BookedDifferently { .. }));
            if !is_used || fits_account(twin, item) {
                let reference = item.entry.reference.clone().unwrap_or_default();
                let reason = ReviewReason::PossiblyBooked { booked: twin.summary(), reference };
                item.outcome = Outcome::Review(reason);
            }
        }
    }
}

/// Returns whether a credit's outcome so far allows it to be a booking by hand.
pub(super) fn can_be_matched(item: &Item<'_>) -> bool {
    use ReviewReason::{BookedDifferently, PeriodReconciled, PossiblySettlement};
    item.outcome.is_booking()
        || matches!(
            item.outcome,
            Outcome::Review(
                BookedDifferently { .. } | PossiblySettlement { .. } | PeriodReconciled { .. }
            )
        )
}
