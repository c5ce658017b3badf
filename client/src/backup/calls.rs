//! The RPCs of a backup. Each goes to the node that holds the backup's RocksDB checkpoint.

use std::time::Duration;

use registry_proto::registry::backup_service_client::BackupServiceClient;
use registry_proto::registry::{
    BeginBackupRequest, EndBackupRequest, FetchBackupReply, FetchBackupRequest,
    RecordRestoreTestRequest, SignedDocument,
};
use registry_wording::text;
use tokio::time::Instant;
use tonic::transport::Channel;
use tonic::{Status, Streaming};

use crate::error::{ClientError, Failure, Reach, classify};
use crate::transport::connect::Connector;

/// Timeout for starting a backup. It is long because the node first hashes all files.
const BEGIN_TIMEOUT: Duration = Duration::from_secs(3_600);
const RETRY_DELAY: Duration = Duration::from_millis(250);

/// Client for backups. Requires an operator's identity.
#[derive(Clone, Debug)]
pub struct BackupClient {
    connector: Connector,
}

impl BackupClient {
    /// Creates a client that uses this connector.
    #[must_use]
    pub fn new(connector: Connector) -> Self {
        Self { connector }
    }

    /// Returns the underlying connector.
    #[must_use]
    pub fn connector(&self) -> &Connector {
        &self.connector
    }

    pub(super) fn patience(&self) -> RetryDeadline<'_> {
        RetryDeadline { connector: &self.connector, deadline: self.deadline() }
    }

    fn deadline(&self) -> Instant {
        Instant::now() + self.connector.call_timeout()
    }

    fn stub(&self, endpoint: &str) -> Result<BackupServiceClient<Channel>, ClientError> {
        Ok(BackupServiceClient::new(self.connector.channel_to(endpoint)?))
    }

    /// Starts the backup with this id, unless the node already has it, and returns its signed
    /// manifest.
    pub(crate) async fn begin(
        &self,
        endpoint: &str,
        backup_id: &str,
    ) -> Result<SignedDocument, ClientError> {
        let mut patience = self.patience();
        loop {
            let mut stub = self.stub(endpoint)?;
            let request = BeginBackupRequest { backup_id: backup_id.to_owned() };
            let begun = Box::pin(stub.begin_backup(self.connector.named(request)));
            match tokio::time::timeout(BEGIN_TIMEOUT, begun).await {
                Ok(Ok(reply)) => {
                    return reply.into_inner().manifest.ok_or_else(|| {
                        ClientError::Protocol(
                            "the response to a backup request has no manifest".to_owned(),
                        )
                    });
                }
                Ok(Err(status)) => patience.again("begin_backup", endpoint, &status).await?,
                Err(_) => patience.late("begin_backup", endpoint)?,
            }
        }
    }

    /// Reports the outcome of a restore test to one node, which passes it on to its peers.
    /// `passed_backup_at_ms` is the signing time of the tested backup, or `None` if the test failed.
    ///
    /// # Errors
    /// Any [`ClientError`].
    pub async fn record_restore_test(
        &self,
        endpoint: &str,
        passed_backup_at_ms: Option<i64>,
    ) -> Result<(), ClientError> {
        const CALL: &str = "record_restore_test";
        let request = RecordRestoreTestRequest {
            passed: passed_backup_at_ms.is_some(),
            backup_at_ms: passed_backup_at_ms.unwrap_or(0),
        };
        let mut patience = self.patience();
        loop {
            let mut stub = self.stub(endpoint)?;
            let sent = Box::pin(stub.record_restore_test(self.connector.named(request)));
            match tokio::time::timeout(self.connector.attempt_timeout(), sent).await {
                Ok(Ok(_)) => return Ok(()),
                Ok(Err(status)) => patience.again(CALL, endpoint, &status).await?,
                Err(_) => patience.late(CALL, endpoint)?,
            }
        }
    }

    pub(super) async fn fetch(
        &self,
        endpoint: &str,
        request: FetchBackupRequest,
    ) -> Result<Streaming<FetchBackupReply>, Status> {
        let mut stub = self.stub(endpoint).map_err(|e| Status::unavailable(e.to_string()))?;
        Ok(Box::pin(stub.fetch_backup(self.connector.named(request))).await?.into_inner())
    }

    /// Releases the node's RocksDB checkpoint. If this fails, the node releases it automatically
    /// later. The node does not count an `abandoned` backup as taken.
    pub(crate) async fn end(&self, endpoint: &str, backup_id: &str, abandoned: bool) {
        let request = EndBackupRequest { backup_id: backup_id.to_owned(), abandoned };
        let Ok(mut stub) = self.stub(endpoint) else { return };
        let ended = Box::pin(stub.end_backup(self.connector.named(request)));
        match tokio::time::timeout(self.connector.attempt_timeout(), ended).await {
            Ok(Ok(_)) => {}
            failed => tracing::debug!(
                ?failed,
                backup_id,
                "failed to release the backup's RocksDB checkpoint"
            ),
        }
    }
}

/// The deadline for retrying calls to an unresponsive node.
pub(super) struct RetryDeadline<'a> {
    connector: &'a Connector,
    deadline: Instant,
}

impl RetryDeadline<'_> {
    /// Waits before another attempt.
    ///
    /// # Errors
    /// Fails if the call must end: on a rejection, on mismatched TLS certificates, or at the
    /// deadline.
    pub(super) async fn again(
        &mut self,
        call: &'static str,
        endpoint: &str,
        status: &Status,
    ) -> Result<(), ClientError> {
        let retry = match classify(status) {
            Failure::Final(error) => return Err(error),
            Failure::Retry(retry) => retry,
        };
        if retry.reach == Reach::OtherCertificates {
            let files = &self.connector.credentials().files;
            return Err(ClientError::Setup(text!(
                "cannot communicate with {endpoint} using {files}: {}",
                retry.cause
            )));
        }
        if Instant::now() + RETRY_DELAY >= self.deadline {
            let cause = format!("{endpoint}: {}", retry.cause);
            return Err(ClientError::Unavailable { call, write: false, cause });
        }
        tracing::debug!(call, endpoint, cause = retry.cause, "attempt failed");
        tokio::time::sleep(RETRY_DELAY).await;
        Ok(())
    }

    /// Handles an attempt that timed out. Fails if the deadline has passed.
    pub(super) fn late(&self, call: &'static str, endpoint: &str) -> Result<(), ClientError> {
        if Instant::now() < self.deadline {
            return Ok(());
        }
        let cause = text!("{endpoint}: no response in time");
        Err(ClientError::Unavailable { call, write: false, cause })
    }
}
