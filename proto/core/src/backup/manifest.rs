//! Reads a backup's manifest and verifies the backup against it.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::Read as _;
use std::path::Path;

use prost::Message as _;
use registry_proto::registry::{BackupFile, BackupManifest, SignedDocument};
use registry_wording::text;
use sha2::{Digest as _, Sha256};

use super::{
    BACKUP_MANIFEST, BackupError, MANIFEST_FORMAT, MANIFEST_PURPOSE, NOT_IN_MANIFEST, broken,
    failed, is_stray,
};
use crate::signed::{self, PeerAuthority, SignedError, Signer};

/// A backup whose files match a manifest that a node signed.
#[derive(Clone, Debug)]
pub struct VerifiedBackup {
    /// The backup's manifest.
    pub manifest: BackupManifest,
    /// The node that signed the manifest.
    pub signer: Signer,
    /// Total size in bytes of all files except the manifest.
    pub bytes: u64,
}

/// Reads a backup's manifest without verifying its signature.
///
/// # Errors
/// Fails if the manifest is missing, malformed, or in an unsupported format.
pub fn read_manifest(folder: &Path) -> Result<(BackupManifest, SignedDocument), BackupError> {
    let path = folder.join(BACKUP_MANIFEST);
    let bytes = fs::read(&path).map_err(failed("read", &path))?;
    let document = SignedDocument::decode(&bytes[..]).map_err(|e| broken(&path, e.to_string()))?;
    Ok((decode_manifest(&document, &path)?, document))
}

/// Reads a backup's manifest, verifies it against the peer CA and returns it with its signer. Does
/// not check the other files.
///
/// # Errors
/// Same as [`read_manifest`]. Also `Signed` if no node of this CA signed the manifest.
pub fn verify_manifest(
    folder: &Path,
    authority: &PeerAuthority,
) -> Result<(BackupManifest, Signer), BackupError> {
    let (manifest, document) = read_manifest(folder)?;
    let signer = signer_of(&manifest, &document, authority, &folder.join(BACKUP_MANIFEST))?;
    Ok((manifest, signer))
}

/// Decodes the manifest in a signed document, without verifying the signature.
pub fn decode_manifest(
    document: &SignedDocument,
    path: &Path,
) -> Result<BackupManifest, BackupError> {
    let manifest = BackupManifest::decode(document.content.clone())
        .map_err(|e| broken(path, e.to_string()))?;
    if manifest.format != MANIFEST_FORMAT {
        let (found, reads) = (manifest.format, MANIFEST_FORMAT);
        return Err(BackupError::OtherFormat { path: path.to_owned(), found, reads });
    }
    let mut names = BTreeSet::new();
    for file in &manifest.files {
        if !is_plain(&file.name) || !names.insert(file.name.as_str()) {
            return Err(broken(
                path,
                text!("the manifest lists an invalid or duplicate file name {:?}", file.name),
            ));
        }
    }
    Ok(manifest)
}

/// Returns whether a file name is safe: it cannot escape the folder or refer to the manifest
/// itself.
fn is_plain(name: &str) -> bool {
    let known = |b: u8| b.is_ascii_alphanumeric() || b"._-".contains(&b);
    (1..=100).contains(&name.len())
        && !name.starts_with('.')
        && !name.starts_with("backup.")
        && name.bytes().all(known)
}

/// Verifies that a manifest was signed by the node that it names, and returns that signer.
pub fn signer_of(
    manifest: &BackupManifest,
    document: &SignedDocument,
    authority: &PeerAuthority,
    path: &Path,
) -> Result<Signer, BackupError> {
    let signer = signed::verify(document, MANIFEST_PURPOSE, authority).and_then(|signer| {
        if signer.node_id == manifest.node_id {
            return Ok(signer);
        }
        let why = text!(
            "the certificate belongs to node {}, not to node {}",
            signer.node_id,
            manifest.node_id
        );
        Err(SignedError::Certificate(why))
    });
    signer.map_err(|cause| BackupError::Signed { path: path.to_owned(), cause })
}

/// Checks that a folder contains exactly the files of a manifest signed by a node of this CA. Files
/// that a desktop or a file system added, such as `.DS_Store`, are ignored.
///
/// # Errors
/// Returns the error of the first check that fails.
pub fn verify_folder(
    folder: &Path,
    authority: &PeerAuthority,
    mut on_progress: impl FnMut(u64, u64),
) -> Result<VerifiedBackup, BackupError> {
    let (manifest, signer) = verify_manifest(folder, authority)?;
    for item in fs::read_dir(folder).map_err(failed("list", folder))? {
        let name = item.map_err(failed("list", folder))?.file_name();
        let known = manifest.files.iter().any(|file| name == file.name.as_str());
        if !known && name != BACKUP_MANIFEST && !is_stray(&name) {
            return Err(broken(&folder.join(name), NOT_IN_MANIFEST));
        }
    }
    let total = manifest.files.iter().map(|file| file.length_bytes).sum();
    let mut done = 0;
    for file in &manifest.files {
        verify_file(folder, file, |bytes| {
            done += bytes;
            on_progress(done, total);
        })?;
    }
    Ok(VerifiedBackup { manifest, signer, bytes: total })
}

/// Checks a file's length and SHA-256 against its manifest entry.
pub fn verify_file(
    folder: &Path,
    file: &BackupFile,
    on_bytes: impl FnMut(u64),
) -> Result<(), BackupError> {
    let path = folder.join(&file.name);
    let (length_bytes, sha256) = hash(&path, on_bytes)?;
    if length_bytes != file.length_bytes {
        let why =
            text!("the file has {length_bytes} bytes, but the manifest says {}", file.length_bytes);
        return Err(broken(&path, why));
    }
    if sha256[..] != file.sha256[..] {
        return Err(broken(&path, "the file's SHA-256 does not match the manifest"));
    }
    Ok(())
}

fn hash(path: &Path, mut on_bytes: impl FnMut(u64)) -> Result<(u64, [u8; 32]), BackupError> {
    let mut file = File::open(path).map_err(failed("open", path))?;
    let mut hash = Sha256::new();
    let mut length_bytes = 0;
    let mut buffer = vec![0; 1 << 20];
    loop {
        let read = file.read(&mut buffer).map_err(failed("read", path))?;
        if read == 0 {
            return Ok((length_bytes, hash.finalize().into()));
        }
        length_bytes += read as u64;
        hash.update(&buffer[..read]);
        on_bytes(read as u64);
    }
}
