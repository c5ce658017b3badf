//! A cluster that signs checkpoints, and participants who sign their requests.

use std::fs;

use registry_client::pki::new_signing_key;
use registry_client::proof::{Policy, draft_policy};
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{PolicyChange, SigningKeyRegistration};

use crate::cluster::Cluster;

/// Has two officers put the usual policy in force, with the newest keys of all nodes.
///
/// # Errors
/// When the cluster refuses or does not answer.
pub async fn set_policy(cluster: &Cluster, origin: &str) -> anyhow::Result<Policy> {
    let policy = draft_policy(origin, &cluster.all_statuses().await?)?;
    let read = policy.parse()?;
    cluster.officers()?.carry_out("", Command::PolicyChange(PolicyChange { policy })).await?;
    Ok(read)
}

/// Registers a new key of `<role>/<name>`, with which whoever connects as that user signs from
/// then on.
///
/// # Errors
/// When the cluster refuses or does not answer.
pub async fn give_signing_key(cluster: &Cluster, holder: &str) -> anyhow::Result<()> {
    let user = cluster.plan().pki_dir().join("users").join(holder.replace('/', "-"));
    let new = user.with_extension("new");
    let registration = SigningKeyRegistration {
        holder: holder.to_owned(),
        public_key: new_signing_key(&new)?.to_string(),
        document: "declaration 1".to_owned(),
    };
    cluster.officers()?.carry_out("", Command::SigningKeyRegistration(registration)).await?;
    Ok(fs::rename(new, user.with_extension("signing.key"))?)
}
