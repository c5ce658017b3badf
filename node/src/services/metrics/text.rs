//! The numbers themselves. `deploy/prometheus` has rules that name them.

use std::fmt::Write as _;
use std::time::Duration;

use crate::config::Config;
use crate::raft::{RaftStatus, Replica};
use crate::security::Certificates;
use crate::services::alarms::{self, Alarm, Code};
use crate::services::quota::{Quotas, Resource};
use crate::services::requests::{BOUNDS, Requests};

/// Lines of one name and kind. By hand: all of the format is these 17 lines, for which
/// `prometheus-client` 0.26 would bring three more crates.
struct Text(String);

impl Text {
    /// What the lines of a name mean; they follow.
    fn about(&mut self, kind: &str, name: &str, help: &str) {
        // Writing to a String cannot fail.
        let _ = write!(self.0, "# HELP registry_{name} {help}\n# TYPE registry_{name} {kind}\n");
    }

    fn line(&mut self, name: &str, labels: &str, value: f64) {
        let _ = writeln!(self.0, "registry_{name}{labels} {value}");
    }

    /// One of the numbers, in its base unit.
    fn put(&mut self, kind: &str, name: &str, help: &str, value: f64) {
        self.about(kind, name, help);
        self.line(name, "", value);
    }
}

fn flag(value: bool) -> f64 {
    if value { 1.0 } else { 0.0 }
}

/// An age; -1 for what never was.
fn seconds(age: Option<Duration>) -> f64 {
    age.map_or(-1.0, |age| age.as_secs_f64())
}

pub(super) async fn of(
    config: &Config,
    certificates: &Certificates,
    replica: &Replica,
    requests: &Requests,
    quotas: &Quotas,
    started_at_ms: i64,
) -> String {
    let raft = replica.status();
    let alarms = alarms::of(config, certificates, quotas, replica, &raft).await;
    let applied = replica.ledger().read().await.log_index;
    let mut text = Text(String::new());
    text.about("gauge", "node_info", "This node.");
    let node = &config.node;
    let labels = format!(
        "{{cluster_id=\"{}\",node=\"{}\",city=\"{}\",layout=\"{}\",version=\"{}\"}}",
        config.cluster_id,
        node.name,
        node.city,
        config.layout.as_str(),
        env!("CARGO_PKG_VERSION"),
    );
    text.line("node_info", &labels, 1.0);
    of_alarms(&mut text, &alarms);
    of_cluster(&mut text, replica, &raft, applied);
    of_node(&mut text, config, certificates, started_at_ms);
    of_copies(&mut text, replica);
    of_counters(&mut text, &raft);
    of_requests(&mut text, requests);
    of_quotas(&mut text, quotas);
    text.0
}

fn of_quotas(text: &mut Text, quotas: &Quotas) {
    let label = |resource: Resource| format!("{{resource=\"{}\"}}", resource.name());
    text.about("gauge", "client_resources_used", "What all callers hold on this node.");
    for resource in Resource::ALL {
        text.line("client_resources_used", &label(resource), quotas.total_used(resource) as f64);
    }
    text.about("gauge", "client_resources_limit", "What all callers may hold on this node.");
    for resource in Resource::ALL {
        text.line("client_resources_limit", &label(resource), quotas.total_limit(resource) as f64);
    }
}

/// Every code has a line, so that a rule finds it before anything is wrong.
fn of_alarms(text: &mut Text, alarms: &[Alarm]) {
    let help = "What a person should look at: cluster status tells it in words.";
    text.put("gauge", "alarms", help, alarms.len() as f64);
    let alarm = "1 while there is such an alarm; `registryctl runbook CODE` says what to do.";
    text.about("gauge", "alarm", alarm);
    for code in Code::ALL {
        let is_on = alarms.iter().any(|alarm| alarm.code == *code);
        text.line("alarm", &format!("{{code=\"{}\"}}", code.name()), flag(is_on));
    }
}

fn of_cluster(text: &mut Text, replica: &Replica, raft: &RaftStatus, applied: u64) {
    let directory = replica.directory();
    for (name, help, value) in [
        (
            "serving",
            "1 while something was committed in the last seconds, and this node takes part.",
            flag(replica.is_serving()),
        ),
        (
            "membership_as_layout",
            "0 is an alarm: the voters are not those that the ledger commands.",
            flag(raft.membership_as_layout),
        ),
        (
            "one_city",
            "1 while a commit is durable in one city only.",
            flag(directory.is_one_city()),
        ),
        (
            "is_leader",
            "1 on the leader. 0 on a leader that lost its quorum, because it may have been replaced.",
            flag(raft.state == "leader" && !replica.is_cut_off()),
        ),
        ("term", "Raft term.", raft.term as f64),
        ("recovery_epoch", "Of this node.", directory.recovery_epoch() as f64),
        (
            "superseded_by_epoch",
            "Not 0: the others recovered without this node.",
            directory.superseded_by().unwrap_or(0) as f64,
        ),
        (
            "members_fenced",
            "Not 0: so many members, this one included, lost a part of the log that they had acknowledged.",
            raft.lacking.len() as f64,
        ),
        (
            "quorum_age_seconds",
            "Since a quorum was known to stand; -1 when never.",
            seconds(raft.quorum_age),
        ),
        (
            "commit_age_seconds",
            "Since something was known to be committed; -1 when never.",
            seconds(raft.commit_age),
        ),
        ("last_log_index", "Of this node's log.", raft.last_log_index as f64),
        ("applied_log_index", "Of the ledger.", applied as f64),
        ("snapshot_log_index", "Of the newest snapshot.", raft.snapshot_log_index as f64),
    ] {
        text.put("gauge", name, help, value);
    }
}

