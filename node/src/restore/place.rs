//! Where a restored data directory is assembled, and how it is moved into place. Obstacles are
//! detected first, because copying a registry takes hours.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use super::folder::RestoreError;
use crate::storage::data_dir::{
    RESTORING, companion, entries, free_bytes, make_private, own_entries, remove_if_present,
};
use crate::storage::{StorageError, io_error, sync_folder};

/// Disk space that must remain free after a restore.
const SPARE_BYTES: u64 = 64 << 20;

/// The target of a restore: a data directory that is missing or empty.
#[derive(Debug)]
pub(super) struct Place {
    data_dir: PathBuf,
    /// The staging directory. It is a sibling of the data directory, or inside it if the data
    /// directory cannot be replaced by a rename.
    unfinished: PathBuf,
}

impl Place {
    /// Checks the data directory without writing anything.
    pub(super) fn look(data_dir: &Path) -> Result<Self, RestoreError> {
        let data_dir = follow_link(data_dir)?;
        let mut unfinished = companion(&data_dir, RESTORING)?;
        if data_dir.exists() {
            if own_entries(&data_dir)?.iter().any(|entry| entry.file_name() != RESTORING) {
                return Err(RestoreError::NotEmpty(data_dir));
            }
            // A rename cannot replace a directory that still holds entries such as `lost+found`, so
            // assemble the result inside the data directory.
            if !entries(&data_dir)?.is_empty() {
                unfinished = data_dir.join(RESTORING);
            }
        }
        Ok(Self { data_dir, unfinished })
    }

    /// Removes the leftovers of an interrupted restore, and checks that the disk has space for
    /// `content_bytes` more bytes.
    pub(super) fn must_have_room(&self, content_bytes: u64) -> Result<(), RestoreError> {
        remove_if_present(&self.unfinished)?;
        let parent = self.staging_parent();
        fs::create_dir_all(parent).map_err(|e| io_error("create", parent, e))?;
        must_fit(parent, content_bytes, free_bytes(parent)?)
    }

    /// Calls `fill` with the staging directory, and then moves the result into place. A node never
    /// starts on the partial result of a refused or interrupted restore.
    pub(super) fn make<T>(
        &self,
        fill: impl FnOnce(&Path) -> Result<T, RestoreError>,
    ) -> Result<T, RestoreError> {
        let Self { data_dir, unfinished } = self;
        fs::create_dir(unfinished).map_err(|e| io_error("create", unfinished, e))?;
        let made = fill(unfinished);
        if made.is_err() {
            // Ignore a failure of the cleanup, because the original error is more useful.
            let _ = remove_if_present(unfinished);
            return made;
        }
        if self.staging_parent() == data_dir {
            // Moving the result out of the staging directory takes several renames. That directory
            // is removed last, and a node refuses to start while it exists.
            for entry in entries(unfinished)? {
                rename(&entry.path(), &data_dir.join(entry.file_name()))?;
            }
            sync_folder(data_dir)?;
            fs::remove_dir(unfinished).map_err(|e| io_error("remove", unfinished, e))?;
        } else {
            rename(unfinished, data_dir)?;
        }
        make_private(data_dir)?;
        sync_folder(self.staging_parent())?;
        made
    }

    fn staging_parent(&self) -> &Path {
        self.unfinished.parent().unwrap_or(&self.data_dir)
    }
}

fn rename(from: &Path, to: &Path) -> Result<(), StorageError> {
    fs::rename(from, to).map_err(|e| io_error("rename", from, e))
}

/// Resolves symbolic links in the data directory's path. A dangling link is refused now, because
/// the final rename would fail on it.
fn follow_link(data_dir: &Path) -> Result<PathBuf, StorageError> {
    match fs::symlink_metadata(data_dir) {
        Err(e) if e.kind() == ErrorKind::NotFound => Ok(data_dir.to_owned()),
        _ => fs::canonicalize(data_dir).map_err(|e| io_error("follow", data_dir, e)),
    }
}

fn must_fit(path: &Path, content_bytes: u64, free_bytes: u64) -> Result<(), RestoreError> {
    let needed_bytes = content_bytes.saturating_add(SPARE_BYTES);
    if free_bytes >= needed_bytes {
        return Ok(());
    }
    Err(RestoreError::NoSpace { path: path.to_owned(), needed_bytes, free_bytes })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::data_dir::check_no_unfinished_restore;

    #[test]
    fn a_full_disk_is_told_before_anything_is_written() {
        let path = Path::new("/data");
        must_fit(path, 10, SPARE_BYTES + 10).expect("it fits");
        let refused = must_fit(path, 10, SPARE_BYTES + 9).expect_err("one byte short");
        assert_eq!(refused.reason(), "NO_SPACE", "{refused}");
    }

    #[test]
    fn a_directory_that_cannot_be_replaced_is_filled_from_inside() {
        let folder = tempfile::tempdir().expect("temporary folder");
        let data = folder.path();
        for left in ["lost+found", "restoring/interrupted"] {
            fs::create_dir_all(data.join(left)).expect("created");
        }
        check_no_unfinished_restore(data).expect_err("a node does not start here");
        let place = Place::look(data).expect("no data of a node");
        place.must_have_room(0).expect("space");
        let fill = |into: &Path| {
            fs::write(into.join("file"), "whole").expect("written");
            Ok(())
        };
        place.make(fill).expect("made");
        let mut names: Vec<_> =
            entries(data).expect("listed").iter().map(fs::DirEntry::file_name).collect();
        names.sort();
        assert_eq!(names, ["file", "lost+found"]);
        assert_eq!(Place::look(data).expect_err("restored").reason(), "FOLDER_IN_USE");
    }

    #[test]
    fn the_folder_is_put_where_a_link_leads() {
        let folder = tempfile::tempdir().expect("temporary folder");
        let (disk, link) = (folder.path().join("disk"), folder.path().join("data"));
        fs::create_dir(&disk).expect("an empty folder");
        std::os::unix::fs::symlink(&disk, &link).expect("a link");
        let place = Place::look(&link).expect("an empty place");
        place
            .make(|into| {
                fs::write(into.join("file"), "whole").expect("written");
                Ok(())
            })
            .expect("made");
        assert!(fs::symlink_metadata(&link).expect("there").is_symlink());
        assert_eq!(fs::read_to_string(disk.join("file")).expect("there"), "whole");
        fs::remove_dir_all(&disk).expect("removed");
        Place::look(&link).expect_err("a link to nowhere");
    }
}
