//! Tracks the times of the latest backup, log archive and restore test.
//!
//! A backup or an archive is fetched from a single node, but every node must notice when they are
//! overdue. The nodes therefore exchange these times, and each node persists them across restarts.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use prost::Message as _;
use registry_proto::peer::CopiesMade;
use tokio::time::Instant;

use crate::env::blocking;
use crate::raft::clocks::clock::now_ms;

/// File in the data folder that stores the times of the latest backup and archive, as an encoded
/// [`CopiesMade`]. Nothing else depends on this file.
const FILE: &str = "copies";
/// Minimum interval between writes to disk of the time at which the log archive was last up to
/// date. That time changes constantly, so not every change is written.
const WRITE_EVERY: Duration = Duration::from_secs(60);
/// A continuous log archive is overdue if it has not been up to date for this long. The time allows
/// for a restart of the archiving service.
const MISSED_AFTER_MS: i64 = 120_000;
/// A daily log archive is overdue if it has not been up to date for this long.
const DAILY_MISSED_AFTER_MS: i64 = 26 * 3_600_000;
/// A restore test is overdue if no test has passed for this long. The time allows for weekly tests.
const RESTORE_TEST_TIMEOUT: Duration = Duration::from_secs(8 * 24 * 3_600);

/// A time that is further in the future than this was recorded by a wrong clock.
const FUTURE_LIMIT_MS: i64 = 15 * 60_000;

/// Why the backups do not count as verified.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Unverified {
    /// The latest restore test failed.
    TestFailed,
    /// The latest restore test passed, but this long ago.
    TestOverdue(Duration),
}

/// The times of the latest backup and archive. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Copies {
    file: Arc<PathBuf>,
    state: Arc<Mutex<State>>,
    /// This lock is held while the file is being written.
    writing: Arc<Mutex<()>>,
}

struct State {
    made: CopiesMade,
    written_at: Option<Instant>,
}

impl Copies {
    /// Loads the times of the latest backup and log archive, as stored before the restart. An
    /// unreadable file is ignored, because the other nodes know these times too.
    pub(in crate::raft) fn open(data_dir: &Path) -> Self {
        let file = data_dir.join(FILE);
        let made = fs::read(&file).ok().and_then(|bytes| CopiesMade::decode(&bytes[..]).ok());
        let state = State { made: made.unwrap_or_default(), written_at: None };
        Self { file: Arc::new(file), state: Arc::new(Mutex::new(state)), writing: Arc::default() }
    }

    pub(crate) fn made(&self) -> CopiesMade {
        let made = &mut self.state.lock().made;
        // This node's clock was ahead, and has been corrected. A time in the future would hide
        // every later backup, archive and restore test.
        let has_failed = made.restore_test_failed_at_ms > made.restore_tested_at_ms;
        replace_future_times(made, now_ms());
        if has_failed {
            made.restore_tested_at_ms =
                made.restore_tested_at_ms.min(made.restore_test_failed_at_ms - 1);
        }
        *made
    }

    /// Records that a complete backup was just fetched.
    pub(crate) fn backed_up(&self) {
        self.told(&CopiesMade { backup_at_ms: now_ms(), ..Default::default() });
    }

    /// Records that a log archive was up to date at `at_ms`, meaning that it held every applied
    /// entry.
    pub(crate) fn archived(&self, at_ms: i64, comes_daily: bool) {
        let archive = CopiesMade {
            archive_at_ms: at_ms,
            archive_comes_daily: comes_daily,
            ..Default::default()
        };
        self.told(&archive);
    }

    /// Records that a restore test has just passed with the backup that was taken at
    /// `backup_at_ms`.
    pub(crate) fn restore_test_passed(&self, backup_at_ms: i64) {
        let at_ms = self.next_test_time();
        self.told(&CopiesMade {
            restore_tested_at_ms: at_ms,
            // A time in the future would hide all later backups.
            verified_backup_at_ms: backup_at_ms.min(at_ms),
            ..Default::default()
        });
    }

    /// Records that a restore test has just failed, and waits for the disk. If a restart lost the
    /// failure, the earlier pass would count again, and no alarm would report the backups.
    pub(crate) async fn restore_test_failed(&self) {
        let restore_test_failed_at_ms = self.next_test_time();
        self.told(&CopiesMade { restore_test_failed_at_ms, ..Default::default() });
        self.clone().persist().await;
    }

