//! Stores the replicated log in RocksDB: the entries by index, the node's vote, and the last purged
//! entry.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use openraft::storage::{IOFlushed, RaftLogStorage};
use openraft::vote::RaftLeaderId as _;
use openraft::{LogState, OptionalSend};
use parking_lot::{Mutex, RwLock};
use prost::Message as _;
use registry_proto::{LogPosition, peer};
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};
use tokio::sync::oneshot;
use tokio::time::Instant;

use super::cache::LogCache;
use super::disk::{LogChange, LogDisk, Note};
use super::durability_watermark::{Acknowledged, DurabilityWatermark};
use super::reader::LogReader;
use super::rocks::RocksLog;
use super::simulated_disk;
use super::writer::{self, Job};
use crate::consensus_types::wire;
use crate::consensus_types::{Entry, LeaderId, LogId, TypeConfig, Vote};
use crate::storage::{StorageError, StorageThreads, io_error};

/// Size of the entry cache, which serves followers that lag slightly.
const CACHE_BYTES: usize = 64 << 20;
/// Size of the entry cache when the node is idle and no follower lags.
const IDLE_CACHE_BYTES: usize = 1 << 20;

pub(crate) const FORMAT: &[u8] = &[1];

/// The log's I/O counters since the process started.
#[derive(Default)]
pub(crate) struct LogCounters {
    pub(crate) fsyncs: AtomicU64,
    pub(crate) fsync_total_us: AtomicU64,
    /// The durations of the latest fsyncs, in no particular order.
    pub(super) recent_fsyncs_us: [AtomicU64; 4],
    pub(crate) appended_entries: AtomicU64,
    pub(crate) appended_bytes: AtomicU64,
}

impl LogCounters {
    /// Returns the shortest of the latest fsyncs. A single stall does not raise it, and a long
    /// uptime does not hide a disk that has become slow.
    pub(crate) fn recent_fsync_us(&self) -> u64 {
        self.recent_fsyncs_us.iter().map(|us| us.load(Ordering::Relaxed)).min().unwrap_or_default()
    }
}

/// State that the store, its readers and the writer thread share.
pub(in crate::storage) struct Shared {
    pub(in crate::storage) disk: Box<dyn LogDisk>,
    pub(in crate::storage) cache: RwLock<LogCache>,
    pub(in crate::storage) vote: Mutex<Option<Vote>>,
    /// The index after the last durable entry.
    pub(in crate::storage) durable_next_index: AtomicU64,
    pub(in crate::storage) counters: Arc<LogCounters>,
    /// When the writer started its current group of writes, if it is writing.
    pub(in crate::storage) writing_since: Mutex<Option<Instant>>,
    pub(in crate::storage) last_log_id: Mutex<Option<LogId>>,
    pub(in crate::storage) purged: Mutex<Option<LogId>>,
    pub(in crate::storage) committed: Mutex<Option<LogId>>,
    /// The folder, if damage in it can be repaired. A log that is only looked at has none.
    pub(in crate::storage) repair_folder: Option<PathBuf>,
}

/// The log of one node. Clones share it.
#[derive(Clone)]
pub(crate) struct LogStore {
    pub(in crate::storage) shared: Arc<Shared>,
    jobs: UnboundedSender<Job>,
}

impl LogStore {
    /// Opens the log in `folder`, creating it when new, and starts its writer.
    ///
    /// # Errors
    /// Returns [`StorageError::LogTailLost`] if the log is missing entries that this node
    /// acknowledged, and another error if any entry is unreadable. A node that has lost an entry
    /// must not vote.
    pub(crate) fn open(folder: &Path, threads: &StorageThreads) -> Result<Self, StorageError> {
        std::fs::create_dir_all(folder).map_err(|e| io_error("create", folder, e))?;
        let disk = open_disk(folder)?;
        let (mark, acknowledged) = DurabilityWatermark::open(folder)?;
        let (shared, found) = load(disk)?;
        let is_behind_acknowledged = is_behind_acknowledged(found, acknowledged);
        #[cfg(feature = "planted")]
        let is_behind_acknowledged =
            is_behind_acknowledged && !crate::planted::is(crate::planted::Bug::LostTailAccepted);
        if is_behind_acknowledged {
            return Err(StorageError::LogTailLost {
                found: found.to_string(),
                acknowledged: acknowledged.to_string(),
            });
        }
        read_through(&shared)?;
        // Bring the recorded acknowledgement up to date. A power cut may have left an older value,
        // which would fail to detect a later loss of entries. Sync it in any case, because an older
        // release did not sync its vote there.
        mark.write_durably(found)?;
        let shared = Arc::new(Shared { repair_folder: Some(folder.to_owned()), ..shared });
        let (jobs, receiver) = unbounded_channel();
        let writer = shared.clone();
        threads
            .spawn("log-writer", writer::run(folder.to_owned(), writer, receiver, mark, found))
            .map_err(|e| io_error("start the log writer for", folder, e))?;
        Ok(Self { shared, jobs })
    }

