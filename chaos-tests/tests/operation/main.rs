//! Operators move the leader, nodes and whole cities while the registry works,
//! and nobody outside notices: no request fails, nothing acknowledged is lost. Nodes
//! die, are cut off, come back and catch up.

mod ageing;
mod alarms;
mod bad_link;
mod bootstrap;
mod certificates;
mod city_cut_off;
mod clock;
mod clock_step;
mod doctor;
mod elections;
mod leader_kill;
mod leader_restart;
mod limits;
mod maintenance;
mod member_probes;
mod membership;
mod metrics;
mod mistaken_start;
mod node_cut_off;
mod nodes;
mod organisation_ca;
mod partitions;
mod refused;
mod restart_catch_up;
mod resuming;
mod revocation;
mod rolling;
mod serving;
mod slow_member;
mod switchover;
mod twins;
mod witnessed;

use std::time::Duration;

use registry_chaos_tests::cluster::{Cluster, Layout, RaftSection};
use registry_chaos_tests::market::{Market, enter_calendar};
use registry_chaos_tests::probe::ProbeSettings;
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;
use registry_client::proto::{GetStatusReply, Topology};
use registry_cluster::probe::{Probe, ProbeLog, Stalls};

const DEADLINE: Duration = Duration::from_secs(60);
const RTT: Duration = Duration::from_millis(12);
/// A call that takes longer has failed.
const PATIENCE: Duration = Duration::from_secs(30);

/// A cluster with firms, one for each city's probe.
async fn start(
    name: &str,
    layout: Layout,
    spares: &[(u64, &str, &str)],
) -> anyhow::Result<Cluster> {
    start_with(name, layout, spares, |_| {}).await
}

/// The same on a machine that may be busy with other things: nobody loses the lead by it.
async fn start_steady(name: &str, layout: Layout) -> anyhow::Result<Cluster> {
    start_with(name, layout, &[], RaftSection::keep_leader).await
}

async fn start_with(
    name: &str,
    layout: Layout,
    spares: &[(u64, &str, &str)],
    adjust: impl Fn(&mut RaftSection),
) -> anyhow::Result<Cluster> {
    let plan = scratch::plan(name, layout, adjust)?.with_spares(spares)?;
    let cluster = Cluster::start(plan, RTT).await?;
    cluster.bootstrap().await?;
    cluster.leader().await?;
    Market::set_up(&cluster.officers()?, 2, 100, 0).await?;
    enter_calendar(&cluster.officers()?).await?;
    Ok(cluster)
}

/// Waits until every node that runs has the voters as commanded and nothing to complain of:
/// each learns that a change is over in its own time.
async fn all_are_well(cluster: &Cluster) -> anyhow::Result<()> {
    let nodes = cluster.running().count();
    let found = eventually("every node to be well", DEADLINE, || async {
        let statuses = cluster.statuses(0).await?;
        anyhow::ensure!(statuses.len() == nodes, "{} of {nodes} answer", statuses.len());
        for GetStatusReply { node_name, alarms, membership_as_layout, .. } in &statuses {
            let is_well = *membership_as_layout && alarms.is_empty();
            anyhow::ensure!(is_well, "{node_name}: {alarms:?}");
        }
        Ok(Some(()))
    });
    cluster.with_logs(found.await)
}

/// Probes in both cities, each asking its own city first.
fn probes(cluster: &Cluster) -> anyhow::Result<Vec<Probe>> {
    let each = [("shanghai", "wuhan", 1), ("wuhan", "shanghai", 2)];
    let probes = each.map(|(near, far, account_id)| {
        let nodes = [cluster.nodes_in(near), cluster.nodes_in(far)].concat();
        let settings = ProbeSettings { nodes, account_id, call_timeout: PATIENCE };
        cluster.probe(&format!("probe-{near}"), &settings)
    });
    probes.into_iter().collect()
}

/// Both have written some more.
async fn some_more(probes: &[Probe]) -> anyhow::Result<()> {
    for probe in probes {
        assert!(probe.more(10, DEADLINE).await, "no ten writes more in {DEADLINE:?}");
    }
    Ok(())
}

async fn stop(probes: Vec<Probe>) -> anyhow::Result<Vec<ProbeLog>> {
    some_more(&probes).await?;
    let mut logs = Vec::new();
    for probe in probes {
        logs.push(probe.stop().await.expect("a probe's task ends"));
    }
    Ok(logs)
}

/// No request failed, and everything acknowledged is there.
async fn nobody_noticed(cluster: &Cluster, logs: &[ProbeLog]) -> anyhow::Result<()> {
    for log in logs {
        assert!(log.failures().is_empty(), "{}: {:?}", log.name, log.failures());
        assert!(log.acknowledged() >= 10, "{}: {} writes", log.name, log.acknowledged());
        cluster.has_everything_of(log).await?;
    }
    Ok(())
}

/// No caller waited so long for the registry. Times in which the machine itself stood still are
/// told, and tell nothing of it.
fn interrupted_for_less_than(limit: Duration, logs: &[ProbeLog], stalls: &Stalls) {
    for log in logs {
        let whole = log.longest_gap_within(log.began, log.ended);
        let undisturbed = log.undisturbed_gap_within(log.began, log.ended, stalls);
        let told = format!("{}: no answer for {whole:?}, {undisturbed:?} without stalls", log.name);
        eprintln!("{told}");
        assert!(undisturbed < limit, "{told}; less than {limit:?} are allowed");
    }
}

/// Waits until the ledger's record, as the leader has it, is as wanted.
async fn record(
    cluster: &Cluster,
    what: &str,
    wanted: impl Fn(&Topology) -> bool,
) -> anyhow::Result<Topology> {
    let operator = cluster.operator()?;
    let found = eventually(what, DEADLINE, || async {
        let leader = cluster.leader().await?.node_id;
        let status: GetStatusReply = operator.status(&cluster.endpoint(leader)?, 0).await?;
        let mut topology = status.topology;
        // Each tells the way that it goes itself, and another may lead the next time.
        for node in topology.iter_mut().flat_map(|topology| &mut topology.nodes) {
            node.peer_address.clear();
        }
        Ok(topology.filter(|topology| wanted(topology)))
    });
    cluster.with_logs(found.await)
}

fn voters(topology: &Topology) -> Vec<Vec<u64>> {
    topology.in_force.iter().map(|set| set.node_ids.clone()).collect()
}
