//! What the nodes tell a person to look at.

use registry_chaos_tests::cluster::{Cluster, Layout};
use registry_chaos_tests::scratch;
use registry_client::proto::GetStatusReply;

use super::{RTT, record, start, voters};

/// Waits until the leader has an alarm that contains `text`, or no such alarm if `wanted` is false.
/// Returns that alarm's whole text.
async fn await_alarm_text(cluster: &Cluster, text: &str, wanted: bool) -> anyhow::Result<String> {
    let find = |status: &GetStatusReply| status.alarms.iter().find(|it| it.contains(text)).cloned();
    let leader = cluster.leader_when(text, |leader| find(leader).is_some() == wanted).await?;
    Ok(find(&leader).unwrap_or_default())
}

#[tokio::test(flavor = "multi_thread")]
async fn cities_too_far_apart_for_the_heartbeat_are_told() -> anyhow::Result<()> {
    let plan = scratch::plan("far-apart", Layout::DualCity, |raft| {
        raft.heartbeat_interval_ms = Some(10);
    })?;
    let cluster = Cluster::start_bootstrapped(plan, RTT).await?;
    let told = await_alarm_text(&cluster, "heartbeats time out after 10 ms", true).await?;
    assert!(told.contains("raise raft.heartbeat_interval_ms"), "{told}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_return_that_waits_says_for_whom() -> anyhow::Result<()> {
    let mut cluster = start("return-waits", Layout::DualCity, &[]).await?;
    let leave = ["failover", "leave", "--city", "shanghai", "--document", "change 7"];
    cluster.by_two_operators(&leave).await?;
    record(&cluster, "wuhan alone", |topology| voters(topology) == [[21, 22, 23]]).await?;
    cluster.stop_each(&[11, 12]).await?;
    let back = ["failover", "return", "--city", "shanghai", "--document", "change 7 is done"];
    cluster.by_two_operators(&back).await?;
    let told =
        await_alarm_text(&cluster, "do not respond: sh-1 (node 11), sh-2 (node 12)", true).await?;
    assert!(told.contains("when a majority of its nodes has caught up"), "{told}");
    cluster.restart(11).await?;
    record(&cluster, "both cities", |topology| topology.one_city.is_none()).await?;
    await_alarm_text(&cluster, "do not respond", false).await?;

    // Two of three are enough, but another one must not be lost.
    let told = await_alarm_text(&cluster, "voters are unreachable: sh-2 (node 12);", true).await?;
    assert!(told.contains("start or replace them"), "{told}");
    cluster.restart(12).await?;
    await_alarm_text(&cluster, "voters are unreachable", false).await?;
    Ok(())
}

/// Waits until the leader's alarm with this code names the node. For `None`, waits until the leader
/// has no such alarm.
async fn await_alarm_code(
    cluster: &Cluster,
    code: &str,
    named: Option<&str>,
) -> anyhow::Result<()> {
    let is_wanted = |leader: &GetStatusReply| {
        let found = leader.alarm_list.iter().find(|alarm| alarm.code == code);
        match named {
            Some(name) => found.is_some_and(|alarm| alarm.text.contains(name)),
            None => found.is_none(),
        }
    };
    cluster.leader_when(&format!("{code}: {named:?}"), is_wanted).await.map(drop)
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
    await_alarm_code(&cluster, "MEMBER_STOPPED", Some(&named(stopped))).await?;
    await_alarm_code(&cluster, "MEMBER_UNREACHABLE", Some(&named(dead))).await?;

    // Once it was back, its death is one.
    cluster.restart(stopped).await?;
    await_alarm_code(&cluster, "MEMBER_STOPPED", None).await?;
    cluster.kill(stopped)?;
    await_alarm_code(&cluster, "MEMBER_UNREACHABLE", Some(&named(stopped))).await?;
    cluster.restart_each(&[stopped, dead]).await?;
    await_alarm_code(&cluster, "MEMBER_UNREACHABLE", None).await
}
