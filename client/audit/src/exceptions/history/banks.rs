//! Tracks the balance that each bank must hold at the end of each day, and the deposits that it has
//! not confirmed.

use std::collections::BTreeMap;

use crate::cluster::{INSTRUCTED_PAYMENTS, activated_version};
use crate::controls::actors::bank_of;
use crate::exceptions::line::Origin;
use crate::journal::code::{CashPot, Date, beijing_days};
use crate::journal::event::{Event, EventKind as E};
use crate::journal::posting::Posting;
use crate::state::stored_books::kept;

#[derive(Clone, Debug, Default)]
pub(crate) struct Banks {
    /// The closing balance by bank and day, for the days on which the balance changed.
    balances_fen: BTreeMap<(u64, i64), i64>,
    /// By bank and day: the first unconfirmed deposit, the number of such deposits, and their sum.
    pub(crate) unconfirmed: BTreeMap<(u64, i64), (Origin, u64, i64)>,
    /// By bank, the net interbank receipts for which no payment instruction is issued yet. `None`
    /// before version 16 of the rules, when every amount counts immediately.
    uninstructed_fen: Option<BTreeMap<u64, i64>>,
}

kept!(Banks: balances_fen, unconfirmed, uninstructed_fen);

/// A bank's confirmation of all deposits up to and including a day. The bank confirms them by
/// reporting a balance that agrees with the books.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Confirmation {
    pub(crate) bank: u64,
    pub(crate) through_day: i64,
}

/// Returns the money that an event books as deposited, by bank, excluding deposits that the bank
/// booked itself.
pub(crate) fn deposits(event: &Event) -> BTreeMap<u64, i64> {
    let mut sums = BTreeMap::new();
    for posting in &event.postings {
        if let Posting::CashPot { bank, pot: CashPot::Deposited, fen: fen @ ..0 } = *posting
            && !Banks::is_actor(event, bank)
        {
            let sum: &mut i64 = sums.entry(bank).or_default();
            *sum = sum.saturating_sub(fen);
        }
    }
    sums
}

impl Banks {
    pub(crate) fn is_actor(event: &Event, bank: u64) -> bool {
        bank_of(&event.actor) == Some(bank)
    }

    pub(super) fn record(&mut self, event: &Event) {
        let day = beijing_days(event.ledger_time_ms);
        if let E::BankOpened { bank, .. } = event.what {
            self.add(bank, day, 0);
        }
        if activated_version(&event.what) == Some(INSTRUCTED_PAYMENTS) {
            self.uninstructed_fen = Some(BTreeMap::new());
        }
        if let E::PaymentDated { bank, date, amount_fen, .. } = event.what
            && date.days() < day
        {
            // Today's balance already includes the payment.
            self.add(bank, date.days(), 0);
            for (_, fen) in self.balances_fen.range_mut((bank, date.days())..(bank, day)) {
                *fen = fen.saturating_add(amount_fen);
            }
        }
        for posting in &event.postings {
            // Only these control accounts represent money that enters or leaves a bank.
            match *posting {
                Posting::CashPot { bank, pot: CashPot::Deposited | CashPot::Withdrawn, fen } => {
                    self.add(bank, day, fen.saturating_neg());
                }
                Posting::CashPot { bank, pot: CashPot::Interbank, fen } => {
                    self.defer(bank, day, fen.saturating_neg());
                }
                _ => {}
            }
        }
        for (bank, fen) in deposits(event) {
            let first = ((event.number, event.ledger_time_ms), 0, 0);
            let (_, count, sum) = self.unconfirmed.entry((bank, day)).or_insert(first);
            (*count, *sum) = (*count + 1, sum.saturating_add(fen));
        }
        if let Some(Confirmation { bank, through_day }) = self.confirmation(event) {
            self.unconfirmed.retain(|key, _| key.0 != bank || key.1 > through_day);
        }
    }

    /// Records an interbank amount that counts only once the next payment instructions are issued.
    pub(super) fn defer(&mut self, bank: u64, day: i64, fen: i64) {
        let Some(uninstructed) = &mut self.uninstructed_fen else {
            return self.add(bank, day, fen);
        };
        let sum = uninstructed.entry(bank).or_default();
        *sum = sum.saturating_add(fen);
    }

    /// Counts all deferred interbank amounts from `day` on.
    pub(super) fn instruct(&mut self, day: i64) {
        for (bank, fen) in self.uninstructed_fen.as_mut().map(std::mem::take).unwrap_or_default() {
            self.add(bank, day, fen);
        }
    }

    pub(super) fn add(&mut self, bank: u64, day: i64, fen: i64) {
        let before = self.balance_fen(bank, day).unwrap_or(0);
        self.balances_fen.insert((bank, day), before.saturating_add(fen));
    }

    fn balance_fen(&self, bank: u64, day: i64) -> Option<i64> {
        self.balances_fen.range((bank, i64::MIN)..=(bank, day)).next_back().map(|(_, fen)| *fen)
    }

    /// Returns the day and the book balance with which a bank's balance report is compared.
    ///
    /// If the report is dated before the bank was admitted, today's balance is used. This happens
    /// when historical days are replayed.
    pub(crate) fn books_for(&self, event: &Event, bank: u64, as_of: Date) -> (i64, i64) {
        let today = beijing_days(event.ledger_time_ms);
        let day = as_of.days().min(today);
        match self.balance_fen(bank, day) {
            Some(fen) => (day, fen),
            None => (today, self.balance_fen(bank, today).unwrap_or(0)),
        }
    }

    pub(crate) fn confirmation(&self, event: &Event) -> Option<Confirmation> {
        let E::BalanceReported { bank, as_of, balance_fen } = event.what else { return None };
        let (through_day, books_fen) = self.books_for(event, bank, as_of);
        (Self::is_actor(event, bank) && books_fen == balance_fen)
            .then_some(Confirmation { bank, through_day })
    }
}
