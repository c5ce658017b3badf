//! Receives a snapshot from another node, file by file.
//!
//! The staging folder outlives the connection and the process, so an interrupted transfer resumes
//! where it stopped. A file is named `<name>.part` during its transfer. It gets its final name when
//! its content matches the manifest and is durable.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{ErrorKind, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use registry_proto::storage::{SnapshotFile, SnapshotManifest};

use super::arriving_file::ArrivingFile;
use super::{MANIFEST, STAGING, SnapshotFolder, SnapshotStore};
use super::{decode_manifest, read_manifest};
use crate::env::now_ms;
use crate::storage::{StorageError, io_error, sync_folder};

/// Prefix of a partial snapshot's folder. There is one folder for each recent sender.
const ARRIVING: &str = "staging-arriving-";
/// Name prefix of a fully received snapshot's folder while it awaits installation. The separate
/// name keeps the sender's next transfer from changing it.
const ARRIVED: &str = "staging-arrived-";
const PART: &str = ".part";
/// Number of senders whose partial snapshots are retained, because a former leader may lead again.
const RETAINED_SENDERS: usize = 2;
/// Maximum size of a manifest, which needs about 100 bytes per file.
const MAX_MANIFEST_BYTES: usize = 8 << 20;
/// Disk space that a snapshot must leave free, because the log and the ledger's records keep
/// growing.
const RESERVED_FREE_BYTES: u64 = 64 << 20;

/// Tracks the latest transfer of each sender.
#[derive(Debug, Default)]
pub(crate) struct Arrivals {
    latest: BTreeMap<u64, u64>,
    count: u64,
}

impl Arrivals {
    fn begin(&mut self, sender: u64) -> u64 {
        self.count += 1;
        self.latest.insert(sender, self.count);
        self.count
    }

    /// Removes a sender's partial snapshot and invalidates its transfer.
    fn forget(&mut self, half: &PartialSnapshot) -> Result<(), StorageError> {
        self.latest.retain(|sender, _| sender.to_string() != half.sender);
        fs::remove_dir_all(&half.path).map_err(|e| io_error("remove", &half.path, e))
    }
}

/// The folder of an unfinished transfer.
struct PartialSnapshot {
    sender: String,
    path: PathBuf,
}

/// One snapshot transfer. Dropping it retains the data received so far.
pub(crate) struct ArrivingSnapshot {
    snapshots: SnapshotStore,
    sender: u64,
    arrival: u64,
    folder: PathBuf,
    manifest: SnapshotManifest,
    verified: BTreeSet<String>,
    current: Option<ArrivingFile>,
}

pub(in crate::storage) fn is_half_arrived(name: &str) -> bool {
    name.starts_with(ARRIVING)
}

impl SnapshotStore {
    /// Handles snapshots that were fully received but not installed when the process ended. Each is
    /// renamed to a partial snapshot, so that the next transfer reuses its files.
    pub(in crate::storage) fn keep_half_arrived(&self) -> Result<(), StorageError> {
        for name in self.names()? {
            let sender = name.strip_prefix(ARRIVED).and_then(|rest| rest.split('-').next());
            let Some(sender) = sender else { continue };
            let (from, to) = (self.folder().join(&name), self.folder().join(arriving(sender)));
            if !to.exists() {
                fs::rename(&from, &to).map_err(|e| io_error("rename", &from, e))?;
            }
        }
        Ok(())
    }

    fn half_arrived(&self) -> Result<Vec<PartialSnapshot>, StorageError> {
        let names = self.names()?.into_iter();
        let half = names.filter_map(|name| {
            let sender = name.strip_prefix(ARRIVING)?.to_owned();
            Some(PartialSnapshot { sender, path: self.folder().join(name) })
        });
        Ok(half.collect())
    }

    /// Removes partially received snapshots, except the snapshot at the path `but`. Of the other
    /// partial snapshots, the newest are retained too, and `kept` says how many.
    fn forget_senders(
        &self,
        arrivals: &mut Arrivals,
        but: &Path,
        kept: usize,
    ) -> Result<(), StorageError> {
        let mut others = self.half_arrived()?;
        others.retain(|half| half.path != but);
        others.sort_by_cached_key(|half| {
            let begun = fs::metadata(half.path.join(MANIFEST)).and_then(|found| found.modified());
            (Reverse(begun.unwrap_or(SystemTime::UNIX_EPOCH)), half.path.clone())
        });
        others.iter().skip(kept).try_for_each(|half| arrivals.forget(half))
    }

