//! How records change. State that has records is [`Recorded`]: everybody reads it, and
//! a change must mark its record dirty, or it is left out of the digest and of what goes to
//! disk. [`Ledger::put`], [`Ledger::change`] and [`Ledger::remove`] do both in one. Kinds
//! that are changed by hand need a [`Marked`] of their own kind: without it, or with another
//! kind's, the change does not compile. That it is the mark of the right key is left to the
//! tests, which compute the digests anew.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::marker::PhantomData;
use std::ops::Deref;

use super::kinds::{RecordKey, record};
use crate::codec::{Problem, Writer};
use crate::control::Counters;
use crate::ledger::Ledger;
use crate::pledge::PledgeNumbers;
use crate::types::Date;

/// What a record takes as a rule, key and value.
pub(crate) const USUAL_BYTES: usize = 80;

/// State that records are made of.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) struct Recorded<T> {
    state: T,
}

/// Shows that a record of the kind `K` is marked dirty. It has no size.
#[must_use]
pub(crate) struct Marked<K>(PhantomData<K>);

/// A kind whose mark opens the [`Recorded`] state `T`; `kinds` lists them.
#[diagnostic::on_unimplemented(
    message = "the mark of `{Self}` does not open `{T}`",
    note = "use `put`, `change` or `remove`, or see `changed_by_hand!` in records/kinds.rs"
)]
pub(crate) trait Opens<T> {}

/// Stands for the kind where no record changes.
pub(crate) enum NoRecord {}

impl<T> Opens<T> for NoRecord {}

impl Marked<NoRecord> {
    /// Opens everything: for what no record says, such as indexes, and for loading, which
    /// marks nothing. No rule has a use for it.
    pub(crate) const NOTHING: Self = Self(PhantomData);
}

impl<T> Recorded<T> {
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

/// A kind of record. Its row in `kinds` says this, or that it is written by hand.
pub(crate) trait Record: Copy + Into<RecordKey> {
    /// Writes the value, or nothing when there is no such record.
    fn write(self, ledger: &Ledger, writer: &mut Writer) -> Option<()>;

    /// Takes a value, with the record's hash, into a ledger that has all records of
    /// smaller keys.
    fn load(self, ledger: &mut Ledger, value: &[u8], hash: &[u8; 32]) -> Result<(), Problem>;

    /// All records of the kind that may exist, in order.
    fn keys(ledger: &Ledger) -> impl Iterator<Item = Self>;

    /// What key and value take, roughly.
    fn expected_bytes(self, _ledger: &Ledger) -> usize {
        USUAL_BYTES
    }
}

/// A kind of record whose values lie in one part of the ledger.
pub(crate) trait Kept: Record {
    type Table: Table<Self>;

    fn table(ledger: &Ledger) -> &Self::Table;
    fn table_mut(ledger: &mut Ledger) -> &mut Recorded<Self::Table>;
}

type ValueOf<K> = <<K as Kept>::Table as Table<K>>::Value;

/// Where the values of a kind are, with whatever finds them.
pub(crate) trait Table<K: Copy> {
    type Value: Clone;
    /// What a record takes as a rule.
    const EXPECTED_BYTES: usize = USUAL_BYTES;

    fn get(&self, key: K) -> Option<&Self::Value>;

    /// Adds or replaces a value.
    fn put(&mut self, key: K, value: Self::Value);

    /// In order.
    fn keys(&self) -> impl Iterator<Item = K>;

    /// Changes a value if it is there. A table does it in place where nothing finds values
    /// by what may change.
    fn change(&mut self, key: K, change: impl FnOnce(&mut Self::Value)) {
        if let Some(mut value) = self.get(key).cloned() {
            change(&mut value);
            self.put(key, value);
        }
    }

    /// Adds a value that was read, if it fits those before it.
    fn load(&mut self, key: K, value: Self::Value) -> Result<(), Problem> {
        self.put(key, value);
        Ok(())
    }
}

/// A table out of which values go.
pub(crate) trait Removable<K: Copy>: Table<K> {
    fn remove(&mut self, key: K);
}

impl Ledger {
    /// Adds or replaces what a record says.
    pub(crate) fn put<K: Kept>(&mut self, key: K, value: ValueOf<K>) {
        self.mark_dirty(key.into());
        K::table_mut(self).state.put(key, value);
    }

    /// Changes a record that must exist.
    pub(crate) fn change<K: Kept>(&mut self, key: K, change: impl FnOnce(&mut ValueOf<K>)) {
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

    /// Takes a record out.
    pub(crate) fn remove<K: Kept>(&mut self, key: K)
    where
        K::Table: Removable<K>,
    {
        self.mark_dirty(key.into());
        K::table_mut(self).state.remove(key);
    }

    /// Shows that a record is about to change: its hash leaves the digest until the entry
    /// is sealed.
    pub(crate) fn mark<K: Record>(&mut self, key: K) -> Marked<K> {
        self.mark_dirty(key.into());
        Marked(PhantomData)
    }
}

/// A key as the number or numbers in it.
pub(crate) trait Key: Copy {
    type Numbers: Ord + Copy;
    fn numbers(self) -> Self::Numbers;
    fn of(numbers: Self::Numbers) -> Self;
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

/// A kind with one record, which may be missing.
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

/// Kinds with one record, which is always there.
macro_rules! singles {
    ($($record:ident: $value:ty;)+) => {$(
        impl Table<record::$record> for $value {
            type Value = Self;

            fn get(&self, _: record::$record) -> Option<&Self> {
                Some(self)
            }

            fn put(&mut self, _: record::$record, value: Self) {
                *self = value;
            }

            fn keys(&self) -> impl Iterator<Item = record::$record> {
                [record::$record()].into_iter()
            }
        }
    )+};
}

singles! {
    Holidays: BTreeSet<Date>;
    Counters: Counters;
    PledgeNumbers: PledgeNumbers;
}
