//! Persists the watermarks: the log position that each member is known to have reached.
//!
//! They are stored as a metadata record in the log database, so they share the log's write batch
//! and fsync.

use std::collections::BTreeMap;
use std::io;
use std::sync::atomic::Ordering;

use prost::Message as _;
use registry_proto::{peer, storage};

use super::disk::Note;
use super::store::LogStore;
use super::writer::Job;
use crate::consensus_types::LogId;
use crate::consensus_types::wire;
use crate::storage::StorageError;
use crate::storage::recovery::epoch::EpochId;

const FORMAT: u32 = 1;
const WHAT: &str = "the record of each member's acknowledged entries in the log database";

/// For each member, the last committed entry that it is known to have had on disk.
pub(crate) type Watermarks = BTreeMap<u64, LogId>;

impl LogStore {
    /// Returns the log's last position: its last entry, or the last entry that a snapshot covers.
    pub(crate) fn end(&self) -> Option<LogId> {
        let last = *self.shared.last_log_id.lock();
        last.max(*self.shared.purged.lock())
    }

    /// Returns the last committed entry, if it is durable on this node. The result is briefly
    /// `None` when the other nodes commit faster than this disk syncs.
    pub(crate) fn held(&self) -> Option<LogId> {
        let next_index = self.shared.durable_next_index.load(Ordering::Acquire);
        self.shared.committed.lock().filter(|committed| committed.index < next_index)
    }

    /// Reads each member's stored watermark (its last acknowledged entry). Watermarks from another
    /// recovery epoch are ignored, because a recovery resets them.
    pub(crate) fn watermarks(&self, epoch: EpochId) -> Result<Watermarks, StorageError> {
        let stored = self.shared.disk.note(Note::Watermarks)?;
        stored.map_or_else(|| Ok(Watermarks::new()), |bytes| decode(&bytes, epoch))
    }

    /// Stores each member's watermark (its last acknowledged entry). The watermarks are durable
    /// when the call returns.
    pub(crate) async fn write_watermarks(
        &self,
        epoch: EpochId,
        watermarks: &Watermarks,
    ) -> io::Result<()> {
        let bytes = encode(epoch, watermarks);
        self.call(|done| Job::Note { note: Note::Watermarks, bytes, done }).await
    }
}

fn encode(epoch: EpochId, watermarks: &Watermarks) -> Vec<u8> {
    let members = watermarks.iter().map(|(node_id, held)| peer::Watermark {
        node_id: *node_id,
        held: Some(wire::log_id_out(held)),
    });
    let recovery_epoch = epoch.to_string();
    storage::Watermarks { format: FORMAT, recovery_epoch, members: members.collect() }
        .encode_to_vec()
}

fn decode(bytes: &[u8], epoch: EpochId) -> Result<Watermarks, StorageError> {
    let corrupt = |why: String| StorageError::Corrupt { what: WHAT.into(), why };
    let stored = storage::Watermarks::decode(bytes).map_err(|e| corrupt(e.to_string()))?;
    if stored.format != FORMAT {
        let found = stored.format.to_string();
        return Err(StorageError::OtherFormat { what: WHAT.into(), found, reads: FORMAT });
    }
    if stored.recovery_epoch != epoch.to_string() {
        return Ok(Watermarks::new());
    }
    let members = stored.members.into_iter();
    members.map(wire::watermark_in).collect::<Result<_, _>>().map_err(|e| corrupt(e.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::StorageThreads;
    use crate::storage::tests::{append, entry, log_id, reopen};

    #[tokio::test]
    async fn watermarks_outlive_the_process_and_end_with_their_recovery_epoch() {
        let folder = tempfile::tempdir().expect("temporary folder");
        let (first, next) = (EpochId::default(), EpochId { number: 1, plan_sha256: [3; 32] });
        let known = Watermarks::from([(11, log_id(3, 7)), (21, log_id(4, 9))]);
        let log = LogStore::open(folder.path(), &StorageThreads::default()).expect("log");
        assert_eq!(log.watermarks(first).expect("none yet"), Watermarks::new());
        log.write_watermarks(first, &known).await.expect("written");
        drop(log);
        let log = reopen(folder.path()).expect("log");
        assert_eq!(log.watermarks(first).expect("whole"), known);
        assert_eq!(log.watermarks(next).expect("whole"), Watermarks::new());

        let later = storage::Watermarks { format: 2, ..Default::default() }.encode_to_vec();
        let refused = decode(&later, first).expect_err("of a later version");
        assert!(matches!(refused, StorageError::OtherFormat { .. }), "{refused}");
    }

    #[tokio::test]
    async fn what_is_held_is_committed_and_on_the_disk() {
        use openraft::storage::RaftLogStorage as _;

        let folder = tempfile::tempdir().expect("temporary folder");
        let mut log = LogStore::open(folder.path(), &StorageThreads::default()).expect("log");
        assert_eq!((log.held(), log.end()), (None, None));
        append(&mut log, (0..=5).map(|index| entry(3, index, 10)).collect()).await;
        assert_eq!((log.held(), log.end()), (None, Some(log_id(3, 5))), "nobody committed it");
        log.save_committed(Some(log_id(3, 4))).await.expect("noted");
        assert_eq!(log.held(), Some(log_id(3, 4)));
        log.save_committed(Some(log_id(3, 6))).await.expect("noted");
        assert_eq!(log.held(), None, "the others have it, this disk has not");
        // If a snapshot extends beyond the log's last entry, the log ends where the snapshot ends.
        log.purge(log_id(4, 9)).await.expect("purged");
        assert_eq!(log.end(), Some(log_id(4, 9)));
    }
}
