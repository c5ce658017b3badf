//! Yearly compliance: the writes of the registry and of firms, and the related queries.

use registry_proto::registry::{
    Cancellation, Consistency, ListCancellationsRequest, ListObligationsRequest, Obligation,
};

use crate::error::ClientError;
use crate::roles::reads::ReadClient;

const PAGE_SIZE: u32 = 1_000;

impl ReadClient {
    /// Fetches all pages of a year's shortfall report. `province` 0 means all provinces. With
    /// `only_short`, only firms with a shortfall are returned.
    ///
    /// # Errors
    /// Same as [`ReadClient::list_obligations`].
    pub async fn all_obligations(
        &self,
        year: u32,
        province: u32,
        only_short: bool,
        consistency: Consistency,
    ) -> Result<Vec<Obligation>, ClientError> {
        let mut obligations = Vec::new();
        let mut after_account_id = 0;
        loop {
            let page = self
                .list_obligations(ListObligationsRequest {
                    year,
                    province,
                    only_short,
                    after_account_id,
                    page_size: PAGE_SIZE,
                    consistency: consistency.into(),
                })
                .await?;
            obligations.extend(page.obligations);
            if page.next_after_account_id <= after_account_id {
                return Ok(obligations);
            }
            after_account_id = page.next_after_account_id;
        }
    }

    /// Fetches all pages of the public register of cancellations.
    ///
    /// # Errors
    /// Same as [`ReadClient::list_cancellations`].
    pub async fn all_cancellations(
        &self,
        consistency: Consistency,
    ) -> Result<Vec<Cancellation>, ClientError> {
        let mut cancellations = Vec::new();
        let mut after_id = 0;
        loop {
            let page = self
                .list_cancellations(ListCancellationsRequest {
                    account_id: 0,
                    after_id,
                    page_size: PAGE_SIZE,
                    consistency: consistency.into(),
                })
                .await?;
            cancellations.extend(page.cancellations);
            if page.next_after_id <= after_id {
                return Ok(cancellations);
            }
            after_id = page.next_after_id;
        }
    }
}
