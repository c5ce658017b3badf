//! Retains one RocksDB checkpoint at a time while a backup client fetches it.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::Stream;
use prost::Message as _;
use registry_ledger::{Reason, Rejection};
use registry_proto::registry::{BackupFile, BackupManifest, FetchBackupReply, SignedDocument};
use registry_wording::text;
use tokio::fs::File;
use tokio::io::{AsyncReadExt as _, AsyncSeekExt as _};
use tokio::sync::Mutex;
use tokio::task::spawn_blocking;
use tokio::time::Instant;
use tonic::Status;

use super::failed;
use crate::config::Config;
use crate::raft::commands::BATCH_FORMAT;
use crate::raft::{BackupCopy, Consensus, ExportError};
use crate::security::signed;
use crate::services::messages;
use crate::services::rpc::status::{self, BackupRefusal};
use crate::storage::repair::report_if_unreadable;
use crate::storage::{BackupStore, SNAPSHOT_FORMAT, StorageError};

/// Format version of the backup manifest.
const FORMAT: u32 = 1;
/// The label that is signed together with a backup's manifest, so that the signature cannot be
/// reused for another kind of document.
const PURPOSE: &str = "backup-manifest";
/// A backup's RocksDB checkpoint is released after this time without a request, because it keeps
/// obsolete table files on disk.
const IDLE_TIMEOUT: Duration = Duration::from_secs(600);
const IDLE_CHECK_INTERVAL: Duration = Duration::from_secs(5);
const CHUNK_BYTES: usize = 256 << 10;

/// A handle to the checkpoint that is retained for a backup. Cheap to clone.
#[derive(Clone)]
pub(in crate::services) struct Pins {
    backups: BackupStore,
    /// The retained RocksDB checkpoint. The lock is held while a checkpoint is being created.
    kept: Arc<Mutex<Option<RetainedCheckpoint>>>,
}

struct RetainedCheckpoint {
    id: String,
    document: SignedDocument,
    files: Vec<BackupFile>,
    asked_at: Instant,
    /// Whether any file was requested. A client that rejects the manifest ends the backup without
    /// fetching.
    was_fetched: bool,
}

impl RetainedCheckpoint {
    fn of(id: String, document: SignedDocument) -> Result<Self, StorageError> {
        let manifest = BackupManifest::decode(document.content.clone()).map_err(|e| {
            StorageError::Corrupt { what: text!("the manifest of backup {id}"), why: e.to_string() }
        })?;
        let (files, asked_at) = (manifest.files, Instant::now());
        Ok(Self { id, document, files, asked_at, was_fetched: false })
    }
}

impl Pins {
    /// Adopts the RocksDB checkpoint that was retained for a backup before the restart, and
    /// restarts its idle timer.
    pub(in crate::services) fn open(backups: BackupStore) -> Result<Self, StorageError> {
        let mut kept = None;
        for (id, document) in backups.kept()? {
            match kept {
                None => kept = Some(RetainedCheckpoint::of(id, document)?),
                Some(_) => backups.release(&id)?,
            }
        }
        Ok(Self { backups, kept: Arc::new(Mutex::new(kept)) })
    }

    /// Returns the signed manifest of the checkpoint with this id, creating the checkpoint if
    /// needed. Creation runs to completion even if the caller disconnects.
    pub(super) async fn begin(
        &self,
        config: &Arc<Config>,
        consensus: &Consensus,
        id: &str,
        actor: &str,
    ) -> Result<SignedDocument, Status> {
        let mut kept = Arc::clone(&self.kept).lock_owned().await;
        if let Some(other) = kept.as_mut() {
            if other.id != id {
                let idle = IDLE_TIMEOUT.saturating_sub(other.asked_at.elapsed());
                return Err(status::backup(&BackupRefusal::InProgress { frees_in: idle }));
            }
            other.asked_at = Instant::now();
            return Ok(other.document.clone());
        }
        tracing::info!(id, actor, "backup asked");
        let (pins, of_node, consensus) = (self.clone(), Arc::clone(config), consensus.clone());
        let id = id.to_owned();
        let making = tokio::spawn(async move {
            let document = pins.make(&of_node, &consensus, &id).await?;
            *kept = Some(RetainedCheckpoint::of(id, document.clone())?);
            Ok(document)
        });
        let made = making.await.unwrap_or_else(|error| Err(ExportError::Task(error)));
        made.map_err(|error| failed(&error))
    }