    /// Removes all partial snapshots if the disk is nearly full, because the log needs the space.
    pub(in crate::storage) fn free_space_if_full(&self) -> Result<(), StorageError> {
        if free_bytes(self.folder())? >= RESERVED_FREE_BYTES {
            return Ok(());
        }
        let mut arrivals = self.arrivals.lock();
        self.half_arrived()?.iter().try_for_each(|half| arrivals.forget(half))
    }

    /// Removes partial snapshots that end at or before `last_index`, which this node has already
    /// applied.
    pub(in crate::storage) fn forget_arrivals_up_to(
        &self,
        last_index: u64,
    ) -> Result<(), StorageError> {
        let mut arrivals = self.arrivals.lock();
        for half in self.half_arrived()? {
            let manifest = fs::read(half.path.join(MANIFEST)).unwrap_or_default();
            let manifest =
                decode_manifest(&manifest, "the manifest of a partly received snapshot").ok();
            let index = manifest.and_then(|manifest| Some(manifest.mark?.last_applied?.index));
            if index.is_none_or(|index| index <= last_index) {
                arrivals.forget(&half)?;
            }
        }
        Ok(())
    }
}

fn arriving(sender: &str) -> String {
    format!("{ARRIVING}{sender}")
}

impl ArrivingSnapshot {
    /// Starts or resumes the transfer of the snapshot that `manifest` describes.
    ///
    /// Files from this sender's earlier snapshot are removed unless they are identical. The
    /// sender's earlier transfer is invalidated.
    pub(crate) fn begin(
        snapshots: &SnapshotStore,
        sender: u64,
        manifest: &[u8],
    ) -> Result<Self, StorageError> {
        let wanted = check(snapshots, manifest)?;
        let mut arrivals = snapshots.arrivals.lock();
        let arrival = arrivals.begin(sender);
        let folder = snapshots.folder().join(arriving(&sender.to_string()));
        fs::create_dir_all(&folder).map_err(|e| io_error("create", &folder, e))?;
        let mut snapshot = Self {
            snapshots: snapshots.clone(),
            sender,
            arrival,
            folder,
            manifest: wanted,
            verified: BTreeSet::new(),
            current: None,
        };
        snapshot.retain_matching_files()?;
        if snapshot.check_free_space().is_err() {
            // Other senders may never resume their partial snapshots, so remove those to make space
            // for this snapshot.
            snapshots.forget_senders(&mut arrivals, &snapshot.folder, 0)?;
            snapshot.check_free_space()?;
        }
        let noted = snapshot.write_manifest(manifest);
        snapshot.unless_full(noted)?;
        snapshots.forget_senders(&mut arrivals, &snapshot.folder, RETAINED_SENDERS - 1)?;
        drop(arrivals);
        Ok(snapshot)
    }

    /// Returns how many bytes of each file are already here and need not be sent.
    ///
    /// The process may have ended after a file's last byte, but before the file was verified. The
    /// last byte of such a file is requested again, because the sender skips complete files.
    pub(crate) fn held(&self) -> Vec<(String, u64)> {
        let held = self.manifest.files.iter().map(|file| {
            let bytes = match self.verified.contains(&file.name) {
                true => file.length_bytes,
                false => self.part_bytes(file).min(file.length_bytes.saturating_sub(1)),
            };
            (file.name.clone(), bytes)
        });
        held.filter(|(_, bytes)| *bytes > 0).collect()
    }

    /// Returns the number of bytes still to be received.
    pub(crate) fn missing_bytes(&self) -> u64 {
        let all: u64 = self.manifest.files.iter().map(|file| file.length_bytes).sum();
        all - self.held().iter().map(|(_, bytes)| bytes).sum::<u64>()
    }

    /// Starts the next file at `offset_bytes`, which must not exceed the bytes already received.
    pub(crate) fn file(
        &mut self,
        name: &str,
        length_bytes: u64,
        offset_bytes: u64,
    ) -> Result<(), StorageError> {
        self.end_of_file()?;
        let found = self.manifest.files.iter().find(|file| file.name == name).cloned();
        let wanted = found.filter(|file| file.length_bytes == length_bytes).ok_or_else(|| {
            bad(format!("the snapshot's manifest has no file {name:?} of {length_bytes} bytes"))
        })?;
        let held = self.part_bytes(&wanted);
        if offset_bytes > held {
            let why = format!(
                "{name} resumes at byte {offset_bytes}, but only {held} bytes were received"
            );
            return Err(bad(why));
        }
        let started = self.exclusively(|snapshot| {
            snapshot.verified.remove(name);
            let part = snapshot.part(name);
            snapshot.current = Some(ArrivingFile::open(wanted, part, offset_bytes)?);
            snapshot.verify_if_whole()
        });
        self.unless_full(started)
    }

