//! The scrubber reads a running node's files from the disk, past all caches, and verifies their
//! checksums (decision 16). It changes nothing.
//!
//! The node keeps writing and deleting files meanwhile, so a check can fail without any damage. A
//! failure therefore counts as damage only if it repeats identically.

mod pace;
mod records;
mod snapshot;
mod tables;
#[cfg(test)]
mod tests;

use std::path::{Path, PathBuf};
use std::time::Duration;

pub(crate) use self::pace::Pace;
use self::tables::Database;
use super::later_members::{self, LaterMembers};
use super::log::durability_watermark;
use super::log::simulated_disk::simulated;
use super::recovery::epoch;
use super::{SnapshotStore, StorageError, checked_file, direct_io, io_error, storage_id};

/// A failure counts as damage when it has occurred this many times in a row.
const CONFIRMATIONS: usize = 3;
/// A check whose failures keep changing is given up after this many attempts.
const ATTEMPTS: usize = 10;
const RETRY_DELAY: Duration = Duration::from_millis(100);

/// The files that one pass reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scope {
    /// The marker files, the write-ahead files and the databases' manifests. They are a few hundred
    /// MiB at most.
    Metadata,
    /// The tables of both databases, and the snapshot. They grow with the ledger.
    Tables,
}

/// The kind of a damaged file, which decides how the file can be repaired.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FileKind {
    StorageId,
    RecoveryEpoch,
    LaterMembers,
    AcknowledgementMark,
    WriteAhead,
    Snapshot,
    /// A table or a manifest of the log.
    Log,
    /// A table or a manifest of the ledger.
    Ledger,
}

impl FileKind {
    /// Returns whether such a file holds a part of what the node has acknowledged or voted for.
    pub(crate) fn is_part_of_log(self) -> bool {
        matches!(self, Self::AcknowledgementMark | Self::WriteAhead | Self::Log)
    }
}

/// One damaged file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Damage {
    pub(crate) kind: FileKind,
    /// A sentence that names the file and the fault.
    pub(crate) cause: String,
}

/// The files of a running node, and the facts in its memory that they must match.
pub(crate) struct Scrubbed {
    pub(crate) data: PathBuf,
    pub(crate) snapshots: SnapshotStore,
    pub(crate) storage_id: [u8; 16],
    /// Whether the node has stored its own recovery epoch, and a later epoch.
    pub(crate) has_epochs: [bool; 2],
    pub(crate) later_members: LaterMembers,
}

impl Scrubbed {
    /// Reads all files of a scope, and returns the damage. It blocks the thread.
    ///
    /// # Errors
    /// Fails if the pass was cancelled or could not be completed, and found no damage until then.
    pub(crate) fn scrub(&self, scope: Scope, pace: &mut Pace) -> Result<Vec<Damage>, StorageError> {
        let mut found = Vec::new();
        let completed = match (simulated(&self.data.join("log")), scope) {
            (Some(disk), Scope::Tables) => {
                let cause = disk.verify().err().and_then(|error| error.damage());
                found.extend(cause.map(|cause| Damage { kind: FileKind::Log, cause }));
                Ok(())
            }
            (Some(_), Scope::Metadata) => Ok(()),
            (None, Scope::Metadata) => self.scrub_metadata(pace, &mut found),
            (None, Scope::Tables) => self.scrub_tables(pace).map(|damage| found.extend(damage)),
        };
        if found.is_empty() { completed.map(|()| found) } else { Ok(found) }
    }

