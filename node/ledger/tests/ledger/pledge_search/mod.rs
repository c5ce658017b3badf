//! Searches for encumbrances, their consents, and the privacy of pledges.

mod consents;
mod golden;
mod privacy;
mod reports;

use registry_ledger::{
    AccountId, BankId, CertificateSubject, Command, DisclosureCommand, PledgeId, ProofCommand,
};

use crate::fixture::*;

/// The bank [`ABC`], which is no party to the pledge.
const SEARCHER: &str = "bank/103";
const PLEDGE: PledgeId = PledgeId(1);

fn consent(account: AccountId, bank: BankId, until: Option<&str>) -> Command {
    Command::Disclosure(DisclosureCommand::SetSearchConsent {
        account,
        bank,
        until: until.map(date),
    })
}

/// Firm 1 lets [`SEARCHER`] search until the end of the test day.
fn consent_for_today() -> Command {
    consent(SELLER, ABC, Some("2021-12-16"))
}

fn search(account: AccountId) -> Command {
    Command::Proof(ProofCommand::Certify(CertificateSubject::Encumbrances { account }))
}

fn issue_code(pledge: PledgeId) -> Command {
    Command::Disclosure(DisclosureCommand::IssueVerificationCode { pledge })
}
