//! The copy of the data directory that a survivor makes before a recovery changes it.
//!
//! RocksDB's tables never change, so they are hard-linked. All other files are copied.

use std::fs::{self, DirEntry, File};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use rustix::fs::{Access, access};

use super::epoch;
use crate::storage::data_dir::{
    RECOVERY_COPY, companion, entries, free_bytes, own_entries, remove_if_present,
};
use crate::storage::snapshot::STAGING;
use crate::storage::{StorageError, io_error, repair, statement_index, sync_folder};

/// Space that must remain after the copy, so that the node can open its log again.
const RESERVED_BYTES: u64 = 128 << 20;

/// Copies the data directory and returns the path of the copy. The storage must be closed.
pub(in crate::storage) fn create(
    data_dir: &Path,
    recovery_epoch: u64,
) -> Result<PathBuf, StorageError> {
    let copy = companion(data_dir, &format!("{RECOVERY_COPY}{recovery_epoch}"))?;
    // If a plan is being replaced, only the first plan's copy is from before the epoch.
    if epoch::read(data_dir)?.is_some_and(|own| own.id.number == recovery_epoch) {
        return Ok(copy);
    }
    // An interrupted attempt may have left a copy. Removing it is safe, because that attempt
    // changed nothing else.
    remove_if_present(&copy)?;
    if let Err(error) = copy_entries(own_entries(data_dir)?, &copy) {
        // Remove the partial copy. If the disk is full, the node needs that space to start again.
        remove_if_present(&copy)?;
        return Err(error);
    }
    sync_folder(&copy.join(".."))?;
    Ok(copy)
}

/// Checks, while the node runs, that [`create`] would succeed: every file is readable, the
/// target can be written and synced, and the copy fits.
pub(crate) fn rehearse(data_dir: &Path) -> Result<(), StorageError> {
    // Run one rehearsal at a time. Concurrent requests would remove each other's trial directory.
    static REHEARSING: parking_lot::Mutex<()> = parking_lot::Mutex::new(());
    let _only_one = REHEARSING.lock();
    let trial = companion(data_dir, &format!("{RECOVERY_COPY}trial"))?;
    remove_if_present(&trial)?;
    fs::create_dir(&trial).map_err(|e| io_error("create", &trial, e))?;
    let can_link = fs::hard_link(data_dir.join("storage.id"), trial.join("link")).is_ok();
    let synced = sync_folder(&trial).and_then(|()| sync_folder(&trial.join("..")));
    remove_if_present(&trial)?;
    synced?;
    let copied_bytes = bytes_to_copy(own_entries(data_dir)?, can_link)?;
    check_space(data_dir, copied_bytes, free_bytes(data_dir)?)
}

/// Checks that the top-level entries of the data directory are readable. This is the part of
/// [`rehearse`] that is cheap enough for every status request, and it writes nothing.
pub(crate) fn check_readable(data_dir: &Path) -> Result<(), StorageError> {
    own_entries(data_dir)?.iter().try_for_each(|entry| readable_metadata(entry).map(drop))
}

fn check_space(data_dir: &Path, copied_bytes: u64, free_bytes: u64) -> Result<(), StorageError> {
    let needed_bytes = copied_bytes.saturating_add(RESERVED_BYTES);
    if needed_bytes <= free_bytes {
        return Ok(());
    }
    Err(StorageError::NoSpaceForCopy { data_dir: data_dir.to_owned(), needed_bytes, free_bytes })
}

fn bytes_to_copy(listed: Vec<DirEntry>, can_link: bool) -> Result<u64, StorageError> {
    let mut total: u64 = 0;
    for entry in listed.iter().filter(|entry| !is_reproducible(entry)) {
        let (path, Some(found)) = (entry.path(), readable_metadata(entry)?) else { continue };
        let bytes = match found.is_dir() {
            true => match entries(&path) {
                Err(_) if !path.exists() => 0,
                inner => bytes_to_copy(inner?, can_link)?,
            },
            false if can_link && is_table(&path) => 0,
            false => found.len(),
        };
        total = total.saturating_add(bytes);
    }
    Ok(total)
}

