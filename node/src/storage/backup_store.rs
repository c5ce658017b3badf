//! Stores the RocksDB checkpoints that are retained for backups.
//!
//! Each is a snapshot with a signed manifest, retained until it is released. Checkpoints survive a
//! restart, so that a download can resume.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use prost::Message as _;
use registry_proto::registry::{BackupFile, SignedDocument};
use registry_proto::storage::AppliedMark;

use super::snapshot::{MANIFEST, SnapshotFolder, seal, sync_and_hash, write_durably};
use super::{StorageError, io_error, sync_folder};

/// File name of a backup's signed manifest, in the same folder as its other files.
pub(crate) const BACKUP_MANIFEST: &str = "backup.manifest";
const STAGING: &str = "staging";

/// The folder of the RocksDB checkpoints that a node retains for backups.
#[derive(Clone, Debug)]
pub(crate) struct BackupStore {
    folder: PathBuf,
}

impl BackupStore {
    /// Opens the store and removes an interrupted run's staging folder. The store's folder is
    /// created with the first checkpoint.
    pub(crate) fn open(folder: &Path) -> Result<Self, StorageError> {
        let backups = Self { folder: folder.to_owned() };
        remove_if_there(&backups.folder.join(STAGING))?;
        Ok(backups)
    }

    /// Returns the staging path, after removing anything left there.
    pub(crate) fn staging(&self) -> Result<PathBuf, StorageError> {
        fs::create_dir_all(&self.folder).map_err(|e| io_error("create", &self.folder, e))?;
        let path = self.folder.join(STAGING);
        remove_if_there(&path)?;
        Ok(path)
    }

    /// Turns a staged RocksDB checkpoint into a snapshot and lists its files. It verifies all the
    /// data, because the file hashes will be signed, and nothing checks the backup again before it
    /// is needed.
    pub(crate) fn seal(
        staging: &Path,
        mark: AppliedMark,
        before: Option<&SnapshotFolder>,
        cluster_id: &str,
    ) -> Result<Vec<BackupFile>, StorageError> {
        let sealed = seal(staging, mark, before, cluster_id)?;
        if let Some(why) = sealed.unreadable()? {
            return Err(StorageError::Corrupt { what: staging.display().to_string(), why });
        }
        let (length_bytes, sha256) = sync_and_hash(&staging.join(MANIFEST))?;
        let name = MANIFEST.to_owned();
        let manifest = BackupFile { name, length_bytes, sha256: sha256.to_vec().into() };
        let others = sealed.files.into_iter().map(|file| BackupFile {
            name: file.name,
            length_bytes: file.length_bytes,
            sha256: file.sha256,
        });
        Ok(std::iter::once(manifest).chain(others).collect())
    }

    /// Writes the signed manifest and moves the staged checkpoint to the folder for `id`.
    pub(crate) fn keep(
        &self,
        staging: &Path,
        id: &str,
        manifest: &SignedDocument,
    ) -> Result<(), StorageError> {
        write_durably(&staging.join(BACKUP_MANIFEST), &manifest.encode_to_vec())?;
        sync_folder(staging)?;
        let target = self.path(id);
        fs::rename(staging, &target).map_err(|e| io_error("rename", staging, e))?;
        sync_folder(&self.folder)
    }

    /// Returns every retained RocksDB checkpoint with its manifest. Checkpoints whose manifest is
    /// unreadable are removed.
    pub(crate) fn kept(&self) -> Result<Vec<(String, SignedDocument)>, StorageError> {
        let listing = match fs::read_dir(&self.folder) {
            Err(e) if e.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
            listing => listing.map_err(|e| io_error("list", &self.folder, e))?,
        };
        let mut kept = Vec::new();
        for item in listing {
            let item = item.map_err(|e| io_error("list", &self.folder, e))?;
            let id = item.file_name().to_string_lossy().into_owned();
            let bytes = fs::read(item.path().join(BACKUP_MANIFEST)).unwrap_or_default();
            match SignedDocument::decode(&bytes[..]) {
                Ok(document) if !bytes.is_empty() => kept.push((id, document)),
                _ => self.release(&id)?,
            }
        }
        Ok(kept)
    }

    /// Returns the folder of the checkpoint with this id.
    pub(crate) fn path(&self, id: &str) -> PathBuf {
        self.folder.join(id)
    }

    /// Removes a checkpoint, if it exists. The manifest is removed first, so that an interruption
    /// cannot leave a backup with missing files.
    pub(crate) fn release(&self, id: &str) -> Result<(), StorageError> {
        let path = self.path(id);
        let manifest = path.join(BACKUP_MANIFEST);
        match fs::remove_file(&manifest) {
            Ok(()) => sync_folder(&path)?,
            Err(e) if e.kind() == ErrorKind::NotFound => {}
            Err(e) => return Err(io_error("remove", &manifest, e)),
        }
        remove_if_there(&path)
    }
}

/// Removes a folder with its content, unless it does not exist.
pub(super) fn remove_if_there(path: &Path) -> Result<(), StorageError> {
    match fs::remove_dir_all(path) {
        Err(e) if e.kind() != ErrorKind::NotFound => Err(io_error("remove", path, e)),
        _ => Ok(()),
    }
}