    async fn make(
        &self,
        config: &Config,
        consensus: &Consensus,
        id: &str,
    ) -> Result<SignedDocument, ExportError> {
        let staging = self.backups.staging()?;
        let copy = consensus.copy_ledger(staging.clone()).await?;
        let content = manifest(config, consensus, id, copy).encode_to_vec();
        let document = signed::sign(&config.tls, PURPOSE, content)?;
        let (backups, id, kept) = (self.backups.clone(), id.to_owned(), document.clone());
        spawn_blocking(move || backups.keep(&staging, &id, &kept)).await??;
        Ok(document)
    }

    /// Streams one file of the checkpoint from an offset. The file is opened immediately, so it
    /// stays readable if the checkpoint is released.
    pub(super) async fn fetch(
        &self,
        id: &str,
        name: &str,
        offset: u64,
    ) -> Result<impl Stream<Item = Result<FetchBackupReply, Status>> + Send + use<>, Status> {
        let length_bytes = self.length_of(id, name).await?;
        if offset > length_bytes {
            let message = messages::offset_beyond_file(offset, name, length_bytes);
            return Err(status::rejected(&Rejection::new(Reason::OutOfRange, "offset", message)));
        }
        let opened = async {
            let mut file = File::open(self.backups.path(id).join(name)).await?;
            file.seek(std::io::SeekFrom::Start(offset)).await?;
            Ok::<File, std::io::Error>(file)
        };
        let file = opened
            .await
            .map_err(|e| status::fault(&text!("cannot open backup file {name}: {e}")))?;
        let from = (self.clone(), id.to_owned(), file);
        Ok(futures::stream::try_unfold(from, |(pins, id, mut file)| async move {
            let mut chunk = vec![0; CHUNK_BYTES];
            let read = file.read(&mut chunk).await;
            let read = read.inspect_err(|it| report_if_unreadable(&pins.backups.path(&id), it));
            let read = read.map_err(|e| status::fault(&text!("cannot read a backup file: {e}")))?;
            if read == 0 {
                return Ok(None);
            }
            chunk.truncate(read);
            pins.asked(&id).await;
            Ok(Some((FetchBackupReply { data: Bytes::from(chunk) }, (pins, id, file))))
        }))
    }

    async fn length_of(&self, id: &str, name: &str) -> Result<u64, Status> {
        let mut kept = self.kept.lock().await;
        let Some(kept) = kept.as_mut().filter(|kept| kept.id == id) else {
            return Err(status::backup(&BackupRefusal::Unknown));
        };
        (kept.asked_at, kept.was_fetched) = (Instant::now(), true);
        let file = kept.files.iter().find(|file| file.name == name);
        file.map(|file| file.length_bytes).ok_or_else(|| {
            let message = messages::unknown_backup_file(name);
            status::rejected(&Rejection::new(Reason::Malformed, "file", message))
        })
    }

    async fn asked(&self, id: &str) {
        if let Some(kept) = self.kept.lock().await.as_mut().filter(|kept| kept.id == id) {
            kept.asked_at = Instant::now();
        }
    }

    /// Releases the backup's RocksDB checkpoint, and returns whether any of its files was fetched.
    pub(super) async fn end(&self, id: &str) -> Result<bool, Status> {
        let mut kept = self.kept.lock().await;
        let Some(ended) = kept.take_if(|kept| kept.id == id) else { return Ok(false) };
        let released = self.backups.release(id);
        released.map_err(|error| status::fault(&error.to_string()))?;
        Ok(ended.was_fetched)
    }

    /// Releases the backup's RocksDB checkpoint whenever it has been idle for too long. Never
    /// returns.
    pub(in crate::services) async fn release_idle(self) {
        loop {
            tokio::time::sleep(IDLE_CHECK_INTERVAL).await;
            self.release_if_idle(IDLE_TIMEOUT).await;
        }
    }

