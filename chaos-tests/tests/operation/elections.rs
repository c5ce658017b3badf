//! A dead or silent leader is replaced early, and neither a reset link nor a stall causes an election.

use std::fs::File;
use std::io::Write as _;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::Context as _;
use registry_chaos_tests::cluster::{Cluster, Layout, RaftSection};
use registry_chaos_tests::link::{Command, Nodes};
use registry_chaos_tests::market::Market;
use registry_chaos_tests::probe::ProbeSettings;
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;
use registry_client::ReadClient;
use registry_client::proto::GetOverviewRequest;
use registry_cluster::probe::Probe;
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_client::HealthClient;

use super::{DEADLINE, RTT, nobody_noticed, probes, some_more, stop};

/// The log message of a node that wins an early pre-vote.
const EARLY_ELECTION: &str = "starting an early election";

/// Sets election timeouts that outlast the test, so that only an early election changes the leader.
fn without_timeouts(raft: &mut RaftSection) {
    raft.election_timeout_min_ms = Some(90_000);
    raft.election_timeout_max_ms = Some(120_000);
}

fn with_a_lease_of_two_seconds(raft: &mut RaftSection) {
    raft.election_timeout_min_ms = Some(1_000);
    raft.election_timeout_max_ms = Some(2_000);
}

/// Starts a cluster in which the links within a city are emulated too.
async fn start(name: &str, layout: Layout, raft: fn(&mut RaftSection)) -> anyhow::Result<Cluster> {
    let plan = scratch::plan(name, layout, raft)?.linked_within_cities()?;
    let cluster = Cluster::start_bootstrapped(plan, RTT).await?;
    Market::set_up(&cluster.officers()?, 2, 100, 0).await?;
    Ok(cluster)
}

/// Kills leaders until an early election has replaced one in the very next term. On a busy machine,
/// two candidates can collide, and the election timeout then decides in a later term.
async fn replaces_a_killed_leader(name: &str, layout: Layout) -> anyhow::Result<()> {
    let mut cluster = start(name, layout, RaftSection::keep_leader).await?;
    let working = probes(&cluster)?;
    for _ in 0..3 {
        some_more(&working).await?;
        let killed = cluster.leader().await?;
        cluster.kill(killed.node_id)?;
        let next = cluster.leader().await?;
        if next.term == killed.term + 1 && cluster.log(next.node_id)?.contains(EARLY_ELECTION) {
            return nobody_noticed(&cluster, &stop(working).await?).await;
        }
        cluster.restart(killed.node_id).await?;
        cluster.applied(killed.node_id, next.last_log_index, DEADLINE).await?;
    }
    cluster.with_logs(Err(anyhow::anyhow!("no early election replaced any of three leaders")))
}

