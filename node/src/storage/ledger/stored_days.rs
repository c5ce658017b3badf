//! Evicts the trades of finished days from the ledger's memory, and reads them back from the
//! database on demand.
//!
//! A day is evicted when it is final, a later day is open and its records are written. A query
//! reads the day from the statement index, or fetches it before it locks the ledger, so that commands
//! do not wait for the disk.

use std::fmt;
use std::sync::Arc;

use parking_lot::Mutex;
use registry_ledger::{Date, DayStore, Ledger, StoredRecords};

use super::journal::SharedDb;
use super::records::read_beginning;

/// Read access to the ledger database, for loading finished days. Installing a snapshot replaces
/// the database, but the new database contains the same finished days.
struct Records(SharedDb);

impl fmt::Debug for Records {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the ledger database")
    }
}

impl StoredRecords for Records {
    fn read(&self, prefix: &[u8], take: &mut dyn FnMut(&[u8], &[u8])) -> Result<(), String> {
        let db = self.0.read();
        let db = db.as_ref().ok_or("the ledger database is closed")?;
        read_beginning(db, prefix, take).map_err(|error| error.to_string())
    }
}

/// Tracks the days that the ledger may evict. Cheap to clone.
#[derive(Clone)]
pub(in crate::storage) struct StoredDays {
    pub(in crate::storage) store: DayStore,
    /// Finished settlement days whose trades are written to the database, but not yet evicted from
    /// memory.
    written: Arc<Mutex<Vec<Date>>>,
}

impl StoredDays {
    pub(in crate::storage) fn new(db: &SharedDb) -> Self {
        Self { store: DayStore::new(Records(Arc::clone(db))), written: Arc::default() }
    }

    /// Records that a write to the database has completed. `finished` lists the settlement days
    /// that were finished when the write began. Their trades may now be evicted from memory.
    pub(in crate::storage) fn written(&self, finished: &[Date]) {
        self.written.lock().extend_from_slice(finished);
    }

    pub(in crate::storage) fn evict_trades(&self, ledger: &mut Ledger) {
        for date in std::mem::take(&mut *self.written.lock()) {
            ledger.evict_trades(date, &self.store);
        }
    }
}
