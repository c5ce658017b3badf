//! Disks that hang or are full, under nodes that nobody writes to.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::Instant;

use registry_chaos_tests::cluster::{Cluster, ClusterPlan, Layout, repository_root};
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;
use registry_client::proto::{GetStatusReply, SeatNodeRequest};
use serde_json::Value;

use super::disk::{Disk, Trap, unmount_all};
use super::unit::Unit;
use super::{PATIENCE, RTT, mount_disks};

/// Of more starts in a row many a unit gives up.
const MANY: usize = 8;

struct Bench {
    cluster: Cluster,
    disks: BTreeMap<u64, Disk>,
}

impl Drop for Bench {
    /// Who waits for a disk cannot be killed.
    fn drop(&mut self) {
        for disk in self.disks.values() {
            disk.set(None);
            disk.let_go();
        }
    }
}

impl Bench {
    /// None where nobody may mount disks.
    async fn start(name: &str) -> anyhow::Result<Option<Self>> {
        Self::with_spares(name, &[]).await
    }

    /// Also plans spare nodes, which are not started.
    async fn with_spares(name: &str, spares: &[(u64, &str, &str)]) -> anyhow::Result<Option<Self>> {
        let folder = scratch::folder(name)?;
        unmount_all(&folder)?;
        let plan = ClusterPlan::variant(&repository_root(), &folder, Layout::DualCity, |_| {})?;
        let plan = plan.with_spares(spares)?;
        let (disks, coverage) = mount_disks(&plan)?;
        if let Some(why) = coverage.skipped.values().next() {
            eprintln!("skipped: {why}");
            return Ok(None);
        }
        let cluster = Cluster::start_bootstrapped(plan, RTT).await?;
        Ok(Some(Self { cluster, disks }))
    }

    /// Two of the city in which the leader does not stand.
    async fn followers(&self) -> anyhow::Result<[u64; 2]> {
        let leader = self.cluster.leader().await?;
        let city = if leader.city == "wuhan" { "shanghai" } else { "wuhan" };
        let nodes = self.cluster.nodes_in(city);
        Ok([nodes[0], nodes[1]])
    }

    async fn status(&self, node: u64) -> anyhow::Result<GetStatusReply> {
        Ok(self.cluster.operator()?.status(&self.cluster.endpoint(node)?, 0).await?)
    }

    /// The codes of what a node complains of.
    async fn alarms(&self, node: u64) -> anyhow::Result<BTreeSet<String>> {
        let status = self.status(node).await?;
        Ok(status.alarm_list.into_iter().map(|alarm| alarm.code).collect())
    }

    async fn alarmed(&self, node: u64, code: &str) -> anyhow::Result<()> {
        let what = format!("{code} of node {node}");
        let found = eventually(&what, PATIENCE, || async {
            let alarms = self.alarms(node).await?;
            anyhow::ensure!(alarms.contains(code), "{alarms:?}");
            Ok(Some(()))
        });
        self.cluster.with_logs(found.await)
    }

    /// Waits until no node has an alarm and all nodes follow one leader. The alarms can end before
    /// an election that the fault has started.
    async fn all_are_well(&self) -> anyhow::Result<()> {
        let found = eventually("one leader and no alarm", PATIENCE, || async {
            let mut leaders = BTreeSet::new();
            for node in self.cluster.node_ids() {
                let status = self.status(node).await?;
                let alarms = &status.alarm_list;
                anyhow::ensure!(alarms.is_empty(), "node {node}: {alarms:?}");
                anyhow::ensure!(status.leader_id > 0, "node {node} knows no leader");
                leaders.insert((status.term, status.leader_id));
            }
            anyhow::ensure!(leaders.len() == 1, "terms and leaders: {leaders:?}");
            Ok(Some(()))
        });
        self.cluster.with_logs(found.await)
    }

    /// What `cluster status` finds, or complains of.
    async fn verdict(&self) -> anyhow::Result<String> {
        let status = ["cluster", "status", "--output", "json"];
        let told = self.cluster.registryctl("operator-1", status).await?;
        let told: Value = serde_json::from_str(&told)?;
        Ok(told["verdict"].as_str().unwrap_or_default().to_owned())
    }
}

