//! The file `later-members` in the data folder, which lists the members that the configuration lacks.
//!
//! Each line has a node id, a space and a peer address. The SHA-256 of the lines follows.

use std::io;
use std::path::Path;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};

use super::checked_file;

pub(super) const FILE: &str = "later-members";

/// The lines that the file must have, even if their write failed. Clones share the lines.
#[derive(Clone, Default)]
pub(crate) struct LaterMembers(Arc<Mutex<Option<String>>>);

impl LaterMembers {
    /// Returns the members' ids and peer addresses. A missing or damaged file lists no member.
    pub(crate) fn read(data_dir: &Path) -> Vec<(u64, String)> {
        let content = checked_file::read(&data_dir.join(FILE)).unwrap_or_default();
        let text = String::from_utf8_lossy(&content);
        let fields = text.lines().filter_map(|line| line.split_once(' '));
        fields.filter_map(|(id, address)| Some((id.parse().ok()?, address.to_owned()))).collect()
    }

    /// Replaces the list in memory and on the disk.
    pub(crate) fn store(&self, data_dir: &Path, members: &[(u64, String)]) -> io::Result<()> {
        let lines = members.iter().map(|(id, address)| format!("{id} {address}\n")).collect();
        checked_file::write(&data_dir.join(FILE), self.lock().insert(lines).as_bytes())
    }

    /// Writes the latest list again.
    pub(crate) fn store_again(&self, data_dir: &Path) -> io::Result<()> {
        let write = |lines: &String| checked_file::write(&data_dir.join(FILE), lines.as_bytes());
        self.lock().as_ref().map_or(Ok(()), write)
    }

    /// Returns the lines, if this process has stored any. The guard keeps the file from changing.
    pub(super) fn lock(&self) -> MutexGuard<'_, Option<String>> {
        self.0.lock()
    }
}
