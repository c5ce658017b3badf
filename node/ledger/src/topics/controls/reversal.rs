//! Reverses a mistaken booking with a new event that has the opposite postings.
//! Both events stay in the journal.

use super::{ControlsEvent, messages, record};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, BankId, Fen, InstrumentCode, Quantity};
use crate::base::validation::text;
use crate::journal::{CashControl, CashPosition, EventKind, Position, Posting};
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::topics::cash::{
    cash_credit_posting, cash_debit_posting, into_control_account, out_of_control_account,
    positive_amount,
};
use crate::topics::compliance::less_of;
use crate::topics::controls::{AllowanceBooking, AllowanceBookingKind, BookingDetails, Reversible};
use crate::topics::holder::account::overflow;
use crate::topics::instrument::from_issuance;
use crate::topics::outflow::{Outflow, Purpose};

const EVENT: &str = "event";

/// The result of restoring the records of a booking of allowances.
pub(crate) struct UndoneBooking {
    /// The reversal's postings, which are not applied yet.
    pub(crate) postings: Vec<Posting>,
    /// The events that follow the reversal, and name the restored records.
    pub(crate) consequences: Vec<EventKind>,
}

impl UndoneBooking {
    /// Returns the rejection of a reversal whose figures differ from the booking's records.
    pub(crate) fn mismatch() -> Rejection {
        Rejection::new(Reason::NotReversible, EVENT, messages::booking_changed())
    }
}

impl Ledger {
    /// Returns the highest number of an event that was reversed, or 0.
    #[must_use]
    pub fn last_reversed_event(&self) -> u64 {
        self.controls.reversals.last_key_value().map_or(0, |(event, _)| *event)
    }

    pub(super) fn reverse(
        &mut self,
        event: u64,
        original: Reversible,
        details: &BookingDetails,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        text::check_line(document, "document")?;
        if !(1..self.next_event()).contains(&event) {
            let message = messages::unknown_event(event);
            return Err(Rejection::new(Reason::NotReversible, EVENT, message));
        }
        if let Some(reversal) = self.controls.reversals.get(&event) {
            let message = messages::event_already_reversed(reversal, event);
            return Err(Rejection::new(Reason::AlreadyReversed, EVENT, message));
        }
        self.check_details(event, original, details)?;
        let mut consequences = Vec::new();
        let postings = match original {
            Reversible::Allowances(booking) => {
                let undone = self.undo_allowance_booking(booking, details)?;
                consequences = undone.consequences;
                undone.postings
            }
            Reversible::Issuance { account, instrument, quantity } => {
                self.reverse_issuance(event, account, instrument, quantity)?
            }
            Reversible::Deposit { account, bank, amount } => {
                vec![self.take_back(account, bank, amount)?, self.undo_receipt(bank, amount)?]
            }
            Reversible::SuspenseAllocation { account, bank, amount } => vec![
                self.take_back(account, bank, amount)?,
                into_control_account(bank, CashControl::Suspense, amount),
            ],
            Reversible::Fee { account, bank, amount } => vec![
                self.give_back(account, bank, CashPosition::Available, amount)?,
                self.draw_on(bank, CashControl::Fees, amount)?,
            ],
            Reversible::Withdrawal { account, bank, amount } => vec![
                self.give_back(account, bank, CashPosition::PendingOut, amount)?,
                self.draw_on(bank, CashControl::Withdrawn, amount)?,
            ],
            Reversible::Receipt { control, bank, amount } => {
                vec![self.draw_on(bank, control, amount)?, self.undo_receipt(bank, amount)?]
            }
            Reversible::Payout { control, bank, amount } => vec![
                into_control_account(bank, control, amount),
                self.draw_on(bank, CashControl::Withdrawn, amount)?,
            ],
        };

        self.post_money(&postings);
        self.put(record::Reversal(event), self.next_event());
        let what = ControlsEvent::Reversed { event, document: document.to_owned() };
        let receipt = self.record_decision(what, postings);
        for consequence in consequences {
            self.record(consequence, Vec::new());
        }
        self.undo_details(event, original, details);
        Ok(receipt)
    }

    fn undo_allowance_booking(
        &mut self,
        booking: AllowanceBooking,
        details: &BookingDetails,
    ) -> Result<UndoneBooking, Rejection> {
        let records = details.records.ok_or_else(UndoneBooking::mismatch)?;
        self.known_balances(booking.account, "account_id")?;
        self.known_balances(records.source, "account_id")?;
        match booking.kind {
            AllowanceBookingKind::Allocation => self.undo_allocation(booking, records),
            AllowanceBookingKind::Recall => self.undo_recall(booking, records),
            AllowanceBookingKind::Surrender => self.undo_surrender(booking, records),
            AllowanceBookingKind::EntrustedSurrender => {
                self.undo_entrusted_surrender(booking, records)
            }
            AllowanceBookingKind::LockTaking => self.undo_lock_taking(booking, records),
        }
    }

    /// Returns the posting that takes wrongly credited allowances from an account, if they are free.
    pub(crate) fn take_back_allowances(
        &self,
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
    ) -> Result<Posting, Rejection> {
        self.check_registered_for_reversal(account, instrument, quantity)?;
        self.check_outflow(Outflow::new(account, Purpose::Reversal), "account_id")?;
        Ok(less_of(account, instrument, Position::Registered, quantity))
    }

