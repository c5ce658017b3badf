//! `cluster`: the operators' commands for nodes and cluster membership.

mod accept_time;
pub(crate) mod can_stop;
pub(crate) mod certificates;
pub(crate) mod health;
pub(crate) mod node;
mod set_time_back;

use std::collections::BTreeSet;

use anyhow::{Result, bail};
use clap::{Args, Subcommand};
use registry_client::proto::{
    BootstrapRequest, GetStatusReply, MemberStatus, NodeRecord, Restoration, Topology,
};
use registry_client::{ClientError, NodeStatus, OperatorClient, hex};
use registry_cluster::health::{Ailment, Observation};
use registry_cluster::is_superseded;
use registry_command_context::exit;
use registry_command_context::global::Global;
use registry_presentation::language::{messages, worded};
use registry_presentation::output::{Page, Record};
use registry_presentation::views::cluster;
use registry_presentation::{say, sentence};
use registry_support::errors::{Alarm, Usage};
use registry_support::statuses::error_if_all_unreachable;
use serde_json::Value;

use crate::cluster::health::{
    DigestAt, Health, commit_age_ms, describe_mixed_releases, describe_unhealthy, digest_at,
    digests_agree, health_name,
};

/// The nodes and their cluster.
#[derive(Debug, Subcommand)]
pub enum ClusterCommand {
    /// Show whether the registry is serving, its leader and the state of each node.
    ///
    /// The registry, the exchange, operators and auditors may run this command. The first line is
    /// the verdict. Any verdict other than `serving` gives exit code 1. Each alarm names its
    /// runbook.
    ///
    /// `serving` means that an entry was committed in the last few seconds, there is one leader,
    /// and the voters match the layout. The verdict may also name a city that is out of the quorum
    /// or a node that must be replaced. If a majority of a city is `unreachable from here`, check
    /// the network between this host and that city.
    ///
    /// Writes are impossible with these verdicts: `NO QUORUM IN` a city (no majority of its voters
    /// responds), `NO LEADER` (no responding node is the leader of the newest term) and `THE LEADER
    /// HEARS NO QUORUM` (the nodes may respond to this host, but not to the leader).
    ///
    /// `NOTHING HAS BEEN COMMITTED RECENTLY`: see `registryctl runbook commits-stall`.
    /// `THE VOTERS DO NOT MATCH THE LAYOUT` or `THE CLUSTER IS SPLIT`: see `registryctl
    /// runbook membership-wrong`. `NOT BOOTSTRAPPED`: form the cluster with `cluster bootstrap`.
    ///
    /// The command queries the endpoints and the members that they report. It detects hung disks
    /// after about 9 seconds, and a partition between the cities after 2.5 seconds. Alarms alone do
    /// not change the exit code from 0.
    Status(Status),
    /// Check whether nodes can be stopped safely, and show the next step if they cannot.
    ///
    /// Exit code 1 means that the nodes cannot be stopped.
    ///
    /// Nodes can be stopped if, in each city, a majority of the voters would still be running
    /// and healthy, as `cluster status` shows. In addition, no change of voters and no recovery may
    /// be in progress.
    CanStop(can_stop::CanStop),
    /// Form the cluster from running, empty nodes; needed only once (operator).
    ///
    /// Every configured member must respond. After a restore, send this command to the node that
    /// has the restored data.
    Bootstrap(Bootstrap),
    /// Show the cluster topology: cities, nodes, voters and recovery city (operator).
    Record,
    /// Add a running, empty node as a learner that replicates the log (operator).
    ///
    /// The node does not vote yet. Next: run `cluster seat` when `cluster status` shows that its
    /// applied log index has caught up.
    Admit(node::Admit),
    /// Make an admitted node a voter, in a free slot or replacing a voter (operator).
    ///
    /// The command waits up to --timeout until the node is a voter.
    Seat(node::Seat),
    /// Remove a non-voting node; its id can never be reused (operator).
    Retire(node::Retire),
    /// Record the new addresses of a node that was moved (operator).
    ///
    /// Start the node at its new addresses first. The command waits up to --timeout until clients
    /// and the leader can reach it there.
    Move(node::Move),
    /// Confirm the nodes' clocks after a step or a long downtime (two operators).
    ///
    /// Use this command after the alarm `CLOCK_STEPPED` or `CLOCK_UNCONFIRMED`, and only if the
    /// nodes' clocks show the correct time. Two different operators must run it within 15 minutes.
    ///
    /// A clock that is ahead ends offers and other deadlines early, and that cannot be undone.
    AcceptTime(accept_time::AcceptTime),
    /// Propose to set ledger time back after a wrong clock has advanced it (officer).
    ///
    /// Use this command after the alarm `LEDGER_TIME_AHEAD`, once the nodes' clocks are correct. A
    /// second officer must approve within one hour. Ledger time then becomes the leader's time, and
    /// every booking stays. See `registryctl runbook ledger-time-ahead`.
    SetTimeBack(set_time_back::SetTimeBack),
}

