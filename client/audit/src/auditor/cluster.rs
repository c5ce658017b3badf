//! Applies the events of the topic `cluster` to the auditor's books.

use registry_core::ids::hex;

use super::{Auditor, without_check};
use crate::finding::{CheckResult, same};
use crate::journal::event::{Event, EventKind};

impl Auditor {
    pub(super) fn check_cluster_event(&mut self, event: &Event) -> CheckResult {
        self.cluster.ids.record(event);
        match &event.what {
            EventKind::Founded { cluster_id, .. } => self.cluster.found(cluster_id)?,
            EventKind::Restored {
                source_cluster_id,
                source_recovery_epoch,
                root_sha256,
                cluster_id,
                ..
            } => {
                same("Merkle root of the restored events", hex(&self.root()), hex(root_sha256))?;
                self.cluster.restore((source_cluster_id, *source_recovery_epoch), cluster_id)?;
            }
            EventKind::ClusterChanged { .. } => {
                self.cluster.take(event)?;
                self.parameters.note_end_of_modes(event);
            }
            _ => return Err(without_check(event)),
        }
        Ok(())
    }
}
