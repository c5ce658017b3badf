//! The events of the topic `cluster`, and the subjects under which they are indexed.

use super::ClusterChange;
use crate::journal::{Subject, topic_events};

topic_events! {
    ClusterEvent;

    /// The cluster was bootstrapped.
    Founded = 25 {
        cluster_id: String,
        /// The name of the cluster's layout.
        layout: String,
    }
    /// The cluster topology changed.
    ClusterChanged = 140 {
        change: ClusterChange,
        /// The affected node, or 0 if the change is not about a node.
        node_id: u64,
        /// The affected city, or empty if the change is not about a city.
        city: String,
        /// The recovery epoch after the change.
        recovery_epoch: u64,
        /// Further details, as free text.
        note: String,
    }
    /// The registry was restored from another cluster's backup. Earlier events belong to that
    /// cluster, and the next event bootstraps the new cluster.
    Restored = 141 {
        /// The id of the source cluster.
        source_cluster_id: String,
        /// The source cluster's recovery epoch.
        source_recovery_epoch: u64,
        /// Index of the last log entry that was restored.
        log_index: u64,
        term: u64,
        /// The source cluster's state digest after the last restored log entry.
        state_digest: [u8; 32],
        /// Root of the Merkle tree over all earlier events.
        root_sha256: [u8; 32],
        /// The id of the cluster that may be bootstrapped on the restored ledger.
        cluster_id: String,
    }
}

impl ClusterEvent {
    pub(crate) fn subjects(&self) -> Vec<Subject> {
        match *self {
            Self::Founded { .. } | Self::ClusterChanged { .. } | Self::Restored { .. } => {
                Vec::new()
            }
        }
    }
}
