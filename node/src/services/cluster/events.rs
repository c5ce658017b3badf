//! Converts the events of the topic `cluster` to proto messages.

use crate::services::encode::events::events;

events! {
    ClusterEvent;

    Founded { cluster_id: cluster_id, layout: layout };
    ClusterChanged {
        change: change, node_id: node_id, city: city, recovery_epoch: recovery_epoch, note: note
    };
    Restored {
        source_cluster_id: source_cluster_id, source_recovery_epoch: source_recovery_epoch,
        log_index: log_index, term: term, state_digest: state_digest, root_sha256: root_sha256,
        cluster_id: cluster_id
    };
}
