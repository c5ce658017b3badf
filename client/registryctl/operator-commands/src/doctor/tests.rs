//! Tests of the situations that are slow or impossible to create on real nodes.

use registry_client::proto::{
    Alarm, CityRecord, Counters, DiagnoseReply, GetStatusReply, MemberStatus, NodeRecord, OneCity,
    PeerLink, Topology, VoterSet,
};
use registry_client::{ClientError, NodeStatus};
use registry_drill::history::PastDrill;
use serde_json::Value;

use super::finding::{Code, Findings};
use super::survey::Survey;
use super::{Doctor, bundle, precautions};

const METRICS: &str = "registry_backup_age_seconds 60\nregistry_archive_age_seconds 1\n\
                       registry_verified_backup_age_seconds 90\n";
const NOW_MS: i64 = 1_700_000_000_000;

fn city_of(id: u64) -> String {
    ["", "shanghai", "wuhan", "beijing"][id as usize / 10].to_owned()
}

/// Returns a healthy cluster with these voter sets. Node 11 leads, and Wuhan is the recovery city.
fn cluster(sets: &[&[u64]]) -> Survey {
    let ids = sets.concat();
    let in_force: Vec<VoterSet> =
        sets.iter().map(|it| VoterSet { node_ids: it.to_vec() }).collect();
    let city = |id| CityRecord { city: city_of(id), is_witness: id == 31, ..Default::default() };
    let record = |id: &u64| NodeRecord { node_id: *id, city: city_of(*id), ..Default::default() };
    let member =
        |id: &u64| MemberStatus { node_id: *id, node_name: format!("n{id}"), ..Default::default() };
    let topology = Topology {
        cities: ids.iter().copied().filter(|id| id % 10 == 1).map(city).collect(),
        nodes: ids.iter().map(record).collect(),
        in_force: in_force.clone(),
        recovery_city: "wuhan".to_owned(),
        ..Default::default()
    };
    let mut survey = Survey {
        nodes: Vec::new(),
        compared_index: 0,
        required_index: 0,
        diagnoses: Default::default(),
    };
    for &id in &ids {
        let status = GetStatusReply {
            node_id: id,
            node_name: format!("n{id}"),
            city: city_of(id),
            bootstrapped: true,
            membership_as_layout: true,
            raft_state: if id == 11 { "leader" } else { "follower" }.to_owned(),
            leader_id: 11,
            clock_ms: NOW_MS,
            voter_sets: in_force.clone(),
            members: ids.iter().map(member).collect(),
            topology: Some(topology.clone()),
            ..Default::default()
        };
        let others = ids.iter().filter(|other| **other != id);
        let links = others.map(|id| PeerLink { node_id: *id, ..Default::default() }).collect();
        let diagnosis = DiagnoseReply { links, metrics: METRICS.to_owned(), ..Default::default() };
        let endpoint = id.to_string();
        survey.diagnoses.insert(endpoint.clone(), Ok(diagnosis));
        survey.nodes.push(NodeStatus { endpoint, status: Ok(status), clock_offset_ms: 0 });
    }
    survey
}

fn dual_city() -> Survey {
    cluster(&[&[11, 12, 13], &[21, 22, 23]])
}

fn witnessed() -> Survey {
    cluster(&[&[11, 12, 21, 22, 31]])
}

fn statuses(survey: &mut Survey) -> impl Iterator<Item = &mut GetStatusReply> {
    survey.nodes.iter_mut().filter_map(|node| node.status.as_mut().ok())
}

fn diagnoses(survey: &mut Survey) -> impl Iterator<Item = &mut DiagnoseReply> {
    survey.diagnoses.values_mut().filter_map(|it| it.as_mut().ok())
}

fn deny_diagnosis(survey: &mut Survey, id: u64) {
    let denied = ClientError::Denied { reason: "NOT_AUTHORISED".into(), message: String::new() };
    survey.diagnoses.insert(id.to_string(), Err(denied));
}

