//! The client for search consents, searches for encumbrances and verification codes.

use registry_proto::registry::{
    IssueVerificationCodeReply, IssueVerificationCodeRequest, ListSearchConsentsReply,
    ListSearchConsentsRequest, SearchEncumbrancesReply, SearchEncumbrancesRequest, SetConsentReply,
    SetConsentRequest, VerifyPledgeReply, VerifyPledgeWithCodeRequest,
};

use crate::roles::reads::ReadClient;
use crate::transport::calls::{read_calls, role_client, write_calls};
use crate::transport::connect::Connector;

/// Client with which a bank checks a borrower, and with which a firm allows that check.
#[derive(Clone, Debug)]
pub struct PledgeSearchClient {
    connector: Connector,
    reads: ReadClient,
}

role_client!(PledgeSearchClient);

impl PledgeSearchClient {
    write_calls! { pledge_search_service:
        /// Allows a bank to search the firm's encumbrances until a given day, or withdraws that
        /// consent. No other consent allows a search.
        set_search_consent(SetConsentRequest) -> SetConsentReply;
        /// Returns a firm's allowances and all claims on them, and records the report as an event
        /// that [`crate::proof::ProofClient::get_proof`] can prove. Use a new request id for each
        /// search, because a repeated id returns the earlier report.
        search_encumbrances(SearchEncumbrancesRequest) -> SearchEncumbrancesReply;
        /// Replaces a pledge's verification code, as the pledgor or as the pledgee.
        issue_verification_code(IssueVerificationCodeRequest) -> IssueVerificationCodeReply;
    }
}

impl ReadClient {
    read_calls! { pledge_search_service:
        /// Returns one page of search consents, including the consents that have ended.
        list_search_consents(ListSearchConsentsRequest) -> ListSearchConsentsReply;
        /// Verifies a pledge with its verification code, as a bank. The read is always linearizable.
        verify_pledge_with_code(VerifyPledgeWithCodeRequest) -> VerifyPledgeReply;
    }
}
