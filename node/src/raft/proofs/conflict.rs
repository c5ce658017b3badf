//! The lasting record that this node has seen two conflicting histories of the journal.
//!
//! Neither time nor a restart resolves such a conflict. The record is therefore a file in the data
//! folder, and the alarm stays active until an operator removes that file.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use parking_lot::Mutex;

use crate::env::blocking;

/// The file's first line describes the conflict. The refused log checkpoint follows.
const FILE: &str = "histories-differ";

#[derive(Default)]
pub(super) struct ConflictRecord {
    /// The description of a conflict whose file is not written yet, or could not be written.
    unsaved: Mutex<Option<String>>,
    /// Ensures that only one task writes the file at a time.
    writing: tokio::sync::Mutex<()>,
}

impl ConflictRecord {
    /// Records a conflict durably. An existing record is kept, because it is the first evidence.
    pub(super) async fn save(&self, data_dir: &Path, description: String, checkpoint: String) {
        let _turn = self.writing.lock().await;
        let content = format!("{description}\n{checkpoint}");
        *self.unsaved.lock() = Some(description);
        let folder = data_dir.to_owned();
        let written = blocking(move || write_once(&folder, &content)).await;
        match written.map_err(io::Error::other).flatten() {
            Ok(()) => *self.unsaved.lock() = None,
            Err(error) => tracing::error!(%error, "cannot persist the conflict of histories"),
        }
    }

    /// Describes the recorded conflict, if there is one. An unreadable file counts as a conflict.
    pub(super) fn describe(&self, data_dir: &Path) -> Option<String> {
        // Read the memory first, because `save` clears it only after the file exists.
        let unsaved = self.unsaved.lock().clone();
        let path = file_in(data_dir);
        match fs::read_to_string(&path) {
            Ok(content) => Some(content.lines().next().unwrap_or_default().to_owned()),
            Err(error) if error.kind() == ErrorKind::NotFound || !path.exists() => unsaved,
            Err(error) => Some(format!("{}: {error}", path.display())),
        }
    }
}

fn file_in(data_dir: &Path) -> PathBuf {
    data_dir.join(FILE)
}

fn write_once(data_dir: &Path, content: &str) -> io::Result<()> {
    let path = file_in(data_dir);
    if path.exists() {
        return Ok(());
    }
    registry_core::folder::replace_file(&path, content.as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_first_conflict_outlasts_a_restart_until_its_file_is_removed() {
        let folder = tempfile::tempdir().expect("a folder");
        let (data_dir, record) = (folder.path(), ConflictRecord::default());
        assert_eq!(record.describe(data_dir), None);
        for description in ["first", "second"] {
            record.save(data_dir, description.to_owned(), "log\n7\nroot\n".to_owned()).await;
        }
        let restarted = ConflictRecord::default();
        assert_eq!(restarted.describe(data_dir).as_deref(), Some("first"));
        fs::write(file_in(data_dir), [0xff]).expect("damaged");
        assert!(restarted.describe(data_dir).is_some(), "a damaged record hides nothing");
        fs::remove_file(file_in(data_dir)).expect("removed");
        assert_eq!((record.describe(data_dir), restarted.describe(data_dir)), (None, None));
    }

    #[tokio::test]
    async fn a_conflict_that_cannot_be_written_is_still_reported() {
        let folder = tempfile::tempdir().expect("a folder");
        let (missing, record) = (folder.path().join("missing"), ConflictRecord::default());
        record.save(&missing, "first".to_owned(), String::new()).await;
        assert_eq!(record.describe(&missing).as_deref(), Some("first"));
    }
}