    /// Returns the current time, or a time after all known tests if another node's clock was ahead.
    fn next_test_time(&self) -> i64 {
        let made = self.made();
        let latest = made.restore_tested_at_ms.max(made.restore_test_failed_at_ms);
        now_ms().max(latest.saturating_add(1))
    }

    /// Merges the times of the latest backup and archive, from this node or a peer, and keeps the
    /// later values. A new time of a backup or a restore test is persisted immediately, and a new
    /// archive time periodically.
    pub(in crate::raft) fn told(&self, of: &CopiesMade) {
        // Ignore the times that a peer recorded with a clock that is ahead.
        let mut of = *of;
        replace_future_times(&mut of, 0);
        {
            let mut state = self.state.lock();
            let made = &mut state.made;
            let (has_backup, has_archive) =
                (of.backup_at_ms > made.backup_at_ms, of.archive_at_ms > made.archive_at_ms);
            let is_first = made.archive_at_ms == 0;
            if has_backup {
                made.backup_at_ms = of.backup_at_ms;
            }
            if has_archive {
                made.archive_at_ms = of.archive_at_ms;
                made.archive_comes_daily = of.archive_comes_daily;
            }
            let mut has_test = false;
            for (own, other) in [
                (&mut made.verified_backup_at_ms, of.verified_backup_at_ms),
                (&mut made.restore_tested_at_ms, of.restore_tested_at_ms),
                (&mut made.restore_test_failed_at_ms, of.restore_test_failed_at_ms),
            ] {
                has_test |= other > *own;
                *own = other.max(*own);
            }
            let is_due = state.written_at.is_none_or(|at| at.elapsed() >= WRITE_EVERY);
            if !(has_backup || has_test || (has_archive && (is_first || is_due))) {
                return;
            }
            state.written_at = Some(Instant::now());
        }
        // Write in the background, so that a slow disk does not delay the clock comparison.
        tokio::spawn(self.clone().persist());
    }

    /// Writes the file on a separate thread. A failure is only logged, because the peers also learn
    /// the times.
    async fn persist(self) {
        if let Ok(Err(error)) = blocking(move || self.write()).await {
            tracing::warn!(%error, "cannot persist the times of the last backup and archive");
        }
    }

    /// Replaces the file atomically.
    fn write(&self) -> std::io::Result<()> {
        let _one = self.writing.lock();
        registry_core::folder::replace_file(&self.file, &self.made().encode_to_vec())
    }

    /// Returns the time since the last backup, or `None` if there has been no backup.
    pub(crate) fn backup_age(&self) -> Option<Duration> {
        age(self.made().backup_at_ms)
    }

    /// Returns the time since an archive was last up to date, or `None` if there has been no
    /// archive.
    pub(crate) fn archive_age(&self) -> Option<Duration> {
        age(self.made().archive_at_ms)
    }

    /// Returns the time since a restore test last passed, or `None` if no test has passed.
    pub(crate) fn restore_test_age(&self) -> Option<Duration> {
        age(self.made().restore_tested_at_ms)
    }

    /// Returns the age of the newest backup that passed a restore test.
    pub(crate) fn verified_backup_age(&self) -> Option<Duration> {
        age(self.made().verified_backup_at_ms)
    }

    /// Returns why the backups are unverified. A cluster that never ran a restore test has no such
    /// reason.
    pub(crate) fn unverified(&self) -> Option<Unverified> {
        let made = self.made();
        if made.restore_test_failed_at_ms > made.restore_tested_at_ms {
            return Some(Unverified::TestFailed);
        }
        let overdue = self.restore_test_age().filter(|age| *age > RESTORE_TEST_TIMEOUT);
        overdue.map(Unverified::TestOverdue)
    }

    /// Returns the archive's age if the archive is overdue.
    pub(crate) fn archive_missed(&self) -> Option<Duration> {
        let daily = self.state.lock().made.archive_comes_daily;
        let missed_after_ms = if daily { DAILY_MISSED_AFTER_MS } else { MISSED_AFTER_MS };
        self.archive_age().filter(|age| age.as_millis() > missed_after_ms.unsigned_abs().into())
    }
}

