//! Rolling upgrades of six nodes. A lower `Config::rules_known` imitates an earlier release.

use std::sync::Arc;

use registry_ledger::{RULES_KNOWN, Reason};
use registry_proto::registry::ReleaseReservationsRequest;
use registry_proto::storage::LogCommand;
use registry_proto::storage::log_command::Command;
use tempfile::TempDir;
use tokio::runtime::{Builder, Runtime};
use tokio::task::block_in_place;

use super::activation::{Occasion, RELEASED_RULES};
use super::cluster_tests::{configs, open_bank, within};
use super::consensus::{Consensus, Unavailable};
use super::founding::bootstrap::BootstrapError;
use super::start::start;
use super::stop_tests::{Node, until};
use crate::config::Config;
use crate::security::Certificates;
use crate::storage::StorageThreads;

/// Each node has its own runtime, whose end closes its files and connections as an exit would.
struct Cluster {
    processes: Vec<Option<(Node, Runtime, StorageThreads)>>,
    configs: Vec<Config>,
    _folder: TempDir,
}

impl Cluster {
    fn start(rules_known: [u32; 6]) -> Self {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let (processes, configs) = (rules_known.map(|_| None).into(), configs(folder.path()));
        let mut cluster = Self { processes, configs, _folder: folder };
        for (node, rules_known) in rules_known.into_iter().enumerate() {
            cluster.run(node, rules_known);
        }
        cluster
    }

    async fn bootstrapped(rules_known: u32) -> Self {
        let cluster = Self::start([rules_known; 6]);
        cluster.bootstrap(0).await.expect("a bootstrap");
        cluster.all_have(rules_known).await;
        cluster
    }

    /// Retries while members are still opening their ports.
    async fn bootstrap(&self, rules_version: u32) -> Result<u64, BootstrapError> {
        until(async || {
            let ended = self.node(0).bootstrap("operator/1".into(), "", rules_version).await;
            (!matches!(ended, Err(BootstrapError::Unreachable(_)))).then_some(ended)
        })
        .await
    }

    fn config(&self, node: usize, rules_known: u32) -> Arc<Config> {
        Arc::new(Config { rules_known, ..self.configs[node].clone() })
    }

    fn stop(&mut self, node: usize) {
        let Some((node, runtime, threads)) = self.processes[node].take() else { return };
        block_in_place(|| {
            // A node that has stopped by itself has nothing to flush.
            drop(runtime.block_on(node.running.stop()));
            drop((node, runtime));
            // A storage thread holds the lock of its database until it ends.
            threads.join_when_idle();
        });
    }

    fn run(&mut self, node: usize, rules_known: u32) {
        self.stop(node);
        let config = self.config(node, rules_known);
        let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build();
        let runtime = runtime.expect("a runtime");
        let threads = StorageThreads::default();
        let started = block_in_place(|| runtime.block_on(Node::start_on(&config, &threads)));
        self.processes[node] = Some((started, runtime, threads));
    }

    fn node(&self, node: usize) -> &Consensus {
        self.processes[node].as_ref().expect("the node runs").0.consensus()
    }

    fn running(&self) -> impl Iterator<Item = &Consensus> {
        self.processes.iter().flatten().map(|(node, ..)| node.consensus())
    }

    /// Writes as a client would, and returns the leader that accepted the write.
    async fn write(&self, bank_id: u32) -> &Consensus {
        until(async || {
            let leader = self.running().find(|node| node.leads())?;
            let sent = leader.proposal().of_one(&open_bank(bank_id)).expect("well formed");
            sent.await.ok()?.outcome.expect("the write is accepted");
            Some(leader)
        })
        .await
    }

    async fn all_have(&self, rules_version: u32) {
        let has_rules = |node: &Consensus| node.rules().in_force == rules_version;
        until(async || self.running().all(has_rules).then_some(())).await;
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        block_in_place(|| self.processes.clear());
    }
}

