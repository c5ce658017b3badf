//! Planted bugs: leaders that request signatures for a tree other than their own.

use registry_proof::{Checkpoint, TiledTree};

use crate::planted::{Bug, is};
use crate::raft::consensus::Consensus;

pub(super) fn forged(consensus: &Consensus, policy_event: u64, own: Checkpoint) -> Checkpoint {
    if is(Bug::SignsUnseen) && own.size.is_multiple_of(5) {
        return Checkpoint { root: [7; 32], ..own };
    }
    let tree = TiledTree { tiles: consensus.journal(), size: policy_event };
    match (is(Bug::SignsLess) && consensus.term() > 2).then(|| tree.root_at(policy_event)) {
        Some(Ok(root)) => Checkpoint { size: policy_event, root, ..own },
        _ => own,
    }
}
