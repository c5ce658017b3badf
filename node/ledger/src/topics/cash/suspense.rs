//! Suspense: money whose owner is unknown. It is booked on arrival, and later allocated to its
//! owner or returned.

use super::{
    AMOUNT, CashEvent, ControlAccounts, cash_credit_posting, into_control_account, messages, minus,
    out_of_control_account, plus, positive_amount,
};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, BankId, Fen};
use crate::base::validation::text;
use crate::journal::{CashControl, CashPosition};
use crate::ledger::Ledger;
use crate::receipt::{CashBalance, Receipt};
use crate::topics::cash::bank::from_outside;

impl Ledger {
    pub(crate) fn deposit_to_suspense(
        &mut self,
        bank: BankId,
        amount: Fen,
        reference: &str,
    ) -> Result<Receipt, Rejection> {
        let deposited = self.deposited_with(bank, amount)?;
        text::check_line(reference, "reference")?;
        let control_accounts = self.control_accounts(bank);
        let control_accounts = ControlAccounts {
            suspense: plus(control_accounts.suspense, amount)?,
            ..control_accounts
        };

        self.set_deposited(bank, deposited);
        self.set_control_accounts(bank, control_accounts);
        let postings = vec![
            into_control_account(bank, CashControl::Suspense, amount),
            from_outside(bank, amount),
        ];
        self.record(CashEvent::SuspenseDeposited { reference: reference.to_owned() }, postings);
        Ok(Receipt::ControlAccounts(bank, control_accounts))
    }

    pub(crate) fn allocate_suspense(
        &mut self,
        bank: BankId,
        account: AccountId,
        amount: Fen,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        let before = self.known_balances(account, "account_id")?.cash(bank);
        let control_accounts = self.without_suspense(bank, amount)?;
        text::check_line(document, "document")?;
        let after = CashBalance { available: plus(before.available, amount)?, ..before };

        self.set_control_accounts(bank, control_accounts);
        self.set_cash(account, bank, after);
        let postings = vec![
            out_of_control_account(bank, CashControl::Suspense, amount),
            cash_credit_posting(account, bank, CashPosition::Available, amount),
        ];
        self.record(CashEvent::SuspenseAllocated { document: document.to_owned() }, postings);
        Ok(Receipt::Cash(bank, after))
    }

    pub(crate) fn return_suspense(
        &mut self,
        bank: BankId,
        amount: Fen,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        let control_accounts = self.without_suspense(bank, amount)?;
        text::check_line(document, "document")?;
        let control_accounts = ControlAccounts {
            withdrawn: plus(control_accounts.withdrawn, amount)?,
            ..control_accounts
        };

        self.set_control_accounts(bank, control_accounts);
        let postings = vec![
            out_of_control_account(bank, CashControl::Suspense, amount),
            into_control_account(bank, CashControl::Withdrawn, amount),
        ];
        self.record(CashEvent::SuspenseReturned { document: document.to_owned() }, postings);
        Ok(Receipt::ControlAccounts(bank, control_accounts))
    }

    /// Returns the bank's control accounts with `amount` taken out of suspense.
    fn without_suspense(&self, bank: BankId, amount: Fen) -> Result<ControlAccounts, Rejection> {
        let control_accounts = self.known_bank(bank, "bank_id")?.own.control_accounts;
        positive_amount(amount)?;
        if control_accounts.suspense < amount {
            return Err(Rejection::new(
                Reason::SuspenseShort,
                AMOUNT,
                messages::suspense_short(bank.0, control_accounts.suspense, amount),
            ));
        }
        Ok(ControlAccounts {
            suspense: minus(control_accounts.suspense, amount)?,
            ..control_accounts
        })
    }
}
