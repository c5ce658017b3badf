//! Streams the Raft log of a running cluster into an archive. It continues across broken streams,
//! leader changes, log purges on single nodes, and the gradual replacement of all nodes.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use registry_proto::registry::backup_service_client::BackupServiceClient;
use registry_proto::registry::{BackupManifest, FollowLogReply, FollowLogRequest};
use registry_wording::text;
use tokio::sync::mpsc;
use tonic::{Status, Streaming};

use registry_core::backup::archive::ArchiveWriter;
use registry_core::backup::{BackupError, check_same_ledger};

use super::BackupClient;
use crate::error::{ClientError, Failure, RejectedError, classify};
use crate::roles::operator::OperatorClient;
use crate::transport::connect::{Connector, Route};
use crate::transport::leader::{Attempt, Attempts, Call};

/// Maximum size of a message. The node limits each batch of entries, but a single entry may be
/// large.
const MESSAGE_BYTES: usize = 64 << 20;
/// Interval between checks for new cluster members. The member list is also checked after a stream
/// ends.
const LEARN_INTERVAL: Duration = Duration::from_secs(3_600);
/// Delay after a node reports again that it has purged the next entry, while other nodes may still
/// have that entry.
const PURGED_RETRY_DELAY: Duration = Duration::from_millis(200);
/// Reason code of a node whose cluster or recovery epoch differs from the archive's.
const OTHER_CLUSTER: &str = "OTHER_CLUSTER";
/// Reason code from a newly added node whose log is still empty.
const NOT_BOOTSTRAPPED: &str = "NOT_BOOTSTRAPPED";
/// Reason code of a node that has purged the requested entries.
const LOG_PURGED: &str = "LOG_PURGED";

/// Options for archiving the log.
#[derive(Clone, Debug)]
pub struct FollowOptions {
    /// The archive's folder. It is created if it does not exist.
    pub out: PathBuf,
    /// The backup after which a new archive starts. With `None`, it starts at the log's first
    /// entry.
    pub from_backup: Option<BackupManifest>,
    /// Whether to stop after archiving all entries that the node had applied at the start.
    pub once: bool,
    /// Size in bytes at which a new segment file is started.
    pub segment_bytes: u64,
    /// Whether to wait for a silent node when the responding nodes have purged the next entry.
    pub waits_for_purged_entries: bool,
}

impl FollowOptions {
    /// Returns options that archive from the log's first entry until stopped.
    #[must_use]
    pub fn new(out: PathBuf) -> Self {
        Self {
            out,
            from_backup: None,
            once: false,
            segment_bytes: ArchiveWriter::SEGMENT_BYTES,
            waits_for_purged_entries: true,
        }
    }
}

/// Summary of an archiving run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FollowReport {
    /// Id of the archived cluster.
    pub cluster_id: String,
    /// Number of entries added by this run.
    pub entries: u64,
    /// Log index that the next entry would have.
    pub next_index: u64,
    /// Chained hash of all entries in the archive.
    pub chain_sha256: [u8; 32],
    /// Number of times the stream was reopened.
    pub resumptions: u32,
}

/// Appends entries to an archive as they are applied, until `stop` resolves or, with `once`, until
/// it has caught up. Every entry is on disk before the next message is read.
///
/// # Errors
/// - `Gap` if every node has purged the next entry. Make a new backup. An unreachable node may still
///   have that entry, so the function waits for such a node, or returns `Client` with `once`.
/// - `Recovered` if the cluster has moved to a later recovery epoch. Make a new backup.
/// - `Client` if all nodes belong to another cluster or an earlier recovery epoch.
/// - `Client` if no node responds within the call timeout. This applies only with `once`, or before
///   this run has archived its first entry. Otherwise the function waits until a node responds
///   again.
pub async fn follow(
    client: &BackupClient,
    options: &FollowOptions,
    stop: impl Future<Output = ()>,
    on_progress: impl FnMut(u64, u64),
) -> Result<FollowReport, BackupError> {
    let archive = ArchiveWriter::open(&options.out, options.segment_bytes)?;
    #[cfg(unix)]
    close_to_others(&options.out);
    if let (Some(archive), Some(backup)) = (&archive, &options.from_backup) {
        joins(archive, backup, &options.out)?;
    }
    let mut following =
        Following { archive, ..Following::new(client.connector(), options, on_progress) };
    tokio::select! {
        ended = Box::pin(following.run()) => ended?,
        () = stop => {}
    }
    following.report()
}

