//! The client for green finance: intensity consents, reduction measures, undertakings to pledge, and
//! the insurers of pledges.

use registry_proto::registry::{
    Consistency, EndUndertakingRequest, InsuredPledge, ListConsentsReply, ListConsentsRequest,
    ListInsuredPledgesReply, ListInsuredPledgesRequest, ListMeasuresReply, ListMeasuresRequest,
    ListUndertakingsReply, ListUndertakingsRequest, MakeUndertakingRequest, RecordMeasureRequest,
    RecordedReply, SetConsentReply, SetInsurerRequest, SetIntensityConsentRequest,
    TakeOverClaimRequest, WaiveClaimRequest,
};

use crate::error::ClientError;
use crate::roles::reads::ReadClient;
use crate::transport::calls::{read_calls, role_client, write_calls};
use crate::transport::connect::Connector;

/// Client for green finance, used with the identity of a firm, an insurer or a bank. An insurer has
/// a firm's identity. [`crate::proof::ProofClient`] requests the proof certificates.
#[derive(Clone, Debug)]
pub struct GreenFinanceClient {
    connector: Connector,
    reads: ReadClient,
}

role_client!(GreenFinanceClient);

impl GreenFinanceClient {
    write_calls! { green_finance_service:
        /// Allows a bank to get certificates of the firm's emission intensity until a given day, or
        /// withdraws that consent. It is separate from [`crate::FirmClient::set_consent`].
        set_intensity_consent(SetIntensityConsentRequest) -> SetConsentReply;
        /// Records a reduction measure on an installation. A measure never creates allowances.
        record_measure(RecordMeasureRequest) -> RecordedReply;
        /// Undertakes to offer a bank a pledge when a vintage is allocated to the firm. The
        /// undertaking secures nothing before that pledge is active.
        make_undertaking(MakeUndertakingRequest) -> RecordedReply;
        /// Ends an undertaking, as the firm or as the bank.
        end_undertaking(EndUndertakingRequest) -> RecordedReply;
        /// Names the insurer of a pledge, as the pledgor, or removes the insurer, as the pledgee.
        set_insurer(SetInsurerRequest) -> RecordedReply;
        /// Pays the pledgee the whole outstanding claim and takes the claim over, as the insurer.
        take_over_claim(TakeOverClaimRequest) -> RecordedReply;
        /// Waives a claim that the insurer has taken over, which releases all collateral.
        waive_claim(WaiveClaimRequest) -> RecordedReply;
    }
}

impl ReadClient {
    read_calls! { green_finance_service:
        /// Returns one page of the consents with which firms allow banks to get certificates of
        /// their emission intensity.
        list_intensity_consents(ListConsentsRequest) -> ListConsentsReply;
        /// Returns all reduction measures of a firm.
        list_measures(ListMeasuresRequest) -> ListMeasuresReply;
        /// Returns one page of open undertakings to pledge.
        list_undertakings(ListUndertakingsRequest) -> ListUndertakingsReply;
        /// Returns one page of the pledges that an insurer insures.
        list_insured_pledges(ListInsuredPledgesRequest) -> ListInsuredPledgesReply;
    }

    /// Returns a pledge if the account `insurer` insures it. The read is confirmed by a quorum, so
    /// `None` never means that the node's data is out of date.
    ///
    /// # Errors
    /// Any [`ClientError`] except `Unknown`.
    pub async fn insured_pledge(
        &self,
        insurer: u64,
        pledge_id: u64,
    ) -> Result<Option<InsuredPledge>, ClientError> {
        let request = ListInsuredPledgesRequest {
            account_id: insurer,
            after_pledge_id: pledge_id.saturating_sub(1),
            page_size: 1,
            consistency: Consistency::Linearizable.into(),
        };
        let id_of = |it: &InsuredPledge| Some(it.pledge.as_ref()?.pledge.as_ref()?.pledge_id);
        let mut next = self.list_insured_pledges(request).await?.pledges.into_iter();
        Ok(next.find(|it| id_of(it) == Some(pledge_id)))
    }
}
