//! Appends entries to an archive. Entries are durable when the call returns. A record that was
//! truncated by an interruption is discarded and written again.

use std::fs::{self, File, OpenOptions};
use std::io::{BufReader, Write as _};
use std::path::{Path, PathBuf};

use registry_wording::text;

use super::reader::EntryId;
use super::segment::{self, Head, Listing, Next, RECORD_HEAD_BYTES, SUFFIX, UNFINISHED, path_of};
use crate::backup::{
    BackupError, broken, create_private_folder, failed, inherit_access, lock, private_file,
    sync_folder,
};

/// Writes an archive, and holds an exclusive lock on its folder.
#[derive(Debug)]
pub struct ArchiveWriter {
    folder: PathBuf,
    head: Head,
    segment: File,
    segment_path: PathBuf,
    segment_bytes: u64,
    /// Segment size at which a new segment is started.
    limit_bytes: u64,
    next_index: u64,
    chain: [u8; 32],
    last: Option<EntryId>,
    _lock: File,
}

impl ArchiveWriter {
    /// Default size limit of a segment.
    pub const SEGMENT_BYTES: u64 = 64 << 20;

    /// Opens an existing archive for appending. Returns `None` if there is no archive yet.
    ///
    /// # Errors
    /// Fails if another process is writing the archive or its last segment is corrupt.
    pub fn open(folder: &Path, limit_bytes: u64) -> Result<Option<Self>, BackupError> {
        if !folder.exists() {
            return Ok(None);
        }
        let lock = lock(folder)?;
        // An unrelated file, such as an operator's note, must not stop the archiving. But a folder
        // that has only unrelated files and no segment is probably the wrong folder, so it is
        // refused.
        let Some((named_index, path)) = Listing::read(folder)?.segments.pop() else {
            return segment::list(folder).map(|_| None);
        };
        let file = File::open(&path).map_err(failed("open", &path))?;
        let mut from = BufReader::with_capacity(1 << 20, file);
        let head = Head::read(&mut from, &path)?;
        if head.first_index != named_index {
            return Err(broken(
                &path,
                text!(
                    "the segment begins with entry {}, which does not match its file name",
                    head.first_index
                ),
            ));
        }
        let segment = OpenOptions::new().append(true).open(&path).map_err(failed("open", &path))?;
        let mut writer = Self {
            folder: folder.to_owned(),
            segment,
            segment_path: path,
            segment_bytes: head.length_bytes(),
            limit_bytes,
            next_index: head.first_index,
            chain: head.chain,
            head,
            last: None,
            _lock: lock,
        };
        writer.read_to_the_end(from)?;
        Ok(Some(writer))
    }

    /// Creates an archive in a folder that does not contain one.
    ///
    /// # Errors
    /// Fails if the folder cannot be created, already contains an archive, or is in use by another
    /// process.
    pub fn create(
        folder: &Path,
        cluster_id: &str,
        recovery_epoch: u64,
        failover_id: u64,
        first_index: u64,
        limit_bytes: u64,
    ) -> Result<Self, BackupError> {
        create_private_folder(folder).map_err(failed("create", folder))?;
        let lock = lock(folder)?;
        if !segment::list(folder)?.is_empty() {
            return Err(BackupError::Exists(folder.to_owned()));
        }
        let head = Head::first(cluster_id, recovery_epoch, failover_id, first_index);
        let (segment, segment_path) = begin_segment(folder, &head, None)?;
        Ok(Self {
            folder: folder.to_owned(),
            segment,
            segment_path,
            segment_bytes: head.length_bytes(),
            limit_bytes,
            next_index: first_index,
            chain: head.chain,
            head,
            last: None,
            _lock: lock,
        })
    }

    fn read_to_the_end(&mut self, mut from: BufReader<File>) -> Result<(), BackupError> {
        loop {
            match segment::next(&mut from, &self.chain, &self.segment_path)? {
                Next::Entry(entry, chain) => {
                    self.check(&entry)?;
                    self.advance(&entry, chain)?;
                }
                Next::Changed => {
                    return Err(segment::changed(&self.segment_path, self.next_index));
                }
                Next::End => return Ok(()),
                Next::Cut => {
                    // A write was interrupted. All earlier records are intact.
                    self.segment
                        .set_len(self.segment_bytes)
                        .and_then(|()| self.segment.sync_all())
                        .map_err(failed("cut", &self.segment_path))?;
                    return Ok(());
                }
            }
        }
    }

