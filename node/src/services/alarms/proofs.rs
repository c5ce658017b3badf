//! Alarms about log checkpoints and this node's signatures on them.

use super::{Alarm, Code, messages};
use crate::raft::Consensus;

pub(super) async fn of(consensus: &Consensus) -> Vec<Alarm> {
    let ended = {
        let ledger = &consensus.ledger().read().await.ledger;
        ledger.signing_policies().next().and(ledger.signing_policy().err())
    };
    let stall = ended.map(|why| why.to_string()).or_else(|| consensus.checkpoints_stall());
    let stall =
        stall.map(|why| Alarm::new(Code::CheckpointsStall, messages::checkpoints_stall(why)));
    let unable = consensus
        .cannot_cosign()
        .map(|why| Alarm::new(Code::CannotCosign, messages::cannot_cosign(why)));
    let conflict = consensus
        .conflict_of_histories()
        .map(|why| Alarm::new(Code::HistoriesDiffer, messages::histories_differ(why)));
    let modules = consensus.key_module_problems().into_iter();
    let modules =
        modules.map(|cause| Alarm::new(Code::KeyModuleFails, messages::key_module_fails(cause)));
    [conflict, stall, unable].into_iter().flatten().chain(modules).collect()
}
