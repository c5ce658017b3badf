//! Requests a node's check of its own host and links.

use registry_proto::registry::cluster_service_client::ClusterServiceClient;
use registry_proto::registry::{DiagnoseReply, DiagnoseRequest};

use crate::error::ClientError;
use crate::roles::operator::OperatorClient;

impl OperatorClient {
    /// Asks one node to check its host and its links to the other members. With `with_log`, the
    /// response also contains the node's recent log lines.
    ///
    /// # Errors
    /// Any [`ClientError`].
    pub async fn diagnose(
        &self,
        endpoint: &str,
        with_log: bool,
    ) -> Result<DiagnoseReply, ClientError> {
        self.diagnose_with(endpoint, DiagnoseRequest { with_log, with_scrub: false }).await
    }

    /// Like [`Self::diagnose`], with all options of the request. Damage that `with_scrub` finds
    /// appears as an alarm in the node's status.
    ///
    /// # Errors
    /// See [`Self::diagnose`].
    pub async fn diagnose_with(
        &self,
        endpoint: &str,
        request: DiagnoseRequest,
    ) -> Result<DiagnoseReply, ClientError> {
        let request = self.connector().named(request);
        let mut client = ClusterServiceClient::new(self.connector().channel_to(endpoint)?);
        let reply = self.answer("diagnose", client.diagnose(request)).await?;
        registry_wording::import(&reply.origins);
        Ok(reply)
    }
}
