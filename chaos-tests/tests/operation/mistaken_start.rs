//! An operator starts a node by mistake, or with the wrong files.

use std::fs;

use registry_chaos_tests::cluster::{Cluster, Layout, Managed, NodeConfig, find_binary, tail};
use registry_chaos_tests::wait::eventually;

use super::{DEADLINE, start};

/// A spare that is never started. Its ports are free.
const SPARE: (u64, &str, &str) = (14, "sh-4", "shanghai");

fn start_by_hand(cluster: &Cluster, name: &str, config: &NodeConfig) -> anyhow::Result<Managed> {
    let home = cluster.plan().work_dir();
    let file = format!("{name}.toml");
    fs::write(home.join(&file), config.to_toml())?;
    let program = find_binary("registry-node", "REGISTRY_NODE_BIN")?;
    Managed::start(name, &program, &["--config", &file], home, &home.join(format!("{name}.log")))
}

/// Returns the exit code and the last log lines.
async fn ending(mut process: Managed) -> anyhow::Result<(Option<i32>, String)> {
    let ended = || std::future::ready(process.exited());
    let status = eventually("the process to end", DEADLINE, ended).await?;
    Ok((status.code(), tail(process.log_path(), 3)))
}

fn on_spare_ports(cluster: &Cluster, running: u64) -> anyhow::Result<NodeConfig> {
    let (mut config, spare) = (cluster.config(running)?.clone(), &cluster.config(SPARE.0)?.node);
    (config.node.client_listen, config.node.peer_listen) = (spare.client_listen, spare.peer_listen);
    Ok(config)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_second_process_never_ends_the_running_node() -> anyhow::Result<()> {
    let mut cluster = start("second-start", Layout::DualCity, &[SPARE]).await?;
    // The leader calls all its peers all the time, so any of them could end it.
    let running = cluster.leader().await?.node_id;
    let peer = if running == 11 { 12 } else { 11 };

    let mut same_ports = cluster.config(running)?.clone();
    "empty".clone_into(&mut same_ports.node.data_dir);
    let (code, log) = ending(start_by_hand(&cluster, "same-ports", &same_ports)?).await?;
    assert!(code == Some(1) && log.contains("already running"), "{code:?}: {log}");
    assert!(!cluster.plan().work_dir().join("empty").exists(), "it created nothing");

    let mut config = on_spare_ports(&cluster, running)?;
    let (code, log) = ending(start_by_hand(&cluster, "same-data", &config)?).await?;
    assert!(code == Some(1) && log.contains("in use by another process"), "{code:?}: {log}");

    // With ports and a directory of its own, the process does reach the other nodes.
    "empty".clone_into(&mut config.node.data_dir);
    let mut stray = start_by_hand(&cluster, "stray", &config)?;
    eventually("a peer to refuse the stray process", DEADLINE, || async {
        Ok(cluster.log(peer)?.contains("a peer was rejected").then_some(()))
    })
    .await?;
    stray.kill()?;

    cluster.registryctl("operator-1", ["failover", "prefer", "--city", "shanghai"]).await?;
    cluster.agreed_state(DEADLINE).await?;
    assert_eq!(cluster.exited(running)?, None, "{}", cluster.log(running)?);
    assert!(!cluster.log(peer)?.contains("two processes are running"));
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unusable_certificate_ends_a_node_with_exit_code_2() -> anyhow::Result<()> {
    let mut cluster = start("unusable-certificate", Layout::SingleCity, &[]).await?;
    let node = 12;
    cluster.stop(node).await?;
    let other = cluster.config(11)?.tls.clone();
    let changes: [&dyn Fn(&mut NodeConfig); 5] = [
        &|config| config.tls.peer_key.clone_from(&other.peer_key),
        &|config| config.tls.peer_ca.clone_from(&other.client_ca),
        &|config| config.tls.client_cert.clone_from(&other.client_key),
        &|config| config.tls.client_key.push_str(".missing"),
        &|config| config.tls = other.clone(),
    ];
    for (number, change) in changes.into_iter().enumerate() {
        let mut config = cluster.config(node)?.clone();
        change(&mut config);
        let (code, log) =
            ending(start_by_hand(&cluster, &format!("bad-{number}"), &config)?).await?;
        assert_eq!(code, Some(2), "{log}");
    }
    Ok(())
}
