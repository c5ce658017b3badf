//! Archiving when some endpoints lead to nodes of an earlier recovery epoch or of another cluster,
//! or to nodes that have purged the next entry.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use futures::stream::{self, BoxStream, StreamExt as _};
use registry_proto::registry::backup_service_server::{BackupService, BackupServiceServer};
use registry_proto::registry::{
    BackupManifest, BeginBackupReply, BeginBackupRequest, EndBackupReply, EndBackupRequest,
    FetchBackupReply, FetchBackupRequest, FollowLogReply, FollowLogRequest, RecordRestoreTestReply,
    RecordRestoreTestRequest,
};
use tokio::net::TcpListener;
use tokio_stream::wrappers::TcpListenerStream;
use tonic::transport::Server;
use tonic::{Code, Request, Response, Status};

use super::{BackupClient, BackupError, FollowOptions, FollowReport, follow};
use crate::Connector;
use crate::transport::fake_node::{Nobody, status};

const CLUSTER: &str = "carbon";
const ARCHIVED_EPOCH: u64 = 1;
const BACKUP_INDEX: u64 = 41;
const LONG_TIMEOUT: Duration = Duration::from_secs(60);

/// A node whose log ends where the backup ends.
struct LogNode {
    cluster_id: &'static str,
    recovery_epoch: u64,
    log: Log,
}

enum Log {
    Intact,
    Purged,
    /// The node is unavailable for this number of further requests. Then its log is intact.
    Unavailable(Arc<AtomicU32>),
}

type Replied<T> = Result<Response<T>, Status>;

#[tonic::async_trait]
impl BackupService for LogNode {
    type FetchBackupStream = BoxStream<'static, Result<FetchBackupReply, Status>>;
    type FollowLogStream = BoxStream<'static, Result<FollowLogReply, Status>>;

    async fn follow_log(
        &self,
        request: Request<FollowLogRequest>,
    ) -> Replied<Self::FollowLogStream> {
        let FollowLogRequest { cluster_id, recovery_epoch, from_index, .. } = request.into_inner();
        if (cluster_id.as_str(), recovery_epoch) != (self.cluster_id, self.recovery_epoch) {
            let epoch = self.recovery_epoch.to_string();
            let own = [("cluster_id", self.cluster_id), ("recovery_epoch", &epoch)];
            return Err(status(Code::FailedPrecondition, "OTHER_CLUSTER", &own));
        }
        match &self.log {
            Log::Purged => {
                return Err(status(Code::FailedPrecondition, "LOG_PURGED", &[("begins_at", "90")]));
            }
            Log::Unavailable(left) if left.load(Ordering::SeqCst) > 0 => {
                left.fetch_sub(1, Ordering::SeqCst);
                return Err(Status::unavailable("the node is restarting"));
            }
            Log::Intact | Log::Unavailable(_) => {}
        }
        let reply = FollowLogReply {
            cluster_id,
            recovery_epoch,
            first_index: from_index,
            applied_log_index: BACKUP_INDEX,
            ..Default::default()
        };
        Ok(Response::new(stream::iter([Ok(reply)]).boxed()))
    }

    async fn begin_backup(&self, _: Request<BeginBackupRequest>) -> Replied<BeginBackupReply> {
        Err(Status::unimplemented("not in this test"))
    }

    async fn fetch_backup(
        &self,
        _: Request<FetchBackupRequest>,
    ) -> Replied<Self::FetchBackupStream> {
        Err(Status::unimplemented("not in this test"))
    }

    async fn record_restore_test(
        &self,
        _: Request<RecordRestoreTestRequest>,
    ) -> Replied<RecordRestoreTestReply> {
        Err(Status::unimplemented("not in this test"))
    }

    async fn end_backup(&self, _: Request<EndBackupRequest>) -> Replied<EndBackupReply> {
        Err(Status::unimplemented("not in this test"))
    }
}

/// Starts a node and returns its address.
async fn node(cluster_id: &'static str, recovery_epoch: u64) -> String {
    serve(LogNode { cluster_id, recovery_epoch, log: Log::Intact }).await
}

