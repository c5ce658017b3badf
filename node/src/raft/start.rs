//! Opens the node's storage and starts Raft.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use anyhow::Context as _;
use futures::TryStreamExt as _;
use futures::future::LocalBoxFuture;
use openraft::async_runtime::WatchReceiver as _;
use openraft::{Config as RaftSettings, SnapshotPolicy};
use registry_ledger::{Genesis, Restoration};
use registry_proto::peer::raft_service_server::RaftServiceServer;
use registry_wording::text;

use super::at_rest;
use super::batcher::Batcher;
use super::clocks::clock;
use super::clocks::clock::ComparedClock;
use super::clocks::trust::{self, Trust};
use super::consensus::{Consensus, Inner};
use super::copies::last_copied::Copies;
use super::due;
use super::elections::connections::PeerConnections;
use super::elections::early::{self, EarlyGrant};
use super::elections::timing;
use super::erased::ErasedArc;
use super::founding::bootstrap::Promise;
use super::membership::directory::Directory;
use super::membership::fitness::KnownAlarms;
use super::membership::own_record::{self, check_own_epoch, check_own_record, of_folder};
use super::membership::peer_health::PeerHealth;
use super::membership::placement;
use super::membership::reconcile;
use super::membership::strangers::UnknownPeers;
use super::peers::flow_control;
use super::peers::network::{PEER_MESSAGE_BYTES, Peers};
use super::peers::peer_service::PeerService;
use super::peers::revocation;
use super::progress::commits;
use super::progress::commits::Commits;
use super::progress::durability::{self, Durability};
use super::progress::log_purge;
use super::progress::outages::Outages;
use super::proofs::checkpoints::{self, Checkpoints};
use super::proofs::cosigner::Cosigner;
use super::reads::freshness::Freshness;
use super::reads::read_gate::ReadGate;
use super::recovery::epochs::{self, Epochs};
use super::recovery::split::{self, Rivals};
use super::recovery::survivors::{self, Recovering};
use super::repair::open::{Stores, open_stores};
use super::repair::{self, Repair};
use super::rules::{self, Met};
use super::snapshots::pace::SnapshotRateLimiter;
use super::snapshots::trigger;
use super::state_machine::{Applied, StateMachine, read_mark};
use super::stop::Stop;
use crate::config::{Config, Layout, RaftConfig};
use crate::env::{Incoming, boot_id, listen};
use crate::raft::Raft;
use crate::security::{Certificates, Port, secured};
use crate::storage::{SnapshotStore, StorageThreads, data_dir};

/// Timeout for sending a whole snapshot to the other city and installing it.
const SNAPSHOT_TIMEOUT: Duration = Duration::from_secs(600);
/// Maximum entries per replication message. For large entries, the log reader's byte limit applies
/// first.
const MESSAGE_ENTRIES: u64 = 32;

/// A running Raft node.
pub(crate) struct Running {
    pub(crate) consensus: Consensus,
    snapshots: SnapshotStore,
    certificates: Arc<Certificates>,
}

/// Opens the storage in the data folder and starts Raft.
pub(crate) fn start(
    config: Arc<Config>,
    certificates: Arc<Certificates>,
    threads: &StorageThreads,
) -> LocalBoxFuture<'_, anyhow::Result<Running>> {
    // Box this large future, which would otherwise be embedded in every future that awaits it.
    Box::pin(open_and_start(config, certificates, threads))
}