#[derive(Debug, Args)]
pub struct Bootstrap {
    /// City that may continue alone if the other city is lost, such as wuhan. Default: the city of
    /// the first endpoint.
    #[arg(long, value_name = "CITY", default_value = "", hide_default_value = true)]
    recovery_city: String,
    /// Rules version. A registry always starts with the newest rules, so any other is refused.
    #[arg(long, value_name = "VERSION", default_value_t = 0, hide = true)]
    rules: u32,
    /// Financial controls. They are always `strict`, so this flag changes nothing.
    #[arg(long, value_name = "CONTROLS", hide = true)]
    controls: Option<String>,
}

pub(crate) fn controls_name(is_strict: bool) -> &'static str {
    if is_strict { "strict" } else { "basic" }
}

#[derive(Debug, Args)]
pub struct Status {
    /// Log index at which the nodes' states are compared. Default: the highest index that all nodes
    /// have applied.
    ///
    /// Nodes retain the digests of their last 4,096 entries. If a node has no digest for the index
    /// (`not reached`, `not kept`), `digests_agree` is empty. If digests differ, the exit code
    /// is 1.
    #[arg(long)]
    at_index: Option<u64>,
}

impl ClusterCommand {
    pub async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Status(asked) => status(&global.operator()?, asked.at_index).await,
            Self::CanStop(asked) => asked.run(global).await,
            Self::Bootstrap(bootstrap) => bootstrap.run(global).await,
            Self::Record => record(global).await,
            Self::Admit(admit) => admit.run(global).await,
            Self::Seat(seat) => seat.run(global).await,
            Self::Retire(retire) => retire.run(global).await,
            Self::Move(moved) => moved.run(global).await,
            Self::AcceptTime(accept) => accept.run(global).await,
            Self::SetTimeBack(setback) => setback.propose(global).await,
        }
    }
}

impl Bootstrap {
    async fn run(&self, global: &Global) -> Result<Page> {
        if self.controls.as_deref().is_some_and(|controls| controls != "strict") {
            bail!(Usage(say!(
                "the controls are always `strict`, because otherwise one officer could create money; leave --controls out"
            )));
        }
        let operator = global.operator()?;
        let recovery_city = self.recovery_city.clone();
        let request =
            BootstrapRequest { recovery_city, rules_version: self.rules, ..Default::default() };
        let reply = operator.bootstrap_as(request).await?;
        let record = Record::default()
            .with("cluster_id", reply.cluster_id)
            .with("log_index", reply.log_index)
            .with("voter_sets", cluster::voter_sets(&reply.voter_sets))
            .with("rules_version", reply.rules_version)
            .with("controls", controls_name(reply.strict_controls));
        Ok(Page::default().one(record))
    }
}