/// Replaces each time that is implausibly far in the future with `replacement_ms`.
fn replace_future_times(made: &mut CopiesMade, replacement_ms: i64) {
    let latest_ms = now_ms().saturating_add(FUTURE_LIMIT_MS);
    for at_ms in [
        &mut made.backup_at_ms,
        &mut made.archive_at_ms,
        &mut made.verified_backup_at_ms,
        &mut made.restore_tested_at_ms,
        &mut made.restore_test_failed_at_ms,
    ] {
        if *at_ms > latest_ms {
            *at_ms = replacement_ms;
        }
    }
}

fn age(at_ms: i64) -> Option<Duration> {
    let age_ms = now_ms().saturating_sub(at_ms);
    // The age can be negative if the clock was set back after `at_ms`.
    (at_ms > 0).then(|| Duration::from_millis(u64::try_from(age_ms).unwrap_or(0)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn backups_are_unverified_after_a_failed_or_overdue_restore_test() {
        let folder = tempfile::tempdir().expect("a folder");
        let copies = Copies::open(folder.path());
        assert_eq!(copies.unverified(), None, "restore tests are optional");
        let restore_tested_at_ms = now_ms() - 9 * 24 * 3_600_000;
        copies.told(&CopiesMade { restore_tested_at_ms, ..Default::default() });
        assert!(matches!(copies.unverified(), Some(Unverified::TestOverdue(_))));
        copies.restore_test_passed(i64::MAX);
        assert_eq!(copies.unverified(), None);
        assert_eq!(copies.made().verified_backup_at_ms, copies.made().restore_tested_at_ms);
        // A peer whose clock is ahead recorded a pass. A later failure must still count.
        copies.told(&CopiesMade { restore_tested_at_ms: now_ms() + 60_000, ..Default::default() });
        copies.restore_test_failed().await;
        assert_eq!(copies.unverified(), Some(Unverified::TestFailed));
        let restarted = Copies::open(folder.path());
        assert_eq!(restarted.unverified(), Some(Unverified::TestFailed));
    }

    #[tokio::test]
    async fn a_time_from_a_fast_clock_does_not_hide_a_stopped_archive() {
        let folder = tempfile::tempdir().expect("a folder");
        let future_ms = now_ms() + 300 * 24 * 3_600_000;
        let wrong = CopiesMade {
            archive_at_ms: future_ms,
            restore_tested_at_ms: future_ms,
            restore_test_failed_at_ms: future_ms + 1,
            ..Default::default()
        };
        let peer = Copies::open(folder.path());
        fs::write(folder.path().join(FILE), wrong.encode_to_vec()).expect("written");
        let corrected = Copies::open(folder.path());
        assert!(corrected.made().archive_at_ms <= now_ms());
        assert_eq!(corrected.unverified(), Some(Unverified::TestFailed));

        peer.archived(now_ms() - 10 * 60_000, false);
        peer.told(&wrong);
        assert!(peer.archive_missed().is_some());
    }

    #[tokio::test]
    async fn what_is_known_of_copies_outlives_a_restart_and_never_gets_older() {
        let folder = tempfile::tempdir().expect("a folder");
        let copies = Copies::open(folder.path());
        assert_eq!((copies.backup_age(), copies.archive_missed()), (None, None));
        let long_ago = now_ms() - 10 * 60_000;
        copies.archived(long_ago, false);
        copies.backed_up();
        copies.told(&CopiesMade { archive_at_ms: long_ago - 1, ..Default::default() });
        let file = folder.path().join(FILE);
        while fs::read(&file).map_or(true, |bytes| bytes != copies.made().encode_to_vec()) {
            tokio::task::yield_now().await;
        }
        let again = Copies::open(folder.path());
        assert_eq!(again.made(), copies.made());
        assert!(again.backup_age().is_some_and(|age| age < Duration::from_secs(60)));
        assert!(again.archive_missed().is_some_and(|age| age >= Duration::from_secs(600)));

        again.archived(long_ago + 1, true);
        assert_eq!(again.archive_missed(), None, "it comes once a day");
        again.archived(now_ms(), false);
        assert_eq!(again.archive_missed(), None, "it is there again");
    }
}
