//! Deduplicates payments by the bank's own reference. A payment is booked only once, even if
//! different callers submit it under different request ids.

use super::{AMOUNT, CashEvent, messages, minus, record};
use crate::base::calendar::beijing_date;
use crate::base::collections::sha256::Sha256;
use crate::base::encoding::codec::{Problem, Reader, Writer};
use crate::base::encoding::stored::{stored_enum, stored_struct};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, BankId, Fen, LedgerTime};
use crate::base::validation::text;
use crate::command::Command;
use crate::entry::Entry;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;
use crate::store::KeyPart;

/// Maximum length of a normalized bank reference, in bytes.
pub const BANK_REFERENCE_LIMIT: usize = 64;
/// The most references in one search.
const PAYMENT_SEARCH_LIMIT: usize = 1_000;
/// The name of the request field that is reported when a bank reference is rejected.
const FIELD: &str = "bank_reference";

/// A bank's payment reference, normalized for comparison: no spaces, half-width characters, upper
/// case. Statements, screens and people write the same reference in different ways.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct BankReference(String);

impl BankReference {
    /// Normalizes and validates a reference.
    ///
    /// # Errors
    /// Rejects the field `bank_reference` with `FIELD_MISSING`, `TOO_LONG` or `BAD_CHARACTER`.
    pub fn parse(written: &str) -> Result<Self, Rejection> {
        Self::parse_field(written, FIELD)
    }

    /// Normalizes and validates a reference in the request field `field`.
    ///
    /// # Errors
    /// `FIELD_MISSING`, `TOO_LONG` or `BAD_CHARACTER`.
    pub fn parse_field(written: &str, field: &'static str) -> Result<Self, Rejection> {
        let compared = text::comparable(written);
        text::check_line(&compared, field)?;
        if compared.len() > BANK_REFERENCE_LIMIT {
            let message = messages::reference_too_long(field, compared.len(), BANK_REFERENCE_LIMIT);
            return Err(Rejection::new(Reason::TooLong, field, message));
        }
        Ok(Self(compared))
    }

    fn unpadded(&self) -> Self {
        Self(self.0.trim_start_matches('0').to_owned())
    }

    /// Returns the normalized reference.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

stored_enum! {
    /// The destination to which a payment was booked.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum BookedAs ("booking of a payment") {
        /// A deposit into an account.
        Account = 1 {
            account: AccountId,
        }
        /// Money held in suspense, because its owner is unknown.
        Suspense = 2 {
            /// The part of the payment that is still in suspense. It decreases when money is
            /// allocated to its owner or returned under this payment's reference.
            left: Fen,
        }
        /// A payment into the settlement risk reserve.
        Reserve = 3 {}
        /// A payment from other banks, which the delivery of the trades has already counted.
        Settlement = 4 {}
        /// A statement's reference for a payment that was booked by hand under another reference.
        Matched = 5 {}
    }
}

impl BookedAs {
    /// Returns the account of a deposit.
    #[must_use]
    pub fn account(self) -> Option<AccountId> {
        if let Self::Account { account } = self { Some(account) } else { None }
    }
}

/// A payment that a bank reported and that was booked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Payment {
    /// Number of the event that booked the payment.
    pub event: u64,
    /// Ledger time of the booking.
    pub booked_at: LedgerTime,
    /// The destination of the money.
    pub booked_as: BookedAs,
}

stored_struct!(Payment: event, booked_at, booked_as);

/// Identifies a payment by its bank and the first 16 bytes of the SHA-256 of its reference, which
/// makes a collision impractical.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct PaymentKey {
    pub(crate) bank: BankId,
    pub(crate) reference: [u8; 16],
}

impl PaymentKey {
    fn of(bank: BankId, reference: &BankReference) -> Self {
        let mut half = [0; 16];
        let sha256 = Sha256::digest(reference.as_str());
        half.iter_mut().zip(sha256).for_each(|(to, byte)| *to = byte);
        Self { bank, reference: half }
    }
}

impl KeyPart for PaymentKey {
    const BYTES: u32 = 18;

