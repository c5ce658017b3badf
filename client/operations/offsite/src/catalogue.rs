//! Finds the backups in a store.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use futures::StreamExt as _;
use registry_client::backup::BackupError;
use registry_client::new_request_id;
use registry_support::errors::Coded;
use registry_wording::text;
use time::format_description::BorrowedFormatItem;
use time::macros::format_description;
use time::{OffsetDateTime, PrimitiveDateTime};

use crate::Store;
use crate::bucket::{Archived, CONCURRENT_REQUESTS, Listed};
use crate::record::{Content, SUFFIX};
use crate::times::Times;

pub const FOLDER: &str = "backups";
/// The record that makes a backup complete, within the backup's folder. No file of a manifest can
/// have a name that begins with `backup.`.
const COMPLETE: &str = "backup";
/// The start of the names of the records of passed restore tests, within the backup's folder.
const TESTED: &str = "backup.tested";
/// The form of the UTC time with which a backup's name begins.
const NAME_TIME: &[BorrowedFormatItem<'_>] =
    format_description!("[year][month][day]T[hour][minute][second]Z");

/// Returns a unique name that sorts by the node's time, such as `20211216T093000Z-1a2b3c4d`.
pub fn backup_name(backup_id: &str, signed_at_ms: i64) -> Result<String> {
    let time = OffsetDateTime::from_unix_timestamp(signed_at_ms / 1_000)?.format(NAME_TIME)?;
    let id: String = backup_id.chars().filter(char::is_ascii_hexdigit).take(8).collect();
    Ok(format!("{time}-{id}"))
}

fn time_in_name(name: &str) -> Option<i64> {
    let time = PrimitiveDateTime::parse(name.split_once('-')?.0, NAME_TIME).ok()?;
    Some(time.assume_utc().unix_timestamp() * 1_000)
}

/// Returns the object name of a backup's encrypted file.
pub fn file_object(backup: &str, file: &str) -> String {
    format!("{FOLDER}/{backup}/{file}.age")
}

pub fn completion_record(backup: &str) -> String {
    format!("{FOLDER}/{backup}/{COMPLETE}{SUFFIX}")
}

/// Returns a new name for the record of a passed restore test.
pub fn new_test_record(backup: &str) -> Result<String> {
    Ok(format!("{FOLDER}/{backup}/{TESTED}.{}{SUFFIX}", new_request_id()?))
}

/// Returns whether a name within a backup's folder belongs to the record of a restore test.
pub fn is_test_record(name: &str) -> bool {
    name.starts_with(TESTED) && name.ends_with(SUFFIX)
}

/// What a listing shows of a backup's folder.
#[derive(Debug, Default)]
pub struct Folder {
    pub name: String,
    /// The store's time of the first upload.
    began_at_ms: Option<i64>,
    /// The store's time of the latest upload.
    pub modified_at_ms: i64,
    /// The store's time and the name of the latest record of a restore test.
    test_record: Option<(i64, String)>,
}

impl Folder {
    fn new(name: &str) -> Self {
        Self { name: name.to_owned(), ..Self::default() }
    }

    fn add(&mut self, file: &str, at_ms: i64) {
        self.modified_at_ms = self.modified_at_ms.max(at_ms);
        if is_test_record(file) {
            self.test_record = self.test_record.take().max(Some((at_ms, file.to_owned())));
        } else {
            self.began_at_ms = Some(self.began_at_ms.map_or(at_ms, |first| first.min(at_ms)));
        }
    }

    /// Returns the latest times at which the upload is known to have run.
    pub fn last_active(&self) -> Times {
        Times { node: time_in_name(&self.name), writer: None, store: Some(self.modified_at_ms) }
    }

    /// Returns whether the node's clock or the store's clock puts this folder after a backup.
    fn may_follow(&self, backup: &Backup) -> bool {
        self.name > backup.name || self.began_at_ms > backup.times.store
    }
}

/// A backup with a valid record.
#[derive(Clone, Debug, Default)]
pub struct Backup {
    pub name: String,
    pub record: Content,
    /// When the backup was taken.
    pub times: Times,
    /// When the backup last passed a restore test.
    pub tested_at_ms: Option<i64>,
}

impl Backup {
    /// Returns the size of the encrypted objects.
    pub fn bytes(&self) -> u64 {
        self.record.objects.iter().map(|object| object.checksum.bytes).sum()
    }
}

/// All backups of a store.
#[derive(Default)]
pub struct Catalogue {
    /// The complete backups, from the oldest state to the newest. The store's unsigned times alone
    /// cannot change the order.
    pub complete: Vec<Backup>,
    /// The uploads that have no record.
    pub incomplete: Vec<Folder>,
    /// The backups with an invalid record, each with the error.
    pub invalid: Vec<(Folder, anyhow::Error)>,
    /// The backups in an archive storage class, whose records cannot be read, each with the error.
    pub archived: Vec<(Folder, anyhow::Error)>,
}

impl Catalogue {
    pub async fn read(store: &Store) -> Result<Self> {
        let mut folders = BTreeMap::<String, Folder>::new();
        for Listed { name, modified_at_ms } in store.bucket.list(FOLDER, "").await? {
            if let Some((backup, file)) = name.split_once('/') {
                let folder = folders.entry(backup.to_owned());
                folder.or_insert_with(|| Folder::new(backup)).add(file, modified_at_ms);
            }
        }
        let reads = futures::stream::iter(folders.into_values())
            .map(|folder| async move { (read_backup(store, &folder).await, folder) });
        let mut reads = reads.buffered(CONCURRENT_REQUESTS);
        let mut catalogue = Self::default();
        while let Some((read, folder)) = reads.next().await {
            match read {
                Ok(Some(backup)) => catalogue.complete.push(backup),
                Ok(None) => catalogue.incomplete.push(folder),
                Err(error) if error.is::<BackupError>() => catalogue.invalid.push((folder, error)),
                Err(error) if error.is::<Archived>() => catalogue.archived.push((folder, error)),
                Err(error) => return Err(error),
            }
        }
        sort(&mut catalogue.complete);
        Ok(catalogue)
    }

    /// Returns the newest complete backup. If there are only invalid or archived backups, fails
    /// with the error of such a backup.
    pub fn into_newest(mut self, store: &Store) -> Result<Backup> {
        self.complete.pop().ok_or_else(|| match self.invalid.pop().or(self.archived.pop()) {
            Some((_, error)) => error,
            None => no_backup(store, FOLDER),
        })
    }
}

/// Orders backups from the oldest state to the newest.
///
/// After a split, the stopped ledger may have the higher epoch or the longer log. A ledger counts as
/// stopped if another ledger was backed up after its last backup. That later backup needs a quorum,
/// because a node without one may belong to a lost city.
fn sort(backups: &mut [Backup]) {
    let ledger = |backup: &Backup| (backup.record.recovery_epoch, backup.record.failover_id);
    let with_quorum = backups.iter().filter(|backup| backup.record.had_quorum);
    let latest_ms = with_quorum.map(|backup| backup.times.agreed_ms()).max();
    let recent = backups.iter().filter(|backup| Some(backup.times.agreed_ms()) >= latest_ms);
    let running: BTreeSet<_> = recent.map(ledger).collect();
    backups.sort_by_key(|backup| {
        let Content { recovery_epoch, last_index, taken_at_ms, .. } = backup.record;
        (running.contains(&ledger(backup)), recovery_epoch, last_index, taken_at_ms)
    });
}

/// Returns the backup with this name, or without a name the newest backup. Fails if a later backup
/// is invalid or archived, so that tampering never silently selects an older backup.
pub async fn choose(store: &Store, name: Option<&str>) -> Result<Backup> {
    if let Some(name) = name {
        let path = format!("{FOLDER}/{name}");
        if name.is_empty() || !name.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'-') {
            return Err(no_backup(store, &path));
        }
        let mut folder = Folder::new(name);
        for object in store.bucket.list(&path, "").await? {
            folder.add(&object.name, object.modified_at_ms);
        }
        return read_backup(store, &folder).await?.ok_or_else(|| no_backup(store, &path));
    }
    let mut catalogue = Catalogue::read(store).await?;
    catalogue.invalid.append(&mut catalogue.archived);
    let is_later =
        |folder: &Folder| catalogue.complete.last().is_none_or(|it| folder.may_follow(it));
    match catalogue.invalid.iter().rposition(|(folder, _)| is_later(folder)) {
        Some(position) => Err(catalogue.invalid.swap_remove(position).1),
        None => catalogue.into_newest(store),
    }
}

