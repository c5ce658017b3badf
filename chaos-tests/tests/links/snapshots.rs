//! A node that needs a snapshot gets it, whatever happens to the connection,
//! to itself and to its disk meanwhile.

use std::path::{Path, PathBuf};
use std::process::{Command as Program, Stdio};
use std::time::Duration;

use registry_chaos_tests::cluster::{Cluster, Layout};
use registry_chaos_tests::day::ExchangeDay;
use registry_chaos_tests::link::{Command, Nodes, RouteReport};
use registry_chaos_tests::market::{Market, open_day};
use registry_chaos_tests::persons::{PLATFORM, grant, owner, owners};
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;
use registry_client::PlatformClient;
use registry_client::proto::{GetStatusReply, SubmitTradesReply};
use tonic_health::pb::health_check_response::ServingStatus;

use super::lagging;

const DATE: &str = "2021-12-16";
const RTT: Duration = Duration::from_millis(12);
const TIMEOUT: Duration = Duration::from_secs(90);
const CHUNK_TRADES: usize = 2_000;
const TRADES: u64 = 100_000;

/// Less than a chunk of trades: every one of them is soon in a snapshot.
const SNAPSHOT_LOG_BYTES: u64 = 1 << 15;

/// A cluster in which one node has missed so many entries that it needs a snapshot.
struct Bed {
    cluster: Cluster,
    leader: u64,
    /// In the other city than the leader, and down.
    away: u64,
    log_index: u64,
    /// The newest entry that the node can have.
    stood_at: u64,
    /// What the leader will send.
    snapshot_bytes: u64,
    /// A snapshot that the node took itself before it went.
    own_bytes: u64,
}

impl Bed {
    async fn start(name: &str) -> anyhow::Result<Self> {
        let plan = scratch::plan(name, Layout::DualCity, |raft| {
            raft.snapshot_log_bytes = Some(SNAPSHOT_LOG_BYTES);
            raft.snapshot_keep_entries = Some(8);
            raft.lagging_log_bytes = Some(0);
            // Another one would send a snapshot of its own, and from its beginning.
            raft.keep_leader();
        })?;
        let mut cluster = Cluster::start_bootstrapped(plan.linked_within_cities()?, RTT).await?;
        let market =
            Market::set_up(&cluster.officers()?, 40, 10_000_000, 1_000_000_000_000).await?;
        cluster.registry()?.open_day(open_day(DATE)).await?;
        let leader = cluster.leader().await?;
        let other_city = if leader.city == "wuhan" { "shanghai" } else { "wuhan" };
        let away = cluster.nodes_in(other_city)[1];
        cluster.kill(away)?;
        let stood_at = leader.last_log_index;
        let day = ExchangeDay::new(DATE, market.trades(DATE, 1, TRADES)?)?;
        let mut last_chunk = 0;
        let answered = |reply: &SubmitTradesReply| {
            last_chunk = last_chunk.max(reply.stamp.map_or(0, |stamp| stamp.log_index));
        };
        day.submit(&cluster.exchange()?, CHUNK_TRADES, answered).await?;
        let log_index = cluster.agreed_state(TIMEOUT).await?.log_index;
        eventually("what the node misses to be in snapshots, not in logs", TIMEOUT, || async {
            let statuses = cluster.all_statuses().await?;
            let is_gone = statuses.iter().all(|status| {
                status.purged_log_index > stood_at && status.snapshot_log_index >= last_chunk
            });
            Ok(is_gone.then_some(()))
        })
        .await?;
        let leader = cluster.leader().await?.node_id;
        let snapshot_bytes = size_of(&snapshots(&cluster, leader))?;
        let own_bytes = size_of(&snapshots(&cluster, away))?;
        Ok(Self { cluster, leader, away, log_index, stood_at, snapshot_bytes, own_bytes })
    }

