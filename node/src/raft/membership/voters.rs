//! The permanent Raft membership. The dual-city layout has one voter set per city and needs a
//! majority of each. The other layouts have a single voter set.
//!
//! Openraft's `change_membership` flattens a joint membership to a single voter set,
//! which would silently drop a city from the quorum. Only this module changes the membership, and
//! it always uses `append_membership`. The node also checks the actual membership against the
//! desired membership in the ledger.

use std::collections::{BTreeMap, BTreeSet};

use openraft::EntryPayload;
use openraft::impls::EmptyNode;
use openraft::raft::Precondition;
use registry_ledger::{Topology, VoterSets};

use crate::config::{Config, Layout};
use crate::consensus_types::{LogId, Membership, StoredMembership};
use crate::raft::Raft;

/// Returns the initial voter sets: one per city, ordered by lowest node id, or a single set of all
/// nodes.
pub(in crate::raft) fn layout_sets(config: &Config) -> VoterSets {
    let mut by_city: BTreeMap<&str, BTreeSet<u64>> = BTreeMap::new();
    for member in &config.members {
        by_city.entry(&member.city).or_default().insert(member.id);
    }
    let mut sets: Vec<_> = by_city.into_values().collect();
    sets.sort();
    match config.layout {
        #[cfg(feature = "planted")]
        Layout::DualCity if crate::planted::is(crate::planted::Bug::MembershipFlattened) => {
            vec![sets.into_iter().flatten().collect()]
        }
        Layout::DualCity => sets,
        Layout::Witnessed | Layout::SingleCity => vec![sets.into_iter().flatten().collect()],
    }
}

/// Returns whether `sets` are the desired voter sets, or a valid intermediate step towards them.
pub(in crate::raft) fn is_as_layout(
    config: &Config,
    topology: Option<&Topology>,
    sets: &[BTreeSet<u64>],
) -> bool {
    match topology {
        Some(topology) => topology.allows(sets),
        None => {
            let mut sets = sets.to_vec();
            sets.sort();
            sets == layout_sets(config)
        }
    }
}

/// Replaces the membership with one log entry. `nodes` are all voters and learners. Fails if the
/// membership is no longer `current`.
pub(in crate::raft) async fn append(
    raft: &Raft,
    nodes: &BTreeSet<u64>,
    sets: VoterSets,
    current: &StoredMembership,
) -> anyhow::Result<LogId> {
    #[cfg(feature = "planted")]
    let sets = stays_flat(sets, current);
    let nodes: BTreeMap<u64, EmptyNode> = nodes.iter().map(|id| (*id, EmptyNode {})).collect();
    let membership = Membership::new(sets, nodes)?;
    let expected = current
        .log_id()
        .map(|log_id| Precondition::LastMembershipLogId { last_membership_log_id: Some(log_id) });
    let reply = raft.append_membership(membership, EntryPayload::Blank, expected).await?;
    Ok(reply.log_id)
}

/// Planted bug: a cluster that was bootstrapped with a single voter set keeps it, regardless of the
/// ledger.
#[cfg(feature = "planted")]
fn stays_flat(sets: VoterSets, current: &StoredMembership) -> VoterSets {
    let planted = crate::planted::is(crate::planted::Bug::MembershipFlattened);
    let voters: BTreeSet<u64> = sets.iter().flatten().copied().collect();
    match &current.membership().get_joint_config()[..] {
        [all] if planted && *all == voters => vec![voters],
        _ => sets,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sets(sets: &[&[u64]]) -> VoterSets {
        sets.iter().map(|set| set.iter().copied().collect()).collect()
    }

    #[test]
    fn a_membership_without_a_city_is_not_as_the_layout_demands() {
        let path =
            std::path::Path::new("../deploy/shanghai/sh-1.toml").canonicalize().expect("a path");
        let config = Config::load(&path).expect("a shipped configuration");
        let is_as_layout = |of: &[&[u64]]| is_as_layout(&config, None, &sets(of));
        assert!(is_as_layout(&[&[21, 22, 23], &[11, 12, 13]]));
        assert!(!is_as_layout(&[&[11, 12, 13]]));
        assert!(!is_as_layout(&[&[21, 22, 23]]));
        assert!(!is_as_layout(&[&[11, 12, 13, 21, 22, 23]]));
        assert!(!is_as_layout(&[&[11, 12], &[21, 22, 23]]));
    }
}