    async fn release_if_idle(&self, idle: Duration) {
        let mut kept = self.kept.lock().await;
        let Some(gone) = kept.take_if(|kept| kept.asked_at.elapsed() >= idle) else { return };
        tracing::info!(id = gone.id, "released an idle backup checkpoint");
        if let Err(error) = self.backups.release(&gone.id) {
            tracing::warn!(%error, "cannot remove an idle backup checkpoint");
        }
    }
}

fn manifest(config: &Config, consensus: &Consensus, id: &str, copy: BackupCopy) -> BackupManifest {
    let last = copy.mark.last_applied.unwrap_or_default();
    let leader = last.leader_id.unwrap_or_default();
    BackupManifest {
        format: FORMAT,
        backup_id: id.to_owned(),
        cluster_id: config.cluster_id.clone(),
        recovery_epoch: consensus.recovery_epoch(),
        failover_id: consensus.directory().failover_id(),
        layout: config.layout.as_str().to_owned(),
        node_id: config.node.id,
        node_name: config.node.name.clone(),
        city: config.node.city.clone(),
        log_index: last.index,
        term: leader.term,
        leader_node_id: leader.node_id,
        ledger_time_ms: copy.ledger_time.0,
        state_digest: copy.mark.state_digest,
        answers_digest: copy.mark.answers_digest,
        event_count: copy.event_count,
        root_sha256: Bytes::copy_from_slice(&copy.root_sha256),
        software_version: env!("CARGO_PKG_VERSION").to_owned(),
        snapshot_format: SNAPSHOT_FORMAT,
        store_format: copy.mark.format,
        log_format: BATCH_FORMAT,
        files: copy.files,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn store_with(folder: &std::path::Path, ids: &[&str]) -> BackupStore {
        let backups = BackupStore::open(folder).expect("a backups");
        for id in ids {
            let staging = backups.staging().expect("a path");
            std::fs::create_dir(&staging).expect("created");
            std::fs::write(staging.join("CURRENT"), b"current").expect("written");
            let name = "CURRENT".to_owned();
            let files = vec![BackupFile { name, length_bytes: 7, ..Default::default() }];
            let manifest = BackupManifest { files, ..Default::default() };
            let content = manifest.encode_to_vec().into();
            let document = SignedDocument { content, ..Default::default() };
            backups.keep(&staging, id, &document).expect("kept");
        }
        backups
    }

    #[tokio::test]
    async fn a_checkpoint_goes_when_nobody_asks_for_it() {
        let folder = tempfile::tempdir().expect("temporary folder");
        let pins = Pins::open(store_with(folder.path(), &["a1"])).expect("opens");
        pins.release_if_idle(IDLE_TIMEOUT).await;
        assert_eq!(pins.length_of("a1", "CURRENT").await.expect("it is kept"), 7);
        pins.release_if_idle(Duration::ZERO).await;
        let gone = pins.length_of("a1", "CURRENT").await.expect_err("it is gone");
        assert_eq!(gone.code(), tonic::Code::NotFound);
        assert!(!folder.path().join("a1").exists());
    }

    #[tokio::test]
    async fn one_checkpoint_is_kept_and_only_its_files_are_given_out() {
        let folder = tempfile::tempdir().expect("temporary folder");
        let pins = Pins::open(store_with(folder.path(), &["a1", "b2"])).expect("opens");
        let left = std::fs::read_dir(folder.path()).expect("listed").flatten();
        let left: Vec<_> = left.map(|item| item.file_name()).collect();
        assert_eq!(left.len(), 1, "{left:?}");
        let id = left[0].to_string_lossy().into_owned();
        for name in ["backup.manifest", "../a1/CURRENT", "000001.sst", ""] {
            let refused = pins.fetch(&id, name, 0).await.map(drop).expect_err(name);
            assert_eq!(refused.code(), tonic::Code::InvalidArgument, "{name}");
        }
        let beyond = pins.fetch(&id, "CURRENT", 8).await.map(drop).expect_err("behind its end");
        assert_eq!(beyond.code(), tonic::Code::InvalidArgument);
        assert!(!pins.end("other").await.expect("no error"));
        pins.fetch(&id, "CURRENT", 7).await.map(drop).expect("it is still kept");
        assert!(pins.end(&id).await.expect("let go"), "it was fetched");
        pins.fetch(&id, "CURRENT", 0).await.map(drop).expect_err("it is gone");
    }
}
