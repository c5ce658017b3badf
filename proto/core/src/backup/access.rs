//! Permissions of backups and archives. They contain the whole registry, so new files and
//! folders are accessible to their owner only, whatever the umask is.
//!
//! Windows has no modes. There, a new file or folder inherits the permissions of its parent folder.

use std::fs::{self, DirBuilder, File, Metadata, OpenOptions};
use std::io;
#[cfg(unix)]
use std::os::unix::fs::{
    DirBuilderExt as _, MetadataExt as _, OpenOptionsExt as _, PermissionsExt as _, fchown,
};
use std::path::Path;

/// Returns options that open a file for writing, and create it for its owner only.
#[must_use]
pub fn private_file() -> OpenOptions {
    let mut options = OpenOptions::new();
    options.write(true).create(true);
    #[cfg(unix)]
    options.mode(0o600);
    options
}

/// Creates a folder for its owner only. An existing folder keeps its mode. Missing parent folders
/// follow the umask, because other users may keep their own files there.
///
/// # Errors
/// Fails if the file system returns an error.
pub fn create_private_folder(folder: &Path) -> io::Result<()> {
    folder.parent().map_or(Ok(()), fs::create_dir_all)?;
    let mut builder = DirBuilder::new();
    #[cfg(unix)]
    builder.mode(0o700);
    builder.recursive(true).create(folder)
}

/// Copies the mode of the file that `predecessor` describes to `file`. Also copies the owner and
/// the group, if this process is allowed to set them.
///
/// If the group cannot be copied, `file` gives its group no access, because the copied permissions
/// were meant for a different group.
///
/// # Errors
/// Fails if the mode cannot be changed.
#[cfg(unix)]
pub fn inherit_access(file: &File, predecessor: &Metadata) -> io::Result<()> {
    const PERMISSION_BITS: u32 = 0o777;
    const GROUP_BITS: u32 = 0o070;

    let own = file.metadata()?;
    let has_group =
        own.gid() == predecessor.gid() || fchown(file, None, Some(predecessor.gid())).is_ok();
    let mode = predecessor.mode() & PERMISSION_BITS & if has_group { !0 } else { !GROUP_BITS };
    // File systems without modes, such as FAT, show the same mode for all files and refuse changes.
    if own.mode() & PERMISSION_BITS != mode {
        file.set_permissions(fs::Permissions::from_mode(mode))?;
    }
    if own.uid() != predecessor.uid() {
        // Only root may change a file's owner. For any other user this call fails, and that user
        // stays the owner.
        let _ = fchown(file, Some(predecessor.uid()), None);
    }
    Ok(())
}

/// Does nothing, because `file` has already inherited the permissions of its folder.
///
/// # Errors
/// Never fails.
#[cfg(windows)]
pub fn inherit_access(_file: &File, _predecessor: &Metadata) -> io::Result<()> {
    Ok(())
}
