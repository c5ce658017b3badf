//! Verifies the newest snapshot against its manifest.

use std::collections::BTreeSet;
use std::path::Path;

use bytes::Bytes;
use registry_ledger::Sha256;

use super::{Pace, corrupt, read, read_whole};
use crate::storage::ledger::load::stored_mark;
use crate::storage::ledger::records::open_read_only;
use crate::storage::snapshot::decode_manifest;
use crate::storage::{MANIFEST, SnapshotStore, StorageError};

/// Verifies the newest snapshot. If a newer snapshot replaces it meanwhile, the check continues with
/// those files of the new snapshot that it has not read yet.
pub(super) fn verify(snapshots: &SnapshotStore, pace: &mut Pace) -> Result<(), StorageError> {
    let mut verified = BTreeSet::new();
    while let Some(folder) = snapshots.latest_path()? {
        let result = verify_folder(&folder, &snapshots.cluster_id, &mut verified, pace);
        if result.is_ok() || snapshots.latest_path()? == Some(folder) {
            return result;
        }
    }
    Ok(())
}

/// `verified` holds the hashes of the files that were found intact.
fn verify_folder(
    folder: &Path,
    cluster_id: &str,
    verified: &mut BTreeSet<Bytes>,
    pace: &mut Pace,
) -> Result<(), StorageError> {
    let path = folder.join(MANIFEST);
    let changed = || corrupt(&path, "the file's content has changed");
    let manifest = decode_manifest(&read_whole(&path, pace)?, MANIFEST).map_err(|_| changed())?;
    for file in manifest.files {
        if verified.contains(&file.sha256) {
            continue;
        }
        let (path, mut hash) = (folder.join(&file.name), Sha256::new());
        let length_bytes = read(&path, pace, |piece| hash.update(piece))?;
        if length_bytes != file.length_bytes || hash.finalize()[..] != file.sha256[..] {
            return Err(corrupt(&path, "the file does not match the snapshot's manifest"));
        }
        verified.insert(file.sha256);
    }
    // The manifest has no checksum of its own, so compare its other fields with their originals.
    // The first release recorded no cluster id.
    let is_own = ["", cluster_id].contains(&manifest.cluster_id.as_str());
    let is_intact = is_own && manifest.mark == Some(stored_mark(&open_read_only(folder)?)?);
    if is_intact { Ok(()) } else { Err(changed()) }
}
