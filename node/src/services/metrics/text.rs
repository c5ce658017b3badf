//! Renders the metrics. The rules in `deploy/prometheus` and the dashboards in `deploy/grafana`
//! refer to them by name.

use std::time::Duration;

use prometheus::proto::MetricType::{COUNTER, GAUGE, HISTOGRAM};

use super::families::Families;
use crate::config::Config;
use crate::env::memory;
use crate::raft::{RaftStatus, Replica, time};
use crate::security::Certificates;
use crate::services::alarms::{self, Alarm, Code};
use crate::services::quota::{Quotas, Resource};
use crate::services::rpc::requests::{BOUNDS, Requests};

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
    let mut metrics = Families::default();
    metrics.about(GAUGE, "node_info", "Identity and version of this node.");
    let node = &config.node;
    let labels = [
        ("cluster_id", config.cluster_id.as_str()),
        ("node", &node.name),
        ("city", &node.city),
        ("layout", config.layout.as_str()),
        ("version", env!("CARGO_PKG_VERSION")),
    ];
    metrics.sample(&labels, 1.0);
    of_alarms(&mut metrics, &alarms, &alarms::missing_precautions(replica));
    of_cluster(&mut metrics, replica, &raft, applied);
    of_network(&mut metrics, replica);
    of_node(&mut metrics, config, certificates, started_at_ms);
    of_time(&mut metrics, ledger_time.0);
    of_copies(&mut metrics, replica);
    of_damage(&mut metrics, replica);
    super::day::write(&mut metrics, last_day.as_ref());
    of_counters(&mut metrics, &raft);
    of_requests(&mut metrics, requests);
    of_quotas(&mut metrics, quotas);
    metrics.encode()
}

fn of_quotas(metrics: &mut Families, quotas: &Quotas) {
    metrics.about(GAUGE, "client_resources_used", "Resources in use by all callers on this node.");
    for resource in Resource::ALL {
        metrics.sample(&[("resource", resource.name())], quotas.total_used(resource) as f64);
    }
    metrics.about(
        GAUGE,
        "client_resources_limit",
        "Limit on the resources that all callers together may use on this node.",
    );
    for resource in Resource::ALL {
        metrics.sample(&[("resource", resource.name())], quotas.total_limit(resource) as f64);
    }
}

/// Writes a sample for every alarm code, so that monitoring rules find the series before an alarm
/// is raised.
fn of_alarms(metrics: &mut Families, alarms: &[Alarm], precautions: &[Alarm]) {
    let help = "Number of active alarms, not counting missing precautions. `registryctl cluster \
                status` describes them.";
    metrics.put(GAUGE, "alarms", help, alarms.len() as f64);
    let alarm = "1 while the alarm is active. `registryctl runbook CODE` gives the remedy.";
    metrics.about(GAUGE, "alarm", alarm);
    for code in Code::ALL {
        let is_on = alarms.iter().chain(precautions).any(|alarm| alarm.code == *code);
        metrics.sample(&[("code", code.name())], flag(is_on));
    }
}

fn of_cluster(metrics: &mut Families, replica: &Replica, raft: &RaftStatus, applied: u64) {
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
        metrics.put(GAUGE, name, help, value);
    }
}

fn of_network(metrics: &mut Families, replica: &Replica) {
    let Replica::Member(consensus) = replica else { return };
    let help = "Time in which writes were impossible, as seen from this node. The smallest rate \
                among the members is the share of time in which the registry accepts no writes.";
    let outages = consensus.outages().since_start();
    metrics.put(COUNTER, "write_outage_seconds_total", help, outages.as_secs_f64());
    let links = consensus.city_links();
    let help = "Share of the probes to another city that were late or lost in the last minute.";
    metrics.about(GAUGE, "link_late_probes_ratio", help);
    for link in &links {
        metrics.sample(&[("to_city", &link.city)], link.late_percent as f64 / 100.0);
    }
    let help = "Fastest round trip to another city in the last minute.";
    metrics.about(GAUGE, "link_round_trip_seconds", help);
    for link in &links {
        metrics.sample(&[("to_city", &link.city)], link.round_trip.as_secs_f64());
    }
}

