//! The hashes of RFC 6962, and the checks of its two proofs.

use sha2::{Digest as _, Sha256};

/// SHA-256.
pub type Hash = [u8; 32];

/// Of an event's bytes.
#[must_use]
pub fn leaf_hash(event: &[u8]) -> Hash {
    Sha256::new().chain_update([0]).chain_update(event).finalize().into()
}

pub(crate) fn node_hash(left: &Hash, right: &Hash) -> Hash {
    Sha256::new().chain_update([1]).chain_update(left).chain_update(right).finalize().into()
}

/// How many of two or more leaves are left of the root.
pub(crate) fn left_of(leaves: u64) -> u64 {
    1 << (leaves - 1).ilog2()
}

/// The root over hashes of one height.
#[must_use]
pub fn root_of(hashes: &[Hash]) -> Hash {
    match hashes {
        [] => Sha256::digest([]).into(),
        [only] => *only,
        _ => {
            let (left, right) = hashes.split_at(1 << (hashes.len() - 1).ilog2());
            node_hash(&root_of(left), &root_of(right))
        }
    }
}

/// The root that a path leads to from the leaf at `index`, in a tree of `size` leaves; none when
/// no such leaf has a path of this length.
#[must_use]
pub fn root_above(leaf: Hash, index: u64, size: u64, path: &[Hash]) -> Option<Hash> {
    if size <= 1 {
        return (index < size && path.is_empty()).then_some(leaf);
    }
    let ((sibling, below), left) = (path.split_last()?, left_of(size));
    Some(match index.checked_sub(left) {
        None => node_hash(&root_above(leaf, index, left, below)?, sibling),
        Some(index) => node_hash(sibling, &root_above(leaf, index, size - left, below)?),
    })
}

/// Whether a proof shows that the later tree begins with all leaves of the earlier one. Each is
/// its size and its root.
#[must_use]
pub fn extends(earlier: (u64, Hash), later: (u64, Hash), proof: &[Hash]) -> bool {
    (1..=later.0).contains(&earlier.0)
        && both_roots(earlier.0, later.0, Some(earlier.1), proof) == Some((earlier.1, later.1))
}

/// Of the first `old` leaves, and of all. A proof leaves out the earlier root, which is `known`
/// as long as this subtree begins with the first leaf.
fn both_roots(old: u64, size: u64, known: Option<Hash>, proof: &[Hash]) -> Option<(Hash, Hash)> {
    if old == size {
        return match (known, proof) {
            (Some(root), []) | (None, &[root]) => Some((root, root)),
            _ => None,
        };
    }
    let ((sibling, below), left) = (proof.split_last()?, left_of(size));
    if old <= left {
        let (earlier, later) = both_roots(old, left, known, below)?;
        return Some((earlier, node_hash(&later, sibling)));
    }
    let (earlier, later) = both_roots(old - left, size - left, None, below)?;
    Some((node_hash(sibling, &earlier), node_hash(sibling, &later)))
}