/// Closes an existing folder to users outside its group. The group keeps its access, because
/// operators grant it to the user that restores. A file system without modes refuses the change.
#[cfg(unix)]
fn close_to_others(folder: &Path) {
    use std::os::unix::fs::PermissionsExt as _;
    let Ok(mode) = folder.metadata().map(|found| found.permissions().mode()) else { return };
    let closed = std::fs::Permissions::from_mode(mode & !0o007);
    if let Err(error) = std::fs::set_permissions(folder, closed) {
        tracing::warn!(%error, folder = %folder.display(), "cannot set the folder's mode");
    }
}

/// The part of a cluster's log that [`stream_log`] reads.
#[derive(Clone, Debug)]
pub struct LogRequest {
    /// The name of the caller's archive in error messages.
    pub archive: String,
    /// Id of the cluster.
    pub cluster_id: String,
    /// Recovery epoch of the log.
    pub recovery_epoch: u64,
    /// Id of the failover that began that epoch, or 0 if it is unknown.
    pub failover_id: u64,
    /// Index of the last entry that the caller already has.
    pub after_index: u64,
    /// Whether to stop after all entries that the node had applied at the start.
    pub once: bool,
    /// Whether to wait for unreachable nodes when the other nodes have purged the next entry.
    pub waits_for_purged_entries: bool,
}

/// Sends the log entries after an index to `sender`, without gaps, until the receiver is dropped or,
/// with `once`, until it has caught up. An idle cluster sends a message without entries every few
/// seconds.
///
/// # Errors
/// Same as [`follow`].
pub async fn stream_log(
    client: &BackupClient,
    request: LogRequest,
    sender: mpsc::Sender<FollowLogReply>,
) -> Result<(), BackupError> {
    let LogRequest {
        cluster_id, recovery_epoch, failover_id, after_index: log_index, once, ..
    } = request;
    let start =
        BackupManifest { cluster_id, recovery_epoch, failover_id, log_index, ..Default::default() };
    let options = FollowOptions {
        from_backup: Some(start),
        once,
        waits_for_purged_entries: request.waits_for_purged_entries,
        ..FollowOptions::new(request.archive.into())
    };
    let mut following = Following {
        sender: Some(sender),
        ..Following::new(client.connector(), &options, |_, _| {})
    };
    Box::pin(following.run()).await
}

fn joins(archive: &ArchiveWriter, backup: &BackupManifest, out: &Path) -> Result<(), BackupError> {
    check_same_ledger(
        (&backup.cluster_id, backup.recovery_epoch, backup.failover_id),
        (archive.cluster_id(), archive.recovery_epoch(), archive.failover_id()),
    )
    .map_err(|(expected, found)| BackupError::OtherCluster {
        path: out.to_owned(),
        expected,
        found,
    })?;
    if archive.next_index() <= backup.log_index {
        return Err(BackupError::Gap {
            from_index: archive.next_index(),
            begins_at: backup.log_index + 1,
            why: text!(
                "the archive {} ends before the backup's last entry; run without --from-backup \
                 to fetch the missing entries, or start a new archive",
                out.display()
            ),
        });
    }
    Ok(())
}

struct Following<'a, P> {
    connector: &'a Connector,
    options: &'a FollowOptions,
    archive: Option<ArchiveWriter>,
    /// The channel that receives the entries instead of `archive`.
    sender: Option<mpsc::Sender<FollowLogReply>>,
    /// The cluster id and the latest recovery epoch that the nodes report. Used only when a new
    /// archive is started without a backup.
    latest_epoch: Option<(String, u64)>,
    entries: u64,
    /// With `once`, the index of the last entry to archive.
    target: Option<u64>,
    /// The highest applied log index that a node has reported.
    applied: u64,
    resumptions: u32,
    /// When the member list was last checked.
    learnt_at: Option<Instant>,
    on_progress: P,
}

/// How a stream ended.
enum Ended {
    CaughtUp,
    ByStatus(Status),
    Silent,
    Idle,
    Failed(BackupError),
}

impl<'a, P: FnMut(u64, u64)> Following<'a, P> {
    fn new(connector: &'a Connector, options: &'a FollowOptions, on_progress: P) -> Self {
        Self {
            connector,
            options,
            archive: None,
            sender: None,
            latest_epoch: None,
            entries: 0,
            target: None,
            applied: 0,
            resumptions: 0,
            learnt_at: None,
            on_progress,
        }
    }