fn of_node(text: &mut Text, config: &Config, certificates: &Certificates, started_at_ms: i64) {
    let disk = alarms::disk(config);
    let certificate_end_s = certificates.first_end_s().unwrap_or(0);
    let files_differ = certificates.served().iter().any(|of| of.files_differ);
    for (name, help, value) in [
        ("rules_known", "Newest rules that this program applies.", f64::from(config.rules_known)),
        (
            "certificate_expiry_timestamp_seconds",
            "When the first certificate in use expires.",
            certificate_end_s as f64,
        ),
        (
            "certificate_files_differ",
            "1 while certificates are in use that are not those in the files.",
            flag(files_differ),
        ),
        ("disk_free_bytes", "For the data.", disk.map_or(0, |disk| disk.free_bytes) as f64),
        ("disk_size_bytes", "For the data.", disk.map_or(0, |disk| disk.total_bytes) as f64),
        (
            "process_resident_memory_bytes",
            "Memory of this process; 0 when the system does not tell.",
            resident_bytes().unwrap_or(0) as f64,
        ),
        (
            "process_start_time_seconds",
            "When this process began, since 1970.",
            started_at_ms as f64 / 1e3,
        ),
    ] {
        text.put("gauge", name, help, value);
    }
}

fn of_copies(text: &mut Text, replica: &Replica) {
    let Replica::Member(consensus) = replica else { return };
    let copies = consensus.copies();
    let help = "Since a backup was fetched whole from any node; -1 when never.";
    text.put("gauge", "backup_age_seconds", help, seconds(copies.backup_age()));
    let help = "Since an archive had all of the log; -1 when never.";
    text.put("gauge", "archive_age_seconds", help, seconds(copies.archive_age()));
}

fn of_counters(text: &mut Text, raft: &RaftStatus) {
    let counters = &raft.counters;
    for (name, help, value) in [
        ("log_fsyncs_total", "Of the log.", counters.log_fsyncs as f64),
        ("log_fsync_seconds_total", "They took.", counters.log_fsync_total_us as f64 / 1e6),
        ("log_appended_entries_total", "Of the log.", counters.log_appended_entries as f64),
        ("log_appended_bytes_total", "Of the log.", counters.log_appended_bytes as f64),
        ("proposals_total", "Log entries proposed here.", counters.proposals as f64),
        ("commands_applied_total", "By the ledger.", counters.commands_applied as f64),
        ("snapshots_installed_total", "From others.", counters.snapshots_installed as f64),
        ("read_rounds_total", "For linearizable reads.", counters.read_rounds as f64),
        ("read_round_seconds_total", "They took.", counters.read_round_total_us as f64 / 1e6),
    ] {
        text.put("counter", name, help, value);
    }
}

/// Of methods that were called since the start.
fn of_requests(text: &mut Text, requests: &Requests) {
    const DURATION: &str = "request_duration_seconds";
    text.about("histogram", DURATION, "Until the answer, or the first word of a stream.");
    for method in requests.called() {
        let name = method.name;
        let cumulative = method.cumulative();
        let bounds = BOUNDS.iter().map(|bound| bound.as_secs_f64().to_string());
        for (le, count) in bounds.chain(["+Inf".to_owned()]).zip(cumulative) {
            let labels = format!("{{method=\"{name}\",le=\"{le}\"}}");
            text.line(&format!("{DURATION}_bucket"), &labels, count as f64);
        }
        let labels = format!("{{method=\"{name}\"}}");
        text.line(&format!("{DURATION}_sum"), &labels, method.seconds());
        text.line(&format!("{DURATION}_count"), &labels, cumulative[BOUNDS.len()] as f64);
    }
    let help =
        "refused: a no that the caller has to deal with; failed: the registry could not answer.";
    text.about("counter", "request_errors_total", help);
    for method in requests.called() {
        for (kind, count) in method.errors() {
            let labels = format!("{{method=\"{}\",kind=\"{kind}\"}}", method.name);
            text.line("request_errors_total", &labels, count as f64);
        }
    }
}

/// Memory that this process has at the moment.
fn resident_bytes() -> Option<u64> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"))?;
    let kib: u64 = line.trim().strip_suffix("kB")?.trim().parse().ok()?;
    kib.checked_mul(1_024)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn this_process_knows_its_memory() {
        let bytes = resident_bytes().expect("Linux tells");
        assert!((1 << 20..1 << 40).contains(&bytes), "{bytes}");
    }
}
