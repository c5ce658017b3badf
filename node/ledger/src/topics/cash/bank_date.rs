//! The date and the account under which a bank has a payment in its own books.
//!
//! A bank often imports Monday's statement on Tuesday. Its payments must then count in Monday's
//! balance, or the bank's correct report for Monday would show a difference.

use super::{CashEvent, messages};
use crate::base::calendar::day_number;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{BankId, Date, Fen};
use crate::base::validation::text;
use crate::command::Command;
use crate::entry::Entry;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;

/// The maximum age of a bank's date, in days. It bounds the number of daily balances that one
/// payment changes.
const BANK_DATE_AGE_LIMIT_DAYS: i64 = 366;

/// Where a bank's own books have a payment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BankEntry {
    /// The bank at which the payment is booked.
    pub bank: BankId,
    /// The date on which the bank booked the payment.
    pub date: Date,
    /// The number of the settlement account. It is `*` if the payment comes from a statement that
    /// does not show it, and empty if the payment comes from no statement.
    pub account: String,
}

impl Ledger {
    /// Executes `booking`, and counts its effect on the bank's balance from the bank's own date.
    pub(crate) fn book_with_bank_date(
        &mut self,
        entry: &Entry,
        at_bank: &BankEntry,
        booking: &Command,
    ) -> Result<Receipt, Rejection> {
        const DATE: &str = "bank_entry.date";
        let BankEntry { bank, date, mut account } = at_bank.clone();
        if account == "*" && !self.replays(OldRule::PaymentsAreUnnumbered) {
            account.clear();
        }
        self.check_paying_account(bank, &account)?;
        let age_days = day_number(self.today()).saturating_sub(day_number(date));
        if age_days < 0 {
            return Err(Rejection::new(Reason::FutureDay, DATE, messages::bank_date_ahead(date)));
        }
        if age_days > BANK_DATE_AGE_LIMIT_DAYS {
            // A statement's date is no typing error, so its payment counts from today.
            if !at_bank.account.is_empty() && !self.replays(OldRule::PaymentsAreUnnumbered) {
                return self.execute_command(entry, booking);
            }
            let message = messages::bank_date_too_old(date, BANK_DATE_AGE_LIMIT_DAYS);
            return Err(Rejection::new(Reason::OutOfRange, DATE, message));
        }
        if !account.is_empty() {
            text::check_line(&account, "bank_entry.account")?;
        }
        let balance = |ledger: &Self| ledger.cash.banks.get(bank).map_or(Fen(0), |it| it.balance());
        let before = balance(self);
        let receipt = self.execute_command(entry, booking)?;
        // The booking's own event already has today's date.
        if age_days == 0 && account.is_empty() {
            return Ok(receipt);
        }

        // Cannot overflow: the difference is the amount that was just booked.
        let amount = balance(self).checked_sub(before).unwrap_or_default();
        self.backdate_balance(bank, date, amount);
        if !self.replays(OldRule::PaymentsAreUnnumbered) {
            self.adopt_paying_account(bank, &account);
        }
        self.record(CashEvent::PaymentDated { bank, date, account, amount }, Vec::new());
        Ok(receipt)
    }

    /// Counts a reversal's effect on a bank's balance from the date of the reversed booking, because
    /// the bank never made that payment.
    pub(crate) fn backdate_reversal(&mut self, bank: BankId, date: Date, amount: Fen) {
        let age_days = day_number(self.today()).saturating_sub(day_number(date));
        if (1..=BANK_DATE_AGE_LIMIT_DAYS).contains(&age_days) {
            self.backdate_balance(bank, date, amount);
            self.record(
                CashEvent::PaymentDated { bank, date, account: String::new(), amount },
                Vec::new(),
            );
        }
    }
}
