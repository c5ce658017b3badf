//! Downloads a backup into a staging folder next to the target, and renames it when it is complete.
//! An interrupted download can be resumed.

#[cfg(unix)]
use std::fs::Permissions;
use std::fs::{self, File};
use std::io::{Seek as _, Write as _};
#[cfg(unix)]
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use prost::Message as _;
use registry_proto::registry::{BackupFile, BackupManifest, SignedDocument};

use registry_core::backup::{
    BACKUP_MANIFEST, BackupError, create_private_folder, decode_manifest, failed, is_stray, lock,
    parent, private_file, signer_of, sync_folder, verify_file,
};

use super::calls::BackupClient;
use super::fetch::FileChunks;
use super::throttle::Throttle;
use registry_core::ids::is_valid_request_id;
use registry_core::signed::PeerAuthority;

/// The file that stores the backup id of an unfinished download.
const ID_FILE: &str = "backup.id";
/// Free space that must remain on the disk after the download.
const SPARE_BYTES: u64 = 64 << 20;

/// Options for downloading a backup.
#[derive(Clone, Debug)]
pub struct CreateOptions {
    /// The folder to create. It must not exist.
    pub out: PathBuf,
    /// Download rate limit in bytes per second.
    pub limit_bytes_per_s: u64,
    /// The peer CA against which the manifest's signature is verified. With `None`, the signature
    /// is not checked.
    pub authority: Option<PeerAuthority>,
}

/// A complete backup.
#[derive(Clone, Debug)]
pub struct CreatedBackup {
    /// The backup's manifest.
    pub manifest: BackupManifest,
    /// Total size in bytes of all files except the manifest.
    pub bytes: u64,
    /// Bytes that an earlier attempt had fetched.
    pub resumed_bytes: u64,
}

/// Downloads a backup from the node at `endpoint`.
///
/// # Errors
/// Fails in any of these cases:
///
/// - The node rejects the request, or is unreachable for longer than the call timeout.
/// - The disk does not have enough free space.
/// - A file does not match the signed manifest.
///
/// The partial download stays in `<out>.partial`. Call this function again to resume it.
pub async fn create(
    client: &BackupClient,
    endpoint: &str,
    options: &CreateOptions,
    on_progress: impl FnMut(u64, u64) + Send,
) -> Result<CreatedBackup, BackupError> {
    let options = &CreateOptions { out: without_slash(&options.out), ..options.clone() };
    // Use `symlink_metadata`, so that a dangling symbolic link also counts as an existing target.
    if options.out.symlink_metadata().is_ok() {
        return Err(BackupError::Exists(options.out.clone()));
    }
    let staging = Staging::open(&options.out)?;
    match staging.fill(client, endpoint, options, on_progress).await {
        Ok(created) => Ok(created),
        Err(error) => {
            staging.remove_if_unused();
            Err(error)
        }
    }
}

/// Removes a trailing slash. Otherwise the `.partial` folder would be created inside the target,
/// and could not be renamed to it.
fn without_slash(path: &Path) -> PathBuf {
    path.components().collect()
}

struct Staging {
    folder: PathBuf,
    backup_id: String,
    /// Prevents another command from using the folder.
    _lock: File,
}

impl Staging {
    fn open(out: &Path) -> Result<Self, BackupError> {
        let mut name = out.to_path_buf().into_os_string();
        name.push(".partial");
        let folder = PathBuf::from(name);
        create_private_folder(&folder).map_err(failed("create", &folder))?;
        let lock = lock(&folder)?;
        // An older release may have started this download in a folder that everybody can read.
        #[cfg(unix)]
        if let Err(error) = fs::set_permissions(&folder, Permissions::from_mode(0o700)) {
            tracing::warn!(%error, folder = %folder.display(), "cannot set the folder's mode");
        }
        let path = folder.join(ID_FILE);
        let backup_id = match fs::read_to_string(&path) {
            Ok(id) if is_valid_request_id(&id) => id,
            Err(e) if e.kind() != std::io::ErrorKind::NotFound => {
                return Err(failed("read", &path)(e));
            }
            // The backup id file does not exist yet, or a power failure truncated it.
            _ => {
                let id = crate::new_request_id()?;
                private_file()
                    .truncate(true)
                    .open(&path)
                    .and_then(|mut file| {
                        file.write_all(id.as_bytes())?;
                        file.sync_all()
                    })
                    .map_err(failed("write", &path))?;
                sync_folder(&folder)?;
                id
            }
        };
        Ok(Self { folder, backup_id, _lock: lock })
    }

