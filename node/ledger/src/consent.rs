//! A firm's consent that a bank sees its verified emissions and its shortfall, for a time.

use std::ops::Bound::{Excluded, Unbounded};

use crate::calendar::day_number;
use crate::compliance::Obligation;
use crate::journal::EventKind;
use crate::ledger::Ledger;
use crate::market_receipt::MarketReceipt;
use crate::receipt::Receipt;
use crate::records::record;
use crate::rejection::{Reason, Rejection};
use crate::rules::REAL_MARKET;
use crate::types::{AccountId, BankId, Date};

/// Three years.
pub const CONSENT_LIMIT_DAYS: i64 = 1_096;

impl Ledger {
    pub(crate) fn set_consent(
        &mut self,
        account: AccountId,
        bank: BankId,
        until: Option<Date>,
    ) -> Result<Receipt, Rejection> {
        self.require_rules(REAL_MARKET)?;
        self.known_balances(account, "account_id")?;
        self.known_bank(bank, "bank_id")?;
        let today = day_number(self.today());
        let days = until.map_or(0, |until| day_number(until).saturating_sub(today));
        if !(0..=CONSENT_LIMIT_DAYS).contains(&days) {
            let message =
                format!("a consent ends today, or at most {CONSENT_LIMIT_DAYS} days from today");
            return Err(Rejection::new(Reason::OutOfRange, "until_date", message));
        }

        match until {
            Some(until) => self.put(record::Consent(account, bank), until),
            None => self.remove(record::Consent(account, bank)),
        }
        self.record(EventKind::ConsentSet { account, bank, until }, Vec::new());
        Ok(MarketReceipt::Consent { account, bank, until }.into())
    }

    /// Consents that were not ended, in order of account and bank, behind an account.
    pub fn consents_after(
        &self,
        after: AccountId,
    ) -> impl Iterator<Item = (AccountId, BankId, Date)> {
        let behind = self.consents.range((Excluded((after, BankId(u16::MAX))), Unbounded));
        behind.map(|((account, bank), until)| (*account, *bank, *until))
    }

    /// The last day of a bank's consent, and what it lets the bank see.
    ///
    /// # Errors
    /// `NO_CONSENT`, also of an account that does not exist or is closed.
    pub fn consented_obligations(
        &self,
        account: AccountId,
        bank: BankId,
        today: Date,
    ) -> Result<(Date, Vec<Obligation>), Rejection> {
        match self.consents.get(&(account, bank)) {
            Some(until) if today <= *until && !self.is_closed(account) => {
                Ok((*until, self.obligations_of(account)))
            }
            _ => {
                let message = format!(
                    "account {} does not let bank {} see its emissions today; ask the firm",
                    account.0, bank.0
                );
                Err(Rejection::new(Reason::NoConsent, "account_id", message))
            }
        }
    }
}
