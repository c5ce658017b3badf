//! Files are damaged silently, and the nodes repair themselves from memory or from their peers.

use std::fs::{self, OpenOptions};
use std::os::unix::fs::FileExt as _;
use std::time::Duration;

use anyhow::{Context as _, Result};
use registry_chaos_tests::cluster::{Cluster, Layout, RaftSection, registryctl_command};
use registry_chaos_tests::market::Market;
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;
use registry_client::proto::GetStatusReply;

use super::{DEADLINE, RTT, lose, probe, rebuild, recovery_report, start};

/// Inverts a byte in the first third of the largest file whose name has this ending.
fn flip(cluster: &Cluster, id: u64, folder: &str, ending: &str) -> Result<()> {
    let files = fs::read_dir(cluster.data_dir(id)?.join(folder))?.flatten();
    let files = files.filter(|file| file.file_name().to_string_lossy().ends_with(ending));
    let sized = files.filter_map(|file| Some((file.metadata().ok()?.len(), file.path())));
    let (length, path) = sized.max().with_context(|| format!("no {ending} in {folder}"))?;
    let (file, mut byte) = (OpenOptions::new().read(true).write(true).open(path)?, [0]);
    file.read_exact_at(&mut byte, length / 3)?;
    Ok(file.write_all_at(&[!byte[0]], length / 3)?)
}

fn was_refilled(cluster: &Cluster, id: u64) -> Result<bool> {
    Ok(cluster.data_dir(id)?.join("damaged/log").exists())
}

fn has_alarm(status: &GetStatusReply, code: &str, text: &str) -> bool {
    status.alarm_list.iter().any(|alarm| alarm.code == code && alarm.text.contains(text))
}

/// Runs `doctor` for its check of the files. Its exit code depends on unrelated findings too.
async fn doctor(cluster: &Cluster) {
    drop(cluster.registryctl("operator-1", ["doctor"]).await);
}

async fn repaired_from_memory(cluster: &Cluster, id: u64) -> Result<()> {
    let repaired = eventually("the repair from memory", DEADLINE, || async {
        Ok(cluster.log(id)?.contains("repaired from memory").then_some(()))
    });
    cluster.with_logs(repaired.await)
}

/// Waits until a node has finished `count` refills, and all nodes agree.
async fn refilled(cluster: &Cluster, id: u64, count: usize) -> Result<()> {
    let refilled = eventually("the refill", DEADLINE, || async {
        let refills = cluster.log(id)?.matches("the damaged data was replaced").count();
        Ok((refills == count).then_some(()))
    });
    cluster.with_logs(refilled.await)?;
    cluster.agreed_state(DEADLINE).await.map(drop)
}

/// Starts three nodes that have taken snapshots. Returns the cluster and its two followers.
async fn three_nodes(name: &str) -> Result<(Cluster, [u64; 2])> {
    let plan = scratch::plan(name, Layout::SingleCity, |raft: &mut RaftSection| {
        raft.keep_leader();
        (raft.snapshot_log_bytes, raft.snapshot_keep_entries) = (Some(2_000), Some(2));
    })?;
    let cluster = Cluster::start_bootstrapped(plan, RTT).await?;
    Market::set_up(&cluster.officers()?, 2, 100, 0).await?;
    let mut followers = cluster.node_ids();
    for id in &followers {
        cluster.status_when(*id, "a purged log", |status| status.purged_log_index > 0).await?;
    }
    let leader = cluster.leader().await?.node_id;
    followers.retain(|id| *id != leader);
    Ok((cluster, [followers[0], followers[1]]))
}

