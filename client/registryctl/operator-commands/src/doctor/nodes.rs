//! Checks whether the cluster serves, and reports each node's own findings and alarms.

use registry_client::proto::{Alarm, GetStatusReply};
use registry_cluster::health::{Sickness, fitness};
use registry_cluster::is_superseded;
use registry_command_context::operations::is_not_authorised;
use registry_presentation::language::messages;
use registry_presentation::output::Record;
use registry_presentation::sentence;
use serde_json::Value;

use super::finding::{Code, Finding, Findings, Severity};
use super::survey::{Node, Survey};
use crate::cluster::health::{digests_agree, health_name};

/// The alarms that announce a future problem or a planned state. All other alarms are errors.
const WARNING_ALARMS: [&str; 9] = [
    "CALENDAR_MISSING",
    "CERTIFICATE_ENDS",
    "LIMIT_REACHED",
    "LINK_DEGRADED",
    "MEMORY_HIGH",
    "OFFSET_REFUSED",
    "RESPONSES_PILE_UP",
    "REVOCATION_LIST_UNCONFIRMED",
    "RULES_BEHIND",
];

/// A disk is too slow for service if each of its latest fsyncs took longer than this.
const SLOW_DISK_US: u64 = 200_000;

/// Adds the findings about single nodes, and returns a row for each responding node.
pub(super) fn check(survey: &Survey, max_fsync_ms: u64, findings: &mut Findings) -> Vec<Record> {
    check_service(survey, findings);
    check_responses(survey, findings);
    let (health, mut rows) = (survey.health(), Vec::new());
    for node in survey.responding() {
        let (status, name) = (node.status, [node.name()]);
        for mut finding in own_findings(node, city_out(survey)) {
            if finding.code == "SUPERSEDED" && city_out(survey) == Some(&status.city) {
                finding.remedy = "follow `registryctl runbook city-returns`".to_owned();
            }
            // A superseded node will be wiped, so its other faults need no remedy.
            if !is_superseded(status)
                || ["SUPERSEDED", "LEDGER_SPLIT"].contains(&finding.code.as_str())
            {
                findings.add_for(&name, finding);
            }
        }
        let is_repairing = fitness(status).sickness() == Some(Sickness::Repairing);
        if survey.is_bootstrapped() && !status.bootstrapped && !is_repairing {
            let cause = "the node is running, but has none of the cluster's data";
            findings.add_for(&name, Code::NodeEmpty.because(cause));
        }
        let ailment = health.ailment_of(status);
        // Every other ailment has an alarm or a finding of its own.
        if let Some(ailment) = ailment.filter(|ailment| ailment.is_only_behind()) {
            findings.add_for(&name, Code::NodeBehind.because(ailment.to_string()));
        }
        let fsync_us = average_fsync_us(status);
        if let Some(us) = fsync_us.filter(|us| *us > max_fsync_ms.saturating_mul(1_000)) {
            let ms = milliseconds(us);
            let cause = sentence!("an fsync takes {ms} ms on average, more than {max_fsync_ms} ms");
            findings.add_for(&name, Code::FsyncSlow.because(cause));
        }
        let recent_us = status.counters.map_or(0, |counters| counters.log_fsync_recent_us);
        if recent_us > SLOW_DISK_US {
            let ms = recent_us / 1_000;
            let cause =
                sentence!("each of the last writes to the node's disk took at least {ms} ms");
            findings.add_for(&name, Code::DiskSlow.because(cause));
        }
        rows.push(
            Record::default()
                .with("node_name", node.name())
                .with("city", status.city.as_str())
                .with("raft_state", status.raft_state.as_str())
                .with("host_checked", node.diagnosis.is_some())
                .with("fsync_ms", fsync_us.map_or(Value::Null, |us| milliseconds(us).into()))
                .with("disk_free_bytes", status.disk_free_bytes)
                .with_wide("certificate_expires_at_ms", status.certificate_expires_at_ms)
                .with("health", health_name(ailment)),
        );
    }
    rows
}

fn city_out(survey: &Survey) -> Option<&String> {
    Some(&survey.topology()?.one_city.as_ref()?.city_out)
}

