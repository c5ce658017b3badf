//! `cluster can-stop`: checks whether nodes can be stopped safely, and advises if they cannot.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Result, bail};
use clap::Args;
use registry_client::NodeStatus;
use registry_cluster::health::Observation;
use registry_cluster::preflight::{Stopping, VotersLeft};
use registry_command_context::exit;
use registry_command_context::global::Global;
use registry_presentation::output::{Page, Record};
use registry_presentation::views::cluster;
use registry_presentation::{say, sentence};
use registry_support::errors::{Alarm, Usage};

use super::health::{Health, describe_unhealthy};
use super::observe;
use crate::failover::check_lines;

#[derive(Debug, Args)]
pub struct CanStop {
    /// Names or numbers of the nodes that are to be stopped together, e.g. sh-2.
    #[arg(required = true, value_name = "NODE")]
    nodes: Vec<String>,
}

impl CanStop {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let observation = observe(&global.operator()?, None).await?;
        let stopped = self.resolve_nodes(&known(&observation.nodes))?;
        Ok(StopAssessment { observation: &observation, stopped }.page())
    }

    /// Resolves the names or ids on the command line to known nodes.
    fn resolve_nodes(&self, known: &BTreeMap<u64, String>) -> Result<BTreeMap<u64, String>> {
        let mut resolve_nodes = BTreeMap::new();
        for asked in &self.nodes {
            let is_it = |(id, name): &(&u64, &String)| *name == asked || id.to_string() == *asked;
            let Some((id, name)) = known.iter().find(is_it) else {
                let names: Vec<&str> = known.values().map(String::as_str).collect();
                bail!(Usage(say!(
                    "{asked} is not a node of this cluster, whose nodes are {}",
                    names.join(", ")
                )));
            };
            resolve_nodes.insert(*id, name.clone());
        }
        Ok(resolve_nodes)
    }
}

/// Returns the name of every node by id. Names are collected from all responses, because the
/// cluster topology does not store the names of the initial members.
fn known(nodes: &[NodeStatus]) -> BTreeMap<u64, String> {
    let mut known = BTreeMap::new();
    for (_, status) in Health::new(nodes).responding() {
        let recorded = status.topology.iter().flat_map(|of| &of.nodes);
        let recorded = recorded.map(|node| (node.node_id, &node.node_name));
        let members = status.members.iter().map(|member| (member.node_id, &member.node_name));
        let own = [(status.node_id, &status.node_name)];
        for (id, name) in recorded.chain(members).chain(own) {
            if !name.is_empty() {
                known.insert(id, name.clone());
            }
        }
    }
    known
}

struct StopAssessment<'a> {
    observation: &'a Observation,
    /// The names of the nodes to stop, by node id.
    stopped: BTreeMap<u64, String>,
}