#[tokio::test(flavor = "multi_thread")]
async fn two_damaged_logs_in_one_city_lose_no_write_when_all_nodes_restart() -> Result<()> {
    let mut cluster = start("damaged-city", &[]).await?;
    let writer = probe(&cluster, "shanghai")?;
    assert!(writer.more(20, DEADLINE).await);
    let written = writer.stop().await.context("the probe")?;
    cluster.agreed_state(DEADLINE).await?;
    let all = cluster.node_ids();
    cluster.kill_each(&all)?;
    flip(&cluster, 21, "log", ".log")?;
    flip(&cluster, 22, "log", ".log")?;
    // Node 22 also loses the second copy of its vote.
    flip(&cluster, 22, "log", ".mark")?;

    // Wuhan cannot know what it had acknowledged, and a crash during the wait changes nothing.
    cluster.start_all(&[21, 22, 23]).await?;
    let waits = |status: &GetStatusReply| has_alarm(status, "DATA_DAMAGED", "too few nodes");
    let status = cluster.status_when(21, "the repair to wait", waits).await?;
    assert!(has_alarm(&status, "NODE_REPAIRING", "") && status.raft_state == "repairing");
    cluster.kill(21)?;

    cluster.start_all(&[11, 12, 13, 21]).await?;
    cluster.leader().await?;
    cluster.agreed_state(DEADLINE).await?;
    assert!(was_refilled(&cluster, 21)? && was_refilled(&cluster, 22)?);
    // Every commit now needs both repaired nodes.
    cluster.stop(23).await?;
    cluster.has_everything_of(&written).await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn damaged_nodes_are_refilled_by_members_that_their_configuration_lacks() -> Result<()> {
    let (mut cluster, shanghai) = rebuild::after_failover("damaged-rebuilt").await?;
    rebuild::start_new_nodes(&mut cluster, &shanghai).await?;
    let nodes = shanghai.iter().map(|id| cluster.endpoint(*id)).collect::<Result<Vec<_>>>()?;
    let (nodes, file) = (nodes.join(","), cluster.path_argument("override.json"));
    let arguments = ["--document", "d", "--timeout", "60", "--out", &file, "--nodes", &nodes];
    let proposal = rebuild::run(&cluster, "operator-1", "rebuild", &arguments);
    let approval = rebuild::run(&cluster, "operator-2", "approve-rebuild", &arguments[..4]);
    tokio::try_join!(proposal, approval).map_err(anyhow::Error::msg)?;
    let writer = probe(&cluster, "wuhan")?;
    assert!(writer.more(20, DEADLINE).await);
    let written = writer.stop().await.context("the probe")?;
    cluster.agreed_state(DEADLINE).await?;

    // A folder in the place of the temporary file makes the rewrite fail.
    let (first, intact) = (shanghai[0], &shanghai[1..]);
    let obstacle = cluster.data_dir(first)?.join("later-members.new");
    fs::create_dir(&obstacle)?;
    flip(&cluster, first, "", "later-members")?;
    doctor(&cluster).await;
    let is_waiting =
        |status: &GetStatusReply| has_alarm(status, "DATA_DAMAGED", "cannot be rewritten");
    cluster.status_when(first, "the failed rewrite", is_waiting).await?;
    fs::remove_dir(obstacle)?;
    repaired_from_memory(&cluster, first).await?;

    // No damaged node's configuration lists an intact node. That of `first` lists only damaged nodes.
    lose(&mut cluster, "shanghai")?;
    let damaged = [lose(&mut cluster, "wuhan")?, vec![first]].concat();
    for id in &damaged {
        flip(&cluster, *id, "log", ".log")?;
    }
    cluster.start_all(&damaged).await?;
    // A node that considers its repair impossible exits after ten seconds.
    tokio::time::sleep(Duration::from_secs(13)).await;
    cluster.start_all(intact).await?;
    cluster.agreed_state(DEADLINE).await?;
    for id in damaged {
        assert!(was_refilled(&cluster, id)?, "node {id}");
    }
    cluster.has_everything_of(&written).await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_running_node_repairs_itself_from_memory_or_when_it_can_be_spared() -> Result<()> {
    let (mut cluster, [damaged, other]) = three_nodes("damaged-running").await?;
    let term = cluster.leader().await?.term;
    flip(&cluster, damaged, "log", ".log")?;
    flip(&cluster, damaged, "", "storage.id")?;
    doctor(&cluster).await;
    repaired_from_memory(&cluster, damaged).await?;
    cluster.kill(damaged)?;
    cluster.restart(damaged).await?;
    cluster.agreed_state(DEADLINE).await?;
    assert!(!was_refilled(&cluster, damaged)?);

    cluster.stop(other).await?;
    flip(&cluster, damaged, "ledger", "CURRENT")?;
    doctor(&cluster).await;
    let waits = |status: &GetStatusReply| has_alarm(status, "DATA_DAMAGED", "is waiting");
    assert_eq!(cluster.status_when(damaged, "the alarm", waits).await?.raft_state, "follower");

    cluster.restart(other).await?;
    let is_well =
        |status: &GetStatusReply| status.bootstrapped && !has_alarm(status, "DATA_DAMAGED", "");
    cluster
        .status_when(damaged, "the refill", |status| {
            is_well(status) && was_refilled(&cluster, damaged).unwrap_or(false)
        })
        .await?;
    // The leader still remembers how far the node's old log reached.
    cluster.stop(other).await?;
    let writer = probe(&cluster, &cluster.config(damaged)?.node.city)?;
    assert!(writer.more(3, DEADLINE).await);
    writer.stop().await.context("the probe")?;
    assert_eq!(cluster.leader().await?.term, term);
    cluster.agreed_state(DEADLINE).await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_majority_without_logs_exits_with_the_released_code_and_names_the_runbook() -> Result<()>
{
    let (mut cluster, followers) = three_nodes("damaged-majority").await?;
    for id in followers {
        cluster.kill(id)?;
        flip(&cluster, id, "log", "CURRENT")?;
    }
    followers.iter().try_for_each(|id| cluster.launch_with(*id, &[]))?;
    for id in followers {
        assert_eq!(cluster.exit_code(id, DEADLINE).await?, 5);
        assert!(cluster.log(id)?.contains("cannot be repaired from its peers"));
        assert!(!was_refilled(&cluster, id)?);
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn nodes_with_intact_logs_copy_a_ledger_without_a_leader_or_a_quorum() -> Result<()> {
    let (mut cluster, [damaged, other]) = three_nodes("damaged-ledgers").await?;
    let writer = probe(&cluster, &cluster.config(damaged)?.node.city)?;
    assert!(writer.more(20, DEADLINE).await);
    let written = writer.stop().await.context("the probe")?;
    cluster.agreed_state(DEADLINE).await?;
    let (leader, all) = (cluster.leader().await?.node_id, cluster.node_ids());
    cluster.kill_each(&all)?;
    flip(&cluster, damaged, "ledger", "CURRENT")?;
    flip(&cluster, leader, "ledger", "CURRENT")?;
    cluster.start_all(&[damaged, other]).await?;
    cluster.status_when(damaged, "the refill", |status| status.bootstrapped).await?;
    cluster.start_all(&[leader]).await?;
    cluster.agreed_state(DEADLINE).await?;
    assert!(was_refilled(&cluster, damaged)? && was_refilled(&cluster, leader)?);
    cluster.stop(other).await?;
    cluster.has_everything_of(&written).await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_running_node_whose_files_are_deleted_is_refilled_in_its_process() -> Result<()> {
    let (mut cluster, [damaged, other]) = three_nodes("deleted-files").await?;
    for (count, folder) in (1..).zip(["", "log", "ledger", "snapshots"]) {
        fs::remove_dir_all(cluster.data_dir(damaged)?.join(folder))?;
        refilled(&cluster, damaged, count).await?;
    }
    for snapshot in fs::read_dir(cluster.data_dir(damaged)?.join("snapshots"))? {
        fs::remove_dir_all(snapshot?.path())?;
    }
    refilled(&cluster, damaged, 5).await?;
    cluster.stop(other).await?;
    let writer = probe(&cluster, &cluster.config(damaged)?.node.city)?;
    assert!(writer.more(3, DEADLINE).await);
    writer.stop().await.context("the probe").map(drop)
}

/// The writes make the node take a snapshot, which fails before the node looks for its files.
#[tokio::test(flavor = "multi_thread")]
async fn a_node_whose_write_meets_a_deleted_folder_is_refilled_in_its_process() -> Result<()> {
    let (cluster, [damaged, _]) = three_nodes("deleted-under-load").await?;
    for (count, folder) in (1..).zip(["", "ledger", "snapshots"]) {
        let writer = probe(&cluster, &cluster.config(damaged)?.node.city)?;
        assert!(writer.more(3, DEADLINE).await);
        // A deletion file by file would fail when the node adds a file meanwhile.
        let bin = cluster.plan().work_dir().join(format!("deleted-{count}"));
        fs::rename(cluster.data_dir(damaged)?.join(folder), bin)?;
        assert!(writer.more(20, DEADLINE).await);
        let written = writer.stop().await.context("the probe")?;
        refilled(&cluster, damaged, count).await?;
        cluster.has_everything_of(&written).await?;
    }
    Ok(())
}

/// Damages the ledgers of some of Wuhan's nodes after Shanghai is lost, and fails over.
async fn fail_over_with_damaged_ledgers(name: &str, ids: &[u64], is_noticed: bool) -> Result<()> {
    let mut cluster = start(name, &[]).await?;
    cluster.registryctl("operator-1", ["failover", "switchover", "--to", "shanghai"]).await?;
    let writer = probe(&cluster, "shanghai")?;
    assert!(writer.more(20, DEADLINE).await);
    let written = writer.stop().await.context("the probe")?;
    lose(&mut cluster, "shanghai")?;
    for id in ids.iter().copied() {
        flip(&cluster, id, "ledger", "CURRENT")?;
    }
    if is_noticed {
        doctor(&cluster).await;
        for id in ids.iter().copied() {
            let is_well = |status: &GetStatusReply| {
                was_refilled(&cluster, id).unwrap_or(false)
                    && !has_alarm(status, "NODE_REPAIRING", "")
            };
            cluster.status_when(id, "the refill", is_well).await?;
        }
    }
    let report = recovery_report(&cluster, "shanghai", &[]).await?;
    assert_eq!(report["rpo_entries"], 0, "{report}");
    cluster.agreed_state(DEADLINE).await?;
    assert!(was_refilled(&cluster, 21)? && was_refilled(&cluster, 22)?);
    cluster.has_everything_of(&written).await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_failover_finishes_although_its_restart_reveals_two_damaged_ledgers() -> Result<()> {
    fail_over_with_damaged_ledgers("failover-unnoticed-damage", &[21, 22], false).await
}

#[tokio::test(flavor = "multi_thread")]
async fn damaged_ledgers_are_repaired_for_a_failover_without_the_lost_leader() -> Result<()> {
    fail_over_with_damaged_ledgers("failover-noticed-damage", &[21, 22], true).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_failover_finishes_although_no_survivor_has_an_intact_ledger() -> Result<()> {
    fail_over_with_damaged_ledgers("failover-no-ledger", &[21, 22, 23], false).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_without_a_donor_rebuilds_its_ledger_from_its_own_snapshot() -> Result<()> {
    let (mut cluster, [damaged, _]) = three_nodes("damaged-alone").await?;
    let (agreed, all) = (cluster.agreed_state(DEADLINE).await?, cluster.node_ids());
    cluster.kill_each(&all)?;
    flip(&cluster, damaged, "ledger", "CURRENT")?;
    cluster.start_all(&[damaged]).await?;
    cluster.status_when(damaged, "the new ledger", |status| status.bootstrapped).await?;
    let mut doctor = registryctl_command()?;
    doctor.args(["doctor", "--endpoints", &cluster.endpoint(damaged)?, "--identity"]);
    let findings = doctor.arg(cluster.plan().pki_dir().join("operator-1")).output().await?.stdout;
    assert!(String::from_utf8(findings)?.contains("DATA_REPAIRED"));
    cluster.start_all(&all.into_iter().filter(|id| *id != damaged).collect::<Vec<_>>()).await?;
    assert!(cluster.agreed_state(DEADLINE).await?.log_index >= agreed.log_index);
    Ok(())
}
