//! Real nodes whose certificates come from `openssl ca`, with two issuing CAs below one root.

use std::fs;
use std::path::PathBuf;

use anyhow::{Context as _, ensure};
use registry_chaos_tests::cluster::{
    Cluster, Layout, RaftSection, registryctl_command, repository_root, signal,
};
use registry_chaos_tests::market::{Market, enter_calendar};
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;
use registry_client::Identity;
use registry_client::proto::ServedCertificate;
use registry_cluster::probe::{Probe, ProbeAccount};
use serde_json::Value;
use tokio::process::Command;

use super::{DEADLINE, RTT, all_are_well, nobody_noticed, some_more, stop};

const USERS: [(&str, &str); 5] = [
    ("operator", "1"),
    ("operator", "2"),
    ("registry", "officer-1"),
    ("registry", "officer-2"),
    ("auditor", "1"),
];
const SIGN: &str = "pki sign requests --dir signer --holders holders.txt --out replies";
const FIRST_CAS: &str = "--client-ca org/client/ca.pem --peer-ca org/peer/ca.pem";
const FIRST_SIGNERS: &str = "--openssl-client org/client/ca.cnf --openssl-peer org/peer/ca.cnf";
const SECOND_CAS: &str = "--client-ca org/client-2/ca.pem --peer-ca org/peer-2/ca.pem";
const SECOND_SIGNERS: &str =
    "--openssl-client org/client-2/ca.cnf --openssl-peer org/peer-2/ca.cnf";

/// The work folder, with the folders of the signer, the organisation's CAs and every holder.
struct Site {
    folder: PathBuf,
    nodes: Vec<(u64, String)>,
}

impl Site {
    /// Takes a cluster from requests to service.
    async fn start(name: &str) -> anyhow::Result<(Self, Cluster)> {
        let plan = scratch::plan(name, Layout::DualCity, RaftSection::keep_leader)?;
        let nodes = plan.configs().map(|it| (it.node.id, it.node.name.clone())).collect();
        let site = Self { folder: plan.work_dir().to_owned(), nodes };
        let script = Command::new(repository_root().join("deploy/openssl/create-ca"));
        site.run(script, ".", "org client peer client-2 peer-2").await?;
        let nodes = site.nodes.iter().map(|(id, name)| format!("node {name} {id}\n"));
        let users = USERS.map(|(role, name)| format!("{role} {name}\n"));
        fs::write(site.folder.join("holders.txt"), nodes.chain(users).collect::<String>())?;
        site.request("").await?;
        site.sign_and_accept(&format!("{FIRST_CAS} {FIRST_SIGNERS}")).await?;
        let cluster = Cluster::start_certified(plan, RTT).await?;
        cluster.bootstrap().await?;
        cluster.leader().await?;
        Market::set_up(&cluster.officers()?, 2, 100, 0).await?;
        enter_calendar(&cluster.officers()?).await?;
        Ok((site, cluster))
    }

    async fn run(&self, mut command: Command, folder: &str, line: &str) -> anyhow::Result<String> {
        command.current_dir(self.folder.join(folder)).args(line.split_whitespace());
        let done = command.output().await.with_context(|| format!("running {command:?}"))?;
        ensure!(done.status.success(), "{line}: {}", String::from_utf8_lossy(&done.stderr));
        Ok(String::from_utf8(done.stdout)?)
    }

    async fn registryctl(&self, line: &str) -> anyhow::Result<Value> {
        let mut command = registryctl_command()?;
        command.env("REGISTRYCTL_CONFIG", self.folder.join("desktop/contexts.toml"));
        Ok(serde_json::from_str(&self.run(command, ".", &format!("{line} --output json")).await?)?)
    }

    /// Runs a command as the first operator.
    async fn operate(&self, cluster: &Cluster, line: &str) -> anyhow::Result<Value> {
        let running: Result<Vec<_>, _> = cluster.running().map(|id| cluster.endpoint(id)).collect();
        let endpoints = running?.join(",");
        self.registryctl(&format!("{line} --endpoints {endpoints} --as pki/operator-1")).await
    }

    async fn request(&self, options: &str) -> anyhow::Result<()> {
        let node = |(id, name): &(u64, String)| {
            format!("--role node --name {name} --id {id} --dir pki/nodes/{name}")
        };
        let users = USERS.map(|(role, name)| format!("--role {role} --name {name} --dir pki"));
        for holder in self.nodes.iter().map(node).chain(users) {
            self.registryctl(&format!("pki request {holder} --out requests {options}")).await?;
        }
        Ok(())
    }

