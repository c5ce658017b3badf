//! Audits the reversals that version 16 of the rules added, and the events that follow a reversal.
//!
//! `reversals.rs` checks the postings that reverse a deposit, a fee or an issuance.

use std::collections::{BTreeMap, BTreeSet};

use super::awaited::{Awaited, without_cause};
use super::balances::{BANK_DATE_AGE_LIMIT_DAYS, external_payment};
use crate::auditor::Auditor;
use crate::finding::{CheckResult, label, same};
use crate::journal::code::{CashPart, CashPot, Date, beijing_days};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::state::stored_books::kept;

#[derive(Debug, Clone, Default)]
pub(super) struct Bookings {
    /// The reversible bookings other than deposits, fees and issuances, by event.
    movements: BTreeMap<u64, Movement>,
    /// The events that charged trading fees.
    trading_fees: BTreeSet<u64>,
    /// The dates of payments into and out of banks, by event. To save space, a payment has no entry
    /// if it has the same date as the previous payment.
    days: BTreeMap<u64, i64>,
    /// The event of the latest payment into or out of a bank.
    last_payment: u64,
    /// The last proposal before version 16 of the rules. A node may have prepared the approval of
    /// such a proposal under the earlier rules.
    pub(super) last_early_proposal: Option<u64>,
}

kept!(Bookings: movements, trading_fees, days, last_payment, last_early_proposal);

#[derive(Debug, Clone)]
struct Movement {
    /// The postings that reverse the booking.
    opposite: Vec<Posting>,
    withdrawal: Option<u64>,
    reference: Option<String>,
}

kept!(Movement: opposite, withdrawal, reference);

/// The effect of a reversal, apart from its postings.
enum Effect {
    FreesReference { bank: u64, suspense_fen: i64 },
    RefillsSuspense { bank: u64, fen: i64 },
    ReopensWithdrawal { account: u64, bank: u64, fen: i64 },
    None,
}

impl Effect {
    /// Returns `None` unless the postings have the form of a reversed `Movement`.
    fn of(postings: &[Posting]) -> Option<Self> {
        use CashPot::{Deposited, Fees, Proceeds, Reserve, Suspense, Withdrawn};
        let [first, Posting::CashPot { bank, pot: other, .. }] = *postings else { return None };
        Some(match (first, other) {
            (Posting::CashPot { pot: Suspense, fen: fen @ ..=-1, .. }, Deposited) => {
                Self::FreesReference { bank, suspense_fen: fen.saturating_neg() }
            }
            (Posting::CashPot { pot: Reserve, fen: ..=-1, .. }, Deposited) => {
                Self::FreesReference { bank, suspense_fen: 0 }
            }
            (Posting::Cash { part: CashPart::Available, fen: fen @ ..=-1, .. }, Suspense)
            | (Posting::CashPot { pot: Suspense, fen: fen @ 1.., .. }, Withdrawn) => {
                Self::RefillsSuspense { bank, fen: fen.saturating_abs() }
            }
            (
                Posting::Cash { account, part: CashPart::PendingOut, fen: fen @ 1.., .. },
                Withdrawn,
            ) => Self::ReopensWithdrawal { account, bank, fen },
            (Posting::CashPot { pot: Fees | Reserve | Proceeds, fen: 1.., .. }, Withdrawn) => {
                Self::None
            }
            _ => return None,
        })
    }
}

fn opposite(postings: &[Posting]) -> Vec<Posting> {
    let mut opposite = postings.to_vec();
    for posting in &mut opposite {
        if let Posting::Cash { fen, .. } | Posting::CashPot { fen, .. } = posting {
            *fen = fen.saturating_neg();
        }
    }
    opposite.sort_by_key(|it| (it.account().is_none(), external_payment(&[*it]).is_some()));
    opposite
}

impl Bookings {
    pub(super) fn note(&mut self, event: &Event) {
        if external_payment(&event.postings).is_some() {
            self.last_payment = event.number;
            self.date_last_payment(beijing_days(event.ledger_time_ms));
        }
        let movement = |withdrawal| Movement {
            opposite: opposite(&event.postings),
            withdrawal,
            reference: None,
        };
        match &event.what {
            EventKind::WithdrawalConfirmed { withdrawal } => {
                self.movements.insert(event.number, movement(Some(*withdrawal)));
            }
            EventKind::SuspenseDeposited { .. }
            | EventKind::SuspenseAllocated { .. }
            | EventKind::SuspenseReturned { .. }
            | EventKind::ReserveFunded { .. }
            | EventKind::PaidOut { .. }
            | EventKind::ProceedsTaken {} => {
                self.movements.insert(event.number, movement(None));
            }
            EventKind::TradingFeesCharged { fen: 1.., .. } => {
                self.trading_fees.insert(event.number);
            }
            EventKind::PaymentReferenced { reference, .. } => {
                if let Some(movement) = self.movements.get_mut(&(event.number - 1)) {
                    movement.reference = Some(reference.clone());
                }
            }
            EventKind::PaymentDated { date, .. } => self.date_last_payment(date.days()),
            _ => {}
        }
    }

