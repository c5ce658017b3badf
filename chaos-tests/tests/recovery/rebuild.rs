//! `failover rebuild` brings a city back on its own machines, however often it is interrupted.

use anyhow::Result;
use registry_chaos_tests::cluster::{Cluster, Layout};
use registry_chaos_tests::market::Market;
use registry_chaos_tests::scratch;

use super::{DEADLINE, RTT, lose, probe, recover};

/// Runs `failover COMMAND` for shanghai, and returns its output or its complaint.
pub(super) async fn run(
    cluster: &Cluster,
    user: &str,
    command: &str,
    more: &[&str],
) -> Result<String, String> {
    let arguments = [&["failover", command, "--city", "shanghai"], more].concat();
    cluster.registryctl(user, arguments).await.map_err(|error| error.to_string())
}

#[track_caller]
fn assert_refused(outcome: Result<String, String>, cause: &str) {
    assert!(outcome.as_ref().is_err_and(|text| text.contains(cause)), "{cause}: {outcome:?}");
}

/// Replaces the node on each machine by an empty node with a new id, and starts that node.
pub(super) async fn start_new_nodes(cluster: &mut Cluster, machines: &[u64]) -> Result<()> {
    let survivors = cluster.nodes_in("wuhan");
    for machine in machines {
        std::fs::remove_dir_all(cluster.data_dir(*machine)?)?;
        cluster.renew(*machine, &survivors)?;
        cluster.restart(*machine).await?;
    }
    Ok(())
}

/// Starts a market that fails over to Wuhan. Returns the cluster and the machines in Shanghai.
pub(super) async fn after_failover(name: &str) -> Result<(Cluster, Vec<u64>)> {
    let plan = scratch::plan(name, Layout::DualCity, |_| {})?;
    let plan = plan.linked_within_cities()?.renewable(1)?;
    let mut cluster = Cluster::start(plan, RTT).await?;
    cluster.registryctl("operator-1", ["cluster", "bootstrap", "--recovery-city", "wuhan"]).await?;
    Market::set_up(&cluster.officers()?, 2, 100, 0).await?;
    let machines = lose(&mut cluster, "shanghai")?;
    recover(&cluster, "shanghai", &[]).await?;
    Ok((cluster, machines))
}

#[tokio::test(flavor = "multi_thread")]
async fn a_city_returns_on_its_machines_and_can_fail_over_with_the_new_override() -> Result<()> {
    let (mut cluster, machines) = after_failover("rebuild").await?;
    let nodes = machines.iter().map(|id| cluster.endpoint(*id)).collect::<Result<Vec<_>>>()?;
    let file = cluster.path_argument("override.json");
    let rebuild = async |cluster: &Cluster, nodes: &[String], seconds: &str| {
        let nodes = nodes.join(",");
        let more = ["--document", "d", "--out", &file, "--nodes", &nodes, "--timeout", seconds];
        run(cluster, "operator-1", "rebuild", &more).await
    };
    let approve = async |cluster: &Cluster, user: &str, document: &str, seconds: &str| {
        run(cluster, user, "approve-rebuild", &["--document", document, "--timeout", seconds]).await
    };

    cluster.restart(machines[0]).await?;
    assert_refused(rebuild(&cluster, &nodes, "5").await, "is not an empty node");
    cluster.kill(machines[0])?;
    start_new_nodes(&mut cluster, &machines).await?;
    assert_refused(rebuild(&cluster, &nodes[..2], "5").await, "needs 3 nodes, but would have 2");
    assert_refused(approve(&cluster, "operator-2", "d", "1").await, "has not made its proposals");
    assert!(!std::fs::exists(&file)?, "a refused command leaves no secret");

    // The first operator's command ends twice before the approval, and proposes only once.
    let working = probe(&cluster, "wuhan")?;
    let mut waits = 0;
    while waits < 2 {
        let unfinished = rebuild(&cluster, &nodes, "2").await.expect_err("no approval yet");
        assert!(unfinished.contains("the return is not complete"), "{unfinished}");
        waits += usize::from(unfinished.contains("approve-rebuild"));
    }
    let other_file = format!("{file}.other");
    for (document, out) in [("e", &file), ("d", &other_file)] {
        let more = ["--document", document, "--out", out];
        assert_refused(run(&cluster, "operator-1", "rebuild", &more).await, "is open for another");
    }
    assert_refused(approve(&cluster, "operator-2", "e", "30").await, "names the document");
    assert_refused(approve(&cluster, "operator-1", "d", "30").await, "SELF_APPROVAL");
    approve(&cluster, "operator-2", "d", "30").await.expect("approved");
    for _ in 0..2 {
        let done = rebuild(&cluster, &nodes, "60").await.expect("complete");
        assert!(done.contains("the override for shanghai is sealed"), "{done}");
    }
    // A repeated approval does not replace the override, which the final failover needs.
    let replace = ["failover", "override", "--city", "shanghai", "--document", "d", "--out"];
    cluster.registryctl("operator-1", [&replace[..], &[&other_file]].concat()).await?;
    approve(&cluster, "operator-2", "d", "30").await.expect("a repetition is harmless");
    let log = working.stop().await.expect("the probe's task ends");
    assert!(log.failures().is_empty(), "{:?}", log.failures());
    cluster.agreed_state(DEADLINE).await?;

    lose(&mut cluster, "wuhan")?;
    let recovered = recover(&cluster, "wuhan", &["--override", &file]).await;
    cluster.with_logs(recovered)?;
    cluster.has_everything_of(&log).await?;
    cluster.registryctl("auditor-1", ["audit"]).await.map(drop)
}
