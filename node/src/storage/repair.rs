//! The folders of a node that replaces its damaged data with a copy from a peer (decision 16).
//!
//! The damaged files stay in place until the copy is complete and durable. Meanwhile the node runs
//! on empty stores in `repair/empty`, and collects the copy in `repair/copy`. A crash in that time
//! changes nothing: the next start finds the same damage and the same vote.
//!
//! Moving the damaged log to the folder `damaged` commits the repair. The next start finishes an
//! interrupted exchange of the folders. The new log moves into place last, and every release refuses
//! a data folder without a log, so no release can start from a mixture.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::{fs, io};

use super::data_dir::remove_if_present;
use super::ledger::write_behind::with_replacements;
use super::log::durability_watermark::DurabilityWatermark;
use super::log::simulated_disk::simulated;
use super::scrub::{Damage, FileKind};
use super::{RefilledLog, StorageError, UNREADABLE, io_error, sync_folder};
use crate::consensus_types::{LeaderId, LogId};

/// Name of the folder with the files of an unfinished repair.
pub(super) const WORK: &str = "repair";
/// Name of the folder with the files that the latest repair replaced.
pub(super) const SET_ASIDE: &str = "damaged";
const LOG: &str = "log";
const SNAPSHOTS: &str = "snapshots";
/// Names of the files that report damage. Each contains a description.
const LOG_REQUEST: &str = "requested";
const LEDGER_REQUEST: &str = "requested-for-ledger";

/// The folders of a repair in one data folder.
#[derive(Clone)]
pub(crate) struct RepairFolders {
    data: PathBuf,
}

impl RepairFolders {
    pub(crate) fn of(data: &Path) -> Self {
        Self { data: data.to_owned() }
    }

    fn work(&self, name: &str) -> PathBuf {
        self.data.join(WORK).join(name)
    }

    /// Reports damage. A running node repairs it as soon as it can, and so does the node's next
    /// start, although its files may still open.
    pub(crate) fn request(&self, damage: &Damage) -> Result<(), StorageError> {
        let is_log = damage.kind.is_part_of_log();
        let path = self.work(if is_log { LOG_REQUEST } else { LEDGER_REQUEST });
        fs::create_dir_all(self.data.join(WORK))
            .and_then(|()| fs::write(&path, &damage.cause))
            .map_err(|e| io_error("write", &path, e))
    }

    /// Reports damage of the ledger or its snapshot, for a caller that can do nothing about a failure.
    pub(crate) fn report_ledger(&self, cause: String) {
        self.report(&Damage { kind: FileKind::Ledger, cause });
    }

    /// Reports damage, for a caller that can do nothing about a failure.
    pub(crate) fn report(&self, damage: &Damage) {
        if let Err(error) = self.request(damage) {
            tracing::error!(%error, cause = damage.cause, "the repair could not be requested");
        }
    }

    /// Returns the damage that was reported. Damage of the log comes first, because it is worse.
    pub(crate) fn requested(&self) -> Option<Damage> {
        let requests = [(LOG_REQUEST, FileKind::Log), (LEDGER_REQUEST, FileKind::Ledger)];
        requests.into_iter().find_map(|(name, kind)| {
            let cause = fs::read(self.work(name)).ok()?;
            Some(Damage { kind, cause: String::from_utf8_lossy(&cause).into_owned() })
        })
    }

    /// Removes the request for a repair, and returns its damage. A request counts only once, so a
    /// node whose repair cannot proceed can be restarted from its own files.
    pub(crate) fn take_request(&self) -> Result<Option<Damage>, StorageError> {
        let damage = self.requested();
        remove_if_present(&self.work(LOG_REQUEST))?;
        remove_if_present(&self.work(LEDGER_REQUEST))?;
        Ok(damage)
    }

    /// Returns the node's last vote, from the copy outside the log's database. Returns `None` if
    /// that copy is lost too.
    pub(crate) fn surviving_vote(&self) -> Option<LeaderId> {
        DurabilityWatermark::look(&self.data.join(LOG)).ok()??.vote
    }

    /// Prepares a repair, and returns the folder for the empty stores on which the node runs. The
    /// files of the previous repair are removed, because the copy may need their space.
    pub(crate) fn begin(&self) -> Result<PathBuf, StorageError> {
        let empty = self.work("empty");
        remove_log(&empty.join(LOG))?;
        for folder in [&empty, &self.work("ready"), &self.data.join(SET_ASIDE)] {
            remove_if_present(folder)?;
        }
        fs::create_dir_all(&empty).map_err(|e| io_error("create", &empty, e))?;
        Ok(empty)
    }

