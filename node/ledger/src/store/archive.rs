//! A table whose records are in the store, and are read by key.

use std::borrow::Cow;
use std::collections::{BTreeMap, VecDeque};
use std::ops::{ControlFlow, RangeInclusive};
use std::sync::{Arc, Mutex, PoisonError};

use super::stored_records::decode;
use super::{RecordStore, Residence, lost};
use crate::base::encoding::codec::Reader;
use crate::base::encoding::stored::Stored;
use crate::records::RecordKey;
use crate::store::{Kind, Removable, Table, corrupt};

/// Number of decoded values that a table keeps. Reviewing a compliance file searches the same few
/// parts for each of its rows, and decoding a part takes much longer than searching it.
const DECODED_LIMIT: usize = 64;

/// A table without indexes, whose memory does not grow with the number of its records. A start need
/// not read its records.
///
/// Every method panics if the store cannot be read.
#[derive(Debug)]
pub(crate) struct Archive<K, V> {
    /// The records that the store does not have yet. `None` is a removed record.
    changed: BTreeMap<K, Option<Arc<V>>>,
    /// The values that were read last, with the most recently used value last.
    decoded: Mutex<VecDeque<(K, Arc<V>)>>,
    store: Option<RecordStore>,
}

impl<K, V> Default for Archive<K, V> {
    fn default() -> Self {
        Self { changed: BTreeMap::new(), decoded: Mutex::default(), store: None }
    }
}

/// A clone shares no decoded values with its original. A fork reads the store while the ledger
/// continues, so a value that the fork has read may be outdated.
impl<K: Clone, V> Clone for Archive<K, V> {
    fn clone(&self) -> Self {
        Self { changed: self.changed.clone(), store: self.store.clone(), ..Self::default() }
    }
}

fn bytes_of(key: impl Into<RecordKey>) -> Vec<u8> {
    key.into().to_bytes()
}

impl<K: Kind, V: Stored> Archive<K, V> {
    /// Returns a record's value.
    pub(crate) fn find(&self, key: K) -> Option<Arc<V>> {
        if let Some(changed) = self.changed.get(&key) {
            return changed.clone();
        }
        let store = self.store.as_ref()?;
        let lock = || self.decoded.lock().unwrap_or_else(PoisonError::into_inner);
        let known = {
            let mut decoded = lock();
            decoded.iter().position(|(of, _)| *of == key).and_then(|at| decoded.remove(at))
        };
        let value = match known {
            Some((_, value)) => value,
            None => Arc::new(store.value(&bytes_of(key)).unwrap_or_else(|it| lost(&it))?),
        };
        let mut decoded = lock();
        if decoded.len() >= DECODED_LIMIT {
            decoded.pop_front();
        }
        decoded.push_back((key, Arc::clone(&value)));
        Some(value)
    }

    /// Returns the records in a range of keys, in order. It reads all records whose keys begin as
    /// both ends of the range do.
    pub(crate) fn range(&self, keys: RangeInclusive<K>) -> Vec<(K, Arc<V>)> {
        self.first_in(keys, usize::MAX)
    }

    /// Returns the first `limit` records of a range, and reads no later record.
    pub(crate) fn first_in(&self, keys: RangeInclusive<K>, limit: usize) -> Vec<(K, Arc<V>)> {
        let (first, last) = (bytes_of(*keys.start()), bytes_of(*keys.end()));
        let shared = first.iter().zip(&last).take_while(|(one, other)| one == other);
        let prefix: Vec<u8> = shared.map(|(byte, _)| *byte).collect();
        let mut found = BTreeMap::new();
        self.scan_unchanged(&prefix, |key, value| {
            if keys.contains(&key) {
                found.insert(key, Arc::new(value()));
            }
            if found.len() < limit { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        let changed = self.changed.range(keys);
        found.extend(changed.filter_map(|(key, value)| Some((*key, value.clone()?))).take(limit));
        found.into_iter().take(limit).collect()
    }

    /// Returns the key of some record whose value is wanted. It may read the whole table.
    pub(crate) fn search(&self, is_wanted: impl Fn(&V) -> bool) -> Option<K> {
        let mut changed = self.changed.iter();
        let changed = changed.find(|(_, value)| value.as_deref().is_some_and(&is_wanted));
        let mut found = changed.map(|(key, _)| *key);
        if found.is_none() {
            self.scan_unchanged(&[K::NUMBER], |key, value| {
                found = is_wanted(&value()).then_some(key);
                if found.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
            });
        }
        found
    }

    /// Visits the stored records with this prefix that have not changed since they were written.
    /// `visit` gets each key, and a function that decodes the value.
    fn scan_unchanged(
        &self,
        prefix: &[u8],
        mut visit: impl FnMut(K, &dyn Fn() -> V) -> ControlFlow<()>,
    ) {
        let Some(store) = &self.store else { return };
        let scanned = store.records.scan(prefix, &mut |bytes, value| {
            let key = K::read_parts(&mut Reader::new(bytes.get(1..).unwrap_or_default()));
            let key = key.unwrap_or_else(|problem| lost(&store.reported(corrupt(bytes, problem))));
            match self.changed.contains_key(&key) {
                true => ControlFlow::Continue(()),
                false => visit(key, &|| {
                    decode(bytes, value).unwrap_or_else(|it| lost(&store.reported(it)))
                }),
            }
        });
        scanned.unwrap_or_else(|problem| lost(&corrupt(prefix, problem)));
    }
}

impl<K: Kind, V: Stored + Clone> Table<K> for Archive<K, V> {
    type Value = V;
    const RESIDENCE: Residence = Residence::Store;

    fn get(&self, key: K) -> Option<&V> {
        let changed = self.changed.get(&key);
        assert!(changed.is_some() || self.store.is_none(), "the record may be evicted");
        changed?.as_deref()
    }

    fn fetch(&self, key: K) -> Option<Cow<'_, V>> {
        match self.changed.get(&key) {
            Some(changed) => changed.as_deref().map(Cow::Borrowed),
            None => self.find(key).map(|value| Cow::Owned(V::clone(&value))),
        }
    }

    fn put(&mut self, key: K, value: V) {
        self.changed.insert(key, Some(Arc::new(value)));
    }

    fn keys(&self) -> impl Iterator<Item = K> {
        let existing = self.changed.iter().filter(|(_, value)| value.is_some());
        let mut keys: Vec<K> = existing.map(|(key, _)| *key).collect();
        self.scan_unchanged(&[K::NUMBER], |key, _| {
            keys.push(key);
            ControlFlow::Continue(())
        });
        keys.sort_unstable();
        keys.into_iter()
    }

    fn attach(&mut self, store: &RecordStore) {
        self.store = Some(store.clone());
    }

    fn evict(&mut self, key: K) {
        self.changed.remove(&key);
        let decoded = self.decoded.get_mut().unwrap_or_else(PoisonError::into_inner);
        decoded.retain(|(of, _)| *of != key);
    }

    fn evictable_in_memory(&self) -> usize {
        self.changed.len()
    }
}

impl<K: Kind, V: Stored + Clone> Removable<K> for Archive<K, V> {
    fn remove(&mut self, key: K) {
        match self.store {
            Some(_) => self.changed.insert(key, None),
            None => self.changed.remove(&key),
        };
    }
}