    /// Appends to the current file, and verifies the file after its last byte.
    pub(crate) fn data(&mut self, bytes: &[u8]) -> Result<(), StorageError> {
        let appended = self.exclusively(|snapshot| {
            let Some(current) = &mut snapshot.current else {
                // An empty file is already complete when its data message arrives.
                if bytes.is_empty() {
                    return Ok(());
                }
                return Err(bad("the snapshot contains data outside of a file".to_owned()));
            };
            current.append(bytes)?;
            snapshot.verify_if_whole()
        });
        self.unless_full(appended)
    }

    /// Checks that all files have arrived, and returns the complete snapshot folder.
    pub(crate) fn finish(mut self) -> Result<SnapshotFolder, StorageError> {
        self.end_of_file()?;
        if let Some(missing) =
            self.manifest.files.iter().find(|file| !self.verified.contains(&file.name))
        {
            return Err(bad(format!("the transfer ended without {}", missing.name)));
        }
        self.exclusively(|snapshot| {
            sync_folder(&snapshot.folder)?;
            let name = format!("{ARRIVED}{}-{}", snapshot.sender, snapshot.arrival);
            let complete = snapshot.snapshots.folder().join(name);
            if complete.exists() {
                fs::remove_dir_all(&complete).map_err(|e| io_error("remove", &complete, e))?;
            }
            fs::rename(&snapshot.folder, &complete)
                .map_err(|e| io_error("rename", &snapshot.folder, e))?;
            sync_folder(snapshot.snapshots.folder())?;
            read_manifest(&complete)
        })
    }

    /// Runs `work` under the lock, so that a newer transfer from the same sender never sees the
    /// work half done. Fails if a newer transfer has already started.
    fn exclusively<T>(
        &mut self,
        work: impl FnOnce(&mut Self) -> Result<T, StorageError>,
    ) -> Result<T, StorageError> {
        let arrivals = Arc::clone(&self.snapshots.arrivals);
        let arrivals = arrivals.lock();
        if arrivals.latest.get(&self.sender) != Some(&self.arrival) {
            return Err(StorageError::TakenOver);
        }
        work(self)
    }

    fn part(&self, name: &str) -> PathBuf {
        self.folder.join(format!("{name}{PART}"))
    }

    fn part_bytes(&self, file: &SnapshotFile) -> u64 {
        let found = fs::metadata(self.part(&file.name)).map_or(0, |part| part.len());
        if found > file.length_bytes { 0 } else { found }
    }

    /// Removes files that do not belong to this snapshot, and records which of the remaining files
    /// are complete.
    fn retain_matching_files(&mut self) -> Result<(), StorageError> {
        let before = match fs::read(self.folder.join(MANIFEST)) {
            Ok(bytes) => {
                decode_manifest(&bytes, "the manifest of an earlier snapshot transfer").ok()
            }
            Err(_) => None,
        };
        let before = before.map(|manifest| manifest.files).unwrap_or_default();
        let listing = fs::read_dir(&self.folder).map_err(|e| io_error("list", &self.folder, e))?;
        for item in listing {
            let item = item.map_err(|e| io_error("list", &self.folder, e))?;
            let name = item.file_name().to_string_lossy().into_owned();
            if name == MANIFEST {
                continue;
            }
            let whole = name.strip_suffix(PART).is_none();
            let plain = name.strip_suffix(PART).unwrap_or(&name);
            let same = |file: &&SnapshotFile| file.name == plain && before.contains(file);
            let wanted = self.manifest.files.iter().find(same);
            let length_bytes = item.metadata().map_or(0, |found| found.len());
            match wanted {
                Some(file) if whole && file.length_bytes == length_bytes => {
                    self.verified.insert(name);
                }
                Some(_) if !whole => {}
                _ => {
                    let path = item.path();
                    fs::remove_file(&path).map_err(|e| io_error("remove", &path, e))?;
                }
            }
        }
        Ok(())
    }

    fn check_free_space(&self) -> Result<(), StorageError> {
        let free_bytes = free_bytes(&self.folder)?;
        if self.missing_bytes().saturating_add(RESERVED_FREE_BYTES) > free_bytes {
            return Err(self.no_room(free_bytes));
        }
        Ok(())
    }

    fn no_room(&self, free_bytes: u64) -> StorageError {
        StorageError::NoRoom {
            folder: self.snapshots.folder().display().to_string(),
            needed_bytes: self.missing_bytes(),
            free_bytes,
            kept_bytes: RESERVED_FREE_BYTES,
        }
    }

