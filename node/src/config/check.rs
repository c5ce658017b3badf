//! Validates the configuration before the node starts.

use std::collections::BTreeSet;
use std::fmt::Display;

use super::{Config, ConfigError, Layout};

impl Config {
    /// Validates every configuration value.
    pub(super) fn check(&self) -> Result<(), ConfigError> {
        name("cluster_id", &self.cluster_id)?;
        self.check_members()?;
        self.check_own_entry()?;
        self.check_layout()?;
        self.check_dial()?;
        self.check_raft()?;
        self.check_limits()?;
        if self.log.level.parse::<tracing_subscriber::EnvFilter>().is_err() {
            return invalid("log.level", &self.log.level, "use error, warn, info, debug or trace");
        }
        Ok(())
    }

    fn check_members(&self) -> Result<(), ConfigError> {
        let (mut ids, mut names) = (BTreeSet::new(), BTreeSet::new());
        let (mut peers, mut clients) = (BTreeSet::new(), BTreeSet::new());
        for (i, member) in self.members.iter().enumerate() {
            let key = |field: &str| format!("members[{i}].{field}");
            name(&key("name"), &member.name)?;
            name(&key("city"), &member.city)?;
            if member.id == 0 {
                return invalid(key("id"), member.id, "give every member an id greater than 0");
            }
            if !ids.insert(member.id) {
                return invalid(key("id"), member.id, "duplicate id; every id must be unique");
            }
            if !names.insert(&member.name) {
                return invalid(
                    key("name"),
                    &member.name,
                    "duplicate name; every member needs a unique name",
                );
            }
            for (field, address, seen) in [
                ("peer_address", &member.peer_address, &mut peers),
                ("client_address", &member.client_address, &mut clients),
            ] {
                if !is_host_and_port(address) {
                    return invalid(
                        key(field),
                        address,
                        "use the form host:port, with a port from 1 to 65535",
                    );
                }
                if !seen.insert(address) {
                    return invalid(
                        key(field),
                        address,
                        "duplicate address; two members cannot share an address",
                    );
                }
            }
        }
        Ok(())
    }

    fn check_own_entry(&self) -> Result<(), ConfigError> {
        let node = &self.node;
        let Some(own) = self.member(node.id) else {
            return invalid("node.id", node.id, "add an entry with this id to members");
        };
        if own.name != node.name {
            return invalid(
                "node.name",
                &node.name,
                "must match the name of this node's entry in members",
            );
        }
        if own.city != node.city {
            return invalid(
                "node.city",
                &node.city,
                "must match the city of this node's entry in members",
            );
        }
        if node.data_dir.as_os_str().is_empty() {
            return invalid("node.data_dir", "\"\"", "specify a folder that only this node uses");
        }
        if node.client_listen == node.peer_listen {
            return invalid(
                "node.peer_listen",
                node.peer_listen,
                "must differ from client_listen; clients and peers need separate ports",
            );
        }
        let ports = [node.client_listen, node.peer_listen];
        if let Some(listen) = node.metrics_listen.filter(|listen| ports.contains(listen)) {
            return invalid(
                "node.metrics_listen",
                listen,
                "must differ from client_listen and peer_listen; monitoring needs a separate port",
            );
        }
        Ok(())
    }

    fn check_layout(&self) -> Result<(), ConfigError> {
        let cities = self.cities().len();
        match self.layout {
            Layout::DualCity if cities != 2 => {
                invalid("layout", self.layout.as_str(), "members must be in exactly two cities")
            }
            Layout::SingleCity if cities != 1 => {
                invalid("layout", self.layout.as_str(), "all members must be in one city")
            }
            Layout::Witnessed if !self.has_witness() => invalid(
                "layout",
                self.layout.as_str(),
                "members must be in two cities, with a single witness node at a third site",
            ),
            Layout::DualCity | Layout::Witnessed | Layout::SingleCity => Ok(()),
        }
    }

    /// Returns whether there are exactly three sites, and exactly one of them has a single node.
    fn has_witness(&self) -> bool {
        let cities = self.cities();
        cities.len() == 3 && cities.iter().filter(|(_, nodes)| nodes.len() == 1).count() == 1
    }

    fn check_dial(&self) -> Result<(), ConfigError> {
        let mut ids = BTreeSet::new();
        for (i, dial) in self.dial.iter().enumerate() {
            if !ids.insert(dial.id) {
                return invalid(
                    format!("dial[{i}].id"),
                    dial.id,
                    "duplicate id; every id must be unique",
                );
            }
            if !is_host_and_port(&dial.peer_address) {
                let key = format!("dial[{i}].peer_address");
                return invalid(
                    key,
                    &dial.peer_address,
                    "use the form host:port, with a port from 1 to 65535",
                );
            }
        }
        Ok(())
    }

