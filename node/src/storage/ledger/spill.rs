//! The spill file, to which the ledger evicts ended pledges, repos and vouchers.
//!
//! The file is in the data directory but has no name, so the system deletes it when the ledger is
//! dropped or the process ends. It is never synced, because every load of the ledger writes a new
//! file. RocksDB also has these records, but is tuned for writes and is slow at reading single
//! records.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use parking_lot::Mutex;
use registry_ledger::{EndedEntries, Ledger, SpillFile, SpilledEntries};

/// A file without a name, which is created by the first write.
#[derive(Debug)]
pub(super) struct UnnamedFile {
    directory: PathBuf,
    file: OnceLock<File>,
    /// Held during a write. Reads do not take this lock.
    writing: Mutex<WriteState>,
}

#[derive(Debug, Default)]
struct WriteState {
    /// The offset after the last complete write.
    end: u64,
    /// Whether the last write failed, so that a full disk is logged only once.
    has_failed: bool,
}

impl UnnamedFile {
    /// Prepares a spill file in the directory that contains the ledger's `folder`.
    pub(super) fn next_to(folder: &Path) -> Arc<Self> {
        let directory = folder.parent().unwrap_or(folder).to_owned();
        Arc::new(Self { directory, file: OnceLock::new(), writing: Mutex::default() })
    }

    fn write_at(&self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        let file = match self.file.get() {
            Some(file) => file,
            None => {
                let created = tempfile::tempfile_in(&self.directory)?;
                self.file.get_or_init(|| created)
            }
        };
        file.write_all_at(bytes, offset)
    }
}

impl SpillFile for UnnamedFile {
    fn append(&self, bytes: &[u8]) -> Option<u64> {
        let mut state = self.writing.lock();
        let offset = state.end;
        if let Err(error) = self.write_at(offset, bytes) {
            if !std::mem::replace(&mut state.has_failed, true) {
                tracing::warn!(
                    %error,
                    directory = %self.directory.display(),
                    "cannot write the spill file, so ended pledges, repos and vouchers stay in \
                     memory; check the free space of the data directory"
                );
            }
            return None;
        }
        *state = WriteState { end: offset + bytes.len() as u64, has_failed: false };
        Some(offset)
    }

    fn read(&self, offset: u64, bytes: &mut [u8]) -> Result<(), String> {
        let file = self.file.get().ok_or_else(|| io::Error::from(io::ErrorKind::UnexpectedEof));
        file.and_then(|file| file.read_exact_at(bytes, offset)).map_err(|error| error.to_string())
    }
}

/// Passes ended entries from the task that applies log entries to the ledger's writer thread, and
/// back. Cheap to clone.
#[derive(Clone, Default)]
pub(super) struct SpillQueue {
    unwritten: Arc<Mutex<Vec<EndedEntries>>>,
    written: Arc<Mutex<Vec<SpilledEntries>>>,
}

impl SpillQueue {
    /// Evicts the entries that have been written, and queues the entries that have ended since the
    /// last call. It never waits for the disk.
    pub(super) fn exchange(&self, ledger: &mut Ledger) {
        let written = std::mem::take(&mut *self.written.lock());
        written.into_iter().for_each(|entries| ledger.evict_ended(entries));
        let ended = ledger.take_ended();
        self.unwritten.lock().extend(ended);
    }

    /// Writes the queued entries to their spill file.
    pub(super) fn write(&self) {
        let unwritten = std::mem::take(&mut *self.unwritten.lock());
        let written: Vec<_> = unwritten.into_iter().map(EndedEntries::write).collect();
        self.written.lock().extend(written);
    }
}
