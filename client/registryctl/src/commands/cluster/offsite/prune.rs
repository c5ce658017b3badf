//! `backup prune`: deletes old backups, and the segments that no remaining backup needs.

use std::path::PathBuf;

use anyhow::Result;
use clap::Args;

use super::catalogue::{self, Backup, Catalogue, completion_record};
use super::log::{self, Continuation, Span};
use super::record::SUFFIX;
use super::restore::Selection;
use super::{Store, list, transfer};
use crate::args::Global;
use crate::exit::Advice;
use crate::output::{Page, Record};

const DAY_MS: i64 = 86_400_000;

#[derive(Debug, Args)]
pub(crate) struct Prune {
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
    pub(in crate::commands::cluster) async fn run(&self, global: &Global) -> Result<Page> {
        let store = Store::open(&self.store, global)?;
        let Catalogue { complete, incomplete, mut invalid } = Catalogue::read(&store).await?;
        // An invalid record may only mean a wrong CA. Its backup would still need its segments.
        if let Some((_, error)) = invalid.pop() {
            return Err(refused(error));
        }
        let (kept, expired) = self.divide(complete);
        // An upload that is still running has written an object recently.
        let cutoff_ms = kept.last().map_or(i64::MIN, |newest| newest.record.taken_at_ms - DAY_MS);
        let abandoned = incomplete.iter().filter(|(_, modified_ms)| *modified_ms < cutoff_ms);
        let mut folders: Vec<&str> = abandoned.map(|(name, _)| name.as_str()).collect();
        let abandoned = folders.len();
        folders.extend(expired.iter().map(|backup| backup.name.as_str()));
        let listed = store.bucket.list(log::FOLDER, "").await?.into_iter();
        let unneeded = listed.filter(|object| is_unneeded(&object.name, &kept));
        let (records, segments): (Vec<String>, Vec<String>) = unneeded
            .map(|object| format!("{}/{}", log::FOLDER, object.name))
            .partition(|name| name.ends_with(SUFFIX));
        let is_idle = folders.is_empty() && records.is_empty() && segments.is_empty();
        if !self.dry_run && !is_idle {
            let store = Box::pin(read_back(store, &kept)).await.map_err(refused)?;
            // Delete each record before its objects, so that an interruption leaves no backup that
            // is listed as complete but is not.
            for name in folders {
                store.bucket.delete(&[completion_record(name)]).await?;
                let folder = format!("{}/{name}", catalogue::FOLDER);
                let objects = store.bucket.list(&folder, "").await?.into_iter();
                let names: Vec<_> = objects.map(|of| format!("{folder}/{}", of.name)).collect();
                store.bucket.delete(&names).await?;
            }
            store.bucket.delete(&records).await?;
            store.bucket.delete(&segments).await?;
        }
        let record = Record::default()
            .with("dry_run", self.dry_run)
            .with("kept_backups", kept.len())
            .with("expired_uploads", abandoned)
            .with("expired_segments", segments.len());
        Ok(Page::default()
            .one(record)
            .many("expired_backups", expired.iter().map(list::row).collect()))
    }

    /// Divides backups, ordered from oldest to newest, into those to keep and those to delete.
    ///
    /// Ages are relative to the newest backup. Nothing therefore expires when backups have stopped,
    /// or when this machine's clock is wrong.
    fn divide(&self, backups: Vec<Backup>) -> (Vec<Backup>, Vec<Backup>) {
        let newest_ms = backups.last().map_or(0, |newest| newest.record.taken_at_ms);
        let start_ms = newest_ms - i64::from(self.keep_days) * DAY_MS;
        // A restore to the start of the period needs the last backup before that start.
        let base = backups.iter().rposition(|backup| backup.record.taken_at_ms <= start_ms);
        let tested = backups.iter().rposition(|backup| backup.tested_at_ms.is_some());
        let first_of_last = backups.len().saturating_sub(self.keep_last.into());
        let (mut kept, mut expired) = (Vec::new(), Vec::new());
        for (position, backup) in backups.into_iter().enumerate() {
            let is_kept = position >= first_of_last
                || backup.record.taken_at_ms > start_ms
                || [base, tested].contains(&Some(position));
            if is_kept { kept.push(backup) } else { expired.push(backup) }
        }
        (kept, expired)
    }
}

/// Returns whether an object, named relative to the log's folder, precedes every kept backup.
fn is_unneeded(name: &str, kept: &[Backup]) -> bool {
    let Some((epoch, name)) = name.split_once('/') else { return false };
    let (Ok(epoch), Some(Backup { record: oldest, .. })) = (epoch.parse::<u64>(), kept.first())
    else {
        return false;
    };
    let ends_earlier = Span::parse(name).is_some_and(|span| span.last <= oldest.last_index);
    epoch < oldest.recovery_epoch || (epoch == oldest.recovery_epoch && ends_earlier)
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
    let log = Continuation::find(&store, &newest.record, None).await?;
    let selection = Selection { store, backup: newest.clone(), log, keys: None };
    selection.read(None).await?;
    Ok(selection.store)
}

fn refused(error: anyhow::Error) -> anyhow::Error {
    let advice = "nothing was deleted. Correct the cause, or take a new backup and run `backup \
                  test-restore`. Remove an invalid backup with the object store's own tools";
    error.context(Advice(advice.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::super::record::Content;
    use super::*;

    fn backup(day: u16, is_tested: bool) -> Backup {
        let record = Content {
            recovery_epoch: 1,
            last_index: u64::from(day) * 10,
            taken_at_ms: i64::from(day) * DAY_MS,
            ..Content::default()
        };
        Backup { name: day.to_string(), record, tested_at_ms: is_tested.then_some(1) }
    }

    fn kept(keep_days: u16, keep_last: u16, tested: &[u16]) -> Vec<String> {
        let backups = [1, 2, 3, 10, 20, 21].map(|day| backup(day, tested.contains(&day)));
        let prune = Prune { store: PathBuf::new(), keep_days, keep_last, dry_run: true };
        prune.divide(backups.into()).0.into_iter().map(|backup| backup.name).collect()
    }

    #[test]
    fn retention_keeps_the_period_the_last_backups_and_the_last_tested_backup() {
        assert_eq!(kept(0, 1, &[]), ["21"]);
        assert_eq!(kept(0, 4, &[]), ["3", "10", "20", "21"]);
        assert_eq!(kept(5, 1, &[]), ["10", "20", "21"], "day 16 is restored from day 10");
        assert_eq!(kept(0, 1, &[1, 2]), ["2", "21"]);
        assert_eq!(kept(35, 1, &[]).len(), 6);
    }

    #[test]
    fn only_segments_before_the_oldest_kept_backup_are_unneeded() {
        let kept = [backup(2, false), backup(3, false)];
        for name in ["1/20-11.record", "1/20-11.ab.age", "0/99-90.record", "0/head.record"] {
            assert!(is_unneeded(name, &kept), "{name}");
            assert!(!is_unneeded(name, &[]), "without a backup, {name} stays");
        }
        for name in ["1/21-15.record", "1/head.record", "2/5-1.record", "notes.txt"] {
            assert!(!is_unneeded(name, &kept), "{name}");
        }
    }
}