    /// Starts the stopped nodes, except for the node that needs a snapshot.
    async fn restart_peers(&mut self) -> anyhow::Result<()> {
        for id in self.cluster.node_ids().into_iter().filter(|id| *id != self.away) {
            self.cluster.restart(id).await?;
        }
        Ok(())
    }

    /// Bytes that came to the node over all routes.
    fn received(&self) -> anyhow::Result<u64> {
        let to_it = |report: &RouteReport| report.route.to_node == self.away;
        let reports = self.cluster.links()?.report();
        Ok(reports.iter().filter(|it| to_it(it)).map(|it| it.counts.there.bytes_delivered).sum())
    }

    /// Waits until so much of the snapshot has arrived in the node's folder.
    async fn arrived(&self, percent: u64) -> anyhow::Result<()> {
        let folder = snapshots(&self.cluster, self.away);
        eventually("a part of the snapshot to arrive", TIMEOUT, || async {
            let arrived = size_of(&folder).unwrap_or(0).saturating_sub(self.own_bytes);
            Ok((arrived * 100 >= self.snapshot_bytes * percent).then_some(()))
        })
        .await
    }

    /// Waits until the node has what the others have, by a snapshot.
    async fn caught_up(&self) -> anyhow::Result<()> {
        let endpoint = self.cluster.endpoint(self.away)?;
        let operator = self.cluster.operator()?;
        eventually("the node to install a snapshot", TIMEOUT, || async {
            let counters = operator.status(&endpoint, 0).await?.counters.unwrap_or_default();
            Ok((counters.snapshots_installed > 0).then_some(()))
        })
        .await?;
        self.cluster.applied(self.away, self.log_index, TIMEOUT).await?;
        self.cluster.agreed_state(TIMEOUT).await?;
        Ok(())
    }
}

fn data(cluster: &Cluster, node: u64) -> PathBuf {
    cluster.data_dir(node).expect("a node")
}

fn snapshots(cluster: &Cluster, node: u64) -> PathBuf {
    data(cluster, node).join("snapshots")
}

/// A disk of its own, in memory, in the place of a folder; gone when dropped.
struct SmallDisk(PathBuf);

impl SmallDisk {
    /// With the folder's files and so many bytes of room; none where nobody may mount.
    fn in_place_of(folder: &Path, free_bytes: u64) -> anyhow::Result<Option<Self>> {
        let kept = folder.with_extension("kept");
        std::fs::rename(folder, &kept)?;
        std::fs::create_dir(folder)?;
        let disk = Self(folder.to_owned());
        let size = format!("size={}", size_of(&kept)? + free_bytes);
        if !disk.run("mount", &["-t", "tmpfs", "-o", &size, "tmpfs"])? {
            std::fs::remove_dir(folder)?;
            std::fs::rename(&kept, folder)?;
            return Ok(None);
        }
        let files = format!("{}/.", kept.display());
        anyhow::ensure!(disk.run("cp", &["-a", &files])?, "the files were not copied");
        std::fs::remove_dir_all(&kept)?;
        Ok(Some(disk))
    }

    fn enlarge(&self) -> anyhow::Result<()> {
        anyhow::ensure!(self.run("mount", &["-o", "remount,size=4G"])?, "not enlarged");
        Ok(())
    }

    fn run(&self, program: &str, arguments: &[&str]) -> anyhow::Result<bool> {
        let mut program = Program::new(program);
        let program = program.args(arguments).arg(&self.0).stderr(Stdio::null());
        Ok(program.status()?.success())
    }
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        // Lazily: the node may still be ending.
        let _ = self.run("umount", &["--lazy"]);
    }
}

/// All files below a folder.
fn size_of(folder: &std::path::Path) -> anyhow::Result<u64> {
    let mut bytes = 0;
    for item in std::fs::read_dir(folder)? {
        let item = item?;
        bytes += match item.file_type()?.is_dir() {
            true => size_of(&item.path())?,
            false => item.metadata()?.len(),
        };
    }
    Ok(bytes)
}

