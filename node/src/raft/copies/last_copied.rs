//! When the registry was last copied to where its nodes are not: by a backup, and by an
//! archive of the log.
//!
//! Each is taken from one node, and any of them must know when they stop. So the nodes tell
//! each other, and each keeps what it knows over a restart.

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

/// Within the data folder: an encoded [`CopiesMade`]. Nothing else is lost with it.
const FILE: &str = "copies";
/// An archive comes on all the time; so often that is written down.
const WRITE_EVERY: Duration = Duration::from_secs(60);
/// An archive that is followed all the time is missed after so long: its service may be
/// started again meanwhile.
const MISSED_AFTER_MS: i64 = 120_000;
/// The same for one that is fetched once a day.
const DAILY_MISSED_AFTER_MS: i64 = 26 * 3_600_000;

/// What is known of the copies. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Copies {
    file: Arc<PathBuf>,
    state: Arc<Mutex<State>>,
    /// Held while the file is written.
    writing: Arc<Mutex<()>>,
}

struct State {
    made: CopiesMade,
    written_at: Option<Instant>,
}

impl Copies {
    /// Takes over what an earlier run knew. What cannot be read is as good as nothing: the
    /// other nodes know it, too.
    pub(in crate::raft) fn open(data_dir: &Path) -> Self {
        let file = data_dir.join(FILE);
        let made = fs::read(&file).ok().and_then(|bytes| CopiesMade::decode(&bytes[..]).ok());
        let state = State { made: made.unwrap_or_default(), written_at: None };
        Self { file: Arc::new(file), state: Arc::new(Mutex::new(state)), writing: Arc::default() }
    }

    pub(in crate::raft) fn made(&self) -> CopiesMade {
        self.state.lock().made
    }

    /// A backup was fetched whole.
    pub(crate) fn backed_up(&self) {
        self.told(&CopiesMade { backup_at_ms: now_ms(), ..Default::default() });
    }

    /// An archive had all that was applied at that time.
    pub(crate) fn archived(&self, at_ms: i64, comes_daily: bool) {
        let archive = CopiesMade {
            archive_at_ms: at_ms,
            archive_comes_daily: comes_daily,
            ..Default::default()
        };
        self.told(&archive);
    }

    /// What this node, or another one, knows.
    pub(in crate::raft) fn told(&self, of: &CopiesMade) {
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
            let is_due = state.written_at.is_none_or(|at| at.elapsed() >= WRITE_EVERY);
            if !has_backup && !(has_archive && (is_first || is_due)) {
                return;
            }
            state.written_at = Some(Instant::now());
        }
        let copies = self.clone();
        // A slow disk is to hold up nobody who asks for the time.
        tokio::spawn(async move {
            let written = blocking(move || copies.write()).await;
            if let Ok(Err(error)) = written {
                tracing::warn!(%error, "when the registry was last copied was not written down");
            }
        });
    }

    /// All of it or what was there before.
    fn write(&self) -> std::io::Result<()> {
        let _one = self.writing.lock();
        let staging = self.file.with_extension("new");
        fs::write(&staging, self.made().encode_to_vec())?;
        fs::rename(&staging, &*self.file)
    }

    /// Since the last backup; none when there was none.
    pub(crate) fn backup_age(&self) -> Option<Duration> {
        age(self.state.lock().made.backup_at_ms)
    }

    /// Since an archive had all of the log; none when there was none.
    pub(crate) fn archive_age(&self) -> Option<Duration> {
        age(self.state.lock().made.archive_at_ms)
    }

    /// The same if it is longer than it should be.
    pub(crate) fn archive_missed(&self) -> Option<Duration> {
        let daily = self.state.lock().made.archive_comes_daily;
        let missed_after_ms = if daily { DAILY_MISSED_AFTER_MS } else { MISSED_AFTER_MS };
        self.archive_age().filter(|age| age.as_millis() > missed_after_ms.unsigned_abs().into())
    }
}

fn age(at_ms: i64) -> Option<Duration> {
    let age_ms = now_ms().saturating_sub(at_ms);
    // The clock may have been put back since.
    (at_ms > 0).then(|| Duration::from_millis(u64::try_from(age_ms).unwrap_or(0)))
}

#[cfg(test)]
mod tests {
    use super::*;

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
