//! Reverses a mistaken deposit, fee or issuance with a new event that has the opposite postings.
//! Both events stay in the journal.

use super::{ControlsEvent, messages, record};
use crate::cash::bank::from_outside;
use crate::cash::{
    CashEvent, ControlAccounts, cash_credit_posting, cash_debit_posting, minus,
    out_of_control_account, plus, positive_amount,
};
use crate::compliance::less_of;
use crate::holder::account::overflow;
use crate::instrument::{InstrumentEvent, from_issuance};
use crate::journal::{CashControl, CashPosition, Event, EventKind, Position, Posting};
use crate::ledger::Ledger;
use crate::outflow::{Outflow, Purpose};
use crate::receipt::{CashBalance, Receipt};
use crate::rejection::{Reason, Rejection};
use crate::types::{AccountId, BankId, Fen, InstrumentCode, Quantity};
use crate::validation::text;

const EVENT: &str = "event";

/// The postings of an event that can be reversed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reversible {
    Deposit { account: AccountId, bank: BankId, amount: Fen },
    Fee { account: AccountId, bank: BankId, amount: Fen },
    Issuance { account: AccountId, instrument: InstrumentCode, quantity: Quantity },
}

impl Reversible {
    /// Extracts the reversible postings of an event. Returns `None` for an event that cannot be
    /// reversed.
    #[must_use]
    pub fn of(event: &Event) -> Option<Self> {
        match (&event.what, *event.postings.first()?) {
            (
                EventKind::Cash(CashEvent::Deposited {}),
                Posting::Cash { account, bank, amount, .. },
            ) => Some(Self::Deposit { account, bank, amount }),
            (
                EventKind::Cash(CashEvent::FeeCharged { .. })
                | EventKind::Cash(CashEvent::TradingFeesCharged { .. }),
                Posting::Cash { account, bank, amount, .. },
            ) => Some(Self::Fee { account, bank, amount: Fen(amount.0.checked_neg()?) }),
            (
                EventKind::Instrument(InstrumentEvent::Issued { .. }),
                Posting::Goods { account, instrument, quantity, .. },
            ) => Some(Self::Issuance { account, instrument, quantity }),
            _ => None,
        }
    }
}

impl Ledger {
    pub(super) fn reverse(
        &mut self,
        event: u64,
        original: Reversible,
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
        let postings = match original {
            Reversible::Deposit { account, bank, amount } => {
                self.reverse_deposit(event, account, bank, amount)?
            }
            Reversible::Fee { account, bank, amount } => self.refund_fee(account, bank, amount)?,
            Reversible::Issuance { account, instrument, quantity } => {
                self.reverse_issuance(event, account, instrument, quantity)?
            }
        };

        self.put(record::Reversal(event), self.next_event());
        let what = ControlsEvent::Reversed { event, document: document.to_owned() };
        Ok(self.record_decision(what, postings))
    }

    /// Reverses a deposit, and frees its bank reference so that the payment can be booked again
    /// correctly.
    fn reverse_deposit(
        &mut self,
        event: u64,
        account: AccountId,
        bank: BankId,
        amount: Fen,
    ) -> Result<Vec<Posting>, Rejection> {
        let before = self.available_cash(Purpose::Reversal, account, bank, amount)?;
        let after = CashBalance { available: minus(before.available, amount)?, ..before };
        let deposited = minus(self.known_bank(bank, "bank_id")?.books.deposited, amount)?;
        if deposited.0 < 0 {
            let message = messages::amount_never_received(bank.0);
            return Err(Rejection::new(Reason::NotReversible, EVENT, message));
        }

        self.set_deposited(bank, deposited);
        self.set_cash(account, bank, after);
        self.forget_payment(event);
        Ok(vec![
            cash_debit_posting(account, bank, CashPosition::Available, amount),
            from_outside(bank, Fen(amount.0.saturating_neg())),
        ])
    }

    fn refund_fee(
        &mut self,
        account: AccountId,
        bank: BankId,
        amount: Fen,
    ) -> Result<Vec<Posting>, Rejection> {
        let before = self.known_balances(account, "account_id")?.cash(bank);
        let controls = self.known_bank(bank, "bank_id")?.own.control_accounts;
        positive_amount(amount)?;
        if controls.fees < amount {
            let message = messages::fees_short(bank.0, controls.fees, amount);
            return Err(Rejection::new(Reason::InsufficientCash, "amount_yuan", message));
        }
        let after = CashBalance { available: plus(before.available, amount)?, ..before };
        let controls = ControlAccounts { fees: minus(controls.fees, amount)?, ..controls };

        self.set_control_accounts(bank, controls);
        self.set_cash(account, bank, after);
        Ok(vec![
            cash_credit_posting(account, bank, CashPosition::Available, amount),
            out_of_control_account(bank, CashControl::Fees, amount),
        ])
    }

    /// Reverses an issuance. The caller applies the returned postings to the account.
    fn reverse_issuance(
        &mut self,
        event: u64,
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
    ) -> Result<Vec<Posting>, Rejection> {
        self.registered(account, instrument, quantity)?;
        self.check_outflow(Outflow::new(account, Purpose::Reversal), "account_id")?;
        let mut known = *self.known_instrument(instrument, "instrument")?;
        let less =
            |sum: Quantity| sum.checked_sub(quantity).ok_or_else(|| overflow("quantity_tco2e"));
        (known.issued, known.held) = (less(known.issued)?, less(known.held)?);

        self.change_instrument(instrument, |totals| *totals = known);
        self.forget_issuance(event);
        Ok(vec![
            less_of(account, instrument, Position::Registered, quantity),
            from_issuance(instrument, Quantity(quantity.0.saturating_neg())),
        ])
    }
}
