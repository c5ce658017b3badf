//! Fetches and verifies the reports that the surviving nodes sign after a recovery. All reports
//! must describe the same recovery plan and the same ledger state.

pub use registry_core::recovery_report::*;

use registry_proto::registry::{InspectRequest, SignedDocument};

use crate::error::ClientError;
use crate::roles::operator::OperatorClient;

impl OperatorClient {
    /// Fetches one survivor's signed report on the recovery that started its epoch, including its
    /// state digest at `at_log_index`.
    ///
    /// Returns `None` if the node has no digest for that index or has never been through a
    /// recovery.
    ///
    /// # Errors
    /// Any [`ClientError`].
    pub async fn recovery_report(
        &self,
        endpoint: &str,
        at_log_index: u64,
    ) -> Result<Option<SignedDocument>, ClientError> {
        let request = InspectRequest { at_log_index, ..Default::default() };
        Ok(self.inspect_with(endpoint, request).await?.recovery_report)
    }
}