    /// Returns the log's last position and the term of the vote. Missing values are 0.
    pub(crate) fn last(&self) -> LogEnd {
        let last = *self.shared.last_log_id.lock();
        let vote = *self.shared.vote.lock();
        let committed = *self.shared.committed.lock();
        LogEnd {
            vote_term: vote.map_or(0, |vote| vote.leader_id.term),
            last_term: last.map_or(0, |last| last.leader_id.term),
            last_leader_node_id: last.map_or(0, |last| last.leader_id.node_id),
            last_index: last.map_or(0, |last| last.index),
            committed_index: committed.map_or(0, |committed| committed.index),
        }
    }

    /// Purges the log up to the ledger's last applied entry, if the ledger is ahead of the log.
    ///
    /// The process may have ended after installing a snapshot, but before purging the entries that
    /// the snapshot covers. Openraft tries to detect this by comparing the leader ids of the last
    /// entries. That fails if the log ends in uncommitted entries of a later leader.
    pub(crate) async fn purge_if_ledger_is_ahead(
        &mut self,
        last_applied: Option<LogId>,
    ) -> io::Result<()> {
        let last = *self.shared.last_log_id.lock();
        match last_applied.filter(|applied| last.is_some_and(|last| last.index < applied.index)) {
            Some(applied) => self.purge(applied).await,
            None => Ok(()),
        }
    }

    pub(crate) fn last_log_id(&self) -> Option<LogId> {
        *self.shared.last_log_id.lock()
    }

    /// Returns the candidate or leader of this node's last durable vote.
    pub(crate) fn voted_for(&self) -> Option<LeaderId> {
        self.shared.vote.lock().map(|vote| vote.leader_id)
    }

    /// Replaces the content of the file `acknowledged.mark` with the values in memory.
    pub(crate) async fn rewrite_mark(&self) -> io::Result<()> {
        self.call(Job::RewriteMark).await
    }

    /// Returns whether the log has no entries and no vote.
    pub(crate) fn is_empty(&self) -> bool {
        self.shared.last_log_id.lock().is_none() && self.shared.vote.lock().is_none()
    }

    /// Returns whether the entry at `index` is durable on this node.
    #[cfg(test)]
    pub(crate) fn durable_through(&self, index: u64) -> bool {
        self.shared.durable_next_index.load(Ordering::Acquire) > index
    }

    /// Returns the log's I/O counters since the process started.
    pub(crate) fn counters(&self) -> &LogCounters {
        &self.shared.counters
    }

    /// Returns how long the current write has been waiting for the disk.
    pub(crate) fn write_age(&self) -> Option<Duration> {
        self.shared.writing_since.lock().map(|since| since.elapsed())
    }

    /// Returns a handle to the counters that can outlive the log.
    pub(crate) fn shared_counters(&self) -> Arc<LogCounters> {
        self.shared.counters.clone()
    }

    /// Estimates the bytes on disk of the entries from this index on, excluding unflushed writes.
    pub(crate) fn bytes_from(&self, index: u64) -> Result<u64, StorageError> {
        self.shared.disk.bytes_from(index)
    }

    /// Shrinks the entry cache and flushes the memtables, to release memory. It blocks the calling
    /// thread.
    pub(crate) fn settle(&self) -> Result<(), StorageError> {
        let durable = self.shared.durable_next_index.load(Ordering::Acquire);
        self.shared.cache.write().shrink(IDLE_CACHE_BYTES, durable);
        self.shared.disk.settle()
    }

    fn send(&self, job: Job) -> io::Result<()> {
        self.jobs.send(job).map_err(|_| io::Error::other("the log writer has stopped"))
    }

    pub(in crate::storage) async fn call(
        &self,
        job: impl FnOnce(oneshot::Sender<()>) -> Job,
    ) -> io::Result<()> {
        let (done, finished) = oneshot::channel();
        self.send(job(done))?;
        finished.await.map_err(|_| io::Error::other("the log writer has stopped"))
    }
}

/// Opens the log's storage in `folder`, creating it if it is new.
pub(crate) fn open_disk(folder: &Path) -> Result<Box<dyn LogDisk>, StorageError> {
    Ok(match simulated_disk::simulated(folder) {
        Some(disk) => {
            disk.verify()?;
            Box::new(disk)
        }
        None => Box::new(RocksLog::open(folder)?),
    })
}

