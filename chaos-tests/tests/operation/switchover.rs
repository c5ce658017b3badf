//! The leader moves to the other city on purpose.

use std::time::Duration;

use registry_chaos_tests::cluster::Layout;
use registry_chaos_tests::machine::Machine;
use registry_chaos_tests::wait::eventually;

use super::{DEADLINE, nobody_noticed, probes, record, some_more, start, start_steady, stop};

/// Switchovers there and back.
const TIMES: usize = 3;

#[tokio::test(flavor = "multi_thread")]
async fn the_leader_moves_to_the_other_city_and_back_and_no_request_fails() -> anyhow::Result<()> {
    let cluster = start_steady("switchover", Layout::DualCity).await?;
    let (machine, mut gaps) = (Machine::watch(&cluster)?, Vec::new());
    for _ in 0..TIMES {
        for _ in 0..2 {
            let from = cluster.leader().await?.city;
            let to = if from == "shanghai" { "wuhan" } else { "shanghai" };
            let probes = probes(&cluster)?;
            some_more(&probes).await?;
            let told =
                cluster.registryctl("operator-1", ["failover", "switchover", "--to", to]).await?;
            let moved = told.lines().find(|line| line.contains("the leader is now node "));
            assert!(moved.is_some_and(|line| line.contains(&format!(" in {to}"))), "{told}");
            assert_eq!(cluster.leader().await?.city, to);
            let logs = stop(probes).await?;
            nobody_noticed(&cluster, &logs).await?;
            let stalls = machine.stalls(&cluster);
            gaps.extend(logs.iter().map(|log| {
                let whole = log.longest_gap_within(log.began, log.ended);
                (log.undisturbed_gap_within(log.began, log.ended, &stalls), whole)
            }));
        }
    }
    gaps.sort_unstable();
    // Each as far as the machine did not stand still, and as it was.
    eprintln!("without an answer for {gaps:?}");
    assert!(gaps[gaps.len() / 2].0 < Duration::from_secs(1), "without an answer for {gaps:?}");
    cluster.agreed_state(DEADLINE).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_leader_comes_back_to_the_preferred_city() -> anyhow::Result<()> {
    let mut cluster = start("preferred-city", Layout::DualCity, &[]).await?;
    cluster.registryctl("operator-1", ["failover", "prefer", "--city", "wuhan"]).await?;
    let first =
        cluster.leader_when("a leader in wuhan", |leader| leader.city == "wuhan").await?.node_id;
    // The next leader may be in Shanghai at first, but the leadership returns to Wuhan.
    cluster.kill(first)?;
    cluster.leader_when("another leader in wuhan", |leader| leader.city == "wuhan").await?;
    cluster.restart(first).await?;
    cluster.registryctl("operator-1", ["failover", "prefer", "--anywhere"]).await?;
    record(&cluster, "no preference", |topology| topology.preferred_city.is_empty()).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_switchover_is_not_begun_when_the_preflight_finds_something() -> anyhow::Result<()> {
    let mut cluster = start_steady("switchover-preflight", Layout::DualCity).await?;
    let switchover = async |cluster: &registry_chaos_tests::cluster::Cluster, to: &str| {
        let arguments = ["failover", "switchover", "--to", to];
        cluster.registryctl("operator-1", arguments).await
    };
    let before = cluster.leader().await?;
    let told = switchover(&cluster, "beijing").await.expect_err("no such city").to_string();
    assert!(
        told.contains("beijing is not a city of this cluster, which has shanghai, wuhan"),
        "{told}"
    );
    let to = if before.city == "shanghai" { "wuhan" } else { "shanghai" };
    let down = cluster.nodes_in(to)[..2].to_vec();
    cluster.kill_each(&down)?;
    let told = switchover(&cluster, to).await.expect_err("no quorum there").to_string();
    assert!(
        told.contains("quorum after the step: 3 of 3 voters respond; 1 of 3 voters respond")
            || told.contains("quorum after the step: 1 of 3 voters respond; 3 of 3 voters respond"),
        "{told}"
    );
    cluster.restart_each(&down).await?;
    let looked = ["failover", "switchover", "--dry-run", "--to", to];
    eventually("the cluster to be well again", DEADLINE, || async {
        Ok(Some(cluster.registryctl("operator-1", looked).await?))
    })
    .await?;
    Ok(())
}