    fn write(self, writer: &mut Writer) {
        writer.u16(self.bank.0);
        writer.raw(&self.reference);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Problem> {
        Ok(Self { bank: BankId(reader.u16()?), reference: reader.array()? })
    }
}

impl Ledger {
    /// Returns the payment that was booked under this reference at a bank, if any.
    #[must_use]
    pub fn payment(&self, bank: BankId, reference: &BankReference) -> Option<Payment> {
        self.cash.payments.find(record::Payment(PaymentKey::of(bank, reference))).map(|it| *it)
    }

    /// Returns the references that are booked at a bank, each with its payment.
    ///
    /// # Errors
    /// Rejects more than 1,000 references with `TOO_LONG`.
    pub fn find_payments<'a>(
        &self,
        bank: BankId,
        references: &'a [String],
    ) -> Result<Vec<(&'a str, Payment)>, Rejection> {
        if references.len() > PAYMENT_SEARCH_LIMIT {
            let message = messages::too_many_references(references.len(), PAYMENT_SEARCH_LIMIT);
            return Err(Rejection::new(Reason::TooLong, "bank_references", message));
        }
        let find = |written: &'a String| {
            let payment =
                self.payment_however_padded(bank, &BankReference::parse(written).ok()?)?;
            Some((written.as_str(), payment))
        };
        Ok(references.iter().filter_map(find).collect())
    }

    /// Executes `booking`, which books a payment or moves it out of suspense, and records the
    /// result under the bank's `reference`.
    pub(crate) fn book_payment(
        &mut self,
        entry: &Entry,
        reference: &BankReference,
        booking: &Command,
    ) -> Result<Receipt, Rejection> {
        if self.replays(OldRule::BankReferencesAreIgnored) {
            return self.execute_command(entry, booking);
        }
        #[expect(
            clippy::wildcard_enum_match_arm,
            reason = "no other command books a payment, nor will one unless it is named here"
        )]
        let (bank, incoming, payment) = match booking {
            Command::Deposit { account, bank, amount } => {
                let booked_as = BookedAs::Account { account: *account };
                (*bank, Some(*amount), self.new_payment(*bank, reference, booked_as)?)
            }
            Command::DepositToSuspense { bank, amount, .. } => {
                let booked_as = BookedAs::Suspense { left: *amount };
                (*bank, Some(*amount), self.new_payment(*bank, reference, booked_as)?)
            }
            Command::FundReserve { bank, amount, .. } => {
                (*bank, Some(*amount), self.new_payment(*bank, reference, BookedAs::Reserve {})?)
            }
            Command::AllocateSuspense { bank, amount, .. }
            | Command::ReturnSuspense { bank, amount, .. } => {
                (*bank, None, self.less_in_suspense(*bank, reference, *amount)?)
            }
            _ => {
                let message = messages::reference_not_used(FIELD);
                return Err(Rejection::new(Reason::Malformed, FIELD, message));
            }
        };
        let receipt = self.execute_command(entry, booking)?;

        self.store_payment(bank, reference, payment);
        if let Some(amount) = incoming {
            self.track_manual_payment(&entry.command, (bank, amount), reference, payment);
        }
        let reference = reference.as_str().to_owned();
        self.record(CashEvent::PaymentReferenced { bank, reference }, Vec::new());
        Ok(receipt)
    }

    /// Returns the payment whose reference differs from this reference at most by leading zeros,
    /// which people and spreadsheets drop.
    #[must_use]
    pub fn payment_however_padded(
        &self,
        bank: BankId,
        reference: &BankReference,
    ) -> Option<Payment> {
        let exact = self.payment(bank, reference);
        if exact.is_some() || self.replays(OldRule::PaymentsAreUnnumbered) {
            return exact;
        }
        let unpadded = reference.unpadded();
        let padded = self
            .cash
            .padded_references
            .find(record::PaddedReference(PaymentKey::of(bank, &unpadded)));
        let padded = padded.map(|it| BankReference(String::clone(&it)));
        let others = [Some(unpadded).filter(|it| it != reference), padded];
        others.iter().flatten().find_map(|other| self.payment(bank, other))
    }

    pub(super) fn store_payment(
        &mut self,
        bank: BankId,
        reference: &BankReference,
        payment: Payment,
    ) {
        self.put(record::Payment(PaymentKey::of(bank, reference)), payment);
        if reference.0.starts_with('0') && !self.replays(OldRule::PaymentsAreUnnumbered) {
            let key = PaymentKey::of(bank, &reference.unpadded());
            self.put(record::PaddedReference(key), reference.0.clone());
        }
    }

    /// Builds the record for a new payment, which the next event will book. Rejects the payment if
    /// its reference has already been booked.
    pub(super) fn new_payment(
        &self,
        bank: BankId,
        reference: &BankReference,
        booked_as: BookedAs,
    ) -> Result<Payment, Rejection> {
        let Some(before) = self.payment_however_padded(bank, reference) else {
            return Ok(Payment { event: self.next_event(), booked_at: self.now(), booked_as });
        };
        let what = match before.booked_as {
            BookedAs::Account { account } => messages::booked_for_account(account.0),
            BookedAs::Suspense { .. } => messages::booked_in_suspense(),
            BookedAs::Reserve {} => messages::booked_into_reserve(),
            BookedAs::Settlement {} => messages::booked_as_settlement(),
            BookedAs::Matched {} => messages::booked_under_other_reference(),
        };
        let date = beijing_date(before.booked_at).map_or_else(String::new, |date| date.to_string());
        let message =
            messages::payment_already_booked(reference.as_str(), bank.0, date, what, before.event);
        Err(Rejection::new(Reason::PaymentBooked, FIELD, message))
    }

    /// Returns a payment's record as it will be after `amount` of the payment is taken out of the
    /// suspense account.
    pub(crate) fn less_in_suspense(
        &self,
        bank: BankId,
        reference: &BankReference,
        amount: Fen,
    ) -> Result<Payment, Rejection> {
        let payment = self.payment(bank, reference);
        let Some(Payment { event, booked_at, booked_as: BookedAs::Suspense { left } }) = payment
        else {
            let message = messages::payment_not_in_suspense(bank.0, reference.as_str());
            return Err(Rejection::new(Reason::UnknownPayment, FIELD, message));
        };
        if left < amount {
            let message = messages::payment_short(reference.as_str(), bank.0, left, amount);
            return Err(Rejection::new(Reason::SuspenseShort, AMOUNT, message));
        }
        let booked_as = BookedAs::Suspense { left: minus(left, amount)? };
        Ok(Payment { event, booked_at, booked_as })
    }

    /// Frees the bank reference of the payment that `event` booked, after its reversal.
    pub(crate) fn forget_payment(&mut self, event: u64) {
        if let Some(key) = self.cash.payments.search(|it| it.event == event) {
            self.remove(key);
        }
    }

    /// Frees a known bank reference, without the search that `forget_payment` needs.
    pub(crate) fn free_reference(&mut self, bank: BankId, reference: &BankReference) {
        self.remove(record::Payment(PaymentKey::of(bank, reference)));
    }

    /// Adds an amount back to a payment in suspense, after its allocation or return was reversed.
    pub(crate) fn restore_suspense(
        &mut self,
        bank: BankId,
        reference: &BankReference,
        amount: Fen,
    ) {
        if let Some(payment @ Payment { booked_as: BookedAs::Suspense { left }, .. }) =
            self.payment(bank, reference)
        {
            let booked_as = BookedAs::Suspense { left: Fen(left.0.saturating_add(amount.0)) };
            self.put(
                record::Payment(PaymentKey::of(bank, reference)),
                Payment { booked_as, ..payment },
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_reference_is_one_however_it_is_written() {
        for written in
            ["AB-2021 0716", " ab-20210716\n", "ＡＢ-２０２１\u{3000}０７１６", "ab－20210716"]
        {
            let reference = BankReference::parse(written).expect(written);
            assert_eq!(reference.as_str(), "AB-20210716", "{written:?}");
        }
        let longest = "9".repeat(BANK_REFERENCE_LIMIT);
        assert!(BankReference::parse(&longest).is_ok());
        let refused = [
            ("", Reason::FieldMissing),
            (" \u{3000}", Reason::FieldMissing),
            (&*format!("{longest}9"), Reason::TooLong),
            ("12\u{200b}34", Reason::BadCharacter),
            ("12\u{7}34", Reason::BadCharacter),
        ];
        for (written, reason) in refused {
            let found = BankReference::parse(written).map_err(|refused| refused.reason);
            assert_eq!(found, Err(reason), "{written:?}");
        }
    }
}
