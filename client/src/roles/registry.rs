//! The client of a registry officer: accounts, banks, instruments and the commands of a settlement
//! day.

use registry_proto::calls;
use registry_proto::registry::DeliverDayReply;

use crate::error::ClientError;
use crate::roles::reads::ReadClient;
use crate::settlement::deliver::{self, DeliveryReport};
use crate::transport::calls::{role_client, write_calls};
use crate::transport::connect::Connector;

/// Client for calls made with a registry officer's identity.
#[derive(Clone, Debug)]
pub struct RegistryClient {
    pub(crate) connector: Connector,
    reads: ReadClient,
}

role_client!(RegistryClient);

impl RegistryClient {
    calls!(registry, write_calls);

    /// Delivers a confirmed day's trades. Each result is passed to `on_results` exactly once, in
    /// order of acceptance, even across broken streams and leader changes.
    ///
    /// # Errors
    /// Any [`ClientError`]. Calling again resumes from the day's current progress.
    pub async fn deliver_day(
        &self,
        date: &str,
        after_sequence: u64,
        on_results: impl FnMut(&DeliverDayReply),
    ) -> Result<DeliveryReport, ClientError> {
        Box::pin(deliver::deliver_day(&self.connector, date, after_sequence, on_results)).await
    }
}
