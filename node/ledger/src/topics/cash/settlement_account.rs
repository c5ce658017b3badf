//! The one account at each bank that holds the market's money.

use super::{CashEvent, messages, record};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::BankId;
use crate::base::validation::text;
use crate::ledger::Ledger;
use crate::receipt::Receipt;

/// Returns an account's number without the spaces and the punctuation that group its digits.
fn ungrouped(written: &str) -> String {
    text::comparable(written).replace(|it: char| !it.is_alphanumeric() && it != '*', "")
}

impl Ledger {
    /// Returns the number of a bank's settlement account, or an empty text if none is registered.
    #[must_use]
    pub fn settlement_account(&self, bank: BankId) -> &str {
        self.cash.settlement_accounts.get(&bank).map_or("", String::as_str)
    }

    pub(crate) fn set_settlement_account(
        &mut self,
        bank: BankId,
        written: &str,
    ) -> Result<Receipt, Rejection> {
        const FIELD: &str = "bank_account";
        self.known_bank(bank, "bank_id")?;
        text::check_line(written, FIELD)?;
        let account = ungrouped(written);
        // Other characters suggest a label, a list or a number that a spreadsheet has rounded.
        let is_other = |it: char| !it.is_ascii_alphanumeric() && !"-*".contains(it);
        if text::comparable(written).contains(is_other)
            || !account.contains(|it: char| it.is_ascii_digit())
        {
            let message = messages::account_number_invalid(written);
            return Err(Rejection::new(Reason::BadCharacter, FIELD, message));
        }
        self.put(record::SettlementAccount(bank), account.clone());
        self.record(CashEvent::SettlementAccountSet { bank, account }, Vec::new());
        Ok(Receipt::Done)
    }

    /// Rejects a payment on another account than the registered settlement account.
    pub(super) fn check_paying_account(
        &self,
        bank: BankId,
        written: &str,
    ) -> Result<(), Rejection> {
        let (registered, account) = (self.settlement_account(bank), ungrouped(written));
        if registered.is_empty() || account.is_empty() || account == registered {
            return Ok(());
        }
        let message = messages::other_bank_account(account.as_str(), bank.0, registered);
        Err(Rejection::new(Reason::OutOfRange, "bank_entry.account", message))
    }

    /// Registers the account of a bank's first payment that names an account.
    pub(super) fn adopt_paying_account(&mut self, bank: BankId, written: &str) {
        let account = ungrouped(written);
        if self.settlement_account(bank).is_empty() && !account.is_empty() {
            self.put(record::SettlementAccount(bank), account);
        }
    }
}
