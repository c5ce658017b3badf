//! `backup verify --store` and `backup restore --store`: read a backup and its archive back.

use std::fs::{self, File};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use clap::Args;
use registry_client::backup::archive::SegmentBuffer;
use registry_client::backup::{
    BACKUP_MANIFEST, BackupError, RestoreOptions, restore, verify_manifest,
};
use registry_client::hex;
use registry_command_context::global::Global;
use registry_command_context::progress::bar;
use registry_offsite::Store;
use registry_offsite::catalogue::{self, Backup, file_object};
use registry_offsite::keys::PrivateKeys;
use registry_offsite::log::Continuation;
use registry_offsite::transfer::{self, Checksum, Decryption, Object};
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_presentation::words::moment;
use registry_support::errors::Advice;
use serde_json::Value;
use tempfile::TempDir;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use super::stop::Stop;
use crate::backup::MB;

/// The flags that select a backup in object storage.
#[derive(Debug, Default, Args)]
pub struct Source {
    /// Store file that describes the object storage with the encrypted backups.
    #[arg(long, value_name = "FILE")]
    pub(crate) store: Option<PathBuf>,
    /// Name of the backup in the store, as `backup list` prints it. Default: the newest backup.
    #[arg(long, value_name = "NAME", requires = "store")]
    backup: Option<String>,
    /// File with the private age key that decrypts the backup.
    #[arg(long, value_name = "FILE", requires = "store")]
    decrypt_with: Option<PathBuf>,
}

/// Parses a time with a UTC offset into Unix milliseconds.
pub(crate) fn parse_time(text: &str) -> Result<i64, &'static str> {
    let time = OffsetDateTime::parse(text.trim(), &Rfc3339);
    let why = "give a date, a time and the UTC offset, such as 2021-12-16T15:00:00+08:00";
    time.map(|time| time.unix_timestamp() * 1_000).map_err(|_| why)
}

/// A backup and its archive, whose records have been verified.
pub(super) struct Selection {
    pub(super) store: Store,
    pub(super) backup: Backup,
    pub(super) log: Continuation,
    pub(super) keys: Option<PrivateKeys>,
}

impl Source {
    pub(super) async fn select(&self, store: Store, to: Option<u64>) -> Result<Selection> {
        let keys = self.decrypt_with.as_deref().map(PrivateKeys::read).transpose()?;
        let backup = catalogue::choose(&store, self.backup.as_deref()).await?;
        let log = Continuation::find(&store, &backup, to).await?;
        Ok(Selection { store, backup, log, keys })
    }

    /// Reads every object of the backup and of the archive after it.
    pub(crate) async fn verify(&self, global: &Global, store_file: &Path) -> Result<Page> {
        let selection = self.select(Store::open(store_file, global.timeout)?, None).await?;
        selection.read(None).await?;
        let headline = say!(
            "the backup and its archive are intact, and contain every write until {} Beijing \
             time; check that this time is as late as you expect",
            moment(selection.log.anchor.at_ms)
        );
        let Selection { store, backup, log, keys } = &selection;
        let record = Record::default()
            .with("cluster_id", store.cluster_id.as_str())
            .with("recovery_epoch", backup.record.recovery_epoch)
            .with("log_index", backup.record.last_index)
            .with("bytes", backup.bytes())
            .with("archive_last_index", log.last_index)
            .with("archive_segments", log.segments.len())
            .with("decrypted", keys.is_some());
        Ok(Page::default().with_headline(headline).one(selection.record().and(record)))
    }

    /// Downloads and restores a backup. `options` provides the node and the end. Returns the
    /// node's report, and the fields that describe the stored backup.
    pub(crate) async fn restore(
        &self,
        global: &Global,
        store_file: &Path,
        options: RestoreOptions,
        work_dir: &Path,
    ) -> Result<(Value, Record)> {
        let selection =
            self.select(Store::open(store_file, global.timeout)?, options.to_position).await?;
        let (stop, work) = (Stop::listen()?, work_folder(work_dir)?);
        let restored = stop.cancelling(Box::pin(selection.restore(work.path(), options))).await?;
        Ok((restored, selection.record()))
    }
}

/// Creates a folder for decrypted files, which only its owner can read.
pub(super) fn work_folder(parent: &Path) -> Result<TempDir> {
    let mut builder = tempfile::Builder::new();
    builder.prefix("registry-restore-");
    #[cfg(unix)]
    builder.permissions(std::os::unix::fs::PermissionsExt::from_mode(0o700));
    let created = builder.tempdir_in(parent);
    created.with_context(|| say!("cannot create a temporary folder in {}", parent.display()))
}

impl Selection {
    pub(super) fn record(&self) -> Record {
        Record::default()
            .with("backup", self.backup.name.as_str())
            .with("complete_until_ms", self.log.anchor.at_ms)
    }

    /// Fails unless a node's signature proves that every write until this time is included.
    fn require_writes_until(&self, expected_ms: i64) -> Result<()> {
        if self.log.anchor.at_ms >= expected_ms {
            return Ok(());
        }
        let message = say!(
            "the store contains every write only until {} Beijing time, not until {}",
            moment(self.log.anchor.at_ms),
            moment(expected_ms)
        );
        let advice = "either `backup follow` had stopped, or the newest objects were deleted. \
                      Check the service and the bucket's earlier versions. To accept the loss, \
                      restore with --to-position alone";
        let error = BackupError::NotRestored { reason: "ARCHIVE_GAP".to_owned(), message };
        Err(anyhow::Error::new(error).context(Advice(advice.to_owned())))
    }

