//! Locks and flushes folders, and replaces files in them. Unix locks and flushes a folder through a
//! handle of the folder, but Windows does not.

use std::fs::File;
use std::io::{self, Write as _};
use std::path::Path;

/// Opens the handle whose lock, such as [`File::try_lock`], stands for a lock on the whole folder.
/// Windows cannot lock a folder, so there the handle belongs to the file `.lock` in the folder.
///
/// # Errors
/// Fails if the file system returns an error.
pub fn open_lock(folder: &Path) -> io::Result<File> {
    match cfg!(windows) {
        true => File::options().write(true).create(true).truncate(false).open(folder.join(".lock")),
        false => File::open(folder),
    }
}

/// Makes a folder's directory entries durable. Does nothing on Windows, which cannot open a folder
/// as a file, and whose file system keeps a journal of directory entries.
///
/// # Errors
/// Fails if the file system returns an error.
pub fn sync(folder: &Path) -> io::Result<()> {
    if cfg!(windows) { Ok(()) } else { File::open(folder)?.sync_all() }
}

/// Replaces a small file atomically and durably. The content is first written to a file whose name
/// has the additional ending `.new`.
///
/// # Errors
/// Fails if the file system returns an error.
pub fn replace_file(path: &Path, content: &[u8]) -> io::Result<()> {
    let staged = path.with_added_extension("new");
    let mut file = File::create(&staged)?;
    file.write_all(content)?;
    file.sync_all()?;
    std::fs::rename(&staged, path)?;
    path.parent().filter(|folder| !folder.as_os_str().is_empty()).map_or(Ok(()), sync)
}
