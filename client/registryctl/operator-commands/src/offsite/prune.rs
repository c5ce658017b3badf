//! `backup prune`: deletes old backups, and the segments that no remaining backup needs.

use std::path::PathBuf;

use anyhow::Result;
use clap::Args;
use registry_command_context::global::Global;
use registry_offsite::bucket::Bucket;
use registry_offsite::catalogue::{self, Backup, Catalogue, completion_record, is_test_record};
use registry_offsite::log::{self, Continuation};
use registry_offsite::record::SUFFIX;
use registry_offsite::times::{DAY_MS, Times};
use registry_offsite::{Store, probe, retention, transfer};
use registry_presentation::output::{Page, Record};
use registry_support::errors::Advice;

use super::list;
use super::restore::Selection;

#[derive(Debug, Args)]
pub struct Prune {
    /// Store file that describes the object storage with the encrypted backups.
    #[arg(long, value_name = "FILE")]
    store: PathBuf,
    /// Keep the backups that are needed to restore any moment of this many days before the newest
    /// backup.
    #[arg(long, value_name = "DAYS", default_value_t = 35)]
    keep_days: u16,
    /// Keep at least this many of the newest backups.
    #[arg(
        long,
        value_name = "N",
        default_value_t = 7,
        value_parser = clap::value_parser!(u16).range(1..)
    )]
    keep_last: u16,
    /// Show what would be deleted, and delete nothing.
    #[arg(long)]
    dry_run: bool,
}

impl Prune {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let store = Store::open(&self.store, global.timeout)?;
        let Catalogue { complete, mut incomplete, mut invalid, archived } =
            Catalogue::read(&store).await?;
        // An invalid record may only mean a wrong CA. Its backup would still need its segments.
        if let Some((_, error)) = invalid.pop() {
            return Err(refused(error));
        }
        let (kept, mut expired) = retention::divide(complete, self.keep_days, self.keep_last);
        // An upload or a probe that is still running has written an object recently.
        let newest = kept.last().map(|backup| backup.times).unwrap_or_default();
        let is_abandoned = |active: Times| active.precedes(&newest, DAY_MS);
        incomplete.retain(|folder| is_abandoned(folder.last_active()));
        let mut probes = store.bucket.list(probe::FOLDER, "").await?;
        probes.retain(|it| {
            is_abandoned(Times { store: Some(it.modified_at_ms), ..Times::default() })
        });
        let probes: Vec<_> =
            probes.iter().map(|it| format!("{}/{}", probe::FOLDER, it.name)).collect();
        // The log that an archived backup needs is unknown, so the whole log is kept.
        let archive = match archived.is_empty() {
            true => store.bucket.list(log::FOLDER, "").await?,
            false => Vec::new(),
        };
        let mut unneeded = retention::unneeded_in_log(&archive, &kept);
        let (mut locked, mut locked_objects) = (Vec::new(), 0);
        let counts = [expired.len(), incomplete.len(), probes.len(), unneeded.len()];
        if !self.dry_run && counts != [0; 4] {
            let Store { bucket, .. } = Box::pin(read_back(store, &kept)).await.map_err(refused)?;
            for backup in std::mem::take(&mut expired) {
                let (is_deleted, remaining) = delete_backup(&bucket, &backup.name).await?;
                locked_objects += remaining;
                if is_deleted { expired.push(backup) } else { locked.push(backup) }
            }
            for folder in &incomplete {
                locked_objects += delete_backup(&bucket, &folder.name).await?.1;
            }
            // A backup that a lock has kept still needs its archive.
            unneeded = retention::unneeded_in_log(&archive, kept.iter().chain(&locked));
            let (records, segments): (Vec<_>, Vec<_>) =
                unneeded.iter().cloned().partition(|name| name.ends_with(SUFFIX));
            for names in [records, segments, probes] {
                locked_objects += bucket.delete(&names).await?;
            }
        }
        let record = Record::default()
            .with("dry_run", self.dry_run)
            .with("kept_backups", kept.len())
            .with("archived_backups", archived.len())
            .with("expired_uploads", incomplete.len())
            .with("expired_segments", unneeded.iter().filter(|it| !it.ends_with(SUFFIX)).count())
            .with("locked_objects", locked_objects);
        Ok(Page::default()
            .one(record)
            .many("expired_backups", expired.iter().map(list::row).collect())
            .many("locked_backups", locked.iter().map(list::row).collect()))
    }
}

/// Deletes a backup's folder. Returns whether the backup is gone, and the number of its objects that
/// remain because of a lock.
///
/// The objects are deleted in the reverse order of their upload. An interruption therefore leaves no
/// backup that is listed as complete but is not. A lock on the newest objects keeps the whole backup.
async fn delete_backup(bucket: &Bucket, name: &str) -> Result<(bool, usize)> {
    let (folder, completion) = (format!("{}/{name}", catalogue::FOLDER), completion_record(name));
    let (mut tests, mut records, mut files) = (Vec::new(), Vec::new(), Vec::new());
    let listed = bucket.list(&folder, "").await?;
    for object in &listed {
        match format!("{folder}/{}", object.name) {
            path if path == completion => records.push(path),
            path if is_test_record(&object.name) => tests.push(path),
            path => files.push(path),
        }
    }
    let locked_tests = bucket.delete(&tests).await?;
    if locked_tests > 0 || bucket.delete(&records).await? > 0 {
        return Ok((false, locked_tests + records.len() + files.len()));
    }
    Ok((true, bucket.delete(&files).await?))
}

/// Reads the newest backup with its archive, and the newest backup that passed a restore test.
async fn read_back(store: Store, kept: &[Backup]) -> Result<Store> {
    let Some((newest, older)) = kept.split_last() else { return Ok(store) };
    let tested = older.iter().rfind(|backup| backup.tested_at_ms.is_some());
    for backup in tested.iter().filter(|_| newest.tested_at_ms.is_none()) {
        for object in &backup.record.objects {
            transfer::download(&store.bucket, object, None).await?;
        }
    }
    let log = Continuation::find(&store, newest, None).await?;
    let selection = Selection { store, backup: newest.clone(), log, keys: None };
    selection.read(None).await?;
    Ok(selection.store)
}

fn refused(error: anyhow::Error) -> anyhow::Error {
    let advice = "nothing was deleted. Correct the cause, or take a new backup and run `backup \
                  test-restore`. Remove an invalid backup with the object store's own tools";
    error.context(Advice(advice.to_owned()))
}