#[tokio::test(flavor = "multi_thread")]
async fn an_interrupted_snapshot_goes_on_where_it_stopped() -> anyhow::Result<()> {
    let mut bed = Bed::start("snapshot-resume").await?;
    let before = bed.received()?;
    // Some six seconds for the whole.
    let slow = Command::bandwidth(bed.leader, bed.away, bed.snapshot_bytes / 6);
    bed.cluster.links()?.apply_all(&slow);
    bed.cluster.restart(bed.away).await?;

    bed.arrived(25).await?;
    let report = bed.cluster.links()?.report();
    let (one, other) = (bed.leader.into(), bed.away.into());
    let reset = Command::Reset { one, other, refuse_ms: 500 };
    bed.cluster.links()?.apply(&reset);
    bed.arrived(50).await?;
    assert!(reset.bites(&report, &bed.cluster.links()?.report()) > 0, "no connection was lost");

    bed.cluster.kill(bed.away)?;
    bed.cluster.restart(bed.away).await?;
    bed.caught_up().await?;
    let received = bed.received()? - before;
    assert!(
        received < bed.snapshot_bytes * 13 / 10,
        "{received} bytes came for a snapshot of {}",
        bed.snapshot_bytes
    );
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refill_keeps_its_files_when_the_link_breaks_and_the_donor_purges_its_log()
-> anyhow::Result<()> {
    let mut bed = Bed::start("snapshot-refill").await?;
    // Trades that arrived while a node built its snapshot count towards its next snapshot, which
    // could then cover the entry below. A restarted node counts only the log after its snapshot.
    bed.cluster.stop_all().await?;
    bed.restart_peers().await?;
    bed.cluster.leader().await?;
    let (away, folder) = (bed.away, data(&bed.cluster, bed.away));
    let officers = bed.cluster.officers()?;
    // The refill needs this entry, which no snapshot has yet.
    grant(&officers, 1 << 40).await?;
    let target = bed.cluster.agreed_state(TIMEOUT).await?.log_index;
    std::fs::write(folder.join("log/CURRENT"), "damaged")?;
    let slow = Command::bandwidth(away, Nodes::All, bed.snapshot_bytes / 20);
    bed.cluster.links()?.apply_all(&slow);
    bed.cluster.restart(away).await?;
    let (cluster, links) = (&bed.cluster, bed.cluster.links()?);
    let has_copied = async |percent: u64| {
        let copied = size_of(&folder.join("repair/copy")).unwrap_or(0);
        Ok((copied * 100 >= bed.snapshot_bytes * percent).then_some(()))
    };
    eventually("a part of the copy", TIMEOUT, || has_copied(5)).await?;
    links.apply(&Command::Reset { one: away.into(), other: Nodes::All, refuse_ms: 500 });
    eventually("the copy to continue", TIMEOUT, || has_copied(25)).await?;
    for status in cluster.all_statuses().await? {
        assert!(status.snapshot_log_index < target, "node {} has a new snapshot", status.node_id);
    }

    let platform = PlatformClient::new(cluster.connect_as(&format!("platform-{PLATFORM}"))?);
    let is_purged = |it: &GetStatusReply| it.node_id == away || it.purged_log_index > target;
    for round in 0..1_000 {
        let persons = owners(round * 200 + 1, round * 200 + 200);
        platform.open_all(PLATFORM, &format!("load-{round}"), &persons, |_| {}).await?;
        if cluster.all_statuses().await?.iter().all(is_purged) {
            break;
        }
    }
    links.heal();
    cluster.agreed_state(TIMEOUT).await?;

    let log = cluster.log(away)?;
    let refill = log.lines().take_while(|line| !line.contains("data is complete"));
    let arrivals: Vec<_> = refill.filter(|line| line.contains("snapshot arrived")).collect();
    assert!(log.contains("its log has changed") && arrivals.len() >= 2, "{log}");
    assert!(arrivals.iter().all(|line| !line.contains("held_files=0 ")), "{log}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn one_snapshot_is_enough_under_load_because_the_log_waits_for_who_gets_it()
-> anyhow::Result<()> {
    let mut bed = Bed::start("snapshot-under-load").await?;
    bed.cluster.stop_all().await?;
    // Until here the log waited for nobody; from here on it does, and snapshots are fewer.
    for path in bed.cluster.plan().config_paths() {
        let waiting = std::fs::read_to_string(path)?
            .replace("lagging_log_bytes = 0", "lagging_log_bytes = 1073741824")
            .replace(
                &format!("snapshot_log_bytes = {SNAPSHOT_LOG_BYTES}"),
                "snapshot_log_bytes = 1048576",
            );
        std::fs::write(path, waiting)?;
    }
    bed.restart_peers().await?;
    let leader = bed.cluster.leader().await?;
    let slow = Command::bandwidth(leader.node_id, bed.away, bed.snapshot_bytes / 4);
    bed.cluster.links()?.apply_all(&slow);
    grant(&bed.cluster.officers()?, 1 << 40).await?;
    let platform = PlatformClient::new(bed.cluster.connect_as(&format!("platform-{PLATFORM}"))?);
    bed.cluster.restart(bed.away).await?;
    // Several times what the log keeps for nobody, while the snapshot is under way.
    let rounds = async {
        for round in 0.. {
            let lines: Vec<_> = (1..=20_000).map(|number| (owner(number), 1_000)).collect();
            if round == 0 {
                platform.open_all(PLATFORM, "load", &owners(1, 20_000), |_| {}).await?;
            }
            let first = platform.platform(PLATFORM).await?.last_batch_number + 1;
            let name = format!("load-{round}");
            platform.credit_all(PLATFORM, &name, first, &lines, |_| {}).await?;
            let statuses = bed.cluster.statuses(0).await?;
            let installed = statuses.iter().find(|status| status.node_id == bed.away);
            let installed = installed.and_then(|status| status.counters.as_ref());
            if installed.is_some_and(|counters| counters.snapshots_installed > 0) {
                break;
            }
        }
        anyhow::Ok(())
    };
    tokio::time::timeout(TIMEOUT, rounds).await??;
    let log_index = bed.cluster.leader().await?.applied_log_index;
    let status = bed.cluster.applied(bed.away, log_index, TIMEOUT).await?;
    assert_eq!(status.counters.expect("counters").snapshots_installed, 1, "the log was gone");
    bed.cluster.agreed_state(TIMEOUT).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_without_room_for_a_snapshot_keeps_its_data_and_sends_clients_elsewhere()
-> anyhow::Result<()> {
    let mut bed = Bed::start("snapshot-without-room").await?;
    // What a snapshot must leave for the log, and a little.
    let room = (64 << 20) + bed.snapshot_bytes / 4;
    let Some(disk) = SmallDisk::in_place_of(&data(&bed.cluster, bed.away), room)? else {
        eprintln!("skipped: only root may mount a small disk");
        return Ok(());
    };
    bed.cluster.restart(bed.away).await?;
    eventually("the leader to say why the node lags", TIMEOUT, || async {
        let log = bed.cluster.log(bed.leader)?;
        let told = log.lines().any(|line| line.contains("an incoming snapshot needs"));
        Ok(told.then_some(()))
    })
    .await?;
    let endpoint = bed.cluster.endpoint(bed.away)?;
    let status = bed.cluster.operator()?.status(&endpoint, 0).await?;
    // Of its own log it may have applied more than when it was killed.
    assert!(status.applied_log_index <= bed.stood_at, "{}", status.applied_log_index);
    assert_eq!(status.counters.expect("counters").snapshots_installed, 0);

    lagging::check_that_clients_leave(&bed.cluster, bed.away, bed.leader).await?;

    disk.enlarge()?;
    bed.caught_up().await?;
    lagging::wait_for_health(&bed.cluster, bed.away, ServingStatus::Serving).await
}
