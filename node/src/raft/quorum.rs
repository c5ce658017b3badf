//! The definition of a quorum.

use std::collections::BTreeSet;

/// Returns whether the nodes for which `counts` is true are a majority of every voter set.
///
/// Right after startup, openraft has not published any voter set. No nodes are a quorum then.
pub(super) fn is_quorum(voter_sets: &[BTreeSet<u64>], counts: impl Fn(u64) -> bool) -> bool {
    let has_majority =
        |set: &BTreeSet<u64>| set.iter().filter(|id| counts(**id)).count() * 2 > set.len();
    !voter_sets.is_empty() && voter_sets.iter().all(has_majority)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_quorum_needs_a_majority_of_each_set() {
        let cities = [BTreeSet::from([11, 12, 13]), BTreeSet::from([21, 22])];
        assert!(is_quorum(&cities, |id| id != 13));
        assert!(!is_quorum(&cities, |id| id != 22), "half of a set is not a majority");
        assert!(!is_quorum(&[], |_| true));
    }
}