fn column(survey: &Survey, list: &str, key: &str) -> Vec<Value> {
    let json = Doctor::default().page(survey).json();
    json[list].as_array().expect("a list").iter().map(|row| row[key].clone()).collect()
}

/// Returns the answers for the loss of Shanghai and of Wuhan.
fn answers(survey: &Survey) -> Vec<Value> {
    column(survey, "city_loss", "could_continue")
}

#[test]
fn the_manual_lists_every_code_with_its_severity() {
    let page = registry_docs::repository().join("docs/operation/doctor.md");
    let page = std::fs::read_to_string(page).expect("the manual");
    for finding in Code::ALL.iter().map(|code| code.because("")) {
        let row = format!("| `{}` | {} |", finding.code, finding.severity.name());
        assert!(page.contains(&row), "{row}");
    }
}

#[test]
fn a_city_with_two_sick_nodes_could_not_continue_alone() {
    let mut survey = dual_city();
    for (id, code, answer) in [(21, "DATA_DAMAGED", "yes"), (22, "DISK_STALLS", "no")] {
        let status = statuses(&mut survey).find(|status| status.node_id == id).expect("a node");
        status.alarm_list = vec![Alarm { code: code.to_owned(), ..Default::default() }];
        assert_eq!(answers(&survey)[0], answer);
        assert!(column(&survey, "nodes", "health").contains(&code.into()));
    }
}

#[test]
fn a_node_that_stores_no_entries_is_reported_without_an_alarm() {
    let mut survey = witnessed();
    survey.required_index = 9;
    statuses(&mut survey).for_each(|status| status.last_log_index = 9);
    for member in statuses(&mut survey).flat_map(|status| &mut status.members) {
        member.matched_log_index = if member.node_id == 22 { 8 } else { 9 };
    }
    assert_eq!(column(&survey, "findings", "code")[0], "NODE_BEHIND");
    assert_eq!(column(&survey, "findings", "nodes")[0], "n22");
}

#[test]
fn a_node_without_a_diagnosis_is_not_checked_and_never_healthy() {
    let mut survey = witnessed();
    assert_eq!(column(&survey, "findings", "code"), ["DRILL_NOT_CHECKED"]);
    deny_diagnosis(&mut survey, 21);
    assert_eq!(column(&survey, "nodes", "host_checked"), [true, true, false, true, true]);
    assert_eq!(answers(&survey), ["not_checked", "yes"]);
    let json = Doctor::default().page(&survey).json();
    assert_eq!(json["result"], "incomplete");
    assert_eq!(json["findings"][0]["code"], "NODE_NOT_CHECKED");
    assert_eq!(json["findings"][0]["nodes"], "n21");
    assert_eq!(json["links"][1]["reverse_link_state"], "not_checked");
    assert!(Doctor::default().page(&survey).alarm().is_none());
    assert!(Doctor { strict: true, ..Doctor::default() }.page(&survey).alarm().is_some());
}

#[test]
fn a_city_that_cannot_reach_the_witness_cannot_continue_alone() {
    let mut survey = witnessed();
    assert_eq!(answers(&survey), ["yes", "yes"]);
    for (from, to) in [(11, 31), (12, 31), (31, 11), (31, 12)] {
        let diagnosis = survey.diagnoses.get_mut(&from.to_string()).and_then(|it| it.as_mut().ok());
        let mut links = diagnosis.expect("a diagnosis").links.iter_mut();
        links.find(|link| link.node_id == to).expect("a link").failure = "timeout".to_owned();
    }
    assert_eq!(answers(&survey), ["yes", "no"]);
}

#[test]
fn the_only_city_in_the_quorum_cannot_be_lost() {
    let mut survey = dual_city();
    for topology in statuses(&mut survey).filter_map(|status| status.topology.as_mut()) {
        topology.one_city = Some(OneCity { durable_city: "shanghai".into(), ..Default::default() });
        topology.in_force.truncate(1);
    }
    assert_eq!(answers(&survey), ["no", "yes"]);
    assert_eq!(answers(&cluster(&[&[11, 12, 13]])), ["no"]);
}