fn of_node(
    metrics: &mut Families,
    config: &Config,
    certificates: &Certificates,
    started_at_ms: i64,
) {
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
        metrics.put(GAUGE, name, help, value);
    }
}

fn of_time(metrics: &mut Families, ledger_time_ms: i64) {
    let time = time();
    let help = "Step of the wall clock that this node ignores, or 0 while it follows that clock.";
    metrics.put(GAUGE, "clock_step_seconds", help, time.step_ms() as f64 / 1e3);
    let help = "Lead of ledger time over this node's trusted time, or 0 if it is not ahead.";
    let ahead_ms = ledger_time_ms.saturating_sub(time.now_ms).max(0);
    metrics.put(GAUGE, "ledger_time_ahead_seconds", help, ahead_ms as f64 / 1e3);
}

fn of_copies(metrics: &mut Families, replica: &Replica) {
    let Replica::Member(consensus) = replica else { return };
    let copies = consensus.copies();
    let help = "Time since a complete backup was last fetched from any node, or -1 if never.";
    metrics.put(GAUGE, "backup_age_seconds", help, seconds(copies.backup_age()));
    let help = "Time since a log archive was last up to date, or -1 if never.";
    metrics.put(GAUGE, "archive_age_seconds", help, seconds(copies.archive_age()));
    let help = "Time since a restore test last passed, or -1 if never.";
    metrics.put(GAUGE, "restore_test_age_seconds", help, seconds(copies.restore_test_age()));
    let help = "Age of the newest backup that passed a restore test, or -1 if there is none.";
    metrics.put(GAUGE, "verified_backup_age_seconds", help, seconds(copies.verified_backup_age()));
}

fn of_damage(metrics: &mut Families, replica: &Replica) {
    let Replica::Member(consensus) = replica else { return };
    let condition = consensus.data_condition();
    let help = "Time since the last complete check of the stored files began, or -1 if there was \
                none since the node started.";
    metrics.put(GAUGE, "scrub_age_seconds", help, seconds(condition.scrub_age));
    let help = "Damaged files that were found and are not repaired yet.";
    metrics.put(GAUGE, "damaged_files", help, condition.damage.len() as f64);
    let help = "Damaged files that the node rewrote from memory.";
    metrics.put(COUNTER, "local_repairs_total", help, condition.local_repairs as f64);
    let help = "1 while the data folder contains files that a refill from the peers has replaced.";
    metrics.put(GAUGE, "damaged_files_set_aside", help, flag(condition.has_set_aside));
}

fn of_counters(metrics: &mut Families, raft: &RaftStatus) {
    let counters = &raft.counters;
    let help = "Duration of the shortest of the last four fsyncs of the Raft log.";
    metrics.put(GAUGE, "log_fsync_recent_seconds", help, counters.log_fsync_recent_us as f64 / 1e6);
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
        metrics.put(COUNTER, name, help, value);
    }
}

/// Writes the metrics of every method that has been called since the node started.
fn of_requests(metrics: &mut Families, requests: &Requests) {
    let help = "Time until the response, or until a response stream begins.";
    metrics.about(HISTOGRAM, "request_duration_seconds", help);
    for method in requests.called() {
        let cumulative = method.cumulative();
        let buckets = BOUNDS.iter().map(Duration::as_secs_f64).zip(cumulative);
        let count = cumulative[BOUNDS.len()];
        metrics.histogram(&[("method", method.name)], buckets, count, method.seconds());
    }
    let help = "Calls that ended in an error. The kind is `refused` if the caller must correct the \
         call, and `failed` if the registry could not respond.";
    metrics.about(COUNTER, "request_errors_total", help);
    for method in requests.called() {
        for (kind, count) in method.errors() {
            metrics.sample(&[("method", method.name), ("kind", kind)], count as f64);
        }
    }
}
