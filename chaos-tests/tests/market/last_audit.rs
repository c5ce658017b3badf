//! `audit` compares the journal with the root of the user's last audit, without any option.

use std::fs;

use anyhow::{Context as _, Result};
use registry_chaos_tests::cluster::{Cluster, Layout, registryctl_command};
use registry_chaos_tests::market::Market;
use registry_chaos_tests::scratch;
use serde_json::Value;

/// Audits with a state folder, and returns the exit code with the result or the error.
async fn audit(cluster: &Cluster, options: &[&str]) -> Result<(Option<i32>, Value)> {
    let mut command = registryctl_command()?;
    command.args(["audit", "--output", "json", "--identity"]);
    command.arg(cluster.plan().pki_dir().join("auditor-1")).args(options);
    command.env("REGISTRY_ENDPOINTS", cluster.plan().endpoints().join(","));
    let done = command.env("XDG_STATE_HOME", cluster.path_argument("state")).output().await?;
    let json = if done.status.success() { done.stdout } else { done.stderr };
    Ok((done.status.code(), serde_json::from_slice(&json)?))
}

#[tokio::test(flavor = "multi_thread")]
async fn an_audit_detects_that_the_journal_was_replaced_since_the_last_audit() -> Result<()> {
    let plan = scratch::plan("last-audit", Layout::SingleNode, |_| {})?;
    let mut cluster = Cluster::start_bootstrapped(plan, std::time::Duration::ZERO).await?;
    let (_, first) = audit(&cluster, &[]).await?;
    assert_eq!(first["checkpoint_compared"], false);
    Market::set_up(&cluster.officers()?, 2, 100, 0).await?;
    assert_eq!(audit(&cluster, &[]).await?.1["checkpoint_compared"], true);

    // The same nodes and certificates now serve another journal, whose books also balance.
    let node = cluster.node_ids()[0];
    cluster.stop(node).await?;
    cluster.wipe(node)?;
    cluster.restart(node).await?;
    cluster.registryctl("operator-1", ["cluster", "bootstrap"]).await?;
    cluster.leader().await?;
    // A copy may be shorter than the audited journal, and does not replace the stored root.
    assert_eq!(audit(&cluster, &["--stale-ok"]).await?.1["checkpoint_compared"], false);
    Market::set_up(&cluster.officers()?, 3, 200, 0).await?;
    let folder = cluster.plan().work_dir().join("state/registryctl/audits");
    let file = fs::read_dir(folder)?.next().context("a stored root")??.path();
    for options in [&[][..], &["--stale-ok"]] {
        let (code, error) = audit(&cluster, options).await?;
        assert_eq!((code, &error["reason"]), (Some(7), &"ROOT_DIFFERS".into()), "{error}");
        assert!(error.to_string().contains(&file.display().to_string()), "{error}");
    }
    fs::remove_file(file)?;
    assert_eq!(audit(&cluster, &[]).await?.0, Some(0));
    Ok(())
}