    fn date_last_payment(&mut self, day: i64) {
        self.days.remove(&self.last_payment);
        if self.day_of(self.last_payment) != Some(day) {
            self.days.insert(self.last_payment, day);
        }
    }

    fn day_of(&self, payment: u64) -> Option<i64> {
        self.days.range(..=payment).next_back().map(|(_, day)| *day)
    }

    /// Returns the event that must follow the reversal of a deposit or a fee.
    pub(super) fn after_deposit_or_fee(&self, event: &Event, reversed: u64) -> Option<Awaited> {
        let early = self.last_early_proposal?;
        let Some(&Posting::Cash { account, fen: fen @ 1.., .. }) = event.postings.first() else {
            return self.backdating(event, reversed, early);
        };
        let what = Box::new(EventKind::TradingFeesAdjusted { account, fen });
        let awaited = Awaited::AfterReversal { what, optional_through: early };
        self.trading_fees.contains(&reversed).then_some(awaited)
    }

    /// Returns the event that must give a reversal the date of the reversed booking.
    fn backdating(&self, event: &Event, reversed: u64, optional_through: u64) -> Option<Awaited> {
        let (bank, amount_fen) = external_payment(&event.postings)?;
        let day = self.day_of(reversed)?;
        let age_days = beijing_days(event.ledger_time_ms) - day;
        let date =
            Date::from_days(day).filter(|_| (1..=BANK_DATE_AGE_LIMIT_DAYS).contains(&age_days))?;
        let what = EventKind::PaymentDated { bank, date, account: String::new(), amount_fen };
        Some(Awaited::AfterReversal { what: Box::new(what), optional_through })
    }
}

impl Auditor {
    /// Checks the reversal of a `Movement`, and returns the events that must follow. Returns `None`
    /// if another kind of event is reversed.
    pub(super) fn reverse_movement(
        &mut self,
        event: &Event,
        reversed: u64,
    ) -> CheckResult<Option<Vec<Awaited>>> {
        let bookings = &mut self.controls.bookings;
        let Some(Movement { opposite, withdrawal, reference }) =
            bookings.movements.remove(&reversed)
        else {
            return Ok(None);
        };
        let (expected, found) = (format!("{opposite:?}"), format!("{:?}", event.postings));
        same(label!("postings that reverse event {reversed}"), expected, found)?;
        let Some(effect) = Effect::of(&event.postings) else { return Ok(None) };
        let mut givers = event.postings.iter().filter_map(Posting::giver);
        givers.try_for_each(|account| self.books.must_not_be_frozen(account))?;
        let mut follows = Vec::new();
        match (effect, withdrawal, reference) {
            (Effect::ReopensWithdrawal { account, bank, fen }, Some(withdrawal), _) => {
                follows.push(Awaited::Reopening { withdrawal, account, bank, fen });
            }
            (Effect::FreesReference { bank, suspense_fen }, _, Some(reference)) => {
                self.payments.cancel(bank, reference, suspense_fen)?;
            }
            (Effect::RefillsSuspense { bank, fen }, _, Some(reference)) => {
                self.payments.refill(bank, reference, fen);
            }
            _ => {}
        }
        // A pledgee really took its proceeds and has paid them back, so earlier balances stay
        // right.
        if !matches!(event.postings[..], [Posting::CashPot { pot: CashPot::Proceeds, .. }, _]) {
            follows.extend(bookings.backdating(event, reversed, 0));
        }
        Ok(Some(follows))
    }

    /// Opens a withdrawal again, and returns the notice that must follow if its account is frozen.
    pub(super) fn reopen_withdrawal(
        &mut self,
        event: &Event,
        withdrawal: u64,
        awaited: Option<&Awaited>,
    ) -> CheckResult<Vec<Awaited>> {
        let Some(&Awaited::Reopening { account, bank, fen, .. }) = awaited else {
            return Err(without_cause());
        };
        self.dues.reopen(withdrawal, (account, bank, fen), event.ledger_time_ms)?;
        let held = Awaited::consequence(EventKind::WithdrawalHeld { withdrawal, account, bank }, 0);
        Ok(Vec::from_iter(self.books.is_frozen(account).then_some(held)))
    }
}
