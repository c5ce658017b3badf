//! Recovery, snapshots, backups, wipe and restore work with every valid `node.data_dir`, and a
//! recovery that a survivor could not complete is refused while all survivors still run.

use std::fs;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::path::{Path, PathBuf};

use registry_chaos_tests::cluster::{Cluster, ClusterPlan, Layout, find_binary};
use registry_chaos_tests::market::Market;
use registry_chaos_tests::scratch;
use registry_client::backup::read_manifest;
use registry_cluster::recovery::survey;

use super::{DEADLINE, RTT, await_superseded, lose, recover, recovery_report, start};

/// Starts a node with one form of `data_dir`, chosen by the node's name. In each city, node 1
/// has a bare name, node 2 has a symbolic link with a trailing slash, and node 3 has a mount
/// point under a read-only parent.
const WRAPPER: &str = r#"#!/bin/sh
set -eu
name=$(basename "$2" .toml)
umask 022
case $name in
*-1) REGISTRY__NODE__DATA_DIR=$name exec "$NODE" "$@" ;;
*-2)
    mkdir -p "disks/$name"
    ln -sfn "disks/$name" "$name"
    REGISTRY__NODE__DATA_DIR=$name/ exec "$NODE" "$@" ;;
*-3)
    mkdir -p "disks/$name/lost+found" "read-only/$name"
    REGISTRY__NODE__DATA_DIR=read-only/$name exec unshare --map-root-user --mount sh -euc '
        mount --bind read-only read-only
        mount -o remount,bind,ro read-only
        mount --bind "disks/$0" "read-only/$0"
        exec "$@"' "$name" "$NODE" "$@" ;;
esac
"#;

fn write_wrapper(plan: &ClusterPlan) -> anyhow::Result<PathBuf> {
    let node = find_binary("registry-node", "REGISTRY_NODE_BIN")?;
    let path = plan.work_dir().join("start-node");
    fs::write(&path, WRAPPER.replace("$NODE", &node.to_string_lossy()))?;
    fs::set_permissions(&path, fs::Permissions::from_mode(0o755))?;
    Ok(path)
}

fn mode(path: &Path) -> anyhow::Result<u32> {
    Ok(fs::metadata(path)?.permissions().mode() & 0o777)
}

/// Where a node's files really are.
fn real_data_dir(home: &Path, name: &str) -> PathBuf {
    if name.ends_with('1') { home.join(name) } else { home.join("disks").join(name) }
}

