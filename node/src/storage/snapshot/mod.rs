//! Snapshot folders: a RocksDB checkpoint of the ledger's records with a
//! manifest, made durable in a staging folder and then renamed into place.

pub(super) mod arriving;
pub(super) mod arriving_file;

use std::fs::{self, File};
use std::io::{Read as _, Write as _};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;
use prost::Message as _;
use registry_ledger::Sha256;
use registry_proto::storage::{AppliedMark, SnapshotFile, SnapshotManifest};

use super::ledger::records::{check_format, read_through};
use super::snapshot::arriving::{Arrivals, is_half_arrived};
use super::{StorageError, direct_io, io_error, sync_folder};

pub(crate) const MANIFEST: &str = "snapshot.manifest";
pub(super) const STAGING: &str = "staging-";
/// Format version of the manifest.
pub(crate) const FORMAT: u32 = 1;
/// A file of at least this size is hashed with direct I/O. Large tables are not in the page cache,
/// and reading them through it would take nearly as much CPU time as hashing them.
pub(super) const DIRECT_READ_BYTES: u64 = 4 << 20;

/// One complete snapshot on this node's disk.
#[derive(Clone, Debug)]
pub(crate) struct SnapshotFolder {
    pub(crate) path: PathBuf,
    pub(crate) mark: AppliedMark,
    pub(crate) files: Vec<SnapshotFile>,
}

/// The folder that holds this node's snapshots; only the newest is kept.
#[derive(Clone, Debug)]
pub(crate) struct SnapshotStore {
    folder: PathBuf,
    /// Serialises access to the folder, because this node may publish its own snapshot while a
    /// snapshot from the leader arrives.
    order: Arc<Mutex<()>>,
    /// Whether the folder has had a snapshot. The log may since have been purged up to that snapshot.
    was_filled: Arc<AtomicBool>,
    /// The snapshot transfers from other nodes.
    pub(super) arrivals: Arc<Mutex<Arrivals>>,
    /// The cluster id that each manifest records. If it is empty, no cluster check is made.
    pub(super) cluster_id: Arc<str>,
}

impl SnapshotStore {
    /// Opens the folder and removes the staging folders of an interrupted run, except resumable
    /// transfers.
    pub(crate) fn open(folder: &Path) -> Result<Self, StorageError> {
        fs::create_dir_all(folder).map_err(|e| io_error("create", folder, e))?;
        let snapshots = Self {
            folder: folder.to_owned(),
            order: Arc::default(),
            was_filled: Arc::default(),
            arrivals: Arc::default(),
            cluster_id: Arc::default(),
        };
        snapshots.keep_half_arrived()?;
        for name in snapshots.names()? {
            if name.starts_with(STAGING) && !is_half_arrived(&name) {
                let path = folder.join(&name);
                fs::remove_dir_all(&path).map_err(|e| io_error("remove", &path, e))?;
            }
        }
        snapshots.free_space_if_full()?;
        Ok(snapshots)
    }

    /// Restricts the store to the snapshots of one cluster.
    pub(crate) fn of_cluster(self, cluster_id: &str) -> Self {
        Self { cluster_id: cluster_id.into(), ..self }
    }

    pub(super) fn folder(&self) -> &Path {
        &self.folder
    }

    pub(super) fn names(&self) -> Result<Vec<String>, StorageError> {
        let mut names = Vec::new();
        let listing = fs::read_dir(&self.folder).map_err(|e| io_error("list", &self.folder, e))?;
        for item in listing {
            let item = item.map_err(|e| io_error("list", &self.folder, e))?;
            names.push(item.file_name().to_string_lossy().into_owned());
        }
        names.sort();
        Ok(names)
    }

    /// Returns the newest complete snapshot.
    pub(crate) fn latest(&self) -> Result<Option<SnapshotFolder>, StorageError> {
        let _order = self.order.lock();
        self.latest_path()?.map(|path| read_manifest(&path)).transpose()
    }

    /// Returns the folder of the newest complete snapshot, without reading its manifest. Fails if
    /// somebody has deleted that snapshot.
    pub(crate) fn latest_path(&self) -> Result<Option<PathBuf>, StorageError> {
        let was_filled = self.was_filled.load(Ordering::Acquire);
        let newest = self.names()?.into_iter().rfind(|name| !name.starts_with(STAGING));
        if was_filled && newest.is_none() {
            return Err(io_error("list", &self.folder, std::io::ErrorKind::NotFound.into()));
        }
        self.was_filled.fetch_or(newest.is_some(), Ordering::Release);
        Ok(newest.map(|name| self.folder.join(name)))
    }

    /// Returns the staging path for `purpose`, after removing anything that was left there. Callers
    /// with different purposes get different paths.
    pub(crate) fn staging(&self, purpose: &str) -> Result<PathBuf, StorageError> {
        let path = self.folder.join(format!("{STAGING}{purpose}"));
        match fs::remove_dir_all(&path) {
            Ok(()) => {}
            Err(e) if e.kind() == std::io::ErrorKind::NotFound => {}
            Err(e) => return Err(io_error("remove", &path, e)),
        }
        Ok(path)
    }

