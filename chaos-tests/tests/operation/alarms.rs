//! What the nodes tell a person to look at.

use registry_chaos_tests::cluster::{Cluster, Layout};
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;

use super::{DEADLINE, RTT, record, start, voters};

/// Waits until the leader has an alarm like that, or none.
async fn alarmed(cluster: &Cluster, with: &str, wanted: bool) -> anyhow::Result<String> {
    let operator = cluster.operator()?;
    let found = eventually(with, DEADLINE, || async {
        let leader = cluster.leader().await?.node_id;
        let alarms = operator.status(&cluster.endpoint(leader)?, 0).await?.alarms;
        let found = alarms.into_iter().find(|alarm| alarm.contains(with));
        Ok((found.is_some() == wanted).then(|| found.unwrap_or_default()))
    });
    cluster.with_logs(found.await)
}

#[tokio::test(flavor = "multi_thread")]
async fn cities_too_far_apart_for_the_heartbeat_are_told() -> anyhow::Result<()> {
    let plan = scratch::plan("far-apart", Layout::DualCity, |raft| {
        raft.heartbeat_interval_ms = Some(10);
    })?;
    let cluster = Cluster::start_bootstrapped(plan, RTT).await?;
    let told = alarmed(&cluster, "heartbeats time out after 10 ms", true).await?;
    assert!(told.contains("raise raft.heartbeat_interval_ms"), "{told}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_return_that_waits_says_for_whom() -> anyhow::Result<()> {
    let mut cluster = start("return-waits", Layout::DualCity, &[]).await?;
    let leave = ["failover", "leave", "--city", "shanghai", "--document", "change 7"];
    cluster.by_two_operators(&leave).await?;
    record(&cluster, "wuhan alone", |topology| voters(topology) == [[21, 22, 23]]).await?;
    for id in [11, 12] {
        cluster.stop(id).await?;
    }
    let back = ["failover", "return", "--city", "shanghai", "--document", "change 7 is done"];
    cluster.by_two_operators(&back).await?;
    let told = alarmed(&cluster, "do not respond: sh-1 (node 11), sh-2 (node 12)", true).await?;
    assert!(told.contains("when a majority of its nodes has caught up"), "{told}");
    cluster.restart(11).await?;
    record(&cluster, "both cities", |topology| topology.one_city.is_none()).await?;
    alarmed(&cluster, "do not respond", false).await?;

    // Two of three are enough, but another one must not be lost.
    let told = alarmed(&cluster, "voters are unreachable: sh-2 (node 12);", true).await?;
    assert!(told.contains("start or replace them"), "{told}");
    cluster.restart(12).await?;
    alarmed(&cluster, "voters are unreachable", false).await?;
    Ok(())
}

/// Waits until the leader has such an alarm and what it says names the node; or until it
/// has none.
async fn coded(cluster: &Cluster, code: &str, named: Option<&str>) -> anyhow::Result<()> {
    let operator = cluster.operator()?;
    let what = format!("{code}: {named:?}");
    let found = eventually(&what, DEADLINE, || async {
        let leader = cluster.leader().await?.node_id;
        let alarms = operator.status(&cluster.endpoint(leader)?, 0).await?.alarm_list;
        let found = alarms.into_iter().find(|alarm| alarm.code == code);
        Ok(match (found, named) {
            (None, None) => Some(()),
            (Some(alarm), Some(name)) => alarm.text.contains(name).then_some(()),
            _ => None,
        })
    });
    cluster.with_logs(found.await)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_voter_that_was_told_to_stop_is_told_apart_from_one_that_died() -> anyhow::Result<()> {
    let mut cluster = start("stopped-or-dead", Layout::DualCity, &[]).await?;
    let leader = cluster.leader().await?.node_id;
    let follower = |city: &str| {
        let nodes = cluster.nodes_in(city);
        nodes.into_iter().find(|id| *id != leader).expect("only one leads")
    };
    let (stopped, dead) = (follower("shanghai"), follower("wuhan"));
    let named = |id: u64| format!("(node {id})");
    cluster.stop(stopped).await?;
    cluster.kill(dead)?;
    coded(&cluster, "MEMBER_STOPPED", Some(&named(stopped))).await?;
    coded(&cluster, "MEMBER_UNREACHABLE", Some(&named(dead))).await?;

    // Once it was back, its death is one.
    cluster.restart(stopped).await?;
    coded(&cluster, "MEMBER_STOPPED", None).await?;
    cluster.kill(stopped)?;
    coded(&cluster, "MEMBER_UNREACHABLE", Some(&named(stopped))).await?;
    for id in [stopped, dead] {
        cluster.restart(id).await?;
    }
    coded(&cluster, "MEMBER_UNREACHABLE", None).await
}