/// Shows the cluster topology as reported by the most up-to-date node.
async fn record(global: &Global) -> Result<Page> {
    let nodes = global.operator()?.statuses_of_all(0).await;
    if let Some(error) = error_if_all_unreachable(&nodes) {
        return Err(error);
    }
    let newest = Health::new(&nodes).newest();
    let mut topology = newest.and_then(|status| status.topology.clone()).unwrap_or_default();
    fill_initial_member_names(&mut topology, &nodes);
    let restoration = newest.and_then(|status| status.restoration.as_ref());
    Ok(record_page(&topology, &Health::new(&nodes).answered(), restoration))
}

/// Shows the topology together with each node's reachability, because the topology alone does not
/// say which nodes are running.
pub fn record_page(
    topology: &Topology,
    answered: &BTreeSet<u64>,
    restoration: Option<&Restoration>,
) -> Page {
    let silent = |node: &&NodeRecord| node.standing == "voter" && !answered.contains(&node.node_id);
    let silent: Vec<&NodeRecord> = topology.nodes.iter().filter(silent).collect();
    let names: Vec<&str> = silent.iter().map(|node| node.node_name.as_str()).collect();
    let record = cluster::topology_with_unreachable(topology, &silent)
        .with("silent_voters", names.join(", "));
    let record = match restoration {
        Some(of) => record.and(cluster::restoration(of)),
        None => record,
    };
    let nodes = cluster::nodes(topology).into_iter().zip(&topology.nodes).map(|(line, node)| {
        let answers = match node.standing == "retired" {
            true => Value::Null,
            false => answered.contains(&node.node_id).into(),
        };
        line.with("answers", answers)
    });
    let page = Page::default().one(record).many("nodes", nodes.collect());
    match names.is_empty() {
        true => page,
        false => page.with_headline(say!(
            "no response from {}: see `cluster status` for the reason",
            names.join(", ")
        )),
    }
}

/// Fills in the names and addresses of the initial members from any node that knows them. The
/// ledger's topology does not store them, so a node that joined later cannot report them.
fn fill_initial_member_names(topology: &mut Topology, nodes: &[NodeStatus]) {
    let records = nodes.iter().filter_map(|node| node.status.as_ref().ok()?.topology.as_ref());
    let told: Vec<&NodeRecord> = records.flat_map(|of| &of.nodes).collect();
    for node in topology.nodes.iter_mut().filter(|node| node.node_name.is_empty()) {
        let named = |of: &&&NodeRecord| of.node_id == node.node_id && !of.node_name.is_empty();
        if let Some(known) = told.iter().find(named) {
            node.node_name.clone_from(&known.node_name);
            node.client_address.clone_from(&known.client_address);
            node.peer_address.clone_from(&known.peer_address);
        }
    }
}

/// Returns the cluster's verdict and one line for each node.
pub async fn status(operator: &OperatorClient, at_index: Option<u64>) -> Result<Page> {
    Ok(page(&observe(operator, at_index).await?))
}

/// Observes the cluster, and fails if no node responds.
pub async fn observe(operator: &OperatorClient, at_index: Option<u64>) -> Result<Observation> {
    let observation = registry_cluster::health::observe(operator, at_index).await;
    error_if_all_unreachable(&observation.nodes).map_or(Ok(observation), Err)
}

/// Fails if another city than `city` is out of the quorum.
pub fn ensure_no_other_city_is_out(topology: &Topology, city: &str) -> Result<()> {
    if let Some(one) = topology.one_city.as_ref().filter(|one| one.city_out != city) {
        let other = &one.city_out;
        bail!(Usage(say!("{other} is out of the quorum, not {city}: correct --city")));
    }
    Ok(())
}

