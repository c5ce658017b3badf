//! Recognises the payments with which the banks settle a day's trades between each other.
//!
//! The registry moves that money between the banks when it delivers the trades. Booking it again as
//! a deposit would create money.

use std::collections::HashMap;

use anyhow::Result;
use registry_bank_statements::outcome::{Outcome, ReviewReason};
use registry_bank_statements::plan::Item;
use registry_bank_statements::statement::Statement;
use registry_client::ReadClient;
use registry_client::amount::parse_signed_fen;
use registry_client::proto::{DayState, GetPaymentInstructionsRequest, ListDaysRequest};
use time::{Date, Duration};

use super::history::History;
use super::journal::parse_date;

/// Maximum delay between a settlement day and the banks' payment. It covers the longest public
/// holiday, and a delivery that ends some days late.
const PAYMENT_DELAY: Duration = Duration::days(14);
/// Words with which a bank marks a settlement payment. 结算 alone also names ordinary transfers.
const SETTLEMENT_WORDS: [&str; 5] = ["SETTLEMENT", "清算", "交收", "结算款", "交易结算"];

/// A bank's payment instructions for one delivered day.
struct InstructedDay {
    date: Date,
    /// The net amount that the bank receives from the other banks. Negative if it pays.
    interbank_fen: i64,
    /// The net amount that each account receives, for the amounts that occur in the import.
    received_fen: HashMap<u64, i64>,
    /// Whether an entry of this import has been matched with the interbank amount.
    is_matched: bool,
    /// The sum of the import's new credits that name no account and may be parts of the payment.
    anonymous_fen: i64,
}

/// The facts that show whether a day's payment can have appeared in an earlier import. A match writes
/// nothing, so the registry has no record of it.
pub(super) struct Evidence<'a> {
    pub(super) history: &'a History,
    /// The imported statements, sorted by period.
    pub(super) statements: &'a [Statement],
    pub(super) accepts_gaps: bool,
}

/// The instructions of the days whose payments can appear in an import.
pub(super) struct Instructions(Vec<InstructedDay>);

