//! Audits search consents and verification codes, and which banks get reports and certificates.

use super::{holds, is_party};
use crate::auditor::Auditor;
use crate::controls::actors::{bank_of, by_officer_or, principal};
use crate::finding::CheckResult;
use crate::holder::check_consent;
use crate::journal::code::beijing_days;
use crate::journal::event::{Event, EventKind};
use crate::journal::terms::PledgeParties;

impl Auditor {
    pub(crate) fn take_disclosure(&mut self, event: &Event) -> CheckResult {
        let principal = principal(event, self.cluster.rules_version());
        match &event.what {
            EventKind::SearchConsentSet { account, bank, until } => {
                check_consent(event, &self.books)?;
                let before = self.pledges.search_consents.insert((*account, *bank), *until);
                let was_given = until.is_some() || before.is_some();
                holds("whether the withdrawn search consent was once given", was_given)
            }
            EventKind::EncumbrancesCertified { report } => {
                match bank_of(&event.actor) {
                    Some(bank) => self.check_search_consent(event, report.account, bank)?,
                    None => by_officer_or(principal, &[report.account])?,
                }
                self.check_encumbrance_report(event, report)
            }
            EventKind::VerificationCodeIssued { parties } => holds(
                "whether a party of the pledge got the verification code",
                self.pledges.get(parties.pledge)?.parties == *parties
                    && is_party(principal, parties),
            ),
            _ => Ok(()),
        }
    }

    /// Checks that `private-pledges` allows the actor to get a certificate of this pledge.
    pub(crate) fn check_pledge_reader(
        &self,
        event: &Event,
        parties: &PledgeParties,
    ) -> CheckResult {
        let is_private = self.parameters.has_private_pledges(beijing_days(event.ledger_time_ms));
        let other = bank_of(&event.actor).filter(|bank| is_private && *bank != parties.pledgee);
        holds(
            "whether the bank that gets the certificate of a private pledge is its pledgee",
            other.is_none(),
        )
    }

    fn check_search_consent(&self, event: &Event, account: u64, bank: u64) -> CheckResult {
        self.holders.check_open(account)?;
        let until = self.pledges.search_consents.get(&(account, bank)).copied().flatten();
        holds(
            "whether the bank's search consent is in force",
            until.is_some_and(|until| until.days() >= beijing_days(event.ledger_time_ms)),
        )
    }
}
