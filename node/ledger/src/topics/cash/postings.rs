//! Applies a list of postings to the accounts' money and to the banks' control accounts.

use crate::base::types::{BankId, Fen};
use crate::journal::{CashControl, Posting};
use crate::ledger::Ledger;

impl Ledger {
    /// Returns the sum of all postings to one of a bank's control accounts.
    pub(crate) fn control_balance(&self, bank: BankId, control: CashControl) -> Fen {
        self.cash.banks.get(bank).map_or(Fen(0), |bank| match control {
            CashControl::Deposited => super::negative(bank.books.deposited),
            CashControl::Interbank => super::negative(bank.books.interbank),
            CashControl::Proceeds => bank.proceeds,
            CashControl::Fees => bank.own.control_accounts.fees,
            CashControl::Reserve => bank.own.control_accounts.reserve,
            CashControl::Suspense => bank.own.control_accounts.suspense,
            CashControl::Withdrawn => bank.own.control_accounts.withdrawn,
        })
    }

    /// Applies all postings of money. The caller has checked that the balances are sufficient.
    pub(crate) fn post_money(&mut self, postings: &[Posting]) {
        self.post_cash(postings);
        for posting in postings {
            if let Posting::CashControl { bank, control, amount } = *posting {
                // Cannot overflow: all money in the market together fits in a `Fen`.
                let balance = self.control_balance(bank, control).0.saturating_add(amount.0);
                self.set_control_balance(bank, control, Fen(balance));
            }
        }
    }

    fn set_control_balance(&mut self, bank: BankId, control: CashControl, balance: Fen) {
        self.note_opening_balances();
        let mut controls = self.control_accounts(bank);
        match control {
            CashControl::Deposited => return self.set_deposited(bank, super::negative(balance)),
            CashControl::Interbank => return self.set_interbank(bank, super::negative(balance)),
            CashControl::Proceeds => return self.set_proceeds(bank, balance),
            CashControl::Fees => controls.fees = balance,
            CashControl::Reserve => controls.reserve = balance,
            CashControl::Suspense => controls.suspense = balance,
            CashControl::Withdrawn => controls.withdrawn = balance,
        }
        self.set_control_accounts(bank, controls);
    }
}
