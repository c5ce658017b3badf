//! Locks, protects and wipes the data directory, and chooses where to create related directories,
//! such as the copy that a recovery makes.
//!
//! The directory may be a mount point under a read-only parent, so nothing here renames or removes
//! the directory itself.

use std::ffi::OsStr;
use std::fs::{self, DirEntry, File, Permissions, TryLockError};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};

use registry_core::backup::is_stray;
use rustix::fs::{Access, AtFlags, CWD, StatxAttributes, StatxFlags, access, statvfs, statx};

use super::recovery::epoch::{LATER, OWN};
use super::{StorageError, io_error, sync_folder};

/// Name prefix of the copy of the data directory that a recovery makes. The number of the recovery
/// epoch is appended.
pub(super) const RECOVERY_COPY: &str = "before-epoch-";
/// Name of the directory in which a restore assembles its result.
pub(crate) const RESTORING: &str = "restoring";

/// Keeps other processes out of the data directory until it is dropped.
#[derive(Debug)]
pub(crate) struct DataDirLock {
    _directory: File,
}

/// Creates the data directory if it is missing, closes it to other users, and locks it.
///
/// RocksDB has locks of its own, but a starting node removes unfinished snapshots before it
/// opens a database, and those snapshots may belong to a running node.
pub(crate) fn lock(data_dir: &Path) -> Result<DataDirLock, StorageError> {
    fs::create_dir_all(data_dir).map_err(|e| io_error("create", data_dir, e))?;
    make_private(data_dir)?;
    let directory = File::open(data_dir).map_err(|e| io_error("open", data_dir, e))?;
    match directory.try_lock() {
        Err(TryLockError::WouldBlock) => Err(StorageError::InUse(data_dir.to_owned())),
        // Some network file systems cannot lock a directory. RocksDB's locks still apply there.
        Ok(()) | Err(TryLockError::Error(_)) => Ok(DataDirLock { _directory: directory }),
    }
}

/// Closes the data directory, and the copies that recoveries made beside it, to all other users.
pub(crate) fn make_private(data_dir: &Path) -> Result<(), StorageError> {
    let data_dir = fs::canonicalize(data_dir).map_err(|e| io_error("follow", data_dir, e))?;
    if close(&data_dir).is_err() {
        // The root of a container's volume can belong to another user. Closing each entry is as
        // good, because the program's umask keeps new entries private.
        for entry in entries(&data_dir)?.iter().filter(|entry| !is_stray(&entry.file_name())) {
            close(&entry.path()).map_err(|e| io_error("set the mode of", &entry.path(), e))?;
        }
    }
    for path in recovery_copies(&data_dir) {
        if let Err(error) = close(&path) {
            tracing::warn!(%error, path = %path.display(), "cannot make a recovery's copy private");
        }
    }
    Ok(())
}

/// Lists the copies that recoveries have made beside the data directory or in it.
pub(crate) fn recovery_copies(data_dir: &Path) -> Vec<PathBuf> {
    let mut copies = Vec::new();
    for prefix in [data_dir.with_added_extension(RECOVERY_COPY), data_dir.join(RECOVERY_COPY)] {
        let listed = prefix.parent().into_iter().flat_map(fs::read_dir).flatten().flatten();
        let prefix = prefix.as_os_str().as_encoded_bytes();
        // A rehearsal's folder ends with a word instead of an epoch.
        copies.extend(listed.map(|entry| entry.path()).filter(|path| {
            let epoch = path.as_os_str().as_encoded_bytes().strip_prefix(prefix);
            epoch.and_then(<[u8]>::first).is_some_and(u8::is_ascii_digit)
        }));
    }
    copies.sort();
    copies
}

/// Removes the permissions of the group and of all other users.
fn close(path: &Path) -> io::Result<()> {
    match fs::metadata(path)?.mode() {
        mode if mode & 0o077 == 0 => Ok(()),
        mode => fs::set_permissions(path, Permissions::from_mode(mode & 0o700)),
    }
}