/// Returns the verdict for a cluster that serves, with the facts that limit its service.
fn serving_headline(health: &Health<'_>, one_city: &str) -> String {
    let silent = health.silent_cities().into_iter();
    let silent = silent.map(|city| sentence!("a majority of {city} is unreachable from here"));
    let told = Some(one_city.to_owned()).filter(|told| !told.is_empty());
    let fenced = health.fenced().join(", ");
    let fenced = (!fenced.is_empty()).then(|| {
        sentence!("{fenced} has lost acknowledged log entries and cannot vote: replace it")
    });
    let all = std::iter::once(worded("serving")).chain(fenced).chain(told).chain(silent);
    all.collect::<Vec<String>>().join("; ")
}

pub fn page(observation: &Observation) -> Page {
    let (nodes, at_index) = (&observation.nodes[..], observation.compared_index);
    let health = observation.health();
    let faults = health.faults();
    let agree = digests_agree(nodes, at_index);
    let record = health.newest().and_then(|newest| newest.topology.as_ref());
    let one_city = record.map(cluster::one_city).unwrap_or_default();
    let headline = match faults.is_empty() {
        true => serving_headline(&health, &one_city),
        false => faults.join("; "),
    };
    let mut page = Page::default().with_headline(headline);
    if let Some(newest) = health.newest() {
        let leader = health.leader();
        let leader_id = leader.map_or(Value::Null, |leader| leader.node_id.into());
        let leader_address = leader.map_or("", |leader| leader.leader_client_address.as_str());
        let leader_name = leader.map_or("", |leader| leader.node_name.as_str());
        let leader_city = leader.map_or("", |leader| leader.city.as_str());
        let answering = nodes.iter().filter(|node| node.status.is_ok()).count();
        page = page.one(
            Record::default()
                .with("cluster_id", newest.cluster_id.as_str())
                .with("layout", newest.layout.as_str())
                .with("bootstrapped", newest.bootstrapped)
                .with("controls", controls_name(newest.strict_controls))
                .with("leader_id", leader_id)
                .with("leader_name", leader_name)
                .with("leader_city", leader_city)
                .with("leader_address", leader_address)
                .with("voter_sets", cluster::voter_sets(&newest.voter_sets))
                .with("one_city", one_city.as_str())
                .with("answering_nodes", answering)
                .with("compared_log_index", at_index)
                .with("digests_agree", agree.map_or(Value::Null, Value::from)),
        );
    }
    page = page.many("nodes", nodes.iter().map(|node| line(node, &health, at_index)).collect());
    let alarms = alarm_lines(nodes);
    if !alarms.is_empty() {
        page = page.many("node_alarms", alarms);
    }
    let precautions = health.newest().map(precaution_lines).unwrap_or_default();
    if !precautions.is_empty() {
        page = page.many("missing_precautions", precautions);
    }
    page = describe_unhealthy(&health).into_iter().fold(page, Page::note);
    page = describe_mixed_releases(&health).into_iter().fold(page, Page::note);
    for fault in faults {
        page = page.with_alarm(alarm(sentence!("the cluster does not serve: {fault}")));
    }
    if agree == Some(false) {
        let text = sentence!("nodes hold different states at log index {at_index}");
        page = page.with_alarm(alarm(text));
    }
    page
}

fn alarm(text: String) -> Alarm {
    let hint = "run `registryctl doctor`, which names the cause and the next command".to_owned();
    Alarm { text, exit_code: exit::OTHER, hint }
}

/// Returns one line for each distinct alarm, with the nodes that report it.
fn alarm_lines(nodes: &[NodeStatus]) -> Vec<Record> {
    let mut told: Vec<(&registry_client::proto::Alarm, Vec<&str>)> = Vec::new();
    for status in nodes.iter().filter_map(|node| node.status.as_ref().ok()) {
        for alarm in &status.alarm_list {
            match told.iter_mut().find(|(same, _)| same.text == alarm.text) {
                Some((_, by)) => by.push(&status.node_name),
                None => told.push((alarm, vec![&status.node_name])),
            }
        }
    }
    let line = |(alarm, by): (&registry_client::proto::Alarm, Vec<&str>)| {
        Record::default()
            .with("nodes", by.join(" "))
            .with("code", alarm.code.as_str())
            .with("alarm", messages::in_result(&alarm.text_parts, &alarm.text))
            .with_wide("runbook", alarm.runbook.as_str())
    };
    told.into_iter().map(line).collect()
}

