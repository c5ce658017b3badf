//! Two cities in one process: real storage, real TLS between the nodes, and a
//! view of their insides that processes do not give.

use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU16, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use openraft::impls::EmptyNode;
use prost::Message as _;
use registry_ledger::{Answer, Reason, Receipt};
use registry_proto::registry::controlled_command::Command as Controlled;
use registry_proto::registry::{
    ApproveRequest, CityLeave, CityReturn, ControlledCommand, OpenBankRequest, ProposeRequest,
    SettleTradeRequest,
};
use registry_proto::storage::log_command::Command;
use registry_proto::storage::{Approve, LogCommand};
use sha2::{Digest as _, Sha256};
use tempfile::TempDir;
use tokio::task::JoinSet;

use super::consensus::{Consensus, Unavailable};
use super::founding::bootstrap::BootstrapError;
use super::reads::leadership::acknowledges;
use super::start::{Running, start};
use crate::config::{Config, RaftConfig};
use crate::consensus_types::Payload;
use crate::security::Certificates;
use crate::storage::StorageThreads;

const IDS: [u64; 6] = [11, 12, 13, 21, 22, 23];
const DEADLINE: Duration = Duration::from_secs(60);

pub(super) struct Cities {
    pub(super) nodes: BTreeMap<u64, Consensus>,
    ports: JoinSet<()>,
    _folder: TempDir,
}

/// A port that nobody listens on, below the kernel's range for outgoing
/// connections, and not given to another test, of this process or another.
pub(crate) fn free_port() -> u16 {
    const FIRST: u16 = 10_000;
    const BLOCKS: u16 = 49;
    const BLOCK_PORTS: u16 = 200;
    static NEXT: AtomicU16 = AtomicU16::new(0);
    /// The first port of this process's block, which it holds to its end.
    static OWN: OnceLock<(TcpListener, u16)> = OnceLock::new();
    let (_held, first) = OWN.get_or_init(|| {
        // Processes start their search apart.
        let offset = (std::process::id() % u32::from(BLOCKS)) as u16;
        let blocks = (0..BLOCKS).map(|step| FIRST + (offset + step) % BLOCKS * BLOCK_PORTS);
        let mut held = blocks.filter_map(|first| {
            Some((TcpListener::bind((Ipv4Addr::LOCALHOST, first)).ok()?, first))
        });
        held.next().expect("a free block of ports")
    });
    loop {
        let port = first + 1 + NEXT.fetch_add(1, Ordering::Relaxed) % (BLOCK_PORTS - 1);
        // Tried by connecting: a socket bound to try it would live on in a child that is
        // just starting.
        if TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_err() {
            return port;
        }
    }
}

/// The shipped configurations, moved to free ports and a folder of their own.
pub(crate) fn configs(folder: &Path) -> Vec<Config> {
    let deploy = PathBuf::from("../deploy");
    let layout = registry_pki::Layout::dual_city();
    registry_pki::init(&folder.join("pki"), &layout).expect("pki");
    let peer_ports: BTreeMap<u64, u16> = IDS.iter().map(|id| (*id, free_port())).collect();
    let files = [
        "shanghai/sh-1",
        "shanghai/sh-2",
        "shanghai/sh-3",
        "wuhan/wh-1",
        "wuhan/wh-2",
        "wuhan/wh-3",
    ];
    files
        .iter()
        .map(|file| {
            let mut config =
                Config::load_in(&deploy.join(format!("{file}.toml")), folder).expect(file);
            config.node.peer_listen.set_port(peer_ports[&config.node.id]);
            for member in &mut config.members {
                member.peer_address = format!("127.0.0.1:{}", peer_ports[&member.id]);
            }
            config
        })
        .collect()
}

async fn started(config: Arc<Config>) -> Running {
    let certificates = Arc::new(Certificates::load(&config).expect("made with the configuration"));
    start(config, certificates, &StorageThreads::default()).await.expect("a node starts")
}

async fn start_cities() -> Cities {
    // A machine that is busy with other things costs no leader its place.
    start_cities_that_elect_after(2_000, 4_000).await
}

async fn start_cities_that_elect_after(min_ms: u64, max_ms: u64) -> Cities {
    start_cities_with(|raft| {
        raft.election_timeout_min_ms = min_ms;
        raft.election_timeout_max_ms = max_ms;
    })
    .await
}

