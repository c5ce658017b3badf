//! The copy of the committed log stays complete when the archive does not, and a stalled archiver is
//! noticed.

use std::time::Duration;

use registry_chaos_tests::cluster::{Cluster, Layout};
use registry_chaos_tests::day::ExchangeDay;
use registry_chaos_tests::market::{Market, open_day};
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;
use registry_client::{ExchangeClient, SubmitOptions};
use registry_ledger::Command;

use super::archive::{self, Archive};
use super::committed_log::CommittedLog;
use super::{PATIENCE, RTT};

const DATE: &str = "2021-12-16";
const CHUNKS: u64 = 60;
const CHUNK_TRADES: usize = 500;

#[tokio::test(flavor = "multi_thread")]
async fn a_paused_node_leaves_no_gap_in_the_committed_log() -> anyhow::Result<()> {
    let plan = scratch::plan("committed-log", Layout::DualCity, |raft| {
        raft.snapshot_log_bytes = Some(64 << 10);
        raft.snapshot_keep_entries = Some(16);
        raft.lagging_log_bytes = Some(0);
        raft.keep_leader();
    })?;
    let folder = plan.work_dir().join("archive");
    let mut cluster = Cluster::start_bootstrapped(plan, RTT).await?;
    let leader = cluster.leader().await?.node_id;
    let follower = if leader == 13 { 23 } else { 13 };
    let log = CommittedLog::begin(&cluster).await?;
    let archive = Archive::begin(cluster.connect_to("operator-1", &[follower])?, &folder);
    let market = Market::set_up(&cluster.officers()?, 20, 10_000_000, 1_000_000_000_000).await?;
    cluster.registry()?.open_day(open_day(DATE)).await?;
    eventually("the archive to begin", PATIENCE, || async {
        Ok(folder.read_dir().is_ok_and(|mut files| files.next().is_some()).then_some(()))
    })
    .await?;

    // The archiver leaves a paused node only after five seconds. It therefore misses entries,
    // unless this machine is very slow.
    let paused_at = cluster.leader().await?.last_log_index;
    cluster.pause(follower)?;
    let day = ExchangeDay::new(DATE, market.trades(DATE, 1, CHUNKS * CHUNK_TRADES as u64)?)?;
    let exchange = ExchangeClient::new(cluster.connect_to("exchange-sh", &[leader])?);
    // Chunks that wait together would share a log entry.
    let one_by_one = SubmitOptions { in_flight: 1, ..SubmitOptions::default() };
    exchange.submit_trades(DATE, day.chunks(CHUNK_TRADES), &one_by_one, |_| {}).await?;
    let purged = eventually("the other nodes to purge their logs", PATIENCE, || async {
        let statuses = cluster.statuses(0).await?;
        let purged = statuses.iter().filter(|status| status.purged_log_index > paused_at);
        Ok((purged.count() == cluster.node_ids().len() - 1).then_some(()))
    });
    purged.await?;
    // A resumed node would still find the purged entries in its socket buffers.
    cluster.kill(follower)?;
    cluster.restart(follower).await?;

    let last_index = cluster.agreed_state(PATIENCE).await?.log_index;
    let mut archived = archive.end(last_index, PATIENCE).await?;
    let committed = log.end(last_index).await?;
    let chunks = committed.iter().filter(|entry| matches!(entry.command, Command::SubmitTrades(_)));
    assert!(chunks.count() as u64 >= CHUNKS, "the copy lacks chunks");
    archive::compare(&archived, &committed)?;
    archived[0].commands.remove(0);
    assert!(archive::compare(&archived, &committed).is_err(), "a missing command is noticed");

    cluster.pause(follower)?;
    let stalled = Archive::begin(cluster.connect_to("operator-1", &[follower])?, &folder.join("b"));
    let ended = stalled.end(last_index, Duration::from_secs(1)).await;
    assert!(ended.is_err_and(|error| error.to_string().contains("has stalled")));
    Ok(())
}
