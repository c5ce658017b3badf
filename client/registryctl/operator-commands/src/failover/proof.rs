//! Describes the evidence about data loss in a recovery: either it is proven that no log entry was
//! lost, or certain entries may be lost.

use std::path::Path;

use anyhow::{Result, bail};
use registry_client::backup::archive::end_of_archive;
use registry_client::backup::are_rivals;
use registry_client::proto::RecoveryPlan;
use registry_cluster::recovery::{Proof, Survey};
use registry_presentation::{say, sentence};
use registry_support::errors::Usage;
use serde_json::{Value, json};

use super::resumption::RecoveryOutcome;

/// Returns the term, leader and index of an archive's last entry. Fails unless the archive belongs
/// to the ledger and the recovery epoch from which the plan recovers.
pub(super) fn archived(
    folder: &Path,
    plan: &RecoveryPlan,
    survey: &Survey,
) -> Result<Option<(u64, u64, u64)>> {
    let end = end_of_archive(folder)?;
    let before = plan.recovery_epoch.saturating_sub(1);
    if (end.cluster_id.as_str(), end.recovery_epoch) != (plan.cluster_id.as_str(), before) {
        bail!(Usage(say!(
            "{} is an archive of {} in recovery epoch {}, but the survivors belong to {} in \
             epoch {before}",
            folder.display(),
            end.cluster_id,
            end.recovery_epoch,
            plan.cluster_id
        )));
    }
    let mut of_epoch = survey.survivors.iter().filter(|(_, it)| it.recovery_epoch == before);
    if of_epoch.any(|(_, it)| are_rivals(it.failover_id, end.failover_id)) {
        bail!(Usage(say!(
            "{} is an archive of the other side of a split ledger",
            folder.display()
        )));
    }
    Ok(end.last.map(|last| (last.term, last.leader_node_id, last.index)))
}

/// Returns the number of acknowledged log entries that were lost, or "unknown" if that number
/// cannot be proven.
pub(super) fn rpo_entries(proof: &Proof, after: &RecoveryOutcome) -> Value {
    match proof.is_proven {
        true => after.missing_entries.into(),
        false => "unknown".into(),
    }
}

/// Describes the entries that may be lost. The text is empty if it is proven that none are lost.
pub(super) fn may_be_lost(proof: &Proof) -> String {
    match (proof.is_proven, proof.acknowledged_through) {
        (true, _) => String::new(),
        (false, Some(last)) => {
            sentence!("log entries {} to {last}, and any later entries", proof.kept_through + 1)
        }
        (false, None) => sentence!("any entries after log entry {}", proof.kept_through),
    }
}

/// Returns the evidence about lost log entries as JSON, for the recovery report.
pub(super) fn told(proof: &Proof) -> Value {
    json!({
        "nothing_lost": proof.is_proven,
        "kept_through_log_index": proof.kept_through,
        "acknowledged_through_log_index": proof.acknowledged_through,
        "lacking": proof.lacking,
        "doubtful": proof.doubtful,
    })
}

/// Returns the risks of data loss that an operator must know before approving.
pub(super) fn risks(proof: &Proof) -> Vec<String> {
    let mut risks = Vec::new();
    if !proof.lacking.is_empty() {
        risks.push(sentence!(
            "{}: the node's log is missing acknowledged entries, because its disk was rolled \
             back to an older copy; the recovery uses the log of the other survivors",
            proof.lacking.join(", ")
        ));
    }
    if !proof.is_proven && !proof.doubtful.is_empty() {
        risks.push(sentence!(
            "the disks of {} may have been rolled back to an older copy: these nodes cannot \
             rule it out, because they were started after the city was lost. After such a \
             rollback, {} may be lost. To check a log archive for later entries, \
             name it with --archive",
            proof.doubtful.join(", "),
            may_be_lost(proof)
        ));
    }
    if let Some(last) = proof.acknowledged_through {
        risks.push(sentence!(
            "at least log entries {} to {last} were acknowledged, but no surviving node has \
             them: these entries would be lost, and their request ids would be treated as new",
            proof.kept_through + 1
        ));
    }
    risks
}
