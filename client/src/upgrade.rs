//! Checks that all nodes support a new version of the rules before it is activated.
//!
//! The ledger cannot check this itself, because it knows only the versions that its own binary
//! supports. A node that does not support the activated version stops.

use registry_proto::registry::{GetStatusReply, NodeRecord, Topology, VoterSet};
use registry_wording::text;

use crate::health::Health;
use crate::preflight::Check;
use crate::roles::operator::NodeStatus;

/// Runs all activation checks and returns them in display order.
///
/// `without` names members that are down and need not respond. If such a member restarts with a
/// release that does not support the new version, it stops.
#[must_use]
pub fn check_activation(
    nodes: &[NodeStatus],
    rules_version: u32,
    without: &[String],
) -> Vec<Check> {
    let health = Health::new(nodes);
    let answers: Vec<&GetStatusReply> = health.responding().iter().map(|(_, of)| *of).collect();
    let Some(topology) = health.newest().and_then(|status| status.topology.as_ref()) else {
        let found = "no node of a bootstrapped cluster responds".to_owned();
        return vec![Check { what: "cluster", passed: false, found }];
    };
    // Include a retired node for as long as it still votes.
    let votes = |id: u64| topology.in_force.iter().any(|set| set.node_ids.contains(&id));
    let present = topology.nodes.iter();
    let present = present.filter(|node| node.standing != "retired" || votes(node.node_id));
    let present: Vec<&NodeRecord> = present.collect();
    let known = known(&answers, &present, rules_version, without);
    let mut checks = vec![next(topology.rules_version, rules_version), known];
    if !without.is_empty() {
        checks.push(enough(topology, &present, without));
    }
    checks
}

fn next(in_force: u32, rules_version: u32) -> Check {
    let passed = in_force.checked_add(1) == Some(rules_version);
    let found = text!(
        "version {in_force} of the rules is in force, and version {rules_version} is requested"
    );
    Check { what: "next version", passed, found }
}

/// Checks that the cluster still has a quorum without the nodes named in `without`. Those nodes may
/// be unable to run under the new rules.
fn enough(topology: &Topology, present: &[&NodeRecord], without: &[String]) -> Check {
    let left_out = |id: &&u64| {
        present.iter().any(|node| node.node_id == **id && without.contains(&node.node_name))
    };
    let stops = |set: &&VoterSet| {
        let missing = set.node_ids.iter().filter(left_out).count();
        (set.node_ids.len() - missing) * 2 <= set.node_ids.len()
    };
    let stopped = topology.in_force.iter().find(stops);
    let found = match stopped {
        None => "the remaining voters are a majority in each city".to_owned(),
        Some(set) => text!("the voter set {:?} would lose its majority", set.node_ids),
    };
    Check { what: "rest", passed: stopped.is_none(), found }
}

/// Checks that every member, including non-voting members, reports that it supports the rules
/// version.
fn known(
    answers: &[&GetStatusReply],
    present: &[&NodeRecord],
    rules_version: u32,
    without: &[String],
) -> Check {
    let is_member = |name: &&String| present.iter().any(|node| node.node_name == **name);
    if let Some(name) = without.iter().find(|name| !is_member(name)) {
        let found = text!("{name} cannot be left out because it is not a member of the cluster");
        return Check { what: "rules known", passed: false, found };
    }
    let mut passed = !present.is_empty();
    let each = present.iter().map(|node| {
        let status = answers.iter().find(|status| status.node_id == node.node_id);
        let left_out = without.contains(&node.node_name);
        passed &= status.map_or(left_out, |status| status.rules_known >= rules_version);
        match status {
            None if left_out => text!("{} left out", node.node_name),
            None => text!("{} does not answer", node.node_name),
            Some(status) => {
                let GetStatusReply { version, rules_known, .. } = status;
                text!(
                    "{} runs {version} and supports rules up to version {rules_known}",
                    node.node_name
                )
            }
        }
    });
    let found = each.collect::<Vec<String>>().join(", ");
    Check { what: "rules known", passed, found }
}

#[cfg(test)]
mod tests {
    use registry_proto::registry::Topology;

    use super::*;
    use crate::ClientError;

    /// Builds three members that support version 2, and a fourth that is retired.
    fn cluster() -> Vec<NodeStatus> {
        let standings = [(11, "voter"), (21, "voter"), (24, "learner"), (12, "retired")];
        let record = |(node_id, standing): &(u64, &str)| NodeRecord {
            node_id: *node_id,
            node_name: format!("n-{node_id}"),
            standing: (*standing).to_owned(),
            ..Default::default()
        };
        let nodes: Vec<NodeRecord> = standings.iter().map(record).collect();
        let topology = Topology { nodes, rules_version: 1, ..Default::default() };
        let status = |node_id| GetStatusReply {
            node_id,
            version: "1.1.0".to_owned(),
            rules_known: 2,
            topology: Some(topology.clone()),
            ..Default::default()
        };
        let answer = |node_id: u64| NodeStatus {
            endpoint: format!("n-{node_id}"),
            status: Ok(status(node_id)),
            clock_offset_ms: 0,
        };
        [11, 21, 24].map(answer).to_vec()
    }

    fn failed(nodes: &[NodeStatus], rules_version: u32) -> Vec<&'static str> {
        let checks = check_activation(nodes, rules_version, &[]);
        checks.into_iter().filter(|check| !check.passed).map(|check| check.what).collect()
    }

    #[test]
    fn every_member_must_answer_and_know_the_next_version() {
        assert_eq!(failed(&cluster(), 2), Vec::<&str>::new());
        assert_eq!(failed(&cluster(), 1), ["next version"]);
        assert_eq!(failed(&cluster(), 3), ["next version", "rules known"]);
        for place in 0..3 {
            let mut nodes = cluster();
            nodes[place].status.as_mut().expect("it answers").rules_known = 1;
            assert_eq!(failed(&nodes, 2), ["rules known"], "node {place}");
            let (write, cause) = (false, "refused".to_owned());
            nodes[place].status =
                Err(ClientError::Unavailable { call: "get_status", write, cause });
            assert_eq!(failed(&nodes, 2), ["rules known"], "node {place}");
            let told = check_activation(&nodes, 2, &[]).remove(1).found;
            assert!(told.contains("does not answer"), "{told}");
        }
        // A node that is down may be excluded. A responding node or a non-member may not.
        let without = |nodes: &[NodeStatus], name: &str| {
            check_activation(nodes, 2, &[name.to_owned()]).iter().all(|check| check.passed)
        };
        let mut nodes = cluster();
        let (write, cause) = (false, "refused".to_owned());
        nodes[1].status = Err(ClientError::Unavailable { call: "get_status", write, cause });
        assert!(without(&nodes, "n-21") && !without(&nodes, "n-11") && !without(&nodes, "n-12"));
        let mut nodes = cluster();
        nodes[1].status.as_mut().expect("it answers").rules_known = 1;
        assert!(!without(&nodes, "n-21"));
        assert_eq!(failed(&[], 2), ["cluster"]);
    }
}
