//! Which nodes a simulated cluster has, and the folder in which their ledgers lie.

use std::fs;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use registry_chaos_tests::cluster::{
    Layout, Member, NodeConfig, deployed_configs, repository_root,
};
use registry_chaos_tests::model::Rng;
use registry_chaos_tests::scratch;
use registry_node::Config;
use registry_pki as pki;

use crate::workload::{self, Learner, Seat};

const CLIENT_PORT: u16 = 7_100;
pub(super) const PEER_PORT: u16 = 7_200;
/// The guard allows 30 days, because a simulation may leave all nodes down for 29 days.
const DOWNTIME_LIMIT_MS: u64 = 30 * 24 * 3_600_000;
/// The ids and the names of the nodes that some seeds add to shanghai.
const NEW_NODES: [(u64, &str); 3] = [(14, "sh-4"), (15, "sh-5"), (16, "sh-6")];
/// How folders begin; then comes the process.
const FOLDER: &str = "registry-simulation-";

/// Certificates and folders of the one simulation that a process runs.
#[derive(Debug)]
pub struct Ground {
    folder: PathBuf,
    /// Everything that happens goes to standard output at once.
    pub(super) tells: bool,
    /// Where the history goes at the end.
    pub(super) exports_to: Option<PathBuf>,
    /// The kind of fault that never comes.
    pub(super) left_out: Option<String>,
}

/// What differs between seeds in the nodes' configuration.
#[derive(Clone, Copy, Debug)]
pub(super) struct Tuning {
    /// With so much log behind it, each takes a snapshot and purges.
    pub(super) snapshot_log_bytes: u64,
    /// After it a node says that it does not know the outcome.
    pub(super) request_timeout_ms: u64,
    /// The shorter, the more leaders a simulation sees.
    pub(super) heartbeat_interval_ms: u64,
}

/// One node.
#[derive(Clone, Debug)]
pub(super) struct Node {
    pub(super) config: Config,
    pub(super) address: IpAddr,
    /// The content of the file from which `config` was loaded.
    source: NodeConfig,
}

impl Node {
    /// Where its log lies.
    pub(super) fn log(&self) -> PathBuf {
        self.config.node.data_dir.join("log")
    }

    /// Ends its process as nobody expects it: what its ledger had not written to files
    /// is gone, and would not be if the database were closed.
    pub(super) fn killed(&self, end: impl FnOnce()) -> anyhow::Result<()> {
        let ledger = self.config.node.data_dir.join("ledger");
        let kept = self.config.node.data_dir.join("kept");
        if !ledger.exists() {
            end();
            return Ok(());
        }
        scratch::copy(&ledger, &kept)?;
        end();
        fs::remove_dir_all(&ledger)?;
        fs::rename(&kept, &ledger)?;
        Ok(())
    }

    pub(super) fn client_address(&self) -> String {
        SocketAddr::new(self.address, CLIENT_PORT).to_string()
    }
}

impl Ground {
    /// Makes the certificates, in memory where the system has a file system there.
    ///
    /// # Errors
    /// When the folder cannot be made.
    pub fn new() -> anyhow::Result<Self> {
        let memory = Path::new("/dev/shm");
        let base = if memory.is_dir() { memory.to_owned() } else { std::env::temp_dir() };
        remove_left(&base);
        let folder = base.join(format!("{FOLDER}{}", std::process::id()));
        fs::create_dir_all(&folder).with_context(|| format!("making {}", folder.display()))?;
        let ground = Self { folder, tells: false, exports_to: None, left_out: None };
        let mut certified = pki::Layout::dual_city();
        let dual = deployed_configs(&repository_root(), Layout::DualCity)?;
        let witnessed = deployed_configs(&repository_root(), Layout::Witnessed)?;
        let named = dual.iter().chain(&witnessed).map(|it| (it.node.id, it.node.name.clone()));
        certified.nodes = named.chain(NEW_NODES.map(|(id, name)| (id, name.to_owned()))).collect();
        certified.nodes.sort();
        certified.nodes.dedup();
        certified.users.extend(workload::users());
        pki::init(&ground.pki(), &certified).context("making the certificates")?;
        workload::certify_later_roles(&ground.pki())?;
        Ok(ground)
    }

    /// The same, telling everything as it happens.
    #[must_use]
    pub fn telling(mut self) -> Self {
        self.tells = true;
        self
    }

    /// The same, writing what was asked and answered into a folder: see
    /// [`History::export`](crate::history::History::export).
    #[must_use]
    pub fn exporting(mut self, folder: &Path) -> Self {
        self.exports_to = Some(folder.to_owned());
        self
    }

    /// The same without one kind of fault, of [`SEPARABLE`](super::SEPARABLE).
    #[must_use]
    pub fn without(mut self, kind: Option<String>) -> Self {
        self.left_out = kind;
        self
    }

    pub(super) fn pki(&self) -> PathBuf {
        self.folder.join("pki")
    }