    fn unless_full(&mut self, outcome: Result<(), StorageError>) -> Result<(), StorageError> {
        match outcome {
            Err(StorageError::Io { error, .. }) if error.kind() == ErrorKind::StorageFull => {
                Err(self.discard_on_full_disk())
            }
            outcome => outcome,
        }
    }

    /// Removes the partial snapshot when the disk is full, because the log needs the space more.
    fn discard_on_full_disk(&mut self) -> StorageError {
        self.current = None;
        let error = self.no_room(0);
        if let Err(error) = fs::remove_dir_all(&self.folder) {
            tracing::warn!(%error, path = %self.folder.display(), "cannot remove a partial snapshot");
        }
        error
    }

    /// Writes the manifest atomically, so that the folder never contains a partial manifest.
    fn write_manifest(&self, manifest: &[u8]) -> Result<(), StorageError> {
        let (path, part) = (self.folder.join(MANIFEST), self.part(MANIFEST));
        File::create(&part)
            .and_then(|mut file| {
                file.write_all(manifest)?;
                // Set the modification time from the node's clock, which a simulation controls.
                // This time decides which partial snapshots are retained.
                file.set_modified(UNIX_EPOCH + Duration::from_millis(now_ms().unsigned_abs()))?;
                file.sync_all()
            })
            .and_then(|()| fs::rename(&part, &path))
            .map_err(|e| io_error("write", &path, e))?;
        sync_folder(&self.folder)
    }

    fn end_of_file(&mut self) -> Result<(), StorageError> {
        match self.current.take() {
            Some(current) => Err(bad(format!(
                "file {} is {} bytes shorter than announced",
                current.name(),
                current.missing_bytes()
            ))),
            None => Ok(()),
        }
    }

    fn verify_if_whole(&mut self) -> Result<(), StorageError> {
        let whole = self.current.take_if(|current| current.missing_bytes() == 0);
        let Some(whole) = whole else { return Ok(()) };
        let name = whole.name().to_owned();
        whole.complete()?;
        self.verified.insert(name);
        Ok(())
    }
}

fn free_bytes(folder: &Path) -> Result<u64, StorageError> {
    let space = rustix::fs::statvfs(folder)
        .map_err(|e| io_error("get the free space of", folder, e.into()))?;
    Ok(space.f_bavail.saturating_mul(space.f_frsize))
}

fn bad(why: String) -> StorageError {
    StorageError::BadSnapshot(why)
}

/// Decodes a received manifest, and validates its size, cluster and file names.
fn check(snapshots: &SnapshotStore, manifest: &[u8]) -> Result<SnapshotManifest, StorageError> {
    if manifest.len() > MAX_MANIFEST_BYTES {
        return Err(bad(format!(
            "the snapshot's manifest has {} bytes, which exceeds the limit",
            manifest.len()
        )));
    }
    let manifest = match decode_manifest(manifest, "an incoming snapshot") {
        // Report the error as `BadSnapshot`. `Corrupt` would wrongly say that this node's own data
        // is damaged.
        Err(StorageError::Corrupt { why, .. }) => {
            Err(bad(format!("the snapshot's manifest is invalid: {why}")))
        }
        decoded => decoded,
    }?;
    let (ours, theirs) = (snapshots.cluster_id.as_ref(), manifest.cluster_id.as_str());
    if !ours.is_empty() && !theirs.is_empty() && ours != theirs {
        let (theirs, ours) = (theirs.to_owned(), ours.to_owned());
        return Err(StorageError::ForeignSnapshot { theirs, ours });
    }
    let mut names = BTreeSet::new();
    for file in &manifest.files {
        let name = &file.name;
        if !is_plain(name) || name.ends_with(PART) || name == MANIFEST || !names.insert(name) {
            return Err(bad(format!("{name:?} is not a plain file name, or is listed twice")));
        }
    }
    let mut lengths = manifest.files.iter().map(|file| file.length_bytes);
    if lengths.try_fold(0_u64, u64::checked_add).is_none() {
        return Err(bad("the total length of the snapshot's files overflows 64 bits".to_owned()));
    }
    Ok(manifest)
}

fn is_plain(name: &str) -> bool {
    !name.is_empty()
        && name.len() <= 100
        && name != "."
        && name != ".."
        && !name.starts_with(STAGING)
        && name.bytes().all(|b| b.is_ascii_alphanumeric() || b"._-".contains(&b))
}

#[cfg(test)]
#[path = "arriving_tests.rs"]
mod tests;
