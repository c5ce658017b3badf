//! A node whose clock is wrong does not lead.

use std::time::Duration;

use registry_chaos_tests::beijing;
use registry_chaos_tests::cluster::{Cluster, Layout};
use registry_chaos_tests::machine::Machine;
use registry_chaos_tests::wait::eventually;

use super::{DEADLINE, interrupted_for_less_than, nobody_noticed, probes, some_more, start, stop};

/// As far as a leader's clock may run ahead of most others.
const LIMIT_MS: i64 = 10_000;

async fn no_ledger_is_ahead(cluster: &Cluster) -> anyhow::Result<()> {
    let latest = beijing::now().0 + LIMIT_MS;
    for status in cluster.all_statuses().await? {
        assert!(status.ledger_time_ms <= latest, "{} is ahead", status.node_name);
    }
    cluster.agreed_state(DEADLINE).await?;
    Ok(())
}

/// A node is made to lead in spite of its clock.
async fn made_to_lead(cluster: &Cluster, node_id: u64) -> anyhow::Result<()> {
    let operator = cluster.operator()?;
    let moved = eventually("the leadership to move there", DEADLINE, || async {
        // Refused while it has not caught up.
        Ok(Some(operator.hand_over("", node_id).await?))
    });
    assert_eq!(cluster.with_logs(moved.await)?.to_node_id, node_id);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_whose_clock_runs_ahead_transfers_leadership_and_moves_no_ledger_time()
-> anyhow::Result<()> {
    let mut cluster = start("clock-ahead", Layout::DualCity, &[]).await?;
    let leader = cluster.leader().await?;
    let followers = cluster.node_ids().into_iter().filter(|id| *id != leader.node_id);
    let wrong = followers.max().expect("six nodes");
    cluster.relaunch_with(wrong, &["--clock-offset-ms", "60000"]).await?;
    cluster.await_alarm_text(wrong, "ms ahead of a majority").await?;
    let (working, machine) = (probes(&cluster)?, Machine::watch(&cluster)?);
    some_more(&working).await?;

    let before = cluster.leader().await?.term;
    made_to_lead(&cluster, wrong).await?;
    cluster
        .leader_when("another leader", |next| next.node_id != wrong && next.term > before)
        .await?;
    let logs = stop(working).await?;
    interrupted_for_less_than(Duration::from_secs(5), &logs, &machine.stalls(&cluster));
    nobody_noticed(&cluster, &logs).await?;
    no_ledger_is_ahead(&cluster).await
}

/// All of a city have the same time source: half of all clocks agree with the wrong one.
#[tokio::test(flavor = "multi_thread")]
async fn a_city_whose_clocks_run_ahead_leads_no_more() -> anyhow::Result<()> {
    let mut cluster = start("city-ahead", Layout::DualCity, &[]).await?;
    let wrong = cluster.nodes_in("shanghai");
    for node_id in wrong.iter().copied() {
        cluster.relaunch_with(node_id, &["--clock-offset-ms", "60000"]).await?;
    }
    // The other city is behind, but only half of the voters say so.
    cluster.await_alarm(cluster.nodes_in("wuhan")[0], "CITY_CLOCKS_DIFFER").await?;
    let working = probes(&cluster)?;
    for node_id in wrong.iter().copied() {
        some_more(&working).await?;
        if !wrong.contains(&cluster.leader().await?.node_id) {
            // It has neighbours that would lead, too.
            made_to_lead(&cluster, node_id).await?;
        }
        cluster.leader_when("a leader in wuhan", |leader| !wrong.contains(&leader.node_id)).await?;
    }
    let logs = stop(working).await?;
    nobody_noticed(&cluster, &logs).await?;
    no_ledger_is_ahead(&cluster).await
}

/// Nothing that is recorded is wrong by it, so nothing stops; but what ends by time would end
/// ten minutes late.
#[tokio::test(flavor = "multi_thread")]
async fn a_leader_whose_clock_runs_behind_transfers_leadership() -> anyhow::Result<()> {
    let mut cluster = start("clock-behind", Layout::DualCity, &[]).await?;
    let leader = cluster.leader().await?;
    let followers = cluster.node_ids().into_iter().filter(|id| *id != leader.node_id);
    let wrong = followers.max().expect("six nodes");
    cluster.relaunch_with(wrong, &["--clock-offset-ms", "-600000"]).await?;
    cluster.await_alarm(wrong, "CLOCK_BEHIND").await?;
    let working = probes(&cluster)?;
    some_more(&working).await?;

    let before = cluster.leader().await?.term;
    made_to_lead(&cluster, wrong).await?;
    cluster
        .leader_when("another leader", |next| next.node_id != wrong && next.term > before + 1)
        .await?;
    let logs = stop(working).await?;
    nobody_noticed(&cluster, &logs).await?;
    no_ledger_is_ahead(&cluster).await
}
