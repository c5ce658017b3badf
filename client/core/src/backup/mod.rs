//! What is written of a registry for later: the manifest of a backup and the archive of the
//! log behind it. `docs/operation/backup.md`.

mod access;
pub mod archive;
mod join;
mod manifest;
mod stray;

use std::io;
use std::path::{Path, PathBuf};

pub use access::{create_private_folder, inherit_access, private_file};
pub use join::verify_join;
pub use manifest::{
    VerifiedBackup, decode_manifest, read_manifest, signer_of, verify_file, verify_folder,
    verify_manifest,
};
pub use stray::is_stray;

use crate::error::ClientError;
use crate::signed::SignedError;

/// The signed manifest beside a backup's other files.
pub const BACKUP_MANIFEST: &str = "backup.manifest";
/// What a manifest is signed as.
pub const MANIFEST_PURPOSE: &str = "backup-manifest";
/// Format of manifests that this version reads.
pub const MANIFEST_FORMAT: u32 = 1;

/// Why an unknown file in a backup is refused. RocksDB might read it if the backup is served.
const NOT_IN_MANIFEST: &str = "the manifest does not name it: a backup holds nothing else";
/// Why an unknown file in an archive is refused. It might be a segment that was renamed.
const NOT_A_SEGMENT: &str = "an archive holds nothing but its segments";

/// Why there is no backup, or none that can be relied on.
#[derive(Debug, thiserror::Error)]
pub enum BackupError {
    /// A node did not answer, or refused.
    #[error(transparent)]
    Client(#[from] ClientError),
    /// Nothing is ever overwritten.
    #[error("{} exists already", .0.display())]
    Exists(PathBuf),
    /// Another process writes there.
    #[error("{} is in use: another command writes there", .0.display())]
    InUse(PathBuf),
    /// It would not fit.
    #[error(
        "{} has {free_bytes} bytes free, {needed_bytes} are needed; nothing was fetched",
        path.display()
    )]
    NoSpace {
        /// The place on the disk that lacks room.
        path: PathBuf,
        /// What is to be fetched, with some room.
        needed_bytes: u64,
        /// What there is.
        free_bytes: u64,
    },
    /// The file system refused.
    #[error("cannot {what} {}: {cause}", path.display())]
    File {
        /// What was tried.
        what: &'static str,
        /// The file or folder on which it failed.
        path: PathBuf,
        /// Why it failed.
        cause: io::Error,
    },
    /// Bytes are missing, or not what they were.
    #[error("{} is not what was written: {why}", path.display())]
    Broken {
        /// Which file or folder.
        path: PathBuf,
        /// How it shows.
        why: String,
    },
    /// The manifest is not signed by a node of the authority.
    #[error("{}: {cause}", path.display())]
    Signed {
        /// The manifest whose signature was refused.
        path: PathBuf,
        /// What is wrong.
        cause: SignedError,
    },
    /// Written by a later version.
    #[error("{} has format {found}, this version reads format {reads}", path.display())]
    OtherFormat {
        /// The file that this version cannot read.
        path: PathBuf,
        /// Its format.
        found: u32,
        /// The format that this version reads.
        reads: u32,
    },
    /// Entries between a backup and an archive, or within an archive, are nowhere.
    #[error("log entries {from_index} to {} are missing: {why}", begins_at.saturating_sub(1))]
    Gap {
        /// The first that is missing.
        from_index: u64,
        /// The first behind the hole.
        begins_at: u64,
        /// Between what.
        why: String,
    },
    /// The node's program refused, or could not do it.
    #[error("{message}")]
    NotRestored {
        /// Its stable code.
        reason: String,
        /// What it says.
        message: String,
    },
    /// The cluster went on in another recovery epoch: its log is another one since.
    #[error(
        "{} ends before log entry {next_index} for good: cluster {cluster_id} was recovered and is in recovery epoch {epoch}, the archive is of epoch {archived_epoch}",
        path.display()
    )]
    Recovered {
        /// The archive.
        path: PathBuf,
        /// Of both.
        cluster_id: String,
        /// Of the archive, or of the backup that it was to begin behind.
        archived_epoch: u64,
        /// Of the cluster.
        epoch: u64,
        /// The first entry that is not archived.
        next_index: u64,
    },
    /// What is put together is not of one cluster and one recovery epoch.
    #[error("{} is of {found}, not of {expected}", path.display())]
    OtherCluster {
        /// Which file or folder.
        path: PathBuf,
        /// Of what it must be.
        expected: String,
        /// Of what it is.
        found: String,
    },
}

impl BackupError {
    /// Returns whether the error is about a file that does not belong in the folder. The backup or
    /// archive itself may be intact.
    #[must_use]
    pub fn is_unknown_file(&self) -> bool {
        matches!(self, Self::Broken { why, .. } if why == NOT_IN_MANIFEST || why == NOT_A_SEGMENT)
    }

    /// A stable code, for programs; the node's own where a node refused.
    #[must_use]
    pub fn reason(&self) -> &str {
        match self {
            Self::Client(error) => error.reason().unwrap_or("UNAVAILABLE"),
            Self::NotRestored { reason, .. } => reason,
            Self::Exists(_) | Self::InUse(_) => "FOLDER_IN_USE",
            Self::NoSpace { .. } => "NO_SPACE",
            Self::File { cause, .. } if cause.kind() == io::ErrorKind::StorageFull => "NO_SPACE",
            Self::File { .. } => "OTHER",
            Self::OtherFormat { .. } => "OTHER_FORMAT",
            Self::Broken { .. } | Self::Signed { .. } => "BACKUP_BROKEN",
            Self::Gap { .. } => "ARCHIVE_GAP",
            Self::Recovered { .. } => "ARCHIVE_ENDED",
            Self::OtherCluster { .. } => "OTHER_CLUSTER",
        }
    }
}

/// Turns what the file system said into an error.
pub fn failed<'a>(
    what: &'static str,
    path: &'a Path,
) -> impl FnOnce(io::Error) -> BackupError + 'a {
    move |cause| BackupError::File { what, path: path.to_owned(), cause }
}

/// An error for bytes that are not what was written.
pub fn broken(path: &Path, why: impl Into<String>) -> BackupError {
    BackupError::Broken { path: path.to_owned(), why: why.into() }
}

/// As errors name it.
pub fn cluster_name(cluster_id: &str, recovery_epoch: u64) -> String {
    format!("cluster {cluster_id}, recovery epoch {recovery_epoch}")
}

/// Keeps others out of a folder while the handle lives.
///
/// # Errors
/// `InUse` when somebody else does.
pub fn lock(folder: &Path) -> Result<std::fs::File, BackupError> {
    let handle = std::fs::File::open(folder).map_err(failed("open", folder))?;
    match handle.try_lock() {
        Ok(()) => Ok(handle),
        Err(std::fs::TryLockError::WouldBlock) => Err(BackupError::InUse(folder.to_owned())),
        Err(std::fs::TryLockError::Error(cause)) => Err(failed("lock", folder)(cause)),
    }
}

/// Makes a folder's list of files durable.
///
/// # Errors
/// When the file system refuses.
pub fn sync_folder(folder: &Path) -> Result<(), BackupError> {
    std::fs::File::open(folder)
        .and_then(|handle| handle.sync_all())
        .map_err(failed("sync folder", folder))
}

/// The folder that holds `path`.
pub fn parent(path: &Path) -> &Path {
    path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."))
}
