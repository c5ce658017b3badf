//! The client for green finance: intensity consents, reduction measures, undertakings to pledge, and
//! the insurers of pledges.

use registry_proto::calls;
use registry_proto::registry::{Consistency, InsuredPledge, ListInsuredPledgesRequest};

use crate::error::ClientError;
use crate::roles::reads::ReadClient;
use crate::transport::calls::{role_client, write_calls};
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
    calls!(green_finance_service, write_calls);
}

impl ReadClient {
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
