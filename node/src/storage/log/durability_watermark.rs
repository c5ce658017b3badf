//! The acknowledgement mark: a small file in the log's folder that records the last log entry and
//! the last vote that this node acknowledged.
//!
//! RocksDB's point-in-time recovery can drop a damaged tail of the log without an error
//! (facebook/rocksdb#6288). A voter that lost acknowledged entries could help elect a leader that
//! is missing committed entries. The log is therefore compared with the mark when it is opened, and
//! a shorter log is refused.
//!
//! The mark is written after every group fsync, but is not itself synced. After a power cut it may
//! be older than the log, which makes the check less strict but never wrong. Before a truncation,
//! the mark is lowered and synced. Otherwise the truncated entries would look lost after a crash.
//!
//! The mark is also synced whenever the vote changes. It is therefore a second, exact copy of the
//! vote, which a node needs if its log is damaged (decision 16).

use std::fmt;
use std::fs::{File, OpenOptions};
use std::io::ErrorKind;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};

use openraft::vote::RaftLeaderId as _;
use sha2::{Digest as _, Sha256};

use super::simulated_disk::{self, SimulatedDisk};
use crate::consensus_types::LeaderId;
use crate::storage::{StorageError, io_error, sync_folder};

pub(in crate::storage) const NAME: &str = "acknowledged.mark";
/// Size of the file `acknowledged.mark`: five 8-byte numbers and the first eight bytes of their
/// SHA-256.
pub(crate) const MARK_BYTES: usize = 48;
const HASHED_BYTES: usize = 40;

/// The last vote and log position that this node acknowledged. It stores leader ids instead of
/// terms, because in openraft one term may have several successive leaders.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Acknowledged {
    /// The candidate for which this node last voted.
    pub(crate) vote: Option<LeaderId>,
    /// The leader that wrote the last log entry.
    pub(crate) last: Option<LeaderId>,
    /// The index of the last log entry plus one, so that 0 means an empty log.
    pub(crate) next_index: u64,
}

impl fmt::Display for Acknowledged {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [last, vote] = [self.last, self.vote].map(|id| id.map_or(0, |id| id.term));
        let index = self.next_index.saturating_sub(1);
        write!(f, "entry {index} of term {last} (last vote in term {vote})")
    }
}

pub(crate) enum DurabilityWatermark {
    File { file: File, path: PathBuf },
    Simulated(SimulatedDisk),
}

impl DurabilityWatermark {
    /// Opens or creates the file that records the last log entry and vote that this node
    /// acknowledged. Returns the open file and its content.
    pub(crate) fn open(folder: &Path) -> Result<(Self, Acknowledged), StorageError> {
        if let Some(disk) = simulated_disk::simulated(folder) {
            return simulated(disk);
        }
        let path = folder.join(NAME);
        let file = OpenOptions::new()
            .read(true)
            .write(true)
            .create(true)
            .truncate(false)
            .open(&path)
            .map_err(|e| io_error("open", &path, e))?;
        let length = file.metadata().map_err(|e| io_error("read", &path, e))?.len();
        if length == 0 {
            let mark = Self::File { file, path };
            // Create the file at its full length, so that later writes only overwrite bytes. A
            // power cut then cannot leave the file empty.
            mark.write_durably(Acknowledged::default())?;
            sync_folder(folder)?;
            return Ok((mark, Acknowledged::default()));
        }
        let acknowledged = read(&file, &path)?;
        Ok((Self::File { file, path }, acknowledged))
    }

    /// Reads the last log entry and vote that this node acknowledged, if the log folder records
    /// them. Modifies nothing.
    pub(crate) fn look(folder: &Path) -> Result<Option<Acknowledged>, StorageError> {
        if let Some(disk) = simulated_disk::simulated(folder) {
            return simulated(disk).map(|(_, acknowledged)| Some(acknowledged));
        }
        let path = folder.join(NAME);
        match File::open(&path) {
            Ok(file) => read(&file, &path).map(Some),
            Err(e) if e.kind() == ErrorKind::NotFound => Ok(None),
            Err(e) => Err(io_error("open", &path, e)),
        }
    }

    /// Overwrites the recorded acknowledgement in place, without syncing. The file fits in one
    /// sector, so the write is atomic.
    pub(crate) fn write(&self, acknowledged: Acknowledged) -> Result<(), StorageError> {
        let bytes = encode(acknowledged);
        match self {
            Self::File { file, path } => {
                file.write_all_at(&bytes, 0).map_err(|e| io_error("write", path, e))
            }
            Self::Simulated(disk) => {
                disk.write_mark(bytes, false);
                Ok(())
            }
        }
    }

    /// Overwrites the recorded acknowledgement and syncs it, so that it survives a power cut.
    pub(crate) fn write_durably(&self, acknowledged: Acknowledged) -> Result<(), StorageError> {
        self.write(acknowledged)?;
        match self {
            Self::File { file, path } => file.sync_data().map_err(|e| io_error("sync", path, e)),
            Self::Simulated(disk) => {
                disk.write_mark(encode(acknowledged), true);
                Ok(())
            }
        }
    }
}

fn read(file: &File, path: &Path) -> Result<Acknowledged, StorageError> {
    let mut bytes = [0; MARK_BYTES];
    file.read_exact_at(&mut bytes, 0).map_err(|e| io_error("read", path, e))?;
    decode_file(&bytes, path)
}

/// Verifies and decodes the content of the file at `path`.
pub(in crate::storage) fn decode_file(
    bytes: &[u8],
    path: &Path,
) -> Result<Acknowledged, StorageError> {
    let decoded = bytes.first_chunk().and_then(decode);
    decoded.ok_or_else(|| checksum_error(&path.display().to_string()))
}

fn simulated(disk: SimulatedDisk) -> Result<(DurabilityWatermark, Acknowledged), StorageError> {
    let acknowledged = match disk.mark() {
        None => Acknowledged::default(),
        Some(bytes) => decode(&bytes).ok_or_else(|| checksum_error(NAME))?,
    };
    Ok((DurabilityWatermark::Simulated(disk), acknowledged))
}

fn checksum_error(what: &str) -> StorageError {
    StorageError::Corrupt { what: what.to_owned(), why: "the file's checksum is wrong".into() }
}

fn encode(acknowledged: Acknowledged) -> [u8; MARK_BYTES] {
    let numbers_of = |id: Option<LeaderId>| id.map_or([0, 0], |id| [id.term, id.node_id]);
    let [vote_term, voted_for] = numbers_of(acknowledged.vote);
    let [last_term, last_leader] = numbers_of(acknowledged.last);
    let numbers = [vote_term, voted_for, last_term, last_leader, acknowledged.next_index];
    let mut bytes = [0; MARK_BYTES];
    for (place, number) in bytes.as_chunks_mut().0.iter_mut().zip(numbers) {
        *place = number.to_be_bytes();
    }
    let check = Sha256::digest(&bytes[..HASHED_BYTES]);
    bytes[HASHED_BYTES..].copy_from_slice(&check[..8]);
    bytes
}

fn decode(bytes: &[u8; MARK_BYTES]) -> Option<Acknowledged> {
    let mut numbers = bytes.as_chunks().0.iter().copied().map(u64::from_be_bytes);
    let mut leader = || {
        let (term, node_id) = (numbers.next()?, numbers.next()?);
        Some(((term, node_id) != (0, 0)).then(|| LeaderId::new(term, node_id)))
    };
    let (vote, last) = (leader()?, leader()?);
    let acknowledged = Acknowledged { vote, last, next_index: numbers.next()? };
    (encode(acknowledged) == *bytes).then_some(acknowledged)
}
