//! Streams a backup from a node, for callers that do not store it in a folder.

use std::path::Path;

use prost::bytes::Bytes;
use registry_core::backup::{BACKUP_MANIFEST, BackupError, broken, decode_manifest, signer_of};
use registry_core::signed::PeerAuthority;
use registry_proto::registry::{BackupFile, BackupManifest, SignedDocument};
use sha2::{Digest as _, Sha256};

use super::calls::BackupClient;
use super::fetch::FileChunks;
use super::throttle::Throttle;

/// One backup on one node. Call [`BackupSession::end`] in every case, because the node serves no
/// other backup until this backup has ended or has been idle for ten minutes.
#[derive(Debug)]
pub struct BackupSession {
    client: BackupClient,
    endpoint: String,
    backup_id: String,
}

impl BackupSession {
    /// Chooses a backup id. The node is not contacted yet.
    ///
    /// # Errors
    /// Fails if the system provides no random numbers.
    pub fn new(client: BackupClient, endpoint: String) -> Result<Self, BackupError> {
        Ok(Self { client, endpoint, backup_id: crate::new_request_id()? })
    }

    /// Starts the backup, and returns its verified manifest in decoded and in signed form.
    ///
    /// # Errors
    /// Fails if the node refuses or is unreachable, or if no node of this CA signed the manifest.
    pub async fn begin(
        &self,
        authority: &PeerAuthority,
    ) -> Result<(BackupManifest, SignedDocument), BackupError> {
        let document = self.client.begin(&self.endpoint, &self.backup_id).await?;
        let path = Path::new(BACKUP_MANIFEST);
        let manifest = decode_manifest(&document, path)?;
        signer_of(&manifest, &document, authority, path)?;
        Ok((manifest, document))
    }

    /// Returns a reader for one file of the manifest, with a rate limit in bytes per second.
    #[must_use]
    pub fn file<'a>(&'a self, file: &'a BackupFile, limit_bytes_per_s: u64) -> FileReader<'a> {
        FileReader {
            file,
            chunks: FileChunks::new(&self.client, &self.endpoint, &self.backup_id, file, 0),
            throttle: Throttle::new(limit_bytes_per_s),
            hash: Sha256::new(),
        }
    }

    /// Releases the backup on the node. The node counts it as taken only if it `is_stored`.
    pub async fn end(&self, is_stored: bool) {
        self.client.end(&self.endpoint, &self.backup_id, !is_stored).await;
    }
}

/// Reads one file of a backup, and verifies it against the manifest.
pub struct FileReader<'a> {
    file: &'a BackupFile,
    chunks: FileChunks<'a>,
    throttle: Throttle,
    hash: Sha256,
}

impl FileReader<'_> {
    /// Returns the next bytes, or `None` once the whole file has been read and verified.
    ///
    /// # Errors
    /// `Client` if the node fails, or `Broken` if the file does not match the manifest.
    pub async fn next(&mut self) -> Result<Option<Bytes>, BackupError> {
        let data = self.chunks.next(&mut self.throttle).await?;
        match &data {
            Some(data) => self.hash.update(data),
            None if self.hash.clone().finalize()[..] == self.file.sha256[..] => {}
            None => {
                let why = "the file's SHA-256 does not match the manifest";
                return Err(broken(Path::new(&self.file.name), why));
            }
        }
        Ok(data)
    }
}