    /// Checks that a withdrawal can be opened again, and that a payment in suspense is still whole.
    fn check_details(
        &self,
        event: u64,
        original: Reversible,
        details: &BookingDetails,
    ) -> Result<(), Rejection> {
        let is_closed = details.withdrawal.is_some_and(|it| self.is_withdrawal_closed(it));
        if matches!(original, Reversible::Withdrawal { .. }) && !is_closed {
            return Err(Rejection::new(
                Reason::NotReversible,
                EVENT,
                messages::no_closed_withdrawal(event),
            ));
        }
        if let Reversible::Receipt { control: CashControl::Suspense, bank, amount } = original
            && let Some(reference) = &details.reference
        {
            self.less_in_suspense(bank, reference, amount)?;
        }
        Ok(())
    }

    /// Restores everything that a reversed booking changed apart from balances.
    fn undo_details(&mut self, event: u64, original: Reversible, details: &BookingDetails) {
        match (original, &details.reference) {
            (
                Reversible::Deposit { bank, .. } | Reversible::Receipt { bank, .. },
                Some(reference),
            ) => {
                self.free_reference(bank, reference);
                self.forget_manual_payment(event);
            }
            (Reversible::Deposit { .. }, None) if details.date.is_none() => {
                self.forget_payment(event)
            }
            (
                Reversible::SuspenseAllocation { bank, amount, .. }
                | Reversible::Payout { bank, amount, .. },
                Some(reference),
            ) => self.restore_suspense(bank, reference, amount),
            (Reversible::Fee { account, amount, .. }, _) if details.is_trading_fee => {
                self.adjust_trading_fees(account, amount)
            }
            (Reversible::Withdrawal { account, bank, amount }, _) => {
                if let Some(number) = details.withdrawal {
                    self.reopen_withdrawal(number, account, bank, amount);
                }
            }
            _ => {}
        }
        let Some(date) = details.date else { return };
        match original {
            // A bank that gives proceeds back for a reversed sale had really taken them.
            Reversible::Payout { control: CashControl::Proceeds, .. } => {}
            Reversible::Deposit { bank, amount, .. } | Reversible::Receipt { bank, amount, .. } => {
                self.backdate_reversal(bank, date, Fen(amount.0.saturating_neg()))
            }
            Reversible::Withdrawal { bank, amount, .. }
            | Reversible::Payout { bank, amount, .. } => self.backdate_reversal(bank, date, amount),
            Reversible::Fee { .. }
            | Reversible::SuspenseAllocation { .. }
            | Reversible::Allowances(_)
            | Reversible::Issuance { .. } => {}
        }
    }

    /// Returns the posting that takes wrongly credited money from an account, if it is available.
    fn take_back(
        &self,
        account: AccountId,
        bank: BankId,
        amount: Fen,
    ) -> Result<Posting, Rejection> {
        self.available_cash(Purpose::Reversal, account, bank, amount)?;
        Ok(cash_debit_posting(account, bank, CashPosition::Available, amount))
    }

    /// Returns the posting that gives wrongly debited money back, if the account is still open.
    fn give_back(
        &self,
        account: AccountId,
        bank: BankId,
        position: CashPosition,
        amount: Fen,
    ) -> Result<Posting, Rejection> {
        self.known_balances(account, "account_id")?;
        Ok(cash_credit_posting(account, bank, position, amount))
    }

    /// Returns the posting that removes an amount from a bank's total deposits.
    fn undo_receipt(&self, bank: BankId, amount: Fen) -> Result<Posting, Rejection> {
        if self.known_bank(bank, "bank_id")?.books.deposited < amount {
            let message = messages::amount_never_received(bank.0);
            return Err(Rejection::new(Reason::NotReversible, EVENT, message));
        }
        Ok(into_control_account(bank, CashControl::Deposited, amount))
    }

    /// Returns the posting that takes an amount from a control account, if it has that much.
    fn draw_on(
        &self,
        bank: BankId,
        control: CashControl,
        amount: Fen,
    ) -> Result<Posting, Rejection> {
        self.known_bank(bank, "bank_id")?;
        positive_amount(amount)?;
        let balance = self.control_balance(bank, control);
        if balance < amount {
            let message = match control == CashControl::Fees {
                true => messages::fees_short(bank.0, balance, amount),
                false => messages::booking_partly_used(balance, amount, bank.0),
            };
            return Err(Rejection::new(Reason::InsufficientCash, "amount_yuan", message));
        }
        Ok(out_of_control_account(bank, control, amount))
    }

    /// Reverses an issuance. The caller applies the returned postings to the account.
    fn reverse_issuance(
        &mut self,
        event: u64,
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
    ) -> Result<Vec<Posting>, Rejection> {
        let debit = self.take_back_allowances(account, instrument, quantity)?;
        let mut known = *self.known_instrument(instrument, "instrument")?;
        let less =
            |sum: Quantity| sum.checked_sub(quantity).ok_or_else(|| overflow("quantity_tco2e"));
        (known.issued, known.held) = (less(known.issued)?, less(known.held)?);

        self.change_instrument(instrument, |totals| *totals = known);
        self.forget_issuance(event);
        Ok(vec![debit, from_issuance(instrument, Quantity(quantity.0.saturating_neg()))])
    }
}
