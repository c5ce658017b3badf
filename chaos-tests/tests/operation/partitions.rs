//! Links inside the cities too: any nodes can be parted, and what still has a
//! majority of both cities goes on.

use std::time::Duration;

use registry_chaos_tests::cluster::{Cluster, Layout};
use registry_chaos_tests::link::{Command, Isolation};
use registry_chaos_tests::machine::Machine;
use registry_chaos_tests::market::Market;
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;

use super::{DEADLINE, RTT, interrupted_for_less_than, probes, some_more, stop};

async fn start(name: &str) -> anyhow::Result<Cluster> {
    let plan = scratch::plan(name, Layout::DualCity, |_| {})?;
    let cluster = Cluster::start_bootstrapped(plan.linked_within_cities()?, RTT).await?;
    assert_eq!(cluster.links()?.routes().count(), 30);
    Ok(cluster)
}

/// Waits until these nodes name one of themselves as leader.
async fn leader_among(cluster: &Cluster, nodes: &[u64]) -> anyhow::Result<u64> {
    let named = eventually("a leader that these nodes name", DEADLINE, || async {
        let statuses = cluster.statuses(0).await?;
        let seen = statuses.iter().filter(|status| nodes.contains(&status.node_id));
        let mut leaders: Vec<u64> = seen.map(|status| status.leader_id).collect();
        leaders.dedup();
        Ok(match leaders[..] {
            [leader] if nodes.contains(&leader) => Some(leader),
            _ => None,
        })
    });
    named.await
}

#[tokio::test(flavor = "multi_thread")]
async fn an_isolated_leader_is_replaced_and_follows_when_healed() -> anyhow::Result<()> {
    let cluster = start("partition-leader").await?;
    let (links, all) = (cluster.links()?, cluster.node_ids());
    for way in [Isolation::Out, Isolation::Both] {
        let isolated = leader_among(&cluster, &all).await?;
        let rest: Vec<u64> = all.iter().copied().filter(|id| *id != isolated).collect();
        let (before, faults) = (links.report(), Command::isolate(isolated, way));
        links.apply_all(&faults);
        leader_among(&cluster, &rest).await?;
        for fault in &faults {
            assert!(fault.bites(&before, &links.report()) > 0, "{fault:?} never bit");
        }
        links.heal();
    }
    leader_among(&cluster, &all).await?;
    Market::set_up(&cluster.officers()?, 4, 1_000, 1_000).await?;
    cluster.agreed_state(DEADLINE).await?;
    Ok(())
}

/// One node is down and another does not reach the other city: only the third of them still
/// has a majority of both. The nodes of the preferred city look ready, and cannot win.
#[tokio::test(flavor = "multi_thread")]
async fn the_only_node_that_can_lead_is_left_in_peace() -> anyhow::Result<()> {
    let mut cluster = start("partition-preferred").await?;
    Market::set_up(&cluster.officers()?, 2, 100, 0).await?;
    let (near, far) = (cluster.nodes_in("shanghai"), cluster.nodes_in("wuhan"));
    cluster.registryctl("operator-1", ["failover", "prefer", "--city", "wuhan"]).await?;
    cluster.stop(near[2]).await?;
    cluster.links()?.apply_all(&Command::partition(&[near[1]][..], &far[..]));
    leader_among(&cluster, &near[..1]).await?;

    let (working, machine) = (probes(&cluster)?, Machine::watch(&cluster)?);
    some_more(&working).await?;
    let before = cluster.leader().await?.term;
    // It tries once to transfer the leadership, and is elected again.
    cluster.leader_when("another term", |leader| leader.term > before).await?;
    leader_among(&cluster, &near[..1]).await?;
    let logs = stop(working).await?;
    interrupted_for_less_than(Duration::from_secs(5), &logs, &machine.stalls(&cluster));
    cluster.links()?.heal();
    leader_among(&cluster, &far).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_that_one_half_does_not_hear_commits_over_the_bridge() -> anyhow::Result<()> {
    let cluster = start("partition-bridge").await?;
    let leader = cluster.leader().await?;
    let near: Vec<u64> =
        cluster.nodes_in(&leader.city).into_iter().filter(|id| *id != leader.node_id).collect();
    let other_city = if leader.city == "wuhan" { "shanghai" } else { "wuhan" };
    let far = cluster.nodes_in(other_city);
    // One node of each city, `near[0]` and `far[0]`, is in neither half.
    let faults = Command::partition(&[leader.node_id, far[1]][..], &[near[1], far[2]][..]);
    let links = cluster.links()?;
    let before = links.report();
    links.apply_all(&faults);
    Market::set_up(&cluster.officers()?, 4, 1_000, 1_000).await?;
    eventually("the partition to bite both ways", DEADLINE, || async {
        let after = links.report();
        Ok(faults.iter().all(|fault| fault.bites(&before, &after) > 0).then_some(()))
    })
    .await?;
    links.heal();
    assert_eq!(cluster.held_states(DEADLINE).await?.len(), 6);
    cluster.agreed_state(DEADLINE).await?;
    Ok(())
}
