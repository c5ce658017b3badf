//! Alarms about log checkpoints and this node's signatures on them.

use super::{Alarm, Code};
use crate::raft::Consensus;

pub(super) async fn of(consensus: &Consensus) -> Vec<Alarm> {
    let ended = {
        let ledger = &consensus.ledger().read().await.ledger;
        ledger.signing_policies().next().and(ledger.signing_policy().err())
    };
    let stall = ended.map(|why| why.to_string()).or_else(|| consensus.checkpoints_stall());
    let stall = stall.map(|why| {
        Alarm::new(
            Code::CheckpointsStall,
            format!("new proof certificates cannot be verified: {why}"),
        )
    });
    let unable = consensus.cannot_cosign().map(|why| {
        Alarm::new(Code::CannotCosign, format!("this node cannot sign log checkpoints: {why}"))
    });
    let conflict = consensus.conflict_of_histories().map(|why| {
        let text = format!(
            "this node refused a log checkpoint because {why}: preserve all disks and run an \
             audit"
        );
        Alarm::new(Code::HistoriesDiffer, text)
    });
    let unguarded = consensus.missing_accepted_policies().await.map(|path| {
        let text = format!(
            "{} does not exist, so this node trusts any signing policy that a leader writes: \
             review the policies and list their hashes in that file",
            path.display()
        );
        Alarm::new(Code::AcceptedPoliciesMissing, text)
    });
    let modules = consensus.key_module_problems().into_iter();
    let modules = modules.map(|text| Alarm::new(Code::KeyModuleFails, text));
    [conflict, stall, unable, unguarded].into_iter().flatten().chain(modules).collect()
}