    fn check_raft(&self) -> Result<(), ConfigError> {
        let raft = &self.raft;
        within("raft.heartbeat_interval_ms", raft.heartbeat_interval_ms, 10, 10_000)?;
        within("raft.election_timeout_max_ms", raft.election_timeout_max_ms, 1, 120_000)?;
        if raft.heartbeat_interval_ms >= raft.election_timeout_min_ms {
            return invalid(
                "raft.election_timeout_min_ms",
                raft.election_timeout_min_ms,
                "must be greater than heartbeat_interval_ms; choose a value well above that \
                 interval plus the round-trip time between the cities",
            );
        }
        if raft.election_timeout_min_ms >= raft.election_timeout_max_ms {
            return invalid(
                "raft.election_timeout_max_ms",
                raft.election_timeout_max_ms,
                "must be greater than election_timeout_min_ms, so that nodes do not start their \
                 elections at the same time",
            );
        }
        within("raft.snapshot_log_bytes", raft.snapshot_log_bytes, 1_024, 1 << 40)?;
        within("raft.snapshot_keep_entries", raft.snapshot_keep_entries, 1, 10_000_000)?;
        within("raft.lagging_log_bytes", raft.lagging_log_bytes, 0, 1 << 40)?;
        within("raft.snapshot_rate_mb_per_s", raft.snapshot_rate_mb_per_s, 0, 100_000)?;
        within("raft.max_in_flight_batches", raft.max_in_flight_batches as u64, 1, 1_024)?;
        if raft.clock_step_limit_ms != 0 {
            within("raft.clock_step_limit_ms", raft.clock_step_limit_ms, 10_000, 86_400_000)?;
        }
        // A node stores its time every ten minutes, so a shorter limit would block a plain reboot.
        if raft.clock_downtime_limit_ms != 0 {
            let limit_ms = raft.clock_downtime_limit_ms;
            within("raft.clock_downtime_limit_ms", limit_ms, 1_800_000, 366 * 86_400_000)?;
        }
        within("raft.clock_ahead_limit_ms", raft.clock_ahead_limit_ms, 100, 3_600_000)
    }

    fn check_limits(&self) -> Result<(), ConfigError> {
        let limits = &self.limits;
        let concurrent = u64::from(limits.concurrent_requests_per_connection);
        // A client's message is replicated in a single message between nodes, which is limited to
        // 64 MiB including overhead. The upper limit here leaves room for that overhead.
        within("limits.max_message_bytes", limits.max_message_bytes as u64, 4_096, 32 << 20)?;
        within("limits.request_timeout_ms", limits.request_timeout_ms, 100, 600_000)?;
        within("limits.concurrent_requests_per_connection", concurrent, 1, 100_000)?;
        within("limits.max_connections", limits.max_connections, 16, 1 << 20)?;
        within("limits.connections_per_caller", limits.connections_per_caller, 1, 1 << 20)?;
        within("limits.open_calls_per_caller", limits.open_calls_per_caller, 1, 1 << 30)?;
        within("limits.streams_per_caller", limits.streams_per_caller, 1, 1 << 30)?;
        within("limits.stored_bytes_per_caller", limits.stored_bytes_per_caller, 1 << 14, 1 << 50)?;
        within("limits.memory_budget_bytes", limits.memory_budget_bytes, 1 << 20, 1 << 50)?;
        let buffered = limits.buffered_bytes_per_caller;
        within(
            "limits.buffered_bytes_per_caller",
            buffered,
            2 * limits.max_message_bytes as u64,
            1 << 40,
        )
    }
}

fn within(key: &str, value: u64, least: u64, most: u64) -> Result<(), ConfigError> {
    if (least..=most).contains(&value) {
        return Ok(());
    }
    invalid(key, format!("{value} (allowed: {least} to {most})"), "out of range")
}

fn name(key: &str, value: &str) -> Result<(), ConfigError> {
    let plain = |b: u8| b.is_ascii_alphanumeric() || b == b'-' || b == b'_';
    if (1..=64).contains(&value.len()) && value.bytes().all(plain) {
        return Ok(());
    }
    invalid(key, format!("{value:?}"), "use 1 to 64 characters of A-Z, a-z, 0-9, '-' and '_'")
}

fn is_host_and_port(address: &str) -> bool {
    address.rsplit_once(':').is_some_and(|(host, port)| {
        let port = port.parse::<u16>().is_ok_and(|port| port > 0);
        let host_characters = |b: u8| b.is_ascii_alphanumeric() || b"-._:[]".contains(&b);
        port && !host.is_empty() && host.bytes().all(host_characters)
    })
}

fn invalid<T>(
    key: impl Into<String>,
    value: impl Display,
    problem: &'static str,
) -> Result<T, ConfigError> {
    Err(ConfigError::Invalid { key: key.into(), value: value.to_string(), problem })
}