impl StopAssessment<'_> {
    fn page(&self) -> Page {
        let ids: BTreeSet<u64> = self.stopped.keys().copied().collect();
        let found = self.observation.check_stop(&ids);
        let names: Vec<&str> = self.stopped.values().map(String::as_str).collect();
        let names = names.join(", ");
        let is_safe = found.is_safe();
        let headline = match is_safe {
            true => sentence!("yes: {names} can be stopped, and the cluster keeps serving"),
            false => sentence!("no: do not stop {names} now"),
        };
        let leader = self.stopped.get(&found.leader_id);
        let page = Page::default()
            .with_headline(headline)
            .one(Record::default().with_detail("can_stop", is_safe))
            .many("voters", found.left.iter().map(line).collect())
            .many("checks", check_lines(&found.checks));
        let unhealthy = describe_unhealthy(&self.observation.health());
        let page = unhealthy.into_iter().fold(page, Page::note);
        if !is_safe {
            let (why, first) = self.objection_and_advice(&found);
            return page.with_alarm(Alarm { text: why, exit_code: exit::OTHER, hint: first });
        }
        self.cautions(&found, leader).into_iter().fold(page, Page::note)
    }

    /// Returns why the nodes cannot be stopped, and the step to take first.
    fn objection_and_advice(&self, found: &Stopping) -> (String, String) {
        let faults = self.observation.health().faults();
        if !faults.is_empty() {
            let why = sentence!("the cluster does not serve: {}", faults.join("; "));
            return (why, "restore the service first: see `cluster status`".to_owned());
        }
        let failed: Vec<_> = found.checks.iter().filter(|check| !check.passed).collect();
        let why = failed.iter().map(|check| format!("{}: {}", check.what, check.found));
        let why = why.collect::<Vec<String>>().join("; ");
        let first = match failed.first().map(|check| check.what) {
            Some("membership") => {
                "wait until `cluster record` shows that the voters in force match the desired \
                 voters"
                    .to_owned()
            }
            Some("recovery") => {
                "finish the recovery first: run `failover recover` again with the same arguments"
                    .to_owned()
            }
            Some("leader") => "wait until `cluster status` names a leader".to_owned(),
            Some("voters left") => self.too_few_voters_advice(&found.left),
            _ => "see `cluster status`, which compares the nodes' states".to_owned(),
        };
        (why, first)
    }

    /// Returns the advice for the case that too few voters would remain.
    fn too_few_voters_advice(&self, left: &[VotersLeft]) -> String {
        let short: Vec<&VotersLeft> = left.iter().filter(|of| of.left < of.needed).collect();
        let missing: Vec<&str> =
            short.iter().flat_map(|of| &of.missing).map(String::as_str).collect();
        match (&missing[..], &short[..]) {
            ([], [city]) if city.left == 0 && left.len() > 1 => sentence!(
                "take {0} out of the quorum first: `failover leave --city {0}`",
                city.cities
            ),
            ([], _) => "stop one node at a time: before stopping the next node, wait until the \
                 previous node is back and `cluster status` shows that its applied log index \
                 has caught up"
                .to_owned(),
            (missing, _) => sentence!(
                "these nodes are unreachable from here or are not healthy: {}. Bring them back \
                 first, or run the command from a host that can reach them",
                missing.join(", ")
            ),
        }
    }

    /// Returns the warnings for an operator who is about to stop the nodes.
    fn cautions(&self, found: &Stopping, leader: Option<&String>) -> Vec<String> {
        let mut cautions = Vec::new();
        if let Some(leader) = leader {
            cautions.push(sentence!(
                "{leader} is the leader and transfers leadership before it stops; if you stop \
                 several nodes, stop it last"
            ));
        }
        for VotersLeft { cities, voters, left, needed, .. } in &found.left {
            if left == needed && left < voters {
                cautions.push(sentence!(
                    "until the stopped nodes are back, one more failure in {cities} would stop \
                     the service"
                ));
            }
        }
        let newest = self.observation.health().newest();
        let one_city = newest.and_then(|newest| newest.topology.as_ref()).map(cluster::one_city);
        cautions.extend(one_city.filter(|told| !told.is_empty()));
        cautions
    }
}

fn line(of: &VotersLeft) -> Record {
    Record::default()
        .with("cities", of.cities.as_str())
        .with("voters", of.voters)
        .with("left", of.left)
        .with("needed", of.needed)
        .with("missing", of.missing.join(", "))
}

#[cfg(test)]
mod tests {
    use registry_client::ClientError;
    use registry_client::proto::{GetStatusReply, NodeRecord, Topology, VoterSet};
    use serde_json::Value;

    use super::*;

    const NODES: [(u64, &str, &str); 6] = [
        (11, "sh-1", "shanghai"),
        (12, "sh-2", "shanghai"),
        (13, "sh-3", "shanghai"),
        (21, "wh-1", "wuhan"),
        (22, "wh-2", "wuhan"),
        (23, "wh-3", "wuhan"),
    ];

