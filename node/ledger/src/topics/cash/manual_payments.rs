//! Tracks each incoming payment that was booked by hand, until a bank statement lists it.
//!
//! A clerk can mistype any value of such a payment. A statement's credit with a new reference can be
//! booked already only if an unmatched payment has its amount.

use super::record::{self, UnmatchedPayment};
use super::{AMOUNT, BankReference, BookedAs, CashEvent, Payment, messages};
use crate::base::encoding::stored::stored_struct;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, BankId, Date, Fen, LedgerTime};
use crate::command::Command;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;

/// The most amounts in one search, and the most payments that it returns for each amount.
const AMOUNT_SEARCH_LIMIT: usize = 100;

/// An incoming payment that was not booked from a statement.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ManualPayment {
    pub bank: BankId,
    pub amount: Fen,
    /// `None` for suspense and the reserve.
    pub account: Option<AccountId>,
    pub reference: String,
    pub booked_at: LedgerTime,
    /// The date in the bank's books, if the clerk stated it.
    pub bank_date: Option<Date>,
    /// The statement's reference for this payment, if it differs from `reference`.
    pub matched_reference: Option<String>,
}

stored_struct!(ManualPayment: bank, amount, account, reference, booked_at, bank_date, matched_reference);

impl ManualPayment {
    /// The newest payment of an amount has the lowest key.
    fn index_key(&self, event: u64) -> UnmatchedPayment {
        UnmatchedPayment(self.bank, self.amount.0.unsigned_abs(), !event)
    }
}

/// A bank's declaration that an entry of its statement is a payment that was booked by hand.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PaymentMatch {
    pub bank: BankId,
    pub booked_reference: BankReference,
    /// The entry's amount, reference and date.
    pub amount: Fen,
    pub reference: BankReference,
    pub bank_date: Date,
}

impl Ledger {
    /// Returns the payment that an event booked by hand, unless a statement has listed it under its
    /// own reference.
    #[must_use]
    pub fn manual_payment(&self, event: u64) -> Option<ManualPayment> {
        self.cash.manual_payments.find(record::ManualPayment(event)).map(|it| (*it).clone())
    }

    /// Returns a bank's newest 100 unmatched payments of each amount, with their events.
    ///
    /// # Errors
    /// Rejects more than 100 amounts with `TOO_LONG`.
    pub fn unmatched_payments(
        &self,
        bank: BankId,
        amounts: &[Fen],
    ) -> Result<Vec<(u64, ManualPayment)>, Rejection> {
        if amounts.len() > AMOUNT_SEARCH_LIMIT {
            let message = messages::too_many_amounts(amounts.len(), AMOUNT_SEARCH_LIMIT);
            return Err(Rejection::new(Reason::TooLong, "amounts_yuan", message));
        }
        let keys = amounts.iter().flat_map(|amount| {
            let key = |place| UnmatchedPayment(bank, amount.0.unsigned_abs(), place);
            self.cash.unmatched_payments.first_in(key(0)..=key(u64::MAX), AMOUNT_SEARCH_LIMIT)
        });
        Ok(keys.filter_map(|(key, _)| Some((!key.2, self.manual_payment(!key.2)?))).collect())
    }

    /// Records a new incoming payment as unmatched, unless `command` comes from a statement.
    pub(super) fn track_manual_payment(
        &mut self,
        command: &Command,
        (bank, amount): (BankId, Fen),
        reference: &BankReference,
        Payment { event, booked_at, booked_as }: Payment,
    ) {
        let at_bank =
            if let Command::Dated { at_bank, .. } = command { Some(at_bank) } else { None };
        if at_bank.is_some_and(|it| !it.account.is_empty())
            || self.replays(OldRule::PaymentsAreUnnumbered)
        {
            return;
        }
        let payment = ManualPayment {
            bank,
            amount,
            account: booked_as.account(),
            reference: reference.as_str().to_owned(),
            booked_at,
            bank_date: at_bank.map(|it| it.date),
            matched_reference: None,
        };
        self.put(payment.index_key(event), true);
        self.put(record::ManualPayment(event), payment);
    }

    /// Matches a payment once. The payment's own reference stays used up, so that a late retry of
    /// its booking is still refused.
    pub(crate) fn match_payment(&mut self, of: &PaymentMatch) -> Result<Receipt, Rejection> {
        let PaymentMatch { bank, ref booked_reference, amount, ref reference, bank_date } = *of;
        let event_of = |reference| self.payment_however_padded(bank, reference).map(|it| it.event);
        let found = event_of(booked_reference).and_then(|it| Some((it, self.manual_payment(it)?)));
        let Some((event, payment)) = found.filter(|(_, it)| it.matched_reference.is_none()) else {
            let message = messages::no_unmatched_payment(bank.0, booked_reference.as_str());
            return Err(Rejection::new(Reason::UnknownPayment, "booked_reference", message));
        };
        if payment.amount != amount {
            let message = messages::matched_amount_differs(event, payment.amount, amount);
            return Err(Rejection::new(Reason::ContentMismatch, AMOUNT, message));
        }
        if bank_date > self.today() {
            let message = messages::bank_date_ahead(bank_date);
            return Err(Rejection::new(Reason::FutureDay, "bank_date", message));
        }
        let is_other = event_of(reference) != Some(event);
        let alias = is_other.then(|| self.new_payment(bank, reference, BookedAs::Matched {}));
        let alias = alias.transpose()?;

        self.remove(payment.index_key(event));
        let (account, booked_reference) = (payment.account, payment.reference.clone());
        let reference = if let Some(alias) = alias {
            self.store_payment(bank, reference, Payment { event, ..alias });
            let matched_reference = Some(reference.as_str().to_owned());
            self.put(record::ManualPayment(event), ManualPayment { matched_reference, ..payment });
            reference.as_str().to_owned()
        } else {
            self.remove(record::ManualPayment(event));
            payment.reference
        };
        let account = account.unwrap_or(AccountId(0));
        let what = CashEvent::PaymentMatched {
            bank,
            event,
            account,
            amount,
            booked_reference,
            reference,
            bank_date,
        };
        self.record(what, Vec::new());
        Ok(Receipt::Done)
    }

    /// Stops tracking a reversed payment, and frees the reference that it was matched with.
    pub(crate) fn forget_manual_payment(&mut self, event: u64) {
        let Some(payment) = self.manual_payment(event) else { return };
        self.remove(record::ManualPayment(event));
        match payment.matched_reference.as_deref().map(BankReference::parse) {
            Some(Ok(reference)) => self.free_reference(payment.bank, &reference),
            _ => self.remove(payment.index_key(event)),
        }
    }
}
