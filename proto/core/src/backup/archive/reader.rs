//! Reads and verifies an archive from its first entry to its last.

use std::fs::File;
use std::io::BufReader;
use std::path::Path;

use registry_wording::text;

use super::segment::{self, Head, Next};
use crate::backup::{BackupError, broken, cluster_name, failed};

/// Identifies an entry in the Raft log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct EntryId {
    /// Position in the log, the same on every node.
    pub index: u64,
    /// Term of the leader that proposed the entry.
    pub term: u64,
    /// Node id of the leader that proposed the entry.
    pub leader_node_id: u64,
}

/// Summary of an archive whose records have all been verified.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ArchiveReport {
    /// Id of the cluster that the archive belongs to.
    pub cluster_id: String,
    /// Recovery epoch that the archive belongs to.
    pub recovery_epoch: u64,
    /// Id of the failover that began that epoch, or 0 if there is none or it is unknown.
    pub failover_id: u64,
    /// Log index of the first entry. For an empty archive, the index that the first entry will
    /// have.
    pub first_index: u64,
    /// Log index that the next entry would have.
    pub next_index: u64,
    /// The first entry, or `None` if the archive is empty.
    pub first: Option<EntryId>,
    /// The last entry, or `None` if the archive is empty.
    pub last: Option<EntryId>,
    /// Chained hash of all entries. Store it elsewhere to detect any later change to the archive.
    pub chain_sha256: [u8; 32],
    /// Number of segment files.
    pub segments: u64,
    /// Total size of all entries in bytes.
    pub bytes: u64,
    /// The entry at the log index that the caller passed as `look_up`, if the archive contains that
    /// entry.
    pub looked_up: Option<EntryId>,
    /// Whether the archive ends with an incomplete record for entry `next_index`, left by an
    /// interrupted write. Readers ignore that record, and the writer fetches the entry again.
    pub ends_within_record: bool,
}

/// The position at which an archive ends.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ArchiveEnd {
    /// Id of the cluster that the archive belongs to.
    pub cluster_id: String,
    /// Recovery epoch that the archive belongs to.
    pub recovery_epoch: u64,
    /// Id of the failover that began that epoch, or 0 if there is none or it is unknown.
    pub failover_id: u64,
    /// The last entry, or `None` if the archive is empty.
    pub last: Option<EntryId>,
}

/// Finds the end of an archive by reading only its last segments.
///
/// This is fast enough for use after the loss of a city, but does not verify earlier segments.
/// Another process may be writing the archive concurrently.
///
/// # Errors
/// `Broken` if the segments that were read are corrupt.
pub fn end_of_archive(folder: &Path) -> Result<ArchiveEnd, BackupError> {
    let mut first = None;
    for (_, path) in segment::list(folder)?.into_iter().rev() {
        let file = File::open(&path).map_err(failed("open", &path))?;
        let mut from = BufReader::with_capacity(1 << 20, file);
        let head = Head::read(&mut from, &path)?;
        let (mut chain, mut last) = (head.chain, None);
        loop {
            match segment::next(&mut from, &chain, &path)? {
                Next::Entry(entry, next) => {
                    (chain, last) = (next, Some(segment::entry_id(&entry, &path)?));
                }
                Next::Changed => {
                    let index = last.map_or(head.first_index, |last: EntryId| last.index + 1);
                    return Err(segment::changed(&path, index));
                }
                Next::End | Next::Cut => break,
            }
        }
        let Head { cluster_id, recovery_epoch, failover_id, .. } = head;
        let end = ArchiveEnd { cluster_id, recovery_epoch, failover_id, last };
        if end.last.is_some() {
            return Ok(end);
        }
        first = Some(end);
    }
    first.ok_or_else(|| broken(folder, "the folder contains no archive segment"))
}

/// Verifies a whole archive. If `look_up` is a log index, the report includes the id of that entry.
///
/// # Errors
/// `Broken` for the first corrupt file, or `Gap` if entries are missing between two files.
pub fn verify_archive(
    folder: &Path,
    look_up: Option<u64>,
    on_progress: impl FnMut(u64, u64),
) -> Result<ArchiveReport, BackupError> {
    read(folder, look_up, on_progress, |_| {})
}

/// Verifies a whole archive and passes each entry, encoded as in the nodes' logs, to `on_entry`.
///
/// # Errors
/// Same as [`verify_archive`].
pub fn read_archive(
    folder: &Path,
    on_entry: impl FnMut(&[u8]),
) -> Result<ArchiveReport, BackupError> {
    read(folder, None, |_, _| {}, on_entry)
}

