//! The backup service for operators: serves the files of a RocksDB checkpoint and the log after it.

mod follow;
mod pins;

use std::pin::Pin;

use futures::Stream;
use registry_ledger::{Reason, Rejection};
use registry_proto::registry::backup_service_server::BackupService;
use registry_proto::registry::{
    BeginBackupReply, BeginBackupRequest, EndBackupReply, EndBackupRequest, FetchBackupReply,
    FetchBackupRequest, FollowLogReply, FollowLogRequest, RecordRestoreTestReply,
    RecordRestoreTestRequest,
};
use tonic::{Request, Response, Status};

use crate::raft::{Consensus, ExportError, Replica, Unavailable};
use crate::security::Caller;
use crate::services::messages;
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::status;
pub(super) use pins::Pins;

/// Number of hexadecimal digits in a backup id.
const ID_DIGITS: usize = 32;

pub(super) struct Backups {
    gateway: Gateway,
    /// The RocksDB checkpoint that is retained for a backup. `None` on a read-only copy, whose
    /// files must not change.
    pins: Option<Pins>,
}

impl Backups {
    pub(super) fn new(gateway: Gateway, pins: Option<Pins>) -> Self {
        Self { gateway, pins }
    }

    /// Fails unless this node is a member with a ledger. To back up a read-only copy, copy its
    /// folder.
    fn member(&self) -> Result<(&Consensus, &Pins), Status> {
        match (&self.gateway.replica, &self.pins) {
            (Replica::Member(consensus), Some(_)) if !consensus.has_genesis() => {
                let message = messages::no_ledger();
                let unformed = Rejection::new(Reason::NotBootstrapped, "", message);
                Err(status::rejected(&unformed))
            }
            (Replica::Member(consensus), Some(pins)) => Ok((consensus, pins)),
            _ => Err(self.gateway.unavailable(&Unavailable::ReadOnlyCopy)),
        }
    }
}

type Replies<T> = Pin<Box<dyn Stream<Item = Result<T, Status>> + Send>>;

#[tonic::async_trait]
impl BackupService for Backups {
    type FetchBackupStream = Replies<FetchBackupReply>;
    type FollowLogStream = Replies<FollowLogReply>;

    async fn begin_backup(
        &self,
        request: Request<BeginBackupRequest>,
    ) -> Result<Response<BeginBackupReply>, Status> {
        let caller = Caller::of(request.extensions())?;
        let id = backup_id(&request.get_ref().backup_id)?.to_owned();
        let (consensus, pins) = self.member()?;
        let (config, actor) = (&self.gateway.config, caller.principal.actor());
        let manifest = pins.begin(config, consensus, &id, &actor).await?;
        Ok(Response::new(BeginBackupReply { manifest: Some(manifest) }))
    }

    async fn fetch_backup(
        &self,
        request: Request<FetchBackupRequest>,
    ) -> Result<Response<Self::FetchBackupStream>, Status> {
        let _caller = Caller::of(request.extensions())?;
        let FetchBackupRequest { backup_id: id, file, offset } = request.into_inner();
        let (_, pins) = self.member()?;
        let stream = pins.fetch(backup_id(&id)?, &file, offset).await?;
        Ok(Response::new(Box::pin(stream)))
    }

    async fn end_backup(
        &self,
        request: Request<EndBackupRequest>,
    ) -> Result<Response<EndBackupReply>, Status> {
        let _caller = Caller::of(request.extensions())?;
        let (consensus, pins) = self.member()?;
        let EndBackupRequest { backup_id: id, abandoned } = request.into_inner();
        if pins.end(backup_id(&id)?).await? && !abandoned {
            consensus.copies().backed_up();
        }
        Ok(Response::new(EndBackupReply {}))
    }

    async fn follow_log(
        &self,
        request: Request<FollowLogRequest>,
    ) -> Result<Response<Self::FollowLogStream>, Status> {
        let _caller = Caller::of(request.extensions())?;
        let (consensus, _) = self.member()?;
        let followed = follow::follow(&self.gateway, consensus, request.get_ref())?;
        Ok(Response::new(Box::pin(followed)))
    }

    async fn record_restore_test(
        &self,
        request: Request<RecordRestoreTestRequest>,
    ) -> Result<Response<RecordRestoreTestReply>, Status> {
        let actor = Caller::of(request.extensions())?.principal.actor();
        let (consensus, _) = self.member()?;
        let RecordRestoreTestRequest { passed, backup_at_ms } = request.into_inner();
        tracing::info!(actor, passed, backup_at_ms, "restore test reported");
        match passed {
            true => consensus.copies().restore_test_passed(backup_at_ms),
            false => consensus.copies().restore_test_failed().await,
        }
        Ok(Response::new(RecordRestoreTestReply {}))
    }
}

/// Releases the RocksDB checkpoints of backups that are no longer being fetched. Never returns.
pub(super) async fn release_idle(pins: Option<Pins>) {
    match pins {
        Some(pins) => pins.release_idle().await,
        None => std::future::pending().await,
    }
}

/// Validates a backup id, which is also used as a folder name.
fn backup_id(id: &str) -> Result<&str, Status> {
    let digit = |b: u8| b.is_ascii_digit() || (b'a'..=b'f').contains(&b);
    if id.len() == ID_DIGITS && id.bytes().all(digit) {
        return Ok(id);
    }
    let message = messages::invalid_backup_id(id, ID_DIGITS);
    Err(status::rejected(&Rejection::new(Reason::Malformed, "backup_id", message)))
}

fn failed(error: &ExportError) -> Status {
    match error {
        ExportError::Stopped => status::stopped(),
        ExportError::Storage(_) | ExportError::Sign(_) | ExportError::Task(_) => {
            status::fault(&error.to_string())
        }
    }
}