/// Checks that a directory entry is readable, and returns its metadata. Returns `None` if the
/// running node has removed the entry since it was listed.
fn readable_metadata(entry: &DirEntry) -> Result<Option<fs::Metadata>, StorageError> {
    let path = entry.path();
    match access(&path, Access::READ_OK).map_err(Into::into).and_then(|()| fs::metadata(&path)) {
        Ok(found) if found.is_dir() || found.is_file() => Ok(Some(found)),
        Ok(_) => Err(io_error("copy", &path, ErrorKind::Unsupported.into())),
        Err(e) if e.kind() == ErrorKind::NotFound && !path.is_symlink() => Ok(None),
        Err(e) => Err(io_error("read", &path, e)),
    }
}

/// Returns whether an entry holds an unfinished snapshot, the statement index or the leftovers of a
/// repair. The node needs none of them to start, so they are not copied.
fn is_reproducible(entry: &DirEntry) -> bool {
    let name = entry.file_name();
    [statement_index::FOLDER, repair::WORK, repair::SET_ASIDE].iter().any(|folder| name == *folder)
        || name.to_string_lossy().starts_with(STAGING)
}

fn is_table(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "sst")
}

fn copy_entries(listed: Vec<DirEntry>, to: &Path) -> Result<(), StorageError> {
    fs::create_dir(to).map_err(|e| io_error("create", to, e))?;
    for entry in listed.iter().filter(|entry| !is_reproducible(entry)) {
        let (path, target) = (entry.path(), to.join(entry.file_name()));
        if path.is_dir() {
            copy_entries(entries(&path)?, &target)?;
        } else if !is_table(&path) || fs::hard_link(&path, &target).is_err() {
            fs::copy(&path, &target).map_err(|e| io_error("copy", &path, e))?;
            File::open(&target)
                .and_then(|file| file.sync_all())
                .map_err(|e| io_error("sync", &target, e))?;
        }
    }
    sync_folder(to)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn data_dir(home: &Path) -> PathBuf {
        let data = home.join("data");
        for directory in ["log", "before-epoch-1", "lost+found"] {
            fs::create_dir_all(data.join(directory)).expect("created");
        }
        for (file, bytes) in [("storage.id", 16), ("log/1.sst", 1_000), ("log/2.log", 100)] {
            fs::write(data.join(file), vec![7; bytes]).expect("written");
        }
        data
    }

    #[test]
    fn a_copy_has_the_nodes_files_and_no_earlier_copy() {
        let home = tempfile::tempdir().expect("a directory");
        let data = data_dir(home.path());
        rehearse(&data).expect("it can be copied");
        assert_eq!(entries(home.path()).expect("listed").len(), 1, "a rehearsal leaves nothing");
        let copy = create(&data, 2).expect("copied");
        assert_eq!(copy, home.path().join("data.before-epoch-2"));
        assert_eq!(fs::read(copy.join("log/1.sst")).expect("a table").len(), 1_000);
        assert_eq!(entries(&copy).expect("listed").len(), 2, "only log and storage.id");
        create(&data, 2).expect("an interrupted attempt is replaced");
    }

    #[test]
    fn tables_need_space_only_where_they_cannot_be_linked() {
        let home = tempfile::tempdir().expect("a directory");
        let data = data_dir(home.path());
        let bytes = |can_link| bytes_to_copy(own_entries(&data).expect("listed"), can_link);
        assert_eq!((bytes(true).expect("summed"), bytes(false).expect("summed")), (116, 1_116));
        check_space(&data, 116, RESERVED_BYTES + 116).expect("it just fits");
        check_space(&data, 116, RESERVED_BYTES + 115).expect_err("one byte short");
    }

    #[test]
    fn an_unreadable_entry_is_found_before_the_copy_fails_on_it() {
        let home = tempfile::tempdir().expect("a directory");
        let data = data_dir(home.path());
        std::os::unix::fs::symlink("nowhere", data.join("stray")).expect("linked");
        for refused in [check_readable(&data), rehearse(&data), create(&data, 2).map(drop)] {
            let refused = refused.expect_err("a dangling link").to_string();
            assert!(refused.contains("stray"), "{refused}");
        }
        assert_eq!(entries(home.path()).expect("listed").len(), 1, "no partial copy is left");
    }
}