fn read(
    folder: &Path,
    look_up: Option<u64>,
    mut on_progress: impl FnMut(u64, u64),
    mut on_entry: impl FnMut(&[u8]),
) -> Result<ArchiveReport, BackupError> {
    let segments = segment::list(folder)?;
    let mut lengths = Vec::with_capacity(segments.len());
    for (_, path) in &segments {
        lengths.push(path.metadata().map_err(failed("inspect", path))?.len());
    }
    let total = lengths.iter().sum();
    let last = segments.last().map_or(folder, |(_, path)| path);
    let mut report: Option<ArchiveReport> = None;
    let mut done = 0;
    for ((named_index, path), length) in segments.iter().zip(lengths) {
        let file = File::open(path).map_err(failed("open", path))?;
        let mut from = BufReader::with_capacity(1 << 20, file);
        let head = Head::read(&mut from, path)?;
        if head.first_index != *named_index {
            return Err(broken(
                path,
                text!(
                    "the segment begins with entry {}, which does not match its file name",
                    head.first_index
                ),
            ));
        }
        let report = match &mut report {
            Some(report) => {
                follows(report, &head, path)?;
                report
            }
            none => none.insert(begin(head, path)?),
        };
        report.segments += 1;
        loop {
            match segment::next(&mut from, &report.chain_sha256, path)? {
                Next::Entry(entry, chain) => {
                    report.take(&entry, chain, path, look_up)?;
                    on_entry(&entry);
                }
                Next::Changed => return Err(segment::changed(path, report.next_index)),
                Next::End => break,
                Next::Cut if path == last => {
                    report.ends_within_record = true;
                    break;
                }
                Next::Cut => {
                    let why = text!("the record of entry {} is truncated", report.next_index);
                    return Err(broken(path, why));
                }
            }
        }
        done += length;
        on_progress(done, total);
    }
    report.ok_or_else(|| broken(folder, "the folder contains no archive segment"))
}

fn begin(head: Head, path: &Path) -> Result<ArchiveReport, BackupError> {
    let first =
        Head::first(&head.cluster_id, head.recovery_epoch, head.failover_id, head.first_index);
    if first.chain != head.chain {
        let why =
            "this file is not the archive's first segment, and the earlier segments are missing";
        return Err(broken(path, why));
    }
    Ok(ArchiveReport {
        cluster_id: head.cluster_id,
        recovery_epoch: head.recovery_epoch,
        failover_id: head.failover_id,
        first_index: head.first_index,
        next_index: head.first_index,
        first: None,
        last: None,
        chain_sha256: head.chain,
        segments: 0,
        bytes: 0,
        looked_up: None,
        ends_within_record: false,
    })
}

fn follows(report: &ArchiveReport, head: &Head, path: &Path) -> Result<(), BackupError> {
    if (head.cluster_id.as_str(), head.recovery_epoch)
        != (report.cluster_id.as_str(), report.recovery_epoch)
    {
        return Err(BackupError::OtherCluster {
            path: path.to_owned(),
            expected: cluster_name(&report.cluster_id, report.recovery_epoch),
            found: cluster_name(&head.cluster_id, head.recovery_epoch),
        });
    }
    if head.first_index > report.next_index {
        return Err(BackupError::Gap {
            from_index: report.next_index,
            begins_at: head.first_index,
            why: text!("the next segment, {}, begins after the missing entries", path.display()),
        });
    }
    if head.first_index < report.next_index || head.chain != report.chain_sha256 {
        return Err(broken(
            path,
            "this segment does not continue from the end of the previous segment",
        ));
    }
    Ok(())
}

impl ArchiveReport {
    fn take(
        &mut self,
        entry: &[u8],
        chain: [u8; 32],
        path: &Path,
        look_up: Option<u64>,
    ) -> Result<(), BackupError> {
        let id = segment::entry_id(entry, path)?;
        if id.index != self.next_index || self.last.is_some_and(|last| id.term < last.term) {
            let why = text!(
                "found entry {} of term {} where entry {} was expected",
                id.index,
                id.term,
                self.next_index
            );
            return Err(broken(path, why));
        }
        if look_up == Some(id.index) {
            self.looked_up = Some(id);
        }
        self.first = self.first.or(Some(id));
        self.last = Some(id);
        self.next_index += 1;
        self.chain_sha256 = chain;
        self.bytes += entry.len() as u64;
        Ok(())
    }
}
