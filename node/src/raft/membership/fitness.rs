//! How far the cluster can count on each member, according to the member's own alarms.
//!
//! The services compute this node's alarms and record their codes here. Members exchange the codes
//! in their hello responses.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use registry_core::fitness::Fitness;

use crate::raft::consensus::Consensus;

/// The latest known alarms of this node and of its peers.
#[derive(Default)]
pub(in crate::raft) struct KnownAlarms {
    own_codes: Mutex<Vec<String>>,
    of_peers: Mutex<BTreeMap<u64, Fitness>>,
}

impl Consensus {
    /// Records the codes of this node's active alarms.
    pub(crate) fn record_own_alarms(&self, codes: Vec<String>) {
        *self.inner.known_alarms.own_codes.lock() = codes;
    }

    /// Returns the codes of this node's active alarms, as last recorded.
    pub(crate) fn own_alarms(&self) -> Vec<String> {
        self.inner.known_alarms.own_codes.lock().clone()
    }

    /// Records the alarm codes in a peer's hello response.
    pub(in crate::raft) fn record_peer_alarms(&self, node_id: u64, codes: &[String]) {
        self.inner.known_alarms.of_peers.lock().insert(node_id, Fitness::from_alarms(codes));
    }

    /// Returns the fitness of this node or of a peer.
    pub(in crate::raft) fn fitness(&self, node_id: u64) -> Fitness {
        let known = &self.inner.known_alarms;
        match node_id == self.inner.config.node.id {
            true => Fitness::from_alarms(known.own_codes.lock().iter()),
            false => known.of_peers.lock().get(&node_id).copied().unwrap_or_default(),
        }
    }
}