    /// Returns six nodes with node 11 as the leader. The nodes in `silent` do not respond.
    fn nodes(silent: &[u64]) -> Vec<NodeStatus> {
        let record = |(node_id, name, city): &(u64, &str, &str)| NodeRecord {
            node_id: *node_id,
            node_name: (*name).to_owned(),
            city: (*city).to_owned(),
            standing: "voter".to_owned(),
            ..Default::default()
        };
        let sets = [[11, 12, 13], [21, 22, 23]].map(|ids| VoterSet { node_ids: ids.to_vec() });
        let topology = Topology {
            nodes: NODES.iter().map(record).collect(),
            commanded: sets.to_vec(),
            in_force: sets.to_vec(),
            ..Default::default()
        };
        let each = NODES.iter().map(|(node_id, name, city)| {
            let status = GetStatusReply {
                node_id: *node_id,
                node_name: (*name).to_owned(),
                city: (*city).to_owned(),
                bootstrapped: true,
                membership_as_layout: true,
                raft_state: if *node_id == 11 { "leader" } else { "follower" }.to_owned(),
                leader_id: 11,
                voter_sets: sets.to_vec(),
                topology: Some(topology.clone()),
                digest_at_index: vec![7; 32].into(),
                ..Default::default()
            };
            let (write, cause) = (false, "refused".to_owned());
            let unavailable = ClientError::Unavailable { call: "get_status", write, cause };
            let status = if silent.contains(node_id) { Err(unavailable) } else { Ok(status) };
            NodeStatus { endpoint: format!("{name}:1"), status, clock_offset_ms: 0 }
        });
        each.collect()
    }

    fn answer(silent: &[u64], asked: &[&str]) -> (Value, Option<Alarm>) {
        let nodes = nodes(silent);
        let command = CanStop { nodes: asked.iter().map(|name| (*name).to_owned()).collect() };
        let stopped = command.resolve_nodes(&known(&nodes)).expect("known nodes");
        let observation = Observation { nodes, ..Default::default() };
        let page = StopAssessment { observation: &observation, stopped }.page();
        let alarm = page.alarm();
        (page.json(), alarm)
    }

    #[test]
    fn one_node_can_be_stopped_by_name_or_number() {
        for asked in ["sh-2", "12"] {
            let (page, alarm) = answer(&[], &[asked]);
            assert_eq!(page["verdict"], "yes: sh-2 can be stopped, and the cluster keeps serving");
            assert_eq!((&page["can_stop"], alarm), (&Value::Bool(true), None));
            assert_eq!(
                (&page["voters"][0]["left"], &page["voters"][1]["left"]),
                (&2.into(), &3.into())
            );
        }
        let unknown = CanStop { nodes: vec!["sh-9".to_owned()] };
        let refused = unknown.resolve_nodes(&known(&nodes(&[]))).expect_err("no such node");
        assert_eq!(exit::code(&refused), 2);
        assert!(refused.to_string().contains("sh-1, sh-2"), "{refused}");
    }

    #[test]
    fn a_no_says_what_to_do_first() {
        let rows: [(&[u64], &[&str], &str); 4] = [
            (&[], &["sh-1", "sh-2"], "stop one node at a time"),
            (&[13], &["sh-2"], "not healthy: sh-3. Bring them back first"),
            (&[], &["sh-1", "sh-2", "sh-3"], "`failover leave --city shanghai`"),
            (&[22, 23], &["sh-1"], "not healthy: wh-2, wh-3. Bring"),
        ];
        for (silent, asked, first) in rows {
            let (page, alarm) = answer(silent, asked);
            let alarm = alarm.expect("an exit code");
            assert!(
                page["verdict"].as_str().is_some_and(|told| told.starts_with("no: ")),
                "{page}"
            );
            assert_eq!((alarm.exit_code, &page["can_stop"]), (1, &Value::Bool(false)));
            assert!(alarm.hint.contains(first), "{asked:?}: {}", alarm.hint);
        }
    }
}