/// A command with a field that release 1.0.0 does not know.
fn release_all() -> LogCommand {
    let release = ReleaseReservationsRequest {
        request_id: "release".into(),
        date: "2021-12-16".into(),
        account_id: 1,
        all: true,
        ..Default::default()
    };
    LogCommand { command: Some(Command::ReleaseReservations(release)), ..open_bank(102) }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_newest_rules_wait_for_the_last_member_and_then_need_no_command() {
    let mut cluster = Cluster::bootstrapped(9).await;
    // The last member is down, so its release is unknown.
    (0..6).for_each(|node| cluster.stop(node));
    (0..5).for_each(|node| cluster.run(node, RULES_KNOWN));
    let leader = cluster.write(102).await;
    assert_eq!(leader.rules().in_force, RELEASED_RULES, "no write precedes the released rules");

    cluster.run(5, RELEASED_RULES);
    let peers_rules = |node: &Consensus| node.inner.peer_health.rules_known();
    until(async || peers_rules(cluster.running().find(|node| node.leads())?)).await;
    let leader = cluster.write(103).await;
    assert_eq!(leader.rules().in_force, RELEASED_RULES);
    let refused = leader.proposal().of_one(&release_all()).err().expect("a rejection");
    assert_eq!((refused.reason, &*refused.field), (Reason::RulesVersion, "all"));

    cluster.run(5, RULES_KNOWN);
    cluster.all_have(RULES_KNOWN).await;
    let leader = cluster.write(104).await;
    assert!(leader.proposal().of_one(&release_all()).is_ok());
    assert_eq!(leader.ledger().read().await.ledger.banks().len(), 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_accepts_no_write_before_it_has_activated_the_rules() {
    let mut cluster = Cluster::bootstrapped(RELEASED_RULES).await;
    (0..6).for_each(|node| cluster.stop(node));
    (0..5).for_each(|node| cluster.run(node, RULES_KNOWN));
    let nodes: Vec<Consensus> = cluster.running().cloned().collect();
    let mut delays = Vec::new();
    for node in &nodes {
        delays.push(node.inner.activation.lock().await);
    }
    cluster.run(5, RULES_KNOWN);
    let is_informed =
        |node: &&Consensus| node.leads() && node.rules_of_all_members() == RULES_KNOWN;
    let leader = until(async || nodes.iter().find(is_informed)).await;
    let sent = leader.proposal().of_one(&open_bank(102)).expect("well formed");
    assert_eq!(within(sent).await, Err(Unavailable::NotLeader { leader_id: None }));

    drop(delays);
    assert_eq!(cluster.write(102).await.rules().in_force, RULES_KNOWN);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_of_an_earlier_release_stops_at_newer_rules_and_resumes_once_upgraded() {
    let mut cluster = Cluster::bootstrapped(RELEASED_RULES).await;
    (0..6).for_each(|node| cluster.stop(node));
    (0..5).for_each(|node| cluster.run(node, RULES_KNOWN));
    // As if the last node was downgraded just after it had reported the new release.
    let leader = cluster.write(102).await;
    leader.activate_rules(RULES_KNOWN, Occasion::Upgrade).await.expect("an activation");
    cluster.run(5, RELEASED_RULES);
    let stopped = within(cluster.node(5).inner.applied.stopped.wait()).await.to_string();
    assert!(stopped.contains("activates version 17") && stopped.contains("do not wipe it"));

    cluster.run(5, RULES_KNOWN);
    cluster.all_have(RULES_KNOWN).await;
    cluster.stop(5);
    let config = cluster.config(5, RELEASED_RULES);
    let certificates = Arc::new(Certificates::load(&config).expect("certificates"));
    let refused = start(config, certificates, &StorageThreads::default()).await;
    let refused = refused.err().expect("the data folder has newer rules").to_string();
    assert!(refused.contains("the ledger in the data folder uses version 17"), "{refused}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_registry_cannot_be_bootstrapped_with_earlier_rules() {
    let mut rules_known = [RULES_KNOWN; 6];
    rules_known[5] = RELEASED_RULES;
    let cluster = Cluster::start(rules_known);
    for (rules_version, cause) in [(RELEASED_RULES, "omit the version"), (0, "an earlier release")]
    {
        let refused = cluster.bootstrap(rules_version).await.expect_err(cause).to_string();
        assert!(refused.contains(cause), "{refused}");
    }
    assert!(cluster.running().all(|node| !node.has_log()));
}
