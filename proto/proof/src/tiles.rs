//! A Merkle tree stored in tiles of 256 hashes (c2sp.org/tlog-tiles), and the proofs built from the
//! tiles.

use std::collections::BTreeMap;
use std::ops::Range;

use crate::merkle::{Hash, left_of, node_hash, root_of};

/// Number of hashes in a full tile.
pub const TILE_WIDTH: u16 = 256;
/// Number of tree levels that one level of tiles spans.
const HEIGHT: u32 = TILE_WIDTH.ilog2();

/// A tile: up to 256 adjacent hashes of a Merkle tree, stored as one file. Level 0 holds leaf
/// hashes. A higher level holds the roots of the full tiles one level below.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Tile {
    /// The tile's level, 0 to 7.
    pub level: u8,
    /// The tile's position within its level, starting at 0.
    pub index: u64,
    /// Number of hashes in the tile, 1 to 256.
    pub width: u16,
}

impl Tile {
    /// Returns the number of hashes at `level` in a tree of `size` leaves.
    #[must_use]
    pub fn hashes_at(level: u8, size: u64) -> u64 {
        size.checked_shr(HEIGHT * u32::from(level)).unwrap_or(0)
    }

    /// Returns the tile at `level` and `index` with the width that it has in a tree of `size`
    /// leaves, or `None` if that tree has no such tile.
    #[must_use]
    pub fn of_tree(size: u64, level: u8, index: u64) -> Option<Self> {
        let before = index.checked_mul(TILE_WIDTH.into())?;
        let left = Self::hashes_at(level, size).checked_sub(before).filter(|left| *left > 0)?;
        Some(Self { level, index, width: u16::try_from(left).unwrap_or(u16::MAX).min(TILE_WIDTH) })
    }

    /// Returns whether the tile has all 256 hashes.
    #[must_use]
    pub fn is_full(self) -> bool {
        self.width == TILE_WIDTH
    }

    /// Returns the full-width tile at the same position.
    #[must_use]
    pub fn full(self) -> Self {
        Self { width: TILE_WIDTH, ..self }
    }

    /// Returns the tile's path relative to the log's URL, such as `tile/0/x001/234.p/8`.
    #[must_use]
    pub fn path(self) -> String {
        let (mut path, mut rest) = (format!("{:03}", self.index % 1_000), self.index / 1_000);
        while rest > 0 {
            path = format!("x{:03}/{path}", rest % 1_000);
            rest /= 1_000;
        }
        let part = if self.is_full() { String::new() } else { format!(".p/{}", self.width) };
        format!("tile/{}/{path}{part}", self.level)
    }

    /// Extracts the tile's hashes from its own file or from the full tile's file. Returns `None` if
    /// `bytes` has any other length.
    #[must_use]
    pub fn hashes_in(self, bytes: &[u8]) -> Option<Vec<Hash>> {
        let (hashes, rest) = bytes.as_chunks::<32>();
        let fits = [self.width, TILE_WIDTH].map(usize::from).contains(&hashes.len());
        let own = hashes.get(..self.width.into()).filter(|_| fits && rest.is_empty());
        own.map(<[Hash]>::to_vec)
    }
}

/// A source of tiles.
pub trait Tiles {
    /// Why a tile is unavailable.
    type Error;

    /// Returns the tile's hashes, exactly `tile.width` of them.
    ///
    /// # Errors
    /// Fails if the tile is unavailable.
    fn hashes(&self, tile: Tile) -> Result<Vec<Hash>, Self::Error>;
}

/// Uses a map as a cache of fetched tiles. If a tile is missing, the error names it, so that the
/// caller can fetch it and retry.
impl Tiles for BTreeMap<Tile, Vec<Hash>> {
    type Error = Tile;

    fn hashes(&self, tile: Tile) -> Result<Vec<Hash>, Tile> {
        self.get(&tile).filter(|hashes| hashes.len() == tile.width.into()).cloned().ok_or(tile)
    }
}

/// The Merkle tree over the first `size` leaves, read from tiles. The tiles are not verified, so
/// check each resulting proof against a signed root.
pub struct TiledTree<'a, T> {
    /// The source of tiles. Only tiles of a tree of `size` leaves are requested.
    pub tiles: &'a T,
    /// Number of leaves.
    pub size: u64,
}

impl<T: Tiles> TiledTree<'_, T> {
    /// Returns the root of the first `size` leaves, or of the whole tree if it has fewer.
    ///
    /// # Errors
    /// Fails if a tile is unavailable.
    pub fn root_at(&self, size: u64) -> Result<Hash, T::Error> {
        self.root_over(0..size.min(self.size))
    }

    /// Returns the inclusion proof of a leaf: the sibling hashes from the leaf up to the root.
    ///
    /// # Errors
    /// Fails if a tile is unavailable.
    pub fn path_of(&self, index: u64) -> Result<Vec<Hash>, T::Error> {
        let (mut around, mut path) = (0..self.size, Vec::new());
        while around.end - around.start > 1 {
            let (left, right) = halves(around);
            let (own, sibling) = if index < left.end { (left, right) } else { (right, left) };
            path.push(self.root_over(sibling)?);
            around = own;
        }
        path.reverse();
        Ok(path)
    }

    /// Returns the consistency proof from the first `old` leaves to the whole tree. It is empty if
    /// `old` is 0 or the tree's size.
    ///
    /// # Errors
    /// Fails if a tile is unavailable.
    pub fn proof_from(&self, old: u64) -> Result<Vec<Hash>, T::Error> {
        let (mut around, mut proof) = (0..self.size, Vec::new());
        while around.start < old && old < around.end {
            let (left, right) = halves(around);
            let (own, sibling) = if old <= left.end { (left, right) } else { (right, left) };
            proof.push(self.root_over(sibling)?);
            around = own;
        }
        if around.start > 0 {
            proof.push(self.root_over(around)?);
        }
        proof.reverse();
        Ok(proof)
    }

    /// Returns the root of the subtree that covers `leaves`.
    fn root_over(&self, leaves: Range<u64>) -> Result<Hash, T::Error> {
        let count = leaves.end - leaves.start;
        if count > 1 && !count.is_power_of_two() {
            let (left, right) = halves(leaves);
            return Ok(node_hash(&self.root_over(left)?, &self.root_over(right)?));
        }
        let level = u8::try_from(count.checked_ilog2().unwrap_or(0) / HEIGHT).unwrap_or(u8::MAX);
        let [first, count] = [leaves.start, count].map(|leaves| Tile::hashes_at(level, leaves));
        let width = u64::from(TILE_WIDTH);
        let tile = Tile::of_tree(self.size, level, first / width).filter(|_| count > 0);
        let Some(tile) = tile else { return Ok(root_of(&[])) };
        let first = (first % width) as usize;
        Ok(root_of(&self.tiles.hashes(tile)?[first..first + count as usize]))
    }
}

fn halves(leaves: Range<u64>) -> (Range<u64>, Range<u64>) {
    let middle = leaves.start + left_of(leaves.end - leaves.start);
    (leaves.start..middle, middle..leaves.end)
}