async fn open_and_start(
    config: Arc<Config>,
    certificates: Arc<Certificates>,
    threads: &StorageThreads,
) -> anyhow::Result<Running> {
    let data = &config.node.data_dir;
    data_dir::check_no_unfinished_restore(data)?;
    let epochs = Epochs::open(&config)?;
    let Stores { storage_id: own, snapshots, mut log, store, opened, lost } =
        open_stores(&config, threads)?;
    log.purge_if_ledger_is_ahead(read_mark(&opened.mark)?.0).await?;
    if let Some(restoration) = opened.ledger.restoration() {
        of_folder(check_restoration(restoration, &config))?;
    }
    rules::check(&opened.ledger, config.rules_known, Met::Ledger)?;
    if let (Some(genesis), Some(topology)) = (opened.ledger.genesis(), opened.ledger.topology()) {
        of_folder(check_genesis(genesis, &config))?;
        of_folder(check_own_record(topology, &config, own))?;
    }
    let (machine, applied) =
        StateMachine::new(opened, store.clone(), snapshots.clone(), &config.limits)?;
    let machine = machine.with_rules_up_to(config.rules_known);
    let directory = Directory::new(config.clone(), applied.topology.subscribe(), own, epochs);
    let epochs = directory.shared_epochs();
    certificates.set_reload_check(move || epochs.check_proof());
    let epoch = directory.epochs().own_id();
    let durability = Arc::new(Durability::open(config.node.id, epoch, log.clone())?);
    if lost.is_some() {
        durability.abstain_for_repair();
    }
    let freshness = Arc::new(Freshness::default());
    let pace = SnapshotRateLimiter::new(log.shared_counters(), config.raft.snapshot_rate_mb_per_s);
    let known = (freshness.clone(), durability.clone());
    let peers = Peers::new(&config, certificates.clone(), directory.clone(), known, pace)?;
    let enable_elect = durability.lacks().is_none();
    let settings = RaftSettings { enable_elect, ..settings(&config) };
    let settings = Arc::new(settings.validate()?);
    let started =
        Box::pin(Raft::new(config.node.id, settings, peers.clone(), log.clone(), machine)).await;
    // `Raft::new` applies committed entries, so it also fails if the ledger is corrupt or needs
    // newer rules. Report that cause if there is one.
    let raft = started.map_err(|error| stopped(&applied).unwrap_or_else(|| error.into()))?;
    // Compare this node with the cluster topology again, because `Raft::new` has applied further
    // entries that may have changed the topology.
    if let Some(topology) = directory.topology() {
        of_folder(check_own_record(&topology, &config, own))?;
        let begun = directory.epochs().own();
        of_folder(check_own_epoch(&topology, &config, begun.as_deref()))?;
    }
    freshness.of(&raft, &applied);
    durability.of(&raft);
    directory.of(&raft);
    let clock = start_clock(&config, &applied).await;
    let consensus = Consensus {
        inner: ErasedArc::new(Inner {
            batcher: Batcher::start(raft.clone(), config.raft.max_in_flight_batches, clock.clone()),
            clock,
            commits: Commits::default(),
            outages: Outages::default(),
            peer_health: PeerHealth::default(),
            known_alarms: KnownAlarms::default(),
            connections: PeerConnections::default(),
            early_grant: EarlyGrant::default(),
            copies: Copies::open(data),
            stopping: AtomicBool::new(false),
            read_gate: ReadGate::start(&raft, &peers, config.node.id),
            config: config.clone(),
            directory,
            durability,
            freshness,
            promise: Promise::default(),
            recovering: Recovering::default(),
            rivals: Rivals::default(),
            repair: Repair::new(lost),
            activation: tokio::sync::Mutex::default(),
            strangers: UnknownPeers::default(),
            cosigner: Cosigner::default(),
            checkpoints: Checkpoints::default(),
            raft,
            peers,
            applied,
            log,
        }),
    };
    tokio::spawn(timing::run(consensus.inner.peers.timing.clone()));
    tokio::spawn(early::run(consensus.clone()));
    tokio::spawn(super::activation::run(consensus.clone()));
    tokio::spawn(due::run(consensus.clone()));
    repair::spawn(&consensus, &snapshots);
    tokio::spawn(durability::run(consensus.clone()));
    tokio::spawn(clock::run(consensus.clone()));
    tokio::spawn(revocation::run(consensus.clone()));
    tokio::spawn(commits::run(consensus.clone()));
    tokio::spawn(checkpoints::run(consensus.clone()));
    tokio::spawn(reconcile::run(consensus.clone()));
    tokio::spawn(placement::run(consensus.clone()));
    tokio::spawn(survivors::record(consensus.clone()));
    tokio::spawn(epochs::run(consensus.clone()));
    tokio::spawn(split::run(consensus.clone()));
    tokio::spawn(trigger::run(
        consensus.clone(),
        snapshots.clone(),
        config.raft.snapshot_log_bytes,
    ));
    tokio::spawn(log_purge::run(consensus.clone(), config.raft.clone()));
    tokio::spawn(at_rest::run(consensus.clone(), store));
    Ok(Running { consensus, snapshots, certificates })
}