/// Returns one line for each precaution that the cluster lacks, according to one node.
fn precaution_lines(status: &GetStatusReply) -> Vec<Record> {
    let lines = status.missing_precautions.iter().map(|alarm| {
        Record::default()
            .with("code", alarm.code.as_str())
            .with("alarm", messages::in_result(&alarm.text_parts, &alarm.text))
            .with_wide("runbook", alarm.runbook.as_str())
    });
    lines.collect()
}

/// Returns the node's state for display. A node that a failover has superseded still reports itself
/// as a follower, and is shown as `superseded`.
fn state(status: &GetStatusReply) -> &str {
    if is_superseded(status) { "superseded" } else { status.raft_state.as_str() }
}

/// Returns a node's line. For an unreachable node, it uses the details that the other nodes report.
fn line(node: &NodeStatus, health: &Health<'_>, at_index: u64) -> Record {
    let record = Record::default().with("endpoint", node.endpoint.as_str());
    match &node.status {
        Ok(status) => answering(record, status, health, node.clock_offset_ms, at_index),
        Err(error) => silent(record, error, health.member_at(&node.endpoint)),
    }
}

fn answering(
    record: Record,
    status: &GetStatusReply,
    health: &Health<'_>,
    clock_offset_ms: i64,
    at_index: u64,
) -> Record {
    let digest = match digest_at(status, at_index) {
        DigestAt::Kept(digest) => hex(digest),
        DigestAt::NotReached => "not reached".to_owned(),
        DigestAt::NotKept => "not kept".to_owned(),
    };
    record
        .with("node_id", status.node_id)
        .with("node_name", status.node_name.as_str())
        .with("city", status.city.as_str())
        .with("raft_state", state(status))
        .with("term", status.term)
        .with_wide("last_log_index", status.last_log_index)
        .with("applied_log_index", status.applied_log_index)
        .with_wide("snapshot_log_index", status.snapshot_log_index)
        .with("digest", digest)
        .with_wide("membership_as_layout", status.membership_as_layout)
        .with_wide("version", status.version.as_str())
        .with_wide("rules_known", status.rules_known)
        .with_wide("recovery_epoch", status.recovery_epoch)
        .with_wide("quorum_age_ms", status.quorum_age_ms)
        .with_wide("commit_age_ms", commit_age_ms(status).map_or(Value::Null, Value::from))
        .with_wide("clock_offset_ms", clock_offset_ms)
        .and(certificates::served(status))
        .with_wide("alarms", status.alarms.join("; "))
        .with_detail("error", "")
        .with("health", health_name(health.ailment_of(status)))
}

fn silent(record: Record, error: &ClientError, member: Option<&MemberStatus>) -> Record {
    let state = match error {
        ClientError::Denied { .. } => "denied",
        error if error.is_rejected_with("OTHER_CLUSTER") => "other cluster",
        _ => "unreachable",
    };
    record
        .with("node_id", member.map_or(Value::Null, |member| member.node_id.into()))
        .with("node_name", member.map_or("", |member| member.node_name.as_str()))
        .with("city", member.map_or("", |member| member.city.as_str()))
        .with("raft_state", state)
        .with("term", Value::Null)
        .with_wide("last_log_index", Value::Null)
        .with("applied_log_index", Value::Null)
        .with_wide("snapshot_log_index", Value::Null)
        .with("digest", "")
        .with_wide("membership_as_layout", Value::Null)
        .with_wide("version", "")
        .with_wide("rules_known", Value::Null)
        .with_wide("recovery_epoch", Value::Null)
        .with_wide("quorum_age_ms", Value::Null)
        .with_wide("commit_age_ms", Value::Null)
        .with_wide("clock_offset_ms", Value::Null)
        .and(certificates::unknown())
        .with_wide("alarms", "")
        .with_detail("error", error.to_string())
        .with("health", Ailment::Unreachable.name())
}

