//! Decides which banks may read a firm's encumbrances and its pledges to other banks.

use super::check::{FIELD, require_pledgee};
use super::{PledgeEvent, VerificationCode, messages, record};
use crate::base::correction::Correction;
use crate::base::encoding::stored::stored_struct;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, BankId, Date, LedgerTime, PledgeId};
use crate::facts::Facts;
use crate::ledger::Ledger;
use crate::market_receipt::MarketReceipt;
use crate::receipt::Receipt;

/// A command that lets a bank read a firm's encumbrances or a pledge.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DisclosureCommand {
    /// A firm allows a bank to search its encumbrances until a date, or withdraws that consent.
    SetSearchConsent { account: AccountId, bank: BankId, until: Option<Date> },
    /// The pledgor or the pledgee replaces the pledge's verification code.
    IssueVerificationCode { pledge: PledgeId },
}

impl DisclosureCommand {
    pub(crate) fn facts(&self) -> Facts {
        match self {
            Self::SetSearchConsent { .. } | Self::IssueVerificationCode { .. } => Facts::ONE_PERSON,
        }
    }

    pub(crate) fn correction(&self) -> Correction {
        match self {
            Self::SetSearchConsent { .. } | Self::IssueVerificationCode { .. } => {
                Correction::MovesNoValue
            }
        }
    }
}

/// A firm's consent to one bank's searches, and the bank's use of it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SearchConsent {
    /// The last valid day, or `None` if the firm has withdrawn the consent.
    pub until: Option<Date>,
    pub searches: u64,
    /// The identity that searched last, and the time of that search.
    pub last_search: Option<(String, LedgerTime)>,
}

stored_struct!(SearchConsent: until, searches, last_search);

impl Ledger {
    pub(crate) fn execute_disclosure_command(
        &mut self,
        actor: &str,
        command: &DisclosureCommand,
    ) -> Result<Receipt, Rejection> {
        match *command {
            DisclosureCommand::SetSearchConsent { account, bank, until } => {
                self.set_search_consent(account, bank, until)
            }
            DisclosureCommand::IssueVerificationCode { pledge } => {
                self.issue_verification_code(actor, pledge)
            }
        }
    }

    fn set_search_consent(
        &mut self,
        account: AccountId,
        bank: BankId,
        until: Option<Date>,
    ) -> Result<Receipt, Rejection> {
        self.check_consent(account, bank, until)?;
        let before = self.pledge.search_consents.get(&(account, bank)).cloned();
        // A firm that names the wrong bank must not believe that the right bank has lost access.
        if before.is_none() && until.is_none() {
            let message = messages::no_consent_to_withdraw(account.0, bank.0);
            return Err(Rejection::new(Reason::NoConsent, "bank_id", message));
        }

        self.put(
            record::SearchConsent(account, bank),
            SearchConsent { until, ..before.unwrap_or_default() },
        );
        self.record(PledgeEvent::SearchConsentSet { account, bank, until }, Vec::new());
        Ok(MarketReceipt::Consent { account, bank, until }.into())
    }

    /// Iterates over the search consents of the accounts after `after`, in order of account and
    /// bank. Consents that have ended are included.
    pub fn search_consents_after(
        &self,
        bank: Option<BankId>,
        after: AccountId,
    ) -> impl Iterator<Item = (AccountId, BankId, SearchConsent)> {
        self.pledge.search_consents.after(bank, (after, BankId(u16::MAX)))
    }

    /// Returns whether a firm's consent to a bank's searches is in force.
    #[must_use]
    pub fn may_search(&self, bank: BankId, account: AccountId, today: Date) -> bool {
        let consent = self.pledge.search_consents.get(&(account, bank));
        consent.is_some_and(|it| Some(today) <= it.until) && !self.is_closed(account)
    }

    /// Rejects a bank without a consent. An unknown or closed account gets the same rejection, so
    /// that a bank cannot probe for accounts.
    pub(crate) fn require_search_consent(
        &self,
        bank: BankId,
        account: AccountId,
    ) -> Result<(), Rejection> {
        if self.may_search(bank, account, self.today()) {
            return Ok(());
        }
        let message = messages::no_search_consent(account.0, bank.0);
        Err(Rejection::new(Reason::NoConsent, "account_id", message))
    }

    pub(crate) fn count_search(&mut self, actor: &str, bank: BankId, account: AccountId) {
        let last_search = Some((actor.to_owned(), self.now()));
        self.change(record::SearchConsent(account, bank), |consent| {
            consent.searches = consent.searches.saturating_add(1);
            consent.last_search = last_search;
        });
    }

    fn issue_verification_code(&mut self, actor: &str, id: PledgeId) -> Result<Receipt, Rejection> {
        let found = self.known_pledge(id)?;
        self.require_pledgor(actor, &found).or_else(|_| require_pledgee(actor, &found))?;
        let pledge = found.to_ref();

        let code = VerificationCode::of_salt(&self.next_salt());
        self.put(record::VerificationCode(id), code.0);
        Ok(self.record_decision(PledgeEvent::VerificationCodeIssued { pledge }, Vec::new()))
    }

    /// # Errors
    /// Rejects with `NO_CONSENT` unless this is the pledge's current code.
    pub fn check_verification_code(
        &self,
        id: PledgeId,
        code: VerificationCode,
    ) -> Result<(), Rejection> {
        if self.pledge.verification_codes.get(&id) == Some(&code.0) {
            return Ok(());
        }
        Err(Rejection::new(Reason::NoConsent, "verification_code", messages::wrong_code(id.0)))
    }

    /// Returns whether `private-pledges` hides a pledge's lender from a bank that has no
    /// verification code. A search consent does not disclose the lender.
    fn hides_pledgee(&self, bank: BankId, id: PledgeId, today: Date) -> bool {
        self.has_private_pledges(today)
            && self.pledge_parties(id).is_some_and(|it| it.pledgee != bank)
    }

    /// Rejects a bank's request for a certificate that would name a hidden lender.
    pub(crate) fn check_certificate_reader(
        &self,
        bank: BankId,
        id: PledgeId,
    ) -> Result<(), Rejection> {
        if self.hides_pledgee(bank, id, self.today()) {
            let message = messages::certificate_private(id.0);
            return Err(Rejection::new(Reason::NoConsent, FIELD, message));
        }
        Ok(())
    }

    /// Checks that a bank may read a pledge without a verification code.
    ///
    /// # Errors
    /// Rejects with `NO_CONSENT` if the pledge is to another bank and the pledgor's search consent
    /// is not in force. An unknown pledge is left to the caller.
    pub fn check_pledge_reader(
        &self,
        bank: BankId,
        id: PledgeId,
        today: Date,
    ) -> Result<(), Rejection> {
        let is_hidden = self
            .pledge_parties(id)
            .is_some_and(|it| it.pledgee != bank && !self.may_search(bank, it.pledgor, today));
        if is_hidden {
            let mut former =
                self.open_pledge(id).into_iter().flat_map(|it| &it.loan.former_pledgees);
            let message = match former.any(|(it, _)| *it == bank) {
                true => messages::pledge_assigned_away(id.0, bank.0),
                false => messages::pledge_private(id.0),
            };
            return Err(Rejection::new(Reason::NoConsent, FIELD, message));
        }
        Ok(())
    }
}
