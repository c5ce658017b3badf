//! A list of numbered entries, each of which is either in memory or only in the store.

use std::borrow::Cow;
use std::collections::BTreeMap;

use super::stored_records::decode;
use super::{RecordStore, lost};
use crate::base::collections::numbered::Numbers;
use crate::base::encoding::codec::CorruptRecord;
use crate::base::encoding::stored::Stored;

/// An entry that can leave memory once it has ended.
pub(crate) trait Evictable: Stored + Clone {
    /// Returns the key of the record of the entry with this number.
    fn key(number: u64) -> Vec<u8>;
    fn number(&self) -> u64;
    fn has_ended(&self) -> bool;
}

/// Entries that are numbered in ascending order.
#[derive(Clone, Debug)]
pub(crate) struct Entries<T> {
    /// The open entries, and the ended entries that are not evicted. They are boxed, because the
    /// nodes of a map are often half empty.
    in_memory: BTreeMap<u64, Box<T>>,
    numbers: Numbers,
    store: Option<RecordStore>,
}

impl<T> Default for Entries<T> {
    fn default() -> Self {
        Self { in_memory: BTreeMap::new(), numbers: Numbers::default(), store: None }
    }
}

/// Some entries, which are chosen without reading the disk and can be read without access to the
/// ledger. If a reversal reopens an evicted entry in between, the page may show it as reopened.
#[derive(Clone, Debug)]
pub struct EntryPage<T> {
    items: Vec<Item<T>>,
}

#[derive(Clone, Debug)]
enum Item<T> {
    InMemory(T),
    Evicted(Handle<T>),
}

/// Everything that is needed to read one evicted entry.
#[derive(Clone, Debug)]
struct Handle<T> {
    store: RecordStore,
    key: Vec<u8>,
    /// The decoder for this kind of entry. It keeps the private trait `Evictable` out of the public
    /// methods of `EntryPage`.
    decode: fn(&[u8], &[u8]) -> Result<T, CorruptRecord>,
}

impl<T> Handle<T> {
    fn read(&self) -> Result<T, CorruptRecord> {
        (self.decode)(&self.key, &self.store.bytes(&self.key)?)
            .map_err(|it| self.store.reported(it))
    }
}

impl<T> EntryPage<T> {
    /// Returns whether [`EntryPage::read`] has to read the store.
    #[must_use]
    pub fn needs_disk(&self) -> bool {
        self.items.iter().any(|item| matches!(item, Item::Evicted(_)))
    }

    /// Returns the entries, reading the evicted entries from the store.
    ///
    /// # Errors
    /// Fails if an entry cannot be read.
    pub fn read(self) -> Result<Vec<T>, CorruptRecord> {
        let read = |item: Item<T>| match item {
            Item::InMemory(entry) => Ok(entry),
            Item::Evicted(handle) => handle.read(),
        };
        self.items.into_iter().map(read).collect()
    }

    /// Like `read`, but panics on a failure.
    pub(crate) fn read_or_panic(self) -> Vec<T> {
        self.read().unwrap_or_else(|corrupt| lost(&corrupt))
    }
}

impl<T: Evictable> Entries<T> {
    pub(crate) fn numbers(&self) -> &Numbers {
        &self.numbers
    }

    /// Returns an entry, reading it from the store if it is evicted.
    ///
    /// # Panics
    /// Panics if an evicted entry cannot be read back intact.
    pub(crate) fn get(&self, number: u64) -> Option<Cow<'_, T>> {
        if let Some(entry) = self.in_memory.get(&number) {
            return Some(Cow::Borrowed(entry));
        }
        Some(Cow::Owned(self.handle(number)?.read().unwrap_or_else(|corrupt| lost(&corrupt))))
    }

    /// Returns an entry that the caller knows to be open, and therefore in memory.
    ///
    /// # Panics
    /// Panics if the entry is evicted.
    pub(crate) fn get_open(&self, number: u64) -> Option<&T> {
        let entry = self.get_in_memory(number);
        assert!(entry.is_some() || self.handle(number).is_none(), "entry {number} is evicted");
        entry
    }

    /// Returns an entry if it is in memory, as every open entry is.
    pub(crate) fn get_in_memory(&self, number: u64) -> Option<&T> {
        self.in_memory.get(&number).map(|entry| &**entry)
    }

    fn handle(&self, number: u64) -> Option<Handle<T>> {
        let store = self.store.clone().filter(|_| self.numbers.index_of(number).is_some())?;
        Some(Handle { store, key: T::key(number), decode: decode::<T> })
    }

    /// Iterates over all entries in order, reading every evicted entry.
    pub(crate) fn iter(&self) -> impl Iterator<Item = Cow<'_, T>> {
        self.numbers.after(0).filter_map(|number| self.get(number))
    }

    pub(crate) fn in_memory(&self) -> usize {
        self.in_memory.len()
    }

    /// Iterates over the numbers of all entries after `after`.
    pub(crate) fn numbers_after(&self, after: u64) -> impl Iterator<Item = u64> + use<T> {
        self.numbers.after(after)
    }

    /// Makes a page of the entries with these numbers.
    pub(crate) fn page(&self, numbers: impl IntoIterator<Item = u64>) -> EntryPage<T> {
        let item = |number| match self.in_memory.get(&number) {
            Some(entry) => Some(Item::InMemory(T::clone(entry))),
            None => self.handle(number).map(Item::Evicted),
        };
        EntryPage { items: numbers.into_iter().filter_map(item).collect() }
    }

    /// Adds the entry with the next number, or replaces an entry and returns its previous value.
    pub(crate) fn put(&mut self, entry: T) -> Option<T> {
        let number = entry.number();
        let before = self.get(number).map(Cow::into_owned);
        if before.is_none() {
            self.numbers.push(number);
        }
        self.in_memory.insert(number, Box::new(entry));
        before
    }

    pub(crate) fn attach(&mut self, store: &RecordStore) {
        self.store = Some(store.clone());
    }

    /// Removes an entry from memory if it has ended. The store must have its current value.
    pub(crate) fn evict_if_ended(&mut self, number: u64) {
        if self.in_memory.get(&number).is_some_and(|entry| entry.has_ended()) {
            self.in_memory.remove(&number);
        }
    }
}

/// Implements the eviction of a `Table` whose entries are in `$entries`.
macro_rules! evicts_ended_entries {
    ($($entries:ident).+, $key:ty, $number:expr) => {
        const RESIDENCE: $crate::store::Residence = $crate::store::Residence::WhileOpen;

        fn attach(&mut self, store: &$crate::store::RecordStore) {
            self.$($entries).+.attach(store);
        }

        fn evict(&mut self, key: $key) {
            let number: fn($key) -> u64 = $number;
            self.$($entries).+.evict_if_ended(number(key));
        }

        fn evictable_in_memory(&self) -> usize {
            self.$($entries).+.in_memory()
        }
    };
}

pub(crate) use evicts_ended_entries;