    async fn run(&mut self) -> Result<(), BackupError> {
        if self.cluster().is_none() {
            self.latest_epoch = self.find_latest_epoch().await;
        }
        let call = Call::read("follow_log");
        let mut attempts = Attempts::new(self.connector, call.clone(), Route::Any);
        // `purged` holds the nodes that no longer have the next entry. `begins_at` is the lowest
        // log index that any of those nodes still has.
        let mut purged = BTreeSet::new();
        let mut begins_at = u64::MAX;
        let mut empty = BTreeSet::new();
        // Nodes whose last response was from another cluster or from an earlier recovery epoch.
        let mut foreign = BTreeSet::new();
        loop {
            let attempt = match attempts.next().await {
                Ok(attempt) => attempt,
                Err(_) if !purged.is_empty() && !self.options.waits_for_purged_entries => {
                    return Err(self.gap(begins_at));
                }
                Err(error) if self.options.once || (self.entries == 0 && purged.is_empty()) => {
                    return Err(error.into());
                }
                Err(error) => {
                    tracing::warn!(%error, "no node with the next entry responds; retrying");
                    attempts = Attempts::new(self.connector, call.clone(), Route::Any);
                    continue;
                }
            };
            let before = self.next_index();
            let ended = self.stream(&attempt).await;
            if self.next_index() > before {
                attempts.progressed(None);
                purged.clear();
                empty.clear();
                foreign.clear();
            }
            if let Some(refusal) = self.foreign_refusal(&ended) {
                foreign.insert(attempt.node);
                if foreign.len() >= self.connector.endpoints().len() {
                    return Err(ClientError::Rejected(refusal).into());
                }
                // The node counts as unavailable. Its response headers are dropped, so that the
                // connector does not adopt the other cluster's id.
                attempts.failed(&attempt, &Status::unavailable(refusal.message))?;
                continue;
            }
            foreign.remove(&attempt.node);
            match ended {
                Ended::CaughtUp => return Ok(()),
                Ended::Failed(error) => return Err(error),
                Ended::Silent => attempts.silent(&attempt),
                Ended::Idle => {
                    attempts.progressed(None);
                    self.connector.turn(Route::Any, attempt.node, None);
                }
                Ended::ByStatus(status) => match attempts.failed(&attempt, &status) {
                    Ok(()) => {}
                    Err(ClientError::Rejected(no)) if no.reason == LOG_PURGED => {
                        let begins = no.metadata.get("begins_at").and_then(|at| at.parse().ok());
                        begins_at = begins_at.min(begins.unwrap_or(u64::MAX));
                        let is_repeated = !purged.insert(attempt.node);
                        // Only a node that has not responded can still have the entry.
                        let responded = &(&purged | &empty) | &foreign;
                        if responded.len() >= self.connector.endpoints().len() {
                            return Err(self.gap(begins_at));
                        }
                        if is_repeated {
                            tokio::time::sleep(PURGED_RETRY_DELAY).await;
                        }
                        self.connector.turn(Route::Any, attempt.node, None);
                    }
                    Err(ClientError::Rejected(no)) if no.reason == NOT_BOOTSTRAPPED => {
                        empty.insert(attempt.node);
                        if empty.len() >= self.connector.endpoints().len() {
                            return Err(ClientError::Rejected(no).into());
                        }
                        self.connector.turn(Route::Any, attempt.node, None);
                    }
                    Err(ClientError::Rejected(no)) => return Err(self.refused(*no)),
                    Err(error) => return Err(error.into()),
                },
            }
            self.resumptions += 1;
            self.learnt_at = None;
        }
    }

    /// Returns the cluster id and the highest recovery epoch that any node reports, or `None` if
    /// the cluster was never recovered.
    ///
    /// The highest epoch is used because a restarted node of the lost city still reports the
    /// earlier epoch.
    async fn find_latest_epoch(&self) -> Option<(String, u64)> {
        let nodes = OperatorClient::new(self.connector.clone()).statuses(0).await;
        let statuses = nodes.into_iter().filter_map(|node| node.status.ok());
        let recovered = statuses.filter(|it| it.recovery_epoch > 0 && it.superseded_by_epoch == 0);
        let latest = recovered.max_by_key(|status| status.recovery_epoch)?;
        Some((latest.cluster_id, latest.recovery_epoch))
    }