/// Returns whether the cluster topology has only retired nodes at this address.
fn is_retired(survey: &Survey, endpoint: &str) -> bool {
    let nodes = survey.topology().into_iter().flat_map(|topology| &topology.nodes);
    let mut there = nodes.filter(|node| node.client_address == endpoint).peekable();
    there.peek().is_some() && there.all(|node| node.standing == "retired")
}

/// Converts microseconds to milliseconds with one decimal place.
pub(super) fn milliseconds(us: u64) -> f64 {
    (us as f64 / 100.0).round() / 10.0
}

fn average_fsync_us(status: &GetStatusReply) -> Option<u64> {
    let counters = status.counters.as_ref()?;
    counters.log_fsync_total_us.checked_div(counters.log_fsyncs)
}

fn check_service(survey: &Survey, findings: &mut Findings) {
    if !survey.is_bootstrapped() {
        let cause = "the cluster is not bootstrapped, so failover and backups were not checked";
        return findings.add(Code::NotBootstrapped.because(cause));
    }
    for fault in survey.health().faults() {
        findings.add(Code::NotServing.because(sentence!("the cluster does not serve: {fault}")));
    }
    let at_index = survey.compared_index;
    if digests_agree(&survey.nodes, at_index) == Some(false) {
        let cause = sentence!("nodes hold different states at log index {at_index}");
        findings.add(Code::StatesDiffer.because(cause));
    }
}

/// Reports the nodes that gave no status or no diagnosis.
fn check_responses(survey: &Survey, findings: &mut Findings) {
    let health = survey.health();
    for node in &survey.nodes {
        match (&node.status, survey.diagnoses.get(&node.endpoint)) {
            (Err(_), _) if is_retired(survey, &node.endpoint) => {}
            (Err(error), _) => {
                let member = health.member_at(&node.endpoint);
                let name = member.map_or(&node.endpoint, |member| &member.node_name);
                let code = match error.is_rejected_with("OTHER_CLUSTER") {
                    true => Code::ClusterDiffers,
                    false => Code::NodeUnreachable,
                };
                findings.add_for(&[name], code.because(format!("{}: {error}", node.endpoint)));
            }
            (Ok(status), Some(Err(error))) if !is_superseded(status) => {
                let why = match is_not_authorised(error) {
                    true => "the caller is not an operator".to_owned(),
                    false => error.to_string(),
                };
                let cause =
                    sentence!("the node's host, settings and links were not checked: {why}");
                findings.add_for(&[&status.node_name], Code::NodeNotChecked.because(cause));
            }
            (Ok(_), _) => {}
        }
    }
}

/// Returns a node's alarms and the findings about its host. A finding that repeats an alarm is left
/// out.
fn own_findings(node: Node<'_>, city_out: Option<&String>) -> Vec<Finding> {
    let coded = &node.status.alarm_list;
    let is_coded = |text: &String| coded.iter().any(|alarm| alarm.text == *text);
    let of_host = node.diagnosis.iter().flat_map(|diagnosis| &diagnosis.findings);
    let of_host = of_host.filter(|finding| !is_coded(&finding.cause)).map(|finding| Finding {
        severity: Severity::parse(&finding.severity),
        code: finding.code.clone(),
        cause: messages::in_result(&finding.cause_parts, &finding.cause),
        remedy: finding.remedy.clone(),
    });
    // The finding ONE_CITY already says how a whole city gets its voters back.
    let is_explained = |alarm: &Alarm| {
        alarm.code == "VOTERS_MISSING"
            && alarm.text_parts.iter().any(|part| Some(&part.value) == city_out)
    };
    coded.iter().filter(|alarm| !is_explained(alarm)).map(from_alarm).chain(of_host).collect()
}

fn from_alarm(alarm: &Alarm) -> Finding {
    let is_warning = WARNING_ALARMS.contains(&alarm.code.as_str());
    // The runbook's name is the stem of its file.
    let runbook = alarm.runbook.rsplit(['/', '.']).nth(1).unwrap_or_default();
    Finding {
        severity: if is_warning { Severity::Warning } else { Severity::Error },
        code: alarm.code.clone(),
        cause: messages::in_result(&alarm.text_parts, &alarm.text),
        remedy: sentence!("follow `registryctl runbook {runbook}`"),
    }
}
