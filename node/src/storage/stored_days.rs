//! Finished days: the ledger lets go of their trades once they are in the database, and
//! has them read back from there when somebody asks.
//!
//! A day is put away once it is final, a later one is open and its records are written. A reader
//! fetches it before it looks at the ledger (`services::reading`), so nobody waits for the disk
//! behind a reader.

use std::fmt;
use std::sync::Arc;

use parking_lot::Mutex;
use registry_ledger::{Date, DayStore, Ledger, StoredRecords};

use super::journal::SharedDb;
use super::ledger_records::read_beginning;

/// The records of a database that may be replaced meanwhile, by a snapshot that has the
/// same days.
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

/// Which days the ledger may let go of. Cheap to clone.
#[derive(Clone)]
pub(super) struct StoredDays {
    pub(super) store: DayStore,
    /// Finished, written, and not put away yet.
    written: Arc<Mutex<Vec<Date>>>,
}

impl StoredDays {
    pub(super) fn new(db: &SharedDb) -> Self {
        Self { store: DayStore::new(Records(Arc::clone(db))), written: Arc::default() }
    }

    /// Notes days that were finished when a write began which is done now.
    pub(super) fn written(&self, finished: &[Date]) {
        self.written.lock().extend_from_slice(finished);
    }

    pub(super) fn put_away(&self, ledger: &mut Ledger) {
        for date in std::mem::take(&mut *self.written.lock()) {
            ledger.put_away(date, &self.store);
        }
    }
}