#[test]
fn backups_are_judged_by_their_age() {
    let cases = [
        ("backup_age_seconds 60", "backup_age_seconds 97200", "BACKUP_OLD"),
        ("archive_age_seconds 1", "archive_age_seconds -1", "NO_ARCHIVE"),
        ("backup_age_seconds 90", "backup_age_seconds -1", "NO_VERIFIED_BACKUP"),
        ("registry_verified", "registry_other", "BACKUP_NOT_CHECKED"),
    ];
    for (before, after, code) in cases {
        let mut survey = witnessed();
        diagnoses(&mut survey).for_each(|it| it.metrics = METRICS.replace(before, after));
        assert_eq!(column(&survey, "findings", "code"), [code, "DRILL_NOT_CHECKED"]);
    }
    let json = Doctor::default().page(&witnessed()).json();
    assert_eq!(json["last_verified_backup_at_ms"], NOW_MS - 90_000);
}

#[test]
fn a_failed_drill_is_reported_until_the_same_drill_passes() {
    let codes = |drills: &[(&str, i64, bool)]| {
        let past = |&(name, days_ago, passed): &(&str, i64, bool)| PastDrill {
            name: name.to_owned(),
            began_at_ms: NOW_MS - days_ago * 86_400_000,
            passed,
        };
        let mut findings = Findings::default();
        precautions::check_drills(&Vec::from_iter(drills.iter().map(past)), NOW_MS, &mut findings);
        Vec::from_iter(findings.into_records().iter().map(|record| record.words("code")))
    };
    assert_eq!(codes(&[("city-loss", 93, true)]), ["DRILL_OLD"]);
    assert_eq!(codes(&[("city-loss", 9, false), ("switchover", 1, true)]), ["DRILL_FAILED"]);
    assert!(codes(&[("city-loss", 99, false), ("city-loss", 92, true)]).is_empty());
}

#[test]
fn a_clock_that_all_nodes_share_is_compared_with_this_machine() {
    let mut survey = witnessed();
    survey.nodes.iter_mut().skip(1).for_each(|node| node.clock_offset_ms = -60_000);
    assert_eq!(column(&survey, "findings", "code"), ["DRILL_NOT_CHECKED"]);
    survey.nodes[0].clock_offset_ms = -60_000;
    assert_eq!(column(&survey, "findings", "code")[0], "LOCAL_CLOCK_OFFSET");
}

#[test]
fn a_bundle_withholds_texts_that_could_quote_the_ledger() {
    let mut survey = dual_city();
    let alarm = |code: &str, text: &str| Alarm {
        code: code.to_owned(),
        text: text.to_owned(),
        ..Default::default()
    };
    for status in statuses(&mut survey) {
        status.alarm_list = vec![
            alarm("DISK_LOW", "the disk is full"),
            alarm("LEDGER_INCONSISTENT", "Acme is short"),
            alarm("OF_A_NEWER_RELEASE", "Acme is late"),
        ];
        status.alarms = status.alarm_list.iter().map(|alarm| alarm.text.clone()).collect();
        status.node_name = format!("../{}", status.node_name);
        let one_city = OneCity { document: "Acme 2021/7".to_owned(), ..Default::default() };
        status.topology.as_mut().expect("a topology").one_city = Some(one_city);
    }
    deny_diagnosis(&mut survey, 23);
    let (files, missing) = bundle::contents(survey);
    assert_eq!(missing, ["23"]);
    assert!(files.iter().all(|(name, _)| !name.contains("..")), "{files:?}");
    let all: String = files.into_iter().map(|(_, text)| text).collect();
    assert!(!all.contains("Acme"), "{all}");
    assert!(all.contains("the disk is full") && all.contains("LEDGER_INCONSISTENT"), "{all}");
}

/// Returns the code of the root cause, and the next step.
fn root_cause(survey: &Survey) -> (Value, String) {
    let page = Doctor::default().page(survey);
    let next = page.alarm().expect("an error").hint.clone();
    (page.json()["root_cause"].clone(), next)
}

