//! A backup on disk: a snapshot with a manifest that a node signed.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use prost::Message as _;
use registry_core::backup::is_stray;
use registry_proto::registry::{BackupManifest, SignedDocument};
use registry_proto::storage::AppliedMark;
use registry_wording::text;

use super::folder::{RestoreError, damaged};
use crate::raft::commands::BATCH_FORMAT;
use crate::storage::backup_store::BACKUP_MANIFEST;
use crate::storage::ledger::records::{MARK_FORMAT, is_read};
use crate::storage::snapshot::{FORMAT, MANIFEST, hash, read_manifest};
use crate::storage::{StorageError, io_error};

/// Format of a backup's manifest.
const BACKUP_FORMAT: u32 = 1;

/// A backup whose files have all been verified against its manifest.
pub(super) struct Backup {
    pub(super) folder: PathBuf,
    pub(super) manifest: BackupManifest,
    pub(super) mark: AppliedMark,
}

impl Backup {
    /// Opens a backup, reading and verifying every file.
    pub(super) fn open(folder: &Path, manifest: BackupManifest) -> Result<Self, RestoreError> {
        check_files(&manifest, folder)?;
        let snapshot = read_manifest(folder).map_err(|error| match error {
            StorageError::Corrupt { what, why } => damaged(Path::new(&what), why),
            other => other.into(),
        })?;
        let backup = Self { folder: folder.to_owned(), manifest, mark: snapshot.mark };
        backup.check_mark()?;
        Ok(backup)
    }

    /// Checks that the signed manifest names the same log entry and digests as the snapshot in the
    /// backup.
    fn check_mark(&self) -> Result<(), RestoreError> {
        let Self { folder, manifest, mark } = self;
        let last = mark.last_applied.unwrap_or_default();
        let leader = last.leader_id.unwrap_or_default();
        let signed = (manifest.log_index, manifest.term, manifest.leader_node_id);
        let same = (last.index, leader.term, leader.node_id) == signed
            && mark.state_digest == manifest.state_digest
            && mark.answers_digest == manifest.answers_digest;
        if same {
            return Ok(());
        }
        Err(damaged(
            &folder.join(MANIFEST),
            "the snapshot's log position or digests differ from those in the backup's signed \
             manifest",
        ))
    }

    /// Returns the names of the database files.
    pub(super) fn record_files(&self) -> impl Iterator<Item = &str> {
        let names = self.manifest.files.iter().map(|file| file.name.as_str());
        names.filter(|name| *name != MANIFEST)
    }
}

/// Reads a backup's manifest, and checks that this release supports its formats.
pub(super) fn signed_manifest(folder: &Path) -> Result<BackupManifest, RestoreError> {
    let path = folder.join(BACKUP_MANIFEST);
    let bytes = fs::read(&path).map_err(|e| io_error("read", &path, e))?;
    let document = SignedDocument::decode(&bytes[..]).map_err(|e| damaged(&path, e.to_string()))?;
    let manifest =
        BackupManifest::decode(document.content).map_err(|e| damaged(&path, e.to_string()))?;
    check_formats(&manifest, &path)?;
    Ok(manifest)
}

/// Returns the total size of the files that the manifest lists.
pub(super) fn size_bytes(manifest: &BackupManifest) -> u64 {
    manifest.files.iter().map(|file| file.length_bytes).fold(0, u64::saturating_add)
}

fn check_formats(manifest: &BackupManifest, path: &Path) -> Result<(), RestoreError> {
    // Older record formats are supported too.
    let records = if is_read(manifest.store_format) { manifest.store_format } else { MARK_FORMAT };
    let formats = [
        ("a manifest of format", manifest.format, BACKUP_FORMAT),
        ("a snapshot of format", manifest.snapshot_format, FORMAT),
        ("records of format", manifest.store_format, records),
        ("log entries of format", manifest.log_format, BATCH_FORMAT),
    ];
    match formats.into_iter().find(|(_, found, reads)| found != reads) {
        None => Ok(()),
        Some((what, found, reads)) => {
            Err(RestoreError::OtherFormat { path: path.to_owned(), what, found, reads })
        }
    }
}

/// Checks that the folder has exactly the files that the manifest lists. Files that the operating
/// system adds, such as `lost+found`, are ignored.
fn check_files(manifest: &BackupManifest, folder: &Path) -> Result<(), RestoreError> {
    let names: BTreeSet<&str> = manifest.files.iter().map(|file| file.name.as_str()).collect();
    for item in fs::read_dir(folder).map_err(|e| io_error("list", folder, e))? {
        let item = item.map_err(|e| io_error("list", folder, e))?;
        let name = item.file_name().to_string_lossy().into_owned();
        if name != BACKUP_MANIFEST && !names.contains(name.as_str()) && !is_stray(name.as_ref()) {
            return Err(damaged(&item.path(), "the backup's manifest does not list this file"));
        }
    }
    for file in &manifest.files {
        let path = folder.join(&file.name);
        if Path::new(&file.name).file_name().is_none_or(|name| name != file.name.as_str()) {
            return Err(damaged(
                folder,
                text!("the backup's manifest has the invalid file name {:?}", file.name),
            ));
        }
        if !path.exists() {
            return Err(damaged(&path, "the file is missing"));
        }
        // Open read-only, because a backup may be on read-only media.
        let opened = fs::File::open(&path).map_err(|e| io_error("open", &path, e))?;
        let (length_bytes, sha256) = hash(opened, &path)?;
        if length_bytes != file.length_bytes || sha256[..] != file.sha256[..] {
            return Err(damaged(
                &path,
                "the file's length or hash does not match the backup's manifest",
            ));
        }
    }
    Ok(())
}
