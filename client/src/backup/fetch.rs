//! Reads one file of a backup from a node, and resumes after a broken stream.

use prost::bytes::Bytes;
use registry_proto::registry::{BackupFile, FetchBackupReply, FetchBackupRequest};
use tonic::{Status, Streaming};

use super::calls::BackupClient;
use super::throttle::Throttle;
use crate::error::ClientError;

/// Name of the RPC in error messages.
const FETCH: &str = "fetch_backup";

/// The bytes of one file, from an offset to the length that the manifest states.
pub(super) struct FileChunks<'a> {
    client: &'a BackupClient,
    endpoint: &'a str,
    /// The request that fetches the remaining bytes.
    request: FetchBackupRequest,
    length_bytes: u64,
    stream: Option<Streaming<FetchBackupReply>>,
}

impl<'a> FileChunks<'a> {
    pub(super) fn new(
        client: &'a BackupClient,
        endpoint: &'a str,
        backup_id: &str,
        file: &BackupFile,
        offset: u64,
    ) -> Self {
        let request =
            FetchBackupRequest { backup_id: backup_id.to_owned(), file: file.name.clone(), offset };
        Self { client, endpoint, request, length_bytes: file.length_bytes, stream: None }
    }

    /// Returns the next bytes, or `None` at the end of the file.
    pub(super) async fn next(
        &mut self,
        throttle: &mut Throttle,
    ) -> Result<Option<Bytes>, ClientError> {
        let remaining = self.length_bytes.saturating_sub(self.request.offset);
        if remaining == 0 {
            return Ok(None);
        }
        let mut patience = self.client.patience();
        let stall = self.client.connector().stream_stall_timeout();
        loop {
            match tokio::time::timeout(stall, Box::pin(self.receive())).await {
                Ok(Ok(mut data)) => {
                    data.truncate(usize::try_from(remaining).unwrap_or(usize::MAX));
                    self.request.offset += data.len() as u64;
                    throttle.take(data.len()).await;
                    return Ok(Some(data));
                }
                Ok(Err(status)) => patience.again(FETCH, self.endpoint, &status).await?,
                Err(_) => patience.late(FETCH, self.endpoint)?,
            }
        }
    }

    /// Receives one message. After a failure or a cancellation, the next call opens a new stream.
    async fn receive(&mut self) -> Result<Bytes, Status> {
        let mut stream = match self.stream.take() {
            Some(stream) => stream,
            None => self.client.fetch(self.endpoint, self.request.clone()).await?,
        };
        let reply = stream.message().await?.ok_or_else(|| {
            Status::unavailable("the node's file is shorter than the manifest states")
        })?;
        self.stream = Some(stream);
        Ok(reply.data)
    }
}
