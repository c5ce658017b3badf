//! Revocation on real nodes, one of which has its own copy of the client CA file and never gets
//! a list file.

use std::fs;
use std::path::PathBuf;

use anyhow::Context as _;
use registry_chaos_tests::cluster::{Cluster, Layout};
use registry_chaos_tests::wait::eventually;
use registry_client::{Identity, OperatorClient};
use registry_pki as pki;
use registry_pki::{AuthorityOf, Renewal, Role};

use super::{DEADLINE, all_are_well, start_steady};

/// Restarts the last node with its own client CA file. Returns its id and that file.
async fn with_own_ca_file(cluster: &mut Cluster) -> anyhow::Result<(u64, PathBuf)> {
    let id = *cluster.node_ids().last().context("no node")?;
    let config = cluster.plan().config_paths().last().context("no node")?.to_owned();
    let own = cluster.plan().work_dir().join("own-client-ca.pem");
    fs::copy(cluster.plan().pki_dir().join("client-ca.pem"), &own)?;
    let shared = &cluster.config(id)?.tls.client_ca;
    fs::write(&config, fs::read_to_string(&config)?.replace(shared, &own.to_string_lossy()))?;
    cluster.stop(id).await?;
    cluster.restart(id).await?;
    Ok((id, own))
}

/// Whether the node refuses the identity because it is revoked.
async fn is_refused(cluster: &Cluster, id: u64, identity: &Identity) -> anyhow::Result<bool> {
    let endpoint = cluster.endpoint(id)?;
    let connector = registry_client::Cluster::new([&endpoint], identity.clone()).connector()?;
    match OperatorClient::new(connector).status(&endpoint, 0).await {
        Ok(_) => Ok(false),
        Err(error) if error.to_string().contains("was revoked") => Ok(true),
        Err(error) => Err(error.into()),
    }
}

async fn becomes_refused(cluster: &Cluster, id: u64, identity: &Identity) -> anyhow::Result<()> {
    let refused = eventually("the revoked holder to be refused", DEADLINE, || async {
        Ok(is_refused(cluster, id, identity).await?.then_some(()))
    });
    cluster.with_logs(refused.await)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_without_the_file_fetches_the_list_and_keeps_it() -> anyhow::Result<()> {
    let mut cluster = start_steady("revocation-fetched", Layout::SingleCity).await?;
    let (id, _) = with_own_ca_file(&mut cluster).await?;
    let (dir, other) = (cluster.plan().pki_dir(), cluster.node_ids()[0]);
    let before_renewal = Identity::from_pki(&dir, "auditor-1")?;
    pki::renew_user(&dir, Role::Auditor, "1", Renewal { new_key: true, ..Renewal::default() })?;
    assert!(!is_refused(&cluster, id, &before_renewal).await?);
    let list = pki::revoke_user(&dir, "auditor", "1")?;
    becomes_refused(&cluster, id, &before_renewal).await?;
    all_are_well(&cluster).await?;

    fs::remove_file(&list)?;
    cluster.await_alarm(other, "REVOCATION_LIST_AT_RISK").await?;

    // Alone, the node has no source for the list except its data folder.
    cluster.stop_all().await?;
    cluster.restart(id).await?;
    assert!(is_refused(&cluster, id, &before_renewal).await?);
    cluster.await_alarm(id, "REVOCATION_LIST_UNCONFIRMED").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_cannot_verify_a_list_raises_an_alarm_until_it_can() -> anyhow::Result<()> {
    let mut cluster = start_steady("revocation-unverified", Layout::SingleCity).await?;
    let (id, own_ca_file) = with_own_ca_file(&mut cluster).await?;
    let dir = cluster.plan().pki_dir();
    let auditor = Identity::from_pki(&dir, "auditor-1")?;
    // The new CA signs the list, and the node does not trust that CA yet.
    let ca_file = pki::replace_authority(&dir, AuthorityOf::Client)?;
    pki::revoke_user(&dir, "auditor", "1")?;
    cluster.await_alarm(id, "REVOCATION_LIST_BEHIND").await?;

    fs::copy(ca_file, own_ca_file)?;
    becomes_refused(&cluster, id, &auditor).await?;
    all_are_well(&cluster).await
}

#[tokio::test(flavor = "multi_thread")]
async fn registryctl_refuses_a_revoked_node_only_with_the_list() -> anyhow::Result<()> {
    let cluster = start_steady("revocation-client", Layout::SingleCity).await?;
    let id = cluster.node_ids()[0];
    // The list is made in a second folder, so that the nodes keep serving without it.
    let (dir, apart) = (cluster.plan().pki_dir(), cluster.plan().work_dir().join("apart"));
    fs::create_dir_all(apart.join("users"))?;
    for file in ["client-ca.pem", "client-ca.key"] {
        fs::copy(dir.join(file), apart.join(file))?;
    }
    let certificate = dir.join("nodes").join(&cluster.config(id)?.node.name).join("client.pem");
    fs::copy(certificate, apart.join("users/node-1.pem"))?;
    let list = pki::revoke_user(&apart, "node", "1")?.display().to_string();

    let endpoint = cluster.endpoint(id)?;
    let unchecked = ["bank", "list", "--endpoints", &endpoint];
    cluster.registryctl_alone("auditor-1", unchecked).await?;
    let checked = [&unchecked[..], &["--crl", &list]].concat();
    let refused = cluster.registryctl_alone("auditor-1", checked).await.err().context("served")?;
    assert!(refused.to_string().contains("certificate is revoked"), "{refused}");
    cluster.registryctl("auditor-1", ["bank", "list", "--crl", &list]).await?;
    Ok(())
}
