//! A tree in tiles of 256 hashes (c2sp.org/tlog-tiles), and the proofs that are made of them.

use std::collections::BTreeMap;
use std::ops::Range;

use crate::merkle::{Hash, left_of, node_hash, root_of};

/// Hashes of a full tile.
pub const TILE_WIDTH: u16 = 256;
/// Heights of the tree that one level of tiles spans.
const HEIGHT: u32 = TILE_WIDTH.ilog2();

/// Neighbouring hashes: of leaves at level 0, above that of full tiles of the level below.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Tile {
    /// 0 to 7.
    pub level: u8,
    /// Its place in the level, from 0.
    pub index: u64,
    /// How many hashes it has, 1 to 256.
    pub width: u16,
}

impl Tile {
    /// How many hashes a tree of so many leaves has at a level.
    #[must_use]
    pub fn hashes_at(level: u8, size: u64) -> u64 {
        size.checked_shr(HEIGHT * u32::from(level)).unwrap_or(0)
    }

    /// As wide as a tree of so many leaves has it; none when it has nothing of it.
    #[must_use]
    pub fn of_tree(size: u64, level: u8, index: u64) -> Option<Self> {
        let before = index.checked_mul(TILE_WIDTH.into())?;
        let left = Self::hashes_at(level, size).checked_sub(before).filter(|left| *left > 0)?;
        Some(Self { level, index, width: u16::try_from(left).unwrap_or(u16::MAX).min(TILE_WIDTH) })
    }

    /// Whether it has all its hashes.
    #[must_use]
    pub fn is_full(self) -> bool {
        self.width == TILE_WIDTH
    }

    /// The same tile once it has all its hashes.
    #[must_use]
    pub fn full(self) -> Self {
        Self { width: TILE_WIDTH, ..self }
    }

    /// Below the log's address, such as `tile/0/x001/234.p/8`.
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

    /// Its hashes, of its own file or of the full tile's; none for bytes of another length.
    #[must_use]
    pub fn hashes_in(self, bytes: &[u8]) -> Option<Vec<Hash>> {
        let (hashes, rest) = bytes.as_chunks::<32>();
        let fits = [self.width, TILE_WIDTH].map(usize::from).contains(&hashes.len());
        let own = hashes.get(..self.width.into()).filter(|_| fits && rest.is_empty());
        own.map(<[Hash]>::to_vec)
    }
}

/// Where tiles come from.
pub trait Tiles {
    /// Why one does not.
    type Error;

    /// Exactly as many hashes as the tile is wide.
    ///
    /// # Errors
    /// When it cannot be had.
    fn hashes(&self, tile: Tile) -> Result<Vec<Hash>, Self::Error>;
}

/// Those that were fetched so far; the error is the one to fetch next.
impl Tiles for BTreeMap<Tile, Vec<Hash>> {
    type Error = Tile;

    fn hashes(&self, tile: Tile) -> Result<Vec<Hash>, Tile> {
        self.get(&tile).filter(|hashes| hashes.len() == tile.width.into()).cloned().ok_or(tile)
    }
}

/// The tree over the first `size` leaves. Nothing that it says is checked: a proof is, against a
/// signed root.
pub struct TiledTree<'a, T> {
    /// Only those of a tree of this size are asked for.
    pub tiles: &'a T,
    /// Leaves.
    pub size: u64,
}

impl<T: Tiles> TiledTree<'_, T> {
    /// The root that the tree had with so many leaves, or with all that it has.
    ///
    /// # Errors
    /// Those of the tiles.
    pub fn root_at(&self, size: u64) -> Result<Hash, T::Error> {
        self.root_over(0..size.min(self.size))
    }

    /// The siblings from a leaf up to the root.
    ///
    /// # Errors
    /// Those of the tiles.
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

    /// The proof that it goes on from its first `old` leaves; empty for none of them, or all.
    ///
    /// # Errors
    /// Those of the tiles.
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

    /// Of a subtree.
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