    fn scrub_metadata(&self, pace: &mut Pace, found: &mut Vec<Damage>) -> Result<(), StorageError> {
        let mut check = |kind, check: &dyn Fn(&mut Pace) -> Result<(), StorageError>| {
            confirm(kind, pace, check).map(|checked| found.extend(checked.err()))
        };
        check(FileKind::StorageId, &|pace| {
            let path = self.data.join(storage_id::FILE);
            match read_whole(&path, pace)? == self.storage_id {
                true => Ok(()),
                false => Err(corrupt(&path, "the file's content has changed")),
            }
        })?;
        let epochs = [epoch::OWN, epoch::LATER].into_iter().zip(self.has_epochs);
        for path in epochs.filter(|(_, is_stored)| *is_stored).map(|it| self.data.join(it.0)) {
            check(FileKind::RecoveryEpoch, &|pace| {
                epoch::decode_file(&read_whole(&path, pace)?, &path).map(drop)
            })?;
        }
        check(FileKind::LaterMembers, &|pace| {
            let Some(lines) = &*self.later_members.lock() else { return Ok(()) };
            let path = self.data.join(later_members::FILE);
            match checked_file::decode(&read_whole(&path, pace)?) == Some(lines.as_bytes()) {
                true => Ok(()),
                false => Err(corrupt(&path, "the file does not list the current members")),
            }
        })?;
        let log = self.data.join("log");
        check(FileKind::AcknowledgementMark, &|pace| {
            let path = log.join(durability_watermark::NAME);
            durability_watermark::decode_file(&read_whole(&path, pace)?, &path).map(drop)
        })?;
        for database in [Database::Log, Database::Ledger] {
            check(database.kind(), &|pace| {
                records::verify_manifest(&database.folder(&self.data)?, pace)
            })?;
        }
        check(FileKind::Ledger, &|_| self.snapshots.latest_path().map(drop))?;
        check(FileKind::WriteAhead, &|pace| records::verify_write_ahead_files(&log, pace))
    }

    /// Stops at the first damage, so that its repair need not wait for hours of reading.
    fn scrub_tables(&self, pace: &mut Pace) -> Result<Option<Damage>, StorageError> {
        // The snapshot is about as large as the ledger.
        let bytes = Database::Log.bytes(&self.data) + 2 * Database::Ledger.bytes(&self.data);
        pace.hurry_for(bytes);
        for database in [Database::Log, Database::Ledger] {
            if let Some(damage) = database.scrub(&self.data, pace)? {
                return Ok(Some(damage));
            }
        }
        Ok(confirm(FileKind::Snapshot, pace, |pace| snapshot::verify(&self.snapshots, pace))?.err())
    }
}

/// Which of the files that a running node always has are in its data folder.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Presence {
    Complete,
    Incomplete,
    /// The node writes its log to deleted files, so nothing that it acknowledges is durable.
    LogDeleted,
}

impl Presence {
    /// Looks for the files without reading them, so it can run every second. A deletion causes no
    /// error otherwise, because open files stay usable.
    pub(crate) fn of(data: &Path, snapshots: &SnapshotStore) -> Self {
        let is_missing = |name: &str| data.join(name).try_exists().is_ok_and(|exists| !exists);
        let lacks_write_ahead = || records::write_ahead_files(&data.join("log")).is_err();
        match () {
            () if simulated(&data.join("log")).is_some() => Self::Complete,
            () if is_missing("log/CURRENT") => Self::LogDeleted,
            () if is_missing(storage_id::FILE) || is_missing("ledger/CURRENT") => Self::Incomplete,
            () if lacks_write_ahead() || snapshots.latest_path().is_err() => Self::Incomplete,
            () => Self::Complete,
        }
    }
}

/// Repeats a check until it passes, or until it has shown the same damage several times.
fn confirm<T>(
    kind: FileKind,
    pace: &mut Pace,
    check: impl Fn(&mut Pace) -> Result<T, StorageError>,
) -> Result<Result<T, Damage>, StorageError> {
    let mut causes = Vec::new();
    loop {
        let error = match check(pace) {
            Ok(passed) => return Ok(Ok(passed)),
            Err(error) => error,
        };
        let Some(cause) = error.damage().filter(|_| causes.len() < ATTEMPTS) else {
            return Err(error);
        };
        let repeats = causes.iter().rev().take_while(|earlier| **earlier == cause).count();
        if repeats + 1 == CONFIRMATIONS {
            return Ok(Err(Damage { kind, cause }));
        }
        causes.push(cause);
        std::thread::sleep(RETRY_DELAY);
    }
}

/// Passes a file's content from the disk to `take`, in pieces, and returns its length.
fn read(path: &Path, pace: &mut Pace, mut take: impl FnMut(&[u8])) -> Result<u64, StorageError> {
    let read = direct_io::read_from_disk(path, |piece| {
        take(piece);
        pace.spend(piece.len() as u64)
    });
    read.map_err(|e| io_error("read", path, e))
}

fn read_whole(path: &Path, pace: &mut Pace) -> Result<Vec<u8>, StorageError> {
    let mut bytes = Vec::new();
    read(path, pace, |piece| bytes.extend_from_slice(piece))?;
    Ok(bytes)
}

fn corrupt(path: &Path, why: impl Into<String>) -> StorageError {
    StorageError::Corrupt { what: path.display().to_string(), why: why.into() }
}
