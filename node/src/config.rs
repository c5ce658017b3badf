//! The node's configuration: one TOML file, overridden by `REGISTRY__SECTION__KEY` variables.
//!
//! The doc comments of the fields are also the text of `docs/reference/configuration.md`.
//!
//! No other module reads the file or the environment. Unknown keys are rejected. All values are
//! validated once, so the rest of the node can rely on them.

mod check;
mod paths;

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use figment::Figment;
use figment::providers::{Env, Format as _, Toml};
use serde::Deserialize;

/// The complete configuration of a node.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Config {
    /// Cluster name, sent with every call between nodes. It must be the same on every member, and
    /// must never change.
    pub cluster_id: String,
    /// How the members form quorums: `dual-city`, `witnessed` or `single-city`. It is the same on
    /// every member.
    pub layout: Layout,
    /// This node's identity and listen addresses.
    pub node: NodeConfig,
    /// TLS certificates and keys for the client port and the peer port.
    pub tls: TlsConfig,
    /// Raft timeouts and size limits.
    #[serde(default)]
    pub raft: RaftConfig,
    /// Resource limits for clients.
    #[serde(default)]
    pub limits: LimitsConfig,
    /// Logging settings.
    #[serde(default)]
    pub log: LogConfig,
    /// The members with which the cluster is bootstrapped, including this node. A node that joins
    /// later lists the current members and itself.
    pub members: Vec<MemberConfig>,
    /// Overrides the peer address of members that joined after bootstrap. Needed only if this node
    /// cannot reach a member at the address recorded in the ledger.
    #[serde(default)]
    pub dial: Vec<DialConfig>,
    /// Newest rules version that this node applies. It cannot be set in the file. It is the newest
    /// version that the binary supports, unless a test lowers it to imitate an earlier release.
    #[serde(skip, default = "rules_known")]
    pub rules_known: u32,
    /// Offset added to this node's clock. It cannot be set in the file. It is 0, unless
    /// `--clock-offset-ms` simulates clock skew.
    #[serde(skip)]
    pub clock_offset_ms: i64,
}

fn rules_known() -> u32 {
    registry_ledger::RULES_KNOWN
}

/// How the members form quorums.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "kebab-case")]
pub enum Layout {
    /// Every commit needs a majority in each of two cities.
    DualCity,
    /// Two cities and one witness node at a third site. A commit needs a majority of all voters.
    Witnessed,
    /// One voter set in one city. Used for comparison benchmarks.
    SingleCity,
}

/// This node's identity and listen addresses.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NodeConfig {
    /// Raft node id. It must be greater than 0 and is never reused.
    pub id: u64,
    /// Display name, such as `sh-1`. It must match this node's entry in `members`.
    pub name: String,
    /// City in which the node runs, such as `shanghai`. It must match this node's entry in
    /// `members`.
    pub city: String,
    /// Folder for the Raft log and the ledger. It must contain nothing else.
    pub data_dir: PathBuf,
    /// Address and port on which the node listens for clients.
    pub client_listen: SocketAddr,
    /// Address of the plain HTTP metrics endpoint. The endpoint is disabled if this is unset.
    #[serde(default)]
    pub metrics_listen: Option<SocketAddr>,
    /// Address and port on which the node listens for other nodes.
    pub peer_listen: SocketAddr,
}

/// Paths of the PEM files. There is no plaintext mode.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TlsConfig {
    /// CA certificate that the client port trusts.
    pub client_ca: PathBuf,
    /// This node's certificate on the client port.
    pub client_cert: PathBuf,
    /// Private key of `client_cert`.
    pub client_key: PathBuf,
    /// CA certificate that the peer port trusts.
    pub peer_ca: PathBuf,
    /// This node's certificate on the peer port.
    pub peer_cert: PathBuf,
    /// Private key of `peer_cert`.
    pub peer_key: PathBuf,
    /// This node's keys for cosigning log checkpoints. Default: `cosigner.key` in the directory of
    /// the peer key.
    #[serde(default)]
    pub cosigner_key: Option<PathBuf>,
    /// The private keys with which a node signs log checkpoints as the public log, rather than as
    /// an individual node. All nodes have the same keys. Default: `log.key` in the directory of the
    /// peer key.
    #[serde(default)]
    pub log_key: Option<PathBuf>,
}