/// Restores the node's trusted time, and starts the task that persists that time.
async fn start_clock(config: &Config, applied: &Applied) -> Arc<ComparedClock> {
    clock::rehearse_offset(config.clock_offset_ms);
    let ledger_time = applied.view.read().await.ledger.ledger_time();
    let trust = Trust::open(config, boot_id(), ledger_time.0);
    let clock = Arc::new(ComparedClock::new(config.raft.clock_ahead_limit_ms, trust));
    tokio::spawn(trust::store(clock.clone()));
    clock
}

/// Fails if the ledger was restored for another cluster.
fn check_restoration(restoration: &Restoration, config: &Config) -> anyhow::Result<()> {
    anyhow::ensure!(
        restoration.cluster_id == config.cluster_id,
        text!(
            "the ledger under {} was restored for cluster {}, but this node is configured for {}: \
         start the node with its own data folder, or restore again with this node's \
         configuration",
            config.node.data_dir.display(),
            restoration.cluster_id,
            config.cluster_id
        )
    );
    Ok(())
}

/// Returns the reason why this node stopped applying entries, if it did.
fn stopped(applied: &Applied) -> Option<anyhow::Error> {
    applied.stopped.get().cloned().map(Stop::into_error)
}

/// Fails if the ledger's cluster id or layout differs from the configuration.
fn check_genesis(genesis: &Genesis, config: &Config) -> anyhow::Result<()> {
    let data = config.node.data_dir.display();
    anyhow::ensure!(
        genesis.cluster_id == config.cluster_id,
        text!(
            "the ledger under {data} belongs to cluster {}, but this node is configured for {}: \
         start the node with its own data folder",
            genesis.cluster_id,
            config.cluster_id
        )
    );
    anyhow::ensure!(
        genesis.layout == config.layout.as_str(),
        text!(
            "the cluster was formed with layout {}, but this node is configured for {}: a cluster's \
         layout cannot change, so correct the configuration",
            genesis.layout,
            config.layout.as_str()
        )
    );
    Ok(())
}

/// Returns the range of the election timeout. The node at a witness site waits longer than the
/// other nodes, so it is elected only if no other node has the newest entries.
fn election_timeout_ms(config: &Config) -> (u64, u64) {
    let RaftConfig { election_timeout_min_ms: min, election_timeout_max_ms: max, .. } = config.raft;
    let alone = config.members.iter().filter(|of| of.city == config.node.city).count() == 1;
    match config.layout {
        Layout::Witnessed if alone => (max, max + (max - min)),
        Layout::DualCity | Layout::Witnessed | Layout::SingleCity => (min, max),
    }
}

/// Maximum delay before this node notices that Raft has stopped.
const FAILURE_CHECK_INTERVAL: Duration = Duration::from_millis(100);

fn settings(config: &Config) -> RaftSettings {
    let heartbeat_interval_ms = config.raft.heartbeat_interval_ms;
    let (election_timeout_min_ms, election_timeout_max_ms) = election_timeout_ms(config);
    RaftSettings {
        cluster_name: config.cluster_id.clone(),
        heartbeat_interval: heartbeat_interval_ms,
        election_timeout_min: election_timeout_min_ms,
        election_timeout_max: election_timeout_max_ms,
        enable_pre_vote: Some(true),
        // `elections::timing` decides when a leader without a quorum stops its heartbeats.
        quorum_loss_probe_interval: None,
        // A follower that has lost acknowledged entries is faulty. The leader must not silently
        // send it those entries again.
        allow_log_reversion: Some(false),
        // A restarted leader would campaign without a pre-vote, and could depose its successor.
        enable_leader_restore: Some(false),
        snapshot_policy: SnapshotPolicy::Never,
        // Turn off openraft's purging. The module `log_purge` purges the log instead, because it
        // tracks the entries that each member still needs.
        max_in_snapshot_log_to_keep: u64::MAX,
        // No read may rely on a lease, and so on the nodes' clocks.
        enable_local_lease_read: Some(false),
        enable_relaxed_read: Some(false),
        install_snapshot_timeout: u64::try_from(SNAPSHOT_TIMEOUT.as_millis()).unwrap_or(u64::MAX),
        max_payload_entries: MESSAGE_ENTRIES,
        ..RaftSettings::default()
    }
}

