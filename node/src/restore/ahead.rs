//! Checks that the backup, the archive and the requested log position fit together, before a
//! restore spends hours copying. The restore itself repeats these checks and adds more.

use registry_core::backup::archive::end_of_archive;
use registry_ledger::{Reason, Rejection};
use registry_proto::peer;
use registry_proto::registry::BackupManifest;

use super::archive::ArchivedEntries;
use super::folder::{RestoreError, RestorePlan, damaged};
use super::messages;
use crate::consensus_types::wire;

pub(super) fn look(plan: &RestorePlan<'_>, manifest: &BackupManifest) -> Result<(), RestoreError> {
    // Only the source cluster's current id is checked here. The ledger later checks its former ids
    // too.
    if manifest.cluster_id == plan.cluster_id {
        let message = messages::same_cluster_id(plan.cluster_id);
        let refused = Rejection::new(Reason::AlreadyBootstrapped, "cluster_id", message);
        return Err(RestoreError::Refused(refused));
    }
    let last_index = manifest.log_index;
    if let Some(asked_index) = plan.through_index.filter(|asked| *asked < last_index) {
        return Err(RestoreError::BeforeBackup { asked_index, last_index });
    }
    if plan.through_index == Some(last_index) {
        // The archive is not needed, so any damage to it is irrelevant.
        return Ok(());
    }
    let ends = match plan.archive {
        None => Some(last_index),
        Some(archive) => {
            let leader_id =
                Some(peer::LeaderId { term: manifest.term, node_id: manifest.leader_node_id });
            let last_applied = wire::log_id_in(peer::LogId { leader_id, index: last_index })
                .map_err(|malformed| damaged(plan.backup, malformed.to_string()))?;
            // Check that the first entry after the backup exists and belongs to the same history.
            ArchivedEntries::open(archive, last_applied, manifest)?.next().transpose()?;
            // A problem with the last segment is reported later, when that segment is read.
            let end = end_of_archive(archive).ok();
            end.map(|end| end.last.map_or(last_index, |last| last.index.max(last_index)))
        }
    };
    match (plan.through_index, ends) {
        (Some(asked_index), Some(last_index)) if asked_index > last_index => {
            Err(RestoreError::BeyondArchive { asked_index, last_index })
        }
        _ => Ok(()),
    }
}
