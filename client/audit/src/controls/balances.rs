//! Tracks the balance that each bank had to hold at the end of each day, and the sender of its last
//! report.

use std::collections::BTreeMap;

use registry_core::amount::format_fen;
use registry_proto::registry::Reconciliation;

use crate::auditor::Auditor;
use crate::books::Books;
use crate::cluster::{AUTOMATIC_DAYS, FINANCIAL_CONTROLS, INSTRUCTED_PAYMENTS};
use crate::finding::{CheckResult, label, same};
use crate::journal::code::{CashPot, Date, beijing_days};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::settlement::day::State;
use crate::state::stored_books::kept;

#[derive(Clone, Debug, Default)]
pub(crate) struct DatedBalances {
    /// Each bank's end-of-day balance in fen, for every day that had an event. Recording starts
    /// when version 12 of the rules is activated, and the first entry is also used for all earlier
    /// days.
    ends_of_days: BTreeMap<i64, BTreeMap<u64, i64>>,
    /// The actor that sent each bank's last report.
    reporters: BTreeMap<u64, String>,
    /// By bank, the net interbank receipts for which no payment instruction is issued yet.
    uninstructed_fen: BTreeMap<u64, i64>,
    /// The log index, the bank and the amount of the money that has just entered or left a bank.
    last_payment: Option<(u64, u64, i64)>,
}

// `last_payment` need not be saved, because a date follows its payment in the same log entry.
kept!(DatedBalances: ends_of_days, reporters, uninstructed_fen; without last_payment);

/// The maximum age of the date that a bank gives a payment, in days.
pub(super) const BANK_DATE_AGE_LIMIT_DAYS: i64 = 366;

/// Returns the bank and the change of its balance, if money enters or leaves the market.
pub(super) fn external_payment(postings: &[Posting]) -> Option<(u64, i64)> {
    postings.iter().find_map(|posting| match *posting {
        Posting::CashPot { bank, pot: CashPot::Deposited | CashPot::Withdrawn, fen } => {
            Some((bank, fen.saturating_neg()))
        }
        _ => None,
    })
}

impl DatedBalances {
    /// Records the end-of-day balances when the day changes. Called before each event from version
    /// 12 of the rules on, with the previous event's day and this event's day.
    pub(crate) fn advance(&mut self, previous: i64, today: i64, books: &Books) {
        let balances = |dated: &Self| {
            books.banks.keys().map(|id| (*id, dated.instructed_fen(*id, books))).collect()
        };
        if self.ends_of_days.is_empty() {
            self.ends_of_days.insert(i64::MIN, balances(self));
        }
        if previous < today {
            self.ends_of_days.insert(previous, balances(self));
        }
    }

    fn uninstructed_fen(&self, bank: u64) -> i64 {
        self.uninstructed_fen.get(&bank).copied().unwrap_or_default()
    }

    /// Returns a bank's current balance without the interbank amounts that are not instructed yet.
    fn instructed_fen(&self, bank: u64, books: &Books) -> i64 {
        let booked = books.banks.get(&bank).map_or(0, |books| books.balance_fen());
        booked.saturating_sub(self.uninstructed_fen(bank))
    }

    fn defer(&mut self, bank: u64, fen: i64) {
        self.uninstructed_fen.insert(bank, self.uninstructed_fen(bank).saturating_add(fen));
    }

    /// Forgets the ends of `today` and of later days, because those days are not over any more.
    pub(super) fn reopen_days_from(&mut self, today: i64) {
        self.ends_of_days.retain(|day, _| *day < today);
    }

    /// Remembers the event's payment, in case a later event gives the bank's date for it.
    pub(super) fn note_payment(&mut self, event: &Event) {
        if !matches!(
            event.what,
            EventKind::PaymentReferenced { .. }
                | EventKind::WithdrawalReopened { .. }
                | EventKind::WithdrawalHeld { .. }
        ) {
            self.last_payment =
                external_payment(&event.postings).map(|(bank, fen)| (event.log_index, bank, fen));
        }
    }

    /// Audits a payment's date, and counts the payment in the bank's balances from that date on.
    pub(crate) fn backdate(
        &mut self,
        event: &Event,
        bank: u64,
        date: Date,
        amount_fen: i64,
    ) -> CheckResult {
        let is_booked = self.last_payment == Some((event.log_index, bank, amount_fen));
        same("whether the dated payment was just booked", true, is_booked)?;
        let (day, today) = (date.days(), beijing_days(event.ledger_time_ms));
        let is_in_range = (0..=BANK_DATE_AGE_LIMIT_DAYS).contains(&(today - day));
        same("whether the bank's date is within the last year", true, is_in_range)?;
        if day < today {
            let then = self.ends_of_days.range(..=day).next_back().map(|(_, all)| all.clone());
            self.ends_of_days.insert(day, then.unwrap_or_default());
        }
        for (_, balances) in self.ends_of_days.range_mut(day..) {
            let balance = balances.entry(bank).or_default();
            *balance = balance.saturating_add(amount_fen);
        }
        Ok(())
    }

