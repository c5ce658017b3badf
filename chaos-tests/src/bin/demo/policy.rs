//! Puts a proof policy in force, so that the running cluster can issue proof certificates.

use std::fs;

use anyhow::Context as _;
use registry_chaos_tests::cluster::Cluster;
use registry_chaos_tests::proving::accept_policy;
use registry_client::proof::draft_policy;
use registry_client::proto::PolicyChange;
use registry_client::proto::controlled_command::Command;

/// The copy of the policy in the work folder, for `registryctl verify`.
pub(crate) const FILE: &str = "policy.txt";
/// The name of the demo's log. The manual's examples use the same name.
const ORIGIN: &str = "ets.example/registry";

/// Has the nodes accept a policy with their keys, and has two officers put that policy in force.
pub(crate) async fn set(cluster: &Cluster) -> anyhow::Result<()> {
    let policy = draft_policy(ORIGIN, &cluster.all_statuses().await?)?;
    accept_policy(&cluster.plan().pki_dir(), &policy)?;
    let path = cluster.plan().work_dir().join(FILE);
    fs::write(&path, &policy).with_context(|| format!("writing {}", path.display()))?;
    let change = Command::PolicyChange(PolicyChange { policy });
    cluster.officers()?.carry_out("", change).await.context("setting the proof policy")?;
    Ok(())
}