#[cfg(test)]
mod tests {
    use registry_client::proto::Alarm;
    use registry_cluster::common_log_index;

    use super::*;
    use registry_presentation::language;

    fn page(nodes: &[NodeStatus], compared_index: u64) -> Page {
        super::page(&Observation { nodes: nodes.to_vec(), compared_index, required_index: 0 })
    }

    #[test]
    fn without_an_answer_every_endpoint_says_what_it_met() {
        let node = |endpoint: &str, cause: &str| NodeStatus {
            endpoint: endpoint.to_owned(),
            status: Err(ClientError::Unavailable {
                call: "get_status",
                write: false,
                cause: cause.to_owned(),
            }),
            clock_offset_ms: 0,
        };
        let nodes = [node("a:1", "refused"), node("b:1", "no answer within 5000 ms")];
        let error = error_if_all_unreachable(&nodes).expect("none answered");
        assert_eq!(exit::code(&error), 4);
        let told = error.to_string();
        assert!(told.contains("a:1: refused; b:1: no answer"), "{told}");
        let answered = NodeStatus {
            endpoint: "c:1".to_owned(),
            status: Ok(Default::default()),
            clock_offset_ms: 0,
        };
        assert!(error_if_all_unreachable(&[nodes[0].clone(), answered]).is_none());
    }

    fn node(name: &str, superseded_by_epoch: u64, alarms: &[&str]) -> NodeStatus {
        let alarm = |text: &&str| Alarm {
            code: "CODE".to_owned(),
            text: (*text).to_owned(),
            runbook: "disk.md".to_owned(),
            text_parts: Vec::new(),
        };
        let status = GetStatusReply {
            node_name: name.to_owned(),
            raft_state: "follower".to_owned(),
            bootstrapped: true,
            applied_log_index: if superseded_by_epoch == 0 { 9 } else { 4 },
            superseded_by_epoch,
            alarm_list: alarms.iter().map(alarm).collect(),
            ..Default::default()
        };
        NodeStatus { endpoint: format!("{name}:1"), status: Ok(status), clock_offset_ms: 0 }
    }

    #[test]
    fn a_mixed_cluster_names_the_nodes_of_each_release() {
        let notes = |versions: [&str; 3]| {
            let mut nodes = ["sh-1", "sh-2", "wh-1"].map(|name| node(name, 0, &[]));
            for (at, (node, version)) in (1..).zip(nodes.iter_mut().zip(versions)) {
                let status = node.status.as_mut().expect("it responds");
                (status.node_id, status.version) = (at, version.to_owned());
            }
            let observation =
                Observation { nodes: nodes.to_vec(), compared_index: 0, required_index: 0 };
            describe_mixed_releases(&observation.health())
        };
        assert_eq!(notes(["1.0.0"; 3]), None);
        let note = notes(["1.0.0", "0.1.0", "1.0.0"]).expect("two releases");
        assert!(note.contains("0.1.0 (sh-2), 1.0.0 (sh-1 wh-1)"), "{note}");
    }

    #[test]
    fn alarms_stand_below_the_nodes_with_who_says_them() {
        let nodes = [
            node("sh-1", 0, &["shanghai lacks 1 of its voters", "the disk is full"]),
            node("sh-2", 0, &["shanghai lacks 1 of its voters"]),
            node("sh-3", 2, &["wipe it"]),
        ];
        let json = page(&nodes, common_log_index(&nodes)).json();
        let told = serde_json::json!([
            {"nodes": "sh-1 sh-2", "code": "CODE", "alarm": "shanghai lacks 1 of its voters", "runbook": "disk.md"},
            {"nodes": "sh-1", "code": "CODE", "alarm": "the disk is full", "runbook": "disk.md"},
            {"nodes": "sh-3", "code": "CODE", "alarm": "wipe it", "runbook": "disk.md"},
        ]);
        assert_eq!(json["node_alarms"], told);
        let none = page(&[node("sh-1", 0, &[])], 0).json();
        assert!(none.get("node_alarms").is_none(), "{none}");
    }

