//! docs/runbooks/certificates.md on real nodes: certificates of nodes and people, and both
//! authorities, are replaced while everybody works; no process is restarted.

use std::time::Duration;

use registry_chaos_tests::cluster::{Cluster, Layout, signal};
use registry_chaos_tests::market::new_firm;
use registry_chaos_tests::wait::eventually;
use registry_client::proto::ServedCertificate;
use registry_client::{ClientError, Identity};
use registry_pki as pki;
use registry_pki::{Renewal, Role};

use super::{DEADLINE, all_are_well, nobody_noticed, probes, start, stop};

/// Far below the 30 s that a call may take.
const AT_ONCE: Duration = Duration::from_secs(10);

async fn pki(cluster: &Cluster, arguments: &[&str]) -> anyhow::Result<String> {
    let dir = cluster.plan().pki_dir();
    let dir = dir.to_str().expect("a path of this repository");
    let arguments = [&["pki"], arguments, &["--dir", dir]].concat();
    cluster.registryctl("operator-1", arguments).await
}

async fn renew_nodes(cluster: &Cluster) -> anyhow::Result<()> {
    for id in cluster.node_ids() {
        let name = &cluster.config(id)?.node.name;
        pki(cluster, &["renew", "--role", "node", "--name", name, "--new-key"]).await?;
    }
    Ok(())
}

/// Waits until every node is known to serve what is wanted on both ports.
async fn all_serve(
    cluster: &Cluster,
    what: &str,
    wanted: impl Fn(&ServedCertificate) -> bool,
) -> anyhow::Result<Vec<ServedCertificate>> {
    let serving = eventually(what, DEADLINE, || async {
        let statuses = cluster.statuses(0).await?;
        let served = statuses.into_iter().flat_map(|status| status.certificates);
        let served: Vec<ServedCertificate> = served.collect();
        let all = served.len() == 2 * cluster.node_ids().len();
        Ok((all && served.iter().all(&wanted)).then_some(served))
    });
    cluster.with_logs(serving.await)
}

/// Whether none of these is served any more.
fn none_of(before: &[ServedCertificate]) -> impl Fn(&ServedCertificate) -> bool {
    |now| before.iter().all(|old| old.certificate_sha256 != now.certificate_sha256)
}

#[tokio::test(flavor = "multi_thread")]
async fn nodes_people_and_authorities_get_new_certificates_under_load() -> anyhow::Result<()> {
    let mut cluster = start("certificates", Layout::DualCity, &[]).await?;
    let dir = cluster.plan().pki_dir();
    let processes = cluster.processes();

    // Nodes.
    let working = probes(&cluster)?;
    let first = all_serve(&cluster, "the first certificates", |of| !of.files_differ).await?;
    renew_nodes(&cluster).await?;
    for (_, pid) in &processes {
        signal(*pid, "HUP")?;
    }
    let second = all_serve(&cluster, "renewed certificates", none_of(&first)).await?;
    nobody_noticed(&cluster, &stop(working).await?).await?;

    // Both authorities: the new ones are trusted by everybody before anybody uses them.
    let formerly = Identity::from_pki(&dir, "registry-officer-1")?;
    for of in ["client", "peer"] {
        pki(&cluster, &["replace-authority", "--of", of]).await?;
    }
    all_serve(&cluster, "both authorities", |of| of.authorities.len() == 2).await?;
    let working = probes(&cluster)?;
    let registry = cluster.registry()?;
    renew_nodes(&cluster).await?;
    all_serve(&cluster, "certificates of the new authorities", none_of(&second)).await?;
    for issued in pki::list(&dir)?.iter().filter(|issued| issued.by_former) {
        let (role, name) = (&issued.holder.role, &issued.holder.name);
        pki(&cluster, &["renew", "--role", role, "--name", name]).await?;
    }
    nobody_noticed(&cluster, &stop(working).await?).await?;
    for of in ["client", "peer"] {
        pki(&cluster, &["forget-authority", "--of", of]).await?;
    }
    all_serve(&cluster, "the new authorities alone", |of| of.authorities.len() == 1).await?;

    // A program that ran all the time goes on with its new certificate.
    registry.connector().renew(&Identity::from_pki(&dir, "registry-officer-1")?)?;
    registry.open_account(new_firm(3)).await?;
    assert_eq!(cluster.processes(), processes, "nobody was restarted");
    all_are_well(&cluster).await?;
    // Everything that a start looks at holds as well.
    cluster.stop(12).await?;
    cluster.restart(12).await?;
    cluster.agreed_state(DEADLINE).await?;

    // Who missed it is told at once, and that nothing happened.
    let refused = async |told: &str| {
        let refused = tokio::time::timeout(AT_ONCE, registry.open_account(new_firm(4))).await?;
        let Err(ClientError::Setup(why)) = refused else { panic!("{refused:?}") };
        assert!(why.contains(told) && why.contains("this attempt was not applied"), "{why}");
        anyhow::Ok(())
    };
    registry.connector().renew(&formerly)?;
    refused("cannot communicate with any node").await?;
    pki::renew_user(&dir, Role::Registry, "officer-1", Renewal { days: -1, new_key: false })?;
    registry.connector().renew(&Identity::from_pki(&dir, "registry-officer-1")?)?;
    refused("the certificate ended on").await?;
    Ok(())
}
