//! The storage interface of the Raft log: entries by index, and a few metadata records (notes).
//!
//! A real node uses RocksDB ([`super::rocks`]), and a simulation uses a disk with injected
//! faults.

use std::time::Duration;

use crate::storage::StorageError;

/// A metadata record that is stored with the entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Note {
    /// This node's last Raft vote.
    Vote,
    /// The last entry that was purged because a snapshot covers it.
    Purged,
    /// The last entry that this node knows to be committed.
    Committed,
    /// The format version of the log database.
    Format,
    /// The highest entry that each member is known to have acknowledged.
    Watermarks,
    /// The most recent log checkpoints that this node signed, one for each log name.
    Cosigned,
}

/// One change to the log. Changes are applied in order.
#[derive(Clone, Debug)]
pub(crate) enum LogChange {
    /// Adds an entry.
    Put {
        /// The entry's log index.
        index: u64,
        /// The encoded entry.
        bytes: Vec<u8>,
    },
    /// Removes every entry from an index on.
    CutFrom(u64),
    /// Removes every entry up to an index.
    CutThrough(u64),
    /// Replaces a metadata record.
    Write(Note, Vec<u8>),
}

/// A callback that receives each stored entry with its index, and returns whether to continue.
pub(crate) type Take<'a> = dyn FnMut(u64, &[u8]) -> Result<bool, StorageError> + 'a;

/// The storage of one log, with a single writer and many readers.
pub(crate) trait LogDisk: Send + Sync {
    /// Returns a metadata record, or `None` if it was never written.
    fn note(&self, note: Note) -> Result<Option<Vec<u8>>, StorageError>;

    /// Returns the entry with the greatest index.
    fn last_entry(&self) -> Result<Option<Vec<u8>>, StorageError>;

    /// Passes the stored entries from an index on to `take`, in order, until it returns `false`.
    fn read(&self, from_index: u64, take: &mut Take<'_>) -> Result<(), StorageError>;

    /// Applies the changes atomically. If `durably` is set, they survive a power cut.
    fn write(&self, changes: Vec<LogChange>, durably: bool) -> Result<(), StorageError>;

    /// Estimates the disk space used by entries from an index on. The latest writes may not be
    /// counted.
    fn bytes_from(&self, index: u64) -> Result<u64, StorageError>;

    /// Reclaims the disk space of already purged entries up to an index.
    fn give_back(&self, through_index: u64) -> Result<(), StorageError>;

    /// Flushes any in-memory buffers to files.
    fn settle(&self) -> Result<(), StorageError> {
        Ok(())
    }

    /// Releases the files and their lock, although other handles to this log may still exist.
    fn close(&self) {}

    /// Returns how long a sync should take on a simulated disk, where I/O would otherwise take no
    /// time. A real disk returns `None`.
    fn sync_takes(&self) -> Option<Duration> {
        None
    }
}