/// Raft timeouts and size limits.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct RaftConfig {
    /// Interval between the leader's heartbeats. It must exceed the round-trip time between the
    /// cities.
    pub heartbeat_interval_ms: u64,
    /// Time without a message after which a follower checks whether its leader is gone. Also the
    /// minimum time between the end of the leader lease and an ordinary election.
    pub election_timeout_min_ms: u64,
    /// Maximum time that a node waits before it starts an election. Also the length of the leader
    /// lease, during which followers do not vote for another node.
    pub election_timeout_max_ms: u64,
    /// Number of bytes written to the Raft log between two snapshots.
    pub snapshot_log_bytes: u64,
    /// Number of log entries retained after a snapshot, for lagging members.
    pub snapshot_keep_entries: u64,
    /// Maximum bytes of extra log retained for members that lag or are receiving a snapshot. A
    /// member that lags further is sent a new snapshot. With 0, no extra log is retained.
    pub lagging_log_bytes: u64,
    /// Rate limit for sending snapshots while entries are being written, in MB (millions of bytes)
    /// per second. An idle cluster has no limit, and 0 disables the limit.
    pub snapshot_rate_mb_per_s: u64,
    /// Maximum number of log entries that the leader has proposed but not yet applied.
    pub max_in_flight_batches: usize,
    /// Largest allowed difference between the leader's clock and the clocks of a majority of the
    /// voters.
    pub clock_ahead_limit_ms: u64,
    /// Largest step of the wall clock that the node follows. After a larger step, the node counts
    /// on from its last trusted time until the clock returns or two operators accept the new time.
    /// With 0, the node follows every step.
    pub clock_step_limit_ms: u64,
    /// Longest downtime after which a node believes its clock at boot. If the clock shows a longer
    /// downtime, the node accepts no writes until a running node or two operators confirm the time.
    /// The default of six hours catches a hardware clock that shows Beijing time instead of UTC.
    /// With 0, the node believes any clock.
    pub clock_downtime_limit_ms: u64,
}

/// Resource limits for clients.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct LimitsConfig {
    /// Size of the largest message that is accepted on the client port.
    pub max_message_bytes: usize,
    /// Timeout of one request. The outcome of a write that times out is unknown.
    pub request_timeout_ms: u64,
    /// Maximum number of concurrent calls on one connection.
    pub concurrent_requests_per_connection: u32,
    /// Rate limit for one participant's calls to this node. It applies only while trades are being
    /// processed. 0 disables the limit.
    pub calls_per_second_per_caller: u32,
    /// Working time that all participants together get for each kind of query (lookups, feeds and
    /// scans), in milliseconds per second. One participant gets half. It applies only while trades
    /// are being processed. 0 disables the limit.
    pub query_ms_per_second: u32,
    /// Maximum number of client connections. The node never allows more than half of its process's
    /// limit of open files.
    pub max_connections: u64,
    /// Maximum number of connections of one participant.
    pub connections_per_caller: u64,
    /// Maximum number of open calls of one participant, including streams.
    pub open_calls_per_caller: u64,
    /// Maximum number of open streams of one participant.
    pub streams_per_caller: u64,
    /// Maximum bytes that the node buffers for one participant, in unfinished requests and unread
    /// responses. It must be at least twice `limits.max_message_bytes`.
    pub buffered_bytes_per_caller: u64,
    /// Maximum bytes of the responses that are stored for one participant's writes of the last 30
    /// days. The leader refuses new writes beyond it. Each representative has its own limit.
    /// It is at least 16384.
    pub stored_bytes_per_caller: u64,
    /// The node raises the alarm `MEMORY_HIGH` if it uses more memory than this. It is at least
    /// 1048576.
    pub memory_budget_bytes: u64,
}

/// Logging settings.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct LogConfig {
    /// Format of the log lines on standard error: `text` or `json`.
    pub format: LogFormat,
    /// A log level, or directives such as `info,registry_node=debug`.
    pub level: String,
}

/// Output format of the log lines.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
pub enum LogFormat {
    /// One line of text per event.
    Text,
    /// One JSON object per event.
    Json,
}

/// One cluster member, with the addresses that this node uses for it.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct MemberConfig {
    /// The member's Raft node id.
    pub id: u64,
    /// The member's display name.
    pub name: String,
    /// City in which the member runs.
    pub city: String,
    /// `host:port` that this node dials to reach the member's peer port. It may be the local end of
    /// a proxy or tunnel.
    pub peer_address: String,
    /// `host:port` of the member's client port, returned to clients that are looking for the
    /// leader.
    pub client_address: String,
}

/// A peer address override for one member.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DialConfig {
    /// The member's Raft node id.
    pub id: u64,
    /// `host:port` that this node dials to reach the member's peer port.
    pub peer_address: String,
}

