//! Puts a proof policy in force, so that the running cluster can issue proof certificates.

use std::fs;

use anyhow::Context as _;
use registry_chaos_tests::cluster::Cluster;
use registry_client::hex;
use registry_client::proof::draft_policy;
use registry_client::proto::PolicyChange;
use registry_client::proto::controlled_command::Command;
use sha2::{Digest as _, Sha256};

/// The copy of the policy in the work folder, for `registryctl verify`.
pub(crate) const FILE: &str = "policy.txt";
/// The name of the demo's log. The manual's examples use the same name.
const ORIGIN: &str = "ets.example/registry";

/// Has the nodes accept a policy with their keys, and has two officers put that policy in force.
pub(crate) async fn set(cluster: &Cluster) -> anyhow::Result<()> {
    let policy = draft_policy(ORIGIN, &cluster.all_statuses().await?)?;
    // A node raises an alarm if the ledger has a policy and the node has no list of accepted hashes.
    let accepted = format!("{}  {FILE}\n", hex(&Sha256::digest(&policy)));
    let plan = cluster.plan();
    for (path, text) in [
        (plan.pki_dir().join("accepted-policies.txt"), &accepted),
        (plan.work_dir().join(FILE), &policy),
    ] {
        fs::write(&path, text).with_context(|| format!("writing {}", path.display()))?;
    }
    let change = Command::PolicyChange(PolicyChange { policy });
    cluster.officers()?.carry_out("", change).await.context("setting the proof policy")?;
    Ok(())
}
