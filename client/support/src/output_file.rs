//! Writes the files that commands produce, with one set of rules for all commands:
//!
//! - A new file is readable by its owner only, unless its content is meant for the public.
//! - An existing file keeps its mode, and is replaced only when the new content is complete.
//! - A symbolic link stays a link. The file that it points to is written.
//! - A pipe or a device is written to directly, and is never replaced.
//!
//! Windows has no modes. There, a file inherits the permissions of its folder.

use std::fs::{self, File, Metadata, OpenOptions};
use std::io::{self, BufWriter, ErrorKind, Write};
#[cfg(unix)]
use std::os::unix::fs::{FileTypeExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};
use registry_client::backup::inherit_access;
use registry_wording::text;
use tempfile::TempPath;

use crate::errors::Coded;

/// Maximum number of symbolic links to follow in a path. Linux has the same limit.
const LINKS_LIMIT: usize = 40;
/// Maximum number of characters of a file's name that are reused in the name of its temporary file,
/// which must fit in 255 bytes.
const TEMPORARY_NAME_LIMIT: usize = 50;
/// Folders whose entries are open file descriptors rather than files. `/dev/stdout` links into
/// them.
const DESCRIPTOR_FOLDERS: [&str; 2] = ["/proc", "/dev/fd"];

/// The users that may read a newly created file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Audience {
    /// The owner only. This is right for everything that contains accounts, amounts or secrets.
    Owner,
    /// Any user, subject to the umask.
    Public,
}

impl Audience {
    /// Creates a file for this audience. Fails if the file exists.
    fn create_new(self, path: &Path) -> io::Result<File> {
        let mut options = OpenOptions::new();
        #[cfg(unix)]
        options.mode(match self {
            Self::Owner => 0o600,
            Self::Public => 0o666,
        });
        options.write(true).create_new(true).open(path)
    }
}

/// The kind of object that a path given by the user refers to.
enum Destination {
    /// Nothing exists at this path. Any symbolic link at the end of the user's path is already
    /// resolved.
    Missing(PathBuf),
    /// A regular file exists at this path. Any symbolic link at the end of the user's path is
    /// already resolved.
    File(PathBuf, Metadata),
    /// A pipe, a device or an inherited descriptor.
    Stream,
}

impl Destination {
    fn find(path: &Path) -> io::Result<Self> {
        // Let the kernel follow the symbolic links first, so that it can refuse another user's link
        // in a shared folder such as /tmp.
        let existing = match fs::metadata(path) {
            Ok(existing) if !existing.is_file() => return Ok(Self::Stream),
            Ok(existing) => Some(existing),
            Err(error) if error.kind() == ErrorKind::NotFound => None,
            Err(error) => return Err(error),
        };
        let mut path = path.to_owned();
        for _ in 0..LINKS_LIMIT {
            // Windows cannot resolve paths on some network drives, so resolve only links there.
            if cfg!(windows) && !path.is_symlink() {
                break;
            }
            let folder = fs::canonicalize(folder_of(&path))?;
            if DESCRIPTOR_FOLDERS.iter().any(|special| folder.starts_with(special)) {
                return Ok(Self::Stream);
            }
            let Ok(target) = fs::read_link(&path) else { break };
            path = folder.join(target);
        }
        Ok(match existing {
            Some(existing) => Self::File(path, existing),
            None => Self::Missing(path),
        })
    }
}

fn folder_of(path: &Path) -> &Path {
    path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

/// An output that is being written. If it is dropped before [`OutputFile::finish`], its temporary
/// file is removed and the destination is unchanged.
pub struct OutputFile {
    /// The path as the user gave it, for error messages.
    path: PathBuf,
    file: BufWriter<File>,
    /// The temporary file and its final path, or `None` when writing directly to the destination.
    staged: Option<(TempPath, PathBuf)>,
}

impl OutputFile {
    pub fn create(path: &Path, audience: Audience) -> Result<Self> {
        Self::open(path, audience).with_context(|| cannot_write(path))
    }

    fn open(path: &Path, audience: Audience) -> io::Result<Self> {
        let direct =
            |file| Self { path: path.to_owned(), file: BufWriter::new(file), staged: None };
        match Destination::find(path)? {
            Destination::Stream => open_stream(path).map(direct),
            Destination::Missing(target) => Self::stage(path, target, audience),
            Destination::File(target, existing) => match Self::stage(path, target, Audience::Owner)
            {
                Ok(output) => inherit_access(output.file.get_ref(), &existing).map(|()| output),
                // The user may be allowed to write this one file, but not its folder.
                Err(error) if is_read_only(&error) => File::create(path).map(direct),
                Err(error) => Err(error),
            },
        }
    }

    fn stage(path: &Path, target: PathBuf, audience: Audience) -> io::Result<Self> {
        let name = target.file_name().unwrap_or_default().to_string_lossy();
        let prefix: String = name.chars().take(TEMPORARY_NAME_LIMIT).chain(['.']).collect();
        let (file, temporary) = tempfile::Builder::new()
            .prefix(&prefix)
            .suffix(".partial")
            .make_in(folder_of(&target), |path| audience.create_new(path))?
            .into_parts();
        let staged = Some((temporary, target));
        Ok(Self { path: path.to_owned(), file: BufWriter::new(file), staged })
    }

    /// Flushes the content to disk and renames the file to its final name.
    pub fn finish(self) -> Result<()> {
        let Self { path, mut file, staged } = self;
        let finished = file.flush().and_then(|()| sync(file.get_ref()));
        let finished = finished.and_then(|()| match staged {
            Some((temporary, target)) => move_into_place(temporary, &target),
            None => Ok(()),
        });
        finished.with_context(|| cannot_write(&path))
    }
}

impl Write for OutputFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.file.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

/// Opens a pipe, a device or an inherited descriptor. A redirected file is opened for appending, so
/// that `--out /dev/stdout >> log` does not erase the log.
fn open_stream(path: &Path) -> io::Result<File> {
    let is_file = fs::metadata(path)?.is_file();
    OpenOptions::new().write(true).append(is_file).open(path)
}

fn is_read_only(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem)
}