async fn read_backup(store: &Store, folder: &Folder) -> Result<Option<Backup>> {
    let name = folder.name.clone();
    let Some(signed) = store.record(&completion_record(&name)).await? else { return Ok(None) };
    let test = match &folder.test_record {
        Some((_, file)) => store.record(&format!("{FOLDER}/{name}/{file}")).await?,
        None => None,
    };
    let mut record = signed.content;
    record.had_quorum &= signed.attestation.recovery_epoch == record.recovery_epoch;
    let (node, writer) = (Some(record.taken_at_ms), record.writer_clock_ms);
    let times = Times { node, writer, store: folder.began_at_ms };
    Ok(Some(Backup { name, record, times, tested_at_ms: test.map(|test| test.times.agreed_ms()) }))
}

fn no_backup(store: &Store, folder: &str) -> anyhow::Error {
    Coded {
        reason: "NO_BACKUP",
        text: text!("{} contains no complete backup", store.bucket.url(folder)),
        hint: "check `bucket`, `prefix` and `cluster_id` in the store file. `backup list` shows \
               the backups, and `backup create` takes a new backup",
    }
    .into()
}

#[cfg(test)]
mod tests {
    use super::super::times::DAY_MS;
    use super::super::times::tests::with_error;
    use super::*;

    fn folder(node_day: i64, store_day: i64) -> Folder {
        let mut folder = Folder::new(&backup_name("1a2b", node_day * DAY_MS).expect("a name"));
        folder.add("CURRENT.age", store_day * DAY_MS);
        folder
    }