async fn member(log: Log) -> String {
    serve(LogNode { cluster_id: CLUSTER, recovery_epoch: ARCHIVED_EPOCH, log }).await
}

async fn serve(node: LogNode) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let address = listener.local_addr().expect("bound").to_string();
    let service = BackupServiceServer::new(node);
    tokio::spawn(Server::builder().serve_with_incoming(service, TcpListenerStream::new(listener)));
    address
}

async fn archive(endpoints: &[String], timeout: Duration) -> Result<FollowReport, BackupError> {
    archive_until_first_reply(endpoints, timeout, true).await
}

async fn archive_until_first_reply(
    endpoints: &[String],
    timeout: Duration,
    once: bool,
) -> Result<FollowReport, BackupError> {
    let folder = tempfile::tempdir().expect("a folder");
    let from_backup = Some(BackupManifest {
        cluster_id: CLUSTER.to_owned(),
        recovery_epoch: ARCHIVED_EPOCH,
        log_index: BACKUP_INDEX,
        ..Default::default()
    });
    let options =
        FollowOptions { from_backup, once, ..FollowOptions::new(folder.path().join("log")) };
    let client = BackupClient::new(Connector::plaintext(endpoints, timeout));
    let replied = tokio::sync::Notify::new();
    follow(&client, &options, replied.notified(), |_, _| replied.notify_one()).await
}

#[tokio::test]
async fn an_entry_that_one_node_purged_is_awaited_from_the_unreachable_nodes() {
    // Twelve rounds take longer than the call timeout, because each round has a delay.
    let outage = Log::Unavailable(Arc::new(AtomicU32::new(12)));
    let endpoints = [member(Log::Purged).await, member(outage).await];
    let report = archive_until_first_reply(&endpoints, Duration::from_secs(1), false).await;
    assert_eq!(report.expect("the second node returns").next_index, BACKUP_INDEX + 1);
}

#[tokio::test]
async fn a_single_run_reports_an_outage_if_an_unreachable_node_may_have_the_entry() {
    let unreachable = Nobody::there();
    let endpoints = [member(Log::Purged).await, unreachable.address.clone()];
    let error = archive(&endpoints, Duration::from_secs(1)).await.expect_err("no entry");
    assert_eq!(error.reason(), "UNAVAILABLE", "{error}");
}

#[tokio::test]
async fn an_entry_that_every_member_purged_is_a_gap() {
    let endpoints = [member(Log::Purged).await, node(CLUSTER, 0).await, member(Log::Purged).await];
    let error = archive(&endpoints, LONG_TIMEOUT).await.expect_err("purged everywhere");
    assert_eq!(error.reason(), "ARCHIVE_GAP", "{error}");
}

#[tokio::test]
async fn nodes_of_the_lost_city_and_of_other_clusters_are_skipped() {
    let endpoints = [node(CLUSTER, 0).await, node("other", 5).await, node(CLUSTER, 1).await];
    let report = archive(&endpoints, LONG_TIMEOUT).await.expect("the survivor is archived");
    assert_eq!(report.next_index, BACKUP_INDEX + 1);
}

#[tokio::test]
async fn unreachable_survivors_are_an_outage_although_the_lost_city_responds() {
    let survivor = Nobody::there();
    let endpoints = [node(CLUSTER, 0).await, survivor.address.clone()];
    let error = archive(&endpoints, Duration::from_secs(1)).await.expect_err("no survivor");
    assert_eq!(error.reason(), "UNAVAILABLE", "{error}");
}

#[tokio::test]
async fn endpoints_that_all_lead_elsewhere_are_refused() {
    let endpoints = [node(CLUSTER, 0).await, node("other", 1).await];
    let error = archive(&endpoints, LONG_TIMEOUT).await.expect_err("wrong endpoints");
    assert_eq!(error.reason(), "OTHER_CLUSTER", "{error}");
}

#[tokio::test]
async fn a_later_recovery_still_ends_the_archive() {
    let endpoints = [node(CLUSTER, 0).await, node(CLUSTER, 2).await];
    let error = archive(&endpoints, LONG_TIMEOUT).await.expect_err("recovered again");
    assert_eq!(error.reason(), "ARCHIVE_ENDED", "{error}");
}
