//! Renders the metrics. The rules in `deploy/prometheus` and the dashboards in `deploy/grafana`
//! refer to them by name.

use std::fmt::Write as _;
use std::time::Duration;

use crate::config::Config;
use crate::env::memory;
use crate::raft::{CityLink, RaftStatus, Replica, time};
use crate::security::Certificates;
use crate::services::alarms::{self, Alarm, Code};
use crate::services::quota::{Quotas, Resource};
use crate::services::rpc::requests::{BOUNDS, Requests};

/// A writer for the Prometheus text format. It is written by hand because it needs only 17 lines,
/// whereas `prometheus-client` 0.26 would add three crates.
pub(super) struct Text(String);

impl Text {
    /// Writes the HELP and TYPE lines that precede a metric's samples.
    pub(super) fn about(&mut self, kind: &str, name: &str, help: &str) {
        // Writing to a String cannot fail.
        let _ = write!(self.0, "# HELP registry_{name} {help}\n# TYPE registry_{name} {kind}\n");
    }

    pub(super) fn line(&mut self, name: &str, labels: &str, value: f64) {
        let _ = writeln!(self.0, "registry_{name}{labels} {value}");
    }

    /// Writes a metric with one unlabelled sample, in its base unit.
    pub(super) fn put(&mut self, kind: &str, name: &str, help: &str, value: f64) {
        self.about(kind, name, help);
        self.line(name, "", value);
    }
}

pub(super) fn flag(value: bool) -> f64 {
    if value { 1.0 } else { 0.0 }
}

/// Converts an age to seconds, or to -1 if the event never happened.
fn seconds(age: Option<Duration>) -> f64 {
    age.map_or(-1.0, |age| age.as_secs_f64())
}

pub(in crate::services) async fn of(
    config: &Config,
    certificates: &Certificates,
    replica: &Replica,
    requests: &Requests,
    quotas: &Quotas,
    started_at_ms: i64,
) -> String {
    let raft = replica.status();
    let alarms = alarms::of(config, certificates, quotas, replica, &raft).await;
    let (applied, last_day, ledger_time) = {
        let state = replica.ledger().read().await;
        (state.log_index, state.ledger.last_day(), state.ledger.ledger_time())
    };
    let mut text = Text(String::new());
    text.about("gauge", "node_info", "Identity and version of this node.");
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
    of_alarms(&mut text, &alarms, &alarms::missing_precautions(replica));
    of_cluster(&mut text, replica, &raft, applied);
    of_network(&mut text, replica);
    of_node(&mut text, config, certificates, started_at_ms);
    of_time(&mut text, ledger_time.0);
    of_copies(&mut text, replica);
    of_damage(&mut text, replica);
    super::day::write(&mut text, last_day.as_ref());
    of_counters(&mut text, &raft);
    of_requests(&mut text, requests);
    of_quotas(&mut text, quotas);
    text.0
}

fn of_quotas(text: &mut Text, quotas: &Quotas) {
    let label = |resource: Resource| format!("{{resource=\"{}\"}}", resource.name());
    text.about("gauge", "client_resources_used", "Resources in use by all callers on this node.");
    for resource in Resource::ALL {
        text.line("client_resources_used", &label(resource), quotas.total_used(resource) as f64);
    }
    text.about(
        "gauge",
        "client_resources_limit",
        "Limit on the resources that all callers together may use on this node.",
    );
    for resource in Resource::ALL {
        text.line("client_resources_limit", &label(resource), quotas.total_limit(resource) as f64);
    }
}

/// Writes a sample for every alarm code, so that monitoring rules find the series before an alarm
/// is raised.
fn of_alarms(text: &mut Text, alarms: &[Alarm], precautions: &[Alarm]) {
    let help = "Number of active alarms, not counting missing precautions. `registryctl cluster \
                status` describes them.";
    text.put("gauge", "alarms", help, alarms.len() as f64);
    let alarm = "1 while the alarm is active. `registryctl runbook CODE` gives the remedy.";
    text.about("gauge", "alarm", alarm);
    for code in Code::ALL {
        let is_on = alarms.iter().chain(precautions).any(|alarm| alarm.code == *code);
        text.line("alarm", &format!("{{code=\"{}\"}}", code.name()), flag(is_on));
    }
}

