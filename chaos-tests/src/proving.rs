//! A cluster that signs checkpoints, and participants who sign their requests.

use std::fs;
use std::io::Write as _;
use std::path::Path;

use registry_client::hex;
use registry_client::proof::{Policy, ProofClient, draft_policy};
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{ListPoliciesRequest, PolicyChange, SigningKeyRegistration};
use registry_pki::new_signing_key;
use sha2::{Digest as _, Sha256};

use crate::cluster::Cluster;

/// Adds a policy to the list of accepted policies of the nodes whose peer CA is in `pki`.
/// Simulations share that folder, so the list only grows, by one whole line at a time.
///
/// # Errors
/// When the list cannot be written.
pub fn accept_policy(pki: &Path, policy: &str) -> anyhow::Result<()> {
    let path = pki.join("accepted-policies.txt");
    let mut list = fs::File::options().create(true).append(true).open(&path)?;
    let line = hex(&Sha256::digest(policy)) + "\n";
    if !fs::read_to_string(&path)?.contains(&line) {
        list.write_all(line.as_bytes())?;
    }
    Ok(())
}

/// Has two officers put the usual policy in force, with the newest keys of all nodes. The nodes
/// accept that policy, and the policies that the ledger already has.
///
/// # Errors
/// When the cluster refuses or does not answer.
pub async fn set_policy(cluster: &Cluster, origin: &str) -> anyhow::Result<Policy> {
    let policy = draft_policy(origin, &cluster.all_statuses().await?)?;
    let read = policy.parse()?;
    let proofs = ProofClient::new(cluster.connect_as("auditor-1")?);
    let earlier = proofs.list_policies(ListPoliciesRequest::default()).await?.policies;
    for text in earlier.iter().map(|it| &it.policy).chain([&policy]) {
        accept_policy(&cluster.plan().pki_dir(), text)?;
    }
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