/// Reads every entry, which verifies each block's checksum. Also checks that indexes have no gaps
/// and that leader ids never decrease.
fn read_through(shared: &Shared) -> Result<(), StorageError> {
    let (purged, last) = (*shared.purged.lock(), *shared.last_log_id.lock());
    let mut next = purged.map_or(0, |purged| purged.index + 1);
    let mut leader = purged.map(|purged| purged.leader_id);
    shared.disk.read(next, &mut |found, bytes| {
        if found != next {
            return Err(missing(next));
        }
        let corrupt = |why| StorageError::Corrupt { what: format!("log entry {found}"), why };
        let place = Place::decode(bytes).map_err(|e| corrupt(e.to_string()))?;
        let id = place.log_id.unwrap_or_default();
        let by = id.leader_id.unwrap_or_default();
        let by = Some(LeaderId::new(by.term, by.node_id));
        if id.index != found || by < leader {
            let calls_itself = format!("the entry has index {} and leader {by:?}", id.index);
            return Err(corrupt(format!(
                "{calls_itself}, and the previous entry has leader {leader:?}"
            )));
        }
        (next, leader) = (next + 1, by);
        Ok(true)
    })?;
    if last.is_some_and(|last| last.index >= next) { Err(missing(next)) } else { Ok(()) }
}

/// The log id of a stored entry, decoded without the payload.
#[derive(Clone, PartialEq, prost::Message)]
struct Place {
    #[prost(message, optional, tag = "1")]
    log_id: Option<peer::LogId>,
}

fn missing(index: u64) -> StorageError {
    let why = "the entry is missing, although later entries exist".into();
    StorageError::Corrupt { what: format!("log entry {index}"), why }
}

/// Returns whether the log or the vote that was found on disk is older than the state that this
/// node had acknowledged.
pub(in crate::storage) fn is_behind_acknowledged(
    found: Acknowledged,
    acknowledged: Acknowledged,
) -> bool {
    found.next_index < acknowledged.next_index
        || found.vote < acknowledged.vote
        || (found.next_index == acknowledged.next_index && found.last < acknowledged.last)
}

/// Where a log ends.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct LogEnd {
    /// The highest term in which this node voted.
    pub(crate) vote_term: u64,
    /// The term of the last entry.
    pub(crate) last_term: u64,
    /// The id of the leader that wrote the last entry.
    pub(crate) last_leader_node_id: u64,
    /// The index of the last entry.
    pub(crate) last_index: u64,
    /// The last index that this node knows to be committed.
    pub(crate) committed_index: u64,
}

impl LogEnd {
    /// Returns the last entry's term, leader and index. Comparing these values shows which node has
    /// the newest log.
    pub(crate) fn position(&self) -> LogPosition {
        (self.last_term, self.last_leader_node_id, self.last_index)
    }
}

/// The index range of a log that no running node has open.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct LogExtent {
    /// The last index that was purged because a snapshot covers it.
    pub(crate) purged_index: u64,
    /// The last index that the node knew to be committed.
    pub(crate) committed_index: u64,
    /// The index of the last entry.
    pub(crate) last_index: u64,
}

impl LogExtent {
    /// Reads the extent of the log in `folder` without modifying any file.
    pub(crate) fn look(folder: &Path) -> Result<Self, StorageError> {
        let disk = Box::new(RocksLog::open_read_only(folder)?);
        let acknowledged = DurabilityWatermark::look(folder)?.unwrap_or_default();
        let (shared, found) = load(disk)?;
        if is_behind_acknowledged(found, acknowledged) {
            return Err(StorageError::Corrupt {
                what: "the log".into(),
                why: format!(
                    "the log ends at {found:?}, but the node acknowledged {acknowledged:?}"
                ),
            });
        }
        let index = |id: &Mutex<Option<LogId>>| id.lock().map_or(0, |id| id.index);
        Ok(Self {
            purged_index: index(&shared.purged),
            committed_index: index(&shared.committed),
            last_index: index(&shared.last_log_id),
        })
    }
}

fn read_log_id(disk: &dyn LogDisk, note: Note) -> Result<Option<LogId>, StorageError> {
    let corrupt = |why: String| StorageError::Corrupt { what: format!("log record {note:?}"), why };
    let stored = disk.note(note)?;
    stored
        .map(|bytes| {
            let id = peer::LogId::decode(&bytes[..]).map_err(|e| corrupt(e.to_string()))?;
            wire::log_id_in(id).map_err(|e| corrupt(e.to_string()))
        })
        .transpose()
}

fn check_format(disk: &dyn LogDisk) -> Result<(), StorageError> {
    match disk.note(Note::Format)? {
        None => disk.write(vec![LogChange::Write(Note::Format, FORMAT.to_owned())], false),
        Some(format) if format == FORMAT => Ok(()),
        Some(format) => Err(StorageError::OtherFormat {
            what: "the log database".into(),
            found: format!("{format:?}"),
            reads: FORMAT[0].into(),
        }),
    }
}

