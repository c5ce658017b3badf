//! Payments by their banks' references, as a list of what was ever booked under one.

use registry_ledger::{BankId, BankReference, BookedAs, Command, Fen, Ledger, LedgerTime, Reason};

use super::compare::{Difference, same};
use super::positions::fits;
use super::{Model, Outcome, Planted, refuse};

/// A payment, and what became of its money in suspense.
#[derive(Clone, Debug)]
pub(super) struct Paid {
    pub(super) bank: BankId,
    pub(super) reference: BankReference,
    booked_at: LedgerTime,
    booked_as: BookedAs,
    /// The amounts that were allocated or returned. A reversal is negative.
    pub(super) given: Vec<Fen>,
}

impl Paid {
    /// What waits for its owner; nothing of what had one.
    pub(super) fn waits(&self) -> Option<i128> {
        let BookedAs::Suspense { left: came } = self.booked_as else { return None };
        let given: i128 = self.given.iter().map(|fen| i128::from(fen.0)).sum();
        Some(i128::from(came.0) - given)
    }
}

impl Model {
    /// A booking under the bank's reference, which counts since the fifth version.
    pub(super) fn pay(
        &mut self,
        actor: &str,
        reference: &BankReference,
        booking: &Command,
    ) -> Outcome {
        let (bank, booked_as) = match booking {
            Command::Deposit { account, bank, .. } => {
                (*bank, Some(BookedAs::Account { account: *account }))
            }
            Command::DepositToSuspense { bank, amount, .. } => {
                (*bank, Some(BookedAs::Suspense { left: *amount }))
            }
            Command::FundReserve { bank, .. } => (*bank, Some(BookedAs::Reserve {})),
            Command::AllocateSuspense { bank, .. } | Command::ReturnSuspense { bank, .. } => {
                (*bank, None)
            }
            _ => return refuse(Reason::Malformed, "bank_reference"),
        };
        let is_it = |paid: &Paid| (paid.bank, &paid.reference) == (bank, reference);
        let place = self.payments.iter().position(is_it);
        let Some(booked_as) = booked_as else {
            return self.give_away(actor, place, booking);
        };
        if self.is_reference_used(bank, reference) && !self.plants(Planted::PaymentBookedTwice) {
            return refuse(Reason::PaymentBooked, "bank_reference");
        }
        let receipt = self.decide(actor, booking)?;
        self.note_closing_event(Some(reference));
        let (reference, booked_at) = (reference.clone(), self.now);
        self.payments.push(Paid { bank, reference, booked_at, booked_as, given: Vec::new() });
        Ok(receipt)
    }

    fn is_reference_used(&self, bank: BankId, reference: &BankReference) -> bool {
        let digits = |it: &BankReference| it.as_str().trim_start_matches('0').to_owned();
        self.payments.iter().any(|it| it.bank == bank && digits(&it.reference) == digits(reference))
    }

    /// Uses up the reference of a payment from other banks, in place of its earlier reference.
    pub(super) fn use_reference(
        &mut self,
        bank: BankId,
        reference: &BankReference,
        earlier: Option<&BankReference>,
    ) -> Result<(), super::Refused> {
        if self.is_reference_used(bank, reference) {
            return refuse(Reason::PaymentBooked, "bank_reference");
        }
        self.payments.retain(|it| it.bank != bank || Some(&it.reference) != earlier);
        let (reference, booked_at, booked_as) =
            (reference.clone(), self.now, BookedAs::Settlement {});
        self.payments.push(Paid { bank, reference, booked_at, booked_as, given: Vec::new() });
        Ok(())
    }

    /// Money in suspense goes to its owner or back, out of one payment.
    fn give_away(&mut self, actor: &str, place: Option<usize>, booking: &Command) -> Outcome {
        let (Command::AllocateSuspense { amount, .. } | Command::ReturnSuspense { amount, .. }) =
            booking
        else {
            unreachable!("nothing else gives money in suspense away")
        };
        let waits = place.and_then(|place| Some((place, self.payments[place].waits()?)));
        let Some((place, waits)) = waits else {
            return refuse(Reason::UnknownPayment, "bank_reference");
        };
        if waits < i128::from(amount.0) && !self.plants(Planted::SuspensePaymentGivenTwice) {
            return refuse(Reason::SuspenseShort, "amount_yuan");
        }
        let receipt = self.decide(actor, booking)?;
        self.payments[place].given.push(*amount);
        self.note_closing_event(Some(&self.payments[place].reference.clone()));
        Ok(receipt)
    }
}

/// Every payment as it was booked.
pub(super) fn compare_payments(model: &Model, ledger: &Ledger) -> Result<(), Difference> {
    for paid in &model.payments {
        let booked_as = match paid.waits() {
            Some(waits) => BookedAs::Suspense { left: Fen(fits(waits)) },
            None => paid.booked_as,
        };
        let found = ledger.payment(paid.bank, &paid.reference);
        let found = found.map(|payment| (payment.booked_at, payment.booked_as));
        let what = || format!("payment {} of bank {}", paid.reference.as_str(), paid.bank.0);
        same(what, &Some((paid.booked_at, booked_as)), &found)?;
    }
    Ok(())
}