    /// Removes the staging folder if nothing was downloaded.
    fn remove_if_unused(&self) {
        let others = fs::read_dir(&self.folder)
            .map(|items| items.flatten().filter(|item| item.file_name() != ID_FILE).count());
        if others.is_ok_and(|others| others == 0)
            && let Err(error) = fs::remove_dir_all(&self.folder)
        {
            tracing::debug!(%error, folder = %self.folder.display(), "left behind");
        }
    }

    async fn fill(
        &self,
        client: &BackupClient,
        endpoint: &str,
        options: &CreateOptions,
        on_progress: impl FnMut(u64, u64) + Send,
    ) -> Result<CreatedBackup, BackupError> {
        let document = client.begin(endpoint, &self.backup_id).await?;
        let (manifest, resumed_bytes) = match self.prepare(&document, options) {
            Ok(prepared) => prepared,
            Err(refused) => {
                client.end(endpoint, &self.backup_id, true).await;
                return Err(refused);
            }
        };
        let bytes = manifest.files.iter().map(|file| file.length_bytes).sum::<u64>();
        let mut download = Download {
            staging: self,
            client,
            endpoint,
            throttle: Throttle::new(options.limit_bytes_per_s),
            done: 0,
            total: bytes,
            on_progress,
        };
        for file in &manifest.files {
            download.file(file).await?;
        }
        self.complete(&document, &options.out)?;
        client.end(endpoint, &self.backup_id, false).await;
        Ok(CreatedBackup { manifest, bytes, resumed_bytes })
    }

    /// Validates the manifest and checks the disk space. Returns the manifest and the number of
    /// bytes already downloaded.
    fn prepare(
        &self,
        document: &SignedDocument,
        options: &CreateOptions,
    ) -> Result<(BackupManifest, u64), BackupError> {
        let path = self.folder.join(BACKUP_MANIFEST);
        let manifest = decode_manifest(document, &path)?;
        if let Some(authority) = &options.authority {
            signer_of(&manifest, document, authority, &path)?;
        }
        self.remove_others(&manifest)?;
        let bytes = manifest.files.iter().map(|file| file.length_bytes).sum::<u64>();
        let resumed_bytes = manifest.files.iter().map(|file| self.present(file)).sum::<u64>();
        self.enough_space(bytes.saturating_sub(resumed_bytes))?;
        Ok((manifest, resumed_bytes))
    }

    /// Removes files left by an earlier download that are not in this manifest.
    fn remove_others(&self, manifest: &BackupManifest) -> Result<(), BackupError> {
        for item in fs::read_dir(&self.folder).map_err(failed("list", &self.folder))? {
            let item = item.map_err(failed("list", &self.folder))?;
            let name = item.file_name();
            let known = manifest.files.iter().any(|file| name == file.name.as_str());
            if !known && name != ID_FILE && !is_stray(&name) {
                fs::remove_file(item.path()).map_err(failed("remove", &item.path()))?;
            }
        }
        Ok(())
    }

    /// Returns how many bytes of a file are already downloaded.
    fn present(&self, file: &BackupFile) -> u64 {
        let length = fs::metadata(self.folder.join(&file.name)).map_or(0, |found| found.len());
        length.min(file.length_bytes)
    }

    fn enough_space(&self, needed_bytes: u64) -> Result<(), BackupError> {
        let free_bytes =
            free_bytes(&self.folder).map_err(failed("check the free space of", &self.folder))?;
        fits(&self.folder, needed_bytes, free_bytes)
    }

    /// Makes the backup durable, then renames its folder to `out`.
    fn complete(&self, document: &SignedDocument, out: &Path) -> Result<(), BackupError> {
        let path = self.folder.join(BACKUP_MANIFEST);
        private_file()
            .truncate(true)
            .open(&path)
            .and_then(|mut file| {
                file.write_all(&document.encode_to_vec())?;
                file.sync_all()
            })
            .map_err(failed("write", &path))?;
        let id = self.folder.join(ID_FILE);
        fs::remove_file(&id).map_err(failed("remove", &id))?;
        sync_folder(&self.folder)?;
        if out.exists() {
            return Err(BackupError::Exists(out.to_owned()));
        }
        fs::rename(&self.folder, out).map_err(failed("rename", &self.folder))?;
        sync_folder(parent(out))
    }
}

#[cfg(unix)]
fn free_bytes(folder: &Path) -> std::io::Result<u64> {
    let disk = rustix::fs::statvfs(folder)?;
    Ok(disk.f_bavail.saturating_mul(disk.f_frsize))
}

/// Always fails, because backups are not supported on Windows.
#[cfg(windows)]
fn free_bytes(_folder: &Path) -> std::io::Result<u64> {
    Err(std::io::ErrorKind::Unsupported.into())
}

