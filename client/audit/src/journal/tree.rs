//! The Merkle tree over all events, as specified in RFC 6962.

use sha2::{Digest as _, Sha256};

/// An append-only Merkle tree that stores only the roots of its complete subtrees.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Tree {
    leaves: u64,
    /// The roots of the complete subtrees, largest first: one per set bit of `leaves`.
    complete: Vec<[u8; 32]>,
}

crate::state::stored_books::kept!(Tree: leaves, complete);

/// Returns the leaf hash of an event.
#[must_use]
pub fn leaf_hash(event: &[u8]) -> [u8; 32] {
    Sha256::new().chain_update([0]).chain_update(event).finalize().into()
}

fn node_hash(left: &[u8; 32], right: &[u8; 32]) -> [u8; 32] {
    Sha256::new().chain_update([1]).chain_update(left).chain_update(right).finalize().into()
}

impl Tree {
    /// Returns the number of leaves.
    #[must_use]
    pub fn leaves(&self) -> u64 {
        self.leaves
    }

    /// Appends a leaf hash.
    pub fn push(&mut self, leaf: [u8; 32]) {
        let mut right = leaf;
        // Merge subtrees of equal size, as a carry propagates in a binary counter.
        for _ in 0..self.leaves.trailing_ones() {
            if let Some(left) = self.complete.pop() {
                right = node_hash(&left, &right);
            }
        }
        self.complete.push(right);
        self.leaves += 1;
    }

    /// Returns the root. The root of an empty tree is the hash of the empty string.
    #[must_use]
    pub fn root(&self) -> [u8; 32] {
        let smallest_first = self.complete.iter().rev();
        smallest_first
            .copied()
            .reduce(|right, left| node_hash(&left, &right))
            .unwrap_or_else(|| Sha256::digest([]).into())
    }
}
