//! The conditions under which a drill ran: time, hardware, software versions and load.

use std::collections::BTreeMap;

use registry_wording::text;
use serde::Serialize;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

pub use crate::paperwork::Plan;
use crate::session::Session;

#[derive(Clone, Debug, Default, Serialize)]
pub struct Conditions {
    pub target: String,
    pub layout: String,
    /// The emulated round-trip time between the cities. `None` if the latency is real.
    pub rtt_ms: Option<u64>,
    pub runs: u32,
    pub plan: Plan,
    /// The hardware of the machine that runs the drill. A local cluster runs on the same machine.
    hardware: Hardware,
    version: &'static str,
    previous_sha256: String,
}

#[derive(Clone, Debug, Default, Serialize)]
struct Hardware {
    processor: String,
    processors: usize,
    memory_mib: u64,
    kernel: String,
}

/// The versions of the programs and of the rules during a drill.
#[derive(Clone, Debug, Serialize)]
pub struct Versions {
    pub(super) registryctl: &'static str,
    /// The version of each node that was a member at the end of the drill, by node name.
    pub nodes: BTreeMap<String, String>,
    /// The rules version in force, or 0 if no node reported it.
    pub rules: u32,
}

/// The load on the cluster and on this machine during the measurement.
#[derive(Clone, Debug, Serialize)]
pub struct Load {
    /// The rate of acknowledged writes, summed over all probes.
    pub(super) writes_per_second: u64,
    pub(super) reads_per_second: u64,
    /// The number of successful requests, including those of the split-brain test.
    pub(super) requests_answered: usize,
    /// The number of log entries written during the drill, by any client.
    pub(super) log_entries: u64,
    /// The load averages over 1, 5 and 15 minutes of the machine that runs the drill.
    pub(super) load_average_before: String,
    pub(super) load_average_after: String,
}

impl Conditions {
    pub fn here(runs: u32, previous_sha256: &str) -> Self {
        Self {
            runs,
            hardware: Hardware::here(),
            version: env!("CARGO_PKG_VERSION"),
            previous_sha256: previous_sha256.to_owned(),
            ..Self::default()
        }
    }

    /// Returns a readable description of the hardware.
    pub(super) fn machine(&self) -> String {
        let Hardware { processor, processors, memory_mib, kernel } = &self.hardware;
        text!("{processors} × {processor}, {memory_mib} MiB, {kernel}")
    }
}

impl Hardware {
    /// Reads the hardware details from `/proc`. Details that are not available are left empty.
    fn here() -> Self {
        let field = |text: &str, key: &str| {
            let lines = text.lines().filter_map(|line| line.split_once(':'));
            let mut values = lines.filter(|(name, _)| name.trim() == key);
            values.next().map(|(_, value)| value.trim().to_owned()).unwrap_or_default()
        };
        let memory = field(&read_proc_file("/proc/meminfo"), "MemTotal");
        let memory_kib: u64 = memory.trim_end_matches(" kB").parse().unwrap_or_default();
        Self {
            processor: field(&read_proc_file("/proc/cpuinfo"), "model name"),
            processors: std::thread::available_parallelism().map_or(1, usize::from),
            memory_mib: memory_kib / 1_024,
            kernel: read_proc_file("/proc/sys/kernel/osrelease").trim().to_owned(),
        }
    }
}

impl Versions {
    pub fn of(sessions: &[Session]) -> Self {
        let nodes = || sessions.iter().flat_map(|session| &session.digests);
        Self {
            registryctl: env!("CARGO_PKG_VERSION"),
            nodes: nodes().map(|of| (of.node.clone(), of.version.clone())).collect(),
            rules: nodes().map(|of| of.rules_version).max().unwrap_or_default(),
        }
    }

    /// Returns a readable summary for the HTML page.
    pub fn words(&self) -> String {
        let mut programs: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for (node, version) in &self.nodes {
            programs.entry(version).or_default().push(node);
        }
        let nodes = programs.iter().map(|(version, nodes)| {
            let nodes = nodes.join(", ");
            text!("; registry-node {version} ({nodes})")
        });
        let nodes: String = nodes.collect();
        text!("registryctl {}{nodes}; version {} of the rules", self.registryctl, self.rules)
    }
}

impl Load {
    pub fn of(sessions: &[Session]) -> Self {
        let probes = || sessions.iter().flat_map(|session| &session.probes);
        let writes: usize = probes().map(|probe| probe.acknowledged).sum();
        let reads: usize = probes().map(|probe| probe.reads).sum();
        let contests = sessions.iter().map(|session| &session.contest);
        let granted: usize = contests.map(|of| of.granted_once + 2 * of.granted_twice).sum();
        let lasted_ms: u64 = sessions.iter().map(|session| session.lasted_ms).sum();
        let per_second = |count: usize| {
            let thousandfold = u64::try_from(count).unwrap_or(u64::MAX).saturating_mul(1_000);
            thousandfold / lasted_ms.max(1)
        };
        let average = |of: Option<&Session>, at: usize| {
            of.map(|session| session.load_averages[at].clone()).unwrap_or_default()
        };
        Self {
            writes_per_second: per_second(writes),
            reads_per_second: per_second(reads),
            requests_answered: writes + reads + granted,
            log_entries: sessions.iter().map(|session| session.log_entries).sum(),
            load_average_before: average(sessions.first(), 0),
            load_average_after: average(sessions.last(), 1),
        }
    }

    /// Returns a readable summary for the HTML page.
    pub fn words(&self) -> String {
        text!(
            "the probes made {} writes and {} reads per second; {} requests succeeded; all \
             clients together wrote {} log entries; the machine's load average was {} before \
             the drill and {} after it",
            self.writes_per_second,
            self.reads_per_second,
            self.requests_answered,
            self.log_entries,
            self.load_average_before,
            self.load_average_after
        )
    }
}

/// Returns the kernel's load averages over 1, 5 and 15 minutes.
pub(super) fn load_average() -> String {
    let told = read_proc_file("/proc/loadavg");
    told.split_whitespace().take(3).collect::<Vec<&str>>().join(" ")
}

/// Formats a time as RFC 3339 in UTC.
pub(super) fn date_and_time(unix_ms: i64) -> String {
    let time = OffsetDateTime::from_unix_timestamp(unix_ms / 1_000);
    time.ok().and_then(|time| time.format(&Rfc3339).ok()).unwrap_or_default()
}

fn read_proc_file(path: &str) -> String {
    std::fs::read_to_string(path).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_moment_has_its_zone() {
        assert_eq!(date_and_time(1_639_620_000_999), "2021-12-16T02:00:00Z");
    }
}
