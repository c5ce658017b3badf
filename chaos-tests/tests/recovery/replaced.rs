//! A node whose place was given away is needed until it votes no more.

use std::time::Duration;

use registry_chaos_tests::cluster::{Cluster, RaftSection};
use registry_client::proto::{GetStatusReply, OpenBankRequest, SeatNodeRequest};

use super::{DEADLINE, lose, recovery_report, start_with};

const SPARE: (u64, &str, &str) = (24, "wh-4", "wuhan");

/// The leader stands in Shanghai, and `wh-4` has the log.
async fn with_newcomer(name: &str) -> anyhow::Result<Cluster> {
    let mut cluster = start_with(name, &[SPARE], RaftSection::keep_leader).await?;
    cluster.restart(24).await?;
    cluster.admit(24, "wuhan").await?;
    let leader = cluster.led_from("shanghai").await?;
    cluster.applied(24, leader.applied_log_index, DEADLINE).await?;
    Ok(cluster)
}

/// Decided, and not carried out yet: the command line would wait for that.
async fn promote_in_place_of_23(cluster: &Cluster) -> anyhow::Result<()> {
    let seat = SeatNodeRequest { node_id: 24, replaces_node_id: 23, ..Default::default() };
    cluster.operator()?.seat_node(seat).await?;
    Ok(())
}

async fn knows_of_the_change(cluster: &Cluster, id: u64) -> anyhow::Result<()> {
    let is_changing = |status: &GetStatusReply| {
        status.topology.as_ref().is_some_and(|it| it.commanded != it.in_force)
    };
    cluster.status_when(id, "a node to know of the change", is_changing).await.map(drop)
}

async fn write(cluster: &Cluster) -> anyhow::Result<()> {
    cluster.registryctl("operator-1", ["failover", "prefer", "--anywhere"]).await?;
    Ok(())
}

async fn voters_of_wuhan(cluster: &Cluster, wanted: &[u64]) -> anyhow::Result<()> {
    let has_voters = |leader: &GetStatusReply| {
        leader.topology.iter().flat_map(|it| &it.in_force).any(|set| set.node_ids == wanted)
    };
    cluster.leader_when("the voters of Wuhan", has_voters).await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_promotion_beside_a_dead_node_stops_nothing() -> anyhow::Result<()> {
    let mut cluster = with_newcomer("seat-beside-dead").await?;
    cluster.kill(22)?;
    promote_in_place_of_23(&cluster).await?;
    // Nor when a new leader must be elected meanwhile.
    let leader = cluster.leader().await?.node_id;
    cluster.kill(leader)?;
    write(&cluster).await?;
    voters_of_wuhan(&cluster, &[21, 22, 24]).await?;
    write(&cluster).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_in_force_is_not_wiped_and_may_be_the_one_that_goes_on() -> anyhow::Result<()> {
    let mut cluster = with_newcomer("replaced-goes-on").await?;
    promote_in_place_of_23(&cluster).await?;
    // Known everywhere, and not carried out: a new voter must have answered for two seconds,
    // and this one stands still long before.
    knows_of_the_change(&cluster, 24).await?;
    cluster.pause(24)?;
    for id in [21, 22, 23] {
        knows_of_the_change(&cluster, id).await?;
    }
    let endpoint = cluster.endpoint(23)?;
    let last = cluster.status(23).await?.last_log_index;
    let registry = cluster.registry()?.with_timeout(Duration::from_secs(1));
    cluster.kill_each(&[21, 22, 24])?;
    // What only the leader and wh-3 get.
    let bank = OpenBankRequest {
        request_id: registry_client::new_request_id()?,
        bank_id: 777,
        name: "never acknowledged".to_owned(),
    };
    registry.open_bank(bank).await.expect_err("Wuhan has no majority");
    cluster.status_when(23, "wh-3 to get more entries", |it| it.last_log_index > last).await?;
    let wipe = ["failover", "wipe", "--node", "wh-3", "--endpoints", &endpoint];
    let refused = cluster.registryctl_alone("operator-1", wipe).await.expect_err("it votes");
    assert!(refused.to_string().contains("NOT_WIPED"), "{refused}");
    lose(&mut cluster, "shanghai")?;
    cluster.restart_each(&[21, 22, 24]).await?;
    let told = recovery_report(&cluster, "shanghai", &[]).await?;
    assert_eq!(told["chosen_node_id"], 23, "{told}");
    voters_of_wuhan(&cluster, &[21, 22, 24]).await?;
    cluster.with_logs(write(&cluster).await)?;
    cluster.registryctl("auditor-1", ["audit"]).await?;
    Ok(())
}
