//! A node behind a line that carries less than is written. It lives, and takes the log all
//! the time; the log is not kept for it without end all the same.

use std::time::Instant;

use anyhow::{Context as _, bail};
use registry_chaos_tests::cluster::{Cluster, Layout};
use registry_chaos_tests::link::Command;
use registry_chaos_tests::market::{Market, open_day};
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;
use registry_client::SubmitOptions;
use registry_client::proto::Counters;

use super::{DEADLINE, RTT};

const DATE: &str = "2021-12-16";
const CHUNK_TRADES: usize = 1_000;
/// More than are sent before the leader has made a snapshot, however busy the machine is.
const TRADES: u64 = 20_000_000;
const LAGGING_LOG_BYTES: u64 = 4 << 20;

async fn start() -> anyhow::Result<(Cluster, Market)> {
    let plan = scratch::plan("slow-member", Layout::DualCity, |raft| {
        raft.snapshot_log_bytes = Some(1 << 20);
        raft.snapshot_keep_entries = Some(8);
        raft.lagging_log_bytes = Some(LAGGING_LOG_BYTES);
        raft.keep_leader();
    })?;
    let cluster = Cluster::start_bootstrapped(plan, RTT).await?;
    let market = Market::set_up(&cluster.officers()?, 20, 10_000_000, 1_000_000_000_000).await?;
    cluster.registry()?.open_day(open_day(DATE)).await?;
    Ok((cluster, market))
}

async fn counters(cluster: &Cluster, node: u64) -> anyhow::Result<Counters> {
    cluster.status(node).await?.counters.context("a node without counters")
}

/// How much a node writes in a second while much is written.
async fn written_per_s(cluster: &Cluster, node: u64) -> anyhow::Result<u64> {
    let written = async |bytes: u64| {
        eventually("the load", DEADLINE, || async {
            let written = counters(cluster, node).await?.log_appended_bytes;
            Ok((written >= bytes).then_some(written))
        })
        .await
    };
    let before = written(counters(cluster, node).await?.log_appended_bytes + 1).await?;
    let began = Instant::now();
    let bytes = written(before + LAGGING_LOG_BYTES).await? - before;
    let took_ms = u64::try_from(began.elapsed().as_millis())?.max(1);
    Ok(bytes * 1_000 / took_ms)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_behind_a_narrow_line_gets_a_snapshot_and_the_log_stays_within_its_bound()
-> anyhow::Result<()> {
    let (cluster, market) = start().await?;
    let leader = cluster.leader().await?;
    let other_city = if leader.city == "wuhan" { "shanghai" } else { "wuhan" };
    let (leader, slow) = (leader.node_id, cluster.nodes_in(other_city)[1]);
    let before = counters(&cluster, leader).await?;

    let exchange = cluster.exchange()?;
    let chunks = market.each_chunk(DATE, 1, TRADES, CHUNK_TRADES)?;
    let options = SubmitOptions::default();
    let load = exchange.submit_trades(DATE, chunks, &options, |_| {});
    let left_behind = async {
        // So little that it lacks what the very next snapshot has.
        let narrow = written_per_s(&cluster, leader).await? / 10;
        cluster.links()?.apply_all(&Command::bandwidth(leader, slow, narrow));
        eventually("the log that the node lacks to be purged", DEADLINE, || async {
            // In this order: by the second answer the node may have more, not less.
            let purged = cluster.status(leader).await?.purged_log_index;
            Ok((cluster.status(slow).await?.last_log_index < purged).then_some(()))
        })
        .await?;
        // What was sent before is still on the line, and would bring it all once that is wide.
        let sent = cluster.status(leader).await?.last_log_index;
        eventually("more to be purged than the line holds", DEADLINE, || async {
            Ok((cluster.status(leader).await?.purged_log_index > sent).then_some(()))
        })
        .await
    };
    tokio::select! {
        loaded = load => bail!("the log was kept to the end of the load: {:?}", loaded.err()),
        left_behind = left_behind => left_behind?,
    }
    eventually("the leader's log to be within its bound", DEADLINE, || async {
        let status = cluster.status(leader).await?;
        let now = status.counters.context("a leader without counters")?;
        let entries = now.log_appended_entries - before.log_appended_entries;
        let entry_bytes = (now.log_appended_bytes - before.log_appended_bytes) / entries.max(1);
        let kept_bytes = (status.last_log_index - status.purged_log_index) * entry_bytes;
        anyhow::ensure!(kept_bytes <= 2 * LAGGING_LOG_BYTES, "{kept_bytes} bytes are kept");
        Ok(Some(()))
    })
    .await?;

    cluster.links()?.apply(&Command::heal_all());
    let last = cluster.status(leader).await?.last_log_index;
    let caught_up = cluster.applied(slow, last, DEADLINE).await?;
    assert!(caught_up.counters.context("counters")?.snapshots_installed > 0);
    cluster.agreed_state(DEADLINE).await?;
    Ok(())
}