    /// Returns the rejection if it came from a node outside the archived cluster, such as a
    /// restarted node of a lost city. The other nodes may still accept the request.
    fn foreign_refusal(&self, ended: &Ended) -> Option<Box<RejectedError>> {
        let Ended::ByStatus(status) = ended else { return None };
        let Failure::Final(ClientError::Rejected(refusal)) = classify(status) else { return None };
        (refusal.reason == OTHER_CLUSTER && self.ended_by(&refusal).is_none()).then_some(refusal)
    }

    /// Discovers newly added members, at most once per `LEARN_INTERVAL`.
    async fn learn(&mut self) {
        if self.learnt_at.is_some_and(|at| at.elapsed() < LEARN_INTERVAL) {
            return;
        }
        self.learnt_at = Some(Instant::now());
        let nodes = OperatorClient::new(self.connector.clone()).statuses(0).await;
        let answers = nodes.iter().filter_map(|node| node.status.as_ref().ok());
        for member in answers.flat_map(|status| &status.members) {
            if !member.client_address.is_empty() {
                self.connector.learn(&member.client_address);
            }
        }
    }

    fn gap(&self, begins_at: u64) -> BackupError {
        BackupError::Gap {
            from_index: self.next_index(),
            begins_at,
            why: "all nodes that responded have purged these entries".to_owned(),
        }
    }

    fn refused(&self, no: RejectedError) -> BackupError {
        self.ended_by(&no).unwrap_or_else(|| ClientError::Rejected(Box::new(no)).into())
    }

    /// Returns the `Recovered` error if the refusal comes from a later recovery epoch.
    fn ended_by(&self, no: &RejectedError) -> Option<BackupError> {
        let epoch = no.metadata.get("recovery_epoch")?.parse().ok()?;
        let cluster_id = no.metadata.get("cluster_id").filter(|_| no.reason == OTHER_CLUSTER)?;
        self.recovered(cluster_id, epoch)
    }

    /// Returns the `Recovered` error if this is the archive's cluster in a later recovery epoch.
    fn recovered(&self, cluster_id: &str, epoch: u64) -> Option<BackupError> {
        let (_, archived_epoch) =
            self.cluster().filter(|(own, archived)| *own == cluster_id && *archived < epoch)?;
        Some(BackupError::Recovered {
            path: self.options.out.clone(),
            cluster_id: cluster_id.to_owned(),
            archived_epoch,
            epoch,
            next_index: self.next_index(),
        })
    }

    /// Returns the log index of the next entry to archive.
    fn next_index(&self) -> u64 {
        let new = self.options.from_backup.as_ref().map_or(0, |backup| backup.log_index + 1);
        self.archive.as_ref().map_or(new + self.entries, ArchiveWriter::next_index)
    }

    /// Returns the cluster id and recovery epoch of the existing or planned archive, if known.
    fn cluster(&self) -> Option<(&str, u64)> {
        match (&self.archive, &self.options.from_backup) {
            (Some(archive), _) => Some((archive.cluster_id(), archive.recovery_epoch())),
            (None, Some(backup)) => Some((&backup.cluster_id, backup.recovery_epoch)),
            (None, None) => self.latest_epoch.as_ref().map(|(id, epoch)| (id.as_str(), *epoch)),
        }
    }

    async fn stream(&mut self, attempt: &Attempt) -> Ended {
        let stall = self.connector.stream_stall_timeout();
        let opening = open(attempt, self.request());
        let mut replies = match tokio::time::timeout(stall, Box::pin(opening)).await {
            Ok(Ok(replies)) => replies,
            Ok(Err(status)) => return Ended::ByStatus(status),
            Err(_) => return Ended::Silent,
        };
        loop {
            let reply = match tokio::time::timeout(stall, replies.message()).await {
                Ok(Ok(Some(reply))) => reply,
                Ok(Ok(None)) => {
                    return Ended::ByStatus(Status::unavailable("the node ended the stream"));
                }
                Ok(Err(status)) => return Ended::ByStatus(status),
                Err(_) => return Ended::Idle,
            };
            if let Err(error) = self.take(&reply) {
                return Ended::Failed(error);
            }
            if let Some(sender) = &self.sender
                && sender.send(reply).await.is_err()
            {
                return Ended::CaughtUp;
            }
            self.learn().await;
            if self.target.is_some_and(|target| self.next_index() > target) {
                return Ended::CaughtUp;
            }
        }
    }