impl Running {
    /// Serves the peer port until the future is dropped. There is no graceful shutdown, because the
    /// peers' streams never end on their own.
    ///
    /// The port is open before the future is first polled, and therefore before the client port. A
    /// script that has waited for the client ports can bootstrap the cluster at once.
    pub(crate) fn serve_peer_port(
        &self,
        config: Arc<Config>,
    ) -> impl Future<Output = anyhow::Result<()>> {
        let address = config.node.peer_listen;
        let incoming =
            listen(address).with_context(|| text!("cannot listen on peer port {address}"));
        async move { self.serve_peers(config, incoming?).await }
    }

    async fn serve_peers(&self, config: Arc<Config>, incoming: Incoming) -> anyhow::Result<()> {
        let service = PeerService {
            config,
            consensus: self.consensus.clone(),
            snapshots: self.snapshots.clone(),
            incarnations: Arc::default(),
        };
        let service = RaftServiceServer::new(service)
            .max_decoding_message_size(PEER_MESSAGE_BYTES)
            .max_encoding_message_size(PEER_MESSAGE_BYTES);
        let connections = self.consensus.inner.connections.clone();
        let incoming = secured(incoming, self.certificates.clone(), Port::Peer)
            .map_ok(move |connection| connections.track(connection));
        flow_control::server()
            .http2_keepalive_interval(Some(Duration::from_secs(5)))
            .http2_keepalive_timeout(Some(Duration::from_secs(5)))
            .add_service(service)
            .serve_with_incoming(incoming)
            .await?;
        Ok(())
    }

    /// Resolves with the reason when this node can no longer run Raft.
    pub(crate) async fn failure(&self) -> anyhow::Error {
        tokio::select! {
            failure = self.consensus_failure() => failure,
            failure = own_record::refused(&self.consensus) => failure,
            twice = self.consensus.directory().runs_twice() => twice.into(),
            failure = self.consensus.inner.repair.failure() => failure.into(),
        }
    }

    async fn consensus_failure(&self) -> anyhow::Error {
        let mut metrics = self.consensus.raft().metrics();
        loop {
            let fatal = metrics.borrow_watched().running_state.clone().err();
            if let Some(fatal) = fatal {
                if let Some(why) = stopped(&self.consensus.inner.applied) {
                    return why;
                }
                self.consensus.report_missing_files(&self.snapshots).await;
                return anyhow::anyhow!(text!("Raft has stopped on this node: {fatal}"));
            }
            if metrics.changed().await.is_err() {
                return anyhow::anyhow!("Raft has stopped on this node");
            }
            // The metrics change several times per entry. Sleep, so that the main thread does not
            // wake for each change.
            tokio::time::sleep(FAILURE_CHECK_INTERVAL).await;
        }
    }

    /// Shuts down Raft without a flush. An error changes nothing, because the stores will be replaced.
    pub(crate) async fn abandon(&self) {
        drop(self.consensus.raft().shutdown().await);
    }

    /// Flushes the applied ledger to disk and shuts down Raft. After the flush, the next start has
    /// few log entries to apply again.
    pub(crate) async fn stop(&self) -> anyhow::Result<()> {
        let flushed =
            self.consensus.raft().with_state_machine(|machine| Box::pin(machine.flush())).await?;
        flushed?;
        self.consensus.raft().shutdown().await?;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use registry_ledger::Member;

    use super::*;

    #[test]
    fn a_ledger_from_elsewhere_is_refused() {
        let deploy = Path::new("../deploy/shanghai/sh-1.toml").canonicalize().expect("a path");
        let config = Config::load(&deploy).expect("a shipped configuration");
        let genesis = |cluster_id: &str, node_id| Genesis {
            cluster_id: cluster_id.to_owned(),
            layout: "dual-city".to_owned(),
            cities: vec![("shanghai".to_owned(), vec![Member { node_id, storage_id: [7; 16] }])],
        };
        let own = genesis(&config.cluster_id, config.node.id);
        check_genesis(&own, &config).expect("its own");
        let told = |refused: anyhow::Result<()>| refused.expect_err("refused").to_string();
        let layout = Genesis { layout: "witnessed".to_owned(), ..own.clone() };
        assert!(told(check_genesis(&layout, &config)).contains("layout witnessed"));
        let foreign = genesis("other", config.node.id);
        assert!(told(check_genesis(&foreign, &config)).contains("cluster other"));
    }
}