#[tokio::test(flavor = "multi_thread")]
async fn a_killed_leader_is_replaced_before_any_timeout() -> anyhow::Result<()> {
    replaces_a_killed_leader("early-election", Layout::DualCity).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_killed_leader_of_the_witnessed_layout_is_replaced_early_too() -> anyhow::Result<()> {
    replaces_a_killed_leader("early-election-witnessed", Layout::Witnessed).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_silent_leader_is_replaced_before_its_lease_ends() -> anyhow::Result<()> {
    let cluster = start("silent-leader", Layout::DualCity, |raft| {
        without_timeouts(raft);
        raft.election_timeout_min_ms = Some(1_500);
    })
    .await?;
    let silent = cluster.leader().await?;
    // A paused node keeps its connections open, like a machine that has lost power.
    cluster.pause(silent.node_id)?;
    let logs = || cluster.node_ids().into_iter().filter_map(|id| cluster.log(id).ok());
    let elected = eventually("an early election", DEADLINE, || async {
        Ok(logs().any(|log| log.contains(EARLY_ELECTION)).then_some(()))
    });
    cluster.with_logs(elected.await)
}

#[tokio::test(flavor = "multi_thread")]
async fn reset_links_cause_no_election_while_a_citys_majority_hears_the_leader()
-> anyhow::Result<()> {
    let cluster = start("reset-links", Layout::DualCity, without_timeouts).await?;
    let working = probes(&cluster)?;
    let leader = cluster.leader().await?;
    let far = if leader.city == "wuhan" { "shanghai" } else { "wuhan" };
    let mut near = cluster.nodes_in(&leader.city);
    near.retain(|id| *id != leader.node_id);
    let all_but_one = [cluster.nodes_in(far), vec![near[0]]].concat();
    // Each follower in turn, so that an earlier reset would show if it had weakened a lease.
    let groups = [near[0].into(), near[1].into(), far.into(), Nodes::Ids(all_but_one)];
    for other in groups {
        some_more(&working).await?;
        let links = cluster.links()?;
        let before = links.report();
        let reset = Command::Reset { one: leader.node_id.into(), other, refuse_ms: 700 };
        links.apply(&reset);
        eventually("every node to receive entries again", DEADLINE, || async {
            let statuses = cluster.all_statuses().await?;
            let newest = statuses.iter().map(|status| status.last_log_index).max().unwrap_or(0);
            for id in cluster.node_ids() {
                cluster.applied(id, newest + 1, DEADLINE).await?;
            }
            Ok(Some(()))
        })
        .await?;
        assert!(reset.bites(&before, &links.report()) > 0, "no connection was reset");
    }
    nobody_noticed(&cluster, &stop(working).await?).await?;
    for status in cluster.all_statuses().await? {
        assert_eq!(status.term, leader.term, "{}", status.node_name);
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn late_responses_cause_an_election_only_if_they_stay_late() -> anyhow::Result<()> {
    let cluster = start("late-responses", Layout::DualCity, with_a_lease_of_two_seconds).await?;
    let leader = cluster.leader().await?;
    let slow = Command::rtt(leader.node_id, Nodes::All, Duration::from_millis(1_000));
    cluster.links()?.apply_all(&slow);
    // The fault lasts longer than two leases plus an election timeout, but less than five leases.
    tokio::time::sleep(Duration::from_secs(7)).await;
    cluster.links()?.heal();
    assert_eq!(cluster.leader().await?.term, leader.term);

    cluster.links()?.apply_all(&slow);
    eventually("the leader behind a slow link to be replaced", 2 * DEADLINE, || async {
        let statuses = cluster.all_statuses().await?;
        Ok(statuses.iter().any(|status| status.term > leader.term).then_some(()))
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stall_of_the_whole_machine_causes_no_election() -> anyhow::Result<()> {
    let cluster = start("stalled-machine", Layout::DualCity, with_a_lease_of_two_seconds).await?;
    let working = probes(&cluster)?;
    some_more(&working).await?;
    let leader = cluster.leader().await?;
    cluster.pause_each(&cluster.node_ids())?;
    // The fault lasts longer than a lease plus an election timeout.
    tokio::time::sleep(Duration::from_millis(4_500)).await;
    // The leader resumes last, so every follower's timer fires before a heartbeat can arrive.
    let mut ids = cluster.node_ids();
    ids.sort_by_key(|id| *id == leader.node_id);
    cluster.resume_each(&ids)?;
    some_more(&working).await?;
    nobody_noticed(&cluster, &stop(working).await?).await?;
    assert_eq!(cluster.leader().await?.term, leader.term);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stopping_leader_without_a_successor_does_not_wait_for_open_calls() -> anyhow::Result<()>
{
    let mut cluster =
        start("stop-without-successor", Layout::DualCity, RaftSection::keep_leader).await?;
    let leader = cluster.leader().await?.node_id;
    let working = probes(&cluster)?;
    some_more(&working).await?;
    // A load balancer's health watch is a call that never ends.
    let mut health = HealthClient::new(cluster.channel("operator-1", leader).await?);
    let _watch = health.watch(HealthCheckRequest::default()).await?;
    // With this delay every follower counts as unresponsive, as it can on a busy machine.
    cluster.links()?.apply_all(&Command::rtt(leader, Nodes::All, Duration::from_millis(1_400)));
    // A linearizable read needs a whole round trip over the delayed links. After that, no response
    // of a follower is recent any more.
    let reads = ReadClient::new(cluster.connect_to("registry-officer-1", &[leader])?);
    reads.get_overview(GetOverviewRequest { account_id: 1, ..Default::default() }).await?;
    cluster.stop(leader).await?;
    cluster.links()?.heal();
    let log = cluster.log(leader)?;
    assert!(log.contains("stopping as the leader"), "{log}");
    assert!(log.contains("calls were still open after 300ms"), "{log}");
    nobody_noticed(&cluster, &stop(working).await?).await
}

/// Overwrites and syncs a large file until `stop` is set, so that the nodes' fsyncs wait behind it.
fn disturb_disk(path: &Path, stop: &AtomicBool) -> std::io::Result<()> {
    let bytes = vec![7; 64 << 20];
    while !stop.load(Ordering::Relaxed) {
        let mut file = File::create(path)?;
        file.write_all(&bytes)?;
        file.sync_all()?;
        std::thread::sleep(Duration::from_millis(500));
    }
    std::fs::remove_file(path)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "takes an hour: make soak"]
async fn load_and_a_noisy_disk_cause_no_election() -> anyhow::Result<()> {
    let minutes: u64 = std::env::var("MINUTES").map_or(Ok(60), |text| text.parse())?;
    let plan = scratch::plan("soak", Layout::DualCity, |_| {})?;
    let cluster = Cluster::start_bootstrapped(plan, RTT).await?;
    Market::set_up(&cluster.officers()?, 2, 100, 0).await?;
    let first_term = cluster.leader().await?.term;
    let (path, done) = (cluster.plan().work_dir().join("noise"), Arc::new(AtomicBool::new(false)));
    let stop_noise = done.clone();
    let noise = tokio::task::spawn_blocking(move || disturb_disk(&path, &stop_noise));
    let mut writers = Vec::new();
    for number in 0..64 {
        let (nodes, call_timeout) = (cluster.node_ids(), DEADLINE);
        let settings = ProbeSettings { nodes, account_id: 1, call_timeout };
        writers.push(cluster.probe(&format!("writer-{number}"), &settings)?);
    }
    tokio::time::sleep(Duration::from_secs(60 * minutes)).await;
    done.store(true, Ordering::Relaxed);
    noise.await??;
    let logs = futures::future::join_all(writers.into_iter().map(Probe::stop)).await;
    let (mut writes, mut reads, mut failures) = (0, 0, 0);
    for log in logs {
        let log = log.context("a probe panicked")?;
        writes += log.acknowledged();
        reads += log.reads.len();
        failures += log.failures().len();
    }
    let terms = cluster.leader().await?.term - first_term;
    eprintln!(
        "{minutes} minutes: {writes} writes, {reads} reads, {failures} failed, {terms} new terms"
    );
    cluster.agreed_state(DEADLINE).await?;
    cluster.with_logs(if terms == 0 { Ok(()) } else { Err(anyhow::anyhow!("{terms} new terms")) })
}