impl Instructions {
    pub(super) async fn read(reads: &ReadClient, bank_id: u32, items: &[Item<'_>]) -> Result<Self> {
        let dates = || items.iter().filter(|item| is_open(item)).map(|item| item.entry.date);
        let Some((first, last)) = dates().min().zip(dates().max()) else {
            return Ok(Self(Vec::new()));
        };
        let mut amounts = Vec::from_iter(items.iter().map(|item| item.entry.fen));
        amounts.sort_unstable();
        let mut days = Vec::new();
        for date in delivered_days(reads, first.saturating_sub(PAYMENT_DELAY), last).await? {
            let request = GetPaymentInstructionsRequest {
                date: date.to_string(),
                bank_id,
                ..Default::default()
            };
            let instructions = match reads.payment_instructions(request).await {
                // The day was suspended before its delivery.
                Err(error) if error.is_rejected_with("DAY_STATE") => continue,
                other => other?,
            };
            let mut received_fen = HashMap::new();
            for line in instructions.lines {
                let fen = parse_signed_fen(&line.net_yuan)?;
                if amounts.binary_search(&fen).is_ok() {
                    received_fen.insert(line.account_id, fen);
                }
            }
            let interbank_fen = parse_signed_fen(&instructions.totals.interbank_yuan)?;
            let mut day = InstructedDay {
                date,
                interbank_fen,
                received_fen,
                is_matched: false,
                anonymous_fen: 0,
            };
            let anonymous = items.iter().filter(|item| day.is_anonymous_credit(item));
            day.anonymous_fen = anonymous.map(|item| item.entry.fen).sum();
            days.push(day);
        }
        Ok(Self(days))
    }

    /// Marks the entries that are settlement payments, and holds for review those that may be.
    pub(super) fn apply(&mut self, items: &mut [Item<'_>], evidence: &Evidence<'_>) {
        let agreed = evidence.history.agreed();
        for item in items.iter_mut().filter(|item| is_open(item)) {
            let is_plain = item.entry.fen < 0 || is_marked(item);
            let is_its = |day: &InstructedDay| {
                day.is_awaited_by(item, agreed)
                    && day.interbank_fen == item.entry.fen
                    && self.is_unpaid_elsewhere(day, evidence)
            };
            if let Some(index) = self.0.iter().position(is_its).filter(|_| is_plain) {
                self.0[index].is_matched = true;
                (item.outcome, item.account, item.dated_reference) =
                    (Outcome::Settlement, None, None);
            }
        }
        for item in items.iter_mut().filter(|item| item.outcome.is_booking()) {
            // A clerk who is shown a day with another amount may take the credit for new money.
            let candidates = self.0.iter().filter(|day| day.may_explain(item, evidence));
            if let Some(day) = candidates.min_by_key(|day| !day.has_amount_of(item)) {
                item.outcome = Outcome::Review(ReviewReason::PossiblySettlement { day: day.date });
            }
        }
    }

    /// Returns whether the balances show that no entry before the imported statements paid this day.
    fn is_unpaid_elsewhere(&self, day: &InstructedDay, evidence: &Evidence<'_>) -> bool {
        let Evidence { history, statements, accepts_gaps } = *evidence;
        let periods = || statements.iter().filter_map(|statement| statement.balances);
        let Some(first) = periods().next() else { return false };
        let mut reports = history.journal.reports.iter().map(|(_, report)| *report);
        let opening = reports.rfind(|of| of.date <= first.from && of.fen == first.opening_fen);
        let begins_in_time = opening.map_or(first.from <= day.date, |of| of.date < day.date);
        if begins_in_time && (!accepts_gaps || statements.len() == 1) {
            return true;
        }
        let Some((last, difference)) = history.reported.zip(history.difference_fen) else {
            return false;
        };
        // A bank that pays late differs from the books by the amounts of the unpaid days.
        let later = self.0.iter().filter(|other| day.date < other.date && other.date <= last.date);
        let later_fen: i64 = later.map(|other| other.interbank_fen).sum();
        if opening == Some(last) {
            return difference + later_fen + day.interbank_fen == 0;
        }
        let is_repeated = periods()
            .all(|of| of.to < last.date || (of.to, of.closing_fen) == (last.date, last.fen));
        is_repeated && (difference == 0 || difference + later_fen == 0)
    }
}

impl InstructedDay {
    fn precedes(&self, item: &Item<'_>) -> bool {
        (Duration::ZERO..=PAYMENT_DELAY).contains(&(item.entry.date - self.date))
    }

    fn is_anonymous_credit(&self, item: &Item<'_>) -> bool {
        item.outcome.is_booking() && item.payee.is_empty() && self.precedes(item)
    }

    /// Returns whether the day's payment is still expected on an entry's date. It is not if the
    /// bank's balance has agreed with the books between the day and the entry.
    fn is_awaited_by(&self, item: &Item<'_>, agreed: Option<Date>) -> bool {
        let is_paid = agreed.is_some_and(|agreed| (self.date..item.entry.date).contains(&agreed));
        self.precedes(item) && !self.is_matched && !is_paid
    }

    /// Returns whether a credit equals the bank's net amount, or the net amount of its account.
    fn has_amount_of(&self, item: &Item<'_>) -> bool {
        let fen = item.entry.fen;
        let is_an_accounts = match item.account {
            Some(account) => self.received_fen.get(&account) == Some(&fen),
            None => self.received_fen.values().any(|received| *received == fen),
        };
        is_an_accounts || self.interbank_fen == fen
    }

    /// Returns whether a credit resembles this day's payment, or a part of it.
    fn may_explain(&self, item: &Item<'_>, evidence: &Evidence<'_>) -> bool {
        // Only a complete statement shows that the payment has not arrived in another entry.
        let has_balances = evidence.statements[item.statement].balances.is_some();
        let is_complete = has_balances && !evidence.accepts_gaps;
        let is_anonymous = self.is_anonymous_credit(item)
            && (is_complete || self.anonymous_fen >= self.interbank_fen);
        let may_be_part = (is_marked(item) || is_anonymous) && self.interbank_fen > 0;
        (self.has_amount_of(item) && self.precedes(item))
            || (may_be_part && self.is_awaited_by(item, evidence.history.agreed()))
    }
}

/// Returns whether no booking or payout explains the entry. In a repeated import, a settlement
/// payment lies in a reconciled period, and an earlier day's deposit can have the same reference.
fn is_open(item: &Item<'_>) -> bool {
    use ReviewReason::{BookedDifferently, PeriodReconciled, UnexplainedDebit};
    item.outcome.is_booking()
        || matches!(
            item.outcome,
            Outcome::Review(UnexplainedDebit | PeriodReconciled { .. } | BookedDifferently { .. })
        )
}

fn is_marked(item: &Item<'_>) -> bool {
    let text = item.entry.texts.join(" ").to_uppercase();
    SETTLEMENT_WORDS.iter().any(|word| text.contains(word))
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
