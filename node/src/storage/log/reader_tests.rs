use std::sync::{OnceLock, Weak};

use parking_lot::Mutex;

use super::*;
use crate::storage::log::disk::{LogChange, LogDisk, Note, Take};
use crate::storage::log::store;
use crate::storage::tests::entry;

/// A disk whose last entry is cut off, and replaced in memory, right after somebody read it.
#[derive(Default)]
struct CutMeanwhile {
    entries: Mutex<Vec<Entry>>,
    log: Arc<OnceLock<Weak<Shared>>>,
}

impl LogDisk for CutMeanwhile {
    fn note(&self, _: Note) -> Result<Option<Vec<u8>>, StorageError> {
        Ok(None)
    }

    fn last_entry(&self) -> Result<Option<Vec<u8>>, StorageError> {
        Ok(None)
    }

    fn read(&self, from_index: u64, take: &mut Take<'_>) -> Result<(), StorageError> {
        let stored = self.entries.lock().clone();
        for entry in stored.iter().filter(|entry| entry.log_id.index >= from_index) {
            if !take(entry.log_id.index, &wire::entry_out(entry).encode_to_vec())? {
                break;
            }
        }
        let log = self.log.get().and_then(Weak::upgrade).expect("a log that is read");
        if let Some(cut) = self.entries.lock().pop_if(|last| last.log_id.leader_id.term == 1) {
            let mut cache = log.cache.write();
            cache.truncate_from(cut.log_id.index);
            cache.push(entry(2, cut.log_id.index, 10));
            cache.push(entry(2, cut.log_id.index + 1, 10));
        }
        Ok(())
    }

    fn write(&self, _: Vec<LogChange>, _: bool) -> Result<(), StorageError> {
        Ok(())
    }

    fn bytes_from(&self, _: u64) -> Result<u64, StorageError> {
        Ok(0)
    }

    fn give_back(&self, _: u64) -> Result<(), StorageError> {
        Ok(())
    }
}

#[test]
fn an_entry_that_is_cut_off_meanwhile_is_not_read_before_those_in_its_place() {
    let log = Arc::default();
    let entries = Mutex::new(vec![entry(0, 0, 10), entry(0, 1, 10), entry(1, 2, 10)]);
    let disk = CutMeanwhile { entries, log: Arc::clone(&log) };
    let (shared, _) = store::load(Box::new(disk)).expect("a log");
    let shared = Arc::new(shared);
    log.set(Arc::downgrade(&shared)).expect("once");
    let read = LogReader { shared }.read(0..9, usize::MAX).expect("readable");
    let places: Vec<_> =
        read.iter().map(|entry| (entry.log_id.leader_id.term, entry.log_id.index)).collect();
    assert_eq!(places, [(0, 0), (0, 1), (2, 2), (2, 3)]);
}