    /// Publishes the checkpoint in `staging`: writes its manifest, syncs and renames it, and
    /// removes older snapshots.
    pub(crate) fn publish(
        &self,
        staging: &Path,
        mark: AppliedMark,
    ) -> Result<SnapshotFolder, StorageError> {
        // An unreadable previous snapshot must not block the new one.
        let before = self.latest().ok().flatten();
        seal(staging, mark, before.as_ref(), &self.cluster_id)?;
        self.keep(staging)
    }

    /// Moves a complete snapshot to its final name and removes older snapshots.
    ///
    /// A snapshot that is installed again after a crash already has its final name, and is not
    /// moved.
    pub(crate) fn keep(&self, staging: &Path) -> Result<SnapshotFolder, StorageError> {
        let kept = self.put(staging)?;
        self.forget_arrivals_up_to(kept.mark.last_applied.unwrap_or_default().index)?;
        Ok(kept)
    }

    fn put(&self, staging: &Path) -> Result<SnapshotFolder, StorageError> {
        let _order = self.order.lock();
        let staged = read_manifest(staging)?;
        let last = staged.mark.last_applied.unwrap_or_default();
        let name = format!("{:020}-{:010}", last.index, last.leader_id.unwrap_or_default().term);
        let target = self.folder.join(&name);
        if staging == target {
            return Ok(staged);
        }
        if target.exists() {
            // Move the existing snapshot of that name away instead of deleting it in place, so that
            // a crash never leaves a partial snapshot under a final name.
            let replaced = self.staging("replaced")?;
            fs::rename(&target, &replaced).map_err(|e| io_error("rename", &target, e))?;
        }
        fs::rename(staging, &target).map_err(|e| io_error("rename", staging, e))?;
        sync_folder(&self.folder)?;
        for old in self.names()? {
            if old < name && !old.starts_with(STAGING) {
                let path = self.folder.join(&old);
                fs::remove_dir_all(&path).map_err(|e| io_error("remove", &path, e))?;
            }
        }
        self.staging("replaced")?;
        read_manifest(&target)
    }

    /// Removes a received snapshot after the attempt to install it. If the snapshot was installed,
    /// it has already been moved away, and this does nothing.
    pub(crate) fn discard(&self, arrived: &Path) {
        if arrived.parent() == Some(&self.folder)
            && let Err(error) = fs::remove_dir_all(arrived)
            && error.kind() != std::io::ErrorKind::NotFound
        {
            tracing::warn!(%error, path = %arrived.display(), "snapshot could not be removed");
        }
    }
}

/// Turns a RocksDB checkpoint into a snapshot in place, by writing a manifest and syncing. Tables
/// that it shares with the previous snapshot `before` are not hashed again.
pub(super) fn seal(
    folder: &Path,
    mark: AppliedMark,
    before: Option<&SnapshotFolder>,
    cluster_id: &str,
) -> Result<SnapshotFolder, StorageError> {
    let mut files = Vec::new();
    let listing = fs::read_dir(folder).map_err(|e| io_error("list", folder, e))?;
    for item in listing {
        let item = item.map_err(|e| io_error("list", folder, e))?;
        let name = item.file_name().to_string_lossy().into_owned();
        if name == MANIFEST {
            continue;
        }
        if let Some(known) = before.and_then(|before| before.same_table(&item)) {
            files.push(known.clone());
            continue;
        }
        let (length_bytes, sha256) = sync_and_hash(&item.path())?;
        files.push(SnapshotFile { name, length_bytes, sha256: sha256.to_vec().into() });
    }
    files.sort_by(|a, b| a.name.cmp(&b.name));
    let cluster_id = cluster_id.to_owned();
    let manifest = SnapshotManifest { format: FORMAT, mark: Some(mark), files, cluster_id };
    write_durably(&folder.join(MANIFEST), &manifest.encode_to_vec())?;
    sync_folder(folder)?;
    read_manifest(folder)
}

/// Creates a file with the given content and syncs it.
pub(super) fn write_durably(path: &Path, bytes: &[u8]) -> Result<(), StorageError> {
    File::create(path)
        .and_then(|mut file| {
            file.write_all(bytes)?;
            file.sync_all()
        })
        .map_err(|e| io_error("write", path, e))
}

impl SnapshotFolder {
    /// If `item` is a hard link to one of this snapshot's table files, returns the file's manifest
    /// entry.
    ///
    /// RocksDB never changes a table file, so the file need not be synced or hashed again. Any
    /// later corruption on disk is detected by the node that receives the snapshot.
    fn same_table(&self, item: &fs::DirEntry) -> Option<&SnapshotFile> {
        let name = item.file_name();
        let is_table = Path::new(&name).extension().is_some_and(|extension| extension == "sst");
        let table = self.files.iter().find(|file| is_table && name == file.name.as_str())?;
        let (here, there) = (fs::metadata(self.path.join(&name)).ok()?, item.metadata().ok()?);
        let same = |here: &fs::Metadata, there: &fs::Metadata| {
            (here.dev(), here.ino()) == (there.dev(), there.ino())
        };
        (same(&here, &there) && there.len() == table.length_bytes).then_some(table)
    }

