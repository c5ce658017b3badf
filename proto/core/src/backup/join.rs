//! Checks that an archive continues from the end of a backup.

use std::path::Path;

use registry_proto::registry::BackupManifest;
use registry_wording::text;

use super::archive::{ArchiveReport, EntryId, verify_archive};
use super::{BackupError, broken, check_same_ledger};

/// Verifies an archive, and checks that it continues from the backup's last entry without a gap.
///
/// # Errors
/// Same as [`verify_archive`]. Also `Gap` if entries between backup and archive are missing, and
/// `OtherCluster` or `Broken` if the two do not share one history.
pub fn verify_join(
    backup: &BackupManifest,
    archive: &Path,
    on_progress: impl FnMut(u64, u64),
) -> Result<ArchiveReport, BackupError> {
    let report = verify_archive(archive, Some(backup.log_index), on_progress)?;
    check_same_ledger(
        (&backup.cluster_id, backup.recovery_epoch, backup.failover_id),
        (&report.cluster_id, report.recovery_epoch, report.failover_id),
    )
    .map_err(|(expected, found)| BackupError::OtherCluster {
        path: archive.to_owned(),
        expected,
        found,
    })?;
    let behind = backup.log_index + 1;
    let gap = |from_index, begins_at, why: &str| {
        Err(BackupError::Gap { from_index, begins_at, why: why.to_owned() })
    };
    if report.first_index > behind {
        return gap(behind, report.first_index, "the archive begins after the backup's end");
    }
    if report.next_index < behind {
        return gap(report.next_index, behind, "the archive ends before the backup's end");
    }
    let (index, term, leader_node_id) = (backup.log_index, backup.term, backup.leader_node_id);
    let last = EntryId { index, term, leader_node_id };
    if report.looked_up.is_some_and(|archived| archived != last) {
        let why = text!("entry {index} of the archive differs from the backup's last entry");
        return Err(broken(archive, why));
    }
    if report.first.is_some_and(|first| first.index == behind && first.term < term) {
        let why = text!(
            "entry {behind} of the archive is from an earlier Raft term than the backup's last \
             entry"
        );
        return Err(broken(archive, why));
    }
    Ok(report)
}
