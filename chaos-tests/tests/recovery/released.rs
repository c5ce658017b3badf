//! What a release stored opens whole: the data of its nodes, a backup, an archive.

use std::fs;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use registry_audit::{Checkpoint, audit_node};
use registry_chaos_tests::cluster::{Cluster, ClusterPlan, Layout};
use registry_chaos_tests::proving::set_policy;
use registry_chaos_tests::scratch;
use registry_client::backup::{verify_folder, verify_join};
use registry_client::proof::{Certificate, ProofClient};
use registry_client::proto::{
    CertifyPledgeRequest, Consistency, GetCheckpointRequest, GetProofRequest, GetTileRequest,
    VerifyPledgeRequest,
};
use registry_client::signed::PeerAuthority;
use serde::Deserialize;

/// The release of this commit had three nodes in one city: trades of two days, two pledges.
const RELEASED: &str = "tests/released/2ef6cba.tar.gz";
/// The digest that the release's nodes stored with their ledgers, at the archive's last entry.
const STATE_DIGEST: &str = "9328206c3e8fe1a164d9b493cdd43935cb2e9509037dea8bcd36809f61057a60";
const NODES: [&str; 3] = ["sh-1", "sh-2", "sh-3"];

/// What its programs said of it, `expected.json`.
#[derive(Debug, Deserialize)]
struct Expected {
    /// Events and root of the journal.
    checkpoint: String,
    trades: u64,
    pledges: u64,
    /// Of the log, archived as a whole.
    last_log_index: u64,
}

fn unpacked(plan: &ClusterPlan) -> anyhow::Result<(PathBuf, Expected)> {
    let folder = plan.work_dir().join("released");
    fs::create_dir_all(&folder)?;
    let unpack = Command::new("tar").args(["-xzf", RELEASED, "-C"]).arg(&folder).status()?;
    ensure!(unpack.success(), "{unpack}");
    let expected = serde_json::from_slice(&fs::read(folder.join("expected.json"))?)?;
    Ok((folder, expected))
}

async fn adds_up(cluster: &Cluster, expected: &Expected) -> anyhow::Result<()> {
    let registry = cluster.registry()?;
    let checkpoint: Checkpoint = expected.checkpoint.parse().map_err(anyhow::Error::msg)?;
    let audited =
        audit_node(registry.reads(), Consistency::Linearizable, Some(checkpoint), |_, _| {});
    let report = Box::pin(audited).await?;
    assert!(report.counts.events >= checkpoint.event_count);
    assert_eq!((report.counts.trades, report.pledges), (expected.trades, expected.pledges));
    let asked = VerifyPledgeRequest { pledge_id: 1, ..Default::default() };
    let pledge = registry.reads().verify_pledge(asked).await?.pledge;
    assert_eq!(pledge.map(|pledge| pledge.quantity_tco2e), Some(50));
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_data_of_a_release_opens_and_adds_up() -> anyhow::Result<()> {
    let plan =
        scratch::plan("released-data", Layout::SingleCity, |_| {})?.of_cluster("released")?;
    let (folder, expected) = unpacked(&plan)?;
    let data = plan.work_dir().join("data");
    let mut cluster = Cluster::start(plan, Duration::ZERO).await?;
    cluster.stop_all().await?;
    fs::remove_dir_all(&data)?;
    for node in NODES {
        scratch::copy(&folder.join("data").join(node), &data.join(node))?;
    }
    cluster.interrupt_starts().await?;
    cluster.start_all(&cluster.node_ids()).await?;
    cluster.newest_rules_in_force().await?;
    cluster.with_logs(adds_up(&cluster, &expected).await)?;
    cluster.with_logs(is_proven(&cluster, &expected).await)
}

/// Its events are in the tree that is signed today, and are not published, for they have no salt.
async fn is_proven(cluster: &Cluster, expected: &Expected) -> anyhow::Result<()> {
    let policy = set_policy(cluster, "ets.example/released").await?;
    let proofs = |user| cluster.connect_as(user).map(ProofClient::new);
    let (officer, bank) = (proofs("registry-officer-1")?, proofs("bank-102")?);
    let asked = CertifyPledgeRequest { pledge_id: 1, ..Default::default() };
    let pledge = bank.prove(bank.certify_pledge(asked).await?).await?;
    pledge.certificate.parse::<Certificate>()?.verify(&policy)?;
    let asked = GetProofRequest { event: 7, ..Default::default() };
    let old: Certificate = officer.get_proof(asked).await?.certificate.parse()?;
    old.verify(&policy)?;

    let tried = GetProofRequest { event: 7, canonical: old.event.into() };
    assert!(bank.get_proof(tried).await.is_err(), "a right guess was confirmed");
    let leaves = GetTileRequest { level: 0, index: 0, width: 8 };
    assert!(proofs("operator-1")?.get_tile(leaves).await.is_err());
    assert_eq!(officer.get_checkpoint(GetCheckpointRequest {}).await?.first_public_leaf, 256);
    adds_up(cluster, expected).await
}

#[tokio::test(flavor = "multi_thread")]
async fn the_backup_of_a_release_is_restored_with_its_archive() -> anyhow::Result<()> {
    let plan = scratch::plan("released-backup", Layout::SingleCity, |_| {})?;
    let (folder, expected) = unpacked(&plan)?;
    let (backup, archive) = (folder.join("backup"), folder.join("archive"));
    let peer_ca = folder.join("peer-ca.pem");
    let verified = verify_folder(&backup, &PeerAuthority::from_file(&peer_ca)?, |_, _| {})?;
    let joined = verify_join(&verified.manifest, &archive, |_, _| {})?;
    assert_eq!(joined.next_index - 1, expected.last_log_index);
    // As an operator types it on a node's machine.
    let program = registry_chaos_tests::cluster::find_binary("registryctl", "REGISTRYCTL_BIN")?;
    let config = plan.config_paths().next().context("three nodes")?;
    let done = Command::new(program)
        .current_dir(plan.work_dir())
        .args(["--output", "json", "backup", "restore", "--from"])
        .arg(&backup)
        .arg("--archive")
        .arg(&archive)
        .arg("--peer-ca")
        .arg(&peer_ca)
        .args(["--to-position", &expected.last_log_index.to_string()])
        .arg("--node-config")
        .arg(config)
        .output()?;
    ensure!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
    let restored: serde_json::Value = serde_json::from_slice(&done.stdout)?;
    let checkpoint: Checkpoint = expected.checkpoint.parse().map_err(anyhow::Error::msg)?;
    assert_eq!(restored["events"], checkpoint.event_count, "{restored}");
    assert_eq!(restored["state_digest"], STATE_DIGEST, "{restored}");
    assert_eq!(restored["log_index"], expected.last_log_index, "{restored}");
    Ok(())
}