    #[test]
    fn an_alarm_is_translated_by_its_id_and_not_by_its_wording() {
        let parts = [("message_id", "alarm.disk_low"), ("arg_gib", "3")];
        let parts = parts.map(|(key, value)| registry_client::proto::MessagePart {
            key: key.into(),
            value: value.into(),
        });
        let text = "a later wording".to_owned();
        let mut nodes = [node("sh-1", 0, &[])];
        let alarm = Alarm { text, text_parts: parts.into(), ..Default::default() };
        nodes[0].status.as_mut().expect("a status").alarm_list = vec![alarm];
        let shown = || page(&nodes, 0).json()["node_alarms"][0]["alarm"].to_string();
        assert_eq!(shown(), "\"a later wording\"");
        let chinese = language::reading(language::Language::Zh, shown);
        assert!(chinese.contains("磁盘") && chinese.contains("3 GiB"), "{chinese}");
    }

    #[test]
    fn first_members_are_named_by_whoever_knows_them() {
        let record = |names: [&str; 2]| {
            let node = |(node_id, name): (u64, &str)| NodeRecord {
                node_id,
                node_name: name.to_owned(),
                client_address: format!("{name}:7100"),
                ..Default::default()
            };
            let nodes = [11, 14].into_iter().zip(names).map(node).collect();
            Topology { nodes, ..Default::default() }
        };
        let mut of_late = record(["", "sh-4"]);
        let of_founder = NodeStatus {
            status: Ok(GetStatusReply {
                topology: Some(record(["sh-1", "other"])),
                ..Default::default()
            }),
            ..node("sh-1", 0, &[])
        };
        fill_initial_member_names(&mut of_late, &[node("sh-4", 0, &[]), of_founder]);
        assert_eq!(of_late, record(["sh-1", "sh-4"]));
    }

    #[test]
    fn the_record_tells_which_voters_do_not_answer() {
        let node = |node_id, standing: &str| NodeRecord {
            node_id,
            node_name: format!("sh-{node_id}"),
            standing: standing.to_owned(),
            ..Default::default()
        };
        let nodes = vec![node(1, "voter"), node(2, "voter"), node(3, "retired")];
        let topology = Topology { nodes, ..Default::default() };
        let json = record_page(&topology, &BTreeSet::from([1]), None).json();
        assert_eq!(json["silent_voters"], "sh-2");
        let answers: Vec<&Value> = (0..3).map(|at| &json["nodes"][at]["answers"]).collect();
        assert_eq!(answers, [&Value::from(true), &Value::from(false), &Value::Null]);
        assert!(
            json["verdict"].as_str().is_some_and(|told| told.contains("no response from sh-2"))
        );
        let all = record_page(&topology, &BTreeSet::from([1, 2]), None).json();
        assert!(all.get("verdict").is_none(), "{all}");
    }

    #[test]
    fn a_superseded_node_is_called_so_and_is_not_compared() {
        let nodes = [node("sh-1", 0, &[]), node("wh-1", 1, &[])];
        let json = page(&nodes, common_log_index(&nodes)).json();
        assert_eq!(json["compared_log_index"], 9);
        let states = [&json["nodes"][0]["raft_state"], &json["nodes"][1]["raft_state"]];
        assert_eq!(states, ["follower", "superseded"]);
        assert_eq!(
            [&json["nodes"][0]["health"], &json["nodes"][1]["health"]],
            ["OK", "SUPERSEDED"]
        );
    }
}
