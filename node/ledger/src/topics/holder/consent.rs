//! A firm's time-limited consent for a bank to see its verified emissions and its shortfall.

use super::{HolderEvent, messages, record};
use crate::base::calendar::day_number;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, BankId, Date};
use crate::ledger::Ledger;
use crate::market_receipt::MarketReceipt;
use crate::receipt::Receipt;
use crate::topics::compliance::Obligation;

/// Maximum duration of a consent: three years.
pub const CONSENT_LIMIT_DAYS: i64 = 1_096;

impl Ledger {
    pub(crate) fn set_consent(
        &mut self,
        account: AccountId,
        bank: BankId,
        until: Option<Date>,
    ) -> Result<Receipt, Rejection> {
        self.check_consent(account, bank, until)?;

        match until {
            Some(until) => self.put(record::Consent(account, bank), until),
            None => self.remove(record::Consent(account, bank)),
        }
        self.record(HolderEvent::ConsentSet { account, bank, until }, Vec::new());
        Ok(MarketReceipt::Consent { account, bank, until }.into())
    }

    /// Validates the parties and the last day of a consent.
    pub(crate) fn check_consent(
        &self,
        account: AccountId,
        bank: BankId,
        until: Option<Date>,
    ) -> Result<(), Rejection> {
        self.known_balances(account, "account_id")?;
        self.known_bank(bank, "bank_id")?;
        let today = day_number(self.today());
        let days = until.map_or(0, |until| day_number(until).saturating_sub(today));
        if !(0..=CONSENT_LIMIT_DAYS).contains(&days) {
            let message = messages::consent_out_of_range(CONSENT_LIMIT_DAYS);
            return Err(Rejection::new(Reason::OutOfRange, "until_date", message));
        }
        Ok(())
    }

    /// Iterates over the consents that firms have given to banks and not withdrawn, in order of
    /// account and bank. It starts after the account `after`. If `bank` is set, only the
    /// consents for that bank are visited.
    pub fn consents_after(
        &self,
        bank: Option<BankId>,
        after: AccountId,
    ) -> impl Iterator<Item = (AccountId, BankId, Date)> {
        self.holder.consents.after(bank, (after, BankId(u16::MAX)))
    }

    /// Returns the last day of the consent that a firm gave to a bank, and the firm's obligations
    /// that this consent lets the bank see.
    ///
    /// # Errors
    /// Rejects with `NO_CONSENT` if no consent is in force. An unknown or closed account gets the
    /// same rejection, so that a bank cannot probe for accounts.
    pub fn consented_obligations(
        &self,
        account: AccountId,
        bank: BankId,
        today: Date,
    ) -> Result<(Date, Vec<Obligation>), Rejection> {
        match self.holder.consents.get(&(account, bank)) {
            Some(until) if today <= *until && !self.is_closed(account) => {
                Ok((*until, self.obligations_of(account)))
            }
            _ => {
                let message = messages::no_consent(account.0, bank.0);
                Err(Rejection::new(Reason::NoConsent, "account_id", message))
            }
        }
    }
}