    #[test]
    fn a_backup_from_a_fast_clock_does_not_hide_a_later_invalid_backup() {
        let times = with_error(100 * DAY_MS, 0, 60 * DAY_MS);
        let fast = Backup { name: folder(160, 100).name, times, ..Backup::default() };
        assert!(folder(101, 101).may_follow(&fast));
        assert!(!folder(99, 99).may_follow(&fast));
    }

    /// Returns the day of the newest backup. Each row has a day, an epoch, a failover id, a log index
    /// and whether the node had a quorum. The node's clock of the first row is 60 days ahead.
    fn newest<const N: usize>(rows: [(i64, u64, u64, u64, bool); N]) -> String {
        let mut error_ms = 60 * DAY_MS;
        let mut backups = rows.map(|(day, recovery_epoch, failover_id, last_index, had_quorum)| {
            let record = Content {
                recovery_epoch,
                failover_id,
                last_index,
                had_quorum,
                ..Content::default()
            };
            let times = with_error(day * DAY_MS, 0, std::mem::take(&mut error_ms));
            Backup { name: day.to_string(), record, times, tested_at_ms: None }
        });
        sort(&mut backups);
        backups[N - 1].name.clone()
    }

    #[test]
    fn the_ledger_that_continues_after_a_split_has_the_newest_backup() {
        assert_eq!(newest([(1, 1, 7, 900, true), (2, 1, 8, 500, true)]), "2", "a shorter log");
        assert_eq!(newest([(1, 1, 7, 900, true), (2, 0, 0, 500, true)]), "2", "a lower epoch");
        let later_outage = [(1, 1, 7, 900, true), (2, 1, 8, 500, true), (3, 1, 8, 520, false)];
        assert_eq!(newest(later_outage), "3");
        assert_eq!(newest([(1, 1, 7, 900, true), (2, 0, 0, 500, false)]), "1", "a lost city");
        assert_eq!(
            newest([(1, 0, 0, 500, true), (2, 1, 7, 900, false)]),
            "2",
            "a lagging survivor"
        );
        assert_eq!(newest([(1, 1, 7, 900, true), (2, 1, 7, 500, true)]), "1", "a lagging follower");
    }

    #[test]
    fn a_running_upload_does_not_look_abandoned_to_one_wrong_clock() {
        let is_abandoned =
            |it: Folder| it.last_active().precedes(&with_error(100 * DAY_MS, 0, 0), DAY_MS);
        assert!(is_abandoned(folder(98, 98)));
        assert!(!is_abandoned(folder(40, 100)) && !is_abandoned(folder(100, 40)));
    }
}