    /// The nodes of a layout, with empty folders.
    pub(super) fn nodes(&self, layout: Layout, tuning: &Tuning) -> anyhow::Result<Vec<Node>> {
        let mut nodes = Vec::new();
        for mut config in deployed_configs(&repository_root(), layout)? {
            let at = |id: u64, port| SocketAddr::new(address_of(id), port);
            config.node.client_listen = at(config.node.id, CLIENT_PORT);
            config.node.peer_listen = at(config.node.id, PEER_PORT);
            for member in &mut config.members {
                member.client_address = at(member.id, CLIENT_PORT);
                member.peer_address = at(member.id, PEER_PORT);
            }
            let raft = &mut config.raft;
            raft.snapshot_log_bytes = Some(tuning.snapshot_log_bytes);
            raft.lagging_log_bytes = Some(tuning.snapshot_log_bytes);
            raft.snapshot_keep_entries = Some(10);
            raft.clock_downtime_limit_ms = Some(DOWNTIME_LIMIT_MS);
            raft.heartbeat_interval_ms = Some(tuning.heartbeat_interval_ms);
            raft.election_timeout_min_ms = Some(tuning.heartbeat_interval_ms * 9 / 4);
            raft.election_timeout_max_ms = Some(tuning.heartbeat_interval_ms * 9 / 2);
            config.limits.request_timeout_ms = Some(tuning.request_timeout_ms);
            nodes.push(self.node(config)?);
        }
        Ok(nodes)
    }

    /// Appends an empty node in shanghai. In most seeds, it replaces one of that city's voters.
    pub(super) fn add_learner(
        &self,
        nodes: &mut Vec<Node>,
        rng: &mut Rng,
    ) -> anyhow::Result<Learner> {
        let voters: Vec<&Node> =
            nodes.iter().filter(|it| it.config.node.city == "shanghai").collect();
        let (node, learner) = self.new_node(rng.pick(&voters).context("a node")?, NEW_NODES[0])?;
        nodes.push(node);
        Ok(Learner { replaces: learner.replaces.filter(|_| rng.chance(75)), ..learner })
    }

    /// Returns three empty nodes with which shanghai can return after its loss.
    pub(super) fn new_city(&self, nodes: &[Node]) -> anyhow::Result<(Vec<Node>, Vec<Learner>)> {
        let old = nodes.iter().filter(|it| it.config.node.city == "shanghai");
        old.zip(NEW_NODES).map(|(old, new)| self.new_node(old, new)).collect()
    }

    /// Returns an empty node that can take the place of `old`.
    fn new_node(
        &self,
        old: &Node,
        (node_id, name): (u64, &str),
    ) -> anyhow::Result<(Node, Learner)> {
        let (mut config, name) = (old.source.clone(), name.to_owned());
        let old = (config.node.id, std::mem::replace(&mut config.node.name, name.clone()));
        let [client_address, peer_address] =
            [CLIENT_PORT, PEER_PORT].map(|port| SocketAddr::new(address_of(node_id), port));
        let (node, tls) = (&mut config.node, &mut config.tls);
        (node.id, node.client_listen, node.peer_listen) = (node_id, client_address, peer_address);
        let keys =
            [&mut tls.client_cert, &mut tls.client_key, &mut tls.peer_cert, &mut tls.peer_key];
        for path in keys.into_iter().chain([&mut node.data_dir]) {
            *path = path.replace(&old.1, &name);
        }
        let city = node.city.clone();
        let seat =
            Seat { name: name.clone(), city: city.clone(), endpoint: client_address.to_string() };
        config.members.push(Member { id: node_id, name, city, peer_address, client_address });
        let (peer_address, replaces) = (peer_address.to_string(), Some(old));
        Ok((self.node(config)?, Learner { node_id, seat, peer_address, replaces }))
    }

    /// Writes a node's configuration file, and creates its empty data folder.
    fn node(&self, source: NodeConfig) -> anyhow::Result<Node> {
        let path = self.folder.join(format!("{}.toml", source.node.name));
        fs::write(&path, source.to_toml())?;
        let config = Config::load_in(&path, &self.folder)?;
        fs::create_dir_all(&config.node.data_dir)?;
        Ok(Node { address: address_of(config.node.id), config, source })
    }
}

impl Drop for Ground {
    fn drop(&mut self) {
        // What cannot be removed is in memory and gone with the next start.
        let _ = fs::remove_dir_all(&self.folder);
    }
}

/// Removes what processes left that were killed.
fn remove_left(base: &Path) {
    for item in fs::read_dir(base).into_iter().flatten().flatten() {
        let name = item.file_name();
        let process = name.to_str().and_then(|name| name.strip_prefix(FOLDER));
        if process.is_some_and(|id| !Path::new("/proc").join(id).exists()) {
            // Another one may be at it, or it belongs to somebody else.
            let _ = fs::remove_dir_all(item.path());
        }
    }
}

pub(super) fn address_of(node_id: u64) -> IpAddr {
    IpAddr::V4(Ipv4Addr::new(10, 0, 0, u8::try_from(node_id).unwrap_or(u8::MAX)))
}
