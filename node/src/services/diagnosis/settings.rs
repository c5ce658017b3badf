//! Lists the settings in use, so that they can be compared between nodes.
//!
//! The list ends up in support bundles. Each key is therefore named here, and a new key that holds
//! a secret is never included by accident.

use registry_proto::registry::NodeSetting;

use crate::config::{Config, LimitsConfig, RaftConfig};

/// Lists every field of a section. A new field fails to compile until it is added.
macro_rules! section {
    ($name:literal, $kind:ident { $($field:ident),* }, $value:expr) => {{
        let $kind { $($field),* } = $value;
        [$((concat!($name, ".", stringify!($field)), $field.to_string())),*]
    }};
}

pub(super) fn in_use(config: &Config) -> Vec<NodeSetting> {
    let node = &config.node;
    let general = [
        ("cluster_id", config.cluster_id.clone()),
        ("layout", config.layout.as_str().to_owned()),
        ("node.data_dir", node.data_dir.display().to_string()),
        ("node.client_listen", node.client_listen.to_string()),
        ("node.peer_listen", node.peer_listen.to_string()),
        ("node.metrics_listen", node.metrics_listen.map(|it| it.to_string()).unwrap_or_default()),
        ("log.level", config.log.level.clone()),
    ];
    let raft = section!(
        "raft",
        RaftConfig {
            heartbeat_interval_ms,
            election_timeout_min_ms,
            election_timeout_max_ms,
            snapshot_log_bytes,
            snapshot_keep_entries,
            lagging_log_bytes,
            snapshot_rate_mb_per_s,
            max_in_flight_batches,
            clock_ahead_limit_ms,
            clock_step_limit_ms,
            clock_downtime_limit_ms
        },
        &config.raft
    );
    let limits = section!(
        "limits",
        LimitsConfig {
            max_message_bytes,
            request_timeout_ms,
            concurrent_requests_per_connection,
            calls_per_second_per_caller,
            query_ms_per_second,
            max_connections,
            connections_per_caller,
            open_calls_per_caller,
            streams_per_caller,
            buffered_bytes_per_caller,
            stored_bytes_per_caller,
            memory_budget_bytes
        },
        &config.limits
    );
    let all = general.into_iter().chain(raft).chain(limits);
    all.map(|(key, value)| NodeSetting { key: key.to_owned(), value }).collect()
}
