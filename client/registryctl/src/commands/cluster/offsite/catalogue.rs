//! Finds the backups in a store.

use std::collections::BTreeMap;

use anyhow::Result;
use futures::StreamExt as _;
use registry_client::backup::BackupError;

use super::Store;
use super::bucket::{CONCURRENT_REQUESTS, Listed};
use super::record::{Content, SUFFIX};
use crate::exit::Coded;

pub(super) const FOLDER: &str = "backups";
/// The record that makes a backup complete, within the backup's folder. No file of a manifest can
/// have a name that begins with `backup.`.
const COMPLETE: &str = "backup";
/// The record of a passed restore test, within the backup's folder.
const TESTED: &str = "backup.tested";

/// Returns the object name of a backup's encrypted file.
pub(super) fn file_object(backup: &str, file: &str) -> String {
    format!("{FOLDER}/{backup}/{file}.age")
}

pub(super) fn completion_record(backup: &str) -> String {
    format!("{FOLDER}/{backup}/{COMPLETE}{SUFFIX}")
}

pub(super) fn test_record(backup: &str) -> String {
    format!("{FOLDER}/{backup}/{TESTED}{SUFFIX}")
}

/// A backup with a valid record.
#[derive(Clone, Debug, Default)]
pub(super) struct Backup {
    pub(super) name: String,
    pub(super) record: Content,
    /// When the backup last passed a restore test.
    pub(super) tested_at_ms: Option<i64>,
}

impl Backup {
    /// Returns the size of the encrypted objects.
    pub(super) fn bytes(&self) -> u64 {
        self.record.objects.iter().map(|object| object.checksum.bytes).sum()
    }
}

/// All backups of a store.
#[derive(Default)]
pub(super) struct Catalogue {
    /// The complete backups, from the oldest state to the newest. Only signed facts determine the
    /// order.
    pub(super) complete: Vec<Backup>,
    /// The names of the uploads that have no record, each with the time of its latest object.
    pub(super) incomplete: Vec<(String, i64)>,
    /// The names of the backups with an invalid record, each with the error.
    pub(super) invalid: Vec<(String, anyhow::Error)>,
}

impl Catalogue {
    pub(super) async fn read(store: &Store) -> Result<Self> {
        let mut folders = BTreeMap::<String, i64>::new();
        for Listed { name, modified_at_ms } in store.bucket.list(FOLDER, "").await? {
            if let Some((backup, _)) = name.split_once('/') {
                let latest = folders.entry(backup.to_owned()).or_default();
                *latest = modified_at_ms.max(*latest);
            }
        }
        let reads = futures::stream::iter(folders).map(|(name, modified_at_ms)| async move {
            (read_backup(store, &name).await, name, modified_at_ms)
        });
        let mut reads = reads.buffered(CONCURRENT_REQUESTS);
        let mut catalogue = Self::default();
        while let Some((read, name, modified_at_ms)) = reads.next().await {
            match read {
                Ok(Some(backup)) => catalogue.complete.push(backup),
                Ok(None) => catalogue.incomplete.push((name, modified_at_ms)),
                Err(error) if error.is::<BackupError>() => catalogue.invalid.push((name, error)),
                Err(error) => return Err(error),
            }
        }
        catalogue.complete.sort_by_key(|Backup { record, .. }| {
            (record.recovery_epoch, record.last_index, record.taken_at_ms)
        });
        Ok(catalogue)
    }

    /// Returns the newest complete backup. If there are only invalid backups, fails with the error
    /// of the last invalid backup.
    pub(super) fn into_newest(mut self, store: &Store) -> Result<Backup> {
        self.complete.pop().ok_or_else(|| match self.invalid.pop() {
            Some((_, error)) => error,
            None => no_backup(store, FOLDER),
        })
    }
}

/// Returns the backup with this name, or without a name the newest backup. Fails if a backup with
/// a later name is invalid, so that tampering never silently selects an older backup.
pub(super) async fn choose(store: &Store, name: Option<&str>) -> Result<Backup> {
    if let Some(name) = name {
        let is_name = name.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'-');
        let found =
            if is_name && !name.is_empty() { read_backup(store, name).await? } else { None };
        return found.ok_or_else(|| no_backup(store, &format!("{FOLDER}/{name}")));
    }
    let mut catalogue = Catalogue::read(store).await?;
    let newest = catalogue.complete.last().map(|backup| backup.name.clone());
    match catalogue.invalid.pop_if(|(name, _)| newest.is_none_or(|newest| *name > newest)) {
        Some((_, error)) => Err(error),
        None => catalogue.into_newest(store),
    }
}

async fn read_backup(store: &Store, name: &str) -> Result<Option<Backup>> {
    let Some(record) = store.record(&completion_record(name)).await? else { return Ok(None) };
    let tested_at_ms = store.record(&test_record(name)).await?.map(|test| test.signed_at_ms);
    Ok(Some(Backup { name: name.to_owned(), record: record.content, tested_at_ms }))
}

fn no_backup(store: &Store, folder: &str) -> anyhow::Error {
    Coded {
        reason: "NO_BACKUP",
        text: format!("{} contains no complete backup", store.bucket.url(folder)),
        hint: "check `bucket`, `prefix` and `cluster_id` in the store file. `backup list` shows \
               the backups, and `backup create` takes a new backup",
    }
    .into()
}