fn fits(path: &Path, needed_bytes: u64, free_bytes: u64) -> Result<(), BackupError> {
    let needed_bytes = needed_bytes.saturating_add(SPARE_BYTES);
    if free_bytes >= needed_bytes {
        return Ok(());
    }
    Err(BackupError::NoSpace { path: path.to_owned(), needed_bytes, free_bytes })
}

struct Download<'a, P> {
    staging: &'a Staging,
    client: &'a BackupClient,
    endpoint: &'a str,
    throttle: Throttle,
    done: u64,
    total: u64,
    on_progress: P,
}

impl<P: FnMut(u64, u64) + Send> Download<'_, P> {
    /// Downloads, syncs and verifies one file. A resumed file that fails verification may be from
    /// another backup, and is downloaded again from the start.
    async fn file(&mut self, file: &BackupFile) -> Result<(), BackupError> {
        let resumed = self.staging.present(file) > 0;
        let before = self.done;
        self.rest_of(file).await?;
        let verified = self.verified(file).await;
        if !resumed || verified.is_ok() {
            return verified;
        }
        let path = self.staging.folder.join(&file.name);
        fs::remove_file(&path).map_err(failed("remove", &path))?;
        self.done = before;
        self.rest_of(file).await?;
        self.verified(file).await
    }

    async fn verified(&self, file: &BackupFile) -> Result<(), BackupError> {
        let (folder, file) = (self.staging.folder.clone(), file.clone());
        let hashing = tokio::task::spawn_blocking(move || verify_file(&folder, &file, |_| {}));
        match hashing.await {
            Ok(verified) => verified,
            Err(panic) => std::panic::resume_unwind(panic.into_panic()),
        }
    }

    async fn rest_of(&mut self, file: &BackupFile) -> Result<(), BackupError> {
        let path = self.staging.folder.join(&file.name);
        let mut target = private_file().open(&path).map_err(failed("create", &path))?;
        let offset = self.staging.present(file);
        target.set_len(offset).map_err(failed("cut", &path))?;
        target.seek(std::io::SeekFrom::Start(offset)).map_err(failed("write", &path))?;
        self.progressed(offset);
        let backup_id = &self.staging.backup_id;
        let mut chunks = FileChunks::new(self.client, self.endpoint, backup_id, file, offset);
        while let Some(data) = chunks.next(&mut self.throttle).await? {
            target.write_all(&data).map_err(failed("write", &path))?;
            self.progressed(data.len() as u64);
        }
        target.sync_all().map_err(failed("sync", &path))
    }

    fn progressed(&mut self, bytes: u64) {
        self.done += bytes;
        (self.on_progress)(self.done, self.total);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unfinished_backup_keeps_its_id_unless_a_power_cut_took_it() {
        let folder = tempfile::tempdir().expect("a folder");
        let out = folder.path().join("backup");
        let id = || Staging::open(&out).expect("a folder of its own").backup_id;
        let first = id();
        assert_eq!(id(), first);
        fs::write(folder.path().join("backup.partial").join(ID_FILE), "").expect("emptied");
        let second = id();
        assert!(is_valid_request_id(&second) && second != first, "{second:?}");
        assert_eq!(id(), second);
    }

    #[test]
    fn a_resumed_download_becomes_private_and_tolerates_stray_folders() {
        let folder = tempfile::tempdir().expect("a folder");
        let partial = folder.path().join("backup.partial");
        fs::create_dir_all(partial.join("@eaDir")).expect("a folder");
        fs::set_permissions(&partial, Permissions::from_mode(0o755)).expect("changed");
        let staging = Staging::open(&folder.path().join("backup")).expect("opened");
        assert_eq!(fs::metadata(&partial).expect("there").permissions().mode() & 0o777, 0o700);
        staging.remove_others(&BackupManifest::default()).expect("the stray folder is skipped");
    }

    #[test]
    fn a_slash_at_the_end_changes_nothing() {
        let folder = tempfile::tempdir().expect("a folder");
        let typed = PathBuf::from(format!("{}/backup/", folder.path().display()));
        let staging = Staging::open(&without_slash(&typed)).expect("a folder of its own");
        assert_eq!(staging.folder, folder.path().join("backup.partial"));
        assert!(!typed.exists(), "it gets its name when it is whole");
    }

    #[test]
    fn a_full_disk_is_told_before_anything_is_fetched() {
        let path = Path::new("/backup");
        assert!(fits(path, 10, SPARE_BYTES + 10).is_ok());
        let refused = fits(path, 10, SPARE_BYTES + 9).expect_err("one byte short");
        assert_eq!(refused.reason(), "NO_SPACE");
        assert!(refused.to_string().contains("/backup has 67108873 bytes free"), "{refused}");
    }
}
