//! Stores the addresses of the members that the configuration lacks.
//!
//! A damaged node cannot read the members from its ledger, and all intact peers may have joined after
//! its configuration was written. The list only says whom to ask. The peers' certificates and storage
//! ids are checked as usual.

use crate::env::blocking;
use crate::raft::consensus::Consensus;
use crate::storage::later_members::LaterMembers;
use crate::storage::scrub::Scope;

/// Keeps the list up to date until the node stops.
pub(super) async fn store(consensus: Consensus) {
    let (config, repair) = (&consensus.inner.config, &consensus.inner.repair);
    let mut topology = consensus.inner.applied.topology.subscribe();
    let at_start = LaterMembers::read(&config.node.data_dir);
    // An existing list is stored again, so that the scrubber checks it.
    let mut known = at_start.is_empty().then(Vec::new);
    loop {
        let members = consensus.directory().present().into_iter();
        let later = members.filter(|member| config.member(member.id).is_none());
        let mut later: Vec<_> = later.map(|member| (member.id, member.peer_address)).collect();
        // After a start, the ledger may not have applied the latest admissions again yet.
        later.extend(
            at_start.iter().filter(|(id, _)| consensus.directory().member(*id).is_none()).cloned(),
        );
        if known.as_ref() != Some(&later) {
            known = Some(later.clone());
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
