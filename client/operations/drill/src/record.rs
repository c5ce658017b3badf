//! Checks that a target file matches the cluster's current topology. After nodes are replaced, a
//! drill with an outdated file would wait for removed nodes or kill the wrong ones.

use std::collections::BTreeSet;

use anyhow::{Result, bail};
use registry_client::NodeStatus;
use registry_client::proto::Topology;
use registry_cluster::comparable;
use registry_support::errors::Coded;
use registry_support::statuses::error_if_all_unreachable;
use registry_wording::text;

use crate::target::{Node, Target};

const HINT: &str = "correct the file to match `cluster record`, or restore the cluster to the state that the \
     file describes: `registryctl runbook drills`";

/// Queries the target's nodes and fails if they differ from the file. It changes nothing.
pub async fn compare(target: &Target) -> Result<()> {
    let nodes = target.watcher()?.statuses(0).await;
    if let Some(error) = error_if_all_unreachable(&nodes) {
        return Err(error);
    }
    let differences = differences(target, &nodes);
    if differences.is_empty() {
        return Ok(());
    }
    bail!(Coded {
        reason: "TARGET_DIFFERS",
        text: text!(
            "the target file of {:?} does not match the running cluster: {}; nothing was done",
            target.name,
            differences.join("; ")
        ),
        hint: HINT,
    })
}

fn differences(target: &Target, nodes: &[NodeStatus]) -> Vec<String> {
    let newest = comparable(nodes)
        .into_iter()
        .max_by_key(|of| (of.recovery_epoch, of.term, of.applied_log_index));
    let Some(record) = newest.and_then(|of| of.topology.as_ref()) else {
        return vec![
            "no node of a bootstrapped cluster responds at the endpoints in the target file"
                .to_owned(),
        ];
    };
    let mut found = Vec::new();
    if record.layout != target.layout {
        found.push(text!(
            "the cluster's layout is {}, but the target file says {}",
            record.layout,
            target.layout
        ));
    }
    if let Some(one) = &record.one_city {
        found.push(text!("{} is out of the quorum", one.city_out));
    }
    let present = target.present();
    found.extend(present.iter().filter_map(|node| of_node(node, record)));
    let named: BTreeSet<u64> = present.iter().map(|node| node.id).collect();
    let voters = record.nodes.iter().filter(|node| node.standing == "voter");
    let missing = voters.filter(|node| !named.contains(&node.node_id));
    found.extend(
        missing.map(|node| text!("the voter {} is missing from the target file", node.node_name)),
    );
    found.extend(present.iter().filter_map(|node| elsewhere(node, nodes)));
    found
}

fn of_node(node: &Node, record: &Topology) -> Option<String> {
    let Node { id, name, city, spare, .. } = node;
    let recorded = record.nodes.iter().find(|of| of.node_id == *id);
    match (recorded, spare) {
        (None, true) => None,
        (None, false) => Some(text!("the cluster has no node {id} ({name})")),
        (Some(of), true) => Some(text!(
            "node {id} ({name}) is a spare node in the target file, but already has the \
                 status {} in the cluster",
            of.standing
        )),
        (Some(of), false) if of.standing != "voter" => {
            Some(text!("node {id} ({name}) is not a voter: its status is {}", of.standing))
        }
        (Some(of), false) if (&of.node_name, &of.city) != (name, city) => Some(text!(
            "node {id} is {} in {}, but the target file says {name} in {city}",
            of.node_name,
            of.city
        )),
        (Some(_), false) => None,
    }
}

/// Reports a difference if a different node responds at the endpoint of `node`.
fn elsewhere(node: &Node, nodes: &[NodeStatus]) -> Option<String> {
    let asked = nodes.iter().find(|of| of.endpoint == node.endpoint)?;
    let found = asked.status.as_ref().ok()?.node_id;
    (found != node.id).then(|| {
        text!(
            "node {found} responds at {}, but the target file lists node {} at that address",
            node.endpoint,
            node.id
        )
    })
}

#[cfg(test)]
mod tests {
    use registry_client::proto::{CityRecord, GetStatusReply, NodeRecord, OneCity};

    use super::*;
    use crate::target::tests::{FILE, written};

    fn recorded(node_id: u64, name: &str, city: &str, standing: &str) -> NodeRecord {
        NodeRecord {
            node_id,
            node_name: name.to_owned(),
            city: city.to_owned(),
            standing: standing.to_owned(),
            ..Default::default()
        }
    }

    fn record() -> Topology {
        let cities = ["shanghai", "wuhan"];
        let cities = cities.map(|city| CityRecord { city: city.to_owned(), ..Default::default() });
        Topology {
            layout: "dual-city".to_owned(),
            cities: cities.to_vec(),
            nodes: vec![
                recorded(11, "sh-1", "shanghai", "voter"),
                recorded(21, "wh-1", "wuhan", "voter"),
            ],
            ..Default::default()
        }
    }

    fn found(change: impl FnOnce(&mut Topology, &mut u64)) -> String {
        let (_folder, target) = written(FILE);
        let (mut record, mut answering) = (record(), 21);
        change(&mut record, &mut answering);
        let status = GetStatusReply {
            node_id: answering,
            bootstrapped: true,
            topology: Some(record),
            ..Default::default()
        };
        let endpoint = "127.0.0.1:3".to_owned();
        let nodes = [NodeStatus { endpoint, status: Ok(status), clock_offset_ms: 0 }];
        differences(&target.expect("a target"), &nodes).join("; ")
    }

    #[test]
    fn a_file_of_the_cluster_as_it_was_is_told_what_has_changed() {
        assert_eq!(found(|_, _| {}), "");
        let replaced = found(|record, _| {
            record.nodes[0].standing = "retired".to_owned();
            record.nodes.push(recorded(14, "sh-4", "shanghai", "voter"));
        });
        assert_eq!(
            replaced,
            "node 11 (sh-1) is not a voter: its status is retired; \
             the voter sh-4 is missing from the target file"
        );
        let renamed = found(|record, _| record.nodes[1].node_name = "wh-9".to_owned());
        assert!(
            renamed.contains("node 21 is wh-9 in wuhan, but the target file says wh-1"),
            "{renamed}"
        );
        let gone = found(|record, _| drop(record.nodes.pop()));
        assert_eq!(gone, "the cluster has no node 21 (wh-1)");
        let layout = found(|record, _| record.layout = "witnessed".to_owned());
        assert_eq!(layout, "the cluster's layout is witnessed, but the target file says dual-city");
        let out = found(|record, _| {
            record.one_city = Some(OneCity { city_out: "wuhan".to_owned(), ..Default::default() });
        });
        assert_eq!(out, "wuhan is out of the quorum");
        let elsewhere = found(|_, answering| *answering = 11);
        assert!(elsewhere.contains("node 11 responds at 127.0.0.1:3"), "{elsewhere}");
    }

    #[test]
    fn a_spare_node_that_was_used_up_is_told() {
        let spare = Node {
            id: 21,
            name: "wh-1".to_owned(),
            city: "wuhan".to_owned(),
            endpoint: "127.0.0.1:3".to_owned(),
            peer_address: "127.0.0.1:4".to_owned(),
            metrics_address: None,
            spare: true,
        };
        let told = of_node(&spare, &record()).expect("it votes");
        assert_eq!(
            told,
            "node 21 (wh-1) is a spare node in the target file, but already has the status voter \
             in the cluster"
        );
        assert_eq!(of_node(&Node { id: 24, ..spare }, &record()), None);
    }
}