    /// Decrypts into `work`, and builds the node's data folder from those files.
    pub(super) async fn restore(&self, work: &Path, options: RestoreOptions) -> Result<Value> {
        if let Some(expected_ms) = options.expect_until_ms {
            self.require_writes_until(expected_ms)?;
        }
        self.read(Some(work)).await?;
        let options = RestoreOptions {
            from: work.join(catalogue::FOLDER),
            peer_ca: self.store.settings.peer_ca(),
            archive: (!self.log.segments.is_empty())
                .then(|| work.join(registry_offsite::log::FOLDER)),
            // With an explicit position, the node refuses an archive that ends early.
            to_position: options.to_position.or(Some(self.log.last_index)),
            // The signed time is better evidence than the time of the last write, because it also
            // advances while the registry is idle.
            expect_until_ms: None,
            ..options
        };
        let restored = restore(&options).await?;
        let anchor = &self.log.anchor;
        if let Some(signed) = &anchor.state_digest
            && restored["log_index"] == anchor.log_index
            && restored["state_digest"] != signed.as_str()
        {
            let message = say!(
                "the restored ledger differs from the ledger that a node signed at log index {}",
                anchor.log_index
            );
            let advice = "do not start the node, and remove its data folder. Restore with the \
                          release that the cluster ran, or from another backup";
            let error = BackupError::NotRestored { reason: "BACKUP_BROKEN".to_owned(), message };
            return Err(anyhow::Error::new(error).context(Advice(advice.to_owned())));
        }
        Ok(restored)
    }

    /// Compares every object with its record. With keys, also decrypts each object and compares the
    /// files with the manifest. With `work`, keeps the decrypted files there.
    pub(super) async fn read(&self, work: Option<&Path>) -> Result<()> {
        let Self { store, backup, log, .. } = self;
        let folder = |name: &str| work.map(|work| work.join(name));
        let (files, segments) = (folder(catalogue::FOLDER), folder(registry_offsite::log::FOLDER));
        for folder in files.iter().chain(&segments) {
            fs::create_dir(folder)?;
        }
        let expected = self.manifest_files(files.as_deref()).await?;
        let progress = bar("MB");
        let archived = log.segments.iter().map(|(_, object)| object.checksum.bytes);
        progress.set_length((backup.bytes() + archived.sum::<u64>()) / MB);
        let mut done = 0;
        let mut advance = |object: &Object| {
            done += object.checksum.bytes;
            progress.set_position(done / MB);
        };
        for (file, checksum) in expected {
            let object = self.object(&file)?;
            let into = files.as_ref().map(|folder| folder.join(&file));
            if self.download(object, into).await? != Some(checksum) {
                let why = "the file's SHA-256 does not match the manifest";
                return Err(store.bucket.broken(&object.name, why));
            }
            advance(object);
        }
        for object in backup.record.objects.iter().filter(|_| self.keys.is_none()) {
            self.download(object, None).await?;
            advance(object);
        }
        for (first_index, object) in &log.segments {
            let into = segments.as_ref().map(|of| of.join(SegmentBuffer::file_name(*first_index)));
            self.download(object, into).await?;
            advance(object);
        }
        progress.finish();
        Ok(())
    }

    /// Decrypts and verifies the manifest, and returns the names and checksums of its files.
    /// Returns no file if there are no keys.
    async fn manifest_files(&self, folder: Option<&Path>) -> Result<Vec<(String, Checksum)>> {
        if self.keys.is_none() {
            return Ok(Vec::new());
        }
        let temporary;
        let folder = match folder {
            Some(folder) => folder,
            None => {
                temporary = work_folder(&std::env::temp_dir())?;
                temporary.path()
            }
        };
        let object = self.object(BACKUP_MANIFEST)?;
        self.download(object, Some(folder.join(BACKUP_MANIFEST))).await?;
        let (manifest, _) = verify_manifest(folder, &self.store.authority)?;
        let record = &self.backup.record;
        if (&manifest.cluster_id, manifest.recovery_epoch, manifest.log_index)
            != (&self.store.cluster_id, record.recovery_epoch, record.last_index)
        {
            let why = "the object differs from the record that a node signed";
            return Err(self.store.bucket.broken(&object.name, why));
        }
        let files = manifest.files.into_iter();
        Ok(files
            .map(|file| {
                (file.name, Checksum { bytes: file.length_bytes, sha256: hex(&file.sha256) })
            })
            .collect())
    }

    fn object(&self, file: &str) -> Result<&Object> {
        let name = file_object(&self.backup.name, file);
        let found = self.backup.record.objects.iter().find(|object| object.name == name);
        found.ok_or_else(|| self.store.bucket.broken(&name, "the object is missing"))
    }

    async fn download(&self, object: &Object, into: Option<PathBuf>) -> Result<Option<Checksum>> {
        let into = into.map(File::create_new).transpose()?;
        let decryption = self.keys.clone().map(|keys| Decryption { keys, into });
        Box::pin(transfer::download(&self.store.bucket, object, decryption)).await
    }
}
