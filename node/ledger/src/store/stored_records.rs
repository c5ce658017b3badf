//! Read access to the persisted records.

use std::any::Any;
use std::collections::BTreeMap;
use std::fmt;
use std::ops::ControlFlow;
use std::sync::{Arc, OnceLock, PoisonError, RwLock};

use crate::base::collections::digest::Hex;
use crate::base::encoding::codec::{CorruptRecord, Problem, Reader};
use crate::base::encoding::stored::Stored;
use crate::store::FORMAT;

/// Gets the key and the value of each record of a scan, and decides whether the scan continues.
pub type Visitor<'a> = dyn FnMut(&[u8], &[u8]) -> ControlFlow<()> + 'a;

/// The records that were persisted from [`crate::Ledger::take_changes`].
///
/// The store must detect damage, for example with checksums. The ledger verifies only the trades of
/// a day against the state digest.
pub trait StoredRecords: fmt::Debug + Send + Sync {
    /// Returns the value of a record, if the record exists.
    ///
    /// # Errors
    /// Fails if the record cannot be read.
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, String>;

    /// Visits the records whose keys start with `prefix`, in order of key.
    ///
    /// # Errors
    /// Fails if the records cannot be read.
    fn scan(&self, prefix: &[u8], visit: &mut Visitor<'_>) -> Result<(), String>;

    /// Hears of a record that is missing or wrong, although the store has read it without an error.
    fn report(&self, _corrupt: &CorruptRecord) {}
}

/// An in-memory store.
impl StoredRecords for BTreeMap<Vec<u8>, Vec<u8>> {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, String> {
        Ok(Self::get(self, key).cloned())
    }

    fn scan(&self, prefix: &[u8], visit: &mut Visitor<'_>) -> Result<(), String> {
        let from_first = self.range(prefix.to_vec()..);
        let mut beginning = from_first.take_while(|(key, _)| key.starts_with(prefix));
        let _ = beginning.try_for_each(|(key, value)| visit(key, value));
        Ok(())
    }
}

/// A store that its owner continues to write to.
impl<T: StoredRecords> StoredRecords for Arc<RwLock<T>> {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, String> {
        self.read().unwrap_or_else(PoisonError::into_inner).get(key)
    }

    fn scan(&self, prefix: &[u8], visit: &mut Visitor<'_>) -> Result<(), String> {
        self.read().unwrap_or_else(PoisonError::into_inner).scan(prefix, visit)
    }
}

/// A ledger's handle to its store. Cheap to clone.
#[derive(Clone, Debug)]
pub struct RecordStore {
    pub(crate) records: Arc<dyn StoredRecords>,
    cache: Arc<OnceLock<Box<dyn Any + Send + Sync>>>,
}

impl RecordStore {
    /// Creates a handle to `records`.
    #[must_use]
    pub fn new(records: impl StoredRecords + 'static) -> Self {
        Self { records: Arc::new(records), cache: Arc::default() }
    }

    /// Returns the cache of values that were read back, which all clones of the handle share.
    ///
    /// # Panics
    /// Panics if an earlier call asked for another type, because there is only one cache.
    pub(crate) fn cache<T: Any + Default + Send + Sync>(&self) -> &T {
        let cache = self.cache.get_or_init(|| Box::new(T::default()));
        cache.downcast_ref().expect("one type of cache")
    }

    /// Returns the bytes of a record that must exist.
    pub(crate) fn bytes(&self, key: &[u8]) -> Result<Vec<u8>, CorruptRecord> {
        self.find(key)?.ok_or_else(|| self.reported(corrupt(key, "is missing".to_owned())))
    }

    /// Returns a record's decoded value, if the record exists.
    pub(super) fn value<T: Stored>(&self, key: &[u8]) -> Result<Option<T>, CorruptRecord> {
        self.find(key)?.map(|value| decode(key, &value).map_err(|it| self.reported(it))).transpose()
    }

    /// Tells the store that a record is damaged, and returns that damage.
    pub(crate) fn reported(&self, corrupt: CorruptRecord) -> CorruptRecord {
        self.records.report(&corrupt);
        corrupt
    }

    fn find(&self, key: &[u8]) -> Result<Option<Vec<u8>>, CorruptRecord> {
        self.records.get(key).map_err(|problem| corrupt(key, problem))
    }
}

pub(super) fn decode<T: Stored>(key: &[u8], value: &[u8]) -> Result<T, CorruptRecord> {
    Reader::whole_record(value, FORMAT, T::read).map_err(|problem| corrupt(key, problem))
}

/// Stops the ledger. A command that continued without the record would get a different result than
/// on the other nodes.
#[cold]
pub(crate) fn lost(corrupt: &CorruptRecord) -> ! {
    panic!("cannot read an evicted record: {corrupt}")
}

pub(crate) fn corrupt(key: &[u8], problem: Problem) -> CorruptRecord {
    let key = Hex(key).to_string();
    CorruptRecord { key, problem }
}
