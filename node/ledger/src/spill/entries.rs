//! A list of numbered entries, each of which is either in memory or in the spill file.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

use super::file::{self, Location, SpillFile};
use crate::collections::segmented::Segmented;
use crate::encoding::codec::CorruptRecord;
use crate::encoding::stored::Stored;

/// An entry that can leave memory once it has ended.
pub(crate) trait Evictable: Stored + Clone + PartialEq {
    /// Returns the key of the record of the entry with this number.
    fn key(number: u64) -> Vec<u8>;
    fn number(&self) -> u64;
    fn has_ended(&self) -> bool;
}

/// Entries that are numbered from 1 without gaps. An evicted entry takes eight bytes of memory.
#[derive(Clone, Debug)]
pub(crate) struct Entries<T> {
    /// The open entries, and the ended entries that are not evicted. They are boxed, because the
    /// nodes of a map are often half empty.
    in_memory: BTreeMap<u64, Box<T>>,
    /// The location of entry `n` at index `n - 1`. It is valid only if the entry is not in memory.
    locations: Segmented<Location>,
    /// The numbers of the entries that have ended since the last `take_ended`.
    ended: Vec<u64>,
    file: Option<Arc<dyn SpillFile>>,
}

impl<T> Default for Entries<T> {
    fn default() -> Self {
        let locations = Segmented::default();
        Self { in_memory: BTreeMap::new(), locations, ended: Vec::new(), file: None }
    }
}

/// Some entries as they were when the page was made. A page is made without reading the disk, and
/// can be read without access to the ledger.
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
    file: Arc<dyn SpillFile>,
    number: u64,
    location: Location,
    /// `file::read` for this kind of entry. It keeps the private trait `Evictable` out of the
    /// public methods of `EntryPage`.
    read: fn(&dyn SpillFile, u64, Location) -> Result<T, CorruptRecord>,
}

impl<T> Handle<T> {
    fn read(&self) -> Result<T, CorruptRecord> {
        (self.read)(&*self.file, self.number, self.location)
    }
}

impl<T> EntryPage<T> {
    /// Returns whether [`EntryPage::read`] has to read the spill file.
    #[must_use]
    pub fn needs_disk(&self) -> bool {
        self.items.iter().any(|item| matches!(item, Item::Evicted(_)))
    }

    /// Returns the entries, reading the evicted entries from the spill file.
    ///
    /// # Errors
    /// Fails if an entry cannot be read, or differs from the entry that was evicted.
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

/// Stops the ledger. A command that continued without the entry would get a different result than
/// on the other nodes.
#[cold]
fn lost(corrupt: &CorruptRecord) -> ! {
    panic!("cannot read an evicted entry; restart the node to rebuild its spill file: {corrupt}")
}

fn index_of(number: u64) -> Option<usize> {
    usize::try_from(number.checked_sub(1)?).ok()
}

impl<T: Evictable> Entries<T> {
    /// Returns the number of entries, which is also the last number assigned.
    pub(crate) fn count(&self) -> u64 {
        u64::try_from(self.locations.len()).unwrap_or(u64::MAX)
    }

    /// Returns an entry, reading it from the spill file if it is evicted.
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
        let entry = self.in_memory.get(&number).map(|entry| &**entry);
        assert!(entry.is_some() || self.handle(number).is_none(), "entry {number} is evicted");
        entry
    }

    fn handle(&self, number: u64) -> Option<Handle<T>> {
        let location = *self.locations.get(index_of(number)?)?;
        Some(Handle { file: self.file.clone()?, number, location, read: file::read::<T> })
    }

    /// Iterates over all entries in order, reading every evicted entry.
    pub(crate) fn iter(&self) -> impl Iterator<Item = Cow<'_, T>> {
        (1..=self.count()).filter_map(|number| self.get(number))
    }

    pub(super) fn in_memory(&self) -> impl ExactSizeIterator<Item = &T> {
        self.in_memory.values().map(|entry| &**entry)
    }

    /// Iterates over the numbers of all entries after `after`.
    pub(crate) fn numbers_after(&self, after: u64) -> impl Iterator<Item = u64> + use<T> {
        (after..self.count()).map(|before| before.saturating_add(1))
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
        if entry.has_ended() && self.file.is_some() {
            self.ended.push(number);
        }
        let before = self.get(number).map(Cow::into_owned);
        if before.is_none() {
            self.locations.push(Location::default());
            assert_eq!(number, self.count(), "entries are numbered without gaps");
        }
        self.in_memory.insert(number, Box::new(entry));
        before
    }

    pub(super) fn spill_to(&mut self, file: Arc<dyn SpillFile>) {
        self.file = Some(file);
    }

    pub(super) fn newly_ended(&self) -> usize {
        self.ended.len()
    }

    pub(super) fn take_ended(&mut self) -> Vec<T> {
        let ended = std::mem::take(&mut self.ended).into_iter();
        let entries = ended.filter_map(|number| self.in_memory.get(&number));
        // A reversal can open an ended entry again.
        entries.filter(|it| it.has_ended()).map(|it| T::clone(it)).collect()
    }

    /// Removes the written entries from memory, unless they have changed since they were copied.
    pub(super) fn evict(&mut self, written: Vec<(T, Location)>) {
        for (entry, location) in written {
            let number = entry.number();
            if self.in_memory.get(&number).is_some_and(|current| **current == entry)
                && let Some(slot) = index_of(number).and_then(|at| self.locations.get_mut(at))
            {
                *slot = location;
                self.in_memory.remove(&number);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;

    use super::*;

    /// A number and a version.
    impl Evictable for (u64, u64) {
        fn key(number: u64) -> Vec<u8> {
            number.to_be_bytes().to_vec()
        }

        fn number(&self) -> u64 {
            self.0
        }

        fn has_ended(&self) -> bool {
            true
        }
    }

    #[test]
    fn a_change_during_or_after_an_eviction_is_not_lost() {
        let spill = Arc::new(Mutex::new(Vec::new()));
        let mut entries = Entries::<(u64, u64)>::default();
        entries.spill_to(spill.clone());
        entries.put((1, 1));
        entries.put((2, 1));
        let written = file::append(&*spill, entries.take_ended());
        entries.put((1, 2));
        entries.evict(written);
        assert!(entries.in_memory().eq(&[(1, 2)]));

        let page = entries.page([1, 2, 3]);
        assert_eq!(entries.put((2, 2)), Some((2, 1)));
        let written = file::append(&*spill, entries.take_ended());
        entries.evict(written);
        assert_eq!(entries.in_memory().len(), 0);
        assert_eq!(entries.page([1, 2]).read(), Ok(vec![(1, 2), (2, 2)]));
        assert_eq!(page.read(), Ok(vec![(1, 2), (2, 1)]));
    }
}
