//! Backup manifests, and the archive of the log entries after a backup. See
//! `docs/operation/backup.md`.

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

use registry_wording::{error_texts, text};

use crate::error::ClientError;
use crate::signed::SignedError;

/// File name of the signed manifest in a backup's folder.
pub const BACKUP_MANIFEST: &str = "backup.manifest";
/// The purpose label in a manifest's signature. It prevents the signature from being reused for
/// another kind of document.
pub const MANIFEST_PURPOSE: &str = "backup-manifest";
/// The manifest format that this release reads.
pub const MANIFEST_FORMAT: u32 = 1;

/// Error text for a file in a backup that the manifest does not list. Such a file is refused
/// because RocksDB might read it when it opens the backup.
const NOT_IN_MANIFEST: &str =
    "the manifest does not list this file, and a backup must contain only listed files";
/// Error text for an unknown file in an archive. Such a file is refused because it might be a
/// renamed segment.
const NOT_A_SEGMENT: &str = "an archive folder must contain only segments";

/// Why a backup or an archive could not be created, read or verified.
#[error_texts]
#[derive(Debug, thiserror::Error)]
pub enum BackupError {
    /// A node did not respond, or rejected the request.
    #[error(transparent)]
    Client(#[from] ClientError),
    /// The target already exists. Existing files are never overwritten.
    #[error("{} already exists", .0.display())]
    Exists(PathBuf),
    /// Another process is writing to the folder.
    #[error("{} is in use: another command is writing to it", .0.display())]
    InUse(PathBuf),
    /// The disk does not have enough free space.
    #[error(
        "{} has {free_bytes} bytes free, but {needed_bytes} are needed; nothing was downloaded",
        path.display()
    )]
    NoSpace {
        /// The path whose file system is short of space.
        path: PathBuf,
        /// Size of the download plus a margin, in bytes.
        needed_bytes: u64,
        /// Available space in bytes.
        free_bytes: u64,
    },
    /// A file system operation failed.
    #[error("cannot {what} {}: {cause}", path.display())]
    File {
        /// The operation that failed, such as `open`.
        what: &'static str,
        /// The file or folder on which the operation failed.
        path: PathBuf,
        /// The underlying I/O error.
        cause: io::Error,
    },
    /// Data is missing or corrupt.
    #[error("{} is corrupt: {why}", path.display())]
    Broken {
        /// The affected file or folder.
        path: PathBuf,
        /// Description of the corruption.
        why: String,
    },
    /// The manifest was not signed by a node of the peer CA.
    #[error("{}: {cause}", path.display())]
    Signed {
        /// The manifest whose signature was refused.
        path: PathBuf,
        /// Why the signature was refused.
        cause: SignedError,
    },
    /// The file's format is unsupported, typically because a newer release wrote it.
    #[error("{} has format version {found}, but this release reads only version {reads}", path.display())]
    OtherFormat {
        /// The file that this version cannot read.
        path: PathBuf,
        /// The file's format version.
        found: u32,
        /// The format version that this release reads.
        reads: u32,
    },
    /// Entries are missing between a backup and an archive, or within an archive.
    #[error("log entries {from_index} to {} are missing: {why}", begins_at.saturating_sub(1))]
    Gap {
        /// Index of the first missing entry.
        from_index: u64,
        /// Index of the first entry after the gap.
        begins_at: u64,
        /// Description of where the gap is.
        why: String,
    },
    /// The node binary refused or failed to restore the backup.
    #[error("{message}")]
    NotRestored {
        /// Stable reason code reported by the node binary.
        reason: String,
        /// Error message of the node binary.
        message: String,
    },
    /// The cluster has moved to another recovery epoch, so its log does not continue this archive.
    #[error(
        "the archive {} cannot be continued from log entry {next_index}: cluster {cluster_id} \
         was recovered and is in recovery epoch {epoch}, but the archive belongs to epoch \
         {archived_epoch}",
        path.display()
    )]
    Recovered {
        /// The archive's folder.
        path: PathBuf,
        /// Id of the cluster. A recovery does not change this id.
        cluster_id: String,
        /// Recovery epoch of the archive, or of the backup that the archive was to continue.
        archived_epoch: u64,
        /// Current recovery epoch of the cluster.
        epoch: u64,
        /// Index of the first entry that is not archived.
        next_index: u64,
    },
    /// The files being combined belong to different clusters or recovery epochs.
    #[error("{} belongs to {found}, not to {expected}", path.display())]
    OtherCluster {
        /// The affected file or folder.
        path: PathBuf,
        /// The expected cluster and recovery epoch.
        expected: String,
        /// The actual cluster and recovery epoch.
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

    /// Returns a stable reason code for programs. If a node rejected the request, this is the
    /// node's code.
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

/// Returns a closure that wraps an I/O error with the operation and the path.
pub fn failed<'a>(
    what: &'static str,
    path: &'a Path,
) -> impl FnOnce(io::Error) -> BackupError + 'a {
    move |cause| BackupError::File { what, path: path.to_owned(), cause }
}

/// Builds the error for corrupt data.
pub fn broken(path: &Path, why: impl Into<String>) -> BackupError {
    BackupError::Broken { path: path.to_owned(), why: why.into() }
}

/// Returns whether two copies of one recovery epoch are from different sides of a split ledger. The
/// failover id 0 is unknown, because release 1.0.0 recorded no such id.
#[must_use]
pub fn are_rivals(failover_id: u64, other: u64) -> bool {
    failover_id != other && failover_id != 0 && other != 0
}

/// Checks that an archive is of a backup's ledger. Each is given as its cluster id, its recovery
/// epoch and its failover id.
///
/// # Errors
/// Returns the names of the backup's ledger and of the archive's ledger if they differ.
pub fn check_same_ledger(
    backup: (&str, u64, u64),
    archive: (&str, u64, u64),
) -> Result<(), (String, String)> {
    let (expected, found) = (cluster_name(backup.0, backup.1), cluster_name(archive.0, archive.1));
    if expected != found {
        return Err((expected, found));
    }
    if are_rivals(backup.2, archive.2) {
        return Err((expected, text!("the other side of a split ledger")));
    }
    Ok(())
}

/// Formats a cluster id and a recovery epoch for error messages.
pub fn cluster_name(cluster_id: &str, recovery_epoch: u64) -> String {
    text!("cluster {cluster_id}, recovery epoch {recovery_epoch}")
}

/// Locks a folder exclusively until the returned handle is dropped.
///
/// # Errors
/// `InUse` if the folder is already locked.
pub fn lock(folder: &Path) -> Result<std::fs::File, BackupError> {
    let handle = crate::folder::open_lock(folder).map_err(failed("open", folder))?;
    match handle.try_lock() {
        Ok(()) => Ok(handle),
        Err(std::fs::TryLockError::WouldBlock) => Err(BackupError::InUse(folder.to_owned())),
        Err(std::fs::TryLockError::Error(cause)) => Err(failed("lock", folder)(cause)),
    }
}

/// Makes a folder's directory entries durable.
///
/// # Errors
/// Fails if the file system returns an error.
pub fn sync_folder(folder: &Path) -> Result<(), BackupError> {
    crate::folder::sync(folder).map_err(failed("sync folder", folder))
}

/// Returns the folder that contains `path`.
pub fn parent(path: &Path) -> &Path {
    path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."))
}
