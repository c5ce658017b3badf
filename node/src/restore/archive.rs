//! Reads the log entries that follow a backup from an archive. See docs/formats.md.

use std::collections::VecDeque;
use std::fs::{self, File};
use std::io::{BufReader, Read as _};
use std::path::{Path, PathBuf};

use prost::Message as _;
use prost::bytes::Bytes;
use registry_core::backup::archive::{chained, ends_unwritten, has_rotted_length};
use registry_core::backup::check_same_ledger;
use registry_proto::registry::BackupManifest;
use registry_proto::storage::LogBatch;
use registry_wording::text;

use super::folder::{RestoreError, damaged};
use crate::consensus_types::{Entry, EntryContent, LogId};
use crate::raft::commands::BATCH_FORMAT;
use crate::storage::io_error;
use crate::storage::log::reader::decode_entry;

const MAGIC: &[u8; 20] = b"registry.v1.archive\0";
const FORMAT: u8 = 1;
/// The format of a header that has a failover id.
const FORMAT_WITH_FAILOVER: u8 = 2;
const SUFFIX: &str = ".segment";
/// Size of a record's header: the length and the chain hash.
const RECORD_HEAD_BYTES: u32 = 4 + 32;
/// Upper bound on the size of a valid entry.
const LONGEST_ENTRY_BYTES: u32 = 256 << 20;
/// Upper bound on the length of a valid cluster id.
const LONGEST_NAME_BYTES: u32 = 1 << 10;

/// An iterator over the archived entries, starting with the first entry after the backup.
pub(super) struct ArchivedEntries {
    segments: VecDeque<(u64, PathBuf)>,
    open: Option<Segment>,
    /// The last entry read. Initially the backup's last entry.
    last: LogId,
    /// The archive's chain hash (a running hash of all entries) after the last entry that was read.
    chain: Option<[u8; 32]>,
    of: (String, u64, u64),
    failed: bool,
    /// Whether the last segment ends in a partial record, because its writer was interrupted.
    ends_within_record: bool,
}

struct Segment {
    path: PathBuf,
    from: BufReader<File>,
    next_index: u64,
    chain: [u8; 32],
    /// Whether the segment ends in a partial record.
    cut: bool,
}

impl ArchivedEntries {
    /// Finds the segment that contains the first entry after the backup.
    pub(super) fn open(
        folder: &Path,
        last_applied: LogId,
        manifest: &BackupManifest,
    ) -> Result<Self, RestoreError> {
        let mut segments = list(folder)?;
        let wanted = last_applied.index + 1;
        match segments.front() {
            None => return Err(damaged(folder, "an archive must have at least one segment")),
            Some((begins_at, _)) if *begins_at > wanted => {
                return Err(RestoreError::Gap { from_index: wanted, begins_at: *begins_at });
            }
            Some(_) => {}
        }
        while segments.get(1).is_some_and(|(first_index, _)| *first_index <= wanted) {
            segments.pop_front();
        }
        let of = (manifest.cluster_id.clone(), manifest.recovery_epoch, manifest.failover_id);
        Ok(Self {
            segments,
            open: None,
            last: last_applied,
            chain: None,
            of,
            failed: false,
            ends_within_record: false,
        })
    }

    /// Returns the archive's chain hash after the last entry returned.
    pub(super) fn chain_sha256(&self) -> Option<[u8; 32]> {
        self.chain
    }

    /// Returns whether the archive ended in a partial record, which is ignored.
    pub(super) fn ends_within_record(&self) -> bool {
        self.ends_within_record
    }

    fn next_entry(&mut self) -> Result<Option<Entry>, RestoreError> {
        loop {
            let segment = match &mut self.open {
                Some(segment) => segment,
                none => match self.segments.pop_front() {
                    None => return Ok(None),
                    Some((first_index, path)) => {
                        none.insert(Segment::open(path, first_index, &self.of)?)
                    }
                },
            };
            match segment.record()? {
                Some(entry) if entry.log_id.index < self.last.index => {}
                Some(entry) if entry.log_id.index == self.last.index => {
                    if entry.log_id != self.last {
                        let why = text!(
                            "entry {} in this segment differs from the backup's last entry",
                            entry.log_id.index
                        );
                        return Err(damaged(&segment.path, why));
                    }
                }
                Some(entry) => {
                    let (found, last) = (entry.log_id, self.last);
                    if found.index != last.index + 1 || found.leader_id.term < last.leader_id.term {
                        let why = text!("entry {found} does not follow entry {last}");
                        return Err(damaged(&segment.path, why));
                    }
                    self.last = found;
                    self.chain = Some(segment.chain);
                    return Ok(Some(entry));
                }
                None => self.follow_on()?,
            }
        }
    }

