//! Invalid requests about search consents, searches and verification codes.

use registry_ledger::Reason;
use registry_proto::registry as proto;
use registry_proto::storage::log_command::Command as Wire;

use super::rejected::expect;

#[test]
fn an_invalid_search_consent_names_its_field() {
    let good = proto::SetConsentRequest {
        request_id: "r".into(),
        account_id: 1,
        bank_id: 102,
        until_date: "2021-12-20".into(),
    };
    expect(
        &good,
        Wire::SetSearchConsent,
        &[
            (&|m| m.account_id = 0, Reason::FieldMissing, "account_id"),
            (&|m| m.bank_id = 0, Reason::FieldMissing, "bank_id"),
            (&|m| m.bank_id = 70_000, Reason::UnknownBank, "bank_id"),
            (&|m| m.until_date = "2021-02-30".into(), Reason::BadDate, "until_date"),
        ],
    );
}

#[test]
fn a_search_needs_an_account_and_a_code_needs_a_pledge() {
    expect(
        &proto::SearchEncumbrancesRequest { request_id: "r".into(), account_id: 1 },
        Wire::SearchEncumbrances,
        &[
            (&|m| m.account_id = 0, Reason::FieldMissing, "account_id"),
            (&|m| m.account_id = 1 << 40, Reason::UnknownAccount, "account_id"),
        ],
    );
    expect(
        &proto::IssueVerificationCodeRequest { request_id: "r".into(), pledge_id: 1 },
        Wire::IssueVerificationCode,
        &[(&|m| m.pledge_id = 0, Reason::FieldMissing, "pledge_id")],
    );
}