    /// Returns the id of the archived cluster.
    #[must_use]
    pub fn cluster_id(&self) -> &str {
        &self.head.cluster_id
    }

    /// Returns the recovery epoch of the archived cluster.
    #[must_use]
    pub fn recovery_epoch(&self) -> u64 {
        self.head.recovery_epoch
    }

    /// Returns the id of the failover that began that epoch, or 0 if there is none or it is unknown.
    #[must_use]
    pub fn failover_id(&self) -> u64 {
        self.head.failover_id
    }

    /// Returns the log index of the next entry to append.
    #[must_use]
    pub fn next_index(&self) -> u64 {
        self.next_index
    }

    /// Returns the chained hash of all entries so far.
    #[must_use]
    pub fn chain_sha256(&self) -> [u8; 32] {
        self.chain
    }

    /// Returns the last appended entry, or `None` if the archive was opened at an empty segment and
    /// nothing has been appended since.
    #[must_use]
    pub fn last(&self) -> Option<EntryId> {
        self.last
    }

    /// Appends entries that directly follow the last archived entry, and makes them durable.
    ///
    /// # Errors
    /// Fails if an entry is out of sequence or on a disk error. The archive must then be reopened.
    pub fn append<E: AsRef<[u8]>>(&mut self, entries: &[E]) -> Result<(), BackupError> {
        if entries.is_empty() {
            return Ok(());
        }
        for entry in entries {
            let entry = entry.as_ref();
            self.check(entry)?;
            let chain = segment::chained(&self.chain, entry);
            self.segment
                .write_all(&segment::record(&chain, entry))
                .map_err(failed("write", &self.segment_path))?;
            self.advance(entry, chain)?;
        }
        self.segment.sync_data().map_err(failed("sync", &self.segment_path))?;
        if self.segment_bytes >= self.limit_bytes {
            let chain = self.chain;
            let head = Head { first_index: self.next_index, chain, ..self.head.clone() };
            (self.segment, self.segment_path) =
                begin_segment(&self.folder, &head, Some(&self.segment))?;
            self.segment_bytes = head.length_bytes();
            self.head = head;
        }
        Ok(())
    }

    fn check(&self, entry: &[u8]) -> Result<(), BackupError> {
        let id = segment::entry_id(entry, &self.segment_path)?;
        if id.index == self.next_index && self.last.is_none_or(|last| id.term >= last.term) {
            return Ok(());
        }
        let why = text!(
            "received entry {} of term {} where entry {} was expected",
            id.index,
            id.term,
            self.next_index
        );
        Err(broken(&self.segment_path, why))
    }

    fn advance(&mut self, entry: &[u8], chain: [u8; 32]) -> Result<(), BackupError> {
        self.last = Some(segment::entry_id(entry, &self.segment_path)?);
        self.next_index += 1;
        self.chain = chain;
        self.segment_bytes += (RECORD_HEAD_BYTES + entry.len()) as u64;
        Ok(())
    }
}

/// Creates a segment file, which gets its final name only after its header is on disk.
///
/// Only the owner can access the first segment. Each later segment inherits the permissions of the
/// previous segment, so that an operator's changes carry over.
fn begin_segment(
    folder: &Path,
    head: &Head,
    previous: Option<&File>,
) -> Result<(File, PathBuf), BackupError> {
    let unfinished = path_of(folder, head.first_index, UNFINISHED);
    let path = path_of(folder, head.first_index, SUFFIX);
    let mut file =
        private_file().truncate(true).open(&unfinished).map_err(failed("create", &unfinished))?;
    if let Some(previous) = previous {
        let inherited = previous.metadata().and_then(|previous| inherit_access(&file, &previous));
        inherited.map_err(failed("create", &unfinished))?;
    }
    file.write_all(&head.to_bytes())
        .and_then(|()| file.sync_all())
        .map_err(failed("write", &unfinished))?;
    fs::rename(&unfinished, &path).map_err(failed("rename", &unfinished))?;
    sync_folder(folder)?;
    Ok((file, path))
}