    /// Returns the name of the first file that does not match the manifest.
    pub(crate) fn first_damaged(&self) -> Result<Option<String>, StorageError> {
        for file in &self.files {
            let (length_bytes, sha256) = sync_and_hash(&self.path.join(&file.name))?;
            if length_bytes != file.length_bytes || sha256[..] != file.sha256[..] {
                return Ok(Some(file.name.clone()));
            }
        }
        Ok(None)
    }

    /// Returns why the snapshot's records are unreadable, if they are. The hashes cannot show this,
    /// because a table may have been corrupted before it was hashed.
    pub(crate) fn unreadable(&self) -> Result<Option<String>, StorageError> {
        let why = match read_through(&self.path) {
            Err(StorageError::Corrupt { why, .. }) => why,
            read => return read.map(|()| None),
        };
        // RocksDB also reports a missing table as corruption. That happens when a newer snapshot
        // has replaced this snapshot, so check that all files still exist.
        for file in &self.files {
            let path = self.path.join(&file.name);
            fs::metadata(&path).map_err(|e| io_error("get the metadata of", &path, e))?;
        }
        Ok(Some(why))
    }

    /// Opens the snapshot in `folder` and verifies every file against the manifest, without writing
    /// anything.
    pub(crate) fn look(folder: &Path) -> Result<Self, StorageError> {
        let snapshot = read_manifest(folder)?;
        for file in &snapshot.files {
            let path = folder.join(&file.name);
            let opened = File::open(&path).map_err(|e| io_error("open", &path, e))?;
            let (length_bytes, sha256) = hash(opened, &path)?;
            if length_bytes != file.length_bytes || sha256[..] != file.sha256[..] {
                let why = "the file does not match the snapshot's manifest".to_owned();
                return Err(StorageError::Corrupt { what: path.display().to_string(), why });
            }
        }
        Ok(snapshot)
    }

    /// Returns the encoded manifest, which identifies this snapshot and has the hashes of its
    /// files.
    pub(crate) fn manifest(&self) -> Result<Vec<u8>, StorageError> {
        let path = self.path.join(MANIFEST);
        fs::read(&path).map_err(|e| io_error("read", &path, e))
    }
}

pub(crate) fn read_manifest(folder: &Path) -> Result<SnapshotFolder, StorageError> {
    let path = folder.join(MANIFEST);
    let bytes = fs::read(&path).map_err(|e| io_error("read", &path, e))?;
    let manifest = decode_manifest(&bytes, &path.display().to_string())?;
    let mark = manifest.mark.unwrap_or_default();
    Ok(SnapshotFolder { path: folder.to_owned(), mark, files: manifest.files })
}

/// Decodes a snapshot's manifest. It must name the last applied log entry, and use formats that
/// this release can read.
pub(super) fn decode_manifest(bytes: &[u8], what: &str) -> Result<SnapshotManifest, StorageError> {
    let corrupt = |why: String| StorageError::Corrupt { what: what.to_owned(), why };
    let manifest = SnapshotManifest::decode(bytes).map_err(|e| corrupt(e.to_string()))?;
    if manifest.format != FORMAT {
        return Err(StorageError::OtherFormat {
            what: what.to_owned(),
            found: manifest.format.to_string(),
            reads: FORMAT,
        });
    }
    let mark = manifest
        .mark
        .as_ref()
        .ok_or_else(|| corrupt("the last applied log entry is not recorded".into()))?;
    check_format(mark, "a snapshot of the ledger")?;
    Ok(manifest)
}

pub(super) fn sync_and_hash(path: &Path) -> Result<(u64, [u8; 32]), StorageError> {
    let file = File::open(path).map_err(|e| io_error("open", path, e))?;
    file.sync_all().map_err(|e| io_error("sync", path, e))?;
    if file.metadata().is_ok_and(|file| file.len() >= DIRECT_READ_BYTES) {
        let mut hash = Sha256::new();
        // If the direct read fails, the ordinary read either succeeds or reports the error.
        if let Ok(length) = direct_io::read_all(path, |piece| hash.update(piece)) {
            return Ok((length, hash.finalize()));
        }
    }
    hash(file, path)
}

pub(crate) fn hash(mut file: File, path: &Path) -> Result<(u64, [u8; 32]), StorageError> {
    let mut hash = Sha256::new();
    let mut length = 0;
    let mut buffer = vec![0; 1 << 20];
    loop {
        let read = file.read(&mut buffer).map_err(|e| io_error("read", path, e))?;
        if read == 0 {
            return Ok((length, hash.finalize()));
        }
        length += read as u64;
        hash.update(&buffer[..read]);
    }
}
