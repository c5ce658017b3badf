//! A machine that was copied: two processes go by one node's identity.

use std::fs;

use registry_chaos_tests::cluster::{Layout, Managed, find_binary, tail};
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;

use super::{DEADLINE, probes, some_more, start, stop};

/// Exit code of a process that was told of a later one.
const RUNS_TWICE: i32 = 4;

#[tokio::test(flavor = "multi_thread")]
async fn of_two_processes_that_are_one_node_one_ends_and_nobody_else_notices() -> anyhow::Result<()>
{
    // The spare is never started: the copy listens on its ports.
    let mut cluster = start("twins", Layout::DualCity, &[(14, "sh-4", "shanghai")]).await?;
    let leader = cluster.leader().await?.node_id;
    let copied = if leader == 13 { 12 } else { 13 };
    cluster.stop(copied).await?;
    let data = cluster.data_dir(copied)?;
    let folder = data.with_file_name("copy");
    scratch::copy(&data, &folder)?;
    let mut config = cluster.config(copied)?.clone();
    config.node.client_listen = cluster.config(14)?.node.client_listen;
    config.node.peer_listen = cluster.config(14)?.node.peer_listen;
    config.node.data_dir = folder.to_string_lossy().into_owned();
    let home = folder.parent().and_then(|data| data.parent()).expect("the cluster's folder");
    let path = home.join("copy.toml");
    fs::write(&path, config.to_toml())?;

    let working = probes(&cluster)?;
    cluster.restart(copied).await?;
    let program = find_binary("registry-node", "REGISTRY_NODE_BIN")?;
    let arguments = ["--config", &*path.to_string_lossy()];
    let log = home.join("copy.log");
    let mut copy = Managed::start("copy", &program, &arguments, home, &log)?;
    let (is_copy, status) = eventually("one of the two to end", DEADLINE, || {
        let ended = (copy.exited(), cluster.exited(copied));
        async move {
            let (copy, original) = (ended.0?, ended.1?);
            Ok(copy.map(|status| (true, status)).or(original.map(|status| (false, status))))
        }
    })
    .await?;
    let told = if is_copy { tail(&log, 5) } else { cluster.log(copied)? };
    assert_eq!(status.code(), Some(RUNS_TWICE), "{told}");
    assert!(told.contains(&format!("is also running as node {copied}")), "{told}");
    some_more(&working).await?;

    // The one that the others dial goes on alone.
    if !is_copy {
        copy.kill()?;
        cluster.restart(copied).await?;
    }
    for log in stop(working).await? {
        assert!(log.failures().is_empty(), "{}: {:?}", log.name, log.failures());
        cluster.has_everything_of(&log).await?;
    }
    let held = cluster.agreed_state(DEADLINE).await?;
    cluster.applied(copied, held.log_index, DEADLINE).await?;
    Ok(())
}
