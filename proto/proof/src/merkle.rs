//! RFC 6962 Merkle tree hashes, and verification of inclusion and consistency proofs.

use sha2::{Digest as _, Sha256};

/// A SHA-256 hash.
pub type Hash = [u8; 32];

/// Returns the leaf hash of an encoded event.
#[must_use]
pub fn leaf_hash(event: &[u8]) -> Hash {
    Sha256::new().chain_update([0]).chain_update(event).finalize().into()
}

pub(crate) fn node_hash(left: &Hash, right: &Hash) -> Hash {
    Sha256::new().chain_update([1]).chain_update(left).chain_update(right).finalize().into()
}

/// Returns the number of leaves in the left subtree of a tree with at least two leaves.
pub(crate) fn left_of(leaves: u64) -> u64 {
    1 << (leaves - 1).ilog2()
}

/// Returns the Merkle root of hashes that are all at the same height.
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

/// Computes the root from the leaf at `index` and its inclusion proof, in a tree of `size` leaves.
/// Returns `None` if the index or the proof's length is impossible for that size.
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

/// Verifies a consistency proof: that the later tree begins with all leaves of the earlier tree.
/// Each tree is given as its size and root.
#[must_use]
pub fn extends(earlier: (u64, Hash), later: (u64, Hash), proof: &[Hash]) -> bool {
    (1..=later.0).contains(&earlier.0)
        && both_roots(earlier.0, later.0, Some(earlier.1), proof) == Some((earlier.1, later.1))
}

/// Computes two Merkle roots from a consistency proof: the root of the first `old` leaves, and the
/// root of all `size` leaves.
///
/// A proof omits the earlier tree's root, so the caller passes that root as `known`. The recursion
/// passes `known` on to left subtrees, and `None` to right subtrees.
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