    /// Opens the next segment, and checks that it continues where the current segment ended.
    fn follow_on(&mut self) -> Result<(), RestoreError> {
        let Some(ended) = self.open.take() else { return Ok(()) };
        let Some((first_index, path)) = self.segments.pop_front() else {
            self.ends_within_record = ended.cut;
            return Ok(());
        };
        if ended.cut {
            let why = text!("the segment ends in the middle of entry {}", ended.next_index);
            return Err(damaged(&ended.path, why));
        }
        if first_index > ended.next_index {
            let (from_index, begins_at) = (ended.next_index, first_index);
            return Err(RestoreError::Gap { from_index, begins_at });
        }
        let next = Segment::open(path, first_index, &self.of)?;
        if first_index != ended.next_index || next.chain != ended.chain {
            return Err(damaged(
                &next.path,
                "the segment does not continue from the end of the previous segment",
            ));
        }
        self.open = Some(next);
        Ok(())
    }
}

impl Iterator for ArchivedEntries {
    type Item = Result<Entry, RestoreError>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.failed {
            return None;
        }
        let next = self.next_entry();
        self.failed = next.is_err();
        next.transpose()
    }
}

impl Segment {
    fn open(
        path: PathBuf,
        named_index: u64,
        of: &(String, u64, u64),
    ) -> Result<Self, RestoreError> {
        let file = File::open(&path).map_err(|e| io_error("open", &path, e))?;
        let mut segment = Self {
            path,
            from: BufReader::with_capacity(1 << 20, file),
            next_index: named_index,
            chain: [0; 32],
            cut: false,
        };
        let has_failover = match segment.array::<{ MAGIC.len() + 1 }>()?.strip_prefix(MAGIC) {
            Some([FORMAT]) => false,
            Some([FORMAT_WITH_FAILOVER]) => true,
            Some([found, ..]) => {
                let (path, found, reads) =
                    (segment.path, u32::from(*found), u32::from(FORMAT_WITH_FAILOVER));
                let what = "a segment of format";
                return Err(RestoreError::OtherFormat { path, what, found, reads });
            }
            _ => return Err(damaged(&segment.path, "the file is not an archive segment")),
        };
        let name_bytes = segment.length(LONGEST_NAME_BYTES)?;
        let name = String::from_utf8_lossy(&segment.bytes(name_bytes)?).into_owned();
        let epoch = u64::from_be_bytes(segment.array()?);
        let failover_id = if has_failover { u64::from_be_bytes(segment.array()?) } else { 0 };
        check_same_ledger((&of.0, of.1, of.2), (&name, epoch, failover_id))
            .map_err(|(expected, found)| RestoreError::OtherCluster { expected, found })?;
        let first_index = u64::from_be_bytes(segment.array()?);
        if first_index != named_index {
            return Err(damaged(
                &segment.path,
                text!(
                    "the segment begins with entry {first_index}, which does not match its file name"
                ),
            ));
        }
        segment.chain = segment.array()?;
        Ok(segment)
    }

