//! Selects the nodes whose states can be compared, and the log index at which to compare them.

use std::collections::BTreeSet;

use registry_client::NodeStatus;
use registry_client::proto::GetStatusReply;

use crate::health::{Sickness, fitness};

/// Returns whether the cluster moved to a later recovery epoch without this node, so that its state
/// has diverged.
#[must_use]
pub fn is_superseded(status: &GetStatusReply) -> bool {
    status.superseded_by_epoch > 0
}

/// Returns whether the node lost log entries that it had acknowledged, and has stopped voting. A
/// fenced node counts as lost even though it responds.
#[must_use]
pub fn is_fenced(status: &GetStatusReply) -> bool {
    status.lacks_log_index > 0
}

/// Returns the statuses of the nodes whose states must be equal at the same log index. Excludes
/// empty nodes that were not added yet, and superseded, fenced and retired nodes. Also excludes
/// nodes that are repairing their data, or have stopped because the ledger is split.
#[must_use]
pub fn comparable(nodes: &[NodeStatus]) -> Vec<&GetStatusReply> {
    let answers = || nodes.iter().filter_map(|node| node.status.as_ref().ok());
    let belongs = |of: &&GetStatusReply| {
        let sickness = fitness(of).sickness();
        let is_apart = matches!(sickness, Some(Sickness::Repairing | Sickness::LedgerSplit));
        of.bootstrapped && !is_superseded(of) && !is_fenced(of) && !is_apart
    };
    let newest = answers()
        .filter(belongs)
        .max_by_key(|of| (of.recovery_epoch, of.term, of.applied_log_index));
    let recorded = newest.and_then(|of| of.topology.as_ref()).map(|of| of.nodes.as_slice());
    let retired: BTreeSet<u64> = recorded
        .unwrap_or_default()
        .iter()
        .filter(|node| node.standing == "retired")
        .map(|node| node.node_id)
        .collect();
    answers().filter(belongs).filter(|of| !retired.contains(&of.node_id)).collect()
}

/// Returns the highest log index that all comparable nodes have applied, or 0 if there are no such
/// nodes.
#[must_use]
pub fn common_log_index(nodes: &[NodeStatus]) -> u64 {
    comparable(nodes).into_iter().map(|of| of.applied_log_index).min().unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use registry_client::proto::{NodeRecord, Topology};

    use super::*;

    fn node(node_id: u64, applied_log_index: u64) -> GetStatusReply {
        GetStatusReply { node_id, applied_log_index, bootstrapped: true, ..Default::default() }
    }

    fn answers(of: &[GetStatusReply]) -> Vec<NodeStatus> {
        let answer = |status: &GetStatusReply| NodeStatus {
            endpoint: status.node_id.to_string(),
            status: Ok(status.clone()),
            clock_offset_ms: 0,
        };
        of.iter().map(answer).collect()
    }

    #[test]
    fn only_nodes_that_belong_to_the_cluster_are_compared() {
        let retired = NodeRecord { node_id: 12, standing: "retired".into(), ..Default::default() };
        let topology = Some(Topology { nodes: vec![retired], ..Default::default() });
        let leader = GetStatusReply { term: 3, topology, ..node(11, 90) };
        let superseded = GetStatusReply { superseded_by_epoch: 1, ..node(21, 40) };
        let empty = GetStatusReply { bootstrapped: false, ..node(14, 0) };
        let fenced = GetStatusReply { lacks_log_index: 90, ..node(22, 30) };
        let nodes = answers(&[leader, node(12, 50), node(13, 80), superseded, fenced, empty]);
        assert_eq!(common_log_index(&nodes), 80);
        let ids: Vec<u64> = comparable(&nodes).into_iter().map(|of| of.node_id).collect();
        assert_eq!(ids, [11, 13]);
        assert_eq!(common_log_index(&[]), 0);
    }
}