fn of_cluster(text: &mut Text, replica: &Replica, raft: &RaftStatus, applied: u64) {
    let directory = replica.directory();
    for (name, help, value) in [
        (
            "serving",
            "1 while this node participates in the cluster, keeps up with the leader, and an \
             entry was committed in the last few seconds.",
            flag(replica.is_serving()),
        ),
        (
            "membership_as_layout",
            "1 if the voters match the desired membership in the ledger. A value of 0 raises an \
             alarm.",
            flag(raft.membership_as_layout),
        ),
        (
            "one_city",
            "1 while one city is out of the quorum, so that writes are durable in the other \
             city only.",
            flag(directory.is_one_city()),
        ),
        (
            "is_leader",
            "1 on the leader and 0 on other nodes. A leader that has lost its quorum reports 0, \
             because it may have been replaced.",
            flag(raft.state == "leader" && !replica.is_cut_off()),
        ),
        ("term", "Raft term.", raft.term as f64),
        ("recovery_epoch", "Recovery epoch of this node.", directory.recovery_epoch() as f64),
        (
            "superseded_by_epoch",
            "Epoch of a recovery that excluded this node, or 0 if there was none.",
            directory.superseded_by().unwrap_or(0) as f64,
        ),
        (
            "members_fenced",
            "Number of members, including this node, that lost log entries which they had \
             acknowledged.",
            raft.lacking.len() as f64,
        ),
        (
            "quorum_age_seconds",
            "Time since this node last knew of a quorum, or -1 if it never has.",
            seconds(raft.quorum_age),
        ),
        (
            "commit_age_seconds",
            "Time since this node last learned of a commit, or -1 if it never has.",
            seconds(raft.commit_age),
        ),
        (
            "last_log_index",
            "Index of the last entry in this node's Raft log.",
            raft.last_log_index as f64,
        ),
        ("applied_log_index", "Index of the last log entry applied to the ledger.", applied as f64),
        ("snapshot_log_index", "Log index of the newest snapshot.", raft.snapshot_log_index as f64),
    ] {
        text.put("gauge", name, help, value);
    }
}

fn of_network(text: &mut Text, replica: &Replica) {
    let Replica::Member(consensus) = replica else { return };
    let help = "Time in which writes were impossible, as seen from this node. The smallest rate \
                among the members is the share of time in which the registry accepts no writes.";
    let outages = consensus.outages().since_start();
    text.put("counter", "write_outage_seconds_total", help, outages.as_secs_f64());
    let links = consensus.city_links();
    let label = |link: &CityLink| format!("{{to_city=\"{}\"}}", link.city);
    let help = "Share of the probes to another city that were late or lost in the last minute.";
    text.about("gauge", "link_late_probes_ratio", help);
    for link in &links {
        text.line("link_late_probes_ratio", &label(link), link.late_percent as f64 / 100.0);
    }
    let help = "Fastest round trip to another city in the last minute.";
    text.about("gauge", "link_round_trip_seconds", help);
    for link in &links {
        text.line("link_round_trip_seconds", &label(link), link.round_trip.as_secs_f64());
    }
}

fn of_node(text: &mut Text, config: &Config, certificates: &Certificates, started_at_ms: i64) {
    let disk = alarms::disk(config);
    let certificate_end_s = certificates.first_end_s().unwrap_or(0);
    let files_differ = certificates.served().iter().any(|of| of.files_differ);
    for (name, help, value) in [
        (
            "rules_known",
            "Newest rules version that this binary supports.",
            f64::from(config.rules_known),
        ),
        (
            "certificate_expiry_timestamp_seconds",
            "Earliest expiry of a TLS certificate in use, as Unix time.",
            certificate_end_s as f64,
        ),
        (
            "certificate_files_differ",
            "1 while the TLS certificates in use differ from the files on disk.",
            flag(files_differ),
        ),
        (
            "disk_free_bytes",
            "Free space on the disk of the data folder.",
            disk.map_or(0, |disk| disk.free_bytes) as f64,
        ),
        (
            "disk_size_bytes",
            "Size of the disk of the data folder.",
            disk.map_or(0, |disk| disk.total_bytes) as f64,
        ),
        (
            "process_resident_memory_bytes",
            "Resident memory of this process, or 0 if the operating system does not report it.",
            memory::resident_bytes().unwrap_or(0) as f64,
        ),
        (
            "process_start_time_seconds",
            "Start time of this process, as Unix time.",
            started_at_ms as f64 / 1e3,
        ),
    ] {
        text.put("gauge", name, help, value);
    }
}

