//! The types and functions through which records are changed.
//!
//! State that is stored as records is wrapped in [`Recorded`]. Any code can read it, but a change
//! must first mark its record as dirty. Otherwise the change would be missing from the digest and
//! from the disk. [`Ledger::put`], [`Ledger::change`] and [`Ledger::remove`] mark and change in one
//! step.
//!
//! Code that changes state directly needs a [`Marked`] token for that kind of record, or it does
//! not compile. The compiler cannot check that the token is for the right key. The tests check that
//! by recomputing the digests.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;
use std::marker::PhantomData;
use std::ops::Deref;

use crate::base::collections::shared::{Share, Shared};
use crate::base::encoding::codec::{Problem, Reader, Writer};
use crate::ledger::Ledger;
use crate::records::RecordKey;
use crate::store::{RecordStore, Residence};

/// Typical size of a record's key and value, in bytes.
pub(crate) const TYPICAL_RECORD_BYTES: usize = 80;

/// State that is stored as records. Changing it requires a `Marked` token.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) struct Recorded<T> {
    state: Shared<T>,
}

impl<T: Default> Share for Recorded<T> {
    fn share(&mut self) {
        self.state.share();
    }
}

/// A zero-sized token which proves that a record of kind `K` was marked dirty.
#[must_use]
pub(crate) struct Marked<K>(PhantomData<K>);

/// Declares that marking a record of this kind as dirty permits changes to the [`Recorded`] state
/// `T`. The `Marked` token is the proof of that marking. Only the kinds of record without a `Table`
/// implement it.
///
/// The compiler cannot detect three mistakes: a token for the wrong key, a `Province` token that is
/// used to change other compliance state, and a misuse of `Marked::NOTHING`. The tests detect them
/// by recomputing the digests.
#[diagnostic::on_unimplemented(
    message = "the mark of `{Self}` does not open `{T}`",
    note = "use `put`, `change` or `remove`, or implement `Opens` beside the topic's `tables!`"
)]
pub(crate) trait Opens<T> {}

/// A placeholder in place of a kind of record, for changes that affect no stored record.
pub(crate) enum NoRecord {}

impl<T> Opens<T> for NoRecord {}

impl Marked<NoRecord> {
    /// A token that gives mutable access to any state without marking a record as dirty.
    ///
    /// Use it only while loading, or to change data that is not stored, such as indexes. Command
    /// handlers must not use it.
    pub(crate) const NOTHING: Self = Self(PhantomData);
}

impl<T: Clone> Recorded<T> {
    pub(crate) fn open<K: Opens<T>>(&mut self, _: &Marked<K>) -> &mut T {
        &mut self.state
    }
}

impl<T> Deref for Recorded<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.state
    }
}

impl<T: fmt::Debug> fmt::Debug for Recorded<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.state.fmt(f)
    }
}

/// A kind of record. Its row in `tables!` generates the implementation, unless the row is marked `by
/// hand`.
pub(crate) trait Record: Copy + Into<RecordKey> {
    const RESIDENCE: Residence = Residence::Memory;

    /// Writes the value. Returns `None` and writes nothing if the record does not exist.
    fn write(self, ledger: &Ledger, writer: &mut Writer) -> Option<()>;

    /// Loads a value, with the record's hash, into a ledger that already has all records with
    /// smaller keys.
    fn load(self, ledger: &mut Ledger, value: &[u8], hash: &[u8; 32]) -> Result<(), Problem>;

    /// Iterates over the keys of all records of this kind that may exist, in order.
    fn keys(ledger: &Ledger) -> impl Iterator<Item = Self>;

    /// Returns the approximate size of the key and value, in bytes.
    fn expected_bytes(self, _ledger: &Ledger) -> usize {
        TYPICAL_RECORD_BYTES
    }

    /// Gives the records' table access to the store.
    fn attach(_ledger: &mut Ledger, _store: &RecordStore) {}

    /// Removes the record from memory if it is finished. The store must have its current value.
    fn evict(self, _ledger: &mut Ledger) {}

    /// Returns how many records of this kind are in memory, or 0 if they are never evicted.
    fn evictable_in_memory(_ledger: &Ledger) -> usize {
        0
    }
}

/// The key type of a kind of record, with the kind's number.
pub(crate) trait Kind: Key + Ord + Into<RecordKey> {
    const NUMBER: u8;
}

/// A kind of record whose values are stored in one `Table` of the ledger.
pub(crate) trait TableRecord: Record {
    type Table: Table<Self> + Clone;

    fn table(ledger: &Ledger) -> &Self::Table;
    fn table_mut(ledger: &mut Ledger) -> &mut Recorded<Self::Table>;
}

type ValueOf<K> = <<K as TableRecord>::Table as Table<K>>::Value;

/// The container for the values of one kind of record, including its indexes.
pub(crate) trait Table<K: Copy> {
    type Value: Clone;
    /// Typical size of a record's key and value, in bytes.
    const EXPECTED_BYTES: usize = TYPICAL_RECORD_BYTES;
    const RESIDENCE: Residence = Residence::Memory;

