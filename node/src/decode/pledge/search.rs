//! Decodes the commands about searches for encumbrances and about verification codes.

use registry_ledger::{
    CertificateSubject, Command, DisclosureCommand, PledgeId, ProofCommand, Rejection,
};
use registry_proto::registry as proto;

use crate::decode::fields;

type Decoded = Result<Command, Rejection>;

pub(crate) fn set_search_consent(message: &proto::SetConsentRequest) -> Decoded {
    Ok(Command::Disclosure(DisclosureCommand::SetSearchConsent {
        account: fields::account(message.account_id, "account_id")?,
        bank: fields::bank(message.bank_id, "bank_id")?,
        until: fields::any_date(&message.until_date, "until_date")?,
    }))
}

pub(crate) fn search_encumbrances(message: &proto::SearchEncumbrancesRequest) -> Decoded {
    let account = fields::account(message.account_id, "account_id")?;
    Ok(Command::Proof(ProofCommand::Certify(CertificateSubject::Encumbrances { account })))
}

pub(crate) fn issue_verification_code(message: &proto::IssueVerificationCodeRequest) -> Decoded {
    let pledge = PledgeId(fields::number(message.pledge_id, "pledge_id")?);
    Ok(Command::Disclosure(DisclosureCommand::IssueVerificationCode { pledge }))
}
