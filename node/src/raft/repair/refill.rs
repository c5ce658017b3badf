//! Refills a damaged node with a peer's snapshot and log, and then restarts the node.
//!
//! The node copies the data itself, before it takes part in Raft again. A leader therefore never
//! sees the node's log shrink, and needs no knowledge of the repair.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use registry_proto::peer::{DescribeSnapshotRequest, FetchEntriesRequest, FetchSnapshotRequest};
use registry_wording::text;
use tokio::time::{Instant, sleep, timeout};

use super::plan::{Obstacle, Plan, Round, plan};
use super::survey::Survey;
use crate::consensus_types::{LeaderId, LogId, wire};
use crate::env::blocking;
use crate::raft::Closed;
use crate::raft::consensus::Consensus;
use crate::raft::peers::network::PeerClient;
use crate::raft::snapshots::receive;
use crate::raft::state_machine::read_mark;
use crate::storage::{RefilledLog, SnapshotStore, data_dir};

const RETRY_INTERVAL: Duration = Duration::from_millis(500);
/// How long a repair must look impossible before the node exits. Starting peers are unusable for up
/// to five seconds, and other damaged nodes need time to reach the same verdict.
const HOPELESS_TIMEOUT: Duration = Duration::from_secs(10);
/// Timeout for one call to the donor, except for the snapshot's stream.
const CALL_TIMEOUT: Duration = Duration::from_secs(60);

/// Tries to refill this node until it succeeds, or until that turns out to be impossible.
pub(super) async fn run(consensus: Consensus, own_vote: Option<LeaderId>) {
    let (config, repair) = (&consensus.inner.config, &consensus.inner.repair);
    let later = repair.lost.iter().flat_map(|lost| &lost.later_members).map(|(id, _)| *id);
    let members: BTreeSet<u64> = config.members.iter().map(|it| it.id).chain(later).collect();
    let (mut failures, mut hopeless_since) = (0, None);
    let mut hopeless_round = Round::default();
    loop {
        // Connect anew each time, because the certificates may be renewed during a long wait.
        let mut survey = Survey::new(&consensus);
        survey.discover().await;
        let (first, second) = (survey.round().await, survey.round().await);
        // A damaged peer that has reached the same verdict exits. Its silence is no reason for hope.
        hopeless_round = second.with_repairing_of(&hopeless_round);
        if !hopeless_round.is_hopeless(config.node.id, &members) {
            (hopeless_since, hopeless_round) = (None, Round::default());
        } else if hopeless_since.get_or_insert_with(Instant::now).elapsed() >= HOPELESS_TIMEOUT {
            // Nothing else sets this value.
            let _ = repair.impossible.set(Obstacle::TooFewIntact.to_string());
            return;
        }
        match plan(config.node.id, own_vote, &first, &second) {
            Err(obstacle) => repair.set_obstacle(Some(obstacle.to_string())),
            Ok(plan) => {
                if failures == 0 {
                    repair.set_obstacle(None);
                }
                // The donor's own files may be damaged, so each failure moves on to the next donor.
                let donor = plan.donors[failures % plan.donors.len()];
                let Err(error) = Box::pin(copy(&consensus, &survey, donor, plan)).await else {
                    return consensus.close_for(Closed::Refilled);
                };
                let why = format!("{error:#}");
                repair.set_obstacle(Some(text!("the copy from node {donor} failed: {why}")));
                failures += 1;
            }
        }
        sleep(RETRY_INTERVAL).await;
    }
}

/// Copies the donor's snapshot, and its log up to the plan's target.
async fn copy(
    consensus: &Consensus,
    survey: &Survey,
    donor: u64,
    plan: Plan,
) -> anyhow::Result<()> {
    let mut client = survey.client(donor).context("the node's address is unknown")?;
    let snapshot = copy_snapshot(consensus, &mut client, donor).await?;
    let folders = consensus.repair_folders();
    let mut log = blocking(move || folders.new_log(snapshot)).await??;
    while log.last() < plan.target {
        log = copy_entries(&mut client, log).await?;
    }
    let log_index = log.last().map_or(0, |last| last.index);
    blocking(move || log.finish(plan.vote, &plan.cosigned)).await??;
    tracing::info!(donor, log_index, "the copy of a peer's data is complete");
    Ok(())
}

/// Returns the snapshot's last entry, or `None` if the donor has no snapshot.
async fn copy_snapshot(
    consensus: &Consensus,
    client: &mut PeerClient,
    donor: u64,
) -> anyhow::Result<Option<LogId>> {
    let offer =
        timeout(CALL_TIMEOUT, client.describe_snapshot(DescribeSnapshotRequest {})).await??;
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
        return Ok(None);
    }
    let held = Some(receive::held(&store, donor, manifest.clone()).await?);
    let parts = client.fetch_snapshot(FetchSnapshotRequest { manifest, held });
    let parts = timeout(CALL_TIMEOUT, parts).await??.into_inner();
    let arrived = receive::receive(&store, donor, parts, async |_, folder| Ok(folder)).await?;
    // An earlier attempt may have kept a newer snapshot. The node will start from the newest.
    let newest = blocking(move || store.keep(&arrived.path).and_then(|_| store.latest())).await??;
    Ok(newest.map(|newest| read_mark(&newest.mark)).transpose()?.and_then(|(last, _)| last))
}

/// Appends the donor's next entries.
async fn copy_entries(
    client: &mut PeerClient,
    mut log: RefilledLog,
) -> anyhow::Result<RefilledLog> {
    let request = FetchEntriesRequest { after: log.last().as_ref().map(wire::log_id_out) };
    let reply = timeout(CALL_TIMEOUT, client.fetch_entries(request)).await??.into_inner();
    ensure!(!reply.entries.is_empty(), "its log lacks entries that another node has");
    let committed = wire::optional_log_id(reply.committed)?;
    let entries: Vec<_> =
        reply.entries.into_iter().map(wire::entry_in).collect::<Result<_, _>>()?;
    Ok(blocking(move || log.append(&entries, committed).map(|()| log)).await??)
}
