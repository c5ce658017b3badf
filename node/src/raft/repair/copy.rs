//! Copies one donor's snapshot and log.
//!
//! An interrupted copy resumes with the same donor, because the files differ from node to node. It
//! also keeps its plan. The donor may purge its log during a long copy, and its newer snapshot then
//! reaches the plan's target. Under load, a new plan's target would always lie beyond that snapshot.

use std::time::Duration;

use anyhow::{Context as _, ensure};
use registry_proto::peer::{DescribeSnapshotRequest, FetchEntriesRequest, FetchSnapshotRequest};
use registry_wording::text;
use tokio::time::{Instant, sleep, timeout};
use tonic::{Code, Status};

use super::plan::Plan;
use crate::consensus_types::{LeaderId, wire};
use crate::env::blocking;
use crate::raft::consensus::Consensus;
use crate::raft::peers::network::PeerClient;
use crate::raft::snapshots::receive;
use crate::raft::state_machine::read_mark;
use crate::storage::{LogStore, RefilledLog, SnapshotFolder, SnapshotStore, data_dir};

const RETRY_DELAY: Duration = Duration::from_millis(500);
/// How long the node tries to resume an interrupted copy before it leaves the donor.
const RESUME_TIMEOUT: Duration = Duration::from_secs(5);
/// The node also leaves a donor after this many attempts to which the donor responded.
const MAX_OFFERS: u32 = 10;
/// Timeout for one call to the donor, except for the snapshot's stream.
const CALL_TIMEOUT: Duration = Duration::from_secs(60);

/// Where the entries of the new log come from.
pub(super) enum Source {
    Donor(Plan),
    /// The node's intact log. The donor supplies only the entries between its snapshot and that log.
    /// The vote is the peers' highest vote, in case the disk was rolled back without notice.
    OwnLog(LogStore, Option<LeaderId>),
}

/// Copies the data, resumes after interruptions, and returns whether the copy is complete.
pub(super) async fn from_donor(
    consensus: &Consensus,
    donor: u64,
    client: PeerClient,
    source: &Source,
) -> bool {
    let mut transfer = Transfer { consensus, donor, client, offers: 0 };
    let mut resumes_until = Instant::now();
    loop {
        let offers_before = transfer.offers;
        let Err(error) = Box::pin(transfer.attempt(source)).await else { return true };
        let why = format!("{error:#}");
        let obstacle = text!("the copy from node {} failed: {why}", consensus.name_of(donor));
        consensus.inner.repair.set_obstacle(Some(obstacle));
        if transfer.offers > offers_before {
            resumes_until = Instant::now() + RESUME_TIMEOUT;
        }
        if !is_interruption(&error)
            || transfer.offers >= MAX_OFFERS
            || Instant::now() >= resumes_until
        {
            return false;
        }
        sleep(RETRY_DELAY).await;
    }
}

/// Prepares a new ledger from the node's own snapshot and its intact log.
pub(super) async fn from_own_snapshot(
    consensus: &Consensus,
    own: LogStore,
    peers_vote: Option<LeaderId>,
) -> anyhow::Result<()> {
    let (folders, data) =
        (consensus.repair_folders(), consensus.inner.config.node.data_dir.clone());
    blocking(move || {
        let path = SnapshotStore::open(&data.join("snapshots"))?.latest_path()?;
        let snapshot = path.map(|path| SnapshotFolder::look(&path)).transpose()?;
        let last = snapshot.map(|it| read_mark(&it.mark)).transpose()?.and_then(|mark| mark.0);
        ensure!(own.purged() <= last, "the log begins after the snapshot");
        // The repair leaves the node's snapshot in place if the copy has none.
        data_dir::remove_if_present(&folders.snapshots())?;
        let log = append_own_entries(&own, folders.new_log(last)?)?;
        let vote = own.voted_for().max(peers_vote).context("its log is empty")?;
        Ok(log.finish(vote, &own.cosigned()?)?)
    })
    .await?
}

/// Returns whether the connection broke or the donor's data moved on. Any other error, such as a
/// damaged file or a stalled call, is likely to recur with this donor.
fn is_interruption(error: &anyhow::Error) -> bool {
    let code = error.downcast_ref().map(Status::code);
    matches!(code, Some(Code::Aborted | Code::Cancelled | Code::Unavailable | Code::Unknown))
}

struct Transfer<'a> {
    consensus: &'a Consensus,
    donor: u64,
    client: PeerClient,
    /// How often the donor has described its snapshot, which begins each attempt.
    offers: u32,
}

