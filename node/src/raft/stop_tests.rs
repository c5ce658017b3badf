//! The runbook `ledger-fault`, followed on six nodes with a fault planted in one node's memory.

use std::sync::Arc;
use std::time::Duration;

use registry_ledger::formats::TradesHasher;
use registry_ledger::{Date, Ledger, RULES_KNOWN};
use registry_proto::registry::{OpenDayRequest, RegisterInstrumentRequest, SubmitManifestRequest};
use registry_proto::storage::LogCommand;
use registry_proto::storage::log_command::Command;
use tokio::runtime::Runtime;
use tokio::task::block_in_place;

use super::cluster_tests::{answer, configs, within};
use super::consensus::Consensus;
use super::start::{Running, start};
use crate::config::Config;
use crate::security::Certificates;
use crate::storage::StorageThreads;

const DAY: &str = "2021-12-16";
const INSTRUMENT_RECORD: u8 = 4;

pub(super) struct Node {
    pub(super) running: Arc<Running>,
}

impl Node {
    pub(super) async fn start(config: &Arc<Config>) -> Self {
        Self::start_on(config, &StorageThreads::default()).await
    }

    pub(super) async fn start_on(config: &Arc<Config>, threads: &StorageThreads) -> Self {
        let certificates = Arc::new(Certificates::load(config).expect("certificates"));
        let running = start(config.clone(), certificates, threads).await;
        let running = Arc::new(running.expect("the node starts"));
        let (serving, config) = (running.clone(), config.clone());
        tokio::spawn(async move { serving.serve_peer_port(config).await.expect("a free port") });
        Self { running }
    }

    pub(super) fn consensus(&self) -> &Consensus {
        &self.running.consensus
    }

    async fn applied(&self, log_index: u64) {
        let mut applied = self.consensus().inner.applied.index.subscribe();
        within(applied.wait_for(|index| *index >= log_index)).await.expect("the node runs");
    }
}

pub(super) async fn until<T>(attempt: impl AsyncFn() -> Option<T>) -> T {
    within(async {
        loop {
            match attempt().await {
                Some(found) => return found,
                None => tokio::time::sleep(Duration::from_millis(20)).await,
            }
        }
    })
    .await
}

/// Returns the log index of the accepted command.
async fn accepted(leader: &Consensus, command: Command) -> u64 {
    let command =
        LogCommand { actor: "exchange/1".into(), command: Some(command), ..Default::default() };
    let answer = within(answer(leader, command)).await.expect("the cluster responds");
    answer.outcome.expect("the command is accepted");
    answer.log_index
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_with_a_corrupt_ledger_stops_alone_and_recovers_from_its_own_disk() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let configs: Vec<_> = configs(folder.path())
        .into_iter()
        .map(|mut config| {
            (config.raft.election_timeout_min_ms, config.raft.election_timeout_max_ms) =
                (2_000, 4_000);
            Arc::new(config)
        })
        .collect();
    let mut nodes = Vec::new();
    for config in &configs[..5] {
        nodes.push(Node::start(config).await);
    }
    // The sixth node has its own runtime, whose end closes its connections as an exit would.
    let (process, threads) = (Runtime::new().expect("a runtime"), StorageThreads::default());
    let faulty = block_in_place(|| process.block_on(Node::start_on(&configs[5], &threads)));
    let leader = nodes[0].consensus().clone();
    until(async || leader.bootstrap("operator/1".into(), "", RULES_KNOWN).await.ok()).await;
    let instrument = RegisterInstrumentRequest {
        request_id: "instrument".into(),
        instrument: "CEA-2020".into(),
        reference_price_yuan: "43.06".into(),
    };
    accepted(&leader, Command::RegisterInstrument(instrument)).await;
    let day =
        OpenDayRequest { request_id: "day".into(), date: DAY.into(), topup_window_ms: 60_000 };
    let opened = accepted(&leader, Command::OpenDay(day)).await;

    // The fault: one node forgets the instrument whose closing price the manifest will set.
    faulty.applied(opened).await;
    {
        let ledger = &mut faulty.consensus().ledger().write().await.ledger;
        let records = ledger.records().into_iter().filter(|(key, _)| key[0] != INSTRUMENT_RECORD);
        *ledger = Ledger::load(records).expect("the other records load");
    }
    let manifest = SubmitManifestRequest {
        request_id: "manifest".into(),
        date: DAY.into(),
        amount_yuan: "0.00".into(),
        trades_sha256: TradesHasher::new(Date::parse(DAY).expect("a date"))
            .finish()
            .to_vec()
            .into(),
        ..Default::default()
    };
    let closed = accepted(&leader, Command::SubmitManifest(manifest)).await;

    let failure = within(faulty.running.failure()).await;
    assert!(crate::needs_other_folder(&failure), "the exit code is not 5: {failure}");
    let message = failure.to_string();
    assert!(message.contains(&format!("corrupt at log entry {closed}")), "{message}");
    assert!(message.contains("registryctl runbook ledger-fault"), "{message}");
    assert!(faulty.consensus().ledger().try_read().is_err(), "the corrupt state can be read");

    // The runbook: start the node once with its own data, and compare the digests.
    drop(faulty);
    block_in_place(|| drop(process));
    block_in_place(|| threads.join_when_idle());
    // This process may still hold the locks of the folder, so the node starts from a copy.
    let mut config = Config::clone(&configs[5]);
    config.node.data_dir = config.node.data_dir.with_extension("copy");
    let mut copy = std::process::Command::new("cp");
    let copy = copy.arg("-a").arg(&configs[5].node.data_dir).arg(&config.node.data_dir);
    assert!(copy.status().expect("cp runs").success());
    let restarted = Node::start(&Arc::new(config)).await;
    // Only `crate::run` can finish a repair, so a damaged copy would wait forever.
    assert_eq!(restarted.consensus().data_condition().damage, [""; 0]);
    restarted.applied(closed).await;
    let expected = leader.ledger().read().await.digest;
    let view = restarted.consensus().ledger().read().await;
    assert_eq!(view.digest, expected);
    view.ledger.check_invariants().expect("nothing of the fault was stored");
}
