//! Serves the Merkle tree of the journal's events as tiles. A tile is a block of up to 256 hashes
//! from one level of the tree.
//!
//! The root of each full tile is cached in the journal's column family, at 32 bytes per 256 events.
//! A missing root is recomputed from the events, so no data folder, backup or snapshot needs to
//! contain it.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use registry_proof::merkle::{Hash, leaf_hash, root_of};
use registry_proof::{TILE_WIDTH, Tile, Tiles};
use rocksdb::WriteOptions;

use super::journal::{Journal, has_event};
use crate::storage::StorageError;

/// Key prefix for the cached root hash of a full tile (a block of 256 Merkle tree hashes). The rest
/// of the key is the tile's level and index.
const ROOT: u8 = b't';
/// Number of tiles (blocks of Merkle tree hashes) that are cached in memory. The tiles on the
/// tree's right edge are requested repeatedly as they grow.
const RECENT_TILES: usize = 64;

/// Cached tiles (blocks of Merkle tree hashes) by level and index. For each tile, the cache holds
/// the longest version that has been requested so far.
#[derive(Default)]
pub(in crate::storage) struct RecentTiles(Mutex<BTreeMap<(u8, u64), Vec<Hash>>>);

/// Reads the Merkle tree's hashes from the journal. A requested tile must lie within this node's
/// tree. The first request can be slow, because it may read the whole journal.
impl Tiles for Journal {
    type Error = StorageError;

    fn hashes(&self, tile: Tile) -> Result<Vec<Hash>, StorageError> {
        let (key, width) = ((tile.level, tile.index), usize::from(tile.width));
        let mut hashes = self.recent_tiles.0.lock().get(&key).cloned().unwrap_or_default();
        if hashes.len() < width {
            self.widen(tile, &mut hashes)?;
            let mut recent = self.recent_tiles.0.lock();
            if recent.len() >= RECENT_TILES {
                recent.pop_first();
            }
            recent.insert(key, hashes.clone());
        }
        hashes.truncate(width);
        Ok(hashes)
    }
}

impl Journal {
    fn widen(&self, tile: Tile, hashes: &mut Vec<Hash>) -> Result<(), StorageError> {
        let first = tile.index * u64::from(TILE_WIDTH);
        let end = first + u64::from(tile.width);
        while hashes.len() < tile.width.into() {
            let next = first + hashes.len() as u64;
            match tile.level.checked_sub(1) {
                Some(level) => {
                    hashes.push(self.root(Tile { level, index: next, ..tile.full() })?)
                }
                None => {
                    let events = self.read(next + 1..=end, usize::MAX, usize::MAX)?;
                    hashes.extend(events.iter().map(|event| leaf_hash(&event.bytes)));
                    #[cfg(feature = "planted")]
                    if next == 0 && crate::planted::is(crate::planted::Bug::HistoryRewritten) {
                        hashes[0] = leaf_hash(b"rewritten");
                    }
                }
            }
        }
        Ok(())
    }

    /// Returns the root hash of a full tile (a block of 256 Merkle tree hashes), computing and
    /// caching it if needed.
    fn root(&self, tile: Tile) -> Result<Hash, StorageError> {
        let key = [&[ROOT, tile.level][..], &tile.index.to_be_bytes()].concat();
        let kept = self.with_db(|db, family| {
            db.get_cf(family, &key)
                .map_err(StorageError::rocks("read a cached hash of the Merkle tree"))
        })?;
        if let Some(root) = kept.and_then(|bytes| bytes.try_into().ok()) {
            return Ok(root);
        }
        let root = root_of(&self.hashes(tile)?);
        let last_event = (tile.index + 1) * u64::from(TILE_WIDTH).pow(u32::from(tile.level) + 1);
        self.with_db(|db, family| {
            // Store a root only once its events are in the database. Otherwise a backup could
            // contain the root of events that a restore to an earlier position discards.
            if has_event(db, last_event)? {
                let mut lightly = WriteOptions::new();
                lightly.disable_wal(true);
                // On a read-only copy the write fails, and the root is recomputed next time.
                let _ = db.put_cf_opt(family, &key, root, &lightly);
            }
            Ok(root)
        })
    }
}
