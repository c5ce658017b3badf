//! Copies of the whole registry: a backup of its records with a node-signed manifest, and an
//! archive of the log entries after it. See `docs/operation/backup.md`.

mod calls;
mod create;
mod fetch;
mod follow;
#[cfg(test)]
mod follow_tests;
mod restore;
mod session;
mod throttle;

pub use registry_core::backup::{
    BACKUP_MANIFEST, BackupError, MANIFEST_PURPOSE, VerifiedBackup, archive, are_rivals,
    read_manifest, verify_folder, verify_join, verify_manifest,
};

#[doc(hidden)]
pub use registry_core::backup::{create_private_folder, inherit_access, private_file};

pub use calls::BackupClient;
pub use create::{CreateOptions, CreatedBackup, create};
pub use follow::{FollowOptions, FollowReport, LogRequest, follow, stream_log};
pub use restore::{RestoreOptions, restore};
pub use session::{BackupSession, FileReader};
