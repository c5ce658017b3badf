//! A compact index of numbered entries, for lists that are filtered and paged.

use std::cmp::Reverse;
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BinaryHeap};
use std::ops::Bound::{Excluded, Unbounded};
use std::ops::RangeInclusive;

use smallvec::SmallVec;

/// The low 16 bits of the numbers that share their high bits, in ascending order.
type Block = SmallVec<u16, 8>;

/// Sorted sets of entry numbers, one set for each key.
///
/// Numbers that are close together share their high bits, so a large set takes two to four bytes
/// per number.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct NumberIndex<K> {
    /// The blocks by key and high bits. No block is empty.
    blocks: BTreeMap<(K, u64), Block>,
}

impl<K> Default for NumberIndex<K> {
    fn default() -> Self {
        Self { blocks: BTreeMap::new() }
    }
}

/// Splits a number into its high 48 bits and its low 16 bits.
fn split(number: u64) -> (u64, u16) {
    (number >> 16, (number & 0xffff) as u16)
}

impl<K: Copy + Ord> NumberIndex<K> {
    pub(crate) fn insert(&mut self, key: K, number: u64) {
        let (high, low) = split(number);
        let block = self.blocks.entry((key, high)).or_default();
        if let Err(at) = block.binary_search(&low) {
            block.insert(at, low);
        }
    }

    pub(crate) fn remove(&mut self, key: K, number: u64) {
        let (high, low) = split(number);
        let Entry::Occupied(mut block) = self.blocks.entry((key, high)) else { return };
        if let Ok(at) = block.get().binary_search(&low) {
            block.get_mut().remove(at);
        }
        if block.get().is_empty() {
            block.remove();
        }
    }

    pub(crate) fn contains(&self, key: K, number: u64) -> bool {
        let (high, low) = split(number);
        self.blocks.get(&(key, high)).is_some_and(|block| block.binary_search(&low).is_ok())
    }

    /// Counts the numbers of a key, without visiting each of them.
    pub(crate) fn count(&self, key: K) -> usize {
        self.blocks.range((key, 0)..=(key, u64::MAX)).map(|(_, block)| block.len()).sum()
    }

    /// Iterates over the keys in `range` that have a number, in order.
    pub(crate) fn keys(&self, range: RangeInclusive<K>) -> impl Iterator<Item = K> {
        let (first, last) = range.into_inner();
        let first = self.blocks.range((first, 0)..).next().map(|((key, _), _)| *key);
        let next = |key: &K| {
            let mut later = self.blocks.range((Excluded((*key, u64::MAX)), Unbounded));
            later.next().map(|((key, _), _)| *key)
        };
        std::iter::successors(first, next).take_while(move |key| *key <= last)
    }

    /// Iterates over the numbers of a key from `first` on, in ascending order.
    pub(crate) fn starting_at(&self, key: K, first: u64) -> impl Iterator<Item = u64> {
        let blocks = self.blocks.range((key, split(first).0)..=(key, u64::MAX));
        blocks.flat_map(move |((_, high), block)| {
            let number = move |low: &u16| (*high << 16) | u64::from(*low);
            block.iter().skip(block.partition_point(|low| number(low) < first)).map(number)
        })
    }

    /// Iterates over the numbers above `after` of all given keys, in ascending order.
    ///
    /// The cost depends on the number of keys and on the numbers that are consumed, but not on the
    /// size of the index.
    pub(crate) fn after(
        &self,
        keys: impl IntoIterator<Item = K>,
        after: u64,
    ) -> impl Iterator<Item = u64> {
        let first = after.checked_add(1);
        let sets = keys.into_iter().filter_map(|key| Some(self.starting_at(key, first?)));
        let mut sets: Vec<_> = sets.collect();
        let heads = sets.iter_mut().enumerate();
        let mut heads: BinaryHeap<_> =
            heads.filter_map(|(at, set)| Some(Reverse((set.next()?, at)))).collect();
        std::iter::from_fn(move || {
            let Reverse((number, at)) = heads.pop()?;
            heads.extend(sets.get_mut(at)?.next().map(|next| Reverse((next, at))));
            Some(number)
        })
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;

    use super::*;

    /// Numbers near the boundaries of blocks.
    fn number() -> impl Strategy<Value = u64> {
        let base = prop::sample::select(vec![0, 65_530, 131_066, u64::MAX - 11]);
        (base, 0_u64..12).prop_map(|(base, offset)| base + offset)
    }

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn the_index_agrees_with_a_plain_set(
            steps in prop::collection::vec((0_u8..5, number(), prop::bool::weighted(0.7)), 0..200),
            after in number(),
        ) {
            let (mut index, mut plain) = (NumberIndex::default(), BTreeSet::new());
            for (key, number, is_inserted) in steps {
                if is_inserted {
                    index.insert(key, number);
                    plain.insert((number, key));
                } else {
                    index.remove(key, number);
                    plain.remove(&(number, key));
                }
                prop_assert_eq!(index.contains(key, number), is_inserted);
                prop_assert_eq!(index.count(key), plain.iter().filter(|it| it.1 == key).count());
            }
            plain.retain(|(_, key)| (1..=3).contains(key));
            let keys: BTreeSet<_> = plain.iter().map(|(_, key)| *key).collect();
            prop_assert!(index.keys(1..=3).eq(keys));
            let later = plain.iter().map(|(number, _)| *number).filter(|number| *number > after);
            prop_assert!(index.after(index.keys(1..=3), after).eq(later));
        }
    }
}