/// Returns whether a node holds the lock of the data directory. A node that starts during this call
/// could find the directory locked.
pub(crate) fn is_locked(data_dir: &Path) -> bool {
    File::open(data_dir)
        .is_ok_and(|directory| matches!(directory.try_lock_shared(), Err(TryLockError::WouldBlock)))
}

/// Lists the files and directories that hold the node's own data. It skips the copies that
/// recoveries made, and entries that the system adds, such as `lost+found`, which only root can
/// read.
pub(crate) fn own_entries(data_dir: &Path) -> Result<Vec<DirEntry>, StorageError> {
    let is_own = |name: &OsStr| {
        !is_stray(name) && !name.as_encoded_bytes().starts_with(RECOVERY_COPY.as_bytes())
    };
    let mut found = entries(data_dir)?;
    found.retain(|entry| is_own(&entry.file_name()));
    Ok(found)
}

/// Lists every entry of a directory.
pub(crate) fn entries(directory: &Path) -> Result<Vec<DirEntry>, StorageError> {
    fs::read_dir(directory).and_then(Iterator::collect).map_err(|e| io_error("list", directory, e))
}

/// Removes the node's data. The directory itself and any recovery copies stay.
pub(crate) fn wipe(data_dir: &Path) -> Result<(), StorageError> {
    wipe_with(data_dir, remove_if_present)
}

/// Removes the files of the recovery epochs last. They keep a superseded node from serving its old
/// data, which must still hold if the wipe is interrupted.
fn wipe_with(
    data_dir: &Path,
    mut remove: impl FnMut(&Path) -> Result<(), StorageError>,
) -> Result<(), StorageError> {
    for entry in own_entries(data_dir)? {
        if entry.file_name() != OWN && entry.file_name() != LATER {
            remove(&entry.path())?;
        }
    }
    for name in [OWN, LATER] {
        sync_folder(data_dir)?;
        remove(&data_dir.join(name))?;
    }
    sync_folder(data_dir)
}

/// Removes a file or a directory tree.
pub(crate) fn remove_if_present(path: &Path) -> Result<(), StorageError> {
    let removed = fs::symlink_metadata(path).and_then(|found| match found.is_dir() {
        true => fs::remove_dir_all(path),
        false => fs::remove_file(path),
    });
    match removed {
        Err(e) if e.kind() != ErrorKind::NotFound => Err(io_error("remove", path, e)),
        _ => Ok(()),
    }
}

/// Returns the path for a directory that must be on the same mount as the data, because files
/// are hard-linked or renamed between the two.
///
/// That is `data.NAME` in the parent directory where possible. It is `data/NAME` if the data
/// directory is a mount point or its parent is not writable.
pub(crate) fn companion(data_dir: &Path, name: &str) -> Result<PathBuf, StorageError> {
    let (Some(parent), Some(own_name)) = (data_dir.parent(), data_dir.file_name()) else {
        return Ok(data_dir.join(name));
    };
    let is_confined = || Ok(is_mount_point(data_dir)? || access(parent, Access::WRITE_OK).is_err());
    if data_dir.exists() && is_confined().map_err(|e| io_error("inspect", data_dir, e))? {
        return Ok(data_dir.join(name));
    }
    let mut sibling = own_name.to_owned();
    sibling.push(format!(".{name}"));
    Ok(parent.join(sibling))
}

/// Returns whether the directory is a mount point or a subvolume.
fn is_mount_point(directory: &Path) -> io::Result<bool> {
    let device = |path: &Path| fs::metadata(path).map(|found| found.dev());
    // Comparing devices misses a bind mount within one file system, so also ask `statx`. Kernels
    // before 5.8 do not report mount roots there.
    let is_mount_root = statx(CWD, directory, AtFlags::empty(), StatxFlags::empty())
        .is_ok_and(|found| found.stx_attributes.contains(StatxAttributes::MOUNT_ROOT));
    Ok(is_mount_root || device(directory)? != device(&directory.join(".."))?)
}