/// A node whose disk hangs answers, and takes nothing: with two of them in a city nothing is
/// written, though every node is there. Once the disks answer all goes on, without a restart.
#[tokio::test(flavor = "multi_thread")]
async fn a_disk_that_hangs_is_told_and_two_of_them_end_the_service() -> anyhow::Result<()> {
    let Some(mut bench) = Bench::start("disks-hang").await? else { return Ok(()) };
    bench.all_are_well().await?;
    let hanging = bench.followers().await?;
    let leader = bench.cluster.leader().await?.node_id;
    bench.disks[&hanging[0]].set(Some(Trap::SyncHangs));
    bench.alarmed(hanging[0], "DISK_STALLS").await?;
    bench.alarmed(leader, "MEMBER_LAGS").await?;
    assert_eq!(bench.verdict().await?, "serving", "two of three are enough");

    bench.disks[&hanging[1]].set(Some(Trap::SyncHangs));
    for node in bench.cluster.node_ids() {
        bench.alarmed(node, "COMMITS_STALL").await?;
    }
    // Such a node does not confirm a heartbeat either before what came earlier is on its disk:
    // so the leader misses a quorum, and whoever is to lead next needs votes that are written
    // down.
    let told = format!("{:#}", bench.verdict().await.expect_err("exit code 1"));
    assert!(told.contains("the cluster does not serve"), "{told}");

    for node in hanging {
        bench.disks[&node].answer();
    }
    // A node may report a stale term until its queued disk writes finish. So wait until every node
    // has applied a new log entry. An idle leader appends empty entries.
    let newest = bench.cluster.leader().await?.last_log_index;
    for node in bench.cluster.node_ids() {
        bench.cluster.applied(node, newest + 1, PATIENCE).await?;
    }
    bench.all_are_well().await?;
    assert_eq!(bench.verdict().await?, "serving");
    for node in hanging {
        assert_eq!(bench.cluster.exited(node)?, None, "node {node} waited for its disk");
    }
    bench.cluster.agreed_state(PATIENCE).await?;
    Ok(())
}

/// On a quiet day, a node with a hung disk responds and misses only a few entries.
#[tokio::test(flavor = "multi_thread")]
async fn a_promotion_does_not_count_on_a_hung_disk() -> anyhow::Result<()> {
    let spares = [(14, "sh-4", "shanghai"), (24, "wh-4", "wuhan")];
    let Some(mut bench) = Bench::with_spares("seat-hung", &spares).await? else { return Ok(()) };
    let [staying, replaced] = bench.followers().await?;
    let (spare, _, city) = spares[usize::from(staying > 20)];
    bench.cluster.restart(spare).await?;
    bench.cluster.admit(spare, city).await?;
    let newest = bench.cluster.leader().await?.last_log_index;
    bench.cluster.applied(spare, newest, PATIENCE).await?;
    let leader = bench.cluster.leader().await?.node_id;

    for node in [spare, staying] {
        bench.disks[&node].set(Some(Trap::SyncHangs));
    }
    bench.alarmed(leader, "MEMBER_LAGS").await?;
    let operator = bench.cluster.operator()?;
    let seat = SeatNodeRequest { node_id: spare, replaces_node_id: replaced, ..Default::default() };
    let refused = operator.seat_node(seat.clone()).await.expect_err("the learner's disk hangs");
    assert!(refused.to_string().contains("the voters are unchanged"), "{refused}");

    bench.disks[&spare].answer();
    let cause = format!("because node {staying} does not respond or lags");
    eventually("the refusal to name the voter", PATIENCE, || async {
        let refused = operator.seat_node(seat.clone()).await.expect_err("the voter's disk hangs");
        Ok(refused.to_string().contains(&cause).then_some(()))
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_whose_disk_was_full_comes_back_by_itself() -> anyhow::Result<()> {
    let Some(mut bench) = Bench::start("disk-full").await? else { return Ok(()) };
    let mut unit = Unit::shipped(Path::new(&repository_root()))?;
    let [node, _] = bench.followers().await?;
    bench.disks[&node].set(Some(Trap::Full));
    for ended in 0.. {
        let began = Instant::now();
        if ended == MANY {
            bench.disks[&node].set(None);
        }
        let status = eventually("the node to end, or to answer", PATIENCE, || {
            let exited = bench.cluster.exited(node);
            let endpoint = bench.cluster.endpoint(node);
            let operator = bench.cluster.operator();
            async move {
                if let Some(status) = exited? {
                    return Ok(Some(Some(status)));
                }
                // With a full disk it may answer until it writes.
                let is_there = ended >= MANY && operator?.status(&endpoint?, 0).await.is_ok();
                Ok(is_there.then_some(None))
            }
        });
        let status = status.await;
        match bench.cluster.with_logs(status)? {
            None => break,
            Some(status) => {
                let restarted = unit.ended(status, began.elapsed());
                bench.cluster.with_logs(restarted)?;
                bench.cluster.launch_with(node, &[])?;
            }
        }
    }
    let newest = bench.cluster.leader().await?.last_log_index;
    bench.cluster.applied(node, newest, PATIENCE).await?;
    bench.cluster.agreed_state(PATIENCE).await?;
    bench.all_are_well().await
}
