//! Alarms about this node's disk, clock and TLS certificates, and about log archiving.

use std::path::Path;
use std::time::Duration;

use registry_ledger::Message;

use super::{Alarm, Code, messages};
use crate::config::Config;
use crate::raft::{Copies, RaftStatus, Unverified, now_ms};
use crate::security::{Certificates, Concern};
use crate::storage::recovery::safety_copy;

/// The disk alarm is raised when less than 1/20 of the disk is free.
const DISK_PARTS: u64 = 20;
/// An alarm is raised when a log write takes longer than this. A healthy disk needs only
/// milliseconds.
const LOG_WRITE_TIMEOUT: Duration = Duration::from_secs(3);

/// Free and total space of the file system that holds the data folder.
#[derive(Clone, Copy)]
pub(in crate::services) struct Disk {
    pub(in crate::services) free_bytes: u64,
    pub(in crate::services) total_bytes: u64,
}

impl Disk {
    /// Returns the text of the disk alarm, if too little space is free.
    pub(in crate::services) fn shortage(self) -> Option<Message> {
        let gib = self.free_bytes >> 30;
        (self.free_bytes < self.total_bytes / DISK_PARTS).then(|| messages::disk_low(gib))
    }
}

/// Returns the disk space, or `None` if the operating system does not report it.
pub(in crate::services) fn disk(config: &Config) -> Option<Disk> {
    disk_of(&config.node.data_dir)
}

/// Returns the space on the disk of a folder, or `None` if the operating system does not report it.
pub(in crate::services) fn disk_of(folder: &Path) -> Option<Disk> {
    let stat = rustix::fs::statvfs(folder).ok()?;
    let free_bytes = stat.f_bavail.saturating_mul(stat.f_frsize);
    Some(Disk { free_bytes, total_bytes: stat.f_blocks.saturating_mul(stat.f_frsize) })
}

/// Returns an alarm text if the data folder could not be copied for a recovery, so that operators
/// can fix this before a city is lost.
fn not_copyable(data_dir: &Path) -> Option<Message> {
    let error = safety_copy::check_readable(data_dir).err()?;
    Some(messages::data_folder_not_copyable(error))
}

/// Returns the alarms about a clock that differs from the other nodes' clocks, and a hung disk.
pub(super) fn of_clock_and_log(raft: &RaftStatus) -> Vec<Alarm> {
    let mut alarms = Vec::new();
    if let Some(by_ms) = raft.clock_ahead_ms {
        alarms.push(Alarm::new(Code::ClockAhead, messages::clock_ahead(by_ms)));
    }
    if let Some(by_ms) = raft.clock_behind_ms {
        alarms.push(Alarm::new(Code::ClockBehind, messages::clock_behind(by_ms)));
    }
    if let Some(age) = raft.log_write_age.filter(|age| *age > LOG_WRITE_TIMEOUT) {
        alarms.push(Alarm::new(Code::DiskStalls, messages::disk_stalls(age.as_secs())));
    }
    alarms
}

pub(super) fn of(config: &Config, certificates: &Certificates, raft: &RaftStatus) -> Vec<Alarm> {
    let mut alarms = of_clock_and_log(raft);
    alarms.extend(certificates.alarms(now_ms() / 1_000).into_iter().map(|(concern, text)| {
        let code = match concern {
            Concern::Ends => Code::CertificateEnds,
            Concern::NotTaken => Code::CertificateNotTaken,
            Concern::ListAtRisk => Code::RevocationListAtRisk,
        };
        Alarm::new(code, text)
    }));
    let not_copied = not_copyable(&config.node.data_dir);
    alarms.extend(not_copied.map(|text| Alarm::new(Code::DataFolderNotCopyable, text)));
    let shortage = disk(config).and_then(Disk::shortage);
    alarms.extend(shortage.map(|text| Alarm::new(Code::DiskLow, text)));
    alarms
}

/// Returns an alarm if archiving lags. Entries that are not archived would be lost if all nodes
/// were lost.
pub(super) fn of_copies(copies: &Copies) -> Option<Alarm> {
    let minutes = copies.archive_missed()?.as_secs() / 60;
    Some(Alarm::new(Code::ArchiveBehind, messages::archive_behind(minutes)))
}

/// Returns an alarm if restore tests are in use, and the latest test failed or is overdue.
pub(super) fn of_restore_tests(copies: &Copies) -> Option<Alarm> {
    let text = match copies.unverified()? {
        Unverified::TestFailed => messages::restore_test_failed(),
        Unverified::TestOverdue(age) => {
            let days = age.as_secs() / 86_400;
            messages::restore_test_overdue(days)
        }
    };
    Some(Alarm::new(Code::BackupUnverified, text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_entry_that_a_recovery_could_not_copy_raises_the_alarm() {
        let data = tempfile::tempdir().expect("a directory");
        assert_eq!(not_copyable(data.path()), None);
        std::os::unix::fs::symlink("nowhere", data.path().join("stray")).expect("linked");
        let text = not_copyable(data.path()).expect("a dangling link").to_string();
        assert!(text.contains("stray"), "{text}");
    }
}