    /// Returns the folder in which the peer's snapshot arrives. It is kept between attempts, so that
    /// files are not fetched twice.
    pub(crate) fn snapshots(&self) -> PathBuf {
        self.work("copy").join(SNAPSHOTS)
    }

    /// Begins the copy of the peer's log after the entry `snapshot`, and discards any earlier attempt.
    pub(crate) fn new_log(&self, snapshot: Option<LogId>) -> Result<RefilledLog, StorageError> {
        let folder = self.work("copy").join(LOG);
        remove_log(&folder)?;
        RefilledLog::create(&folder, snapshot)
    }

    /// Replaces the damaged data with the finished copy. The storage must be closed.
    pub(crate) fn install(&self) -> Result<(), StorageError> {
        let (copy, log) = (self.work("copy"), self.data.join(LOG));
        sync_folder(&copy)?;
        rename(&copy, &self.work("ready"))?;
        self.set_aside(&log)?;
        if let Some((own, copy)) = simulated(&log).zip(simulated(&copy.join(LOG))) {
            own.replace_with(&copy);
        }
        self.finish_install()
    }

    /// Finishes an installation that was committed. Does nothing in any other state.
    ///
    /// A finished copy is never used while the old log is in place. An older release may have run on
    /// that log in the meantime, and the copy would lack the entries that it acknowledged.
    pub(crate) fn finish_install(&self) -> Result<(), StorageError> {
        let (ready, log) = (self.work("ready"), self.data.join(LOG));
        if log.exists() || !ready.join(LOG).exists() {
            return Ok(());
        }
        // The node builds its new ledger from the snapshot and the log when it starts.
        for folder in with_replacements(&self.data.join("ledger")) {
            self.set_aside(&folder)?;
        }
        if ready.join(SNAPSHOTS).exists() {
            self.set_aside(&self.data.join(SNAPSHOTS))?;
            rename(&ready.join(SNAPSHOTS), &self.data.join(SNAPSHOTS))?;
        }
        rename(&ready.join(LOG), &log)
    }

    /// Removes the leftovers of a repair, once the node has opened intact data.
    pub(crate) fn clean_up(&self) -> Result<(), StorageError> {
        remove_if_present(&self.data.join(WORK))
    }

    /// Returns whether the files that a repair replaced are still there.
    pub(crate) fn has_set_aside(&self) -> bool {
        self.data.join(SET_ASIDE).exists()
    }

    fn set_aside(&self, folder: &Path) -> Result<(), StorageError> {
        let Some(name) = folder.file_name().filter(|_| folder.exists()) else { return Ok(()) };
        let aside = self.data.join(SET_ASIDE);
        match fs::create_dir(&aside) {
            Err(e) if e.kind() != ErrorKind::AlreadyExists => Err(io_error("create", &aside, e)),
            _ => {
                remove_if_present(&aside.join(name))?;
                rename(folder, &aside.join(name))
            }
        }
    }
}

/// Requests a repair if `error` shows that the log or the ledger in `folder` is damaged. Every read
/// and write of a running node's databases reports its failure here.
pub(super) fn request_if_damaged(folder: &Path, error: &StorageError) {
    if let Some((data, cause)) = folder.parent().zip(error.damage()) {
        let kind = if folder.ends_with(LOG) { FileKind::Log } else { FileKind::Ledger };
        RepairFolders::of(data).report(&Damage { kind, cause });
    }
}

/// Requests a repair if the disk cannot read a file of the snapshot or the backup in `folder`. The
/// live ledger shares those files. A missing file is no damage here, because a newer copy replaces
/// such a folder at any time.
pub(crate) fn report_if_unreadable(folder: &Path, error: &io::Error) {
    let code = error.raw_os_error().filter(|code| UNREADABLE.contains(code));
    if let Some((copies, code)) = folder.parent().zip(code) {
        request_if_damaged(copies, &io_error("read", folder, io::Error::from_raw_os_error(code)));
    }
}

fn remove_log(folder: &Path) -> Result<(), StorageError> {
    if let Some(disk) = simulated(folder) {
        disk.clear();
    }
    remove_if_present(folder)
}