impl Transfer<'_> {
    /// Copies the donor's snapshot, and builds the log that follows it.
    async fn attempt(&mut self, source: &Source) -> anyhow::Result<()> {
        let (store, arrived) = self.copy_snapshot().await?;
        let (folders, listed) = (self.consensus.repair_folders(), store.clone());
        // An earlier attempt may have kept a newer snapshot. The node will start from the newest.
        let kept = blocking(move || listed.latest()).await??;
        let mut last = None;
        for snapshot in kept.iter().chain(&arrived) {
            last = last.max(read_mark(&snapshot.mark)?.0);
        }
        let mut log = blocking(move || folders.new_log(last)).await??;
        let (vote, cosigned) = match source {
            Source::Donor(plan) => {
                while log.last() < plan.target {
                    log = copy_entries(&mut self.client, log, u64::MAX).await?;
                }
                (Some(plan.vote), plan.cosigned.clone())
            }
            Source::OwnLog(own, peers_vote) => {
                // The donor's later entries may be uncommitted, and differ from this node's.
                while let Some(purged) = own.purged().filter(|it| log.last() < Some(*it)) {
                    log = copy_entries(&mut self.client, log, purged.index).await?;
                }
                let (own, cosigned) = (own.clone(), own.cosigned()?);
                let vote = own.voted_for().max(*peers_vote);
                log = blocking(move || append_own_entries(&own, log)).await??;
                (vote, cosigned)
            }
        };
        let vote = vote.or(log.last().map(|last| last.leader_id)).context("its log is empty")?;
        // Until the snapshot is kept, the next attempt reuses its files.
        if let Some(arrived) = arrived {
            blocking(move || store.keep(&arrived.path)).await??;
        }
        let log_index = log.last().map_or(0, |last| last.index);
        blocking(move || log.finish(vote, &cosigned)).await??;
        tracing::info!(donor = self.donor, log_index, "the copy of a peer's data is complete");
        Ok(())
    }

    /// Returns the store of the copy, and the donor's snapshot if it has one.
    async fn copy_snapshot(&mut self) -> anyhow::Result<(SnapshotStore, Option<SnapshotFolder>)> {
        let Self { consensus, donor, client, offers } = self;
        let offer =
            timeout(CALL_TIMEOUT, client.describe_snapshot(DescribeSnapshotRequest {})).await??;
        *offers += 1;
        let manifest = offer.into_inner().manifest;
        let folder = consensus.repair_folders().snapshots();
        let is_empty = manifest.is_empty();
        let store = blocking(move || {
            if is_empty {
                data_dir::remove_if_present(&folder)?;
            }
            SnapshotStore::open(&folder)
        });
        let store = store.await??.of_cluster(&consensus.inner.config.cluster_id);
        if is_empty {
            return Ok((store, None));
        }
        let held = receive::held(&store, *donor, manifest.clone()).await?;
        let parts = client.fetch_snapshot(FetchSnapshotRequest { manifest, held: Some(held) });
        let parts = timeout(CALL_TIMEOUT, parts).await??.into_inner();
        let arrived = receive::receive(&store, *donor, parts, async |_, folder| Ok(folder)).await?;
        Ok((store, Some(arrived)))
    }
}

/// Appends the entries of the node's own log that follow the copy. If the copy is ahead of that log,
/// it has all of that log's entries that can ever be committed.
fn append_own_entries(own: &LogStore, mut log: RefilledLog) -> anyhow::Result<RefilledLog> {
    while log.last() < own.end() {
        let entries = own.successors(log.last())?.filter(|entries| !entries.is_empty());
        log.append(
            &entries.context("its snapshot does not fit this node's log")?,
            own.committed(),
        )?;
    }
    Ok(log)
}

/// Appends the donor's next entries, but none after `last_index`.
async fn copy_entries(
    client: &mut PeerClient,
    mut log: RefilledLog,
    last_index: u64,
) -> anyhow::Result<RefilledLog> {
    let request = FetchEntriesRequest { after: log.last().as_ref().map(wire::log_id_out) };
    let reply = timeout(CALL_TIMEOUT, client.fetch_entries(request)).await??.into_inner();
    let committed = wire::optional_log_id(reply.committed)?;
    let mut entries: Vec<_> =
        reply.entries.into_iter().map(wire::entry_in).collect::<Result<_, _>>()?;
    entries.retain(|entry| entry.log_id.index <= last_index);
    ensure!(!entries.is_empty(), "its log lacks entries that another node has");
    Ok(blocking(move || log.append(&entries, committed).map(|()| log)).await??)
}