#[tokio::test(flavor = "multi_thread")]
async fn every_form_of_data_dir_survives_recovery_backup_wipe_and_restore() -> anyhow::Result<()> {
    let plan = scratch::plan("data-dirs", Layout::DualCity, |raft| {
        raft.snapshot_log_bytes = Some(1_024);
    })?;
    let (home, wrapper) = (plan.work_dir().to_owned(), write_wrapper(&plan)?);
    let mut cluster = Cluster::start(plan.run_by(&wrapper), RTT).await?;
    cluster.registryctl("operator-1", ["cluster", "bootstrap", "--recovery-city", "wuhan"]).await?;
    cluster.leader().await?;
    Market::set_up(&cluster.officers()?, 5, 100, 0).await?;
    cluster.all_statuses_when("a snapshot on every node", |it| it.snapshot_log_index > 0).await?;
    for status in cluster.all_statuses().await? {
        let mut codes = status.alarm_list.iter().map(|alarm| alarm.code.as_str());
        assert!(!codes.any(|code| code == "DATA_FOLDER_NOT_COPYABLE"), "{:?}", status.alarms);
    }

    let lost = lose(&mut cluster, "shanghai")?;
    let recovered = recovery_report(&cluster, "shanghai", &[]).await?;
    assert_eq!((&recovered["rpo_entries"], &recovered["states_agree"]), (&0.into(), &true.into()));
    for copy in ["wh-1.before-epoch-1", "disks/wh-2.before-epoch-1", "disks/wh-3/before-epoch-1"] {
        assert!(home.join(copy).join("storage.id").exists(), "{copy}");
        assert_eq!(mode(&home.join(copy))?, 0o700, "{copy}");
    }

    let peer_ca = cluster.peer_ca();
    for (survivor, lost) in cluster.nodes_in("wuhan").into_iter().zip(lost) {
        let backup = home.join(format!("backup-{survivor}")).display().to_string();
        let source = cluster.endpoint(survivor)?;
        let create =
            ["backup", "create", "--out", &backup, "--peer-ca", &peer_ca, "--endpoints", &source];
        cluster.registryctl_alone("operator-1", create).await?;
        let end = read_manifest(Path::new(&backup))?.0.log_index.to_string();

        let name = cluster.config(lost)?.node.name.clone();
        wipe_superseded(&mut cluster, lost, &name).await?;
        let data = real_data_dir(&home, &name);
        assert!(data.is_dir() && !data.join("log").exists(), "{name} is wiped");

        let config = format!("{name}.toml");
        let restored = tokio::process::Command::new(&wrapper)
            .args(["--config", &config, "--restore", &backup, "--peer-ca", &peer_ca])
            .args(["--to-position", &end])
            .env("REGISTRY__CLUSTER_ID", "restored")
            .current_dir(&home)
            .output()
            .await?;
        assert!(restored.status.success(), "{name}: {restored:?}");
        assert!(data.join("storage.id").exists() && !data.join("restoring").exists(), "{name}");
        assert_eq!([mode(&data)?, mode(&data.join("storage.id"))?], [0o700, 0o600], "{name}");
    }
    Ok(())
}

async fn wipe_superseded(cluster: &mut Cluster, id: u64, name: &str) -> anyhow::Result<()> {
    cluster.restart(id).await?;
    await_superseded(cluster, id).await?;
    cluster.operator()?.wipe_node(&cluster.endpoint(id)?, name).await?;
    cluster.ended(id, DEADLINE).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_recovery_that_a_survivor_could_not_complete_changes_nothing() -> anyhow::Result<()> {
    let mut cluster = start("recovery-preflight", &[]).await?;
    lose(&mut cluster, "shanghai")?;
    let unreadable = cluster.data_dir(22)?.join("log/unreadable");
    symlink("nowhere", &unreadable)?;
    for options in [&["--dry-run"][..], &[]] {
        let refused = recover(&cluster, "shanghai", options).await.expect_err("wh-2 cannot copy");
        let refused = refused.to_string();
        assert!(refused.contains("wh-2 could not") && refused.contains("unreadable"), "{refused}");
    }
    // An older `registryctl` does not read the obstacles, so the node refuses the approval too.
    let operator = cluster.operator()?;
    let plan = survey(&operator, "shanghai").await?.plan("shanghai", false, false)?;
    let refused = operator.approve_recovery(&cluster.endpoint(22)?, &plan).await;
    assert!(refused.expect_err("no approval").to_string().contains("unreadable"));
    fs::remove_file(unreadable)?;

    // A renewal that is half done does not disturb a running node, but it would stop a restart.
    let key = cluster.plan().work_dir().join(&cluster.config(23)?.tls.client_key);
    let aside = key.with_extension("aside");
    fs::rename(&key, &aside)?;
    let refused = recover(&cluster, "shanghai", &[]).await.expect_err("wh-3 could not restart");
    assert!(refused.to_string().contains("wh-3 could not"), "{refused}");
    fs::rename(&aside, &key)?;

    for status in cluster.all_statuses().await? {
        assert_eq!(status.recovery_epoch, 0, "{}", status.node_name);
        assert!(!cluster.log(status.node_id)?.contains("node stopped"), "{}", status.node_name);
    }
    let recovered = recover(&cluster, "shanghai", &[]).await;
    cluster.with_logs(recovered).map(drop)
}