    pub(super) fn note_reporter(&mut self, event: &Event, rules_version: u32) {
        if let EventKind::BalanceReported { bank, .. } = event.what
            && rules_version >= FINANCIAL_CONTROLS
        {
            self.reporters.insert(bank, event.actor.clone());
        }
    }
}

impl Auditor {
    /// Records the interbank amounts of a booked event that wait for the next payment instructions.
    /// A held trade does not wait, because its day's instructions are already issued.
    pub(super) fn note_interbank(&mut self, event: &Event) {
        if self.cluster.rules_version() < INSTRUCTED_PAYMENTS {
            return;
        }
        let (balances, instructions) =
            (&mut self.controls.balances, &mut self.controls.instructions);
        let is_numbered = self.cluster.rules_version() >= AUTOMATIC_DAYS;
        let delivered = self.day.as_ref().filter(|day| day.state == State::Delivered);
        let mut issue = |bank, trade, fen| {
            if let Some(day) = delivered.filter(|_| is_numbered) {
                instructions.issue((bank, day.date, trade), fen);
            }
        };
        let trades = self.books.just_delivered.iter().filter(|it| it.buyer_bank != it.seller_bank);
        let sides = trades.flat_map(|trade| {
            let fen = trade.tonnes.saturating_mul(trade.price_fen);
            [(trade.buyer_bank, -fen), (trade.seller_bank, fen)]
                .map(|(bank, fen)| (u64::from(bank), trade.number, fen))
        });
        match event.what {
            EventKind::TradesDelivered { .. }
            | EventKind::TradesSettled { .. }
            | EventKind::ClearingConfirmed { .. } => {
                sides.for_each(|(bank, _, fen)| balances.defer(bank, fen));
                if delivered.is_some() {
                    for (bank, fen) in std::mem::take(&mut balances.uninstructed_fen) {
                        issue(bank, 0, fen);
                    }
                }
            }
            EventKind::HeldTradesTried { .. } | EventKind::ReserveUsed { .. } => {
                sides.for_each(|(bank, trade, fen)| issue(bank, trade, fen));
            }
            _ => {
                for posting in &event.postings {
                    if let Posting::CashPot { bank, pot: CashPot::Interbank, fen } = *posting {
                        balances.defer(bank, fen.saturating_neg());
                    }
                }
            }
        }
    }

    /// Returns the amount that a bank had to hold at the end of a date, as known at `now_ms`.
    fn balance_on(&self, bank: u64, date: Date, now_ms: i64) -> i64 {
        let is_over = date.days() < beijing_days(now_ms);
        let mut ends = self.controls.balances.ends_of_days.range(..=date.days());
        match ends.next_back().filter(|_| is_over) {
            Some((_, balances)) => balances.get(&bank).copied().unwrap_or_default(),
            None => self.controls.balances.instructed_fen(bank, &self.books),
        }
    }

    /// Checks that a withdrawal was not requested at a short bank while `short-bank-hold` is on.
    pub(crate) fn check_bank_not_short(&self, event: &Event) -> CheckResult {
        let is_short = |posting: &Posting| {
            let Posting::Cash { bank, .. } = *posting else { return false };
            let report = self.books.banks.get(&bank).and_then(|books| books.reported);
            report.is_some_and(|(date, fen, _)| {
                fen < self.balance_on(bank, date, event.ledger_time_ms)
            })
        };
        let is_held = self.parameters.holds_short_banks(beijing_days(event.ledger_time_ms))
            && event.postings.iter().any(is_short);
        same("whether the withdrawals at the bank are held", false, is_held)
    }

    /// Compares two values that the node lists for a bank's last balance report: its sender, and
    /// the book balance on its date. Skipped before version 12 of the rules.
    pub(crate) fn compare_dated_report(&self, bank: u64, found: &Reconciliation) -> CheckResult {
        let is_dated = self.cluster.rules_version() >= FINANCIAL_CONTROLS;
        let Some(books) = self.books.banks.get(&bank).filter(|_| is_dated) else { return Ok(()) };
        let reporter = self.controls.balances.reporters.get(&bank).map_or("", String::as_str);
        same(
            label!("sender of the last balance report of bank {bank}"),
            reporter,
            &found.reported_by,
        )?;
        if self.cluster.rules_version() >= INSTRUCTED_PAYMENTS {
            let expected = format_fen(self.controls.balances.uninstructed_fen(bank));
            same(
                label!("uninstructed interbank amount of bank {bank}"),
                &expected,
                &found.uninstructed_yuan,
            )?;
        }
        self.controls.instructions.compare(bank, found)?;
        let [expected, difference] =
            books.reported.map_or_else(Default::default, |(date, fen, _)| {
                let held = self.balance_on(bank, date, self.ledger_time_ms);
                [held, fen.saturating_sub(held)].map(format_fen)
            });
        let what = label!("balance of bank {bank} on the date of its report");
        same(what, &expected, &found.expected_as_reported_yuan)?;
        same(
            label!("difference between the reported and the booked balance of bank {bank}"),
            &difference,
            &found.difference_yuan,
        )
    }
}