/// Cuts every link between the cities, which leaves the cluster without a leader.
fn cut_cities(survey: &mut Survey) {
    for (endpoint, diagnosis) in &mut survey.diagnoses {
        let city = city_of(endpoint.parse().expect("an id"));
        let links = diagnosis.iter_mut().flat_map(|it| &mut it.links);
        links.filter(|it| city_of(it.node_id) != city).for_each(|it| it.failure = "timeout".into());
    }
    for status in statuses(survey) {
        (status.raft_state, status.leader_id) = ("candidate".to_owned(), 0);
        status.alarm_list = vec![Alarm { code: "COMMITS_STALL".into(), ..Default::default() }];
    }
}

#[test]
fn a_lost_city_is_told_from_a_broken_link() {
    let mut survey = dual_city();
    cut_cities(&mut survey);
    assert_eq!(root_cause(&survey).0, "CITIES_CUT_OFF");
    for (lost, command) in [("shanghai", "shanghai --dry-run"), ("wuhan", "wuhan --override FILE")]
    {
        let mut survey = dual_city();
        cut_cities(&mut survey);
        survey.nodes.retain(|node| node.status.as_ref().is_ok_and(|it| it.city != lost));
        let damaged = Alarm { code: "DATA_DAMAGED".to_owned(), ..Default::default() };
        statuses(&mut survey).next().expect("a survivor").alarm_list.push(damaged);
        let (code, next) = root_cause(&survey);
        assert_eq!(code, "CITY_LOST");
        assert!(next.contains(&format!("failover recover --lost {command}")), "{next}");
    }
}

#[test]
fn a_disk_that_has_become_slow_is_the_cause_despite_a_good_average() {
    let mut survey = dual_city();
    let counters =
        Counters { log_fsyncs: 1 << 20, log_fsync_recent_us: 400_000, ..Default::default() };
    statuses(&mut survey).next().expect("a node").counters = Some(counters);
    assert_eq!(
        root_cause(&survey),
        ("DISK_SLOW".into(), "follow `registryctl runbook disk`".into())
    );
}

#[test]
fn after_a_failover_the_old_nodes_need_only_the_return_of_their_city() {
    let mut survey = cluster(&[&[11, 12, 13], &[21, 22, 23]]);
    for node in &mut survey.nodes {
        let status = node.status.as_mut().expect("a status");
        let topology = status.topology.as_mut().expect("a topology");
        topology.one_city = Some(OneCity { city_out: "shanghai".to_owned(), ..Default::default() });
        let old = &mut topology.nodes[2];
        (old.standing, old.client_address) = ("retired".to_owned(), "13".to_owned());
        if status.node_id == 12 {
            let alarm = |code: &str| Alarm { code: code.to_owned(), ..Default::default() };
            status.superseded_by_epoch = 1;
            status.alarm_list = vec![alarm("DATA_DAMAGED"), alarm("SUPERSEDED")];
        } else if status.node_id == 21 {
            let (key, value) = ("arg_city".to_owned(), "shanghai".to_owned());
            let text_parts = vec![registry_client::proto::MessagePart { key, value }];
            let code = "VOTERS_MISSING".to_owned();
            status.alarm_list = vec![Alarm { code, text_parts, ..Default::default() }];
        }
    }
    let cause = "no connection".to_owned();
    survey.nodes[2].status = Err(ClientError::Unavailable { call: "status", write: false, cause });
    let mut findings = Findings::default();
    super::nodes::check(&survey, 100, &mut findings);
    let records = findings.into_records();
    let remedy =
        |code| records.iter().find(|it| it.words("code") == code).map(|it| it.words("remedy"));
    assert_eq!((remedy("DATA_DAMAGED"), remedy("NODE_UNREACHABLE")), (None, None));
    assert_eq!(remedy("VOTERS_MISSING"), None);
    assert!(remedy("SUPERSEDED").is_some_and(|it| it.contains("city-returns")));
}