/// Flushes a file to disk. Does nothing for pipes and terminals, which do not support `fsync`.
fn sync(file: &File) -> io::Result<()> {
    if is_stored(file)? { file.sync_all() } else { Ok(()) }
}

#[cfg(unix)]
fn is_stored(file: &File) -> io::Result<bool> {
    let kind = file.metadata()?.file_type();
    Ok(kind.is_file() || kind.is_block_device())
}

#[cfg(windows)]
fn is_stored(file: &File) -> io::Result<bool> {
    Ok(winapi_util::file::typ(file)?.is_disk())
}

#[cfg(unix)]
fn is_pipe_or_terminal(existing: &Metadata) -> bool {
    existing.file_type().is_fifo() || existing.file_type().is_char_device()
}

/// The metadata of Windows does not identify pipes and terminals.
#[cfg(windows)]
fn is_pipe_or_terminal(_existing: &Metadata) -> bool {
    false
}

fn move_into_place(temporary: TempPath, target: &Path) -> io::Result<()> {
    match temporary.persist(target) {
        Ok(()) => {
            // Ignore a failure to flush the folder: a write-only folder cannot be opened, and some
            // network file systems cannot flush folders. The file's content is already on disk.
            let _ = registry_client::folder::sync(folder_of(target));
            Ok(())
        }
        // A file that is mounted into a container, or that belongs to another user in a folder
        // such as /tmp, can be written but not renamed over.
        Err(failed)
            if failed.error.kind() == ErrorKind::ResourceBusy || is_read_only(&failed.error) =>
        {
            let mut file = File::create(target)?;
            io::copy(&mut File::open(&failed.path)?, &mut file)?;
            file.sync_all()
        }
        Err(failed) => Err(failed.error),
    }
}

fn cannot_write(path: &Path) -> String {
    text!("cannot write {}", path.display())
}

/// Writes a file, and replaces the content of an existing file.
pub fn replace(path: &Path, bytes: &[u8], audience: Audience) -> Result<()> {
    let mut output = OutputFile::create(path, audience)?;
    output.write_all(bytes).with_context(|| cannot_write(path))?;
    output.finish()
}

fn already_exists(path: &Path) -> Coded {
    let text = text!("{} already exists", path.display());
    Coded { reason: "FILE", text, hint: "choose another --out: nothing is ever overwritten" }
}

/// Refuses a path that [`create_new`] would refuse, before a command does any work. A pipe or a
/// terminal is accepted, because writing to it overwrites nothing.
pub fn must_be_new(path: &Path) -> Result<()> {
    let Ok(existing) = fs::metadata(path) else {
        return fs::metadata(folder_of(path)).map(drop).with_context(|| cannot_write(path));
    };
    if is_pipe_or_terminal(&existing) { Ok(()) } else { Err(already_exists(path).into()) }
}

/// Writes a document that must not replace an existing file.
pub fn create_new(path: &Path, bytes: &[u8], audience: Audience) -> Result<()> {
    must_be_new(path)?;
    let write = |mut file: File| file.write_all(bytes).and_then(|()| sync(&file));
    let written = match Destination::find(path).with_context(|| cannot_write(path))? {
        Destination::Stream => open_stream(path).and_then(write),
        Destination::File(..) => bail!(already_exists(path)),
        Destination::Missing(target) => {
            match audience.create_new(&target) {
                Err(error) if error.kind() == ErrorKind::AlreadyExists => {
                    bail!(already_exists(path))
                }
                Err(error) => Err(error),
                // If the write fails, remove the incomplete file, because it would block the next
                // attempt.
                Ok(file) => write(file).inspect_err(|_| drop(fs::remove_file(&target))),
            }
        }
    };
    written.with_context(|| cannot_write(path))
}

#[cfg(test)]
#[path = "output_file_tests.rs"]
mod tests;