pub(super) async fn start_cities_with(adjust: impl Fn(&mut RaftConfig)) -> Cities {
    let folder = tempfile::tempdir().expect("temporary folder");
    let mut nodes = BTreeMap::new();
    let mut ports = JoinSet::new();
    for mut config in configs(folder.path()) {
        adjust(&mut config.raft);
        let config = Arc::new(config);
        let running = started(config.clone()).await;
        nodes.insert(config.node.id, running.consensus.clone());
        ports.spawn(async move {
            let served = running.serve_peer_port(config).await;
            served.expect("the peer port is served");
        });
    }
    Cities { nodes, ports, _folder: folder }
}

impl Cities {
    async fn formed() -> Self {
        start_cities().await.form().await
    }

    /// Returns when every node has applied the bootstrap, which itself waits for a quorum only.
    pub(super) async fn form(self) -> Self {
        self.bootstrap(11).await.expect("bootstrap");
        let last = self.leader().await.status().last_log_index;
        for node in self.nodes.values() {
            let mut applied = node.inner.applied.index.subscribe();
            within(applied.wait_for(|index| *index >= last)).await.expect("it runs");
        }
        self
    }

    /// Retries while members are still opening their ports.
    async fn bootstrap(&self, id: u64) -> Result<u64, BootstrapError> {
        within(async {
            loop {
                match self.nodes[&id].bootstrap("operator/1".into(), "", 0).await {
                    Err(BootstrapError::Unreachable { .. }) => a_moment().await,
                    ended => return ended,
                }
            }
        })
        .await
    }

    pub(super) async fn leader(&self) -> &Consensus {
        within(async {
            loop {
                let leader = self.nodes.values().find(|node| node.status().state == "leader");
                match leader {
                    Some(leader) => return leader,
                    None => a_moment().await,
                }
            }
        })
        .await
    }
}

/// Two operators decide something. Waits until the voters are as decided.
async fn decided(leader: &Consensus, request_id: &str, command: Controlled) {
    let accepted = async |operator: &str, command| {
        let command =
            LogCommand { actor: operator.to_owned(), command: Some(command), ..Default::default() };
        within(answer(leader, command)).await.expect("an answer").outcome.expect("accepted")
    };
    let content = ControlledCommand { command: Some(command) }.encode_to_vec();
    let request_id = request_id.to_owned();
    let propose = ProposeRequest {
        request_id: request_id.clone(),
        content: content.clone().into(),
        time_to_live_ms: 0,
    };
    let Receipt::Proposed { proposal, .. } =
        accepted("operator/1", Command::Propose(propose)).await
    else {
        panic!("no proposal was made");
    };
    let content_sha256 = Sha256::digest(&content).to_vec().into();
    let approval = ApproveRequest { request_id, proposal_id: proposal.0, content_sha256 };
    let approve =
        Approve { request: Some(approval), content: content.into(), ..Default::default() };
    accepted("operator/2", Command::Approve(approve)).await;
    within(async {
        while leader.directory().topology().expect("a record").is_changing() {
            a_moment().await;
        }
    })
    .await;
}

/// Lets another node lead. One that lacks the last entry would not stand for election, and
/// is asked once.
async fn transfer_leadership(leader: &Consensus, to: &Consensus) {
    within(async {
        while to.status().last_log_index < leader.status().last_log_index {
            a_moment().await;
        }
        let id = to.inner.config.node.id;
        leader.raft().trigger().transfer_leader(id).await.expect("it runs");
        while to.status().state != "leader" {
            a_moment().await;
        }
    })
    .await;
}

/// Between two looks: the nodes need the processors.
async fn a_moment() {
    tokio::time::sleep(Duration::from_millis(2)).await;
}

/// The answer to a command that may be in the log.
pub(super) async fn answer(node: &Consensus, command: LogCommand) -> Result<Answer, Unavailable> {
    node.propose(command).expect("well formed").await
}

pub(super) async fn within<T>(work: impl Future<Output = T>) -> T {
    tokio::time::timeout(DEADLINE, work).await.expect("this takes less than the deadline")
}