    fn request(&self) -> FollowLogRequest {
        let (cluster_id, recovery_epoch) = self.cluster().unwrap_or_default();
        let of_backup = self.options.from_backup.as_ref().map_or(0, |backup| backup.failover_id);
        FollowLogRequest {
            cluster_id: cluster_id.to_owned(),
            recovery_epoch,
            failover_id: self.archive.as_ref().map_or(of_backup, ArchiveWriter::failover_id),
            from_index: self.next_index(),
            once: self.options.once,
        }
    }

    fn take(&mut self, reply: &FollowLogReply) -> Result<(), BackupError> {
        let of_node = (reply.cluster_id.as_str(), reply.recovery_epoch);
        if self.cluster().is_some_and(|own| own != of_node) {
            let error = "a node sent the log of another cluster".to_owned();
            let ended = self.recovered(of_node.0, of_node.1);
            return Err(ended.unwrap_or_else(|| ClientError::Protocol(error).into()));
        }
        if reply.first_index != self.next_index() {
            let error = text!(
                "received entry {} instead of the requested entry {}",
                reply.first_index,
                self.next_index()
            );
            return Err(ClientError::Protocol(error).into());
        }
        self.applied = self.applied.max(reply.applied_log_index);
        if self.options.once && self.target.is_none() {
            self.target = Some(reply.applied_log_index);
        }
        if self.sender.is_some() {
            self.entries += reply.entries.len() as u64;
            return Ok(());
        }
        let archive = match &mut self.archive {
            Some(archive) => archive,
            none => none.insert(ArchiveWriter::create(
                &self.options.out,
                of_node.0,
                of_node.1,
                reply.stamp.map_or(0, |stamp| stamp.failover_id),
                reply.first_index,
                self.options.segment_bytes,
            )?),
        };
        archive.append(&reply.entries)?;
        self.entries += reply.entries.len() as u64;
        let next_index = archive.next_index();
        (self.on_progress)(next_index, self.applied);
        Ok(())
    }

    fn report(self) -> Result<FollowReport, BackupError> {
        let archive = self.archive.ok_or_else(|| {
            let cause = "archiving was stopped before any node responded".to_owned();
            ClientError::Unavailable { call: "follow_log", write: false, cause }
        })?;
        Ok(FollowReport {
            cluster_id: archive.cluster_id().to_owned(),
            entries: self.entries,
            next_index: archive.next_index(),
            chain_sha256: archive.chain_sha256(),
            resumptions: self.resumptions,
        })
    }
}

async fn open(
    attempt: &Attempt,
    request: FollowLogRequest,
) -> Result<Streaming<FollowLogReply>, Status> {
    let stub = BackupServiceClient::new(attempt.channel.clone());
    let mut stub = stub.max_decoding_message_size(MESSAGE_BYTES);
    Ok(stub.follow_log(attempt.stream(request)).await?.into_inner())
}

#[cfg(test)]
mod tests {
    use tonic::Code;

    use super::*;
    use crate::transport::fake_node::status;

    /// Returns the error that ends archiving when a node of the given cluster and epoch rejects the
    /// request. The archive belongs to the cluster `carbon`, epoch 1.
    fn ended(cluster_id: &str, recovery_epoch: &str) -> BackupError {
        let connector = Connector::plaintext(&["127.0.0.1:1".to_owned()], Duration::from_secs(1));
        let mut options = FollowOptions::new(PathBuf::from("log"));
        options.from_backup = Some(BackupManifest {
            cluster_id: "carbon".to_owned(),
            recovery_epoch: 1,
            log_index: 41,
            ..Default::default()
        });
        let following = Following::new(&connector, &options, |_, _| {});
        let told = [("cluster_id", cluster_id), ("recovery_epoch", recovery_epoch)];
        let refusal = status(Code::FailedPrecondition, OTHER_CLUSTER, &told);
        match crate::error::classify(&refusal) {
            crate::error::Failure::Final(ClientError::Rejected(no)) => following.refused(*no),
            other => panic!("{other:?}"),
        }
    }

    #[tokio::test]
    async fn a_recovery_ends_an_archive_and_another_cluster_is_another_matter() {
        let recovered = ended("carbon", "2");
        assert_eq!(recovered.reason(), "ARCHIVE_ENDED");
        let told = recovered.to_string();
        for part in ["log cannot be continued from log entry 42", "recovery epoch 2", "to epoch 1"]
        {
            assert!(told.contains(part), "{told}");
        }
        for (cluster_id, epoch) in [("carbon", "0"), ("carbon", "x"), ("other", "2")] {
            assert_eq!(ended(cluster_id, epoch).reason(), "OTHER_CLUSTER", "{cluster_id} {epoch}");
        }
    }
}
