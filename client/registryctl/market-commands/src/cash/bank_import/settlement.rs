//! Recognises the payments between banks by their instructions' numbers.
//!
//! The registry moves that money between the banks when it delivers the trades. Booking it again as
//! a deposit would create money, so an entry that only resembles such a payment waits for a person.

use std::collections::BTreeSet;

use anyhow::Result;
use registry_bank_statements::outcome::{Booked, Outcome, ReviewReason};
use registry_bank_statements::plan::Item;
use registry_client::ReadClient;
use registry_client::amount::parse_signed_fen;
use registry_client::proto::{
    DayState, GetPaymentInstructionsRequest, InterbankInstruction, ListDaysRequest,
};
use time::macros::format_description;
use time::{Date, Duration};

use super::history::History;
use super::journal::parse_date;
use super::manual;

/// Maximum delay between a settlement day and the banks' payment. It covers the longest public
/// holiday, and a delivery that ends some days late.
const PAYMENT_DELAY: Duration = Duration::days(14);
/// How far the date of a confirmation by hand may be from the date in the statement.
const DATE_ERROR: Duration = Duration::days(3);
/// Words that make an entry doubtful. 结算 alone also names ordinary transfers.
const SETTLEMENT_WORDS: [&str; 5] = ["SETTLEMENT", "清算", "交收", "结算款", "交易结算"];

/// A payment between banks that no entry of the import explains yet.
struct Unmatched {
    /// Empty for a day that was delivered before instructions had numbers.
    number: String,
    date: Date,
    /// Negative if the bank pays.
    fen: i64,
    /// The payment's date, if the bank has confirmed it.
    paid: Option<Date>,
}

pub(super) struct Instructions {
    unmatched: Vec<Unmatched>,
    /// The day, account and amount of each net receipt that equals a credit of the import.
    receipts: Vec<(Date, u64, i64)>,
    /// The index of each entry that pays an instruction, with the instruction's number.
    pub(super) paid: Vec<(usize, String)>,
}

impl Unmatched {
    fn of(instruction: &InterbankInstruction) -> Option<Self> {
        let (number, date) = number_in(&instruction.instruction_number)?;
        let fen = parse_signed_fen(&instruction.amount_yuan).ok()?;
        Some(Self { number, date, fen, paid: parse_date(&instruction.bank_date).ok() })
    }
}

