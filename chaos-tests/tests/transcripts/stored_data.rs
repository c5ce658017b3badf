//! Packs the data that a release's nodes have stored, and gives it to today's nodes.

use std::fs;
use std::path::Path;
use std::time::Duration;

use anyhow::ensure;
use registry_chaos_tests::cluster::Cluster;
use tempfile::TempDir;
use tokio::process::Command;

use crate::transcript::released_path;

const AGREEMENT_TIMEOUT: Duration = Duration::from_secs(120);

/// Packs the nodes' data and these files. Wuhan's nodes are killed, so they must replay their logs
/// when the data is opened.
pub(crate) async fn pack(
    cluster: &mut Cluster,
    archive: &str,
    files: &[&str],
) -> anyhow::Result<()> {
    cluster.agreed_state(AGREEMENT_TIMEOUT).await?;
    cluster.nodes_in("wuhan").into_iter().try_for_each(|id| cluster.kill(id))?;
    cluster.stop_all().await?;
    let directory = cluster.plan().work_dir();
    fs::copy(directory.join("pki/peer-ca.pem"), directory.join("stored-peer-ca.pem"))?;
    // RocksDB's text logs name this machine, and no program reads them.
    let options = ["--exclude=LOG*", "--owner=0", "--group=0", "data", "stored-peer-ca.pem"];
    run_tar(directory, "-czf", archive, &[&options, files].concat()).await?;
    start_again(cluster).await
}

/// Replaces the nodes' data with the data that a release stored. The first starts are killed
/// halfway, which must not affect the nodes' records or digests.
pub(crate) async fn unpack(cluster: &mut Cluster, archive: &str) -> anyhow::Result<()> {
    cluster.stop_all().await?;
    fs::remove_dir_all(cluster.plan().work_dir().join("data"))?;
    run_tar(cluster.plan().work_dir(), "-xzf", archive, &[]).await?;
    cluster.interrupt_starts().await?;
    start_again(cluster).await
}

/// Extracts the data that a release stored into a temporary folder.
pub(crate) async fn extract(archive: &str) -> anyhow::Result<TempDir> {
    let folder = TempDir::new()?;
    run_tar(folder.path(), "-xzf", archive, &[]).await?;
    Ok(folder)
}

async fn run_tar(
    directory: &Path,
    action: &str,
    archive: &str,
    more: &[&str],
) -> anyhow::Result<()> {
    let mut tar = Command::new("tar");
    tar.current_dir(directory);
    let status = tar.arg(action).arg(released_path(archive)).args(more).status().await?;
    ensure!(status.success(), "tar ended with {status}");
    Ok(())
}

async fn start_again(cluster: &mut Cluster) -> anyhow::Result<()> {
    cluster.start_all(&cluster.node_ids()).await?;
    cluster.newest_rules_in_force().await
}