/// Returns the bytes that an unprivileged process may still write to the directory's disk.
pub(crate) fn free_bytes(directory: &Path) -> Result<u64, StorageError> {
    let disk = statvfs(directory).map_err(|e| io_error("inspect", directory, e.into()))?;
    Ok(disk.f_bavail.saturating_mul(disk.f_frsize))
}

/// Refuses a data directory that contains an interrupted restore. Only a part of the restored
/// files may have been moved into place.
pub(crate) fn check_no_unfinished_restore(data_dir: &Path) -> Result<(), StorageError> {
    match data_dir.join(RESTORING).exists() {
        true => Err(StorageError::UnfinishedRestore(data_dir.to_owned())),
        false => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_locked_directory_refuses_a_second_lock_until_it_is_released() {
        let home = tempfile::tempdir().expect("a directory");
        let data = home.path().join("data");
        let held = lock(&data).expect("the first lock");
        assert!(matches!(lock(&data), Err(StorageError::InUse(_))));
        drop(held);
        lock(&data).expect("released");
    }

    #[test]
    fn an_existing_directory_and_its_recovery_copies_become_private() {
        let home = tempfile::tempdir().expect("a directory");
        let paths = ["data", "data.before-epoch-1", "data.notes"].map(|it| home.path().join(it));
        for path in &paths {
            fs::create_dir(path).expect("created");
            fs::set_permissions(path, Permissions::from_mode(0o755)).expect("opened");
        }
        lock(&paths[0]).expect("locked");
        let modes = paths.map(|path| fs::metadata(path).expect("there").mode() & 0o777);
        assert_eq!(modes, [0o700, 0o700, 0o755]);
    }

    #[test]
    fn a_wipe_keeps_the_directory_its_recovery_copies_and_lost_and_found() {
        let home = tempfile::tempdir().expect("a directory");
        let data = home.path();
        for directory in ["log/inner", "before-epoch-1/log", "lost+found"] {
            fs::create_dir_all(data.join(directory)).expect("created");
        }
        fs::write(data.join("storage.id"), "id").expect("written");
        wipe(data).expect("wiped");
        let mut left: Vec<_> =
            entries(data).expect("listed").iter().map(DirEntry::file_name).collect();
        left.sort();
        assert_eq!(left, ["before-epoch-1", "lost+found"]);
    }

    #[test]
    fn an_interrupted_wipe_leaves_the_node_superseded() {
        let names = ["a", LATER, "log", OWN, "state", "storage.id", "z"];
        for removals in 0..=names.len() {
            let home = tempfile::tempdir().expect("a directory");
            let data = home.path();
            for name in names {
                fs::write(data.join(name), name).expect("written");
            }
            let mut allowed = 0..removals;
            let wiped = wipe_with(data, |path| match allowed.next() {
                Some(_) => remove_if_present(path),
                None => Err(io_error("remove", path, ErrorKind::Interrupted.into())),
            });
            assert_eq!(entries(data).expect("listed").len(), names.len() - removals);
            assert_eq!(data.join(LATER).exists(), wiped.is_err(), "after {removals} removals");
        }
    }

    #[test]
    fn a_companion_is_a_sibling_unless_the_directory_is_a_mount_point() {
        let home = tempfile::tempdir().expect("a directory");
        let data = home.path().join("data");
        let sibling = home.path().join("data.copy");
        assert_eq!(companion(&data, "copy").expect("missing directory"), sibling);
        fs::create_dir(&data).expect("created");
        assert_eq!(companion(&data, "copy").expect("plain directory"), sibling);
        // Something is mounted on /proc on every Linux.
        assert_eq!(companion(Path::new("/proc"), "copy").expect("mount"), Path::new("/proc/copy"));
    }
}