pub(in crate::storage) fn load(
    disk: Box<dyn LogDisk>,
) -> Result<(Shared, Acknowledged), StorageError> {
    check_format(&*disk)?;
    let mut found = Acknowledged::default();
    let corrupt = |why: String| StorageError::Corrupt { what: "the vote".to_owned(), why };
    let vote = match disk.note(Note::Vote)? {
        None => None,
        Some(bytes) => {
            let vote = peer::Vote::decode(&bytes[..]).map_err(|e| corrupt(e.to_string()))?;
            let vote = wire::vote_in(Some(vote)).map_err(|e| corrupt(e.to_string()))?;
            found.vote = Some(vote.leader_id);
            Some(vote)
        }
    };
    let purged = read_log_id(&*disk, Note::Purged)?;
    let committed = read_log_id(&*disk, Note::Committed)?;
    let last = match disk.last_entry()? {
        None => purged,
        Some(bytes) => Some(super::reader::decode_entry(&bytes)?.log_id),
    };
    if let Some(last) = &last {
        found.next_index = last.index + 1;
        found.last = Some(last.leader_id);
    }
    let shared = Shared {
        disk,
        cache: RwLock::default(),
        vote: Mutex::new(vote),
        durable_next_index: AtomicU64::new(found.next_index),
        counters: Arc::default(),
        writing_since: Mutex::default(),
        last_log_id: Mutex::new(last),
        purged: Mutex::new(purged),
        committed: Mutex::new(committed),
        repair_folder: None,
    };
    Ok((shared, found))
}

impl RaftLogStorage<TypeConfig> for LogStore {
    type LogReader = LogReader;

    async fn get_log_state(&mut self) -> io::Result<LogState<TypeConfig>> {
        Ok(LogState {
            last_purged_log_id: *self.shared.purged.lock(),
            last_log_id: *self.shared.last_log_id.lock(),
        })
    }

    async fn get_log_reader(&mut self) -> LogReader {
        LogReader { shared: self.shared.clone() }
    }

    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        #[cfg(feature = "planted")]
        if crate::planted::is(crate::planted::Bug::VoteForgotten) {
            *self.shared.vote.lock() = Some(*vote);
            return Ok(());
        }
        let bytes = wire::vote_out(vote).encode_to_vec();
        let leader = vote.leader_id;
        self.call(|done| Job::Vote { bytes, leader, done }).await?;
        *self.shared.vote.lock() = Some(*vote);
        Ok(())
    }

    async fn save_committed(&mut self, committed: Option<LogId>) -> io::Result<()> {
        *self.shared.committed.lock() = committed;
        match committed {
            Some(id) => self.send(Job::Committed(wire::log_id_out(&id).encode_to_vec())),
            None => Ok(()),
        }
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogId>> {
        Ok(*self.shared.committed.lock())
    }

    async fn append<I>(&mut self, entries: I, flushed: IOFlushed<TypeConfig>) -> io::Result<()>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let mut records = Vec::new();
        let mut last = None;
        {
            let mut cache = self.shared.cache.write();
            for entry in entries {
                records.push((entry.log_id.index, wire::entry_out(&entry).encode_to_vec()));
                last = Some(entry.log_id);
                cache.push(entry);
            }
            cache.shrink(CACHE_BYTES, self.shared.durable_next_index.load(Ordering::Acquire));
        }
        if last.is_some() {
            *self.shared.last_log_id.lock() = last;
        }
        let last = last.map(|id| id.leader_id);
        self.send(Job::Append { records, last, flushed })
    }

    async fn truncate_after(&mut self, last_log_id: Option<LogId>) -> io::Result<()> {
        if *self.shared.last_log_id.lock() <= last_log_id {
            return Ok(());
        }
        let from_index = last_log_id.map_or(0, |id| id.index + 1);
        let last = last_log_id.map(|id| id.leader_id);
        self.shared.cache.write().truncate_from(from_index);
        *self.shared.last_log_id.lock() = last_log_id;
        self.call(|done| Job::Truncate { from_index, last, done }).await?;
        // Truncate the cache again, which increments its truncation counter. Readers that read the
        // disk in the meantime then retry.
        self.shared.cache.write().truncate_from(from_index);
        Ok(())
    }

    async fn purge(&mut self, log_id: LogId) -> io::Result<()> {
        self.shared.cache.write().purge_below(log_id.index + 1);
        *self.shared.purged.lock() = Some(log_id);
        {
            let mut last = self.shared.last_log_id.lock();
            // After a snapshot was installed the log may end before the purge point.
            if last.is_none_or(|last| last.index < log_id.index) {
                *last = Some(log_id);
            }
        }
        let bytes = wire::log_id_out(&log_id).encode_to_vec();
        self.call(|done| Job::Purge { through: log_id, log_id: bytes, done }).await
    }
}