/// A write that the ledger accepts. The sender is no officer, who would need a second officer.
pub(super) fn open_bank(bank_id: u32) -> LogCommand {
    let request =
        OpenBankRequest { request_id: format!("bank-{bank_id}"), bank_id, name: "A bank".into() };
    LogCommand {
        actor: "operator/1".into(),
        command: Some(Command::OpenBank(request)),
        ..Default::default()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_is_formed_once_with_a_quorum_in_each_city() {
    let cities = start_cities().await;
    let before = answer(&cities.nodes[&11], open_bank(102)).await;
    assert_eq!(before, Err(Unavailable::NotLeader { leader_id: None }));
    cities.bootstrap(11).await.expect("bootstrap");
    let status = cities.leader().await.status();
    assert_eq!(status.voter_sets, [[11, 12, 13], [21, 22, 23]]);
    assert!(status.membership_as_layout);
    for id in [11, 12, 21] {
        let again = cities.bootstrap(id).await;
        assert!(
            matches!(again, Err(BootstrapError::AlreadyBootstrapped { .. })),
            "{id}: {again:?}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn two_bootstraps_at_once_form_one_cluster() {
    let cities = start_cities().await;
    let (shanghai, wuhan) = tokio::join!(cities.bootstrap(11), cities.bootstrap(21));
    let formed = [&shanghai, &wuhan].iter().filter(|outcome| outcome.is_ok()).count();
    assert_eq!(formed, 1, "{shanghai:?} and {wuhan:?}");
    let origins = cities.nodes.values().filter(|node| node.status().state == "leader").count();
    assert!(origins <= 1, "{origins} nodes lead");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_is_promised_to_one_bootstrap_at_a_time_its_own_included() {
    let cities = start_cities().await;
    assert_eq!(cities.nodes[&11].inner.promise.keep(21), 21);
    let own = cities.bootstrap(11).await;
    assert!(
        matches!(&own, Err(BootstrapError::Promised { node, holder: 21, .. }) if node == "sh-1"),
        "{own:?}"
    );
    let other = cities.bootstrap(22).await;
    assert!(matches!(other, Err(BootstrapError::Promised { .. })), "{other:?}");
    assert_eq!(cities.nodes[&13].inner.promise.keep(13), 13, "who came second bound nobody");
    assert!(cities.nodes.values().all(|node| !node.has_log()));
}

/// As on a busy machine, where heartbeats come late.
#[tokio::test(flavor = "multi_thread")]
async fn who_promised_to_join_lets_the_founder_lead_until_the_cluster_stands() {
    let timeout_ms = 900;
    let cities = start_cities_that_elect_after(timeout_ms / 2, timeout_ms).await;
    let founder = &cities.nodes[&11];
    within(async {
        // Members may still be opening their ports.
        while founder.gather_promises(false).await.is_err() {
            a_moment().await;
        }
    })
    .await;
    let alone = BTreeMap::from([(11, EmptyNode {})]);
    founder.raft().initialize(alone).await.expect("it is empty");
    within(founder.widen(DEADLINE)).await.expect("all are there");
    let term = founder.term();
    founder.raft().runtime_config().heartbeat(false);
    tokio::time::sleep(Duration::from_millis(3 * timeout_ms)).await;
    assert_eq!((founder.status().state, founder.term()), ("leader", term));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_answer_leaves_only_after_a_majority_of_each_city_has_it_on_disk() {
    let cities = Cities::formed().await;
    let leader = cities.leader().await;
    for bank_id in 100..200 {
        let answer = within(answer(leader, open_bank(bank_id))).await.expect("an answer");
        assert_eq!(answer.outcome, Ok(Receipt::Done));
        for city in [&IDS[..3], &IDS[3..]] {
            let durable = city
                .iter()
                .filter(|id| cities.nodes[id].inner.log.durable_through(answer.log_index))
                .count();
            assert!(durable >= 2, "answered with {durable} durable copies in {city:?}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_read_barrier_on_any_node_sees_what_was_answered_before() {
    let cities = Cities::formed().await;
    let leader = cities.leader().await;
    for (bank_id, reader) in (100..160).zip(cities.nodes.values().cycle()) {
        within(answer(leader, open_bank(bank_id))).await.expect("an answer");
        within(reader.read_barrier(crate::raft::ReadPriority::Normal)).await.expect("a quorum");
        let known = reader.ledger().read().await.ledger.banks().len();
        assert_eq!(known, bank_id as usize - 99);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_ledger_that_is_busy_for_longer_than_an_election_timeout_costs_no_election() {
    let cities = start_cities_that_elect_after(1_000, 1_500).await.form().await;
    let leader = cities.leader().await;
    within(answer(leader, open_bank(100))).await.expect("an answer");
    for node in cities.nodes.values() {
        within(node.read_barrier(crate::raft::ReadPriority::Normal)).await.expect("a quorum");
    }
    let (leader_id, term) = (leader.status().leader_id, leader.status().term);
    // As while an entry of some seconds is applied, on every node at once.
    let mut busy = Vec::new();
    for node in cities.nodes.values() {
        busy.push(within(node.ledger().write()).await);
    }
    let timeout = Duration::from_millis(leader.inner.config.raft.election_timeout_max_ms);
    let began = Instant::now();
    while began.elapsed() < 2 * timeout {
        within(leader.read_barrier(crate::raft::ReadPriority::Normal))
            .await
            .expect("a quorum although the ledgers are busy");
    }
    assert_eq!((leader.status().leader_id, leader.status().term), (leader_id, term));
}

#[tokio::test(flavor = "multi_thread")]
async fn readers_that_wait_together_share_quorum_rounds() {
    let cities = Cities::formed().await;
    let leader = cities.leader().await.clone();
    let before = leader.status().counters.read_rounds;
    let mut readers = JoinSet::new();
    for _ in 0..1_000 {
        let reader = leader.clone();
        readers.spawn(async move { reader.read_barrier(crate::raft::ReadPriority::Normal).await });
    }
    while let Some(read) = readers.join_next().await {
        read.expect("no panic").expect("a quorum");
    }
    let rounds = leader.status().counters.read_rounds - before;
    assert!((1..500).contains(&rounds), "{rounds} rounds for 1,000 reads");
}

#[tokio::test(flavor = "multi_thread")]
async fn voters_that_elected_another_acknowledge_the_old_leader_no_more() {
    let cities = Cities::formed().await;
    let old = cities.leader().await;
    let old_id = old.inner.config.node.id;
    let vote = old.raft().with_raft_state(|state| *state.vote_ref()).await.expect("it runs");
    within(old.read_barrier(crate::raft::ReadPriority::Normal)).await.expect("a quorum");
    let to = if old_id == 12 { 13 } else { 12 };
    transfer_leadership(old, &cities.nodes[&to]).await;
    let mut acknowledged_by = BTreeSet::new();
    for (id, node) in &cities.nodes {
        if acknowledges(node.raft(), &vote).await.expect("it runs") {
            acknowledged_by.insert(*id);
        }
    }
    for city in [[11, 12, 13], [21, 22, 23]] {
        let left = city.iter().filter(|id| acknowledged_by.contains(id)).count();
        assert!(left <= 1, "{acknowledged_by:?} would let the old leader read");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_leader_changes_no_voters_before_it_has_applied_what_was_decided() {
    let cities = Cities::formed().await;
    let leader = cities.leader().await;
    let (out, next) = match leader.inner.config.node.id {
        own @ ..20 => ("wuhan", if own == 12 { 13 } else { 12 }),
        own => ("shanghai", if own == 22 { 23 } else { 22 }),
    };
    let (city, document) = (out.to_owned(), "change 7".to_owned());
    let leave = CityLeave { city: city.clone(), document: document.clone() };
    decided(leader, "leave", Controlled::CityLeave(leave)).await;
    assert_eq!(leader.status().voter_sets.len(), 1);
    let next = &cities.nodes[&next];
    within(next.read_barrier(crate::raft::ReadPriority::Normal)).await.expect("a quorum");
    // It gets the log, and applies nothing more of it for now.
    let busy = next.ledger().read().await;
    decided(leader, "return", Controlled::CityReturn(CityReturn { city, document })).await;
    assert_eq!(leader.status().voter_sets.len(), 2);
    transfer_leadership(leader, next).await;
    let city_out = async {
        while next.status().voter_sets.len() == 2 {
            a_moment().await;
        }
    };
    let city_out = tokio::time::timeout(Duration::from_secs(1), city_out).await;
    assert!(city_out.is_err(), "its record is older than the return of the city");
    drop(busy);
    within(next.read_barrier(crate::raft::ReadPriority::Normal)).await.expect("a quorum");
    assert!(next.status().membership_as_layout);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_command_that_another_node_must_take_is_known_not_to_apply() {
    let cities = Cities::formed().await;
    let leader_id = cities.leader().await.inner.config.node.id;
    let follower = cities.nodes.values().find(|node| node.inner.config.node.id != leader_id);
    // As when the leadership moves between the question who leads and the proposal.
    let mut commands = super::batcher::Commands::default();
    commands.push(&open_bank(102));
    let queued = follower.expect("six nodes").inner.batcher.submit(commands);
    let answer = within(queued.expect("there is room")).await.expect("an answer");
    assert!(matches!(answer, Err(Unavailable::NotLeader { leader_id: Some(_) })), "{answer:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[allow(clippy::disallowed_methods, reason = "shows what the alarm is for")]
async fn a_flattened_membership_raises_the_alarm_on_every_node() {
    let cities = Cities::formed().await;
    let leader = cities.leader().await;
    let flattened = leader.raft().change_membership(BTreeSet::from([11, 12, 13]), true);
    within(flattened).await.expect("it is let through");
    within(async {
        while cities.nodes.values().any(|node| node.status().membership_as_layout) {
            a_moment().await;
        }
    })
    .await;
    assert_eq!(leader.status().voter_sets.len(), 1, "one city decides alone now");
}

#[tokio::test(flavor = "multi_thread")]
async fn without_a_city_nothing_commits_and_the_outcome_is_unknown() {
    // Whether the leader notices in time or not, the command is not done.
    let mut cities = start_cities_that_elect_after(450, 900).await.form().await;
    let leader = cities.leader().await.clone();
    let other_city = if leader.inner.config.node.id < 20 { &IDS[4..] } else { &IDS[1..3] };
    for id in other_city {
        cities.nodes.remove(id).expect("it runs").raft().shutdown().await.expect("it stops");
    }
    let outcome = within(answer(&leader, open_bank(102))).await;
    assert!(
        matches!(
            outcome,
            Err(Unavailable::OutcomeUnknown
                | Unavailable::NotLeader { .. }
                | Unavailable::NoQuorum)
        ),
        "{outcome:?}"
    );
    assert_eq!(leader.ledger().read().await.ledger.banks().len(), 0);
    let read = within(leader.read_barrier(crate::raft::ReadPriority::Normal)).await;
    assert_eq!(read, Err(Unavailable::NoQuorum));
    cities.ports.abort_all();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_malformed_command_does_not_reach_the_log() {
    let cities = Cities::formed().await;
    let leader = cities.leader().await;
    let refused = |command| {
        let command = LogCommand {
            actor: "registry/officer-1".into(),
            command: Some(command),
            ..Default::default()
        };
        let rejection = leader.propose(command).err().expect("refused at once");
        (rejection.reason, rejection.field)
    };
    let proposals = leader.status().counters.proposals;
    let (date, request_id) = ("yesterday".to_owned(), "r".to_owned());
    let trade = SettleTradeRequest { request_id, date, trade: None };
    assert_eq!(refused(Command::SettleTrade(trade)), (Reason::FieldMissing, "trade".to_owned()));
    assert_eq!(leader.status().counters.proposals, proposals);
}

/// As a leader of a later program would write it. Who leads learns first that it is
/// committed, and nobody may apply it as something else.
#[tokio::test(flavor = "multi_thread")]
async fn a_command_that_a_node_does_not_know_stops_it_before_it_applies_anything() {
    let cities = Cities::formed().await;
    let leader = cities.leader().await;
    let before = leader.ledger().read().await.digest;
    // Format 1 and a command of number 1000.
    let entry = Payload(vec![0x08, 0x01, 0x1a, 0x03, 0xc2, 0x3e, 0x00].into());
    leader.raft().client_write_ff(entry, None).await.expect("it goes into the log");
    let stopped = within(leader.inner.applied.stopped.wait()).await.to_string();
    assert!(stopped.contains("a command of the unknown kind 1000"), "{stopped}");
    for node in cities.nodes.values() {
        assert_eq!(node.ledger().read().await.digest, before);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_lost_its_disk_is_refused_under_its_old_id() {
    let mut cities = Cities::formed().await;
    let leader_id = cities.leader().await.inner.config.node.id;
    let lost = if leader_id == 13 { 12 } else { 13 };
    let old = cities.nodes.remove(&lost).expect("it runs");
    let mut config = (*old.inner.config).clone();
    // Its peers still dial the old port, where nobody serves; the new one calls them.
    old.raft().shutdown().await.expect("it stops");
    config.node.data_dir = config.node.data_dir.with_extension("empty");
    config.node.peer_listen.set_port(free_port());
    let config = Arc::new(config);
    let back = started(config).await;
    let leader = cities.leader().await;
    let mut peer = back.consensus.inner.peers.client(leader_id).expect("configured");
    let refused = within(peer.read_index(registry_proto::peer::ReadIndexRequest {})).await;
    let status = refused.expect_err("it has forgotten what it acknowledged");
    assert_eq!(status.code(), tonic::Code::PermissionDenied);
    assert!(status.message().contains("another data folder"), "{status}");
    let answer = within(answer(leader, open_bank(102))).await.expect("five nodes go on");
    assert_eq!(answer.outcome, Ok(Receipt::Done));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_peer_port_is_open_before_the_node_begins_to_serve() {
    let folder = tempfile::tempdir().expect("temporary folder");
    let config = Arc::new(configs(folder.path()).remove(0));
    let running = started(config.clone()).await;
    let _not_polled = running.serve_peer_port(config.clone());
    std::net::TcpStream::connect(config.node.peer_listen).expect("the peer port is open");
}
