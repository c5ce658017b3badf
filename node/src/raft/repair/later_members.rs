//! Stores the addresses of the members that the configuration lacks.
//!
//! A damaged node cannot read the members from its ledger, and all intact peers may have joined after
//! its configuration was written. The list only says whom to ask. The peers' certificates and storage
//! ids are checked as usual.

use crate::env::blocking;
use crate::raft::consensus::Consensus;
use crate::storage::scrub::Scope;

/// Keeps the list up to date until the node stops. An empty list is not written at the start, because
/// the ledger may not have applied the latest admissions again yet.
pub(super) async fn store(consensus: Consensus) {
    let (config, repair) = (&consensus.inner.config, &consensus.inner.repair);
    let mut topology = consensus.inner.applied.topology.subscribe();
    let mut known = Vec::new();
    loop {
        let members = consensus.directory().present().into_iter();
        let later = members.filter(|member| config.member(member.id).is_none());
        let later: Vec<_> = later.map(|member| (member.id, member.peer_address)).collect();
        if later != known {
            known.clone_from(&later);
            let (file, data) = (repair.later_members.clone(), config.node.data_dir.clone());
            if let Ok(Err(error)) = blocking(move || file.store(&data, &later)).await {
                tracing::warn!(%error, "cannot persist the addresses of new members");
                // The scrubber repeats the write, and raises an alarm until it succeeds.
                repair.scrubber.request(Scope::Metadata);
            }
        }
        if topology.changed().await.is_err() {
            return;
        }
    }
}