    async fn sign_and_accept(&self, options: &str) -> anyhow::Result<()> {
        let signed = self.registryctl(&format!("{SIGN} {options}")).await?;
        let [client, peer] = ["client_ca_fingerprint", "peer_ca_fingerprint"]
            .map(|key| signed[key].as_str().unwrap_or_default());
        let node = |(_, name): &(u64, String)| format!("node-{name}.reply --dir pki/nodes/{name}");
        let users = USERS.map(|(role, name)| format!("{role}-{name}.reply --dir pki"));
        for reply in self.nodes.iter().map(node).chain(users) {
            let accept =
                format!("pki accept replies/{reply} --client-ca {client} --peer-ca {peer}");
            self.registryctl(&accept).await?;
        }
        Ok(())
    }

    /// Replaces a file atomically with the content of other files.
    fn concatenate(&self, target: &str, sources: &[&str]) -> anyhow::Result<()> {
        let texts = sources.iter().map(|source| fs::read_to_string(self.folder.join(source)));
        let new = self.folder.join("new");
        fs::write(&new, texts.collect::<Result<String, _>>()?)?;
        Ok(fs::rename(new, self.folder.join(target))?)
    }

    /// Revokes a user at the first client CA, gives one node the list, and waits for all nodes.
    async fn revoke(&self, cluster: &Cluster, user: &str) -> anyhow::Result<()> {
        cluster.registryctl(user, ["bank", "list"]).await?;
        for line in [&format!("-revoke ../../pki/users/{user}.pem"), "-gencrl -out ca.crl"] {
            let line = format!("ca -config ca.cnf {line}");
            self.run(Command::new("openssl"), "org/client", &line).await?;
        }
        self.concatenate("pki/nodes/sh-1/client-ca.crl", &["org/client/ca.crl"])?;
        for id in cluster.node_ids() {
            let call = ["bank", "list", "--endpoints", &cluster.endpoint(id)?];
            let refused = eventually("the revoked user to be refused", DEADLINE, || async {
                let error = cluster.registryctl_alone(user, call).await.err();
                Ok(error.filter(|error| error.to_string().contains("was revoked")))
            });
            cluster.with_logs(refused.await)?;
        }
        self.operate(cluster, "cluster record --crl org/client/ca.crl").await?;
        Ok(())
    }

    /// Verifies a backup, an override and a failover's report against `pki/peer-ca.pem`.
    async fn back_up_and_fail_over(&self, cluster: &mut Cluster) -> anyhow::Result<()> {
        const CA: &str = "--peer-ca pki/peer-ca.pem";
        self.operate(cluster, &format!("backup create --out backup {CA}")).await?;
        self.registryctl(&format!("backup verify backup {CA}")).await?;
        let other_ca = self.registryctl("backup verify backup --peer-ca org/client/ca.pem").await;
        assert!(other_ca.is_err_and(|error| error.to_string().contains("does not verify")));

        let sealed = self.folder.join("sealed.json").display().to_string();
        cluster.issue_override("shanghai", "vault", &sealed).await?;
        self.operate(cluster, "failover seal sealed.json").await?;
        self.registryctl(&format!("failover verify-override sealed.json {CA}")).await?;
        cluster.kill_each(&cluster.nodes_in("wuhan"))?;
        let recover = "failover recover --lost wuhan --override sealed.json --report report.json \
                       --checker-identity pki/operator-2";
        self.operate(cluster, recover).await?;
        self.registryctl(&format!("failover verify-report report.json {CA}")).await?;
        // A starting node verifies the stored statement about the failover.
        cluster.stop(12).await?;
        assert_eq!(cluster.restart(12).await?.recovery_epoch, 1);
        Ok(())
    }
}

/// Makes the nodes read their files, and waits until both ports of every node serve as wanted.
async fn all_serve(
    cluster: &Cluster,
    wanted: impl Fn(&ServedCertificate) -> bool,
) -> anyhow::Result<Vec<ServedCertificate>> {
    for (_, pid) in cluster.processes() {
        signal(pid, "HUP")?;
    }
    let serving = eventually("the nodes to load their files", DEADLINE, || async {
        let statuses = cluster.statuses(0).await?;
        let served: Vec<_> = statuses.into_iter().flat_map(|status| status.certificates).collect();
        let is_done = served.len() == 12 && served.iter().all(|it| !it.files_differ && wanted(it));
        Ok(is_done.then_some(served))
    });
    cluster.with_logs(serving.await)
}