/// Renames a folder durably, so that a power cut cannot change the order of two renames.
fn rename(from: &Path, to: &Path) -> Result<(), StorageError> {
    fs::rename(from, to).map_err(|e| io_error("rename", from, e))?;
    [to, from].into_iter().filter_map(Path::parent).try_for_each(sync_folder)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::storage_id;

    /// The renames of an installation, in order.
    const RENAMES: [(&str, &str); 7] = [
        ("repair/copy", "repair/ready"),
        ("log", "damaged/log"),
        ("ledger", "damaged/ledger"),
        ("ledger.next", "damaged/ledger.next"),
        ("snapshots", "damaged/snapshots"),
        ("repair/ready/snapshots", "snapshots"),
        ("repair/ready/log", "log"),
    ];

    fn with_finished_copy() -> tempfile::TempDir {
        let data = tempfile::tempdir().expect("a folder");
        let old = ["log", "ledger", "ledger.next", "snapshots", "damaged"].map(|it| (it, "old"));
        let new = ["repair/copy/log", "repair/copy/snapshots"].map(|it| (it, "new"));
        for (folder, age) in old.into_iter().chain(new) {
            fs::create_dir_all(data.path().join(folder)).expect("created");
            fs::write(data.path().join(folder).join("age"), age).expect("written");
        }
        storage_id::write(data.path(), [7; 16]).expect("written");
        data
    }

    fn ages(data: &Path) -> [String; 5] {
        ["log", "snapshots", "ledger", "ledger.next", "damaged/log"]
            .map(|folder| fs::read_to_string(data.join(folder).join("age")).unwrap_or_default())
    }

    #[test]
    fn a_crash_at_any_step_of_an_installation_leaves_all_old_or_all_new_data() {
        let (old, new) = (["old", "old", "old", "old", ""], ["new", "new", "", "", "old"]);
        for steps in 0..=RENAMES.len() {
            let folder = with_finished_copy();
            let data = folder.path();
            for (from, to) in &RENAMES[..steps] {
                fs::rename(data.join(from), data.join(to)).expect("renamed");
            }
            let is_mixed = ages(data) != old && ages(data) != new;
            let is_refused = storage_id::check_log_is_there(data).is_err();
            assert_eq!(is_refused, is_mixed, "by an older release, after {steps} steps");
            RepairFolders::of(data).finish_install().expect("finished");
            assert_eq!(ages(data), if steps < 2 { old } else { new }, "after {steps} steps");
        }
        let folder = with_finished_copy();
        RepairFolders::of(folder.path()).install().expect("installed");
        assert_eq!(ages(folder.path()), new);
    }

    #[test]
    fn an_unreadable_snapshot_requests_a_repair_but_a_replaced_snapshot_does_not() {
        let data = tempfile::tempdir().expect("a folder");
        for (code, kind) in [(libc::ENOENT, None), (libc::ENODATA, Some(FileKind::Ledger))] {
            let snapshot = data.path().join(SNAPSHOTS).join("7");
            report_if_unreadable(&snapshot, &io::Error::from_raw_os_error(code));
            assert_eq!(RepairFolders::of(data.path()).requested().map(|it| it.kind), kind);
        }
    }

    #[test]
    fn a_failed_write_is_no_reason_for_a_repair_but_an_unreadable_sector_is() {
        let data = tempfile::tempdir().expect("a folder");
        let reads = super::super::UNREADABLE.map(|code| ("read", code, true));
        let others = [("write", libc::EIO), ("sync", libc::EIO), ("read", libc::EMFILE)];
        for (what, code, is_requested) in
            others.map(|it| (it.0, it.1, false)).into_iter().chain(reads)
        {
            let error = std::io::Error::from_raw_os_error(code);
            let of_rocks = format!("IO error: While {what} offset 0: 7.sst: {error}");
            assert_eq!(super::super::says_lost(&of_rocks), is_requested, "{of_rocks}");
            request_if_damaged(&data.path().join(LOG), &io_error(what, data.path(), error));
            let request = RepairFolders::of(data.path()).take_request().expect("read");
            assert_eq!(request.is_some(), is_requested, "{what}");
        }
    }

    #[test]
    fn a_request_counts_for_one_start() {
        let data = tempfile::tempdir().expect("a folder");
        let folders = RepairFolders::of(data.path());
        folders.report_ledger("a table".to_owned());
        assert_eq!(folders.take_request().expect("read").expect("a request").cause, "a table");
        assert_eq!(folders.take_request().expect("read"), None);
    }
}