impl Instructions {
    pub(super) async fn read(
        reads: &ReadClient,
        bank_id: u32,
        items: &[Item<'_>],
        history: &History,
    ) -> Result<Self> {
        let mut unmatched: Vec<_> =
            history.open_instructions.iter().filter_map(Unmatched::of).collect();
        let mut receipts = Vec::new();
        let credits = || items.iter().filter(|it| it.outcome.is_booking()).map(|it| it.entry);
        let dates: BTreeSet<_> = credits().map(|entry| entry.date).collect();
        let amounts: BTreeSet<_> = credits().map(|entry| entry.fen).collect();
        if let Some((first, last)) = dates.first().zip(dates.last()) {
            for date in delivered_days(reads, first.saturating_sub(PAYMENT_DELAY), *last).await? {
                let request = GetPaymentInstructionsRequest {
                    date: date.to_string(),
                    bank_id,
                    ..Default::default()
                };
                let day = match reads.payment_instructions(request).await {
                    // The day was suspended before its delivery.
                    Err(error) if error.is_rejected_with("DAY_STATE") => continue,
                    other => other?,
                };
                for line in &day.lines {
                    let fen = parse_signed_fen(&line.net_yuan)?;
                    receipts.extend(amounts.contains(&fen).then_some((date, line.account_id, fen)));
                }
                // A confirmation by hand may have a wrong reference, or stand for several entries.
                let numbered = day.totals.instructions.iter().filter_map(Unmatched::of);
                unmatched.extend(numbered.filter(|it| {
                    it.fen > 0
                        && it.paid.is_some_and(|paid| {
                            dates.iter().any(|date| (*date - paid).abs() <= DATE_ERROR)
                        })
                }));
                if day.totals.instructions.is_empty() {
                    let fen = parse_signed_fen(&day.totals.interbank_yuan)?;
                    unmatched.push(Unmatched { number: String::new(), date, fen, paid: None });
                }
            }
        }
        Ok(Self { unmatched, receipts, paid: Vec::new() })
    }

    /// Marks each unexplained entry that has an open instruction's number and amount. Holds such an
    /// entry if its reference is booked as new money.
    pub(super) fn identify(
        &mut self,
        items: &mut [Item<'_>],
        history: &History,
        is_unexplained: fn(&Outcome) -> bool,
    ) {
        for (index, item) in items
            .iter_mut()
            .enumerate()
            .filter(|(_, it)| is_unexplained(&it.outcome) || it.outcome == Outcome::AlreadyBooked)
        {
            let Some((number, _)) = number_in(&item.entry.texts.join(" ")) else { continue };
            let is_it = |it: &Unmatched| {
                it.number == number && it.fen == item.entry.fen && it.paid.is_none()
            };
            let Some(place) = self.unmatched.iter().position(is_it) else { continue };
            self.unmatched.remove(place);
            let booking = history.booking_of(item.entry);
            if let Some(booking) = booking.filter(|_| item.outcome == Outcome::AlreadyBooked) {
                let booked = booking.summary();
                item.outcome = Outcome::Review(ReviewReason::InstructionBooked { number, booked });
            } else {
                if item.reference().is_some_and(|it| history.journal.used.contains(it)) {
                    item.dated_reference = history.dated_reference(item.entry);
                }
                self.paid.push((index, number));
                (item.outcome, item.account) = (Outcome::Settlement, None);
            }
        }
    }

    /// Returns the open instruction that has an entry's amount, and is not later than the entry. A
    /// confirmation that no entry explains may be wrong, so its instruction counts as open.
    fn open_equal(&self, item: &Item<'_>) -> Option<&Unmatched> {
        self.unmatched.iter().find(|it| {
            it.paid.is_none_or(|paid| (paid - item.entry.date).abs() <= DATE_ERROR)
                && !it.number.is_empty()
                && it.fen == item.entry.fen
                && it.date <= item.entry.date
        })
    }

    /// Holds each credit that may pay an open instruction, if `by_hand` finds a booking by hand that
    /// may be that credit.
    pub(super) fn hold_booked(
        &self,
        items: &mut [Item<'_>],
        by_hand: impl Fn(&Item<'_>) -> Option<Booked>,
    ) {
        for item in items {
            let Some(Unmatched { number, date, .. }) = self.open_equal(item) else { continue };
            if let Some(booked) = by_hand(item) {
                let number = number.clone();
                item.outcome = Outcome::Review(ReviewReason::InstructionBooked { number, booked });
            } else if matches!(
                item.outcome,
                Outcome::Review(
                    ReviewReason::BookedAndReversed { .. } | ReviewReason::PeriodReconciled { .. }
                )
            ) {
                item.outcome = Outcome::Review(ReviewReason::PossiblySettlement { day: *date });
            }
        }
    }

    /// Holds for review the entries that may be a payment between banks, or a part of one. `agreed`
    /// is the last date on which the bank's balance agreed with the books. `is_complete` says for
    /// each statement whether its balances show that no entry is missing.
    pub(super) fn hold_similar(
        &mut self,
        items: &mut [Item<'_>],
        agreed: Option<Date>,
        is_complete: &[bool],
    ) {
        let is_confirmed_by = |it: &Unmatched, item: &Item<'_>| {
            item.outcome == Outcome::Settlement
                && (it.paid, it.fen) == (Some(item.entry.date), item.entry.fen)
        };
        self.unmatched.retain(|it| !items.iter().any(|item| is_confirmed_by(it, item)));
        let dates: BTreeSet<_> = items.iter().map(|item| item.entry.date).collect();
        self.unmatched
            .retain(|it| it.paid.is_none_or(|paid| dates.contains(&paid) || agreed < Some(paid)));
        let is_anonymous = |item: &Item<'_>| item.outcome.is_booking() && item.payee.is_empty();
        let anonymous_fen: i64 =
            items.iter().filter(|it| is_anonymous(it)).map(|it| it.entry.fen).sum();
        for item in items.iter_mut().filter(|item| is_new(&item.outcome)) {
            let (entry, text) = (item.entry, item.entry.texts.join(" ").to_uppercase());
            let earlier = || {
                self.unmatched.iter().filter(|it| {
                    (it.date..=it.paid.map_or(Date::MAX, |paid| paid.saturating_add(DATE_ERROR)))
                        .contains(&entry.date)
                })
            };
            let is_awaited = |it: &&Unmatched| {
                entry.date - it.date <= PAYMENT_DELAY
                    && agreed.is_none_or(|agreed| !(it.date..entry.date).contains(&agreed))
            };
            let is_marked =
                entry.fen > 0 && SETTLEMENT_WORDS.iter().any(|word| text.contains(word));
            // Only a complete statement shows that the payment has not arrived in another entry.
            let may_be_part = |it: &&Unmatched| {
                let is_missing = is_complete[item.statement] || anonymous_fen >= it.fen;
                let is_receipt = self.receipts.iter().any(|&(date, account, fen)| {
                    (date, fen) == (it.date, entry.fen)
                        && item.account.is_none_or(|named| named == account)
                });
                // The entry of a confirmation for another date may be in another import.
                let is_open = it.paid.is_none_or(|paid| dates.contains(&paid));
                it.fen > 0
                    && (is_marked
                        || (is_open && (is_receipt || (is_anonymous(item) && is_missing))))
            };
            let equal = earlier()
                .find(|it| it.fen == entry.fen && (!it.number.is_empty() || is_awaited(it)));
            let similar = equal.or_else(|| earlier().filter(is_awaited).find(may_be_part));
            if let Some(day) = number_in(&text).map(|(_, date)| date).or(similar.map(|it| it.date))
            {
                item.outcome = Outcome::Review(ReviewReason::PossiblySettlement { day });
            }
        }
    }
}

/// Holds each credit whose instruction is confirmed, if it may also be booked by hand as a deposit.
pub(super) fn hold_confirmed(
    items: &mut [Item<'_>],
    history: &History,
    by_hand: &manual::Unmatched,
) {
    for item in items.iter_mut().filter(|it| it.outcome == Outcome::Settlement) {
        let confirmed = history.booking_of(item.entry).and_then(|it| it.instruction.as_ref());
        let twin = by_hand.twin(item, history.agreed());
        let twin = twin.filter(|it| it.latest_date() - item.entry.date <= DATE_ERROR);
        if let Some(((day, trade), twin)) = confirmed.zip(twin) {
            let (number, booked) =
                (format!("PAY-{}-{trade}", day.replace('-', "")), twin.summary());
            item.outcome = Outcome::Review(ReviewReason::InstructionBooked { number, booked });
        }
    }
}

/// Returns whether no booking or payout explains an entry.
pub(super) fn is_new(outcome: &Outcome) -> bool {
    outcome.is_booking() || *outcome == Outcome::Review(ReviewReason::UnexplainedDebit)
}

/// Finds an instruction's number in a text, and returns it with its settlement day.
fn number_in(text: &str) -> Option<(String, Date)> {
    // Some banks write full-width characters.
    let narrow = |it: char| match u32::from(it) {
        code @ 0xFF01..=0xFF5E => char::from_u32(code - 0xFEE0).unwrap_or(it),
        _ => it,
    };
    let text = text.chars().map(narrow).collect::<String>().to_uppercase();
    text.split("PAY-").skip(1).find_map(|rest| {
        let (day, rest) = rest.split_once('-')?;
        let date = Date::parse(day, format_description!("[year][month][day]")).ok()?;
        let trade =
            rest.split(|it: char| !it.is_ascii_digit()).next().filter(|it| !it.is_empty())?;
        Some((format!("PAY-{day}-{trade}"), date))
    })
}

/// Returns the days from `first` to `last` whose trades may have been delivered, oldest first.
async fn delivered_days(reads: &ReadClient, first: Date, last: Date) -> Result<Vec<Date>> {
    let mut dates = Vec::new();
    let mut before_date = last.next_day().map(|date| date.to_string()).unwrap_or_default();
    loop {
        let page = reads.list_days(ListDaysRequest { before_date, ..Default::default() }).await?;
        for day in page.days {
            let date = parse_date(&day.date)?;
            if date < first {
                return Ok(dates);
            }
            if matches!(day.state(), DayState::Delivered | DayState::Final | DayState::Suspended) {
                dates.insert(0, date);
            }
        }
        if page.next_before_date.is_empty() {
            return Ok(dates);
        }
        before_date = page.next_before_date;
    }
}