    /// Reads the next entry. Returns `None` at the end of the file, even if the file ends in a
    /// partial record.
    fn record(&mut self) -> Result<Option<Entry>, RestoreError> {
        let head = self.up_to(RECORD_HEAD_BYTES)?;
        self.cut = !head.is_empty();
        let Some((length, told)) = head.split_first_chunk() else { return Ok(None) };
        let length = self.checked(u32::from_be_bytes(*length), LONGEST_ENTRY_BYTES)?;
        let bytes = self.up_to(length)?;
        let index = self.next_index;
        if told.len() < 32 || bytes.len() < length as usize {
            if has_rotted_length(&self.chain, length, told, &bytes) {
                let why = text!("the length of entry {index} is corrupt");
                return Err(damaged(&self.path, why));
            }
            return Ok(None);
        }
        let chain = chained(&self.chain, &bytes);
        if chain != told {
            let unwritten = ends_unwritten([told, &bytes], &mut self.from);
            if unwritten.map_err(|e| io_error("read", &self.path, e))? {
                return Ok(None);
            }
            let why = text!("the record of entry {index} is corrupt");
            return Err(damaged(&self.path, why));
        }
        let entry = decode_entry(&bytes).map_err(|e| damaged(&self.path, e.to_string()))?;
        if entry.log_id.index != index {
            let why = text!("found entry {} where entry {index} was expected", entry.log_id.index);
            return Err(damaged(&self.path, why));
        }
        self.check_format(&entry)?;
        self.cut = false;
        self.chain = chain;
        self.next_index += 1;
        Ok(Some(entry))
    }

    /// Rejects an entry in an unsupported format, which would stop the node at startup.
    fn check_format(&self, entry: &Entry) -> Result<(), RestoreError> {
        let EntryContent::Normal(payload) = &entry.payload else { return Ok(()) };
        let batch = LogBatch::decode(Bytes::clone(&payload.0))
            .map_err(|e| damaged(&self.path, text!("entry {}: {e}", entry.log_id)))?;
        if batch.format == BATCH_FORMAT {
            return Ok(());
        }
        let (path, found, reads) = (self.path.clone(), batch.format, BATCH_FORMAT);
        Err(RestoreError::OtherFormat { path, what: "log entries of format", found, reads })
    }

    fn length(&mut self, most: u32) -> Result<u32, RestoreError> {
        let length = u32::from_be_bytes(self.array()?);
        self.checked(length, most)
    }

    fn checked(&self, length: u32, most: u32) -> Result<u32, RestoreError> {
        if length > most {
            return Err(damaged(&self.path, text!("a field of {length} bytes exceeds the limit")));
        }
        Ok(length)
    }

    fn bytes(&mut self, length: u32) -> Result<Vec<u8>, RestoreError> {
        let mut bytes = vec![0; length as usize];
        self.fill(&mut bytes)?;
        Ok(bytes)
    }

    /// Reads `most` bytes, or the rest of the file if that is shorter.
    fn up_to(&mut self, most: u32) -> Result<Vec<u8>, RestoreError> {
        let mut bytes = Vec::with_capacity(most as usize);
        let read = self.from.by_ref().take(most.into()).read_to_end(&mut bytes);
        read.map_err(|e| io_error("read", &self.path, e))?;
        Ok(bytes)
    }

    fn array<const N: usize>(&mut self) -> Result<[u8; N], RestoreError> {
        let mut bytes = [0; N];
        self.fill(&mut bytes)?;
        Ok(bytes)
    }

    fn fill(&mut self, bytes: &mut [u8]) -> Result<(), RestoreError> {
        self.from.read_exact(bytes).map_err(|error| match error.kind() {
            std::io::ErrorKind::UnexpectedEof => damaged(
                &self.path,
                text!("the segment ends before entry {} is complete", self.next_index),
            ),
            _ => io_error("read", &self.path, error).into(),
        })
    }
}

/// Lists the segments in order, each with the first index from its file name.
fn list(folder: &Path) -> Result<VecDeque<(u64, PathBuf)>, RestoreError> {
    let mut segments = Vec::new();
    for item in fs::read_dir(folder).map_err(|e| io_error("list", folder, e))? {
        let path = item.map_err(|e| io_error("list", folder, e))?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let digits = name.strip_suffix(SUFFIX).filter(|digits| digits.len() == 20);
        if let Some(first_index) = digits.and_then(|digits| digits.parse().ok()) {
            segments.push((first_index, path.clone()));
        }
    }
    segments.sort_unstable();
    Ok(segments.into())
}

/// Returns the total size of the segment files.
pub(super) fn size_bytes(folder: &Path) -> Result<u64, RestoreError> {
    let mut bytes = 0_u64;
    for (_, path) in list(folder)? {
        let length = fs::metadata(&path).map_err(|e| io_error("inspect", &path, e))?.len();
        bytes = bytes.saturating_add(length);
    }
    Ok(bytes)
}