fn of_time(text: &mut Text, ledger_time_ms: i64) {
    let time = time();
    let help = "Step of the wall clock that this node ignores, or 0 while it follows that clock.";
    text.put("gauge", "clock_step_seconds", help, time.step_ms() as f64 / 1e3);
    let help = "Lead of ledger time over this node's trusted time, or 0 if it is not ahead.";
    let ahead_ms = ledger_time_ms.saturating_sub(time.now_ms).max(0);
    text.put("gauge", "ledger_time_ahead_seconds", help, ahead_ms as f64 / 1e3);
}

fn of_copies(text: &mut Text, replica: &Replica) {
    let Replica::Member(consensus) = replica else { return };
    let copies = consensus.copies();
    let help = "Time since a complete backup was last fetched from any node, or -1 if never.";
    text.put("gauge", "backup_age_seconds", help, seconds(copies.backup_age()));
    let help = "Time since a log archive was last up to date, or -1 if never.";
    text.put("gauge", "archive_age_seconds", help, seconds(copies.archive_age()));
    let help = "Time since a restore test last passed, or -1 if never.";
    text.put("gauge", "restore_test_age_seconds", help, seconds(copies.restore_test_age()));
    let help = "Age of the newest backup that passed a restore test, or -1 if there is none.";
    text.put("gauge", "verified_backup_age_seconds", help, seconds(copies.verified_backup_age()));
}

fn of_damage(text: &mut Text, replica: &Replica) {
    let Replica::Member(consensus) = replica else { return };
    let condition = consensus.data_condition();
    let help = "Time since the last complete check of the stored files began, or -1 if there was \
                none since the node started.";
    text.put("gauge", "scrub_age_seconds", help, seconds(condition.scrub_age));
    let help = "Damaged files that were found and are not repaired yet.";
    text.put("gauge", "damaged_files", help, condition.damage.len() as f64);
    let help = "Damaged files that the node rewrote from memory.";
    text.put("counter", "local_repairs_total", help, condition.local_repairs as f64);
    let help = "1 while the data folder contains files that a refill from the peers has replaced.";
    text.put("gauge", "damaged_files_set_aside", help, flag(condition.has_set_aside));
}

fn of_counters(text: &mut Text, raft: &RaftStatus) {
    let counters = &raft.counters;
    let help = "Duration of the shortest of the last four fsyncs of the Raft log.";
    text.put("gauge", "log_fsync_recent_seconds", help, counters.log_fsync_recent_us as f64 / 1e6);
    for (name, help, value) in [
        ("log_fsyncs_total", "Fsyncs of the Raft log.", counters.log_fsyncs as f64),
        (
            "log_fsync_seconds_total",
            "Time spent in fsyncs of the Raft log.",
            counters.log_fsync_total_us as f64 / 1e6,
        ),
        (
            "log_appended_entries_total",
            "Entries appended to the Raft log.",
            counters.log_appended_entries as f64,
        ),
        (
            "log_appended_bytes_total",
            "Bytes appended to the Raft log.",
            counters.log_appended_bytes as f64,
        ),
        ("proposals_total", "Log entries proposed by this node.", counters.proposals as f64),
        (
            "commands_applied_total",
            "Commands applied to the ledger.",
            counters.commands_applied as f64,
        ),
        (
            "snapshots_installed_total",
            "Snapshots installed from other nodes.",
            counters.snapshots_installed as f64,
        ),
        ("read_rounds_total", "Quorum rounds for linearizable reads.", counters.read_rounds as f64),
        (
            "read_round_seconds_total",
            "Time spent in quorum rounds for linearizable reads.",
            counters.read_round_total_us as f64 / 1e6,
        ),
    ] {
        text.put("counter", name, help, value);
    }
}

/// Writes the metrics of every method that has been called since the node started.
fn of_requests(text: &mut Text, requests: &Requests) {
    const DURATION: &str = "request_duration_seconds";
    text.about(
        "histogram",
        DURATION,
        "Time until the response, or until a response stream begins.",
    );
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
    let help = "Calls that ended in an error. The kind is `refused` if the caller must correct the \
         call, and `failed` if the registry could not respond.";
    text.about("counter", "request_errors_total", help);
    for method in requests.called() {
        for (kind, count) in method.errors() {
            let labels = format!("{{method=\"{}\",kind=\"{kind}\"}}", method.name);
            text.line("request_errors_total", &labels, count as f64);
        }
    }
}
