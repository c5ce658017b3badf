//! Payments by their banks' references, as a list of what was ever booked under one.

use registry_ledger::{
    BankId, BankReference, BookedAs, Command, Fen, Ledger, LedgerTime, PaymentMatch, Reason,
    Receipt,
};

use super::calendar::{beijing_day, day_number};
use super::compare::{Difference, same};
use super::positions::fits;
use super::{Model, Outcome, Planted, check_text, refuse};

/// A payment, and what became of its money in suspense.
#[derive(Clone, Debug)]
pub(super) struct Paid {
    pub(super) bank: BankId,
    pub(super) reference: BankReference,
    booked_at: LedgerTime,
    booked_as: BookedAs,
    /// The amounts that were allocated or returned. A reversal is negative.
    pub(super) given: Vec<Fen>,
    /// The amount of a booking by hand that no statement has listed yet.
    pub(super) unmatched: Option<Fen>,
    /// The reference of the booking by hand that this statement's reference stands for.
    pub(super) stands_for: Option<BankReference>,
}

impl Paid {
    fn new(bank: BankId, reference: &BankReference, at: LedgerTime, booked_as: BookedAs) -> Self {
        let (reference, given) = (reference.clone(), Vec::new());
        Self { bank, reference, booked_at: at, booked_as, given, unmatched: None, stands_for: None }
    }

    /// What waits for its owner; nothing of what had one.
    pub(super) fn waits(&self) -> Option<i128> {
        let BookedAs::Suspense { left: came } = self.booked_as else { return None };
        let given: i128 = self.given.iter().map(|fen| i128::from(fen.0)).sum();
        Some(i128::from(came.0) - given)
    }
}

impl Model {
    pub(super) fn set_settlement_account(&mut self, bank: BankId, account: &str) -> Outcome {
        self.check_bank(bank)?;
        check_text(account, 200, "bank_account")?;
        if !account.chars().any(|it| it.is_ascii_digit()) {
            return refuse(Reason::BadCharacter, "bank_account");
        }
        let number = account.chars().filter(|it| it.is_alphanumeric() || *it == '*');
        self.cash.settlement_accounts.insert(bank, number.collect::<String>().to_uppercase());
        Ok(Receipt::Done)
    }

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
        let (Command::Deposit { amount, .. }
        | Command::DepositToSuspense { amount, .. }
        | Command::FundReserve { amount, .. }) = booking
        else {
            unreachable!("nothing else books an incoming payment")
        };
        let paid = Paid::new(bank, reference, self.now, booked_as);
        self.payments.push(Paid { unmatched: Some(*amount), ..paid });
        Ok(receipt)
    }

    fn place_of(&self, bank: BankId, reference: &BankReference) -> Option<usize> {
        let digits = |it: &BankReference| it.as_str().trim_start_matches('0').to_owned();
        self.payments
            .iter()
            .position(|it| it.bank == bank && digits(&it.reference) == digits(reference))
    }

    fn is_reference_used(&self, bank: BankId, reference: &BankReference) -> bool {
        self.place_of(bank, reference).is_some()
    }

    pub(super) fn match_payment(&mut self, of: &PaymentMatch) -> Outcome {
        let place = self.place_of(of.bank, &of.booked_reference);
        let Some((place, amount)) = place.and_then(|it| Some((it, self.payments[it].unmatched?)))
        else {
            return refuse(Reason::UnknownPayment, "booked_reference");
        };
        if amount != of.amount {
            return refuse(Reason::ContentMismatch, "amount_yuan");
        }
        if day_number(of.bank_date) > beijing_day(self.now) {
            return refuse(Reason::FutureDay, "bank_date");
        }
        match self.place_of(of.bank, &of.reference) {
            Some(other) if other != place => {
                return refuse(Reason::PaymentBooked, "bank_reference");
            }
            Some(_) => {}
            None => {
                let stands_for = Some(self.payments[place].reference.clone());
                let paid = Paid::new(of.bank, &of.reference, self.now, BookedAs::Matched {});
                self.payments.push(Paid { stands_for, ..paid });
            }
        }
        self.payments[place].unmatched = None;
        Ok(Receipt::Done)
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
        self.payments.push(Paid::new(bank, reference, self.now, BookedAs::Settlement {}));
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
    for (bank, account) in &model.cash.settlement_accounts {
        let what = || format!("settlement account of bank {}", bank.0);
        same(what, &account.as_str(), &ledger.settlement_account(*bank))?;
    }
    for paid in &model.payments {
        let booked_as = match paid.waits() {
            Some(waits) => BookedAs::Suspense { left: Fen(fits(waits)) },
            None => paid.booked_as,
        };
        let found = ledger.payment(paid.bank, &paid.reference);
        let found = found.map(|payment| {
            let manual = ledger.manual_payment(payment.event);
            let unmatched = manual.filter(|it| it.matched_reference.is_none()).map(|it| it.amount);
            (payment.booked_at, payment.booked_as, unmatched)
        });
        let what = || format!("payment {} of bank {}", paid.reference.as_str(), paid.bank.0);
        same(what, &Some((paid.booked_at, booked_as, paid.unmatched)), &found)?;
    }
    Ok(())
}