/// Why a configuration cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    /// The file cannot be read.
    #[error("cannot read the configuration {path}: {source}")]
    Read { path: PathBuf, source: std::io::Error },
    /// The file is not valid TOML, a key is unknown or missing, or a value has the wrong type.
    #[error("cannot parse the configuration {path}: {problem}")]
    Parse { path: PathBuf, problem: String },
    /// A relative path cannot be resolved, because the working directory does not exist.
    #[error("cannot resolve {key} = {path}: {source}")]
    Path { key: &'static str, path: PathBuf, source: std::io::Error },
    /// A value is invalid.
    #[error("{key} = {value}: {problem}")]
    Invalid {
        /// The key, e.g. `raft.heartbeat_interval_ms`.
        key: String,
        /// The invalid value.
        value: String,
        /// The problem and how to fix it.
        problem: &'static str,
    },
}

/// Describes an error with its key and its origin, but without figment's profile.
fn in_one_line(error: &figment::Error) -> String {
    let mut text = error.kind.to_string();
    if !error.path.is_empty() {
        text += &format!(" for key \"{}\"", error.path.join("."));
    }
    if let [origin] = error.origins() {
        text += &format!(" in {}", origin.metadata.name);
    }
    text
}

impl Config {
    /// Reads `path`, applies the environment overrides and validates the result. All paths in the
    /// result are absolute.
    ///
    /// # Errors
    /// If the file cannot be read or a value is invalid. The error names the key, its value and the
    /// fix.
    pub fn load(path: &Path) -> Result<Self, ConfigError> {
        Self::load_in(path, Path::new("."))
    }

    /// Loads the configuration of a node that works in `directory`. This is for programs that run
    /// several nodes in one process.
    ///
    /// # Errors
    /// See [`Config::load`].
    pub fn load_in(path: &Path, directory: &Path) -> Result<Self, ConfigError> {
        let text = std::fs::read_to_string(path)
            .map_err(|source| ConfigError::Read { path: path.to_owned(), source })?;
        let mut config: Self = Figment::from(Toml::string(&text))
            .merge(Env::prefixed("REGISTRY__").split("__"))
            .extract()
            .map_err(|error| ConfigError::Parse {
                path: path.to_owned(),
                problem: in_one_line(&error),
            })?;
        config.check()?;
        config.resolve_paths(directory)?;
        Ok(config)
    }

    /// Returns the member with this id.
    #[must_use]
    pub fn member(&self, id: u64) -> Option<&MemberConfig> {
        self.members.iter().find(|member| member.id == id)
    }

    /// Returns each city's name and member ids. Cities are sorted by name, and ids ascend.
    #[must_use]
    pub fn cities(&self) -> Vec<(String, Vec<u64>)> {
        let names: BTreeSet<&str> = self.members.iter().map(|m| m.city.as_str()).collect();
        names
            .into_iter()
            .map(|city| {
                let mut ids: Vec<u64> =
                    self.members.iter().filter(|m| m.city == city).map(|m| m.id).collect();
                ids.sort_unstable();
                (city.to_owned(), ids)
            })
            .collect()
    }
}

impl Layout {
    /// Returns the layout's name as used in the configuration, the log and the status.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::DualCity => "dual-city",
            Self::Witnessed => "witnessed",
            Self::SingleCity => "single-city",
        }
    }
}

impl LimitsConfig {
    /// Returns `request_timeout_ms` as a duration.
    #[must_use]
    pub fn request_timeout(&self) -> Duration {
        Duration::from_millis(self.request_timeout_ms)
    }
}

impl Default for RaftConfig {
    fn default() -> Self {
        Self {
            heartbeat_interval_ms: 200,
            election_timeout_min_ms: 450,
            election_timeout_max_ms: 900,
            snapshot_log_bytes: 256 * 1024 * 1024,
            snapshot_keep_entries: 4_096,
            lagging_log_bytes: 1024 * 1024 * 1024,
            snapshot_rate_mb_per_s: 50,
            max_in_flight_batches: 16,
            clock_ahead_limit_ms: 10_000,
            clock_step_limit_ms: 60_000,
            clock_downtime_limit_ms: 6 * 3_600_000,
        }
    }
}

impl Default for LimitsConfig {
    fn default() -> Self {
        Self {
            max_message_bytes: 1024 * 1024,
            request_timeout_ms: 10_000,
            concurrent_requests_per_connection: 512,
            calls_per_second_per_caller: 100,
            query_ms_per_second: 50,
            max_connections: 16_384,
            connections_per_caller: 256,
            open_calls_per_caller: 2_048,
            streams_per_caller: 256,
            buffered_bytes_per_caller: 64 << 20,
            stored_bytes_per_caller: 1 << 30,
            memory_budget_bytes: 4 << 30,
        }
    }
}

impl Default for LogConfig {
    fn default() -> Self {
        Self { format: LogFormat::Text, level: "info".to_owned() }
    }
}

#[cfg(test)]
mod reference_tests;
#[cfg(test)]
mod tests;
