//! Keeps the states of recent exceptions reports, so that a report does not read earlier days again.
//!
//! The states are files in the user's state folder. The cache never fails a report: a file that
//! cannot be read or written only makes the next report read more events.

use std::fs::{self, File};
use std::io::BufReader;
use std::path::PathBuf;

use anyhow::Result;
use registry_audit::Date;
use registry_audit::exceptions::ReportState;
use registry_client::hex;
use registry_command_context::global::Global;
use registry_support::output_file::{self, Audience};
use registry_support::state_folder;
use sha2::{Digest as _, Sha256};

/// The number of states that are kept. The states with the fewest events are deleted first.
const STATES_LIMIT: usize = 8;
const EXTENSION: &str = "state";

/// The saved states of one caller of one registry. Each file is named after its number of events.
/// The report's day would not do, because a report for a mistyped future day would stay the latest.
pub(super) struct StateCache {
    /// `None` if the user has no home folder.
    folder: Option<PathBuf>,
}

impl StateCache {
    pub(super) fn of(global: &Global) -> Result<Self> {
        let mut owner = global.endpoints()?;
        owner.sort();
        owner.push(global.own_identity()?.holder()?.identity());
        let owner = hex(&Sha256::digest(owner.join("\n"))[..8]);
        Ok(Self { folder: state_folder::of("exceptions").map(|folder| folder.join(owner)) })
    }

    /// Returns the files, the latest state first.
    fn files(&self) -> Vec<PathBuf> {
        let entries = self.folder.iter().flat_map(fs::read_dir).flatten().flatten();
        let mut files: Vec<PathBuf> = entries.map(|entry| entry.path()).collect();
        files.retain(|path| path.extension().is_some_and(|it| it == EXTENSION));
        files.sort_by(|one, other| other.cmp(one));
        files
    }

    /// Returns the latest state from which the report of `date` can resume.
    pub(super) fn before(&self, date: Date) -> Option<ReportState> {
        let read = |path| ReportState::read(BufReader::new(File::open(path).ok()?)).ok();
        self.files().into_iter().filter_map(read).find(|state| state.precedes(date))
    }

    pub(super) fn save(&self, state: &ReportState) {
        self.save_as(state.event_count(), state);
    }

    fn save_as(&self, events: u64, state: &ReportState) {
        let Some(folder) = &self.folder else { return };
        let path = folder.join(format!("events-{events:020}")).with_extension(EXTENSION);
        let _ = fs::create_dir_all(folder);
        let _ = output_file::replace(&path, &state.to_bytes(), Audience::Owner);
        self.keep(STATES_LIMIT);
    }

    /// Deletes all states except the latest `count`.
    pub(super) fn keep(&self, count: usize) {
        for path in self.files().into_iter().skip(count) {
            let _ = fs::remove_file(path);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_latest_states_are_kept_and_a_damaged_file_is_skipped() {
        let folder = tempfile::tempdir().expect("a folder");
        let cache = StateCache { folder: Some(folder.path().join("new")) };
        let date = Date::from_number(20_261_031).expect("a date");
        assert!(cache.before(date).is_none());
        for events in 5..=14 {
            cache.save_as(events, &ReportState::default());
        }
        let files = cache.files();
        assert_eq!(files.len(), STATES_LIMIT);
        assert!(files[7].ends_with("events-00000000000000000007.state"), "{files:?}");
        fs::write(&files[0], "damaged").expect("written");
        assert!(cache.before(date).is_some());
        cache.keep(1);
        assert!(cache.before(date).is_none());
    }
}
