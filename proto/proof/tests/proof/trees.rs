//! Proofs out of tiles against the definitions of RFC 6962, section 2.1.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::convert::Infallible;

use registry_proof::merkle::{Hash, extends, leaf_hash, root_above, root_of};
use registry_proof::{Tile, TiledTree, Tiles};

pub(crate) struct Leaves(pub(crate) Vec<Hash>);

impl Tiles for Leaves {
    type Error = Infallible;

    fn hashes(&self, tile: Tile) -> Result<Vec<Hash>, Infallible> {
        let subtrees = self.0.chunks_exact(256_usize.pow(tile.level.into()));
        let own = subtrees.skip(256 * tile.index as usize).take(tile.width.into());
        Ok(own.map(root_of).collect())
    }
}

fn leaves(count: u32) -> Leaves {
    Leaves((0..count).map(|number| leaf_hash(&number.to_be_bytes())).collect())
}

/// Caches `root_of`, which the definitions call for the same subtrees many times. All leaves differ,
/// so the first leaf and the number of leaves identify a subtree.
fn root(leaves: &[Hash]) -> Hash {
    thread_local!(static ROOTS: RefCell<BTreeMap<(usize, Hash), Hash>> = RefCell::default());
    let key = (leaves.len(), leaves[0]);
    ROOTS.with_borrow_mut(|roots| *roots.entry(key).or_insert_with(|| root_of(leaves)))
}

fn halves(leaves: &[Hash]) -> (&[Hash], &[Hash]) {
    leaves.split_at(leaves.len().next_power_of_two() / 2)
}

fn path(at: usize, leaves: &[Hash]) -> Vec<Hash> {
    match halves(leaves) {
        ([], _) => Vec::new(),
        (left, right) if at < left.len() => [path(at, left), vec![root(right)]].concat(),
        (left, right) => [path(at - left.len(), right), vec![root(left)]].concat(),
    }
}

fn subproof(old: usize, leaves: &[Hash], is_known: bool) -> Vec<Hash> {
    match halves(leaves) {
        _ if old == leaves.len() => Vec::from_iter((!is_known).then(|| root(leaves))),
        (left, right) if old <= left.len() => {
            [subproof(old, left, is_known), vec![root(right)]].concat()
        }
        (left, right) => [subproof(old - left.len(), right, false), vec![root(left)]].concat(),
    }
}

/// Of the leaf at a place, and from the tree that ends with it.
fn check(all: &Leaves, size: usize, at: usize) {
    let (leaves, tree) = (&all.0[..size], TiledTree { tiles: all, size: size as u64 });
    let (index, now) = (at as u64, (tree.size, root(leaves)));
    let (Ok(found), Ok(proof), Ok(then)) =
        (tree.path_of(index), tree.proof_from(index + 1), tree.root_at(index + 1));
    assert_eq!(then, root(&leaves[..=at]), "{at} of {size}");
    assert_eq!(found, path(at, leaves), "{at} of {size}");
    assert_eq!(proof, subproof(at + 1, leaves, true), "{at} of {size}");
    assert_eq!(root_above(leaves[at], index, now.0, &found), Some(now.1), "{at} of {size}");
    assert!(extends((index + 1, then), now, &proof), "{at} of {size}");

    let longer = |hashes: &[Hash]| [&[now.1], hashes].concat();
    assert_ne!(root_above(leaves[at], index + 1, now.0, &found), Some(now.1), "another place");
    assert_eq!(root_above(leaves[at], index, now.0, &longer(&found)), None);
    assert!(!extends((index + 1, [7; 32]), now, &proof), "another history");
    assert!(!extends((index + 1, then), (now.0, [7; 32]), &proof));
    assert!(!extends((index + 1, then), now, &longer(&proof)));
    assert!(!extends((0, then), now, &proof) && !extends((now.0 + 1, then), now, &proof));
}

#[test]
fn every_proof_of_every_tree_to_300_leaves_is_that_of_the_definition() {
    let all = leaves(300);
    for size in 1..=300 {
        (0..size).for_each(|at| check(&all, size, at));
    }
}

#[test]
fn so_are_those_at_the_edges_of_three_levels_of_tiles() {
    let all = leaves(66_000);
    for size in [65_535, 65_536, 65_537, 66_000] {
        [0, 255, 256, 65_279, 65_534, size - 1].into_iter().for_each(|at| check(&all, size, at));
    }
}

#[test]
fn tiles_lie_where_others_look_for_them() {
    let path = |size, level, index| Tile::of_tree(size, level, index).map(Tile::path);
    assert_eq!(path(70_000, 0, 272).as_deref(), Some("tile/0/272"));
    assert_eq!(path(70_000, 0, 273).as_deref(), Some("tile/0/273.p/112"));
    assert_eq!(path(70_000, 1, 1).as_deref(), Some("tile/1/001.p/17"));
    assert_eq!(path(70_000, 2, 0).as_deref(), Some("tile/2/000.p/1"));
    assert_eq!(path(1 << 40, 0, 1_234_067).as_deref(), Some("tile/0/x001/x234/067"));
    for (level, index) in [(0, 274), (3, 0), (200, 0), (0, u64::MAX)] {
        assert_eq!(path(70_000, level, index), None);
    }
}