    /// Returns a value from memory. A table that evicts values panics if this value is evicted.
    fn get(&self, key: K) -> Option<&Self::Value>;

    /// Returns a value, reading it from the store if it is evicted.
    fn fetch(&self, key: K) -> Option<Cow<'_, Self::Value>> {
        self.get(key).map(Cow::Borrowed)
    }

    /// Adds or replaces a value.
    fn put(&mut self, key: K, value: Self::Value);

    /// Iterates over the keys in order.
    fn keys(&self) -> impl Iterator<Item = K>;

    /// Changes a value if it exists. A table can override this to change the value in place, if no
    /// index depends on the fields that may change.
    fn change(&mut self, key: K, change: impl FnOnce(&mut Self::Value)) {
        if let Some(mut value) = self.fetch(key).map(Cow::into_owned) {
            change(&mut value);
            self.put(key, value);
        }
    }

    /// Adds a loaded value, and fails if it is inconsistent with earlier records.
    fn load(&mut self, key: K, value: Self::Value) -> Result<(), Problem> {
        self.put(key, value);
        Ok(())
    }

    /// Implements [`Record::attach`].
    fn attach(&mut self, _store: &RecordStore) {}

    /// Implements [`Record::evict`].
    fn evict(&mut self, _key: K) {}

    /// Implements [`Record::evictable_in_memory`].
    fn evictable_in_memory(&self) -> usize {
        0
    }
}

/// A table from which values can be removed.
pub(crate) trait Removable<K: Copy>: Table<K> {
    fn remove(&mut self, key: K);
}

impl Ledger {
    /// Adds or replaces a record.
    pub(crate) fn put<K: TableRecord>(&mut self, key: K, value: ValueOf<K>) {
        self.mark_dirty(key.into());
        K::table_mut(self).state.put(key, value);
    }

    /// Changes a record that must exist.
    pub(crate) fn change<K: TableRecord>(&mut self, key: K, change: impl FnOnce(&mut ValueOf<K>)) {
        self.mark_dirty(key.into());
        let mut exists = false;
        K::table_mut(self).state.change(key, |value| {
            exists = true;
            change(value);
        });
        if !exists {
            self.report_missing::<RecordKey>(key.into());
        }
    }

    /// Removes a record.
    pub(crate) fn remove<K: TableRecord>(&mut self, key: K)
    where
        K::Table: Removable<K>,
    {
        self.mark_dirty(key.into());
        K::table_mut(self).state.remove(key);
    }

    /// Marks a record as dirty before it is changed, and returns a token that permits the change.
    /// The digest excludes the record until the next call of `seal`.
    pub(crate) fn mark<K: Record>(&mut self, key: K) -> Marked<K> {
        self.mark_dirty(key.into());
        Marked(PhantomData)
    }
}

/// Converts a key to and from the tuple of its parts.
pub(crate) trait Key: Copy {
    type Numbers: Ord + Copy;
    /// The length of the encoded parts.
    const BYTES: u32;

    fn numbers(self) -> Self::Numbers;
    fn of(numbers: Self::Numbers) -> Self;
    fn write_parts(self, writer: &mut Writer);
    fn read_parts(reader: &mut Reader<'_>) -> Result<Self, Problem>;
}

impl<K: Key, V: Clone> Table<K> for BTreeMap<K::Numbers, V> {
    type Value = V;

    fn get(&self, key: K) -> Option<&V> {
        Self::get(self, &key.numbers())
    }

    fn put(&mut self, key: K, value: V) {
        self.insert(key.numbers(), value);
    }

    fn keys(&self) -> impl Iterator<Item = K> {
        Self::keys(self).copied().map(K::of)
    }

    fn change(&mut self, key: K, change: impl FnOnce(&mut V)) {
        if let Some(value) = self.get_mut(&key.numbers()) {
            change(value);
        }
    }
}

impl<K: Key, V: Clone> Removable<K> for BTreeMap<K::Numbers, V> {
    fn remove(&mut self, key: K) {
        Self::remove(self, &key.numbers());
    }
}

/// An `Option` serves as the table of a kind that has at most one record.
impl<K: Key<Numbers = ()>, V: Clone> Table<K> for Option<V> {
    type Value = V;

    fn get(&self, _: K) -> Option<&V> {
        self.as_ref()
    }

    fn put(&mut self, _: K, value: V) {
        *self = Some(value);
    }

    fn keys(&self) -> impl Iterator<Item = K> {
        [K::of(())].into_iter()
    }
}

/// Implements `Table` for a kind of record that has exactly one value.
macro_rules! single_value {
    ($record:path: $value:ty) => {
        impl $crate::store::Table<$record> for $value {
            type Value = Self;

            fn get(&self, _: $record) -> Option<&Self> {
                Some(self)
            }

            fn put(&mut self, _: $record, value: Self) {
                *self = value;
            }

            fn keys(&self) -> impl Iterator<Item = $record> {
                [$record()].into_iter()
            }
        }
    };
}

pub(crate) use single_value;
