//! Where a log lies: entries by index and a few notes beside them. RocksDB in a real
//! node ([`super::rocks_log`]), a disk with faults in a simulation.

use std::time::Duration;

use super::StorageError;

/// What lies beside the entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Note {
    /// The vote.
    Vote,
    /// Up to where entries are gone, for a snapshot has them.
    Purged,
    /// Up to where they are committed, as far as this node knows.
    Committed,
    /// Format of all of it.
    Format,
    /// What each member is known to hold of the log.
    Watermarks,
    /// The checkpoints that this node signed last.
    Cosigned,
}

/// One change; they apply in order.
#[derive(Clone, Debug)]
pub(crate) enum LogChange {
    /// Adds an entry.
    Put {
        /// Its index.
        index: u64,
        /// Encoded.
        bytes: Vec<u8>,
    },
    /// Removes every entry from an index on.
    CutFrom(u64),
    /// Removes every entry up to an index.
    CutThrough(u64),
    /// Replaces a note.
    Write(Note, Vec<u8>),
}

/// What is done with each stored entry, by index: whether the next one is wanted.
pub(crate) type Take<'a> = dyn FnMut(u64, &[u8]) -> Result<bool, StorageError> + 'a;

/// A log's place. One writes, many read.
pub(crate) trait LogDisk: Send + Sync {
    /// A note, if it was ever written.
    fn note(&self, note: Note) -> Result<Option<Vec<u8>>, StorageError>;

    /// The entry with the greatest index.
    fn last_entry(&self) -> Result<Option<Vec<u8>>, StorageError>;

    /// Gives the stored entries from an index on, in order, until no more are wanted.
    fn read(&self, from_index: u64, take: &mut Take<'_>) -> Result<(), StorageError>;

    /// Makes all of the changes or none, so that they survive a power cut if `durably`.
    fn write(&self, changes: Vec<LogChange>, durably: bool) -> Result<(), StorageError>;

    /// About how many bytes of entries from an index on take room; what was written
    /// last may not count.
    fn bytes_from(&self, index: u64) -> Result<u64, StorageError>;

    /// Gives back the room of entries up to an index, which are gone already.
    fn give_back(&self, through_index: u64) -> Result<(), StorageError>;

    /// Makes files of what lies in memory as well, if anything does.
    fn settle(&self) -> Result<(), StorageError> {
        Ok(())
    }

    /// Releases the files and their lock, although other handles to this log may still exist.
    fn close(&self) {}

    /// In a simulation, where no time passes by itself: how long a sync takes.
    fn sync_takes(&self) -> Option<Duration> {
        None
    }
}
