//! A bootstrap and a failover find a running member, even if one connection to it does not work.

use std::time::Duration;

use registry_chaos_tests::cluster::{Cluster, Layout};
use registry_chaos_tests::link::Command;
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;

use super::{DEADLINE, RTT, start_steady};

/// A failover waits 1.5 s for a member. That allows one round trip of this length, but not the
/// three round trips of a request over a new connection.
const SLOW_RTT: Duration = Duration::from_millis(600);

/// Closes Wuhan's ends of all connections without notifying Shanghai, as a tunnel does when Wuhan's
/// nodes restart.
fn close_connections_silently(cluster: &Cluster) -> anyhow::Result<()> {
    let fault = Command::HalfOpen { closed: "wuhan".into(), unaware: "shanghai".into() };
    assert!(cluster.links()?.apply(&fault) > 0);
    Ok(())
}

/// Runs the check with which node 11 would refuse to fail over from Wuhan.
async fn failover_finds_wuhan(cluster: &Cluster) -> anyhow::Result<Option<()>> {
    let reply = cluster.operator()?.inspect(&cluster.endpoint(11)?, "wuhan").await?;
    Ok((reply.answering == ["wh-1", "wh-2", "wh-3"]).then_some(()))
}

#[tokio::test(flavor = "multi_thread")]
async fn a_failover_finds_a_running_city_behind_dead_connections_or_a_slow_link()
-> anyhow::Result<()> {
    let cluster = start_steady("failover-probes", Layout::DualCity).await?;
    // A busy machine can miss the probe's timeout, so each attempt injects the fault again.
    eventually("Wuhan to be found over new connections", DEADLINE, || async {
        cluster.links()?.heal();
        eventually("Wuhan to respond", DEADLINE, || failover_finds_wuhan(&cluster)).await?;
        close_connections_silently(&cluster)?;
        failover_finds_wuhan(&cluster).await
    })
    .await?;

    cluster.links()?.heal();
    cluster.links()?.apply_all(&Command::rtt("shanghai", "wuhan", SLOW_RTT));
    eventually("Wuhan to be found over a slow link", DEADLINE, || failover_finds_wuhan(&cluster))
        .await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_bootstrap_finds_running_members_behind_dead_connections() -> anyhow::Result<()> {
    let plan = scratch::plan("bootstrap-probes", Layout::DualCity, |_| {})?;
    let cluster = Cluster::start(plan, RTT).await?;
    eventually("node 11 to connect to all other members", DEADLINE, || async {
        let links = cluster.operator()?.diagnose(&cluster.endpoint(11)?, false).await?.links;
        Ok((links.iter().filter(|link| link.failure.is_empty()).count() == 5).then_some(()))
    })
    .await?;

    close_connections_silently(&cluster)?;
    let voter_sets = cluster.bootstrap().await?.voter_sets;
    let voters: Vec<_> = voter_sets.into_iter().map(|set| set.node_ids).collect();
    assert_eq!(voters, [[11, 12, 13], [21, 22, 23]]);
    Ok(())
}