#[tokio::test(flavor = "multi_thread")]
async fn both_issuing_cas_are_rotated_without_a_failed_request() -> anyhow::Result<()> {
    let (site, cluster) = Site::start("organisation-rotation").await?;
    let processes = cluster.processes();
    let registry = cluster.registry()?;
    let account = ProbeAccount::without_money(1);
    let writers = vec![Probe::start(registry.clone(), "writer", account)];
    // A long-running client reloads its identity whenever it has accepted a reply.
    let reload = || {
        let identity = Identity::from_pki(&cluster.plan().pki_dir(), "registry-officer-1")?;
        registry.connector().renew(&identity)
    };
    some_more(&writers).await?;

    site.sign_and_accept(&format!("{SECOND_CAS} {FIRST_CAS} {SECOND_SIGNERS}")).await?;
    reload()?;
    let first = all_serve(&cluster, |it| it.authorities.len() == 2).await?;
    some_more(&writers).await?;

    site.request("--new-key").await?;
    site.sign_and_accept(&format!("--new-key {SECOND_SIGNERS}")).await?;
    reload()?;
    let is_new = |it: &ServedCertificate| {
        first.iter().all(|old| old.certificate_sha256 != it.certificate_sha256)
    };
    all_serve(&cluster, is_new).await?;
    some_more(&writers).await?;

    site.sign_and_accept(&format!("{SECOND_CAS} {SECOND_SIGNERS}")).await?;
    reload()?;
    all_serve(&cluster, |it| it.authorities.len() == 1).await?;
    // Open connections outlive their CA, so also make a new connection.
    cluster.registryctl("auditor-1", ["bank", "list"]).await?;
    nobody_noticed(&cluster, &stop(writers).await?).await?;
    assert_eq!(cluster.processes(), processes, "no node was restarted");
    all_are_well(&cluster).await
}

#[tokio::test(flavor = "multi_thread")]
async fn issuing_cas_alone_serve_onboarding_revocation_and_failover() -> anyhow::Result<()> {
    let (site, mut cluster) = Site::start("organisation-issuing").await?;
    site.registryctl("pki request --role firm --name 1").await?;
    let endpoints = cluster.plan().endpoints().join(",");
    let sign = "pki sign firm-1.request --dir signer --role firm --name 1";
    site.registryctl(&format!("{sign} {FIRST_SIGNERS} --endpoints {endpoints}")).await?;
    let accept = "pki accept firm-1.reply --client-ca org/client/ca.pem";
    assert_eq!(site.registryctl(accept).await?["context"], "firm-1");
    assert_eq!(site.registryctl(accept).await?["changed"], false);
    assert_eq!(site.registryctl("account get --account 1").await?["account_id"], 1);

    site.revoke(&cluster, "auditor-1").await?;
    all_are_well(&cluster).await?;
    site.back_up_and_fail_over(&mut cluster).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shared_root_with_chains_serves_revocation_and_failover() -> anyhow::Result<()> {
    let (site, mut cluster) = Site::start("organisation-root").await?;
    cluster.stop_all().await?;
    let of_nodes = site.nodes.iter().flat_map(|(_, name)| {
        ["client", "peer"].map(|port| (format!("pki/nodes/{name}"), port.to_owned(), port))
    });
    let of_users =
        USERS.map(|(role, name)| ("pki".into(), format!("users/{role}-{name}"), "client"));
    for (folder, stem, port) in of_nodes.chain(of_users) {
        let certificate = format!("{folder}/{stem}.pem");
        site.concatenate(&certificate, &[&certificate, &format!("org/{port}/ca.pem")])?;
        for file in ["client-ca.pem", "peer-ca.pem"] {
            site.concatenate(&format!("{folder}/{file}"), &["org/root/ca.pem"])?;
        }
    }
    cluster.start_all(&cluster.node_ids()).await?;
    cluster.leader().await?;

    site.revoke(&cluster, "auditor-1").await?;
    all_are_well(&cluster).await?;
    site.back_up_and_fail_over(&mut cluster).await
}
